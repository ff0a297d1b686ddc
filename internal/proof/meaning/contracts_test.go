package meaning

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
	"github.com/quorate/quorate/spec/kraft/values"
)

// examples has the values that contracts get as arguments, and that their quantifiers range over.
type examples struct {
	*rand.Rand
	logs      []Log
	snapshots []values.Snapshots
	// prefixes has the prefixes of the logs in the current call, and held its snapshots.
	prefixes []Log
	held     []Snapshot
}

func (e *examples) log() Log {
	l := e.logs[e.IntN(len(e.logs))]
	if e.IntN(3) == 0 {
		return l.Slice(0, Offset(e.Int64N(int64(l.End())+1)))
	}
	return l
}

// draw returns a new variable of a type, with a value near those of the examples.
func (e *examples) draw(t reflect.Type) reflect.Value {
	v := reflect.New(t).Elem()
	switch p := v.Addr().Interface().(type) {
	case *Log:
		*p = e.log()
	case *[]Log:
		*p = []Log{e.log(), e.log()}
	case *values.Snapshots:
		*p = e.snapshots[e.IntN(len(e.snapshots))]
	case *Snapshot:
		*p = Snapshot{End: Offset(1 + e.IntN(6)), Epoch: Epoch(e.IntN(3))}
		if e.held != nil && e.IntN(2) == 0 {
			*p = e.held[e.IntN(len(e.held))]
		}
	case *kraft.Run:
		*p = e.run(Epoch(e.IntN(20)))
		p.Count -= int64(e.IntN(2))
	case *Offset:
		*p = new(e.log()).End() + Offset(e.IntN(3)-1)
	case *Epoch:
		*p = new(e.log()).LastEpoch() + Epoch(e.IntN(3)-1)
	case *Set:
		*p = Set(e.IntN(256))
	case *func(ID) bool:
		*p = Set(e.IntN(256)).Has
	case *int:
		*p = e.IntN(3)
	case *kraft.RecordKind:
		*p = kraft.RecordKind(e.IntN(4))
	default:
		v.Set(e.draw(t.Elem()).Addr())
	}
	return v
}

func (e *examples) run(epoch Epoch) kraft.Run {
	run := kraft.Run{Count: int64(1 + e.IntN(2)), Epoch: epoch, Origin: ID(1 + e.IntN(3)), Kind: kraft.RecordKind(e.IntN(4))}
	if run.Kind == kraft.KRaftVoters {
		run.Voters = Set(e.IntN(16))
	}
	return run
}

// note adds the parts of some values to what quantifiers range over.
func (e *examples) note(list ...reflect.Value) {
	for _, v := range list {
		switch v := reflect.Indirect(v).Interface().(type) {
		case Log:
			for end := range v.End() + 1 {
				e.prefixes = append(e.prefixes, v.Slice(0, end))
			}
		case []Log:
			e.prefixes = append(e.prefixes, v...)
		case values.Snapshots:
			e.held = append(e.held, v.All()...)
		case Snapshot:
			e.held = append(e.held, v)
		}
	}
}

// forall tries all noted values for a single log or snapshot, and otherwise a sample.
func (e *examples) forall(body any) bool {
	switch body := body.(type) {
	case func(Log) bool:
		return all(e.prefixes, body)
	case func(Snapshot) bool:
		return all(e.held, body)
	}
	f := reflect.ValueOf(body)
	for range 10 {
		var args []reflect.Value
		for t := range f.Type().Ins() {
			args = append(args, e.draw(t))
		}
		// Random logs are rarely each other's parts, which most axioms are about.
		if len(args) >= 3 && e.IntN(2) == 0 {
			whole := args[2].Interface().(Log)
			cut := Offset(e.Int64N(int64(whole.End()) + 1))
			args[0], args[1] = reflect.ValueOf(whole.Slice(0, cut)), reflect.ValueOf(whole.Slice(cut, whole.End()))
		}
		if !f.Call(args)[0].Bool() {
			return false
		}
	}
	return true
}

func all[T any](list []T, holds func(T) bool) bool {
	for _, v := range list {
		if !holds(v) {
			return false
		}
	}
	return true
}

// contents returns values without their storage.
func contents(list ...reflect.Value) (plain []any) {
	for _, v := range list {
		switch v := reflect.Indirect(v).Interface().(type) {
		case Log:
			plain = append(plain, records(v))
		case values.Snapshots:
			plain = append(plain, fmt.Sprint(v.All()))
		case func(ID) bool:
		default:
			plain = append(plain, v)
		}
	}
	return plain
}

// call calls a function with copies of what its arguments point to. Without results, it returns the new receiver.
func call(f any, args []reflect.Value) []reflect.Value {
	copies := make([]reflect.Value, len(args))
	for i, a := range args {
		copies[i] = a
		if a.Kind() == reflect.Pointer {
			copies[i] = reflect.New(a.Type().Elem())
			copies[i].Elem().Set(a.Elem())
		}
	}
	if results := reflect.ValueOf(f).Call(copies); len(results) > 0 {
		return results
	}
	return []reflect.Value{copies[0].Elem()}
}

// storedAnew returns arguments in which each log has the same records, but has been appended to an empty large log.
func storedAnew(args []reflect.Value) []reflect.Value {
	args = slices.Clone(args)
	for i, a := range args {
		if l, ok := reflect.Indirect(a).Interface().(Log); ok {
			fresh := values.NewLargeLog()
			fresh.AppendAll(&l)
			args[i] = reflect.ValueOf(&fresh)
			if a.Kind() != reflect.Pointer {
				args[i] = args[i].Elem()
			}
		}
	}
	return args
}

// fitsModel runs f, unless a value outgrows what a model may hold. The checker stops then.
func fitsModel(f func()) {
	defer func() {
		if p := recover(); p != nil && reflect.TypeOf(p) != reflect.TypeOf(values.ModelError("")) {
			panic(p)
		}
	}()
	f()
}

// check evaluates the axioms and each contract once.
func (e *examples) check(t *testing.T) {
	tryExamples = e.forall
	e.prefixes, e.held = e.logs, nil
	fitsModel(func() {
		Axioms(func(name string, holds bool) { require.True(t, holds, "the axiom %s, for %v", name, e.logs) })
	})
	for _, c := range Contracts {
		e.prefixes, e.held = nil, nil
		var args []reflect.Value
		for in := range reflect.TypeOf(c.Of).Ins() {
			args = append(args, e.draw(in))
			e.note(args[len(args)-1])
		}
		if c.Requires == nil || call(c.Requires, args)[0].Bool() {
			fitsModel(func() { e.checkCall(t, c, args) })
		}
	}
}

func (e *examples) checkCall(t *testing.T, c Contract, args []reflect.Value) {
	name := runtime.FuncForPC(reflect.ValueOf(c.Of).Pointer()).Name()
	results := call(c.Of, args)
	e.note(results...)
	if !c.SeesStorage {
		require.Equal(t, contents(results...), contents(call(c.Of, storedAnew(args))...), "%s of %v", name, contents(args...))
	}
	for _, condition := range []any{c.Ensures, c.Details} {
		if condition != nil && !call(condition, append(args, results...))[0].Bool() {
			require.Fail(t, "a contract is false", "%s of %v is %v", name, contents(args...), contents(results...))
		}
	}
	if c.Instead == nil {
		return
	}
	want := contents(results...)
	if _, isComparison := c.Instead.(func(l, other *Log) bool); isComparison { // whose == means this to the prover
		require.Equal(t, want[0], reflect.DeepEqual(contents(args[0]), contents(args[1])), name)
	} else {
		require.Equal(t, want, contents(call(c.Instead, args)...), "%s of %v", name, contents(args...))
	}
}

// branches returns logs that begin alike. Each has up to some runs after the trunk.
func (e *examples) branches(trunk Log, runs int) []Log {
	logs := []Log{trunk, trunk, trunk}
	for i := range logs {
		for range e.IntN(runs + 1) {
			logs[i].Append(e.run(logs[i].LastEpoch() + Epoch(e.IntN(2))))
		}
	}
	return logs
}

// Logs are stored in an array, packed, or in a list whose prefix others share. The contracts hold in each form.
func TestContractsInEachStorage(t *testing.T) {
	forms := map[string]int{}
	for seed := range testlevel.Pick[uint64](150, 1000, 20_000) {
		e := &examples{Rand: rand.New(rand.NewPCG(seed, 0))}
		r, form, runs := kraft.NewReplica(1, 0), "array", e.IntN(values.MaxRuns-2)
		switch seed % 5 {
		case 1, 2:
			form, runs = "packed", values.MaxRuns+e.IntN(5)
		case 3:
			r, form, runs = runner.NewLargeReplica(1, 0), "long", values.MaxRuns+e.IntN(10)
		case 4:
			r, form, runs = runner.NewLargeReplica(1, 0), "shared", 40
		}
		for epoch := range Epoch(runs) {
			r.Log.Append(e.run(1 + epoch))
		}
		e.logs = e.branches(r.Log, 3)
		if form == "shared" {
			g := runner.NewLargeGhost()
			g.Exposed = r.Log
			require.True(t, g.Exposed.Share(&g.Starts, []*Log{&e.logs[0], &e.logs[1]}))
		}
		fitsModel(func() {
			for range 1 + e.IntN(6) {
				e.snapshots = append(e.snapshots, r.Snapshots)
				r.Snapshots.Add(Snapshot{End: Offset(1 + e.IntN(6)), Epoch: Epoch(e.IntN(3)), Unflushed: e.IntN(8) == 0})
			}
		})
		e.check(t)
		forms[form]++
	}
	assert.Len(t, forms, 4)
}
