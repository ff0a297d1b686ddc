package explore

// This file has the errors for which the specification is to blame.

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/formula"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// ModelError is an error in a specification. The specification either panicked or broke a rule that the checker
// relies on, for example by modifying its input state.
type ModelError struct {
	Cause any
	// Stack is the stack trace of the panic, or empty if the specification did not panic.
	Stack string

	site *errorSite
}

// errorSite describes where a ModelError happened.
type errorSite struct {
	frames []runtime.Frame // the specification's stack frames at the panic, innermost first
	during string          // the action or method that panicked
	fields []contract.Field
	trace  []report.TraceStep
}

// Trace returns the path to the state in which the error happened, or nil if it is unknown.
func (e *ModelError) Trace() []report.TraceStep {
	if e.site == nil {
		return nil
	}
	return e.site.trace
}

func (e *ModelError) Error() string {
	var b strings.Builder
	p := &report.Printer{W: &b}
	p.Line("model error: %v", e.Cause)
	site := cmp.Or(e.site, &errorSite{})
	if site.during != "" {
		p.Line("  panic in %s", site.during)
	}
	b.WriteString(framesText(site.frames))
	switch {
	case site.trace != nil:
		p.Line("  in the last state of this path, after %s:", report.StepsText(len(site.trace)-1))
		p.Way(site.trace)
	case site.fields != nil:
		p.Line("  in this state:")
		p.Whole(site.fields)
	}
	if len(site.frames) == 0 && !strings.HasPrefix(fmt.Sprint(e.Cause), "checker:") {
		b.WriteString(e.Stack)
	}
	return strings.TrimRight(b.String(), "\n")
}

// ModelErrorf returns the error for a specification that breaks a rule. Code that runs inside a search panics with
// this error.
func ModelErrorf(format string, args ...any) *ModelError {
	return &ModelError{Cause: fmt.Errorf(format, args...), site: &errorSite{}}
}

// NotRepeatable returns the error for a path that ends differently when it is replayed.
func NotRepeatable(info *contract.Info, what string) error {
	return ModelErrorf("%s: %s when the steps are replayed, so Init, Next or Check is not deterministic: "+
		"do not range over a map, use random numbers or the clock, or keep data outside the state", info.Name, what)
}

// Recover is deferred to turn a panic of a specification into an error.
func Recover(err *error) {
	if p := recover(); p != nil {
		*err = AsError(p)
	}
}

// AsError turns a panic into an error with its location. It must be called while panicking.
func AsError(p any) error {
	var e *ModelError
	if err, ok := p.(error); ok && errors.As(err, &e) {
		return e
	}
	switch err := p.(type) {
	case *formula.PredicateError:
		return err
	case *store.Fault:
		return err
	}
	return &ModelError{Cause: p, Stack: string(debug.Stack()), site: &errorSite{frames: specFrames()}}
}

// PanicSite lists the specification's calls that led to the current panic. It must be called while panicking.
func PanicSite() string { return strings.TrimRight(framesText(specFrames()), "\n") }

// framesText returns a line for each call, with its file and line.
func framesText(frames []runtime.Frame) string {
	var b strings.Builder
	for _, f := range frames {
		fmt.Fprintf(&b, "    at %s (%s:%d)\n", path.Base(f.Function), f.File, f.Line)
	}
	return b.String()
}

// checkerPath is the import path of the checker, with a final slash.
var checkerPath = strings.TrimSuffix(reflect.TypeFor[Tuple]().PkgPath(), "internal/explore")

func inChecker(f runtime.Frame) bool {
	rest, ok := strings.CutPrefix(f.Function, checkerPath)
	return ok && !strings.HasPrefix(rest, "examples/") && !strings.HasSuffix(f.File, "_test.go")
}

// specFrames returns the calls between the current panic and the checker.
func specFrames() (list []runtime.Frame) {
	const limit = 8
	pcs := make([]uintptr, 128)
	frames, panicking := runtime.CallersFrames(pcs[:runtime.Callers(0, pcs)]), false
	for more := true; more && len(list) < limit; {
		var f runtime.Frame
		f, more = frames.Next()
		switch {
		case strings.HasPrefix(f.Function, "runtime.") || strings.HasPrefix(f.Function, "internal/"):
			panicking = panicking || f.Function == "runtime.gopanic"
		case !panicking:
		case inChecker(f):
			return list
		default:
			list = append(list, f)
		}
	}
	return list
}

// panicContext returns the name of the action or method that was running in these frames. A step has no name until
// it is committed, so an action is identified only if a function has its name, or if it is the only action.
func panicContext(info *contract.Info, frames []runtime.Frame) string {
	method := ""
	for _, f := range frames {
		for _, name := range strings.Split(path.Base(f.Function), ".")[1:] {
			if i := slices.IndexFunc(info.Actions, func(a string) bool { return strings.EqualFold(a, name) }); i >= 0 && name != "Check" && name != "Next" {
				return "action " + info.Actions[i]
			}
			if slices.Contains([]string{"Init", "Next", "Local", "Deliver", "Network", "Check", "CheckOne", "CheckPair", "Observe", "Atoms", "Env", "Describe", "Canonical"}, name) {
				method = name
			}
		}
	}
	switch method {
	case "Next", "Local", "Deliver", "Network":
		if len(info.Actions) == 1 {
			return "action " + info.Actions[0]
		}
		return "an action of " + method
	case "Check", "CheckOne", "CheckPair", "Observe", "Atoms":
		return "a property of " + method
	}
	return method
}

// Locate adds the failing state to a ModelError. It also adds the path that findPath returns, if that path ends in
// the failing state. Other errors are returned unchanged.
func Locate(err error, spec *Erased, state State, findPath func() ([]report.TraceStep, error)) (same error) {
	same = err
	e, ok := err.(*ModelError)
	if !ok || e.site == nil || e.site.fields != nil {
		return err
	}
	e.site.during = panicContext(spec.Info(), e.site.frames)
	if state == nil {
		return err
	}
	defer func() { _ = recover() }() // the specification may panic again: report the first error
	e.site.fields = spec.Describe(spec.Type.Clone(state))
	trace, failed := findPath()
	if failed != nil {
		return err
	}
	last, hasher := spec.Type.Unbox(trace[len(trace)-1].State), FingerprintOf(spec)
	if spec.canonical != nil && hasher(last) != hasher(state) {
		spec.canonical(last)
	}
	if hasher(last) == hasher(state) {
		e.site.trace = trace
	}
	return err
}

// Expand calls f, which processes state. If f panics, Expand adds the state and its path to the panic.
func Expand(spec *Erased, state State, edges func() []uint32, f func()) {
	defer func() {
		if p := recover(); p != nil {
			panic(LocateByEdges(AsError(p), spec, state, edges))
		}
	}()
	f()
}

// LocateByEdges is Locate for a path that is given by successor numbers.
func LocateByEdges(err error, spec *Erased, state State, edges func() []uint32) error {
	return Locate(err, spec, state, func() ([]report.TraceStep, error) { return Retrace(spec, spec.Info(), edges()) })
}
