package logic

import (
	"math/bits"
	"slices"
)

// maxActions is the length of the longest sequence of actions that a Matcher tries.
const maxActions = 4

// maxObservable is the number of bits in a mask of symbols.
const maxObservable = 64

// observable returns the symbols of the state and the network.
func (t *Theory) observable() []*Symbol {
	return slices.DeleteFunc(slices.Clone(t.Symbols), func(s *Symbol) bool { return s.Class != State && s.Class != Network })
}

// Matcher finds actions that take one process from one state to another. It ignores ghosts and
// other processes, which no action's guards or state updates can depend on.
type Matcher struct {
	from, to *Structure
	actions  []plan
	compared []*Symbol // bit i of a mask stands for compared[i]
	process  int
	path     []*Action
}

type plan struct {
	*Action
	// guards[i] lists the guards that can be evaluated once parameter i has a value.
	guards [][]guard
	// copies[i] is the mask of the symbols that the action sets to parameter i.
	copies []uint64
	// writes is the mask of the symbols that the action writes. later is the union of the masks of this action and
	// all following ones.
	writes, later uint64
	effects       []compiledUpdate // without ghosts
}

// NewMatcher returns a matcher between two structures of one theory. They must have the same sorts
// and fixed symbols, and contain every process and all values below each value of an ordered sort.
// Their contents may change between calls.
func NewMatcher(from, to *Structure) *Matcher {
	t := from.theory
	m := &Matcher{from: from, to: to, actions: make([]plan, len(t.Actions)), compared: t.observable()}
	var later uint64
	for i, a := range slices.Backward(t.Actions) {
		p := plan{Action: a, guards: make([][]guard, len(a.Params)), copies: make([]uint64, len(a.Params))}
		for _, g := range a.guards {
			last := len(a.Params) - 1
			for last > 0 && !g.cond.mentions(a.Params[last]) {
				last--
			}
			p.guards[last] = append(p.guards[last], g)
		}
		for _, u := range a.compiled {
			if bit := slices.Index(m.compared, u.symbol); bit >= 0 {
				p.writes |= 1 << bit
				p.effects = append(p.effects, u)
				if param := a.copiedTo(u.symbol); param > 0 {
					p.copies[param] |= 1 << bit
				}
			}
		}
		later |= p.writes
		p.later = later
		m.actions[i] = p
	}
	return m
}

// copiedTo returns the position of the parameter that a always stores in a symbol of its process, or -1.
func (a *Action) copiedTo(s *Symbol) int {
	for _, u := range slices.Backward(a.updates) {
		if u.symbol != s {
			continue
		}
		always := u.cond.op == opValue && u.cond.value == 1
		if s.Class != State || len(u.args) != 1 || !always || u.value.op != opVar {
			break
		}
		return slices.Index(a.Params, u.value.v)
	}
	return -1
}

func (m *Matcher) all() uint64 { return 1<<len(m.compared) - 1 }

// differences returns the symbols in mask that differ between s and the target.
func (m *Matcher) differences(s *Structure, mask uint64) (differ uint64) {
	for ; mask != 0; mask &= mask - 1 {
		bit := bits.TrailingZeros64(mask)
		symbol := m.compared[bit]
		have, want := s.functions[symbol.index], m.to.functions[symbol.index]
		if !s.tuples(symbol.Args, Args{m.process}, Truth(symbol.Class == State), func(a Args) bool { return have(a) == want(a) }) {
			differ |= 1 << bit
		}
	}
	return differ
}

// agrees reports whether no symbol in mask differs. It stops at the first difference.
func (m *Matcher) agrees(s *Structure, mask uint64) bool {
	for ; mask != 0; mask &= mask - 1 {
		if m.differences(s, mask&-mask) != 0 {
			return false
		}
	}
	return true
}

// IsInitial reports whether the process and the network are in the initial state in the target.
func (m *Matcher) IsInitial(process int) bool {
	m.process = process
	return m.differences(m.from.after(m.from.theory.Init.compiled), m.all()) == 0
}

// Match returns a short sequence of actions of a process that leads to the target: an empty one for
// a stutter. It tries each action once, in the order of the theory, so it may miss a sequence but
// never returns a wrong one. The result is valid until the next call.
func (m *Matcher) Match(process int) ([]*Action, bool) {
	m.process, m.path = process, m.path[:0]
	differ := m.differences(m.from, m.all())
	for depth := range maxActions + 1 {
		if m.search(m.from, differ, m.actions, depth) {
			slices.Reverse(m.path)
			return m.path, true
		}
	}
	return nil, false
}

func (m *Matcher) search(s *Structure, differ uint64, actions []plan, depth int) bool {
	if differ == 0 || depth == 0 {
		return differ == 0
	}
	for i := range actions {
		p := &actions[i]
		if differ&^p.later != 0 {
			break
		}
		if differ&p.writes == 0 || !mayWrite(actions[i+1:], differ&^p.writes, depth-1) {
			continue
		}
		final := p.writes // the symbols that no further action can correct
		if depth > 1 && i+1 < len(actions) {
			final &^= actions[i+1].later
		}
		var next *Structure
		found := m.instances(s, p, 0, final, func() bool {
			if next == nil {
				next = s.after(p.effects)
			}
			return m.agrees(next, final) &&
				m.search(next, differ&^p.writes|m.differences(next, p.writes&^final), actions[i+1:], depth-1)
		})
		if found {
			m.path = append(m.path, p.Action)
			return true
		}
	}
	return false
}

// mayWrite reports whether at most n of the actions can together write all symbols in mask. It evaluates no guard,
// so it rules out most sequences cheaply.
func mayWrite(actions []plan, mask uint64, n int) bool {
	if mask == 0 || n == 0 {
		return mask == 0
	}
	lowest := mask & -mask
	for i := range actions {
		if writes := actions[i].writes; writes&lowest != 0 && mayWrite(actions, mask&^writes, n-1) {
			return true
		}
	}
	return false
}

// instances calls f for the values of the action's parameters from the i-th on, until f returns true. It skips those
// that fail a guard. For a parameter that the action stores, it tries the target's value first, and no other if that
// symbol is in final.
func (m *Matcher) instances(s *Structure, p *plan, i int, final uint64, f func() bool) bool {
	if i == len(p.Params) {
		return f()
	}
	first, tries := 0, s.Size(p.Params[i].Sort)
	size := tries
	if i == 0 {
		first, tries = m.process, 1
	} else if copies := p.copies[i]; copies != 0 {
		if copies&final != 0 {
			copies, tries = copies&final, 1
		}
		first = m.to.functions[m.compared[bits.TrailingZeros64(copies)].index](Args{m.process})
	}
	for k := range tries {
		s.env[p.Params[i].index] = (first + k) % size
		if slices.ContainsFunc(p.guards[i], func(g guard) bool { return !s.holds(g.cond) }) {
			continue
		}
		if m.instances(s, p, i+1, final, f) {
			return true
		}
	}
	return false
}

// Explain describes why Match failed. It returns the symbols that change, and each Action.Guard
// without which Match would have succeeded.
func (m *Matcher) Explain(process int) (changed, guards []string) {
	m.process = process
	differ := m.differences(m.from, m.all())
	for bit, s := range m.compared {
		if differ>>bit&1 == 1 {
			changed = append(changed, s.Name)
		}
	}
	for _, p := range m.actions {
		for _, name := range p.Guards() {
			relaxed := *m.from
			relaxed.theory = m.from.theory.With(p.Without(name))
			if _, ok := NewMatcher(&relaxed, m.to).Match(process); ok {
				guards = append(guards, p.Name+"."+name)
			}
		}
	}
	return changed, guards
}
