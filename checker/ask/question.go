package ask

import (
	"errors"
	"regexp"
	"slices"

	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/formula"
	"github.com/quorate/quorate/checker/report"
)

// Question is a query of [Find] for behaviours that the caller makes itself, such as long walks. It is safe for concurrent use.
type Question struct {
	*query
	// Words is the result of [WordsOf].
	Words []string
}

var word = regexp.MustCompile(`\w+`)

// WordsOf returns the names and the words of the strings in a query. They tell which models can have what it asks for.
func WordsOf(text string) []string { return word.FindAllString(text, -1) }

// CostOf estimates how many times the cost of a predicate on states a query with some words has. One about the last step is evaluated
// for each step, and changed describes both of its states.
func CostOf(words []string) uint64 {
	switch has := func(name string) bool { return slices.Contains(words, name) }; {
	case has(nameChanged):
		return 20
	case has(nameAction), has(nameProcess), has(nameBefore):
		return 8
	}
	return 1
}

// NewQuestion compiles a query for the names of a model, which must come from [Erase]. The fields that the query passes to changed must
// occur in the model's first states, unless hasKnownFields is set.
func NewQuestion(model Runnable, text string, hasKnownFields bool) (_ *Question, err error) {
	defer explore.Recover(&err)
	e, ok := model.(erased)
	if !ok || e.spec.Env == nil {
		return nil, errors.New("this model defines no names for predicates")
	}
	q := &query{text: text, spec: e.spec, hasKnownFields: hasKnownFields}
	only, err := q.parse()
	if only != nil {
		err = q.build(&formula.Phrase{Op: "eventually", Parts: []*formula.Phrase{{Text: only.text}}, Text: text})
	}
	return &Question{q, WordsOf(text)}, err
}

// Moment is a state of a behaviour, with the step that has led to it. The first state has only Env.
type Moment struct {
	// Env has the names of the state. [Match.Next] keeps it, and adds to it.
	Env             map[string]any
	Action, Process string
	// Changes returns the fields that the step has changed.
	Changes func() []report.Change
}

// Match follows one behaviour.
type Match struct {
	*query
	state  uint32
	before map[string]any
}

// Begin returns a match that has seen no state.
func (q *Question) Begin() *Match { return &Match{query: q.query} }

// Next adds a state. Its error is that of a predicate, such as one that names a process which the behaviour lacks.
func (m *Match) Next(now Moment) (err error) {
	defer explore.Recover(&err)
	isFirst := m.before == nil
	if isFirst {
		m.before = now.Env
	}
	var changes []report.Change
	now.Env[nameAction], now.Env[nameProcess], now.Env[nameBefore] = now.Action, now.Process, m.before
	now.Env[nameChanged] = func(name string) bool {
		if changes == nil && !isFirst {
			changes = now.Changes()
		}
		return hasChanged(changes, name)
	}
	var atoms uint64
	for i, a := range m.atoms {
		if a.holds(now.Env) {
			atoms |= 1 << i
		}
	}
	delete(now.Env, nameBefore) // it would keep all earlier states
	m.before = now.Env
	if isFirst {
		m.state = m.automaton.Begin(m.root, atoms)
	} else {
		m.state = m.automaton.Step(m.state, atoms)
	}
	return nil
}

// Found reports whether the behaviour so far matches.
func (m *Match) Found() bool { return m.automaton.Accepts(m.state) }

// Possible reports whether the behaviour or a continuation of it can match.
func (m *Match) Possible() bool { return m.state != 0 }

// hasChanged reports whether a field is among some changes, by its path or by its name in any process.
func hasChanged(changes []report.Change, name string) bool {
	return slices.ContainsFunc(changes, func(c report.Change) bool { return c.Path == name || lastPart(c.Path) == name })
}
