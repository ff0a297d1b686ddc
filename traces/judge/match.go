package judge

// This file decides whether a history belongs to the traces of a run.

import (
	"fmt"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/history"
)

// Match describes whether a history belongs to the traces of a run.
type Match struct {
	// Verdict is Rejected if they contradict each other. It is Undecided if the traces commit records that the history
	// does not account for. Why is then the reason.
	Verdict traces.Verdict `json:"-"`
	Why     string         `json:"why,omitempty"`
	// Acknowledged is the number of acknowledged appends, and Confirmed that of those at whose offset the traces
	// commit a client's record. The others lie in a part of the log that the traces do not show.
	Acknowledged int `json:"acknowledged"`
	Confirmed    int `json:"confirmed"`
}

// MatchHistory compares the offsets in a linearizable history with the log that the traces commit. log is the whole
// committed log from h.Start on, or nil if that is unknown. An error means that a trace cannot be read.
func MatchHistory(inputs []traces.Input, h *history.History, log []history.Record) (*Match, error) {
	c, err := readCommitted(inputs)
	if err != nil {
		return nil, err
	}
	m := new(Match)
	end := h.Start + int64(len(log))
	for i := range h.Ops {
		op := &h.Ops[i]
		switch {
		case op.Outcome != linear.Known:
		case op.Kind == linear.Read:
			end = max(end, op.Offset)
		default:
			end = max(end, op.Offset+1)
			m.Acknowledged++
			if c.data.has(op.Offset) {
				m.Confirmed++
			}
			m.checkKind(c, op.Offset, op.Value)
		}
	}
	for i, r := range log {
		if !r.Internal {
			m.checkKind(c, h.Start+int64(i), r.Value)
		}
	}
	if end > c.end && c.complete() {
		m.fail(traces.Rejected, "the history's log reaches offset %d, but the traces commit nothing beyond %d", end, c.end)
	}
	if more := c.data.countFrom(h.Start + int64(len(log))); log != nil && more > 0 {
		m.fail(traces.Undecided, "the traces commit %d client records after the end of the history's committed log", more)
	}
	if log == nil {
		m.checkUnreported(c, h)
	}
	return m, nil
}

// checkUnreported looks for client records in the traces that a history without a committed log cannot explain.
func (m *Match) checkUnreported(c *committed, h *history.History) {
	const advice = "If they come from elsewhere, mark them as internal in " + history.LogFile + ".ndjson"
	more := c.data.countFrom(h.Start) - int64(m.Confirmed)
	after := map[string]int64{"": h.Start} // the offset that follows each acknowledged value
	for i := range h.Ops {
		switch op := &h.Ops[i]; {
		case op.Kind == linear.Append && op.Outcome == linear.Unknown:
			more--
		case op.Kind == linear.Append && op.Outcome == linear.Known:
			after[op.Value] = op.Offset + 1
		}
	}
	if more > 0 {
		m.fail(traces.Undecided, "the traces commit %d more client records than the history has appended. %s", more, advice)
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		from, placed := after[op.Value]
		if op.Kind == linear.Read && op.Outcome == linear.Known && placed && c.data.overlaps(span{from, op.Offset}) {
			m.fail(traces.Undecided, "a read has missed client records that the traces commit from offset %d to %d. %s",
				from, op.Offset, advice)
		}
	}
}

// checkKind rejects a client's value at the offset of a control record.
func (m *Match) checkKind(c *committed, offset int64, value string) {
	if c.control.has(offset) && !c.data.has(offset) {
		m.fail(traces.Rejected, "the history has %q at offset %d, where the traces commit a control record", value, offset)
	}
}

// fail keeps the first reason.
func (m *Match) fail(verdict traces.Verdict, format string, args ...any) {
	if m.Why == "" {
		m.Verdict, m.Why = verdict, fmt.Sprintf(format, args...)
	}
}
