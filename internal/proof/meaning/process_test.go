package meaning

import (
	"math/rand/v2"
	"reflect"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	composedsystem "github.com/quorate/quorate/spec/composed/system"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
)

// processExamples adds the values that [ProcessContracts] mention, and traces the origins of views.
type processExamples struct {
	examples
	origins map[any]origin
	part    origin // of the last slice of records
}

func (e *processExamples) trace(view any) origin {
	if _, ok := view.([]clusterid.Record); ok {
		return e.part
	}
	return e.origins[view]
}

func (e *processExamples) record() kraft.Run {
	samples := composedsystem.SampleRecords()
	run := samples[e.IntN(len(samples))]
	run.Count, run.Epoch, run.Origin = int64(1+e.IntN(2)), Epoch(1+e.IntN(15)), ID(1+e.IntN(5)/4)
	return run
}

func (e *processExamples) draw(t reflect.Type) reflect.Value {
	v, l := reflect.New(t).Elem(), e.log()
	whole, cut := origin{true, l, 0, l.End()}, func() Offset { return Offset(e.IntN(int(l.End()) + 1)) }
	switch p := v.Addr().Interface().(type) {
	case *bootstrap.Log:
		*p = composed.ControllerLog(&l)
		e.origins[*p] = whole
	case *clusterid.Log:
		*p = composed.NodeLog(&l)
		e.origins[*p] = whole
	case *[]clusterid.Record:
		e.part = origin{true, l, cut(), cut()}
		*p = new(composed.NodeLog(&l)).Records(uint8(e.part.from), uint8(e.part.to))
	case *bootstrap.Image:
		*p = effectOf(upTo(l, cut())).image
	case *clusterid.Image:
		*p = effectOf(upTo(l, cut())).ids
	case *bootstrap.Record:
		*p, _ = composed.Views(e.record())
	case *clusterid.Record:
		_, *p = composed.Views(e.record())
	case *kraft.Run:
		*p = e.record()
	case *composed.Contents:
		*p = composed.Contents{End: uint8(e.IntN(4)), ID: clusterid.ID(e.IntN(3))}
	case *held:
		for i := range p {
			p[i] = e.draw(reflect.TypeOf(p[i])).Interface().(composed.Contents)
		}
	case *int:
		*p = e.IntN(10)
	case *module.Drop:
		*p = module.Drop{Action: uint8(e.IntN(3)), Guard: module.Guard(e.IntN(3))}
	default:
		switch t.Kind() {
		case reflect.Uint8:
			v.SetUint(e.Uint64N([]uint64{3, 8, 20, 256}[e.IntN(4)]))
		case reflect.Pointer:
			v.Set(e.draw(t.Elem()).Addr())
		default:
			return e.examples.draw(t)
		}
	}
	return v
}

// checkCall evaluates a contract for some arguments. It reports whether the function has returned.
func (e *processExamples) checkCall(t *testing.T, c Contract) bool {
	e.prefixes, e.held = nil, nil
	var args, results []reflect.Value
	for in := range reflect.TypeOf(c.Of).Ins() {
		args = append(args, e.draw(in))
	}
	func() {
		defer func() { _ = recover() }() // beyond a limit
		results = call(c.Of, args)
	}()
	if results == nil || c.Requires != nil && !call(c.Requires, args)[0].Bool() {
		return false
	}
	e.note(append(args, results...)...)
	switch result := results[0].Interface().(type) {
	case bootstrap.Log, clusterid.Log:
		if l, ok := args[0].Interface().(*Log); ok {
			e.origins[result] = origin{true, *l, 0, l.End()}
		}
	case []clusterid.Record:
		e.part = origin{true, e.origins[args[0].Elem().Interface()].log, Offset(args[1].Uint()), Offset(args[2].Uint())}
	}
	name := runtime.FuncForPC(reflect.ValueOf(c.Of).Pointer()).Name()
	if c.Instead != nil {
		require.Equal(t, contents(results...), contents(call(c.Instead, args)...), "%s of %v", name, contents(args...))
	}
	for _, condition := range []any{c.Ensures, c.Details} {
		if condition != nil && !call(condition, append(args, results...))[0].Bool() {
			require.Fail(t, "a contract is false", "%s of %v is %v", name, contents(args...), contents(results...))
		}
	}
	return true
}

func TestProcessContracts(t *testing.T) {
	returned := make([]int, len(ProcessContracts))
	for seed := range testlevel.Pick[uint64](500, 5_000, 100_000) {
		e := &processExamples{Rand: rand.New(rand.NewPCG(seed, 0)), origins: map[any]origin{}}
		tryExamples, traceOrigin = e.forall, e.trace
		var r Replica
		for range e.IntN(7) {
			r.Log.Append(e.record())
		}
		for range 1 + e.IntN(3) {
			e.snapshots = append(e.snapshots, r.Snapshots)
			r.Snapshots.Add(Snapshot{End: Offset(1 + e.IntN(3)), Epoch: 1})
		}
		e.logs = []Log{r.Log}
		e.note(reflect.ValueOf(r.Log))

		holds := func(name string, holds bool) { require.True(t, holds, "%s, for %v", name, r.Log.Runs()) }
		Replays(holds)
		Definitions(holds)
		Induction(holds, Replay{effectOf(e.log()), e.record()})
		for i, c := range ProcessContracts {
			if c.Ensures == nil && c.Details == nil && c.Instead == nil || e.checkCall(t, c) {
				returned[i]++
			}
		}
	}
	assert.NotContains(t, returned, 0)
}

// A processSpy evaluates the scope on each step that the checker gets of a model.
type processSpy struct {
	*composedsystem.System
	ctx    composed.Ctx
	broken map[string]bool
}

type processSteps = contract.Steps[Process, composed.Msg]

func (s *processSpy) Local(p *Process, b contract.Budget, out *processSteps) {
	first := len(out.List)
	s.System.Local(p, b, out)
	s.see(p, &composed.Msg{}, out.List[first:])
}

func (s *processSpy) Deliver(p *Process, m *composed.Msg, out *processSteps) {
	first := len(out.List)
	s.System.Deliver(p, m, out)
	s.see(p, m, out.List[first:])
}

func (s *processSpy) assume(name string, holds bool) {
	if !holds {
		s.broken[name] = true
	}
}

func (s *processSpy) see(p *Process, m *composed.Msg, steps []contract.Step[Process, composed.Msg]) {
	for i := range steps {
		var args composed.Args
		action := composed.Action(steps[i].Instance.Action)
		if action < composed.Replay {
			_, args.Args = runner.StepOf(steps[i].Instance)
		}
		s.assume(action.String(), ExcludedOfProcess(action) == "")
		ProcessScope(s.assume, &s.ctx, action, p, m, &args)
	}
}

func TestStepsOfProcessesAreInScope(t *testing.T) {
	checked := 0
	for i := range composedsystem.Models {
		m := &composedsystem.Models[i]
		hasOneCluster := !m.OtherCluster && !m.Earlier && !m.SharesID && !m.ForeignLog
		if !m.Bootstraps || !m.ClusterID || !hasOneCluster || m.Deep && !testlevel.AtLeast(testlevel.Release) {
			continue
		}
		checked++
		s := &processSpy{System: composedsystem.NewSystem(m, composed.CleanRules()), broken: map[string]bool{}}
		s.ctx = s.Context()
		s.Init(func(all []Process, _ []composed.Msg, _ kraft.Ghost) {
			for _, p := range all {
				_, begun := ProcessBegins(func(string, bool) {}, &s.ctx, &p)
				assert.Equal(t, p.Controller, begun.Controller, m.Name)
				assert.Equal(t, p.Node, begun.Node, m.Name)
			}
		})
		limit := testlevel.Pick[uint64](1_000, 5_000, 1_000_000)
		_, err := module.Interned(s).Run(checker.Options{Workers: 1, MaxDistinct: limit, KeepGoing: true, SkipValidation: true})
		require.NoError(t, err, m.Name)
		assert.Empty(t, s.broken, m.Name)
	}
	assert.Greater(t, checked, 2)
}
