package kafkalog

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
)

// where has the lines that an event is made of, counted through the files of its node; 0 if
// there is none.
type where struct{ first, sent, role, hw, log int64 }

// part is a file of a node, and how many lines there were before it.
type part struct {
	file   string
	before int64
}

// recorded is an event and where it stands.
type recorded struct {
	event.Event
	at where
}

// node makes events of the lines of one node.
type node struct {
	id     int32
	inc    int32
	events []*recorded
	// cur is the event in progress, nil between two; handling, if it handles a request,
	// which.
	cur      *recorded
	handling *request
	known    event.State // of the replica, as far as lines have said
	wrote    bool        // the LeaderChange record of this epoch
	// traced: there was a line at TRACE. moved is the first transition that is no start,
	// and failed what could not be read before the first line at TRACE.
	traced bool
	moved  *Error
	failed error
	silent bool // the majority did not fetch
	// last is the line before, and again says that another file had the lines up to it; fresh
	// that a file begins.
	last         said
	fresh, again bool

	parts []part
	rows  int64 // up to the line before

	received []*request
	sent     []*sending
	voters   []int32
	votersAt Error
	unsaid   bool // no line says that the process starts
	// addresses are those of voters.
	addresses map[string]int32
}

// handler takes lines that begin or continue an event, by their first words. Their class
// is not asked for, since many layouts leave it out.
type handler struct {
	prefix string
	take   func(n *node, l *line, rest string) error
	trace  bool // written at TRACE only
}

var handlers = []handler{
	{"Received inbound message InboundRequest", (*node).inbound, true},
	{"Received inbound message InboundResponse", (*node).answer, true},
	{"Received inbound message ", func(_ *node, l *line, _ string) error {
		return l.fail("neither a request nor a response: %.80q", l.text)
	}, true},
	{"Sent response OutboundResponse", (*node).respond, true},
	{"Sent outbound request: OutboundRequest", (*node).send, true},
	{"Ignoring response InboundResponse", (*node).ignore, false},
	// Of a timer: what follows has nothing to do with the message before.
	{"Election timed out", (*node).timer, false},
	{"Election was not granted", (*node).timer, false},
	{"Transitioning to Prospective", (*node).timer, false},
	{"Reading KRaft snapshot and log", (*node).start, false},
	{"Starting voters are ", (*node).starting, false},
	{"Leader appended records at base offset ", (*node).appended, true},
	{"Follower end offset updated to ", (*node).extended, true},
	{"Truncated to offset ", (*node).truncated, false},
	{"Follower high watermark updated to ", (*node).highWatermark, false},
	{completed, (*node).transition, false},
	{"High watermark set to LogOffsetMetadata(offset=", (*node).highWatermark, false},
	{"High watermark set to Optional[LogOffsetMetadata(offset=", (*node).highWatermark, false},
	{"High watermark set to ", func(_ *node, l *line, _ string) error { return l.fail("no high watermark in %.80q", l.text) }, false},
	{"Did not receive fetch request from the majority", func(n *node, _ *line, _ string) error { n.silent = true; return nil }, false},
}

// handlerOf is who takes a line that says this, nil if nobody does.
func handlerOf(text string) *handler {
	for i := range handlers {
		if strings.HasPrefix(text, handlers[i].prefix) {
			return &handlers[i]
		}
	}
	return nil
}

// protocol are the classes that say what a replica does. Logs, listeners, threads do not.
var protocol = []string{
	"KafkaRaftClient", "QuorumState", "UnattachedState", "FollowerState", "CandidateState", "ProspectiveState", "LeaderState", "ResignedState",
	"KRaftControlRecordStateMachine",
}

func ofProtocol(class string) bool { return slices.Contains(protocol, class) }

// passed are prefixes of their lines that say nothing that another line does not.
var passed = []string{
	"Starting request manager", "Registered the listener", "Setting the next offset of", "Completed commit of", "Notifying listener",
	"Failed to commit", "Vote request ", "Leader high watermark updated", "Completing delayed fetch", "Re-elect as candidate",
	"Insufficient remaining votes", "Become candidate due to", "Election has timed out", "Beginning graceful shutdown", "Graceful shutdown",
	"Latest snapshot", "Did not complete", "Connection for", "Attempting durable transition", "Voted for candidate",
	"Rejecting vote request", "Rejecting Vote request", "Loading snapshot", "Latest kraft.version", "Latest set of voters",
	"Fetching snapshot", "Fully truncated",
}

func (n *node) timer(*line, string) error {
	n.end()
	return nil
}

// untraced is the error of a log that cannot be judged: the node moves from role to role,
// and no line says which messages made it do so. nil if that is not so.
func (n *node) untraced() error {
	if n.traced || n.moved == nil {
		return nil
	}
	at := *n.moved
	at.Err = fmt.Errorf("node %d: no line says which messages it handled, as a log at INFO or DEBUG does not: it cannot be judged. To have the next one judged, set the logger %s to TRACE before the process starts",
		n.id, raft)
	return &at
}

// next takes the next line of the node. known is false if lines of this kind are not. What
// cannot be read before the first line at TRACE is an error only once there is one, or at the
// end, since untraced says more.
func (n *node) next(l *line) (known bool, err error) {
	h := handlerOf(l.text)
	if h == nil {
		return !ofProtocol(l.logger) || slices.ContainsFunc(passed, func(prefix string) bool { return strings.HasPrefix(l.text, prefix) }), nil
	}
	if n.traced = n.traced || h.trace; n.failed != nil {
		if !n.traced || n.observed(n.id) {
			return true, nil
		}
		return true, n.failed
	}
	err = h.take(n, l, l.text[len(h.prefix):])
	if e := (*Error)(nil); errors.As(err, &e) && e.Line == l.at && strings.Count(l.text, "(") > strings.Count(l.text, ")") {
		e.Err = fmt.Errorf("%w: the line is cut short, as by syslog's limit on its length or by a kill", e.Err)
	}
	if err != nil && (!n.traced && n.moved != nil || n.observed(n.id)) {
		n.failed, err = err, nil
	}
	return true, err
}

// said is what an entry says, and when.
type said struct {
	when int64
	text string
}

// repeats says whether another file had this line, or a later one of the node, as the console
// has what server.log has.
func (n *node) repeats(l *line) bool {
	if n.fresh {
		n.fresh, n.again = false, l.when != 0 && l.when < n.last.when
	}
	if n.again {
		same := l.when == n.last.when && l.text == n.last.text
		if n.again = !same && l.when <= n.last.when; same || n.again {
			return true
		}
	}
	n.last = said{l.when, l.text}
	return false
}

// count gives a line its number among those of the node's files.
func (n *node) count(l *line) {
	if len(n.parts) == 0 || n.parts[len(n.parts)-1].file != l.file {
		n.parts = append(n.parts, part{l.file, n.rows})
	}
	l.row = n.parts[len(n.parts)-1].before + l.at
	n.rows = l.row
}

// place is the file, and the line in it, of a line counted through all files of the node.
func (n *node) place(row int64) (file string, at int64) {
	i := len(n.parts) - 1
	for i > 0 && n.parts[i].before >= row {
		i--
	}
	return n.parts[i].file, row - n.parts[i].before
}

// forget drops what the node received of others, as if they were clients: of brokers there are
// many, and their logs say nothing of the quorum.
func (n *node) forget(gone func(id int32) bool) {
	drop := map[*recorded]bool{}
	n.received = slices.DeleteFunc(n.received, func(r *request) bool {
		if !gone(r.env.peer) {
			return false
		}
		for _, e := range r.events {
			drop[e] = true
		}
		return true
	})
	n.events = slices.DeleteFunc(n.events, func(e *recorded) bool { return drop[e] })
}

// begin ends the event in progress, and begins another.
func (n *node) begin(l *line, action kraft.ActionID) (*recorded, error) {
	if n.inc == 0 {
		return nil, l.fail("node %d acts before it starts: the log has to begin with the start of its process. Is an older file of it missing?", n.id)
	}
	n.end()
	n.cur = &recorded{at: where{first: l.row}}
	n.cur.Action, n.cur.Inc = action.String(), n.inc
	return n.cur, nil
}

// end ends the event in progress.
func (n *node) end() {
	if n.cur == nil {
		return
	}
	if n.handling != nil && n.cur.Action == kraft.ActionHandleFetchRequest.String() && !n.handling.done {
		n.cur.Args.Park = true
	}
	n.cur.State = n.known
	n.events = append(n.events, n.cur)
	n.cur, n.handling = nil, nil
}

// cutOff forgets an event in the midst of which the process ended, or its log: what was
// received has records, and no line says that they were appended.
func (n *node) cutOff() {
	if e := n.cur; e != nil && e.Action == kraft.ActionHandleFetchResponse.String() && e.Recv.Error == 0 && e.Recv.Bytes > 0 && e.at.log == 0 {
		n.cur = nil
	}
}
