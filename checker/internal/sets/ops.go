package sets

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// This file translates the System's steps into ops, each of which reads and changes one level. Handling a vote request
// becomes three:
//
//	opStart   on the connection  removes the request;  its effect continues with
//	opDeliver on the receiver    grants the vote;      its effect continues with
//	opSend    on the connection  adds the response.
//
// Nothing is translated in advance. An op calls the System when it first meets a value, and keeps the result.

// phase selects some of the steps.
type phase uint8

const (
	// quiet has the steps that keep the key.
	quiet phase = contract.MaxBudgets + iota
	// probing+b has all steps of budget b, and also the attempts that a bound ends.
	probing
	numPhases = probing + contract.MaxBudgets
)

// leaving returns the phase of the steps of budget b that are not quiet.
func leaving(b contract.Budget) phase { return phase(b) }

func (p phase) budget() contract.Budget {
	switch {
	case p == quiet:
		return 0
	case p >= probing:
		return contract.Budget(p - probing)
	}
	return contract.Budget(p)
}

// filter selects some of an op's moves. Ops of different phases share their results if they have the same filter.
type filter uint8

const (
	allMoves filter = iota
	// quietMoves keep the key.
	quietMoves
	// loudMoves may begin a step that changes the key.
	loudMoves
	// movesAndBounds includes a move with the effect stopped for each value in which a bound disables a step.
	movesAndBounds
)

func (p phase) filter() filter {
	switch {
	case p == quiet:
		return quietMoves
	case p == leaving(0):
		return loudMoves
	case p >= probing:
		return movesAndBounds
	}
	return allMoves
}

// afterProcess returns the filter for the rest of a step, once a process has moved.
func (f filter) afterProcess() filter {
	if f == loudMoves {
		return allMoves
	}
	return f
}

type opKind uint8

const (
	// opStart begins a step: a process acts on its own, or a message leaves the network.
	opStart opKind = iota
	// opDeliver handles a message that was in flight, and opDeliverInner an immediate one.
	opDeliver
	opDeliverInner
	// opSend requires free connections and room, and puts the messages in flight that are not immediate.
	opSend
	// opKeep returns a delivered message to the network.
	opKeep
)

// opName identifies an op.
type opName struct {
	kind   opKind
	filter filter
	level  int
	// messages has the op's message, or for opSend up to two. isImmediate tells which of those never enter the network.
	messages    [2]uint32
	isImmediate [2]bool
	// mayBeLost marks the delivery of an immediate response. The step also continues without it.
	mayBeLost bool

	// An opStart has only the moves of one budget and one part.
	budget contract.Budget
	part   part
}

// part divides the first moves of a level, so that each is tried only where its step may succeed.
type part struct {
	// top is the highest level that the move is known to need, or anyTop for an op that has all parts.
	top int
	// conn, if not 0, is a connection at that level which must be free.
	conn uint16
}

const anyTop = -1

type op struct {
	opName
	id uint32
	// table has the position in Search.moves of each value's moves, or 0 if the op has not met the value.
	table []uint32
	// listedAt has bit k set if the op is among the firsts of level k. There are at most 50 levels.
	listedAt uint64
}

// move is one result of an op on a value. In Search.moves, each list follows a move whose next is the list's length.
type move struct{ effect, next uint32 }

// effect is a move as the other levels see it. Sets are split by effect, so it holds as little as possible.
type effect struct {
	// then has the ops that continue the step, in order, padded with nil.
	then [5]*op
	// change is the number of the move's change to the key, or 0.
	change uint32
	// news is the number of the move's action and goals, or 0 if a complete step had already shown those.
	news uint32
}

// These effects have fixed numbers.
const (
	noEffect = iota
	stopped
)

// news is what a step proves to occur.
type news struct {
	action  contract.ActionID
	reached contract.PropSet
}

func (s *Search) opNamed(name opName) *op {
	o := s.ops[name]
	if o == nil {
		o = &op{opName: name, id: uint32(len(s.ops))}
		s.ops[name] = o
	}
	return o
}

// startOp returns the op that begins some steps of a phase at level k.
func (s *Search) startOp(k int, p phase, of part) *op {
	return s.opNamed(opName{kind: opStart, filter: p.filter(), level: k, budget: p.budget(), part: of})
}

// phase returns the phase of an opStart.
func (o *op) phase() phase {
	switch o.filter {
	case quietMoves:
		return quiet
	case movesAndBounds:
		return probing + phase(o.budget)
	}
	return leaving(o.budget)
}

// movesOf returns the moves of an op for a value of its level.
func (s *Search) movesOf(o *op, value uint32) []move {
	if int(value) >= len(o.table) || o.table[value] == 0 {
		s.learn(o, value)
	}
	at := o.table[value]
	return s.moves[at : at+s.moves[at-1].next]
}

// noMoves is the position of the empty list, which all ops share.
const noMoves = 1

func (s *Search) learn(o *op, value uint32) {
	s.poll(0)
	var list []move
	switch l := s.levels[o.level]; {
	case l.process != noProcess:
		list = s.processMoves(o, l.states[value])
	case o.kind == opStart:
		list = s.removals(o, l.bags[value])
	case o.kind == opKeep:
		list = []move{{noEffect, l.valueOfBag(append(slices.Clone(l.bags[value]), o.messages[0]))}}
	default:
		list = s.sendMoves(o, value)
	}
	at := uint32(noMoves)
	if len(list) > 0 {
		at = uint32(len(s.moves) + 1)
		s.moves = append(append(s.moves, move{next: uint32(len(list))}), list...)
	}
	s.tableEntries -= cap(o.table)
	*grownTo(&o.table, value) = at
	s.tableEntries += cap(o.table)
}

// processMoves returns the moves of an op on a process state.
func (s *Search) processMoves(o *op, state uint32) (list []move) {
	var steps []Step
	var bounds uint32
	if o.kind == opStart {
		steps, bounds = s.sys.Local(state, o.budget)
	} else {
		steps, bounds = s.sys.Deliver(state, o.messages[0])
	}
	s.found.Bounds.Own |= bounds
	if bounds != 0 && o.filter == movesAndBounds {
		list = append(list, move{stopped, s.valueOfState(o.level, state)})
	}
	for i := range steps {
		step := &steps[i]
		e := effect{change: s.changeOf(s.levels[o.level].process, state, step), news: s.newsOf(step.Action, step.Reached)}
		immediate := s.immediateAmong(step.Sends)
		staysQuiet := e.change == 0 && immediate == [2]bool{}
		if o.filter == quietMoves && e.change != 0 || o.filter == loudMoves && staysQuiet {
			continue
		}
		var then []*op
		if step.Keep && o.kind == opDeliver {
			then = append(then, s.opNamed(opName{kind: opKeep, level: s.levelOf(o.messages[0]), messages: o.messages}))
		}
		then = append(then, s.sendOps(o.filter, step.Sends, immediate)...)
		for j, m := range step.Sends {
			if immediate[j] {
				then = append(then, s.opNamed(opName{
					kind: opDeliverInner, filter: o.filter.afterProcess(), level: s.receiverLevel(m), messages: [2]uint32{m},
					mayBeLost: o.kind == opDeliverInner,
				}))
			}
		}
		list = s.addMove(list, o, e, then, s.valueOfState(o.level, step.Next))
	}
	return list
}

func (s *Search) immediateAmong(messages [2]uint32) (is [2]bool) {
	for j, m := range messages {
		is[j] = m != 0 && s.sys.Route(m).Immediate
	}
	return is
}

// removals returns the moves that take a message from a bag: to deliver it, or for a step of the network.
func (s *Search) removals(o *op, bag []uint32) (list []move) {
	for i, m := range bag {
		rest := s.levels[o.level].valueOfBag(slices.Delete(slices.Clone(bag), i, i+1))
		if o.budget == 0 {
			deliver := s.opNamed(opName{kind: opDeliver, filter: o.filter, level: s.receiverLevel(m), messages: [2]uint32{m}})
			list = s.addMove(list, o, effect{}, []*op{deliver}, rest)
		}
		for _, fate := range s.sys.Network(m) {
			if fate.Budget == o.budget && o.filter != loudMoves { // without a budget, the network's steps are quiet
				e := effect{news: s.newsOf(fate.Action, contract.PropSet{})}
				list = s.addMove(list, o, e, s.sendOps(o.filter, fate.Becomes, [2]bool{}), rest)
			}
		}
	}
	return list
}

// addMove adds a move to the list of an op, unless the list has it, or it belongs to another part. The op of that part is
// then listed at its top. Each level lists the part that needs no higher level, so every part is found.
func (s *Search) addMove(list []move, o *op, e effect, then []*op, next uint32) []move {
	if o.kind == opStart && o.part.top != anyTop {
		if of := s.partOf(o, then); of != o.part {
			s.listFirst(s.startOp(o.level, o.phase(), of), of.top)
			return list
		}
	}
	copy(e.then[:], then)
	if m := (move{s.effects.number(e), next}); !slices.Contains(list, m) {
		list = append(list, m)
	}
	return list
}

// partOf returns the part of a first move that continues with some ops.
func (s *Search) partOf(first *op, then []*op) part {
	of := part{top: first.level}
	for _, o := range then {
		if o.level < of.top {
			of = part{top: o.level}
			if o.kind == opSend {
				of.conn = s.sys.Route(o.messages[0]).Conn
			}
		}
	}
	return of
}

// sendOps returns the ops that send up to two messages. The pool comes last, since a step meets the limit in flight only if
// all its connections are free.
func (s *Search) sendOps(f filter, messages [2]uint32, immediate [2]bool) (list []*op) {
	if f != movesAndBounds {
		f = allMoves
	}
	var names []opName
	for j, m := range messages {
		if m == 0 || immediate[j] && s.sys.Route(m).Conn == 0 {
			continue
		}
		if k := s.levelOf(m); len(names) == 1 && names[0].level == k {
			names[0].messages[1], names[0].isImmediate[1] = m, immediate[j]
		} else {
			names = append(names, opName{kind: opSend, filter: f, level: k, messages: [2]uint32{m}, isImmediate: [2]bool{immediate[j]}})
		}
	}
	slices.SortFunc(names, func(a, b opName) int { return a.level - b.level })
	for _, name := range names {
		list = append(list, s.opNamed(name))
	}
	return list
}

// sendMoves returns the move of an opSend on a bag, if its messages fit.
func (s *Search) sendMoves(o *op, value uint32) []move {
	l := s.levels[o.level]
	bag, claimed := slices.Clone(l.bags[value]), slices.Clone(l.bags[value])
	for j, m := range o.messages {
		if m == 0 {
			continue
		}
		if s.isBusy(claimed, s.sys.Route(m).Conn) {
			return nil
		}
		claimed = append(claimed, m)
		if !o.isImmediate[j] {
			bag = append(bag, m)
		}
	}
	counted := 0
	for _, m := range bag {
		if s.info.CountsInFlight(s.sys.Route(m)) {
			counted++
		}
	}
	if counted <= s.info.MaxInFlight {
		return []move{{noEffect, l.valueOfBag(bag)}}
	}
	s.found.Bounds.InFlight = true
	if o.filter == movesAndBounds {
		return []move{{stopped, value}}
	}
	return nil
}

// isBusy reports whether one of some messages uses a connection.
func (s *Search) isBusy(messages []uint32, conn uint16) bool {
	for _, m := range messages {
		if conn != 0 && s.sys.Route(m).Conn == conn {
			return true
		}
	}
	return false
}

// newsOf returns the number of what a move would add to the known actions and goals, or 0 if that is nothing.
func (s *Search) newsOf(action contract.ActionID, reached contract.PropSet) uint32 {
	reached = reached.Without(s.found.Reached)
	if s.found.Taken[action] && !reached.Any() {
		return 0
	}
	return 1 + s.news.number(news{action, reached})
}

// numbering gives each distinct value a number, from 0.
type numbering[T comparable] struct {
	values  []T
	numbers map[T]uint32
}

func (n *numbering[T]) number(value T) uint32 {
	number, ok := n.numbers[value]
	if !ok {
		if n.numbers == nil {
			n.numbers = map[T]uint32{}
		}
		number = uint32(len(n.values))
		n.values, n.numbers[value] = append(n.values, value), number
	}
	return number
}
