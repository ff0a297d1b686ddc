package explore

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// grid adapts a [sample.Grid] to the Spec interface.
type grid struct{ sample.Grid }

func (g *grid) Init(out *Sink[sample.GridState])                      { g.Begin(out) }
func (g *grid) Next(s *sample.GridState, out *Sink[sample.GridState]) { g.Steps(s, out) }

func NewGrid(g sample.Grid) *grid { return &grid{g} }

func TestCountsOfAGrid(t *testing.T) {
	for _, workers := range []int{1, 2, 8} {
		r, err := Run(NewGrid(sample.Grid{Side: 300}), Options{Workers: workers, tableBits: 12})
		require.NoError(t, err)
		assert.Equal(t, report.Holds, r.Status)
		assert.EqualValues(t, 301*301, r.Distinct)
		assert.EqualValues(t, 2*300*301, r.Generated)
		assert.Equal(t, 601, r.Depth)
		assert.EqualValues(t, 301, r.Widest)
		assert.EqualValues(t, 1, r.Initial)
		assert.Equal(t, []report.ActionCount{{Name: "Right", Fired: 300 * 301, Within: 0}, {Name: "Up", Fired: 300 * 301, Within: 0}}, r.Actions)
		assert.EqualValues(t, 1, r.Stuck, "the far corner")
		assert.Len(t, r.StuckTrace, 601)
		assert.Zero(t, r.Stopped)
		assert.Equal(t, "reached", r.Properties[2].Verdict)
	}
}

func TestStuckDiffersFromBounded(t *testing.T) {
	r, err := Run(NewGrid(sample.Grid{Side: 20, Bound: 10}), Options{})
	require.NoError(t, err)
	assert.EqualValues(t, 11*11, r.Distinct)
	assert.Zero(t, r.Stuck)
	assert.Nil(t, r.StuckTrace)
	assert.EqualValues(t, 1, r.Stopped)
	assert.Equal(t, []report.BoundCount{{Name: "edge", Kind: "bound", States: 21}}, r.Bounds)
	assert.Equal(t, []string{"Corner"}, r.Never())
}

// TestViolationEndsAfterItsLevel also violates a property that restates a guard. That violation must be reported,
// but must not end the run.
func TestViolationEndsAfterItsLevel(t *testing.T) {
	for _, workers := range []int{1, 2, 8} {
		r, err := Run(NewGrid(sample.Grid{Side: 50, Wall: 5}), Options{Workers: workers})
		require.NoError(t, err)
		assert.Equal(t, report.Violated, r.Status)
		assert.Equal(t, 1, r.Status.ExitCode())
		assert.True(t, r.Caught())
		assert.Equal(t, 11, r.Depth, "levels up to that of (5,5)")
		assert.EqualValues(t, 11*12/2, r.Distinct)
		require.Len(t, r.Violations, 2)
		v := r.Violations[0]
		assert.Equal(t, "NotOnWall", v.Property)
		require.Len(t, v.Trace, 11)
		assert.Equal(t, sample.GridState{X: 5, Y: 5}, v.Trace[10].State)
		CheckTrace(t, NewGrid(sample.Grid{Side: 50, Wall: 5}), v.Trace)
		v = r.Violations[1]
		assert.Equal(t, "Straight", v.Property)
		assert.Equal(t, "Up", v.Restates)
		require.Len(t, v.Trace, 4)
		assert.Equal(t, sample.GridState{X: 2, Y: 1}, v.Trace[3].State)
	}
}

// If many states of one level violate a property, the same state is reported for any number of workers.
func TestLeastViolatingStateIsReported(t *testing.T) {
	var want any
	side := uint32(2000)
	if testing.Short() {
		side = 500
	}
	for _, workers := range []int{1, 2, 8} {
		r, err := Run(NewGrid(sample.Grid{Side: side, Diagonal: side * 3 / 4}), Options{Workers: workers})
		require.NoError(t, err)
		got := last(r.Violations[0].Trace).State
		if want == nil {
			want = got
		}
		assert.Equal(t, want, got)
	}
}

// CheckTrace verifies that each step of a counterexample is a step of the specification.
func CheckTrace[S comparable](t *testing.T, spec Spec[S], trace []report.TraceStep) {
	t.Helper()
	spec.Init(NewSink[S](func(c Successor) {
		if *store.As[S](c.State) == trace[0].State.(S) {
			trace[0].Step = "found"
		}
	}))
	require.Equal(t, "found", trace[0].Step, "the first state is not initial")
	for n := 1; n < len(trace); n++ {
		from, to := trace[n-1].State.(S), trace[n].State.(S)
		found := false
		spec.Next(&from, NewSink[S](func(c Successor) {
			found = found || *store.As[S](c.State) == to && c.Instance == trace[n].Instance && c.Process == trace[n].Process
		}))
		require.True(t, found, "step %d is not one of the specification", n)
	}
}

func TestRestatedGuardIsNotACatch(t *testing.T) {
	r, err := Run(NewGrid(sample.Grid{Side: 9, Wall: 5}), Options{Properties: []string{"Straight", "Corner"}})
	require.NoError(t, err)
	assert.Equal(t, report.Violated, r.Status)
	assert.False(t, r.Caught())
	assert.EqualValues(t, 100, r.Distinct, "the run goes on to the end")
	assert.Len(t, r.Properties, 2)
}

func TestKeepGoing(t *testing.T) {
	r, err := Run(NewGrid(sample.Grid{Side: 50, Wall: 5}), Options{KeepGoing: true})
	require.NoError(t, err)
	assert.Equal(t, report.Violated, r.Status)
	assert.EqualValues(t, 51*51, r.Distinct)
	assert.Len(t, r.Violations[0].Trace, 11)
}

func TestLimits(t *testing.T) {
	r, err := Run(NewGrid(sample.Grid{Side: 1000}), Options{MaxDepth: 10})
	require.NoError(t, err)
	assert.Equal(t, report.Limit, r.Status)
	assert.Equal(t, "depth", r.LimitedBy)
	assert.Equal(t, 3, r.Status.ExitCode())
	assert.EqualValues(t, 55, r.Distinct)
	assert.Equal(t, "open", r.Properties[0].Verdict)

	r, err = Run(NewGrid(sample.Grid{Side: 1000}), Options{MaxDistinct: 1000})
	require.NoError(t, err)
	assert.Equal(t, report.Limit, r.Status)
	assert.Equal(t, "states", r.LimitedBy)
	assert.False(t, r.Partial)
	assert.EqualValues(t, 1035, r.Distinct, "the first full level beyond 1000")

	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	r, err = Run(NewGrid(sample.Grid{Side: 1000}), Options{Context: ctx})
	require.NoError(t, err)
	assert.Equal(t, report.Limit, r.Status)
	assert.Equal(t, "canceled", r.LimitedBy)
}

func TestModelErrors(t *testing.T) {
	for _, workers := range []int{1, 8} {
		_, err := Run(NewGrid(sample.Grid{Side: 1000, PanicAt: 400}), Options{Workers: workers})
		var e *ModelError
		require.ErrorAs(t, err, &e)
		assert.Equal(t, "off the paper", e.Cause)
		assert.Contains(t, e.Stack, "grid")
	}
	_, err := Run(Interned(&sample.Relay{Processes: 2, InFlight: 2, MaxSeq: 2, Panics: true}), Options{Workers: 2, KeepGoing: true})
	assert.ErrorContains(t, err, "the model does not fit")

	_, err = Run(NewGrid(sample.Grid{Side: 1}), Options{Properties: []string{"NotOnWal"}})
	assert.ErrorContains(t, err, `"NotOnWall"`, "the error lists the names that exist")
	_, err = Run(NewGrid(sample.Grid{Properties: slices.Repeat([]contract.Property{{}}, 128)}), Options{})
	assert.ErrorContains(t, err, "the limit is 128")
	_, err = Run(NewGrid(sample.Grid{Side: 1}), Options{Projected: true})
	assert.ErrorContains(t, err, "budgets")
}

func TestCheckPlain(t *testing.T) {
	assert.ErrorContains(t, CheckPlain(store.TypeOf[struct {
		A uint8
		B uint64
	}]()), "padding before field B")
	assert.ErrorContains(t, CheckPlain(store.TypeOf[struct {
		A uint64
		B uint8
	}]()), "padding at the end")
	assert.ErrorContains(t, CheckPlain(store.TypeOf[struct {
		A [7]uint8
		_ struct{}
	}]()), "padding at the end")
	assert.ErrorContains(t, CheckPlain(store.TypeOf[[3]uint8]()), "size 3 is not a multiple of 8: add the field _ [5]uint8")
	assert.ErrorContains(t, CheckPlain(store.TypeOf[struct {
		A uint8
		B []int
	}]()), "field B: type []int")
	assert.ErrorContains(t, CheckPlain(store.TypeOf[struct{ P *int }]()), "cannot be compared by its bytes: use integers, bool, and arrays and structs of them")
	assert.ErrorContains(t, CheckPlain(store.TypeOf[struct{ S string }]()), "cannot be compared by its bytes: use integers, bool, and arrays and structs of them")
	assert.NoError(t, CheckPlain(store.TypeOf[Tuple]()))
	assert.NoError(t, CheckPlain(store.TypeOf[sample.GridState]()))
}

// slowGrid takes a millisecond for each state.
type slowGrid struct{ Spec[sample.GridState] }

func (g slowGrid) Next(s *sample.GridState, out *Sink[sample.GridState]) {
	time.Sleep(time.Millisecond)
	g.Spec.Next(s, out)
}

func TestProgress(t *testing.T) {
	var b bytes.Buffer
	synctest.Test(t, func(t *testing.T) {
		_, err := Run(slowGrid{NewGrid(sample.Grid{Side: 50})}, Options{Progress: &b, Workers: 1, ProgressEvery: 500 * time.Millisecond})
		require.NoError(t, err)
	})
	line, _, _ := strings.Cut(b.String(), "\n")
	assert.Regexp(t, `^grid: level \d+ of [\d.]+( k)? states, [\d.]+( k| M)? distinct, [\d.]+( k| M)? generated, [\d.]+( k| M)?/s(, [\d.]+ [MG]iB of memory)?, \d+ s(, about .* left)?$`, line)
}
