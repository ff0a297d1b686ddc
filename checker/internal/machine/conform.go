package machine

import (
	"math/bits"
	"reflect"
	"unsafe"

	"github.com/tidwall/gjson"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/conform"
	"github.com/quorate/quorate/checker/internal/value"
)

// logSubject presents a definition to the log validator. It is its own current step. Bounds do not
// apply, since a real program may exceed them.
type logSubject[S any] struct {
	*Definition[S]
	worker, checker *Worker[S]
	rule            *Rule[S] // nil for a stuttering step
	step            *Step
	getters         map[*Rule[S]]map[string]func() reflect.Value
	yield           func(conform.Step)
	emit            func(*Step)
}

// LogSubject returns a definition that was built without an error, for package conform.
func (d *Definition[S]) LogSubject() conform.Subject { return d.logSubject(dropped{}) }

func (d *Definition[S]) logSubject(drop dropped) conform.Subject {
	l := &logSubject[S]{Definition: d, worker: d.NewWorker(), checker: d.NewWorker(), getters: map[*Rule[S]]map[string]func() reflect.Value{}}
	l.worker.plain, l.worker.unnumbered, l.worker.dropped = true, true, drop
	l.emit = func(s *Step) {
		l.step = s
		l.yield(l)
	}
	return l
}

func stringBytes(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

func (l *logSubject[S]) Actions() []string { return l.info.Actions }

func (l *logSubject[S]) Describe(state string) []contract.Field {
	return l.Definition.Describe(stringBytes(state))
}

func (l *logSubject[S]) Steps(state string, action int, yield func(conform.Step)) {
	w := l.worker
	w.load(stringBytes(state))
	w.emit, l.yield = l.emit, yield
	if action == conform.Stutter {
		l.rule = nil
		w.copyTo(&w.work)
		w.commit(0, 0, -1, nil)
		return
	}
	l.rule = l.rules[action]
	w.rules[action]()
}

func (l *logSubject[S]) Violated(state string) string {
	if len(l.properties) > 0 {
		if violated, _ := l.checker.Check(stringBytes(state)); violated != 0 {
			return l.properties[bits.TrailingZeros64(uint64(violated))].Name
		}
	}
	return ""
}

func (l *logSubject[S]) argument() reflect.Value {
	return reflect.NewAt(l.rule.typ, l.step.argument).Elem()
}

func (l *logSubject[S]) Label() string {
	if l.rule == nil {
		return "The unchanged state"
	}
	return l.rule.label(l.argument())
}

func (l *logSubject[S]) State() string { return string(l.step.State) }

func (l *logSubject[S]) Compare(key string, logged gjson.Result) (known, equal bool) {
	get := l.getter(key)
	if get == nil {
		return false, false
	}
	v := get()
	return true, v.IsValid() && value.Matches(v, logged) || !v.IsValid() && logged.Type == gjson.Null
}

func (l *logSubject[S]) Value(key string) string {
	if v := l.getter(key)(); v.IsValid() {
		return value.Format(v)
	}
	return "nothing"
}

func (l *logSubject[S]) getter(key string) func() reflect.Value {
	getters := l.getters[l.rule]
	if getters == nil || len(getters) > 1000 {
		getters = map[string]func() reflect.Value{}
		l.getters[l.rule] = getters
	}
	get, ok := getters[key]
	if !ok {
		if get = l.ofArgument(key); get == nil {
			get = l.ofState(key)
		}
		getters[key] = get
	}
	return get
}

// ofArgument resolves a key that names the step's actor or argument, or a field of the argument.
func (l *logSubject[S]) ofArgument(key string) func() reflect.Value {
	if l.rule == nil || l.rule.Type() == nil {
		return nil
	}
	t, name := l.rule.typ, value.Fold(key)
	switch i := value.FieldIndex(t, key); {
	case i >= 0:
		return func() reflect.Value { return value.Field(l.argument(), i) }
	case name == "arg" || t.PkgPath() != "" && name == value.Fold(t.Name()):
		return l.argument
	case name == "actor" && l.rule.actors:
		return func() reflect.Value { return reflect.ValueOf(l.step.Actor) }
	}
	return nil
}

// ofState resolves a key that names a view, the acting actor's part of the state, or a field.
func (l *logSubject[S]) ofState(key string) func() reflect.Value {
	for _, v := range l.views {
		if value.Fold(v.name) == value.Fold(key) {
			return func() reflect.Value { return reflect.ValueOf(v.get(&l.worker.work)) }
		}
	}
	state := reflect.ValueOf(&l.worker.work).Elem()
	if state.Kind() != reflect.Struct {
		if value.Fold(key) != "state" {
			return nil
		}
		return func() reflect.Value { return state }
	}
	named := value.FieldIndex(state.Type(), key)
	for f, field := range value.Fields(state) {
		if value.IndexedBy(f) != actorType || l.rule == nil || !l.rule.actors {
			continue
		}
		if f.Index[0] == named {
			return func() reflect.Value { return field.Index(l.step.Actor) }
		} else if i := value.FieldIndex(f.Type.Elem(), key); i >= 0 {
			return func() reflect.Value { return value.Field(field.Index(l.step.Actor), i) }
		}
	}
	if named < 0 {
		return nil
	}
	field := value.Field(state, named)
	return func() reflect.Value { return field }
}
