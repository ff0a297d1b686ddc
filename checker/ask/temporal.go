package ask

// This file compiles a query, and evaluates its predicates in a state.

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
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

// These names describe the step that led to a state, and a predicate of Find may use them in addition to the
// state's own names. In an initial state, action and process are empty, nothing has changed, and the previous state
// is the state itself.
const (
	nameAction  = "action"  // the name of the action
	nameProcess = "process" // who took it, as "A", or "environment"
	nameBefore  = "was"     // the names of the state before the step
	nameChanged = "changed" // changed("A.role"), changed("role"): a field differs
)

// query is a compiled query of Find.
type query struct {
	words     map[string][]string // the allowed values of each enumerated field
	text      string
	spec      *explore.Erased
	names     types.Map
	atoms     []*predicate
	automaton *formula.Automaton
	root      int
	synonyms  formula.Synonyms
	// hasKnownFields is set if the fields that changed names need no check.
	hasKnownFields bool
}

// predicate is a part of a query that is evaluated in one state.
type predicate struct {
	text    string
	program *vm.Program
	// These report which of the step's names the predicate uses.
	step, before, changed bool
	// names are its identifiers, without those that it declares.
	names []string
	// inState evaluates it, if it is a part of a temporal query that uses no name of the step.
	inState condition
}

// parse compiles the predicates of the query. If it has no temporal operator and names no step, parse returns the single predicate,
// and builds no automaton.
func (q *query) parse() (*predicate, error) {
	spec, text := q.spec, q.text
	q.automaton = formula.NewAutomaton()
	var first map[string]any
	if initial := explore.Successors(spec, nil); len(initial) > 0 {
		first = spec.Env(initial[0].State)
	}
	state := typesOf(first)
	q.names = maps.Clone(state)
	info := spec.Info()
	q.words = map[string][]string{}
	maps.Copy(q.words, info.Words)
	q.synonyms = formula.Synonyms{Meant: info.Synonyms, Call: nameChanged}
	if q.declare(nameAction, types.String) {
		q.words[nameAction] = info.Actions
	}
	if q.declare(nameProcess, types.String) {
		q.words[nameProcess] = append(slices.Clone(info.Processes), info.ProcessName(-1))
	}
	q.declare(nameBefore, state)
	q.declare(nameChanged, types.TypeOf(func(string) bool { return false }))
	p, err := formula.ParseQuestion(text)
	if err != nil {
		return nil, err
	}
	if p.Op == "" {
		only, err := q.compile(p)
		if err != nil {
			return nil, addKnownNames(fmt.Errorf("predicate: %w", err), first)
		}
		if !only.step {
			return only, nil
		}
		p = &formula.Phrase{Op: "eventually", Parts: []*formula.Phrase{p}, At: p.At, Text: p.Text}
	}
	if err := q.build(p); err != nil {
		return nil, addKnownNames(err, first)
	}
	return nil, nil
}

// declare adds a name that describes the step, unless the state already defines that name.
func (q *query) declare(name string, t types.Type) bool {
	_, taken := q.names[name]
	if !taken {
		q.names[name] = t
	}
	return !taken
}

func (q *query) build(p *formula.Phrase) (err error) {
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
			panic(&formula.QuestionError{Text: q.text, At: p.At, Cause: fmt.Sprintf("the query has more than %d predicates", formula.MaxAtoms)})
		}
		a, err := q.compile(p)
		if err != nil {
			panic(q.positionError(p, err))
		}
		if !a.step {
			a.inState = q.conditionOf(a)
		}
		q.atoms = append(q.atoms, a)
		return len(q.atoms) - 1
	})
	return nil
}

// positionError converts an expr-lang error in a predicate to an error with a position in the whole query.
func (q *query) positionError(p *formula.Phrase, err error) *formula.QuestionError {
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

// compile compiles a predicate and records which of the step's names it uses.
func (q *query) compile(p *formula.Phrase) (*predicate, error) {
	a := &predicate{text: p.Text}
	uses := &stepNames{predicate: a, words: q.words}
	var err error
	options := []expr.Option{
		expr.Env(q.names), expr.AsBool(), expr.Patch(q.processNames(p.Text)), expr.Patch(&q.synonyms), expr.Patch(uses), expr.Patch(variableCalls{}),
	}
	a.program, err = expr.Compile(p.Text, append(options, letterSets(q.spec.Info())...)...)
	err = cmp.Or(err, uses.unknown)
	if err == nil && len(uses.fields) > 0 && !q.hasKnownFields {
		err = q.checkFields(uses.fields)
	}
	return a, err
}

// checkFields returns an error for a field name that no state has.
func (q *query) checkFields(fields []string) error {
	l := newProjection(fields, nil)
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
	unknown error // set if a field is compared with a value that it cannot have
}

// checkComparison checks that a string literal is an allowed value of the field that it is compared with.
func (u *stepNames) checkComparison(field, word ast.Node) {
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
			u.checkComparison(field, one)
		}
	}
}

// Visit implements ast.Visitor.
func (u *stepNames) Visit(node *ast.Node) {
	switch n := (*node).(type) {
	case *ast.IdentifierNode:
		u.names = append(u.names, n.Value)
		switch n.Value {
		case nameAction, nameProcess:
			u.step = true
		case nameBefore:
			u.step, u.before = true, true
		case nameChanged:
			u.step, u.changed = true, true
		}
	case *ast.VariableDeclaratorNode: // It is visited after the uses of its name.
		u.names = slices.DeleteFunc(u.names, func(name string) bool { return name == n.Name })
	case *ast.BinaryNode:
		switch n.Operator {
		case "==", "!=":
			u.checkComparison(n.Left, n.Right)
			u.checkComparison(n.Right, n.Left)
		case "in":
			u.checkComparison(n.Left, n.Right)
		}
	case *ast.CallNode:
		if id, ok := n.Callee.(*ast.IdentifierNode); ok && id.Value == nameChanged && len(n.Arguments) == 1 {
			if s, ok := n.Arguments[0].(*ast.StringNode); ok {
				u.fields = append(u.fields, s.Value)
			}
		}
	}
}

// queryState is a state together with the query's obligations that remain for the behaviour that led to it.
type queryState struct {
	S parcel
	Q uint64
}

// querySpec restricts a specification to the behaviours that can still match a query.
type querySpec struct {
	*query
	info           *contract.Info
	finger         func(explore.State) uint64
	skipValidation bool
}

func newQuerySpec(q *query, skipValidation bool) *querySpec {
	info := *q.spec.Info()
	info.Properties = nil
	return &querySpec{query: q, info: &info, finger: explore.FingerprintOf(q.spec), skipValidation: skipValidation}
}

func (a *querySpec) Info() *contract.Info { return a.info }

func (a *querySpec) Check(*queryState) (violated, reached contract.Props) { return 0, 0 }

func (a *querySpec) Fingerprint(s *queryState) uint64 {
	return store.Mix(a.finger(s.S.state())^s.Q*store.Spread, store.HashK1)
}

func (a *querySpec) Describe(s *queryState) []contract.Field {
	fields := a.spec.Describe(s.S.state())
	for i, text := range a.automaton.Waits(uint32(s.Q)) {
		fields = append(fields, contract.Field{Path: fmt.Sprintf("question.waits for %d", i+1), Value: text})
	}
	return fields
}

func (a *querySpec) Fork() explore.Spec[queryState] {
	w := &queryWorker{querySpec: a, spec: explore.Fork(a.spec)}
	w.sink, w.valid = w.spec.NewSink(w.onSuccessor), explore.NewValidator(w.spec, &explore.Options{SkipValidation: a.skipValidation})
	w.valid.Bits = explore.PropertyBits{}
	return w
}

// Inspect and Finish implement explore.SelfValidating.
func (w *queryWorker) Inspect(explore.State) {}
func (w *queryWorker) Finish()               { w.valid.Finish() }

// Narrate forwards to the underlying specification.
func (a *querySpec) Narrate(before, after explore.State, step *report.TraceStep, messages []explore.Traffic) string {
	from, to := store.As[queryState](before), store.As[queryState](after)
	return explore.Narrate(a.query.spec, from.S.state(), to.S.state(), step, messages)
}

// queryWorker is one worker's copy of a querySpec.
type queryWorker struct {
	*querySpec
	spec  *explore.Erased
	valid *explore.Validator
	sink  *explore.RawSink
	out   *explore.Sink[queryState]
	from  *queryState // nil while initial states are generated
	// recent caches the predicate values of recently visited states.
	recent [1 << 12]cachedState
	// the environment of from, computed on demand
	before map[string]any
	fields []contract.Field
}

type cachedState struct{ fp, atoms uint64 }

func (w *queryWorker) Init(out *explore.Sink[queryState]) {
	w.begin(nil, out)
	w.valid.Init(w.sink)
}

func (w *queryWorker) Next(s *queryState, out *explore.Sink[queryState]) {
	w.begin(s, out)
	w.valid.Next(s.S.state(), w.sink)
	out.Met |= w.sink.Met
}

func (w *queryWorker) begin(from *queryState, out *explore.Sink[queryState]) {
	w.from, w.out, w.before, w.fields = from, out, nil, nil
	w.sink.Plain, w.sink.Edge, w.sink.Met = !out.Explains(), 0, 0
}

// onSuccessor forwards a successor if a behaviour through it can still match the query.
func (w *queryWorker) onSuccessor(c explore.Successor) {
	atoms := w.evalPredicates(&c)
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
	next := w.out.Slot()
	*next = queryState{Q: uint64(q)}
	w.spec.Type.Copy(next.S.state(), c.State)
	w.out.Commit(c.Process, c.Instance, 0, 0)
}

// evalPredicates evaluates the predicates for a successor and returns the results as a bit mask.
func (w *queryWorker) evalPredicates(c *explore.Successor) uint64 {
	fp := w.finger(c.State)
	known := &w.recent[fp*store.Spread>>52]
	var env map[string]any
	eval := func(a *predicate) bool {
		if env == nil {
			env = w.query.spec.Env(c.State)
		}
		w.addStep(env, c, a)
		return a.holds(env)
	}
	if known.fp != fp || fp == 0 {
		*known = cachedState{fp: fp}
		for i, a := range w.atoms {
			if !a.step && a.inState(c.State) {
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

// addStep adds the names that describe the step to the successor's environment.
func (w *queryWorker) addStep(env map[string]any, c *explore.Successor, a *predicate) {
	from, action, process := c.State, "", ""
	if w.from != nil {
		from, action, process = w.from.S.state(), w.info.Actions[c.Instance.Action], w.info.ProcessName(c.Process)
	} else {
		w.before, w.fields = nil, nil // an initial state is its own previous state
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
			w.before = w.query.spec.Env(from)
		}
		env[nameBefore] = w.before
	}
	if a.changed && free(nameChanged) {
		changes := sync.OnceValue(func() []report.Change { // most predicates are decided before they need it
			if w.fields == nil {
				w.fields = w.spec.Describe(from)
			}
			return report.Changes(w.fields, w.spec.Describe(c.State))
		})
		env[nameChanged] = func(name string) bool { return hasChanged(changes(), name) }
	}
}
