package explore

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// rank implements Cluster with goroutines and channels.
type rank struct {
	id    int
	links [][]chan []byte // indexed by receiver and sender
	left  int             // the number of exchanges until the rank dies, or negative for never
}

func (r *rank) Rank() int { return r.id }
func (r *rank) Size() int { return len(r.links) }

func (r *rank) Exchange(send [][]byte) (received [][]byte, err error) {
	if r.left == 0 {
		return nil, errors.New("killed")
	}
	r.left--
	for to, b := range send {
		r.links[to][r.id] <- slices.Clone(b)
	}
	for _, link := range r.links[r.id] {
		b, open := <-link
		if !open {
			r.left = 0
			return nil, errors.New("a rank has ended")
		}
		received = append(received, b)
	}
	return received, nil
}

// RunRanks runs a search on n ranks. The last rank dies after the given number of exchanges, unless that number is
// negative.
func RunRanks(n, exchanges int, run func(Options) (*report.Result, error), opt Options) ([]*report.Result, []error) {
	links, results, errs := make([][]chan []byte, n), make([]*report.Result, n), make([]error, n)
	for i := range n * n {
		links[i/n] = append(links[i/n], make(chan []byte, 2))
	}
	var wg sync.WaitGroup
	for id := range n {
		r, opt := &rank{id, links, -1}, opt
		if opt.Cluster, opt.roundBytes = r, 1<<10; id == n-1 {
			r.left = exchanges
		}
		wg.Go(func() {
			results[id], errs[id] = run(opt)
			for to := range links {
				close(links[to][id])
			}
		})
	}
	wg.Wait()
	return results, errs
}

// RequireSameSearch compares the parts of two results that do not depend on how the search was run.
func RequireSameSearch(t *testing.T, want, got *report.Result) {
	t.Helper()
	summary := func(r *report.Result) []any {
		all := []any{r.Status, r.LimitedBy, r.Distinct, r.Generated, r.Levels, r.Actions, r.Bounds, r.Stuck, r.Stopped, r.Properties, len(r.StuckTrace), r.Projected}
		for _, v := range r.Violations {
			all = append(all, v.Property, len(v.Trace))
		}
		return all
	}
	require.Equal(t, summary(want), summary(got))
}

func TestRanksAgreeWithOneProcess(t *testing.T) {
	grid := func(opt Options) (*report.Result, error) { return Run(NewGrid(sample.Grid{Side: 40}), opt) }
	relay := func(opt Options) (*report.Result, error) {
		return Run(Interned(&sample.Relay{Processes: 2, CountTwice: true, InFlight: 2, MaxSeq: 2, Budgets: [4]uint8{0, 1, 0, 1}}), opt)
	}
	for _, run := range []func(Options) (*report.Result, error){grid, relay} {
		for i, opt := range []Options{{}, {KeepGoing: true}, {MaxDepth: 4}, {Exact: true}, {Mem: 2 << 20, Dir: t.TempDir()}, {FingerprintBits: 64}} {
			opt.Workers = 2
			want, err := run(opt)
			require.NoError(t, err)
			results, errs := RunRanks([]int{3, 4, 1}[i%3], -1, run, opt)
			require.NoError(t, errors.Join(errs...))
			for _, r := range results {
				RequireSameSearch(t, want, r)
			}
		}
	}
}

// The test kills a rank at each of several consecutive exchanges, including the exchange between preparing and
// committing a checkpoint. A run with the same options must then resume.
func TestRanksResumeAfterDeath(t *testing.T) {
	defer func(was func(*os.File) error) { durable.sync = was }(durable.sync)
	durable.sync = func(*os.File) error { return nil }
	run := func(opt Options) (*report.Result, error) {
		return Run(Interned(&sample.Relay{Processes: 2, CountTwice: true, InFlight: 2, MaxSeq: 1, Budgets: [4]uint8{0, 1, 0, 0}}), opt)
	}
	want, err := run(Options{KeepGoing: true})
	require.NoError(t, err)
	var opt Options
	for exchanges := 20; exchanges < 27; exchanges++ {
		opt = Options{Workers: 1, KeepGoing: true, Checkpoint: t.TempDir(), tableBits: 12}
		_, errs := RunRanks(2, exchanges, run, opt)
		require.ErrorContains(t, errs[1], "killed")
		results, errs := RunRanks(2, -1, run, opt)
		require.NoError(t, errors.Join(errs...))
		RequireSameSearch(t, want, results[0])
	}

	manifest := filepath.Join(rankDir(opt.Checkpoint, 1), manifestName)
	require.NoError(t, os.Rename(manifest, manifest+".new"), "as if killed before the commit")
	results, errs := RunRanks(2, -1, run, opt)
	require.NoError(t, errors.Join(errs...))
	RequireSameSearch(t, want, results[1])

	_, errs = RunRanks(3, -1, run, opt)
	require.ErrorContains(t, errs[0], "checkpoint of 2 ranks, and this search has 3")
	_, err = run(Options{Resume: opt.Checkpoint})
	require.ErrorContains(t, err, "resume it with mpiexec")
	require.NoError(t, os.Remove(manifest))
	_, errs = RunRanks(2, -1, run, opt)
	require.ErrorContains(t, errs[0], "rank-1 lacks checkpoint")
}

// corrected is a grid whose rules count as corrected.
type corrected struct{ grid }

func (c *corrected) Info() *contract.Info {
	info := *c.grid.Info()
	info.Correction = "other rules"
	return &info
}

// Fewer ranks replace a checkpoint from before a correction. The parts that the other ranks have left must not make a later
// run replace the new checkpoint too.
func TestRanksReplaceOnlyAnUncorrectedCheckpoint(t *testing.T) {
	skipSync(t)
	g := grid{sample.Grid{Side: 40}}
	before := func(opt Options) (*report.Result, error) { return Run(&g, opt) }
	after := func(opt Options) (*report.Result, error) { return Run(&corrected{g}, opt) }
	opt := Options{Workers: 1, Checkpoint: t.TempDir(), MaxDepth: 9}
	_, errs := RunRanks(3, -1, before, opt)
	require.NoError(t, errors.Join(errs...))

	opt.MaxDepth = 5
	results, errs := RunRanks(2, -1, after, opt)
	require.NoError(t, errors.Join(errs...))
	require.Equal(t, 5, results[0].Depth, "the stored search was deeper")

	opt.MaxDepth = 3
	_, errs = RunRanks(3, -1, after, opt)
	require.ErrorContains(t, errs[0], "checkpoint of 2 ranks, and this search has 3")
	results, errs = RunRanks(2, -1, after, opt)
	require.NoError(t, errors.Join(errs...))
	require.Equal(t, 5, results[0].Depth, "the new checkpoint is resumed")
}

// faulty panics in one state, in Next or in Check.
type faulty struct {
	Spec[sample.GridState]
	at      sample.GridState
	inCheck bool
}

func (f faulty) Next(s *sample.GridState, out *Sink[sample.GridState]) {
	if *s == f.at && !f.inCheck {
		panic("boom")
	}
	f.Spec.Next(s, out)
}

func (f faulty) Check(s *sample.GridState) (violated, reached contract.Props) {
	if *s == f.at && f.inCheck {
		panic("boom")
	}
	return 0, 0
}

func TestEveryRankReportsPanicWithItsPath(t *testing.T) {
	grid := NewGrid(sample.Grid{Side: 10})
	var at *sample.GridState
	for range 4 {
		at = store.As[sample.GridState](Successors(Erase(grid), store.StateOf(at))[0].State)
	}
	for _, inCheck := range []bool{false, true} {
		_, errs := RunRanks(3, -1, func(opt Options) (*report.Result, error) { return Run(faulty{grid, *at, inCheck}, opt) }, Options{})
		for _, err := range errs {
			require.ErrorContains(t, err, "boom")
			require.ErrorContains(t, err, "after 3 steps")
		}
	}
}

func TestRanksMustRunTheSameSearch(t *testing.T) {
	_, errs := RunRanks(2, -1, func(opt Options) (*report.Result, error) {
		opt.KeepGoing = opt.Cluster.Rank() == 1
		return Run(NewGrid(sample.Grid{Side: 10}), opt)
	}, Options{})
	require.ErrorContains(t, errs[0], "rank 1 runs a different search")
}
