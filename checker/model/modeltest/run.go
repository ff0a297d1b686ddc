package modeltest

// This file connects an implementation to the actions and the state of its model.

import (
	"errors"
	"fmt"
	"reflect"
	"runtime/debug"
	"slices"
	"strings"
	"unsafe"

	"github.com/quorate/quorate/checker/internal/machine"
	"github.com/quorate/quorate/checker/internal/value"
)

// Run connects a fresh implementation to a model, for one path.
type Run[S any] struct {
	// Initial is the state that the path starts in.
	Initial *S
	run     *run
}

// run is the part of a Run that does not depend on the type of the state.
type run struct {
	d                 *machine.Definition
	options           Options
	handlers, results map[string]reflect.Value
	comparisons       []func(machine.State) error
	sends             []func(from string, s *step) error // with a nil step, each only forgets the messages so far
	cleanups          []func()
	mistake           error // an error in the test's own setup
}

// On sets the function that performs an action on the implementation. It takes the action's
// argument, if there is one, and may return an error to fail the test. Every action needs one; for
// an action that the implementation does not notice, use func() {}.
func (r *Run[S]) On(action string, perform any) {
	if r.run.rule("On", action) != nil {
		r.run.handlers[action] = reflect.ValueOf(perform)
	}
}

// Cleanup registers a function that runs at the end of the path.
func (r *Run[S]) Cleanup(f func()) { r.run.cleanups = append(r.run.cleanups, f) }

// Compare adds a value that must be equal in the model and in the implementation, at the start and
// after each step. Nil and empty slices or maps are equal.
func Compare[S, T any](r *Run[S], name string, expected func(s *S) T, observed func() T) {
	codec, err := value.Compile(reflect.TypeFor[T]())
	if err != nil {
		r.run.mistake = fmt.Errorf("Compare(%q): %w", name, err)
	}
	r.run.comparisons = append(r.run.comparisons, func(s machine.State) error {
		var scratch value.Scratch
		want, have := expected((*S)(s)), observed()
		if slices.Equal(scratch.Append(nil, codec, unsafe.Pointer(&want)), scratch.Append(nil, codec, unsafe.Pointer(&have))) {
			return nil
		}
		return fmt.Errorf("%s is %s, but the model has %s", name, value.Format(reflect.ValueOf(have)), value.Format(reflect.ValueOf(want)))
	})
}

// Returns sets the value that the handler of an action must return, before its error if it has one. expected is a
// func(before, after *S) T, or one that also takes the action's argument.
func (r *Run[S]) Returns(action string, expected any) { r.run.returns(action, expected) }

func (r *run) returns(action string, expected any) {
	rule := r.rule("Returns", action)
	if rule == nil {
		return
	}
	f, state := reflect.ValueOf(expected), reflect.PointerTo(r.d.Type())
	if f.Kind() != reflect.Func || f.Type().NumOut() != 1 || !takes(f, state, state) && !takes(f, state, state, rule.Type()) {
		r.mistake = fmt.Errorf("Returns(%q): the function has type %T; want func(before, after %s) T, which may also take the argument", action, expected, state)
	} else if _, err := value.Compile(f.Type().Out(0)); err != nil {
		r.mistake = fmt.Errorf("Returns(%q): %w", action, err)
	}
	r.results[action] = f
}

func (r *run) rule(method, action string) *machine.Rule {
	i := slices.Index(r.d.Info().Actions, action)
	if i < 0 {
		r.mistake = fmt.Errorf("%s(%q): the model has no such action; it has %q", method, action, r.d.Info().Actions)
		return nil
	}
	return r.d.Rules()[i]
}

func takes(f reflect.Value, types ...reflect.Type) bool {
	for i := 0; i < len(types) && i < f.Type().NumIn(); i++ {
		if f.Type().In(i) != types[i] {
			return false
		}
	}
	return f.Type().NumIn() == len(types)
}

func (r *run) checkSetup() error {
	if r.mistake != nil {
		return r.mistake
	}
	checks := len(r.comparisons)+len(r.sends) > 0
	for _, rule := range r.d.Rules() {
		f, ok := r.handlers[rule.Name()]
		if !ok {
			return fmt.Errorf("action %s has no handler: call On(%[1]q, ...)", rule.Name())
		}
		if err := r.checkHandler(rule, f); err != nil {
			return err
		}
		checks = checks || f.Type().NumOut() > 0
	}
	if !checks {
		return errors.New("nothing is checked: call modeltest.Compare, or return an error from a handler passed to On")
	}
	return nil
}

func (r *run) checkHandler(rule *machine.Rule, f reflect.Value) error {
	name, arg := rule.Name(), rule.Type()
	var result reflect.Type
	expected, returns := r.results[name]
	switch chosen := slices.Contains(r.options.Chosen, name); {
	case chosen && returns:
		return fmt.Errorf("Returns(%q): the handler already returns its choice", name)
	case chosen:
		arg, result = nil, arg
	case returns:
		result = expected.Type().Out(0)
	}
	refused := slices.Contains(r.options.Refused, name)
	if f.Kind() == reflect.Func && (takes(f) || takes(f, arg)) {
		n, values := f.Type().NumOut(), 0
		if result != nil {
			values = 1
		}
		if (n == values && !refused || n == values+1 && f.Type().Out(values) == reflect.TypeFor[error]()) && (result == nil || f.Type().Out(0) == result) {
			return nil
		}
	}
	want, have, verb := "func()", "nil", "may"
	if arg != nil {
		want = fmt.Sprintf("func(%s)", arg)
	}
	if result != nil {
		want += " " + result.String()
	}
	if f.IsValid() {
		have = f.Type().String()
	}
	if refused {
		verb = "must"
	}
	return fmt.Errorf("On(%q): the function has type %s; want %s, which %s return an error", name, have, want, verb)
}

// perform calls the handler of a step from a state, and returns the step that the implementation took. within is false
// if it chose to go beyond a bound.
func (r *run) perform(from string, s step) (_ step, within bool, err error) {
	rule := r.d.Rules()[s.Action]
	f := r.handlers[rule.Name()]
	var in []reflect.Value
	if f.Type().NumIn() == 1 {
		in = append(in, rule.Argument(s.Args))
	}
	out := f.Call(in)
	if n := len(out); n > 0 && out[n-1].Type() == reflect.TypeFor[error]() && !out[n-1].IsNil() {
		err = out[n-1].Interface().(error)
	}
	expected, returns := r.results[rule.Name()]
	switch {
	case s.refused && err == nil:
		return s, true, fmt.Errorf("the implementation accepts %s, but the model disables it", rule.Label(s.Args))
	case s.refused:
		return s, true, nil
	case err != nil:
		return s, true, err
	case slices.Contains(r.options.Chosen, rule.Name()):
		return r.choose(from, s, out[0])
	case returns:
		in = []reflect.Value{reflect.NewAt(r.d.Type(), r.d.Decode([]byte(from))), reflect.NewAt(r.d.Type(), r.d.Decode([]byte(s.to))), rule.Argument(s.Args)}
		if want := expected.Call(in[:expected.Type().NumIn()])[0]; !equal(want, out[0]) {
			err = fmt.Errorf("%s returns %s, but the model has %s", rule.Name(), value.Format(out[0]), value.Format(want))
		}
	}
	return s, true, err
}

// choose returns the step of the planned action that has the argument which the implementation chose.
func (r *run) choose(from string, planned step, arg reflect.Value) (taken step, within bool, err error) {
	rule, w := r.d.Rules()[planned.Action], r.d.NewWorker()
	taken, within, w.HeadsOnly = planned, true, true
	err = fmt.Errorf("%s chooses %s, which the model does not allow", rule.Name(), value.Format(arg))
	w.Next([]byte(from), func(s *machine.Step) {
		if s.Action == planned.Action && equal(rule.Argument(s.Args), arg) {
			taken, within, err = step{Instance: s.Instance, to: string(s.State)}, s.Bound == 0, nil
		}
	})
	return taken, within, err
}

// equal compares two values of a type that a state may hold.
func equal(a, b reflect.Value) bool {
	codec, _ := value.Compile(a.Type())
	p, q := reflect.New(a.Type()), reflect.New(a.Type())
	p.Elem().Set(a)
	q.Elem().Set(b)
	return codec.Equal(p.UnsafePointer(), q.UnsafePointer())
}

// compare compares the state after a step, or the given one at the start of a path, where last is nil.
func (r *run) compare(state string, last *step) error {
	var errs []error
	for _, compare := range r.sends {
		errs = append(errs, compare(state, last))
	}
	if last != nil {
		state = last.to
	}
	for _, compare := range r.comparisons {
		errs = append(errs, compare(r.d.Decode([]byte(state))))
	}
	return errors.Join(errs...)
}

// userStack returns the frames between a panic and this package.
func userStack() string {
	_, stack, _ := strings.Cut(string(debug.Stack()), "\npanic(")
	lines := strings.Split(stack, "\n")
	lines = lines[min(2, len(lines)):]
	end := slices.IndexFunc(lines, func(line string) bool {
		return strings.HasPrefix(line, "reflect.") || strings.Contains(line, "/checker/model/modeltest.")
	})
	return strings.Join(lines[:max(end, 0)], "\n")
}
