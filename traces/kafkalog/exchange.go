package kafkalog

import (
	"errors"
	"slices"
	"strings"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/step"
)

// request is a received request, with the events that handle it.
type request struct {
	env     envelope
	inc     int32 // the receiver's incarnation
	when    int64
	events  []*recorded
	answers []*recorded // the events that send its response
	done    bool
}

// sentRequest is a request that a node sent.
type sentRequest struct {
	env envelope
	inc int32
	// after is the time of the node's previous line. Kafka logs a request after sending it, so the request's own
	// timestamp can be later than its arrival.
	after      int64
	event      *recorded
	answered   bool
	answer     event.Message // the response, if one arrived
	answeredAt int64
	handler    *recorded // the event that handles the response
	failed     bool      // the sender got a network error
	received   *request
}

func (n *node) inbound(l *line, rest string) error {
	env, err := payload(rest)
	if errors.Is(err, errNotRaft) || errors.Is(err, errSnapshot) && n.observed(env.peer) {
		n.end()
		return nil
	}
	if err != nil {
		return l.fail("invalid request: %w", err)
	}
	m := env.msg
	if m.Response {
		return l.fail("unexpected %s in a request", env.class)
	}
	if env.peer < 0 || env.peer == n.id { // a consumer, or the node itself
		n.end()
		return nil
	}
	e, err := n.begin(l, actionOf(&m))
	if err != nil {
		return err
	}
	e.Recv = &m
	n.handling = &request{env: env, inc: n.inc, when: l.when, events: []*recorded{e}}
	n.received = append(n.received, n.handling)
	return nil
}

// observed reports whether another node is known to be an observer.
func (n *node) observed(id int32) bool { return n.voters != nil && !slices.Contains(n.voters, id) }

func actionOf(m *event.Message) kraft.ActionID {
	kinds := map[string]kraft.Kind{event.Vote: kraft.Vote, event.Fetch: kraft.Fetch, event.BeginQuorumEpoch: kraft.BeginQuorumEpoch, event.EndQuorumEpoch: kraft.EndQuorumEpoch}
	return kraft.HandlerOf(&kraft.Msg{Kind: kinds[m.Kind], Response: m.Response})
}

func (n *node) respond(l *line, rest string) error {
	out, in, found := strings.Cut(rest, " to inbound request ")
	if !found {
		return l.fail("the line has a response but no request")
	}
	to, wrong := payload(in)
	env, err := payload(out)
	if errors.Is(err, errNotRaft) || errors.Is(wrong, errSnapshot) && n.observed(to.peer) {
		return nil
	}
	if err != nil {
		return l.fail("invalid response: %w", err)
	}
	switch {
	case wrong != nil:
		return l.fail("cannot parse the request of a response: %w", wrong)
	case !env.msg.Response || to.msg.Response || env.msg.Kind != to.msg.Kind:
		return l.fail("unexpected %s in response to %s", env.class, to.class)
	case env.local:
		return l.fail("error %d", env.msg.Error)
	case to.peer < 0, to.peer == n.id:
		return nil
	}
	var r *request
	for i := len(n.received) - 1; i >= 0 && r == nil; i-- {
		if o := n.received[i]; o.inc == n.inc && !o.done && o.env.corr == to.corr && contentOf(o.env.peer, n.id, &o.env.msg) == contentOf(to.peer, n.id, &to.msg) {
			r = o
		}
	}
	if r == nil {
		return l.fail("the response matches no pending request: correlation %d of %d; was %s at TRACE from the process's start?", to.corr, to.peer, raft)
	}
	e := r.events[0]
	if n.handling != r && to.msg.Kind == event.Fetch { // the fetch was parked
		if n.timedOut(l, r, &env.msg) {
			return nil
		}
		if e, err = n.begin(l, kraft.ActionHandleFetchRequest); err != nil {
			return err
		}
		m := r.env.msg
		e.Recv = &m
		n.handling = r
		r.events = append(r.events, e)
	}
	complete(&env.msg, &to.msg)
	r.done = true
	r.answers = append(r.answers, e)
	e.Send, e.at.sent = []event.Message{env.msg}, l.row
	return nil
}

// timedOut handles an empty response to a parked fetch that is logged after an append. A timer thread sends that
// response without seeing the append, so its event is placed before the append (the TimeoutException in
// KafkaRaftClient.handleFetchRequest). timedOut reports whether this case applies.
func (n *node) timedOut(l *line, r *request, m *event.Message) bool {
	if m.Error != 0 || m.Bytes > 0 || m.Diverging != nil || m.Snapshot != (event.SnapshotID{}) || n.known.LogEnd <= r.env.msg.Offset {
		return false
	}
	n.end()
	at := len(n.events)
	for at > 0 && n.events[at-1].Inc == n.inc && n.events[at-1].Action == kraft.ActionAppend.String() && n.events[at-1].State.LogEnd > r.env.msg.Offset {
		at--
	}
	if at == 0 || at == len(n.events) {
		return false
	}
	e := &recorded{at: where{first: n.events[at].at.first, sent: l.row}}
	got, answer := r.env.msg, *m
	complete(&answer, &got)
	e.Action, e.Inc, e.State = kraft.ActionHandleFetchRequest.String(), n.inc, n.events[at-1].State
	e.Recv, e.Send = &got, []event.Message{answer}
	n.events = slices.Insert(n.events, at, e)
	r.events, r.answers, r.done = append(r.events, e), append(r.answers, e), true
	return true
}

// complete fills in the fields of a response that only its request shows.
func complete(m, request *event.Message) {
	m.PreVote = request.PreVote
	// For an epoch older than the leader's whole log, Kafka reports the zero checkpoint's epoch
	// (KafkaRaftLog.endOffsetForEpoch). The specification has no zero checkpoint, and reports the requested epoch.
	// The follower truncates to the same offset either way.
	if d := m.Diverging; d != nil && *d == (event.EpochEnd{}) && request.LastEpoch > 0 {
		d.Epoch = request.LastEpoch
	}
	if m.Kind == event.Fetch && m.Bytes > 0 {
		m.Offset = request.Offset
	}
}

func (n *node) send(l *line, rest string) error {
	env, err := payload(rest)
	if errors.Is(err, errNotRaft) {
		return nil
	}
	if err != nil {
		return l.fail("invalid request: %w", err)
	}
	if env.msg.Response {
		return l.fail("unexpected %s in a request", env.class)
	}
	if env.peer < -1 { // a bootstrap server, identified by its address
		_, address, _ := strings.Cut(l.text, "destination=")
		address, _, _ = strings.Cut(address, " ")
		id, known := n.addresses[address]
		if !known {
			n.end() // the server is not in this run, so its response is irrelevant
			return nil
		}
		env.peer = id
	}
	if env.peer == n.id {
		// Since KIP-853, a replica without a leader fetches from a random entry of
		// controller.quorum.bootstrap.servers, which may be its own address. Such a fetch has no effect.
		n.end()
		return nil
	}
	e, err := n.begin(l, step.SendActions[env.msg.Kind])
	if err != nil {
		return err
	}
	m := env.msg
	m.Conn = event.Conn{From: n.id, To: env.peer, Inc: n.inc, N: 1}
	e.Send, e.at.sent = []event.Message{m}, l.row
	n.sent = append(n.sent, &sentRequest{env: env, inc: n.inc, after: n.previous, event: e})
	return nil
}

// maxOpen is the maximum number of sent requests that are searched to match a response.
const maxOpen = 10_000

func (n *node) answer(l *line, rest string) error {
	env, err := payload(rest)
	if errors.Is(err, errNotRaft) {
		return nil
	}
	if err != nil {
		return l.fail("invalid response: %w", err)
	}
	if !env.msg.Response {
		return l.fail("unexpected %s in a response", env.class)
	}
	var to *sentRequest
	for i := len(n.sent) - 1; i >= max(0, len(n.sent)-maxOpen) && to == nil; i-- {
		if s := n.sent[i]; s.inc == n.inc && s.env.corr == env.corr && s.env.msg.Kind == env.msg.Kind {
			to = s
		}
	}
	n.end()
	if env.local && to != nil {
		to.failed = true
	}
	if env.local || to == nil || to.answered {
		return nil // a local error, or a response to a request of an earlier process
	}
	m := env.msg
	complete(&m, &to.env.msg)
	to.answered, to.answer, to.answeredAt = true, m, l.when
	e, err := n.begin(l, actionOf(&m))
	if err != nil {
		return err
	}
	m.Conn = to.event.Send[0].Conn
	e.Recv, to.handler = &m, e
	return nil
}

// ignore drops the event of a response that Kafka ignored, as if it had been lost.
func (n *node) ignore(l *line, _ string) error {
	if n.cur == nil || n.cur.Recv == nil || !n.cur.Recv.Response {
		return nil
	}
	n.cur = nil
	return nil
}
