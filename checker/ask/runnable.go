package ask

import (
	"context"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/checker/simulate"
)

// Runnable is a specification with its state type erased, so that commands can list and explore any specification.
type Runnable interface {
	Info() *contract.Info
	Run(opt explore.Options) (*report.Result, error)
	Find(question string, opt explore.Options) (*report.Result, error)
	Why(action, at string, opt explore.Options) (*WhyResult, error)
	WhyStep(action string, step int, opt explore.Options) (*WhyResult, error)
	Graph(limit int) (*StateGraph, error)
	Replay(ctx context.Context, f *report.ITF, limit int) (*Replayed, error)
	Simulate(opt simulate.Options) (*simulate.Result, error)
	Witnesses(names []string, opt explore.Options) (*report.Result, error)
}

// Erase returns spec as a Runnable.
func Erase[S any](spec explore.Spec[S]) Runnable { return erased[S]{spec: spec} }

type erased[S any] struct {
	spec    explore.Spec[S]
	without *func(contract.ActionID) map[string]Runnable // see WithDroppedGuards
}

func (e erased[S]) Info() *contract.Info                            { return e.spec.Info() }
func (e erased[S]) Run(opt explore.Options) (*report.Result, error) { return explore.Run(e.spec, opt) }
func (e erased[S]) Find(predicate string, opt explore.Options) (*report.Result, error) {
	return Find(e.spec, predicate, opt)
}
func (e erased[S]) Why(action, at string, opt explore.Options) (*WhyResult, error) {
	return e.why(action, at, opt)
}
func (e erased[S]) WhyStep(action string, step int, opt explore.Options) (*WhyResult, error) {
	return e.whyStep(action, step, opt)
}
func (e erased[S]) Graph(limit int) (*StateGraph, error) { return Graph(e.spec, limit) }

func (e erased[S]) Replay(ctx context.Context, f *report.ITF, limit int) (*Replayed, error) {
	return Replay(ctx, e.spec, f, limit)
}
func (e erased[S]) Simulate(opt simulate.Options) (*simulate.Result, error) {
	return simulate.Run(e.spec, opt)
}

func (e erased[S]) Witnesses(names []string, opt explore.Options) (*report.Result, error) {
	return explore.Witnesses(e.spec, names, opt)
}
