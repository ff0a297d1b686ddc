package sessions

import "math/bits"

// This file specifies the order of a node's writes. A follower submits three commands, and then calls Apply. It has
// one batch in flight. Its calls may arrive late, in part or never, and any command may be abandoned at any time.
//
//   - Floor: a call starts at the first unanswered command, whose number is its floor.
//   - Cut: it stops before a command that was abandoned in doubt, so that the next call's floor passes that one.
//   - Fence: the Apply joins a batch, or else runs in another session once no submission can be executed any more.
//   - Return: a result is returned only when the follower knows of its commit.

const (
	numSubmits = 3
	applyIndex = numSubmits // the command of Apply
	numOrdered = numSubmits + 1
)

// set has bit i for command i, whose sequence number is i+1.
type set uint8

func below(i int) set { return 1<<i - 1 }

func (s set) has(i int) bool { return s>>i&1 == 1 }

// first returns the lowest command, or a number beyond all commands.
func (s set) first() int { return bits.TrailingZeros8(uint8(s)) }

// end returns the number after the highest command.
func (s set) end() int { return bits.Len8(uint8(s)) }

// orderedCall is a call that may still reach the leader.
type orderedCall struct {
	Session  uint8
	Commands set
}

type orderState struct {
	// The leader's table has one session. It is the number of evictions plus one.
	Evictions, Floor, Results uint8
	Ran, RanTwice             set
	// Known has the commands that the follower knows to be committed.
	Known set

	// Session is the client's. Taken has the commands of the current batch and of all earlier ones.
	Session                              uint8
	Taken, Answered, Returned, Abandoned set
	// InFlight has the commands of the last call while the client awaits it, and Doubt those of calls that it has given up.
	InFlight, Doubt set
	// Unfenced has the abandoned submissions that the client must still expect to run.
	Unfenced set
	Sent     uint8
	Calls    [3]orderedCall
	_        [3]uint8
}

// open returns the commands that still need a response.
func (s *orderState) open() set { return below(numOrdered) &^ s.Answered &^ s.Abandoned }

func (s *orderState) betweenBatches() bool { return s.InFlight == 0 && s.open()&s.Taken == 0 }

// take begins the batch that ends with a command.
func (s *orderState) take(last int) bool {
	enabled := s.betweenBatches() && s.open().has(last)
	s.Taken = below(last + 1)
	return enabled
}

// call makes an attempt at the current batch.
func (rules *Rules) call(s *orderState, limit uint8) bool {
	commands := s.open() & s.Taken
	if commands == 0 || s.InFlight != 0 || s.Sent == limit {
		return false
	}
	if !rules.RetrySpansGap {
		gaps := s.Abandoned & s.Doubt &^ below(commands.first())
		commands &= below(gaps.first())
	}
	s.Calls[s.Sent] = orderedCall{s.Session, commands}
	s.InFlight = commands
	s.Sent++
	return true
}

// timeOut gives up the last call, which may still arrive.
func (s *orderState) timeOut() bool {
	enabled := s.InFlight != 0
	s.Doubt, s.InFlight = s.Doubt|s.InFlight, 0
	return enabled
}

// abandon ends a command's context.
func (s *orderState) abandon(i int) bool {
	enabled := s.open().has(i)
	s.Abandoned |= 1 << i
	if i != applyIndex && (s.InFlight | s.Doubt).has(i) {
		s.Unfenced |= 1 << i
	}
	return enabled
}

// admit applies a record to the leader's table.
func (rules *Rules) admit(s *orderState, record Record) outcome {
	table := Replica{Session: s.Evictions + 1, Floor: s.Floor, Results: s.Results}
	o := rules.apply(&table, record)
	s.Floor, s.Results = table.Floor, table.Results
	return o
}

// run executes a command, and reports whether a later one has run before it.
func (s *orderState) run(i int) (overtaken bool) {
	overtaken = s.Ran.end() > i+1
	s.RanTwice |= s.Ran & (1 << i)
	s.Ran |= 1 << i
	return overtaken
}

// deliver commits a call's commands up to last. The rest is lost, as when the leader splits a call and is deposed.
func (rules *Rules) deliver(s *orderState, call, last int) (overtaken, refused bool) {
	c := s.Calls[call]
	s.Calls[call] = orderedCall{}
	for i := range last + 1 {
		if !c.Commands.has(i) {
			continue
		}
		switch rules.admit(s, Record{Session: c.Session, Seq: uint8(i + 1), Floor: uint8(c.Commands.first() + 1)}) {
		case executed:
			overtaken = s.run(i) || overtaken
		case stale:
			refused = refused || s.open().has(i)
		}
	}
	return overtaken, refused
}

// receive gives the client the response to its last call.
func (s *orderState) receive() {
	if current := s.Evictions + 1; s.Session != current {
		// The new session would not know whether the old one has executed a command.
		s.Abandoned |= s.open() & s.Doubt
		s.Session, s.Unfenced = current, 0
	} else {
		s.Answered |= s.InFlight &^ s.Abandoned
		s.Unfenced &^= below(s.InFlight.end())
	}
	s.InFlight = 0
}

// fence commits a record whose number is below its floor. It raises the floor, and executes nothing.
func (rules *Rules) fence(s *orderState) bool {
	enabled := s.betweenBatches() && s.Unfenced != 0
	rules.admit(s, Record{Session: s.Session, Seq: 1, Floor: uint8(s.Taken.end() + 1)})
	s.Unfenced = 0
	return enabled
}

// applyAlone executes the command of Apply outside the stream.
func (rules *Rules) applyAlone(s *orderState) bool {
	isNext := s.betweenBatches() && s.open() == 1<<applyIndex
	s.run(applyIndex)
	s.Answered |= 1 << applyIndex
	return isNext && (s.Unfenced == 0 || rules.ApplySkipsFence)
}

// returnResults gives callers their results. Local reads must then include those commands.
func (rules *Rules) returnResults(s *orderState) bool {
	ready := s.Answered &^ s.Returned
	if !rules.ReturnsBeforeCommitIsKnown {
		ready &= s.Known
	}
	s.Returned |= ready
	return ready != 0
}
