package formula

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"sync"
)

// A temporal query is evaluated on finite behaviours. After a step, the remainder is again a query (its
// progression). There are finitely many: each is a choice between sets of obligations for the rest of the
// behaviour. They are the states of a deterministic automaton, which is built on demand.

// formula is a node of a query in negation normal form. Nodes are numbered, and equal nodes share a number.
type formula struct {
	kind formulaKind
	atom int // the predicate's number, for atom nodes
	a, b int // nodes
	text string
}

// formulaKind is the type of a node. Kinds come in dual pairs.
type formulaKind uint8

const (
	formulaTrue formulaKind = iota
	formulaFalse
	formulaAtom
	formulaNotAtom
	formulaAnd
	formulaOr
	formulaNext     // there is a next state, and a holds there
	formulaWeakNext // if there is a next state, a holds there
	formulaUntil    // b holds at some time, and a until then
	formulaRelease  // b holds until a and b both hold, or to the end
)

// obligation is a condition on the next state. A strong one also requires that a next state exists.
type obligation struct {
	node   int
	strong bool
}

// choice lists alternative sets of obligations, one of which must be met. It is sorted, and no set contains
// another.
type choice []uint64

// Automaton evaluates one query by formula progression.
type Automaton struct {
	nodes  []formula
	index  map[formula]int
	number map[obligation]int
	oblige []obligation
	strong uint64 // obligations for which there must be a next state
	memo   map[int]choice
	built  int

	mu     sync.RWMutex
	states []choice // 0: no continuation answers the question
	known  map[string]uint32
	next   map[transitionKey]uint32
}

type transitionKey struct {
	state uint32
	atoms uint64
}

// Limits of a query.
const (
	maxObligations = 64
	MaxAtoms       = 64
	maxChoice      = 128
	maxProgress    = 1 << 16
)

func NewAutomaton() *Automaton {
	m := &Automaton{index: map[formula]int{}, number: map[obligation]int{}, known: map[string]uint32{}, next: map[transitionKey]uint32{}, memo: map[int]choice{}}
	m.node(formula{kind: formulaTrue})
	m.node(formula{kind: formulaFalse})
	m.state(nil)
	return m
}

func (m *Automaton) node(f formula) int {
	key := f
	key.text = ""
	if i, ok := m.index[key]; ok {
		return i
	}
	i := len(m.nodes)
	m.index[key] = i
	m.nodes = append(m.nodes, f)
	return i
}

// Build translates a phrase, or its negation, to formula nodes. The function atom numbers the predicates.
func (m *Automaton) Build(p *Phrase, negated bool, atom func(*Phrase) int) int {
	m.built++
	if m.built > maxProgress {
		panic(&PredicateError{errors.New("the query is too large")})
	}
	sub := func(i int) int { return m.Build(p.Parts[i], negated, atom) }
	// The cases below translate a phrase. Its negation uses the dual of each node.
	join := func(f formula) int {
		if negated {
			f.kind ^= 1
		}
		return m.node(f)
	}
	yes, no := join(formula{kind: formulaTrue}), join(formula{kind: formulaFalse})
	eventually := func(node int, text string) int {
		if negated {
			text = "" // what is never to be is not waited for
		}
		return join(formula{kind: formulaUntil, a: yes, b: node, text: text})
	}
	not := func(p *Phrase) *Phrase { return &Phrase{Op: "not", Parts: []*Phrase{p}, Text: p.Text} }
	and := func(a, b *Phrase) *Phrase { return &Phrase{Op: "and", Parts: []*Phrase{a, b}, Text: a.Text} }
	switch p.Op {
	case "":
		return join(formula{kind: formulaAtom, atom: atom(p), text: p.Text})
	case "not":
		return m.Build(p.Parts[0], !negated, atom)
	case "and", "or":
		kind := formulaAnd
		if p.Op == "or" {
			kind = formulaOr
		}
		n := sub(0)
		for i := 1; i < len(p.Parts); i++ {
			n = join(formula{kind: kind, a: n, b: sub(i)})
		}
		return n
	case "next":
		return join(formula{kind: formulaNext, a: sub(0)})
	case "eventually":
		return eventually(sub(0), p.Parts[0].Text)
	case "always":
		return m.Build(&Phrase{Op: "eventually", Parts: []*Phrase{not(p.Parts[0])}, Text: p.Text}, !negated, atom)
	case "never":
		return m.Build(&Phrase{Op: "eventually", Parts: p.Parts, Text: p.Text}, !negated, atom)
	case "finally":
		last := join(formula{kind: formulaWeakNext, a: no})
		return eventually(join(formula{kind: formulaAnd, a: last, b: sub(0)}), p.Parts[0].Text+" in the last state")
	case "until":
		return join(formula{kind: formulaUntil, a: sub(0), b: sub(1), text: p.Parts[1].Text})
	case "before": // P holds before Q has ever held
		q := not(p.Parts[1])
		return m.Build(&Phrase{Op: "until", Parts: []*Phrase{q, and(p.Parts[0], q)}, Text: p.Text}, negated, atom)
	case "since": // Q holds, and P holds from the next state on
		rest := m.Build(&Phrase{Op: "always", Parts: p.Parts[:1]}, negated, atom)
		n := join(formula{kind: formulaWeakNext, a: rest})
		return eventually(join(formula{kind: formulaAnd, a: sub(1), b: n}), p.Parts[1].Text)
	case "then":
		n := -1
		for i, v := range slices.Backward(p.Parts) {
			here := sub(i)
			if n >= 0 {
				here = join(formula{kind: formulaAnd, a: here, b: join(formula{kind: formulaNext, a: n})})
			}
			holding := yes
			if h := p.Holding[i]; h != nil {
				holding = m.Build(h, negated, atom)
			}
			n = join(formula{kind: formulaUntil, a: holding, b: here, text: v.Text})
		}
		return n
	}
	panic(fmt.Sprintf("unknown operator %q", p.Op))
}

func (m *Automaton) must(node int, strong bool) choice {
	o := obligation{node, strong}
	i, ok := m.number[o]
	if !ok {
		i = len(m.oblige)
		if i == maxObligations {
			panic(&PredicateError{fmt.Errorf("the query is too large: it has more than %d pending obligations", maxObligations)})
		}
		m.number[o] = i
		m.oblige = append(m.oblige, o)
		if strong {
			m.strong |= 1 << i
		}
	}
	return choice{1 << i}
}

// expand returns the obligations on the rest of a behaviour for a node to hold now. The caller clears memo when
// atoms change.
func (m *Automaton) expand(node int, atoms uint64) choice {
	c, ok := m.memo[node]
	if !ok {
		c = m.expanded(node, atoms)
		m.memo[node] = c
	}
	return c
}

func (m *Automaton) expanded(node int, atoms uint64) choice {
	f := m.nodes[node]
	holds := func(yes bool) choice {
		if yes {
			return choice{0}
		}
		return nil
	}
	switch f.kind {
	case formulaTrue:
		return holds(true)
	case formulaFalse:
		return holds(false)
	case formulaAtom:
		return holds(atoms>>f.atom&1 == 1)
	case formulaNotAtom:
		return holds(atoms>>f.atom&1 == 0)
	case formulaAnd:
		return bothOf(m.expand(f.a, atoms), m.expand(f.b, atoms))
	case formulaOr:
		return eitherOf(m.expand(f.a, atoms), m.expand(f.b, atoms))
	case formulaNext:
		return m.must(f.a, true)
	case formulaWeakNext:
		return m.must(f.a, false)
	case formulaUntil:
		return eitherOf(m.expand(f.b, atoms), bothOf(m.expand(f.a, atoms), m.must(node, true)))
	default: // formulaRelease
		return bothOf(m.expand(f.b, atoms), eitherOf(m.expand(f.a, atoms), m.must(node, false)))
	}
}

func eitherOf(a, b choice) choice { return slices.Concat(a, b).least() }

func bothOf(a, b choice) choice {
	var out choice
	for _, x := range a {
		for _, y := range b {
			out = append(out, x|y)
		}
		if len(out) > maxChoice {
			out = out.least()
		}
	}
	return out.least()
}

// least removes every set that is a superset of another.
func (c choice) least() choice {
	slices.SortFunc(c, func(a, b uint64) int { return cmp.Or(bits.OnesCount64(a)-bits.OnesCount64(b), cmp.Compare(a, b)) })
	var out choice
	for _, x := range c {
		if !slices.ContainsFunc(out, func(y uint64) bool { return x&y == y }) {
			out = append(out, x)
		}
	}
	if len(out) > maxChoice {
		panic(&PredicateError{fmt.Errorf("the query is too large: it has more than %d alternatives in one state", maxChoice)})
	}
	return out
}

// state returns the automaton state that represents a choice.
func (m *Automaton) state(c choice) uint32 {
	key := make([]byte, 0, 8*len(c))
	for _, x := range c {
		key = binary.LittleEndian.AppendUint64(key, x)
	}
	if q, ok := m.known[string(key)]; ok {
		return q
	}
	if len(m.states) == maxProgress {
		panic(&PredicateError{fmt.Errorf("the query is too large: its automaton has more than %d states", maxProgress)})
	}
	q := uint32(len(m.states))
	m.known[string(key)] = q
	m.states = append(m.states, c)
	return q
}

// Begin returns the automaton state after the first state of a behaviour.
func (m *Automaton) Begin(root int, atoms uint64) uint32 {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.memo)
	return m.state(m.expand(root, atoms))
}

// Step returns the automaton state after one more state of the behaviour.
func (m *Automaton) Step(q uint32, atoms uint64) uint32 {
	key := transitionKey{q, atoms}
	m.mu.RLock()
	to, ok := m.next[key]
	m.mu.RUnlock()
	if ok {
		return to
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.memo)
	var out choice
	for _, set := range m.states[q] {
		way := choice{0}
		for rest := set; rest != 0; rest &= rest - 1 {
			way = bothOf(way, m.expand(m.oblige[bits.TrailingZeros64(rest)].node, atoms))
		}
		out = append(out, way...)
	}
	to = m.state(out.least())
	m.next[key] = to
	return to
}

// Accepts reports whether a behaviour that ends in q matches the query.
func (m *Automaton) Accepts(q uint32) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return slices.ContainsFunc(m.states[q], func(set uint64) bool { return set&m.strong == 0 })
}

// Waits returns the smallest set of pending obligations in q.
func (m *Automaton) Waits(q uint32) []string {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var texts []string
	if len(m.states[q]) == 0 {
		return nil
	}
	// Among equal sets, prefer the most advanced. Later parts of a sequence were built first.
	latest := func(set uint64) (node int) {
		for rest := set & m.strong; rest != 0; rest &= rest - 1 {
			node = max(node, m.oblige[bits.TrailingZeros64(rest)].node)
		}
		return node
	}
	set := slices.MinFunc(m.states[q], func(a, b uint64) int {
		return cmp.Or(bits.OnesCount64(a&m.strong)-bits.OnesCount64(b&m.strong), latest(a)-latest(b))
	})
	for rest := set & m.strong; rest != 0; rest &= rest - 1 {
		n := m.nodes[m.oblige[bits.TrailingZeros64(rest)].node]
		n.text = cmp.Or(n.text, "another step")
		if !slices.Contains(texts, n.text) {
			texts = append(texts, n.text)
		}
	}
	return texts
}
