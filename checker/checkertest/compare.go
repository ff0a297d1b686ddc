// Package checkertest has the tests that every System should pass.
package checkertest

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/report"
)

// CompareEngines explores a System with the plain engine, and with the interned engine on 1, 2 and 8 workers. It
// requires identical counts of states, steps, actions and bounds, and identical depths, verdicts and counterexample
// lengths. This catches encoding bugs, aliasing bugs, and steps that are not local.
//
// It returns the result of the plain engine.
func CompareEngines[R, M, G comparable](t testing.TB, sys func() checker.System[R, M, G], opt checker.Options) *checker.Result {
	t.Helper()
	opt.Projected = true
	opt.Workers = 1
	want, err := checker.Run(checker.Flat(sys()), opt)
	require.NoError(t, err)
	for _, workers := range []int{1, 2, 8} {
		opt.Workers = workers
		got, err := checker.Run(checker.Interned(sys()), opt)
		require.NoError(t, err)
		assert.Equal(t, comparableResult(want), comparableResult(got), "interned, %d workers, against plain structs", workers)
	}
	return want
}

// comparableResult returns a result without the fields that may differ between engines.
func comparableResult(r *checker.Result) checker.Result {
	c := *r
	c.Seconds, c.TableBytes, c.Memory, c.Workers, c.Witness = 0, 0, report.Memory{}, 0, nil
	c.Symmetry, c.Unreduced = 0, 0 // the plain engine does not count these
	c.StuckTrace = make([]report.TraceStep, len(r.StuckTrace))
	c.Violations = nil
	for _, v := range r.Violations {
		v.Trace = make([]report.TraceStep, len(v.Trace))
		c.Violations = append(c.Violations, v)
	}
	return c
}
