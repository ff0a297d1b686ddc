package machine

// This file lets package conform validate a program's log against a definition. For each line, conform asks for the
// steps of an action, and compares the line's attributes with each.
//
// An attribute's key is looked up in this order: the step's actor or argument, a view, the acting node, a field of
// the state, and a field of the received message.

import (
	"reflect"
	"slices"
	"unsafe"

	"github.com/tidwall/gjson"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/conform"
	"github.com/quorate/quorate/checker/internal/value"
)

// logSubject implements conform.Subject, and conform.Step for the current step.
// Bounds do not apply, since a real program may exceed them.
type logSubject struct {
	*Definition
	worker, checker *Worker // one takes steps, and the other checks invariants meanwhile

	// The current step. While accept looks at an argument, step is tried, and has no successor yet.
	rule  *Rule // nil for a stuttering step
	step  *Step
	tried Step

	// conform's callbacks, and their adapters for the worker, which are allocated once.
	yield  func(conform.Step)
	emit   func(*Step)
	accept func(conform.Step) bool
	try    func(unsafe.Pointer) bool

	// Caches by the key of an attribute. They are bounded, since a log may have any number of keys.
	getters   map[*Rule]map[string]func() reflect.Value
	arguments map[argumentKey]bool // the results of IsArgument
}

// argumentKey is the key of an attribute in the lines of one action.
type argumentKey struct {
	action int
	key    string
}

// LogSubject adapts the definition to package conform. Build must have succeeded.
func (d *Definition) LogSubject() conform.Subject { return d.logSubject(droppedGuard{}) }

func (d *Definition) logSubject(drop droppedGuard) conform.Subject {
	l := &logSubject{Definition: d, worker: d.NewWorker(), checker: d.NewWorker(), getters: map[*Rule]map[string]func() reflect.Value{}}
	l.worker.skipsChecks, l.worker.skipsArgs, l.worker.dropped = true, true, drop
	l.checker.Unbounded = true
	l.emit = func(s *Step) {
		l.step = s
		d.assign(l.worker.work, l.worker.successor(s))
		l.yield(l)
	}
	l.arguments = map[argumentKey]bool{}
	l.try = func(argument unsafe.Pointer) bool {
		l.tried.argument, l.step = argument, &l.tried
		if l.rule.hasActor {
			l.tried.Actor = l.rule.actor(argument)
		}
		return l.accept(l)
	}
	return l
}

// IsArgument reports whether a key names an action's actor or argument, or a field of it.
func (l *logSubject) IsArgument(action int, key string) bool {
	is, ok := l.arguments[argumentKey{action, key}]
	if !ok && action != conform.Stutter {
		is = l.ofArgument(l.rules[action], key) != nil
		if len(l.arguments) < 10_000 {
			l.arguments[argumentKey{action, key}] = is
		}
	}
	return is
}

// Select restricts Steps to the arguments that accept takes, unless it is nil.
func (l *logSubject) Select(accept func(conform.Step) bool) {
	l.accept, l.worker.accept = accept, l.try
	if accept == nil {
		l.worker.accept = nil
	}
}

// Disabled returns the first guard that fails for the current argument, or "".
func (l *logSubject) Disabled(conform.Step) string {
	for i, name := range l.rule.guards {
		if !l.rule.typed.allows(i, l.worker.before(), l.step.argument) {
			return name
		}
	}
	return ""
}

// ViolatedByStep returns the name of a step invariant that the current step violates, or "".
func (l *logSubject) ViolatedByStep() string {
	if l.rule != nil {
		if violated, _ := l.worker.stepProperties(l.step); violated.Any() {
			return l.properties[violated.Lowest()].Name
		}
	}
	return ""
}

// Names returns the names of the views, and of an action's argument and its fields.
func (l *logSubject) Names(action int) (names []string) {
	for _, v := range l.views {
		names = append(names, v.name)
	}
	if action == conform.Stutter || l.rules[action].Type() == nil {
		return names
	}
	t, _ := l.loggedArgument(l.rules[action])
	if l.rules[action].hasActor {
		names = append(names, "actor")
	}
	if t.PkgPath() != "" {
		names = append(names, value.Name(t.Name()))
	}
	if t.Kind() == reflect.Struct {
		for _, f := range reflect.VisibleFields(t) {
			names = append(names, value.Name(f.Name))
		}
	}
	return names
}

func (l *logSubject) Actions() []string { return l.info.Actions }

func (l *logSubject) Describe(state string) []contract.Field {
	return l.Definition.Describe(stringBytes(state))
}

// Steps yields the steps of one action from an encoded state.
func (l *logSubject) Steps(state string, action int, yield func(conform.Step)) {
	w := l.worker
	w.load(stringBytes(state))
	w.emit, l.yield = l.emit, yield
	if action == conform.Stutter {
		l.rule = nil
		w.resetWork()
		w.commit(0, 0, -1, nil)
		return
	}
	l.rule = l.rules[action]
	w.rules[action]()
}

// Violated returns the name of an invariant that an encoded state violates, or "".
func (l *logSubject) Violated(state string) string {
	if len(l.properties) > 0 {
		if violated, _ := l.checker.Check(stringBytes(state)); violated.Any() {
			return l.properties[violated.Lowest()].Name
		}
	}
	return ""
}

func (l *logSubject) argument() reflect.Value {
	return reflect.NewAt(l.rule.argumentType, l.step.argument).Elem()
}

// loggedArgument returns the argument as a handler gets it: model.ActorAction pairs it with the actor.
func (l *logSubject) loggedArgument(rule *Rule) (reflect.Type, func() reflect.Value) {
	if rule.role == Local && rule.argumentType.Kind() == reflect.Struct {
		return rule.argumentType.Field(1).Type, func() reflect.Value { return l.argument().Field(1) }
	}
	return rule.argumentType, l.argument
}

func (l *logSubject) Label() string {
	if l.rule == nil {
		return "The unchanged state"
	}
	return l.rule.label(l.argument())
}

func (l *logSubject) State() string { return string(l.step.State) }

// Compare reports whether the model knows a key, and has the logged value for it after the current step.
func (l *logSubject) Compare(key string, logged gjson.Result) (known, equal bool) {
	get := l.getter(key)
	if get == nil {
		return false, false
	}
	v := get()
	return true, v.IsValid() && value.Matches(v, logged) || !v.IsValid() && logged.Type == gjson.Null
}

// Records implements conform.Accounted.
func (l *logSubject) Records(key string, logged gjson.Result, visit func(path string, empty bool)) {
	if v := l.getter(key)(); v.IsValid() {
		value.Records(v.Type(), logged, key, visit)
	}
}

// NeedsActor implements conform.Accounted.
func (l *logSubject) NeedsActor() bool {
	return l.rule != nil && l.rule.hasActor && len(l.actorNames) > 1
}

// NamesActor implements conform.Accounted.
func (l *logSubject) NamesActor(key string, logged gjson.Result) bool {
	if l.ofArgument(l.rule, key) == nil {
		return false
	}
	field := 0 // of the argument that holds the actor
	if l.rule.received != nil {
		field = 1
	}
	t, _ := l.loggedArgument(l.rule)
	isActor := func(key string) bool { return slices.Equal(value.FieldIndex(t, key), []int{field}) }
	switch {
	case value.Fold(key) == "actor" && (t != l.rule.argumentType || value.FieldIndex(t, key) == nil):
		return true
	case t != l.rule.argumentType: // The logged argument lacks the actor.
		return false
	case value.FieldIndex(t, key) != nil:
		return isActor(key)
	case !logged.IsObject(): // The key names the whole argument.
		return true
	}
	for inner := range logged.ForEach {
		if isActor(inner.Str) {
			return true
		}
	}
	return false
}

// Value formats the model's value for a known key.
func (l *logSubject) Value(key string) string {
	v := l.getter(key)()
	if !v.IsValid() {
		return "nothing"
	}
	text := value.Format(v)
	if body := l.ofBody(key); body != nil && value.Format(body()) != text {
		text += " in the state (log the message's field inside the group body)"
	}
	return text
}

// getter returns the function that reads a key's value for the current action, or nil if the key is unknown.
func (l *logSubject) getter(key string) func() reflect.Value {
	getters := l.getters[l.rule]
	if getters == nil || len(getters) > 1000 {
		getters = map[string]func() reflect.Value{}
		l.getters[l.rule] = getters
	}
	get, ok := getters[key]
	if !ok {
		get = l.ofArgument(l.rule, key)
		if get == nil {
			get = l.ofState(key)
		}
		getters[key] = get
	}
	return get
}

// ofArgument resolves a key that names the step's actor or argument, or a field of the argument.
func (l *logSubject) ofArgument(rule *Rule, key string) func() reflect.Value {
	if rule == nil || rule.Type() == nil {
		return nil
	}
	t, argument := l.loggedArgument(rule)
	switch i, name := value.FieldIndex(t, key), value.Fold(key); {
	case name == "actor" && t != rule.argumentType: // even if the argument is another actor
		return func() reflect.Value { return l.argument().Field(0) }
	case i != nil:
		return func() reflect.Value { return value.FieldAt(argument(), i) }
	case name == "arg" || t.PkgPath() != "" && name == value.Fold(t.Name()):
		return argument
	case name == "actor" && rule.hasActor:
		return func() reflect.Value { return reflect.ValueOf(l.step.Actor) }
	}
	return nil
}

// ofState resolves a key that names a view, the acting actor's part of the state, or a field.
func (l *logSubject) ofState(key string) func() reflect.Value {
	for _, v := range l.views {
		if value.Fold(v.name) == value.Fold(key) {
			return func() reflect.Value { return reflect.ValueOf(v.get(l.worker.successor(l.step))) }
		}
	}
	state := l.value(l.worker.work)
	if state.Kind() != reflect.Struct {
		if value.Fold(key) != "state" {
			return nil
		}
		return func() reflect.Value { return state }
	}
	named := value.FieldIndex(state.Type(), key)
	var parts []func() reflect.Value // each is invalid for an actor that has no element
	for _, f := range reflect.VisibleFields(state.Type()) {
		if value.IndexedBy(f) != actorType || l.rule == nil || !l.rule.hasActor {
			continue
		}
		ofOtherRole := value.IsRole(f) && l.rule.group != nil && l.rule.group.Name != f.Name
		field, i, whole := value.FieldAt(state, f.Index), value.FieldIndex(f.Type.Elem(), key), slices.Equal(f.Index, named)
		if ofOtherRole || !whole && i == nil {
			continue
		}
		parts = append(parts, func() reflect.Value {
			switch at := l.step.Actor - l.firstActor[f.Name]; {
			case at < 0 || at >= field.Len():
				return reflect.Value{}
			case whole:
				return field.Index(at)
			default:
				return value.FieldAt(field.Index(at), i)
			}
		})
		if !value.IsRole(f) {
			break
		}
	}
	if parts != nil {
		if body := l.ofBody(key); body != nil {
			parts = append(parts, body)
		}
		return func() (v reflect.Value) {
			for i := 0; i < len(parts) && !v.IsValid(); i++ {
				v = parts[i]()
			}
			return v
		}
	}
	if named == nil {
		return l.ofBody(key)
	}
	field := value.FieldAt(state, named)
	return func() reflect.Value { return field }
}

// ofBody resolves a key that names a field of the received message.
func (l *logSubject) ofBody(key string) func() reflect.Value {
	if l.rule == nil || l.rule.Type() == nil || !l.rule.hasActor {
		return nil
	}
	body := value.FieldIndex(l.rule.argumentType, "body")
	if body == nil {
		return nil
	}
	i := value.FieldIndex(l.rule.argumentType.FieldByIndex(body).Type, key)
	if i == nil {
		return nil
	}
	return func() reflect.Value { return value.FieldAt(value.FieldAt(l.argument(), body), i) }
}
