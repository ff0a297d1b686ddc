package event

import "fmt"

// sequence is the position in one node's file. Writer and Reader check every event against it, so a file with a gap
// is neither written nor accepted.
type sequence struct {
	node  Node
	known bool // node is set
	inc   int32
	seq   int64 // 0 before the first event
	step  int64
	ended bool // the last event is a detach
	torn  bool // torn lines follow the last event
	// tornInc is a lower bound on the incarnation of the last torn line.
	tornInc int32
}

// admit advances past an event, or returns an error if the event is out of sequence.
func (q *sequence) admit(e *Event) error {
	switch {
	case q.known && e.Node != q.node:
		return fmt.Errorf("event of node %d (directory %q) in the file of node %d (directory %q)",
			e.Node.ID, e.Node.Dir, q.node.ID, q.node.Dir)
	case q.ended:
		return fmt.Errorf("incarnation %d, event %d: an event follows the end of the recording", e.Inc, e.Seq)
	case e.Attach != nil && q.inc > 0:
		return fmt.Errorf("incarnation %d, event %d: a recording begins after earlier events", e.Inc, e.Seq)
	case e.Inc < 1:
		return fmt.Errorf("invalid incarnation %d: incarnations are numbered from 1", e.Inc)
	case e.Inc < q.inc:
		return fmt.Errorf("incarnation %d after incarnation %d", e.Inc, q.inc)
	case q.torn && e.Inc <= q.tornInc && e.Inc > q.inc:
		return fmt.Errorf("incarnation %d is too low after torn lines of at least %d incarnations: only the last line of an incarnation may be torn", e.Inc, q.tornInc-q.inc+1)
	case e.Inc == q.inc && q.torn:
		return fmt.Errorf("incarnation %d continues after a torn line: only a crash may tear a line, and a new incarnation must follow", e.Inc)
	case e.Inc == q.inc && e.Seq != q.seq+1:
		return fmt.Errorf("incarnation %d: event %d follows event %d, want %d", e.Inc, e.Seq, q.seq, q.seq+1)
	case e.Inc != q.inc && e.Seq != 1:
		return fmt.Errorf("incarnation %d begins with event %d, want 1", e.Inc, e.Seq)
	case e.Inc == q.inc && e.Step < q.step:
		return fmt.Errorf("incarnation %d, event %d: step %d after step %d", e.Inc, e.Seq, e.Step, q.step)
	case e.Step < 0:
		return fmt.Errorf("incarnation %d, event %d: step %d is negative", e.Inc, e.Seq, e.Step)
	}
	q.node, q.known = e.Node, true
	q.inc, q.seq, q.step, q.torn, q.ended = e.Inc, e.Seq, e.Step, false, e.Detach != nil
	return nil
}

// tear advances past a torn line, which ends incarnation inc (0 if unknown). It returns an error if the line is out
// of sequence.
func (q *sequence) tear(inc int32) error {
	least := q.inc
	if q.torn {
		least = q.tornInc + 1
	}
	switch {
	case inc != 0 && inc < least && q.torn:
		return fmt.Errorf("second torn line in incarnation %d: only the last line of an incarnation may be torn", inc)
	case inc != 0 && inc < least:
		return fmt.Errorf("incarnation %d after incarnation %d", inc, q.inc)
	}
	q.torn, q.tornInc = true, max(inc, least)
	return nil
}
