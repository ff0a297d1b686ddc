package loop

import (
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/node/internal/peers"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/traces/event"
)

// The goroutines that read connections deliver their messages here, and usually run the steps for them at once. Before
// each step, prepare does what the core cannot, since that knows neither connections nor bytes.
//
// Invariants:
//
//   - The core sees a request only after its connection is in stepper.inbound. So the response finds its way back, even if it
//     is sent in a later step. The entry goes when the connection closes, and a response without one is dropped.
//   - The core sees no Fetch from a log with another history (history.go), which it would count as an acknowledgement.

// input is an input of the core, with its connection.
type input struct {
	core.Input
	link     driver.Link
	from     *peers.Conn  // InputResponse, InputRequestFailed
	buffer   []byte       // the memory of an InputResponse
	broken   error        // the error that closed the connection, if any
	accepted *server.Conn // InputRequest
	header   wire.Header
	cluster  string // the id in the request
	held     bool   // a pipelined response waits for a flush (stepOrHold), so its buffer is not free yet
}

// inboundRequest is the last request on an accepted connection.
type inboundRequest struct {
	on     *server.Conn
	header wire.Header
	link   driver.Link // the connection's name in the trace
	has    position    // the end of the sender's log

	// The cluster id and the keys that the request names. The core does not record those, so the loop adds them to its events.
	stated   stated
	recorded *event.Request // the same in a recording's form, or nil until an event needs that
}

// noteIDs keeps the ids of a request. They seldom change on a connection, so their recorded form is reused.
func (a *inboundRequest) noteIDs(s stated) {
	if s != a.stated {
		a.stated, a.recorded = s, nil
	}
}

// Give passes an input that belongs to no connection. It returns false if the node is stopping.
func (l *Loop) Give(in core.Input) bool { return l.give(input{Input: in}) }

// Request implements [server.Replica].
func (l *Loop) Request(c *server.Conn, req *wire.Request, link driver.Link) bool {
	if m := &req.Message; m.Kind == core.FetchSnapshot && m.Position == 0 {
		l.NoteSending(m.SnapshotID)
	}
	l.readAhead(c, &req.Message) // before the turn, so that other inputs do not wait for the disk
	in := input{
		Kind: core.InputRequest, Conn: c.ID(), Correlation: req.Correlation, Message: &req.Message,
		accepted: c, header: req.Header, cluster: req.StatedClusterID, link: link,
	}
	return l.give(in)
}

// Disconnected implements [server.Replica].
func (l *Loop) Disconnected(id core.ConnID) {
	l.Give(core.Input{Kind: core.InputDisconnected, Conn: id})
}

// Response implements [peers.Replica]. queued reports that the loop still needs the response's buffer, and ok is false if
// the node is stopping.
func (l *Loop) Response(from *peers.Conn, in core.Input, broken error) (queued, ok bool) {
	response := input{Input: in, from: from, link: driver.Link{Conn: from.Name}, broken: broken}
	if in.Kind == core.InputResponse {
		response.buffer = from.Buffer()
	}
	// Nothing follows a plain Fetch response before its flush, so its reader can flush without waking a worker.
	readerIsFree := in.Kind == core.InputResponse && in.Message.Kind == core.Fetch && in.Message.Window == 0
	if !l.turn(&response) {
		return true, l.give(response)
	}
	if readerIsFree {
		l.flushOnce()
	}
	l.delegateFlush()
	return response.held, true
}

// prepare does for an input what the core cannot, before its step: it tracks connections, and adds facts about the log's
// batches and files. It returns false if the core must not see the input.
func (st *stepper) prepare(in *input, now core.Ticks) (isForCore bool, err error) {
	switch in.Kind {
	case core.InputRequest:
		return st.prepareRequest(in, now), nil
	case core.InputResponse, core.InputRequestFailed:
		return true, st.prepareOutcome(in, now)
	case core.InputFlushed:
		st.flushes.completed = in.Flush
	case core.InputDisconnected:
		if a := st.inbound[in.Conn]; a != nil {
			st.catchUp.Disconnected(a.has.of, in.Conn)
		}
		delete(st.inbound, in.Conn)
	case core.InputResponseArriving:
		if in.Peer == st.replica.State().Leader {
			st.RecordContact()
		}
	}
	return true, nil
}

// prepareRequest remembers how to respond on the request's connection. It returns false if it has refused the request.
func (st *stepper) prepareRequest(in *input, now core.Ticks) bool {
	a := st.inbound[in.Conn]
	if a == nil {
		a = &inboundRequest{on: in.accepted}
		st.inbound[in.Conn] = a
	}
	a.header, a.link = in.header, in.link
	st.tracing.received = a
	m := in.Message
	if m == nil { // a caller's mistake: the core panics, and guarded turns that into a stop with the reason
		return true
	}
	a.noteIDs(stated{in.cluster, m.From, m.To})
	if st.hasOtherHistory(m) { // first, so that nothing below takes the sender for a replica of this log
		st.refuseHistory(m, a)
		return false
	}

	// These only observe: whether two processes act as the sender, and where its log ends.
	st.watchSender(in, now)
	a.has = position{m.From.ID, m.Offset, m.LastEpoch, m.HighWatermark}

	// These change the request. The core learns whether its offset is inside a batch, and how many bytes it may send.
	st.cfg.Driver.Locate(m)
	st.catchUp.Request(now, in.Conn, m) // lowers the limit if large responses get lost, and notes which records must stay
	m.MaxBytes = a.on.ResponseLimit(m.MaxBytes)
	st.withholdIncomplete(m) // may lower it to 0
	return true
}

// prepareOutcome handles the response to this node's request, or its failure. An error stops the node.
func (st *stepper) prepareOutcome(in *input, now core.Ticks) error {
	if err := st.checkHistory(in); err != nil {
		return err
	}
	isResponse := in.Kind == core.InputResponse
	if isResponse { // as for a request
		st.watchSender(in, now)
		st.cfg.Driver.Locate(in.Message)
		deniesLeading := in.Message.Kind == core.Vote && in.Message.Leader != in.from.Peer // it has lost its disk
		if in.Message.Error == core.None && !deniesLeading && in.from.Peer == st.replica.State().Leader {
			st.RecordContact()
		}
		if in.Message.Kind == core.BeginQuorumEpoch { // the core excuses a voter that is still receiving a large response
			in.Size = st.catchUp.InTransit(in.Peer)
		}
	}
	if wasInUse := st.pool.Finish(in.from, &in.Input, in.broken); wasInUse && isResponse {
		st.watchResponse(in.Message)
	}
	return nil
}
