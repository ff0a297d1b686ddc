// Package native runs this project's replica as a [peer.Build], so that a quorum can mix it with Kafka's.
//
// A process is impl/core with its driver, files and wire format. It omits impl/node, so it neither joins a quorum by
// itself nor sends UpdateRaftVoter.
package native

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/kafkatest/peer"
	"github.com/quorate/quorate/traces/event"
)

// Build is this project's replica.
type Build struct{}

// Release implements [peer.Build].
func (Build) Release() string { return peer.Quorate }

// MaxVersion implements [peer.Build].
func (Build) MaxVersion(api int16) int16 {
	return (&wire.Codec{PreVote: true}).Supported(wire.API(api)).Max
}

// CheckController implements [peer.Build].
func (Build) CheckController() error {
	return errors.New("quorate's replica does not run Kafka's controller")
}

// Open implements [peer.Build].
func (Build) Open(c peer.Config) peer.Process {
	known := func(id core.ReplicaID) (wire.Endpoint, bool) {
		if id < 1 || int32(id) > c.Nodes {
			return wire.Endpoint{}, false
		}
		return wire.Endpoint{Host: peer.Host, Port: uint16(c.PortOf(int32(id)))}, true
	}
	codec := &wire.Codec{ClusterID: peer.ClusterID, PreVote: true, Known: known, Endpoints: map[core.ReplicaID]wire.Endpoint{}}
	for _, id := range c.StaticVoters {
		codec.Endpoints[core.ReplicaID(id)], _ = known(core.ReplicaID(id))
	}
	return &process{config: c, codec: codec, requests: map[int32]*wire.Request{}, expected: map[core.ReplicaID]wire.Expect{}}
}

type process struct {
	config  peer.Config
	codec   *wire.Codec
	driver  *driver.Driver
	core    *core.Replica
	out     core.Effects
	machine machine
	// requests has the unanswered requests by their id, which is also their connection. expected has the request that
	// is in flight to each peer.
	requests map[int32]*wire.Request
	expected map[core.ReplicaID]wire.Expect
	// later has the results of background work, which is done at once.
	later     []core.Input
	failFlush bool
	// writing is the snapshot that the machine has begun, and written its id.
	writing *snapshot.Writer
	written snapshot.ID

	call   *peer.Call
	result peer.Result
	state  peer.State
	// delivered is set once a step has the call's message. sending is set if the last step's message is still to come.
	delivered, sending bool
}

var errPowerFailure = errors.New("power failure")

// Call implements [peer.Process]. A failure of the replica is reported as its exception.
func (p *process) Call(c *peer.Call) (*peer.Result, error) {
	p.call, p.result, p.delivered = c, peer.Result{}, false
	err := p.run(c)
	if err != nil {
		p.addStep(peer.ByTimer).Interrupted = true
	}
	if err != nil && !errors.Is(err, errPowerFailure) {
		p.result.Exception = "Error: " + err.Error() + "\n"
	}
	p.result.Wait = int64(min(p.out.Wake-core.Ticks(c.Now), 1<<30))
	p.result.Stopped = err != nil || c.Op == peer.Kill || c.Op == peer.Shutdown
	if p.result.Stopped && p.driver != nil {
		return &p.result, errors.Join(p.abortSnapshot(), p.driver.Abandon())
	}
	return &p.result, nil
}

func (p *process) run(c *peer.Call) (err error) {
	defer func() {
		if problem := recover(); problem != nil {
			err = fmt.Errorf("panic: %v", problem)
		}
	}()
	switch c.Op {
	case peer.Kill:
		return nil
	case peer.Start:
		err = p.start()
	case peer.Poll:
		err = p.input(core.Input{Kind: core.InputTick})
	case peer.Request:
		err = p.request(c)
	case peer.Response, peer.Failure:
		err = p.response(c)
	case peer.Append:
		err = p.input(core.Input{Kind: core.InputAppend, Client: operator + core.ClientID(c.Value), Records: values(c.Value, c.Count)})
	case peer.Resign, peer.Shutdown:
		err = p.input(core.Input{Kind: core.InputResign})
	case peer.Snapshot, peer.BeginSnapshot:
		if err = p.beginSnapshot(int(c.Count)); err == nil && c.Op == peer.Snapshot {
			err = p.finishSnapshot()
		}
	case peer.Clean:
		err = p.input(core.Input{Kind: core.InputAdvanceLogStart, SnapshotID: p.core.State().Snapshot})
	case peer.Upgrade:
		in := core.Input{Kind: core.InputUpgradeKRaftVersion, Client: operator}
		for _, id := range p.config.StaticVoters {
			in.VoterSet = append(in.VoterSet, driver.CoreVoter(voter(peer.Key{Node: id}, p.config.PortOf(id))))
		}
		err = p.input(in)
	case peer.FailFlush:
		p.failFlush = true
	}
	for err == nil && len(p.later) > 0 {
		in := p.later[0]
		p.later = p.later[1:]
		if in.Kind == core.InputFlushed && p.failFlush {
			return errPowerFailure
		}
		err = p.input(in)
	}
	if err != nil {
		return err
	}
	return p.applyCommitted()
}

// operator is above the id of any request, and numbers the operations that need no response.
const operator core.ClientID = 1 << 32

func voter(key peer.Key, port int) log.Voter {
	endpoint := log.VoterEndpoint{Name: peer.Listener, Host: peer.Host, Port: uint16(port)}
	return log.Voter{ID: key.Node, Directory: key.Directory(), MaxVersion: wire.MaxKRaftVersion, Endpoints: []log.VoterEndpoint{endpoint}}
}

func (p *process) start() (err error) {
	c := &p.config
	if _, err := os.Stat(c.Directory); err != nil {
		if err := p.format(); err != nil {
			return err
		}
	}
	config := core.Config{
		ID: core.ReplicaID(c.Node), Directory: c.Key.Directory(), Info: driver.Info(voter(c.Key, c.Port)),
		PreVote: true, Seed: uint64(c.Seed), Trace: true, MaxFetchBytes: int32(c.ChunkBytes), MaxSnapshotBytes: int32(c.ChunkBytes),
	}
	for _, id := range c.StaticVoters {
		config.Voters = append(config.Voters, core.ReplicaKey{ID: core.ReplicaID(id)})
	}
	for _, id := range slices.Concat(c.Bootstrap, c.StaticVoters) {
		config.Bootstrap = append(config.Bootstrap, core.ReplicaID(id))
	}
	if p.driver, err = driver.Open(fs.OS{}, c.Directory, driver.Config{Core: config, Incarnation: 1, QuorumState: quorumstate.Config{Version: 1}}); err != nil {
		return err
	}
	if p.core, err = core.New(config, p.driver.Disk(), core.Ticks(p.call.Now), &p.out); err != nil {
		return err
	}
	p.state.LedEpoch = -1
	return p.apply(nil)
}

func (p *process) format() error {
	if err := os.MkdirAll(p.config.Directory, 0o755); err != nil || len(p.config.InitialVoters) == 0 {
		return err
	}
	var voters []log.Voter
	for _, key := range p.config.InitialVoters {
		voters = append(voters, voter(key, peer.Port(key.Node, 0)))
	}
	w, err := snapshot.Create(fs.OS{}, p.config.Directory, snapshot.ID{}, p.call.Now, log.KRaftVersionControl(1), log.KRaftVotersControl(voters))
	if err != nil {
		return err
	}
	return w.Freeze()
}

func (p *process) input(in core.Input) error {
	p.core.Step(core.Ticks(p.call.Now), &in, &p.out)
	return p.apply(&in)
}

func (p *process) apply(in *core.Input) error {
	if err := p.driver.Apply(in, driver.Link{}, p.out.Ops, p); err != nil {
		return err
	}
	if loss := p.core.Loss(); loss != nil {
		return fmt.Errorf("leader %d of epoch %d lacks the committed records from offset %d", loss.Leader, loss.Epoch, loss.From)
	}
	if served, ok := p.driver.Served(); ok {
		return p.input(served)
	}
	return nil
}

func (p *process) addStep(cause peer.Cause) *peer.Step {
	p.delivered = p.delivered || cause == peer.ByRequest || cause == peer.ByResponse
	p.result.Steps = append(p.result.Steps, peer.Step{Cause: cause, ID: p.call.ID, State: new(p.state)})
	return &p.result.Steps[len(p.result.Steps)-1]
}

var roles = []string{"Unattached", "Prospective", "Candidate", "Leader", "Follower", "Resigned"}

// Record implements [driver.Hooks]. Each event is a step.
func (p *process) Record(e *event.Event) error {
	p.observe(&e.State)
	cause := peer.ByTimer
	switch {
	case e.Action == "Restart":
		cause = peer.ByStart
	case e.Action == "TakeSnapshot":
		cause = peer.ByCommand
	case e.Recv == nil || p.delivered:
	case e.Recv.Response:
		cause = peer.ByResponse
	case p.call.Op == peer.Request && e.Recv.Correlation == p.call.ID:
		cause = peer.ByRequest
	}
	step := p.addStep(cause)
	p.sending = len(e.Send) > 0
	if e.Durable != nil && e.Durable.Election {
		step.Effects = append(step.Effects, peer.Effect{Kind: peer.Persisted, Election: p.state.Election})
	}
	if e.Action == "Flush" {
		step.Effects = append(step.Effects, peer.Effect{Kind: peer.Flushed})
	}
	if e.Log == nil || len(e.Log.Appended) == 0 || e.Recv != nil {
		return nil
	}
	var written log.Span
	err := p.driver.Log().Read(&written, e.Log.Base, 1<<30, e.State.LogEnd)
	step.Effects = append(step.Effects, peer.Effect{Kind: peer.Appended, Body: written.Bytes})
	return err
}

func (p *process) observe(s *event.State) {
	state := &p.state
	state.Role, state.Election = uint8(slices.Index(roles, s.Role)), peer.Election{Epoch: s.Epoch, Leader: s.Leader, Voted: s.Voted}
	state.HighWatermark, state.LogStart, state.LogEnd, state.LastEpoch = s.HighWatermark, s.LogStart, s.LogEnd, s.LastEpoch
	state.Snapshot, state.Fetching = peer.SnapshotID(s.Snapshot), peer.SnapshotID(s.Fetching.Snapshot)
	state.Voters = nil
	set := p.core.VoterSetAt(core.Offset(s.LogEnd))
	endpoints := map[core.ReplicaID]wire.Endpoint{}
	for _, v := range set.Voters {
		state.Voters = append(state.Voters, peer.KeyOf(int32(v.Key.ID), v.Key.Directory))
		endpoints[v.Key.ID], _ = p.codec.Known(v.Key.ID)
	}
	p.codec.UseStaticVoters()
	if set.Dynamic() {
		p.codec.UseVoters(endpoints)
	}
}

// Time implements [driver.Hooks].
func (p *process) Time() int64 { return p.call.Now }

// RequestLink implements [driver.Hooks].
func (p *process) RequestLink(core.ReplicaID) driver.Link { return driver.Link{} }

// ResponseLink implements [driver.Hooks].
func (p *process) ResponseLink(core.ConnID) driver.Link { return driver.Link{} }

// Flush implements [driver.Hooks].
func (p *process) Flush(id core.FlushID, end core.Offset) error {
	p.later = append(p.later, core.Input{Kind: core.InputFlushed, Flush: id, End: end})
	if p.failFlush {
		return nil
	}
	return p.driver.Flush()
}

// VerifySnapshot implements [driver.Hooks].
func (p *process) VerifySnapshot(id core.SnapshotID, transfer int64) error {
	err := p.driver.VerifySnapshot(id)
	p.later = append(p.later, core.Input{Kind: core.InputSnapshotVerified, SnapshotID: id, Transfer: transfer, VoterSet: p.driver.VerifiedVoters()})
	return err
}

// CheckVoter implements [driver.Hooks]. Every build supports kraft.version 1.
func (p *process) CheckVoter(client core.ClientID, _ core.Voter) error {
	p.later = append(p.later, core.Input{Kind: core.InputVoterChecked, Client: client})
	return nil
}
