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

// translator holds what was learnt of the System's steps.
type translator struct {
	sys      System
	info     *contract.Info
	space    *space
	outlines *outliner
	selected contract.PropSet
	found    *Found
	// poll may interrupt the search.
	poll func(moreBytes uint64)

	ops     map[opName]*op
	moves   []move
	effects numbering[effect]
	news    numbering[news]
	changes numbering[change]
	// tableEntries is the capacity of the tables of all ops.
	tableEntries int
}

// start reserves the numbers that have a fixed meaning, and lists the ops that begin the steps of each level.
func (t *translator) start() {
	t.ops, t.moves = map[opName]*op{}, make([]move, noMoves)
	t.effects.number(effect{})
	t.effects.values = append(t.effects.values, effect{}) // stopped
	t.changes.number(change{})
	for k, l := range t.space.levels {
		l.probe = t.startOp(k, probing, part{top: anyTop})
		t.listFirst(t.startOp(k, quiet, part{top: k}), k)
		for b := range contract.Budget(max(1, len(t.info.Budgets))) {
			t.listFirst(t.startOp(k, leaving(b), part{top: k}), k)
		}
	}
}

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
	// table has the position in translator.moves of each value's moves, or 0 if the op has not met the value.
	table []uint32
	// listedAt has bit k set if the op is among the firsts of level k. There are at most 50 levels.
	listedAt uint64
}

// move is one result of an op on a value. In translator.moves, each list follows a move whose next is the list's length.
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

func (t *translator) opNamed(name opName) *op {
	o := t.ops[name]
	if o == nil {
		o = &op{opName: name, id: uint32(len(t.ops))}
		t.ops[name] = o
	}
	return o
}

// startOp returns the op that begins some steps of a phase at level k.
func (t *translator) startOp(k int, p phase, of part) *op {
	return t.opNamed(opName{kind: opStart, filter: p.filter(), level: k, budget: p.budget(), part: of})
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

// listFirst records that steps which begin with an op may have level k as their highest.
func (t *translator) listFirst(o *op, k int) {
	if o.listedAt&(1<<k) == 0 {
		o.listedAt |= 1 << k
		firsts := &t.space.levels[k].firsts[o.phase()]
		*firsts = append(*firsts, o)
	}
}

// movesOf returns the moves of an op for a value of its level.
func (t *translator) movesOf(o *op, value uint32) []move {
	if int(value) >= len(o.table) || o.table[value] == 0 {
		t.learn(o, value)
	}
	at := o.table[value]
	return t.moves[at : at+t.moves[at-1].next]
}

// noMoves is the position of the empty list, which all ops share.
const noMoves = 1

func (t *translator) learn(o *op, value uint32) {
	t.poll(0)
	var list []move
	switch l := t.space.levels[o.level]; {
	case l.process != noProcess:
		list = t.processMoves(o, l.states[value])
	case o.kind == opStart:
		list = t.removals(o, l.bags[value])
	case o.kind == opKeep:
		list = []move{{noEffect, l.valueOfBag(append(slices.Clone(l.bags[value]), o.messages[0]))}}
	default:
		list = t.sendMoves(o, value)
	}
	at := uint32(noMoves)
	if len(list) > 0 {
		at = uint32(len(t.moves) + 1)
		t.moves = append(append(t.moves, move{next: uint32(len(list))}), list...)
	}
	t.tableEntries -= cap(o.table)
	*grownTo(&o.table, value) = at
	t.tableEntries += cap(o.table)
}

// processMoves returns the moves of an op on a process state.
func (t *translator) processMoves(o *op, state uint32) (list []move) {
	var steps []Step
	var bounds uint32
	if o.kind == opStart {
		steps, bounds = t.sys.Local(state, o.budget)
	} else {
		steps, bounds = t.sys.Deliver(state, o.messages[0])
	}
	t.found.Bounds.Own |= bounds
	if bounds != 0 && o.filter == movesAndBounds {
		list = append(list, move{stopped, t.space.valueOfState(o.level, state)})
	}
	for i := range steps {
		step := &steps[i]
		e := effect{change: t.changeOf(t.space.levels[o.level].process, state, step), news: t.newsOf(step.Action, step.Reached)}
		immediate := t.immediateAmong(step.Sends)
		staysQuiet := e.change == 0 && immediate == [2]bool{}
		if o.filter == quietMoves && e.change != 0 || o.filter == loudMoves && staysQuiet {
			continue
		}
		var then []*op
		if step.Keep && o.kind == opDeliver {
			then = append(then, t.opNamed(opName{kind: opKeep, level: t.space.levelOf(o.messages[0]), messages: o.messages}))
		}
		then = append(then, t.sendOps(o.filter, step.Sends, immediate)...)
		for j, m := range step.Sends {
			if immediate[j] {
				then = append(then, t.opNamed(opName{
					kind: opDeliverInner, filter: o.filter.afterProcess(), level: t.space.receiverLevel(m), messages: [2]uint32{m},
					mayBeLost: o.kind == opDeliverInner,
				}))
			}
		}
		list = t.addMove(list, o, e, then, t.space.valueOfState(o.level, step.Next))
	}
	return list
}

func (t *translator) immediateAmong(messages [2]uint32) (is [2]bool) {
	for j, m := range messages {
		is[j] = m != 0 && t.sys.Route(m).Immediate
	}
	return is
}

// removals returns the moves that take a message from a bag: to deliver it, or for a step of the network.
func (t *translator) removals(o *op, bag []uint32) (list []move) {
	for i, m := range bag {
		rest := t.space.levels[o.level].valueOfBag(slices.Delete(slices.Clone(bag), i, i+1))
		if o.budget == 0 {
			deliver := t.opNamed(opName{kind: opDeliver, filter: o.filter, level: t.space.receiverLevel(m), messages: [2]uint32{m}})
			list = t.addMove(list, o, effect{}, []*op{deliver}, rest)
		}
		for _, fate := range t.sys.Network(m) {
			if fate.Budget == o.budget && o.filter != loudMoves { // without a budget, the network's steps are quiet
				e := effect{news: t.newsOf(fate.Action, contract.PropSet{})}
				list = t.addMove(list, o, e, t.sendOps(o.filter, fate.Becomes, [2]bool{}), rest)
			}
		}
	}
	return list
}

// addMove adds a move to the list of an op, unless the list has it, or it belongs to another part. The op of that part is
// then listed at its top. Each level lists the part that needs no higher level, so every part is found.
func (t *translator) addMove(list []move, o *op, e effect, then []*op, next uint32) []move {
	if o.kind == opStart && o.part.top != anyTop {
		if of := t.partOf(o, then); of != o.part {
			t.listFirst(t.startOp(o.level, o.phase(), of), of.top)
			return list
		}
	}
	copy(e.then[:], then)
	if m := (move{t.effects.number(e), next}); !slices.Contains(list, m) {
		list = append(list, m)
	}
	return list
}

// partOf returns the part of a first move that continues with some ops.
func (t *translator) partOf(first *op, then []*op) part {
	of := part{top: first.level}
	for _, o := range then {
		if o.level < of.top {
			of = part{top: o.level}
			if o.kind == opSend {
				of.conn = t.sys.Route(o.messages[0]).Conn
			}
		}
	}
	return of
}

// sendOps returns the ops that send up to two messages. The pool comes last, since a step meets the limit in flight only if
// all its connections are free.
func (t *translator) sendOps(f filter, messages [2]uint32, immediate [2]bool) (list []*op) {
	if f != movesAndBounds {
		f = allMoves
	}
	var names []opName
	for j, m := range messages {
		if m == 0 || immediate[j] && t.sys.Route(m).Conn == 0 {
			continue
		}
		if k := t.space.levelOf(m); len(names) == 1 && names[0].level == k {
			names[0].messages[1], names[0].isImmediate[1] = m, immediate[j]
		} else {
			names = append(names, opName{kind: opSend, filter: f, level: k, messages: [2]uint32{m}, isImmediate: [2]bool{immediate[j]}})
		}
	}
	slices.SortFunc(names, func(a, b opName) int { return a.level - b.level })
	for _, name := range names {
		list = append(list, t.opNamed(name))
	}
	return list
}

// sendMoves returns the move of an opSend on a bag, if its messages fit.
func (t *translator) sendMoves(o *op, value uint32) []move {
	l := t.space.levels[o.level]
	bag, claimed := slices.Clone(l.bags[value]), slices.Clone(l.bags[value])
	for j, m := range o.messages {
		if m == 0 {
			continue
		}
		if t.space.isBusy(claimed, t.sys.Route(m).Conn) {
			return nil
		}
		claimed = append(claimed, m)
		if !o.isImmediate[j] {
			bag = append(bag, m)
		}
	}
	counted := 0
	for _, m := range bag {
		if t.info.CountsInFlight(t.sys.Route(m)) {
			counted++
		}
	}
	if counted <= t.info.MaxInFlight {
		return []move{{noEffect, l.valueOfBag(bag)}}
	}
	t.found.Bounds.InFlight = true
	if o.filter == movesAndBounds {
		return []move{{stopped, value}}
	}
	return nil
}

// changeOf returns the number of the change by a step from a process state, or 0 if the step keeps the key.
func (t *translator) changeOf(process int, state uint32, step *Step) uint32 {
	c := change{process: process, observe: step.Observe, violated: step.Violated.And(t.selected)}
	switch {
	case step.Observe && !t.outlines.watches:
		panic(errObserves)
	case step.Observe:
		c.old = t.outlines.representative(process, state, contract.SightActing)
		c.next = t.outlines.representative(process, step.Next, contract.SightActing)
	case t.outlines.watched(process, state) != t.outlines.watched(process, step.Next):
		c.next = t.outlines.watched(process, step.Next)
	case !c.violated.Any():
		return 0
	}
	return t.changes.number(c)
}

// newsOf returns the number of what a move would add to the known actions and goals, or 0 if that is nothing.
func (t *translator) newsOf(action contract.ActionID, reached contract.PropSet) uint32 {
	reached = reached.Without(t.found.Reached)
	if t.found.Taken[action] && !reached.Any() {
		return 0
	}
	return 1 + t.news.number(news{action, reached})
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
