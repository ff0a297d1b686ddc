package native

import (
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/kafkatest/peer"
)

// The codec works with frames, and the host with bodies. All versions in use have flexible headers, and there is no
// client id, so a frame's size and header have these lengths.
const requestHeader, responseHeader = 4 + 11, 4 + 5

func (p *process) request(c *peer.Call) error {
	frame := kbin.AppendInt32(kbin.AppendInt16(kbin.AppendInt16(nil, c.API), c.Version), c.ID)
	request := new(wire.Request)
	if err := p.codec.ReadRequest(append(append(frame, 0, 0, 0), c.Body...), request); err != nil {
		return err
	}
	p.requests[c.ID] = request
	state := p.core.State()
	switch {
	case request.Refused != core.None:
		p.reply(c.ID, p.codec.AppendRefusal(nil, request, request.Refused))
		return nil
	case request.Invalid:
		return p.SendResponse(core.ConnID(c.ID), c.ID, new(request.Answer(state.Epoch, state.Leader)))
	case request.Body == nil:
		p.driver.Locate(&request.Message)
		return p.input(core.Input{Kind: core.InputRequest, Conn: core.ConnID(c.ID), Correlation: c.ID, Message: &request.Message})
	}
	p.addStep(peer.ByRequest)
	in := core.Input{Client: core.ClientID(c.ID)}
	switch q := request.Body.(type) {
	case *kmsg.AddRaftVoterRequest:
		in.Kind, in.Early = core.InputAddVoter, !q.AckWhenCommitted
		in.Voter = driver.CoreVoter(voter(peer.KeyOf(q.VoterID, q.VoterDirectoryID), int(q.Listeners[0].Port)))
	case *kmsg.RemoveRaftVoterRequest:
		in.Kind, in.Voter.Key = core.InputRemoveVoter, core.ReplicaKey{ID: core.ReplicaID(q.VoterID), Directory: q.VoterDirectoryID}
	case *kmsg.UpdateRaftVoterRequest:
		if p.codec.KRaftVersion() == 0 {
			p.reply(c.ID, p.codec.AppendUpdateRaftVoter(nil, request, state))
			return nil
		}
		in.Kind, in.Epoch = core.InputUpdateVoter, core.Epoch(q.CurrentLeaderEpoch)
		in.Voter = driver.CoreVoter(voter(peer.KeyOf(q.VoterID, q.VoterDirectoryID), int(q.Listeners[0].Port)))
	}
	return p.input(in)
}

func (p *process) response(c *peer.Call) error {
	for from, expected := range p.expected {
		if expected.Correlation != c.ID {
			continue
		}
		in := core.Input{Kind: core.InputRequestFailed, Peer: from, Correlation: c.ID, Error: core.ErrorCode(c.Error)}
		if c.Op == peer.Failure {
			return p.input(in)
		}
		var m core.Message
		var err error
		if in.Error, err = p.codec.ReadResponse(append(append(kbin.AppendInt32(nil, c.ID), 0), c.Body...), expected, &m); err != nil {
			return err
		}
		if in.Error == core.None && (driver.TakeBatches(&m) == nil || len(m.Batches) > 0) {
			p.driver.Locate(&m)
			in.Kind, in.Message = core.InputResponse, &m
		}
		return p.input(in)
	}
	return nil
}

// emit adds a message to the step of the event that announced it, or else to a step of its own.
func (p *process) emit(e peer.Effect) {
	if !p.sending && e.Kind == peer.Replied && e.ID == p.call.ID && p.call.Op == peer.Request && !p.delivered {
		p.addStep(peer.ByRequest)
	} else if !p.sending {
		p.addStep(peer.ByTimer)
	}
	step := &p.result.Steps[len(p.result.Steps)-1]
	step.Effects, p.sending = append(step.Effects, e), false
}

func (p *process) reply(id int32, frame []byte) {
	delete(p.requests, id)
	p.emit(peer.Effect{Kind: peer.Replied, ID: id, Body: frame[responseHeader:]})
}

var apis = map[core.MessageKind]int16{
	core.Vote: peer.Vote, core.BeginQuorumEpoch: peer.BeginQuorumEpoch, core.EndQuorumEpoch: peer.EndQuorumEpoch,
	core.Fetch: peer.Fetch, core.FetchSnapshot: peer.FetchSnapshot,
}

// SendRequest implements [driver.Hooks].
func (p *process) SendRequest(to core.ReplicaID, correlation int32, m *core.Message) error {
	e := peer.Effect{Kind: peer.Sent, ID: correlation, Connection: int32(to), To: int32(to), API: apis[m.Kind]}
	e.Port, e.Version = int32(p.config.PortOf(e.To)), p.config.Version(e.To, e.API)
	header := wire.Header{API: wire.API(e.API), Version: e.Version, Correlation: correlation}
	if frame, code := p.codec.AppendRequest(nil, header, m); code == core.None {
		e.Body = frame[requestHeader:]
	}
	p.expected[to] = wire.ExpectFor(header, m)
	p.emit(e)
	return nil
}

// SendResponse implements [driver.Hooks].
func (p *process) SendResponse(_ core.ConnID, id int32, m *core.Message) error {
	p.reply(id, p.codec.AppendResponse(nil, p.requests[id].Header, m))
	return nil
}

// Complete implements [driver.Hooks].
func (p *process) Complete(client core.ClientID, result core.Result) error {
	if client >= operator {
		return nil
	}
	request := p.requests[int32(client)]
	if request.API == wire.UpdateRaftVoter {
		state := core.State{Epoch: core.Epoch(p.state.Epoch), Leader: core.ReplicaID(p.state.Leader)}
		p.reply(int32(client), p.codec.AppendUpdatedVoter(nil, request, state, result.Error))
	} else {
		p.reply(int32(client), p.codec.AppendBody(nil, request.Header, wire.Failed(request.Body, int16(result.Error), "")))
	}
	return nil
}
