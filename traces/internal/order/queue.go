package order

// This file merges the traces of all nodes into an order in which each message is sent before it is received.

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/step"
)

// Queue holds the remaining events of all nodes, and orders them so that each message is sent before it is
// received.
type Queue struct {
	Members *step.Members
	Inputs  []Input
	Nodes   [kraft.MaxReplicas]Node
	By      Sender
	at      int // the node that took the last event
	// Unlogged holds the received messages that no event sends, and Missing lists them by node. Awaited counts how
	// often the remaining events receive each message. InOrder is set if correlation ids increase in the order of
	// sending.
	Unlogged map[step.MessageID]bool
	Missing  [kraft.MaxReplicas][]Owed
	Awaited  map[step.MessageID]int32
	InOrder  bool
	Leaders  map[int32]int32                 // the leader of each epoch, according to any event
	Ends     [kraft.MaxReplicas]*event.Event // each node's Detach event, once it is taken
	LastFrom int64                           // the trace position of the event that sent the last received message
	Every    int64                           // the number of events between two prunings
	NoPast   bool                            // keep no events for reports, which makes a copy of the queue independent
	Stats    counters
}

// Source returns the events of one node in order, and then io.EOF.
type Source interface {
	Read(e *event.Event) error
	// Line returns the line of the last event read, from 1.
	Line() int64
}

// Input is the trace of one node. Open starts reading from the beginning.
type Input struct {
	Name string
	Open func() (Source, error)
	// Where maps a line of the source to a file and a line in that file. It is used for a source built from several
	// files.
	Where func(line int64) (file string, at int64)
}

// At returns the file and line for a line of the source.
func (in *Input) At(line int64) (file string, at int64) {
	if in.Where == nil {
		return in.Name, line
	}
	return in.Where(line)
}

// Each calls see for every event of the trace. The event is valid only during the call.
func (in *Input) Each(see func(e *event.Event)) error {
	s, err := in.Open()
	if err != nil {
		return err
	}
	defer CloseSource(s)
	var e event.Event
	for {
		switch err := s.Read(&e); {
		case err == io.EOF:
			return nil
		case err != nil:
			return Malformed(in.Name, err)
		}
		see(&e)
	}
}

// Node is the position in the trace of one node.
type Node struct {
	Input  Input
	Source Source
	Event  event.Event // the next
	Ready  bool        // Event holds the next event
	Ended  bool
	// Inc, seq and step are those of the last event taken, or 0.
	Inc       int32
	seq, step int64
	ID        event.Node
	// Ring holds the last events taken, for reports. It is nil before the first, and with NoPast.
	Ring  *[RingSize]Past
	Taken int64
	Incs  int
}

// RingSize is the number of past events that are kept for each node.
const RingSize = 32

// OpenAll reads the first event of each trace.
func OpenAll(inputs []Input) (first []Node, err error) {
	defer func() {
		if err != nil {
			CloseAll(first)
		}
	}()
	for _, in := range inputs {
		source, err := in.Open()
		if err != nil {
			return first, err
		}
		first = append(first, Node{Input: in, Source: source, Ready: true})
		d := &first[len(first)-1]
		switch err := source.Read(&d.Event); {
		case err == io.EOF:
			if t, ok := source.(interface{ Torn() int }); ok && t.Torn() > 0 {
				return first, &MalformedError{in.Name, 1, fmt.Errorf("the trace has no events: all remaining lines are torn (%d)", t.Torn())}
			}
			return first, &MalformedError{Name: in.Name, Err: errors.New("no events")}
		case err != nil:
			return first, Malformed(in.Name, err)
		}
		d.ID = d.Event.Node
		if k := slices.IndexFunc(first, func(o Node) bool { return o.ID.ID == d.ID.ID }); k < len(first)-1 {
			return first, &MalformedError{in.Name, source.Line(), fmt.Errorf("node %d already has a trace, %s", d.ID.ID, inputs[k].Name)}
		}
		if len(first) > kraft.MaxReplicas {
			return first, &MalformedError{Name: in.Name, Err: fmt.Errorf("too many traces: found %d, but the specification supports %d replicas", len(inputs), kraft.MaxReplicas)}
		}
	}
	return first, nil
}

// CloseAll closes the sources of nodes.
func CloseAll(nodes []Node) {
	for i := range nodes {
		CloseSource(nodes[i].Source)
	}
}

// Place assigns opened traces to their nodes' positions.
func (q *Queue) Place(first []Node) error {
	for n := range q.Members.IDs {
		q.Nodes[n].Ended = true
	}
	for _, d := range first {
		id, line := d.ID, d.Source.Line()
		n := q.Members.Index(id.ID)
		if n < 0 {
			return &MalformedError{d.Input.Name, line, fmt.Errorf("node %d is not in the run (replicas %v)", id.ID, q.Members.IDs)}
		}
		if want := q.Members.Dirs[id.ID]; want != "" && id.Dir != "" && id.Dir != want {
			return &MalformedError{d.Input.Name, line, fmt.Errorf("node %d has directory %q, but the run's description has %q", id.ID, id.Dir, want)}
		}
		q.Nodes[n] = d
	}
	return nil
}

// Malformed wraps an error in a trace with the trace's name.
func Malformed(name string, err error) error {
	if _, ok := errors.AsType[*MalformedError](err); ok {
		return err
	}
	return &MalformedError{Name: name, Err: err}
}

// CloseSource closes a source that can be closed.
func CloseSource(s Source) {
	if c, ok := s.(io.Closer); ok {
		c.Close()
	}
}

// Close closes all sources.
func (q *Queue) Close() { CloseAll(q.Nodes[:]) }

// NeverSent reads all traces, and returns the messages that are received but never sent. It calls see, if not nil,
// with every event.
func NeverSent(inputs []Input, see func(e *event.Event)) (map[step.MessageID]bool, error) {
	sent, missing := map[step.MessageID]bool{}, map[step.MessageID]bool{}
	for _, in := range inputs {
		err := in.Each(func(e *event.Event) {
			if see != nil {
				see(e)
			}
			if m := e.Recv; m != nil && !m.External && !sent[step.IDOf(m)] {
				missing[step.IDOf(m)] = true
			}
			for i := range e.Send {
				id := step.IDOf(&e.Send[i])
				sent[id] = true
				if missing[id] {
					delete(missing, id)
				}
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return missing, nil
}

// Load checks the first events, which OpenAll has read.
func (q *Queue) Load() error {
	for n := range q.Members.IDs {
		if q.Nodes[n].Ready {
			if err := q.Admit(n); err != nil {
				return err
			}
		}
	}
	return nil
}

// Next reads the next event of node n.
func (q *Queue) Next(n int) error {
	d := &q.Nodes[n]
	d.Ready = false
	switch err := d.Source.Read(&d.Event); {
	case err == io.EOF:
		d.Ended = true
		return nil
	case err != nil:
		return Malformed(d.Input.Name, err)
	}
	d.Ready = true
	return q.Admit(n)
}

// Admit checks that the event just read is in sequence and well-formed.
func (q *Queue) Admit(n int) error {
	d := &q.Nodes[n]
	e := &d.Event
	err := q.Members.Check(e)
	switch {
	case err != nil:
	case e.Node != d.ID:
		err = fmt.Errorf("event of node %d (directory %q) in the trace of node %d (directory %q)", e.Node.ID, e.Node.Dir, d.ID.ID, d.ID.Dir)
	case e.Inc < d.Inc || e.Inc < 1:
		err = fmt.Errorf("incarnation %d after incarnation %d", e.Inc, d.Inc)
	case e.Inc == d.Inc && e.Seq != d.seq+1, e.Inc > d.Inc && e.Seq != 1:
		err = fmt.Errorf("events are missing: incarnation %d, event %d follows incarnation %d, event %d", e.Inc, e.Seq, d.Inc, d.seq)
	case e.Attach != nil && d.Inc != 0:
		err = errors.New("a recording begins after earlier events")
	case q.Ends[n] != nil:
		err = errors.New("an event follows the end of the recording")
	case e.Inc == d.Inc && e.Step < d.step:
		err = fmt.Errorf("step %d after step %d", e.Step, d.step)
	default:
		return nil
	}
	file, line := d.Input.At(d.Source.Line())
	return &MalformedError{file, line, err}
}

// Left reads the rest of the traces and counts their events. ok is false if they are unreadable.
func (q *Queue) Left() (events int64, ok bool) {
	for n := range q.Members.IDs {
		d := &q.Nodes[n]
		if !d.Ready {
			continue
		}
		var e event.Event
		for err := error(nil); err != io.EOF; err = d.Source.Read(&e) {
			if err != nil {
				return 0, false
			}
			events++
		}
	}
	return events, true
}

// NewInc reports whether a node's next event begins an incarnation.
func (q *Queue) NewInc(n int) bool { return q.Nodes[n].Event.Inc != q.Nodes[n].Inc }

// Done moves the position of node n past its event.
func (q *Queue) Done(n int) {
	d := &q.Nodes[n]
	e := &d.Event
	if !q.NoPast {
		if d.Ring == nil {
			d.Ring = new([RingSize]Past)
		}
		d.Ring[d.Taken%RingSize] = q.PastOf(n, e)
	}
	d.Taken++
	if e.Inc != d.Inc {
		if d.Inc != 0 {
			q.Stats.Crashes++
		}
		d.Incs++
	}
	d.Inc, d.seq, d.step = e.Inc, e.Seq, e.Step
	if step.Receives(e) && len(q.Unlogged)+len(q.Awaited) > 0 {
		id := step.IDOf(e.Recv)
		delete(q.Unlogged, id)
		if q.Awaited[id] > 1 {
			q.Awaited[id]--
		} else {
			delete(q.Awaited, id)
		}
	}
	q.Stats.event(e, step.Receives(e) && !e.Args.Park, len(e.Send))
}

// Prescan reads all traces in advance, to find the received messages and the received messages that no event sends.
func (q *Queue) Prescan() error {
	q.Awaited, q.InOrder = map[step.MessageID]int32{}, true
	first := map[step.MessageID]*event.Message{}
	type at struct {
		inc  int32
		corr int32
	}
	last := map[int32]at{}
	var err error
	q.Leaders = map[int32]int32{}
	leads := func(m *event.Message) {
		switch {
		case m.External:
		case m.Response && m.Leader >= 0:
			q.Leaders[m.Epoch] = m.Leader
		case !m.Response && (m.Kind == event.BeginQuorumEpoch || m.Kind == event.EndQuorumEpoch):
			q.Leaders[m.Epoch] = m.Conn.From
		}
	}
	q.Unlogged, err = NeverSent(q.Inputs, func(e *event.Event) {
		q.NoteLeader(e)
		if e.Recv != nil {
			leads(e.Recv)
		}
		if step.Receives(e) {
			id := step.IDOf(e.Recv)
			q.Awaited[id]++
			if first[id] == nil {
				first[id] = e.Recv
			}
		}
		for i := range e.Send {
			m := &e.Send[i]
			leads(m)
			if m.Response || m.External {
				continue
			}
			now := at{m.Conn.Inc, m.Correlation}
			if was := last[e.Node.ID]; now.inc < was.inc || now.inc == was.inc && now.corr <= was.corr {
				q.InOrder = false
			}
			last[e.Node.ID] = now
		}
	})
	for id := range q.Unlogged {
		if n := q.Members.Index(id.Sender()); n >= 0 {
			q.Missing[n] = append(q.Missing[n], Owed{Message: first[id], ID: id})
		}
	}
	for n := range q.Missing {
		slices.SortFunc(q.Missing[n], func(a, b Owed) int {
			return cmp.Or(cmp.Compare(a.Conn.Inc, b.Conn.Inc), cmp.Compare(a.Correlation, b.Correlation), step.CompareID(a.ID, b.ID))
		})
	}
	return err
}

// NoteLeader records the leader of an epoch, if an event's state shows it.
func (q *Queue) NoteLeader(e *event.Event) {
	if e.State.Has&event.HasLeader != 0 && e.State.Has&event.HasEpoch != 0 && e.State.Leader >= 0 {
		q.Leaders[e.State.Epoch] = e.State.Leader
	}
}

// Lost reports whether a node has no trace.
func (q *Queue) Lost(n int) bool { return q.Nodes[n].Source == nil }

// Owed is a message that some event receives but no event sends, so its sender must send it in a hidden step.
type Owed struct {
	*event.Message
	ID step.MessageID
	At int // index among all owed messages
}

// Owed returns node n's owed messages that are still to be received. Requests are in the order of sending, if their
// ids show it.
func (q *Queue) Owed(n int) []Owed {
	q.Missing[n] = slices.DeleteFunc(q.Missing[n], func(m Owed) bool { return !q.Unlogged[m.ID] })
	return q.Missing[n]
}

// Pruning reports whether it is time to prune.
func (q *Queue) Pruning() bool { return q.Stats.Events%q.Every == 0 }

// Generation returns the number of prunings so far.
func (q *Queue) Generation() int64 { return q.Stats.Events / q.Every }
