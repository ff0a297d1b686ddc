package modeltest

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

	d           *machine.Definition[S]
	handlers    map[string]reflect.Value
	comparisons []func(*S) error
	cleanups    []func()
	mistake     error // an error in the test's own setup
}

// On sets the function that performs an action on the implementation. It takes the action's
// argument, if there is one, and may return an error to fail the test. Every action needs one; for
// an action that the implementation does not notice, use func() {}.
func (r *Run[S]) On(action string, perform any) {
	i := slices.IndexFunc(r.d.Rules(), func(rule *machine.Rule[S]) bool { return rule.Name() == action })
	if i < 0 {
		r.mistake = fmt.Errorf("On(%q): the model has no such action; it has %q", action, r.d.Info().Actions)
		return
	}
	f, arg := reflect.ValueOf(perform), r.d.Rules()[i].Type()
	if f.Kind() != reflect.Func || f.Type().NumIn() > 1 || f.Type().NumIn() == 1 && f.Type().In(0) != arg ||
		f.Type().NumOut() > 1 || f.Type().NumOut() == 1 && f.Type().Out(0) != reflect.TypeFor[error]() {
		want := "func()"
		if arg != nil {
			want = fmt.Sprintf("func(%s)", arg)
		}
		r.mistake = fmt.Errorf("On(%q): the function has type %T; want %s, which may return an error", action, perform, want)
	}
	r.handlers[action] = f
}

// Cleanup registers a function that runs at the end of the path.
func (r *Run[S]) Cleanup(f func()) { r.cleanups = append(r.cleanups, f) }

// Compare adds a value that must be equal in the model and in the implementation, at the start and
// after each step. Nil and empty slices or maps are equal.
func Compare[S, T any](r *Run[S], name string, expected func(s *S) T, observed func() T) {
	codec, err := value.Compile(reflect.TypeFor[T]())
	if err != nil {
		r.mistake = fmt.Errorf("Compare(%q): %w", name, err)
	}
	r.comparisons = append(r.comparisons, func(s *S) error {
		var scratch value.Scratch
		want, have := expected(s), observed()
		if slices.Equal(scratch.Append(nil, codec, unsafe.Pointer(&want)), scratch.Append(nil, codec, unsafe.Pointer(&have))) {
			return nil
		}
		return fmt.Errorf("%s is %s, but the model has %s", name, value.Format(reflect.ValueOf(have)), value.Format(reflect.ValueOf(want)))
	})
}

// failure is a path, cut after the step at which the implementation went wrong.
type failure struct {
	path
	err error
}

// execute runs a fresh implementation along a path. An error is a mistake in setup.
func execute[S any](d *machine.Definition[S], setup func(*Run[S]), p path) (f *failure, err error) {
	r := &Run[S]{Initial: d.Decode([]byte(p.start)), d: d, handlers: map[string]reflect.Value{}}
	taken := 0
	defer func() {
		if panicked := recover(); panicked != nil {
			f = &failure{path{p.start, p.steps[:taken]}, fmt.Errorf("panic: %v\n%s", panicked, userStack())}
		}
		for _, cleanup := range slices.Backward(r.cleanups) {
			cleanup()
		}
	}()
	setup(r)
	if err := r.checkSetup(); err != nil {
		return nil, err
	}
	wrong := r.compare(p.start)
	for taken < len(p.steps) && wrong == nil {
		taken++
		wrong = r.perform(p.steps[taken-1])
	}
	if wrong != nil {
		return &failure{path{p.start, p.steps[:taken]}, wrong}, nil
	}
	return nil, nil
}

func (r *Run[S]) checkSetup() error {
	if r.mistake != nil {
		return r.mistake
	}
	checks := len(r.comparisons) > 0
	for _, name := range r.d.Info().Actions {
		f, ok := r.handlers[name]
		if !ok {
			return fmt.Errorf("action %s has no handler: call On(%[1]q, ...)", name)
		}
		checks = checks || f.Type().NumOut() > 0
	}
	if !checks {
		return errors.New("nothing is checked: call modeltest.Compare, or return an error from a handler passed to On")
	}
	return nil
}

func (r *Run[S]) perform(s step) error {
	rule := r.d.Rules()[s.Action]
	f := r.handlers[rule.Name()]
	var in []reflect.Value
	if f.Type().NumIn() == 1 {
		in = append(in, rule.Argument(s.Args))
	}
	if out := f.Call(in); len(out) == 1 && !out[0].IsNil() {
		return out[0].Interface().(error)
	}
	return r.compare(s.to)
}

func (r *Run[S]) compare(state string) error {
	var errs []error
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
