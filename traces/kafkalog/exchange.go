package kafkalog

import (
	"errors"
	"slices"
	"strings"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/step"
)

// request is one that a node received, with the events that handle it.
type request struct {
	env     envelope
	inc     int32 // of the receiver
	when    int64
	events  []*recorded
	answers []*recorded // of events, those that answer it
	done    bool
}

// sending is a request that a node sent.
type sending struct {
	env      envelope
	inc      int32
	when     int64
	event    *recorded
	answered bool
	answer   event.Message // if it was answered
	failed   bool          // the sender was told that it was not
	received *request
}

func (n *node) inbound(l *line, rest string) error {
	env, err := payload(rest)
	if errors.Is(err, errNotRaft) || errors.Is(err, errSnapshot) && n.observed(env.peer) {
		n.end()
		return nil
	}
	if err != nil {
		return l.fail("a request: %w", err)
	}
	m := env.msg
	if m.Response {
		return l.fail("a %s as a request", env.class)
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

// observed says whether another node is known to be no voter.
func (n *node) observed(id int32) bool { return n.voters != nil && !slices.Contains(n.voters, id) }

func actionOf(m *event.Message) kraft.ActionID {
	kinds := map[string]kraft.Kind{event.Vote: kraft.Vote, event.Fetch: kraft.Fetch, event.BeginQuorumEpoch: kraft.BeginQuorumEpoch, event.EndQuorumEpoch: kraft.EndQuorumEpoch}
	return kraft.HandlerOf(&kraft.Msg{Kind: kinds[m.Kind], Response: m.Response})
}

func (n *node) respond(l *line, rest string) error {
	out, in, found := strings.Cut(rest, " to inbound request ")
	if !found {
		return l.fail("a response without its request")
	}
	to, wrong := payload(in)
	env, err := payload(out)
	if errors.Is(err, errNotRaft) || errors.Is(wrong, errSnapshot) && n.observed(to.peer) {
		return nil
	}
	if err != nil {
		return l.fail("a response: %w", err)
	}
	switch {
	case wrong != nil:
		return l.fail("the request of a response: %w", wrong)
	case !env.msg.Response || to.msg.Response || env.msg.Kind != to.msg.Kind:
		return l.fail("a %s to a %s", env.class, to.class)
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
		return l.fail("a response to a request that was not received, or has been answered: correlation %d of %d; was %s at TRACE from the process's start?", to.corr, to.peer, raft)
	}
	e := r.events[0]
	if n.handling != r && to.msg.Kind == event.Fetch { // it was parked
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

// timedOut notes an answer of nothing to a fetch that was parked, if there is something to
// fetch by now. A timer of another thread decides that, so the line may come after an
// append which the answer knows nothing of, and stands where the answer has to be: before
// it (KafkaRaftClient.handleFetchRequest, the TimeoutException).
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

// complete fills in what a response is only known to say from its request.
func complete(m, request *event.Message) {
	m.PreVote = request.PreVote
	// Of an epoch before all that the leader's log has, ending at the zero checkpoint, Kafka
	// names that checkpoint's epoch (KafkaRaftLog.endOffsetForEpoch), which no log has; the
	// specification knows no such checkpoint, and names the epoch that was asked for. The
	// follower cuts its log to the same offset.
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
		return l.fail("a request: %w", err)
	}
	if env.msg.Response {
		return l.fail("a %s as a request", env.class)
	}
	if env.peer < -1 { // a bootstrap server, by its address
		_, address, _ := strings.Cut(l.text, "destination=")
		address, _, _ = strings.Cut(address, " ")
		id, known := n.addresses[address]
		if !known {
			n.end() // whoever it is, the answer says nothing of this run
			return nil
		}
		env.peer = id
	}
	if env.peer == n.id {
		// A replica that knows no leader asks one of controller.quorum.bootstrap.servers, and
		// may draw itself (since KIP-853). It learns nothing from its own answer.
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
	n.sent = append(n.sent, &sending{env: env, inc: n.inc, when: l.when, event: e})
	return nil
}

// mostOpen is how many requests a node may have sent since the one that is answered.
const mostOpen = 10_000

func (n *node) answer(l *line, rest string) error {
	env, err := payload(rest)
	if errors.Is(err, errNotRaft) {
		return nil
	}
	if err != nil {
		return l.fail("a response: %w", err)
	}
	if !env.msg.Response {
		return l.fail("a %s as a response", env.class)
	}
	var to *sending
	for i := len(n.sent) - 1; i >= max(0, len(n.sent)-mostOpen) && to == nil; i-- {
		if s := n.sent[i]; s.inc == n.inc && s.env.corr == env.corr && s.env.msg.Kind == env.msg.Kind {
			to = s
		}
	}
	n.end()
	if env.local && to != nil {
		to.failed = true
	}
	if env.local || to == nil || to.answered {
		return nil // nobody answered, or to what this process did not ask
	}
	m := env.msg
	complete(&m, &to.env.msg)
	to.answered, to.answer = true, m
	e, err := n.begin(l, actionOf(&m))
	if err != nil {
		return err
	}
	m.Conn = to.event.Send[0].Conn
	e.Recv = &m
	return nil
}

// ignore: the response just received was of no use any more, as if it had been lost.
func (n *node) ignore(l *line, _ string) error {
	if n.cur == nil || n.cur.Recv == nil || !n.cur.Recv.Response {
		return nil
	}
	n.cur = nil
	return nil
}
