package ask

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/types"
	"github.com/expr-lang/expr/vm"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/formula"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// Names that a predicate of Find may use besides those of the state: of the step that
// led to it. In the first state, to which no step led, action and process are empty
// and nothing has changed; before is then that state itself.
const (
	nameAction  = "action"  // the name of the action
	nameProcess = "process" // who took it, as "A", or "environment"
	nameBefore  = "was"     // the names of the state before the step
	nameChanged = "changed" // changed("A.role"), changed("role"): a field differs
)

// inquiry is a question of Find about states of type S.
type inquiry[S any] struct {
	words     map[string][]string // that fields may have, by the name of the field
	text      string
	spec      explore.Spec[S]
	env       contract.Environment[S]
	names     types.Map
	atoms     []*predicate
	automaton *formula.Automaton
	root      int
	synonyms  formula.Synonyms
}

// predicate is a part of a question that is evaluated in one state.
type predicate struct {
	text    string
	program *vm.Program
	// Which names of the step it uses.
	step, before, changed bool
}

// inquire reads a question and compiles its predicates. It returns the only predicate of a
// question that is not about time.
func inquire[S any](spec explore.Spec[S], env contract.Environment[S], text string) (*inquiry[S], *predicate, error) {
	q := &inquiry[S]{text: text, spec: spec, env: env, automaton: formula.NewAutomaton()}
	var first map[string]any
	if initial := explore.Successors(spec, nil); len(initial) > 0 {
		first = env.Env(initial[0].State)
	}
	state := typesOf(first)
	q.names = maps.Clone(state)
	info := spec.Info()
	q.words = map[string][]string{}
	maps.Copy(q.words, info.Words)
	q.synonyms = formula.Synonyms{Meant: info.Synonyms, Call: nameChanged}
	if q.own(nameAction, types.String) {
		q.words[nameAction] = info.Actions
	}
	if q.own(nameProcess, types.String) {
		q.words[nameProcess] = append(slices.Clone(info.Processes), info.ProcessName(-1))
	}
	q.own(nameBefore, state)
	q.own(nameChanged, types.TypeOf(func(string) bool { return false }))
	p, err := formula.ParseQuestion(text)
	if err != nil {
		return nil, nil, err
	}
	if p.Op == "" {
		only, err := q.compile(p)
		if err != nil {
			return nil, nil, tellNames(fmt.Errorf("predicate: %w", err), first)
		}
		if !only.step {
			return q, only, nil
		}
		p = &formula.Phrase{Op: "eventually", Parts: []*formula.Phrase{p}, At: p.At, Text: p.Text}
	}
	if err := q.build(p); err != nil {
		return nil, nil, tellNames(err, first)
	}
	return q, nil, nil
}

// own adds a name of a step, unless states have it already.
func (q *inquiry[S]) own(name string, t types.Type) bool {
	_, taken := q.names[name]
	if !taken {
		q.names[name] = t
	}
	return !taken
}

func (q *inquiry[S]) build(p *formula.Phrase) (err error) {
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case *formula.QuestionError:
			err = cause
		case *formula.PredicateError:
			err = &formula.QuestionError{Text: q.text, At: 0, Cause: cause.Cause.Error()}
		default:
			panic(cause)
		}
	}()
	q.root = q.automaton.Build(p, false, func(p *formula.Phrase) int {
		i := slices.IndexFunc(q.atoms, func(a *predicate) bool { return a.text == p.Text })
		if i >= 0 {
			return i
		}
		if len(q.atoms) == formula.MaxAtoms {
			panic(&formula.QuestionError{Text: q.text, At: p.At, Cause: fmt.Sprintf("more than %d predicates", formula.MaxAtoms)})
		}
		a, err := q.compile(p)
		if err != nil {
			panic(q.misplaced(p, err))
		}
		q.atoms = append(q.atoms, a)
		return len(q.atoms) - 1
	})
	return nil
}

// misplaced is an error of expr-lang as one of the whole question.
func (q *inquiry[S]) misplaced(p *formula.Phrase, err error) *formula.QuestionError {
	e, ok := errors.AsType[*file.Error](err)
	if !ok {
		return &formula.QuestionError{Text: q.text, At: p.At, Cause: err.Error()}
	}
	at := p.At
	for n := e.From; n > 0 && at < len(q.text); n-- {
		_, size := utf8.DecodeRuneInString(q.text[at:])
		at += size
	}
	return &formula.QuestionError{Text: q.text, At: at, Cause: e.Message}
}

// compile also finds out which names of the step a predicate uses.
func (q *inquiry[S]) compile(p *formula.Phrase) (*predicate, error) {
	a := &predicate{text: p.Text}
	uses := &stepNames{predicate: a, words: q.words}
	var err error
	a.program, err = expr.Compile(p.Text, expr.Env(q.names), expr.AsBool(), expr.Patch(&q.synonyms), expr.Patch(uses))
	err = cmp.Or(err, uses.unknown)
	if err == nil && len(uses.fields) > 0 {
		err = q.knows(uses.fields)
	}
	return a, err
}

// knows refuses names of fields that no state has.
func (q *inquiry[S]) knows(fields []string) error {
	l := newLookout(fields, nil)
	side := newSide(q.spec, &explore.Options{SkipValidation: true})
	if err := side.Observe(l); err != nil {
		return err
	}
	return l.missing(q.spec.Info())
}

type stepNames struct {
	*predicate
	fields  []string
	words   map[string][]string
	unknown error // a word that a field is compared with and cannot have
}

// compared holds a word to those of the field that it is compared with.
func (u *stepNames) compared(field, word ast.Node) {
	name := ""
	switch f := field.(type) {
	case *ast.IdentifierNode:
		name = f.Value
	case *ast.MemberNode:
		if p, ok := f.Property.(*ast.StringNode); ok {
			name = p.Value
		}
	}
	known, ok := u.words[name]
	if !ok {
		return
	}
	switch w := word.(type) {
	case *ast.StringNode:
		if slices.Contains(known, w.Value) {
			return
		}
		if i := slices.IndexFunc(known, func(k string) bool { return strings.EqualFold(k, w.Value) }); i >= 0 {
			w.Value = known[i]
		} else if u.unknown == nil {
			u.unknown = report.Unknown(name, w.Value, known)
		}
	case *ast.ArrayNode:
		for _, one := range w.Nodes {
			u.compared(field, one)
		}
	}
}

// Visit implements ast.Visitor.
func (u *stepNames) Visit(node *ast.Node) {
	switch n := (*node).(type) {
	case *ast.IdentifierNode:
		switch n.Value {
		case nameAction, nameProcess:
			u.step = true
		case nameBefore:
			u.step, u.before = true, true
		case nameChanged:
			u.step, u.changed = true, true
		}
	case *ast.BinaryNode:
		switch n.Operator {
		case "==", "!=":
			u.compared(n.Left, n.Right)
			u.compared(n.Right, n.Left)
		case "in":
			u.compared(n.Left, n.Right)
		}
	case *ast.CallNode:
		if id, ok := n.Callee.(*ast.IdentifierNode); ok && id.Value == nameChanged && len(n.Arguments) == 1 {
			if s, ok := n.Arguments[0].(*ast.StringNode); ok {
				u.fields = append(u.fields, s.Value)
			}
		}
	}
}

// asked is a state together with the obligations that remain for the behaviour that led to it.
type asked struct {
	S explore.Parcel
	Q uint64
}

// asking forks specifications whose behaviours are those that may still answer a
// question.
type asking[S any] struct {
	*inquiry[S]
	info           *contract.Info
	finger         func(*S) uint64
	skipValidation bool
}

func newAsking[S any](q *inquiry[S], skipValidation bool) *asking[S] {
	info := *q.spec.Info()
	info.Properties = nil
	return &asking[S]{inquiry: q, info: &info, finger: explore.FingerprintOf(q.spec), skipValidation: skipValidation}
}

func (a *asking[S]) Info() *contract.Info { return a.info }

func (a *asking[S]) Check(*asked) (violated, reached contract.Props) { return 0, 0 }

func (a *asking[S]) Fingerprint(s *asked) uint64 {
	return store.Mix(a.finger(explore.Opened[S](&s.S))^s.Q*store.Spread, store.HashK1)
}

func (a *asking[S]) Describe(s *asked) []contract.Field {
	fields := a.spec.Describe(explore.Opened[S](&s.S))
	for i, text := range a.automaton.Waits(uint32(s.Q)) {
		fields = append(fields, contract.Field{Path: fmt.Sprintf("question.waits for %d", i+1), Value: text})
	}
	return fields
}

func (a *asking[S]) Fork() explore.Spec[asked] {
	w := &askingWorker[S]{asking: a, spec: explore.Fork(a.spec)}
	w.sink, w.valid = explore.NewCollector(w.took), explore.NewValidator(w.spec, &explore.Options{SkipValidation: a.skipValidation})
	w.valid.Bits = explore.PropertyBits{}
	return w
}

// Inspect and Finish implement explore.SelfValidating.
func (w *askingWorker[S]) Inspect(*asked) {}
func (w *askingWorker[S]) Finish()        { w.valid.Finish() }

// Narrate has the words of the specification that is asked.
func (a *asking[S]) Narrate(before, after *asked, step *report.TraceStep, messages []explore.Traffic) string {
	return explore.Narrate(a.inquiry.spec, explore.Opened[S](&before.S), explore.Opened[S](&after.S), step, messages)
}

// askingWorker is a fork for one worker.
type askingWorker[S any] struct {
	*asking[S]
	spec    explore.Spec[S]
	valid   *explore.Validator[S]
	sink    *explore.Sink[S]
	out     *explore.Sink[asked]
	from    *asked // nil: initial states are taken
	machine vm.VM
	// recent caches the predicate values of recently visited states.
	recent [1 << 12]judgedState
	// of from, when something asks for them
	before map[string]any
	fields []contract.Field
}

type judgedState struct{ fp, atoms uint64 }

func (w *askingWorker[S]) Init(out *explore.Sink[asked]) {
	w.begin(nil, out)
	w.valid.Init(w.sink)
}

func (w *askingWorker[S]) Next(s *asked, out *explore.Sink[asked]) {
	w.begin(s, out)
	w.valid.Next(explore.Opened[S](&s.S), w.sink)
	out.Met |= w.sink.Met
}

func (w *askingWorker[S]) begin(from *asked, out *explore.Sink[asked]) {
	w.from, w.out, w.before, w.fields = from, out, nil, nil
	w.sink.Plain, w.sink.Edge, w.sink.Met = !out.Explains(), 0, 0
}

// took passes a successor on if a behaviour that goes there may still answer.
func (w *askingWorker[S]) took(c explore.Successor[S]) {
	atoms := w.judge(&c)
	var q uint32
	if w.from == nil {
		q = w.automaton.Begin(w.root, atoms)
	} else {
		q = w.automaton.Step(uint32(w.from.Q), atoms)
	}
	if q == 0 && w.from != nil {
		return
	}
	if w.out.Explains() {
		w.out.Detail = c.Detail
	}
	*w.out.Slot() = asked{explore.ParcelOf(c.State), uint64(q)}
	w.out.Commit(c.Process, c.Instance, 0, 0)
}

// judge evaluates the predicates.
func (w *askingWorker[S]) judge(c *explore.Successor[S]) uint64 {
	fp := w.finger(c.State)
	known := &w.recent[fp*store.Spread>>52]
	var env map[string]any
	eval := func(a *predicate) bool {
		if env == nil {
			env = w.env.Env(c.State)
		}
		if a.step {
			w.addStep(env, c, a)
		}
		out, err := w.machine.Run(a.program, env)
		if err != nil {
			panic(&formula.PredicateError{Cause: err})
		}
		return out.(bool)
	}
	if known.fp != fp || fp == 0 {
		*known = judgedState{fp: fp}
		for i, a := range w.atoms {
			if !a.step && eval(a) {
				known.atoms |= 1 << i
			}
		}
	}
	atoms := known.atoms
	for i, a := range w.atoms {
		if a.step && eval(a) {
			atoms |= 1 << i
		}
	}
	return atoms
}

// addStep adds the names of the step to those of the state after it.
func (w *askingWorker[S]) addStep(env map[string]any, c *explore.Successor[S], a *predicate) {
	from, action, process := c.State, "", ""
	if w.from != nil {
		from, action, process = explore.Opened[S](&w.from.S), w.info.Actions[c.Instance.Action], w.info.ProcessName(c.Process)
	} else {
		w.before, w.fields = nil, nil // each initial state is its own state before
	}
	free := func(name string) bool {
		_, taken := env[name]
		return !taken
	}
	if free(nameAction) {
		env[nameAction] = action
	}
	if free(nameProcess) {
		env[nameProcess] = process
	}
	if a.before && free(nameBefore) {
		if w.before == nil {
			w.before = w.env.Env(from)
		}
		env[nameBefore] = w.before
	}
	if a.changed && free(nameChanged) {
		if w.fields == nil {
			w.fields = w.spec.Describe(from)
		}
		changes := report.Changes(w.fields, w.spec.Describe(c.State))
		env[nameChanged] = func(name string) bool {
			return slices.ContainsFunc(changes, func(c report.Change) bool { return c.Path == name || lastPart(c.Path) == name })
		}
	}
}
