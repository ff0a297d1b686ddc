package history

// This file has the client operations of one run on a log.

import (
	"time"

	"github.com/quorate/quorate/checker/linear"
)

// Version is the version of the schema that this package writes. A reader
// refuses any other.
const Version = 1

// History holds the client operations of one run.
type History struct {
	Header
	Ops   []Op
	Marks []Mark
}

// Header describes a run.
type Header struct {
	// Run is a human-readable name of the run, such as a seed or a test name.
	Run string
	// Clock is the unit of the times, such as "tick" or "ns". The only requirement is that all times in a history
	// come from one clock.
	Clock string
	// Start is the log end offset before the first operation. Earlier records are ignored, and no read may have
	// returned them.
	Start int64
}

// since returns a function that prints a time as a duration from the first call, or nil if the clock has no known unit.
func (h *Header) since(first int64) func(int64) string {
	unit, err := time.ParseDuration("1" + h.Clock)
	if err != nil {
		return nil
	}
	return func(t int64) string {
		d := time.Duration(t-first) * unit
		if d >= time.Millisecond {
			d = d.Round(time.Microsecond)
		}
		return d.String()
	}
}

// Op is one operation of a client.
type Op struct {
	Client  int32
	Kind    linear.Kind
	Outcome linear.Outcome
	// Call is the time at which the operation began, and Return the time at which the client got a response or gave
	// up. Both are non-negative, in units of Header.Clock.
	Call, Return int64
	// Value is the value of an append, which must be non-empty and unique in the history. For a successful read, it
	// is the value of the last client record, or empty if there is none.
	Value string
	// Offset is the offset of an acknowledged append's record, or the exclusive end offset of a successful read.
	// Otherwise it is 0.
	Offset int64
}

// Mark annotates an interval of the history with a cluster event, such as a leader change.
type Mark struct {
	// What names the event, as in LeaderChange.
	What string
	// From and To are times on the history's clock, with From <= To.
	From, To int64
	// Note is a human-readable description.
	Note string
}

// LeaderChange marks the interval from the loss of a leader until the next leader serves requests.
const LeaderChange = "leader change"

// Record is one record of the committed log, for Check.
type Record struct {
	Value string
	// Internal is set for a record that no client in this history wrote, such as a control record.
	Internal bool
}
