package linear

import (
	"fmt"
	"math"
)

// Kind is the type of an operation.
type Kind uint8

const (
	// Append adds one record with a unique value at the end of the log.
	Append Kind = iota
	// Read returns the end of the log.
	Read
)

// Outcome is the result of an operation, as far as its client knows.
type Outcome uint8

const (
	// Known means that the operation returned.
	Known Outcome = iota
	// Unknown means that the operation may have taken effect, or still may, as after a timeout or a lost
	// connection.
	Unknown
	// Failed means that the operation has not taken effect and never will.
	Failed
)

// Saw is the set of values that a read observed besides the log end offset.
type Saw uint8

const (
	// SawLast means that Op.Value is the value of the last client record below the end offset, or 0 if there is
	// none.
	SawLast Saw = 1 << iota
	// SawDigest means that Op.Digest is the digest of all client records below the end offset; see [Chain].
	SawDigest
)

// Op is one operation of a client on the log. All times come from one clock, in any unit. An operation precedes
// another if its Return is less than the other's Call.
type Op struct {
	Client  int32
	Kind    Kind
	Outcome Outcome
	Saw     Saw
	// Call and Return are the start and end times of the operation. Return is valid only if the outcome is known.
	Call, Return int64
	// Offset is the offset of the appended record, or the exclusive end offset that a read returned. It is valid
	// only if the outcome is known.
	Offset int64
	// Value is the appended value, which must be nonzero and unique in the history. For a read, see SawLast.
	Value  uint64
	Digest uint64
}

// Chain returns the digest of a log with digest d after value is appended. The digest of the empty log is 0.
func Chain(d, value uint64) uint64 {
	// Mix both inputs with the SplitMix64 finalizer. The result depends on the order of the records.
	x := d*0x9e3779b97f4a7c15 + value + 0x632be59bd9b4e019
	x ^= x >> 30
	x *= 0xbf58476d1ce4e5b9
	x ^= x >> 27
	x *= 0x94d049bb133111eb
	return x ^ x>>31
}

// State is the part of a log's state that operations can observe.
type State struct {
	// End is the end offset, exclusive.
	End int64
	// Digest is the digest of the values of all client records.
	Digest uint64
	// Last is the value of the last client record, 0 if there is none.
	Last uint64
}

func (s State) append(value uint64) State {
	return State{s.End + 1, Chain(s.Digest, value), value}
}

// shows reports whether a read is consistent with this state.
func (s State) shows(op *Op) bool {
	return (op.Saw&SawLast == 0 || op.Value == s.Last) && (op.Saw&SawDigest == 0 || op.Digest == s.Digest)
}

func (s State) hash() uint64 { return Chain(Chain(s.Digest, s.Last), uint64(s.End)) }

// Entry is one record of the committed log.
type Entry struct {
	Value uint64
	// Internal marks a system record, which no client wrote. Digests and last values ignore it.
	Internal bool
}

// Options holds information besides the history.
type Options struct {
	// Start is the state of the log before the first operation.
	Start State
	// Log is the committed log from offset Start.End on, as far as it is known.
	Log []Entry
	// Whole means that Log holds every committed record, so an append that is missing from it has not taken effect.
	Whole bool
	// Gaps means that an offset beyond Log that belongs to no append may hold a system record. Otherwise it must
	// hold an append with an unknown outcome.
	Gaps bool
	// InClientOrder means that each client runs one operation at a time. Its operations then keep their order even if one is
	// called at the time at which another returns. If several began and ended at one time, their indices suggest their order:
	// a history that fails only in that order is Undecided. A client whose answered operations overlap has no order.
	InClientOrder bool
	// Limits bound the search, where one is needed.
	Limits Limits
	// Name prints a value in explanations; nil prints the number.
	Name func(value uint64) string
	// Time prints a time in explanations; nil prints the number.
	Time func(int64) string
	// Notes are system events to show next to the operations.
	Notes []Note
}

// Note is a system event, timed by the same clock as the operations.
type Note struct {
	// Who is the subject of the note. Each subject has its own line in a picture.
	Who      string
	From, To int64
	// What is a short description, Details a longer one.
	What, Details string
}

func (o *Options) logEnd() int64 { return o.Start.End + int64(len(o.Log)) }

// entry returns the record at an offset that Log covers.
func (o *Options) entry(offset int64) *Entry { return &o.Log[offset-o.Start.End] }

// skippable reports whether [from, to) may hold only control records.
func (o *Options) skippable(from, to int64) bool {
	for ; from < to && from < o.logEnd(); from++ {
		if !o.entry(from).Internal {
			return false
		}
	}
	return from >= to || o.Gaps && !o.Whole
}

func (o *Options) name(value uint64) string {
	if o.Name != nil && value != 0 {
		return o.Name(value)
	}
	return fmt.Sprint(value)
}

// describe formats an operation.
func (o *Options) describe(op *Op) string {
	ends := [...]string{Known: "returned at " + timeText(o.Time, op.Return), Unknown: "outcome unknown", Failed: "failed"}
	when := fmt.Sprintf("called at %s, %s", timeText(o.Time, op.Call), ends[op.Outcome])
	if op.Kind == Append {
		at := ""
		if op.Outcome == Known {
			at = fmt.Sprintf(" at offset %d", op.Offset)
		}
		return fmt.Sprintf("the append of %s%s by client %d (%s)", o.name(op.Value), at, op.Client, when)
	}
	saw := ""
	if op.Saw&SawLast != 0 {
		saw = ", last value " + o.name(op.Value)
	}
	return fmt.Sprintf("the read of end offset %d%s by client %d (%s)", op.Offset, saw, op.Client, when)
}

// label is a shorter describe.
func (o *Options) label(op *Op) string {
	switch {
	case op.Kind != Append:
		return fmt.Sprint("read end ", op.Offset)
	case op.Outcome == Known:
		return fmt.Sprintf("%d: %s", op.Offset, o.name(op.Value))
	}
	return "?: " + o.name(op.Value)
}

func timeText(format func(int64) string, t int64) string {
	if format == nil {
		return fmt.Sprint(t)
	}
	return format(t)
}

// never is later than every time.
const never = math.MaxInt64

func (op *Op) returned() int64 {
	if op.Outcome == Known {
		return op.Return
	}
	return never
}

// Verdict is the result of checking a history.
type Verdict uint8

const (
	// Undecided means that a limit ended the search, or that the clock leaves the answer open.
	Undecided Verdict = iota
	// Linearizable means that a linearization exists.
	Linearizable
	// NotLinearizable means that no linearization exists.
	NotLinearizable
)

// String names the verdict.
func (v Verdict) String() string {
	return [...]string{"undecided", "linearizable", "not linearizable"}[v]
}

// Violation explains why no linearization exists.
type Violation struct {
	// Earlier and Later are the indices of two operations whose order is
	// impossible; -1 where there is no such operation.
	Earlier, Later int
	// Text is the explanation.
	Text string
	// Contradiction is set by [Check] and [CheckObject].
	Contradiction *Contradiction
}

// Result is the result of a check.
type Result struct {
	Verdict Verdict
	// Violation is set if the verdict is NotLinearizable.
	Violation *Violation
	// Reason explains an Undecided verdict.
	Reason string
	// Placed is the number of operations whose place in the log is known, Located
	// the number of appends of unknown outcome among them.
	Placed, Located int
	// Dropped is the number of appends of unknown outcome that need not have
	// taken effect.
	Dropped int
	// Holes is the number of offsets that appends of unknown outcome must fill.
	Holes int
	// Searched is the number of operations that were left to a search.
	Searched int
}
