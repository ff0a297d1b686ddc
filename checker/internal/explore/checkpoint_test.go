package explore

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

func checkpointRelay() Spec[Tuple] {
	sys := &sample.Relay{Processes: 3, CountTwice: true, Conn: true, InFlight: 2, MaxSeq: 1, Budgets: [4]uint8{0, 0, 1, 1}}
	if testing.Short() {
		sys.Budgets[2] = 0
	}
	return Interned(sys)
}

// TestResumeGivesTheSameCounts stops several kinds of runs at a given level, and resumes them with different
// numbers of workers.
func TestResumeGivesTheSameCounts(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	kinds := map[string]Options{
		"fingerprints": {}, "exact": {Exact: true}, "parents on disk": {ParentsOnDisk: true},
		"budget": {Mem: 3 * minBudget[Tuple](t, 8)}, "projected": {Projected: true}, "exact and projected": {Exact: true, Projected: true},
	}
	for name, opt := range kinds {
		t.Run(name, func(t *testing.T) {
			resumed(t, checkpointRelay, opt, []int{8})
		})
	}
	t.Run("up to symmetry", func(t *testing.T) {
		sys := maps.Collect(SymmetricRelays())["mutated"]
		run := func(opt Options) report.Result {
			opt.Symmetry, opt.KeepGoing = true, true
			r, err := Run(Interned(sys), opt)
			require.NoError(t, err)
			return stableResult(r)
		}
		skipSync(t)
		dir := t.TempDir()
		require.Equal(t, "depth", run(Options{Checkpoint: dir, MaxDepth: 4}).LimitedBy)
		require.Equal(t, "depth", run(Options{Checkpoint: dir, Resume: dir, MaxDepth: 7}).LimitedBy)
		assert.Equal(t, run(Options{}), run(Options{Resume: dir}))
	})
	t.Run("plain states, little memory", func(t *testing.T) {
		resumed(t, func() Spec[loopState] { return &loops{size: 100_000, back: 99_990} }, Options{Mem: 3 * minBudget[loopState](t, 3)}, []int{9})
	})
}

func resumed[S comparable](t *testing.T, spec func() Spec[S], opt Options, depths []int) {
	skipSync(t)
	opt.KeepGoing, opt.Workers = true, 2
	want, err := Run(spec(), opt)
	require.NoError(t, err)
	require.NotEmpty(t, want.Violations, "the test needs counterexamples")
	pairs := [][2]int{{1, 3}, {3, 1}}
	if testing.Short() {
		pairs = pairs[:1]
	}
	for _, depth := range depths {
		for _, workers := range pairs {
			first := opt
			first.Workers, first.Checkpoint, first.MaxDepth = workers[0], t.TempDir(), depth
			r, err := Run(spec(), first)
			require.NoError(t, err)
			require.Equal(t, "depth", r.LimitedBy)
			// Resume twice, to test the checkpoints that a resumed run writes.
			second := opt
			second.Workers, second.Checkpoint, second.Resume, second.MaxDepth = workers[1], first.Checkpoint, first.Checkpoint, depth+3
			_, err = Run(spec(), second)
			require.NoError(t, err)
			left, err := os.ReadDir(first.Checkpoint)
			require.NoError(t, err)
			assert.Len(t, left, 3, "one checkpoint, the manifest and the lock")
			second.MaxDepth, second.Workers, second.Checkpoint = 0, workers[0], ""
			model := spec()
			got, err := Run(model, second)
			require.NoError(t, err)
			assert.Equal(t, stableResult(want), stableResult(got), "%v workers, from level %d on", workers, depth)
			for _, v := range got.Violations {
				CheckTrace(t, model, v.Trace)
			}
		}
	}
}

func TestResumeRefusesAnotherSearch(t *testing.T) {
	dir := t.TempDir()
	_, err := Run(NewGrid(sample.Grid{Side: 100}), Options{Checkpoint: dir, MaxDepth: 20})
	require.NoError(t, err)
	for want, run := range map[string]func() error{
		"exact is false there and true here": func() error {
			_, err := Run(NewGrid(sample.Grid{Side: 100}), Options{Resume: dir, Exact: true})
			return err
		},
		"spec is grid there and loops here": func() error { _, err := Run(&loops{size: 10}, Options{Resume: dir}); return err },
		"actions, properties or limits differ": func() error {
			_, err := Run(&editedGrid{grid{sample.Grid{Side: 100}}, func(info *contract.Info) { info.MaxInFlight++ }}, Options{Resume: dir})
			return err
		},
		"variant is  there and KAFKA-1 here": func() error {
			_, err := Run(NewGrid(sample.Grid{Side: 100}), Options{Resume: dir, Variant: "KAFKA-1"})
			return err
		},
		"a checkpoint already exists": func() error {
			_, err := Run(NewGrid(sample.Grid{Side: 100}), Options{Checkpoint: dir})
			return err
		},
		"no such file": func() error {
			_, err := Run(NewGrid(sample.Grid{Side: 100}), Options{Resume: t.TempDir()})
			return err
		},
		"the model has changed": func() error {
			_, err := Run(&rehashedGrid{grid{sample.Grid{Side: 100}}}, Options{Resume: dir})
			return err
		},
	} {
		assert.ErrorContains(t, run(), want)
	}
}

// A property that was not checked in all states gets no verdict, no matter how often the search is resumed. A pass covers it.
func TestResumeWithAddedProperties(t *testing.T) {
	first := contract.Property{Name: "First"}
	second, third := contract.Property{Name: "Second", Added: true}, contract.Property{Name: "Third", Added: true}
	run := func(opt Options, properties ...contract.Property) (checked []string, err error) {
		opt.CheckpointEvery = time.Hour // only at the limit
		res, err := Run(NewGrid(sample.Grid{Side: 100, Properties: properties}), opt)
		if err != nil {
			return nil, err
		}
		for _, p := range res.Properties {
			checked = append(checked, p.Name)
		}
		return checked, nil
	}
	dir := t.TempDir()
	want, err := run(Options{Checkpoint: dir, MaxDepth: 20}, first, second)
	require.NoError(t, err)
	require.Contains(t, want, "Second")
	for _, depth := range []int{30, 40} {
		var notes strings.Builder
		got, err := run(Options{Checkpoint: dir, Resume: dir, MaxDepth: depth, Notes: &notes}, first, second, third)
		require.NoError(t, err)
		assert.Equal(t, want, got)
		assert.Equal(t, "Third is newer than the checkpoint, so a pass will need another search from the start\n", notes.String())
	}
	_, err = run(Options{Resume: dir, Properties: []string{"Third"}}, first, second, third)
	assert.ErrorContains(t, err, "belongs to a different search")

	got, err := run(Options{Checkpoint: dir, Resume: dir}, first, second, third)
	require.NoError(t, err)
	assert.Contains(t, got, "Third")
}

// rehashedGrid is a grid with a different fingerprint function.
type rehashedGrid struct{ grid }

func (b *rehashedGrid) Fingerprint(s *sample.GridState) uint64 {
	return uint64(s.X)<<32 | uint64(s.Y) + 1
}

// skipIfShort skips a test in short mode, which `make race` uses. Other tests cover the same concurrent code.
func skipIfShort(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped in short mode")
	}
}

// TestDamagedCheckpoints damages each file of a checkpoint in several ways.
func TestDamagedCheckpoints(t *testing.T) {
	skipIfShort(t)
	dir := t.TempDir()
	opt := Options{Checkpoint: dir, MaxDepth: 10, Workers: 2, Mem: minBudget[loopState](t, 2)}
	_, err := Run(&loops{size: 100_000}, opt)
	require.NoError(t, err)
	opt.Checkpoint, opt.MaxDepth = "", 0
	opt.Resume = dir
	files, err := filepath.Glob(filepath.Join(dir, "checkpoint-*", "*"))
	require.NoError(t, err)
	runs, err := filepath.Glob(filepath.Join(dir, "checkpoint-*", "run-*"))
	require.NoError(t, err)
	require.NotEmpty(t, runs, "the test needs runs")
	for _, path := range append(files, filepath.Join(dir, manifestName)) {
		good, err := os.ReadFile(path)
		require.NoError(t, err)
		ways := map[string]func() error{
			"missing": func() error { return os.Remove(path) },
			"short":   func() error { return os.WriteFile(path, good[:len(good)-1], 0o644) },
			"long":    func() error { return os.WriteFile(path, append(good[:len(good):len(good)], 0), 0o644) },
		}
		if len(good) > 0 {
			ways["empty"] = func() error { return os.WriteFile(path, nil, 0o644) }
			ways["changed"] = func() error {
				bad := append([]byte(nil), good...)
				bad[len(bad)/2] ^= 4
				return os.WriteFile(path, bad, 0o644)
			}
		} else {
			delete(ways, "short")
		}
		for name, damage := range ways {
			require.NoError(t, damage())
			_, err := Run(&loops{size: 100_000}, opt)
			if assert.Error(t, err, "%s %s", path, name) {
				assert.Contains(t, err.Error(), filepath.Base(path), name)
			}
			require.NoError(t, os.WriteFile(path, good, 0o644))
		}
	}
	_, err = Run(&loops{size: 100_000}, opt)
	require.NoError(t, err, "all files are restored")
	opt.Mem = 0
	_, err = Run(&loops{size: 100_000}, opt)
	require.ErrorContains(t, err, "memory budget")
}

const childDir = "QUORATE_TEST_CHECKPOINT"

// TestKilledRuns repeatedly kills a process at a random moment while it writes checkpoints, and resumes it, until a
// run completes.
func TestKilledRuns(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	spec := func() Spec[loopState] { return &loops{size: 60_000, back: 59_990} }
	opt := Options{Workers: 2, Mem: minBudget[loopState](t, 2), KeepGoing: true}
	if dir := os.Getenv(childDir); dir != "" {
		opt.Checkpoint, opt.Dir = dir, filepath.Dir(dir)
		if _, err := os.Stat(filepath.Join(dir, manifestName)); err == nil {
			opt.Resume = dir
		}
		r, err := Run(spec(), opt)
		require.NoError(t, err)
		c := stableResult(r)
		fmt.Printf("RESULT %+v\n", c)
		return
	}
	want, err := Run(spec(), opt)
	require.NoError(t, err)
	text := fmt.Sprintf("RESULT %+v\n", stableResult(want))
	r := rand.New(rand.NewPCG(1, 1))
	dir := filepath.Join(t.TempDir(), "checkpoint")
	resumed := 0
	for kills := 0; ; kills++ {
		cmd := exec.Command(os.Args[0], "-test.run=^TestKilledRuns$")
		cmd.Env = append(os.Environ(), childDir+"="+dir)
		var printed bytes.Buffer
		cmd.Stdout, cmd.Stderr = &printed, &printed
		before := lastCheckpoint(dir)
		require.NoError(t, cmd.Start())
		ended := make(chan error, 1)
		go func() { ended <- cmd.Wait() }()
		if kills < 12 {
			// Every second run first gets to write a checkpoint, however slow the machine is.
			for kills%2 == 1 && len(ended) == 0 && lastCheckpoint(dir) == before {
				time.Sleep(2 * time.Millisecond)
			}
			time.Sleep(time.Duration(r.IntN(40)) * time.Millisecond)
			_ = cmd.Process.Kill() // it may have ended
		}
		err := <-ended
		out := printed.Bytes()
		if err == nil {
			require.Contains(t, string(out), text)
			break
		}
		require.Contains(t, err.Error(), "killed", "%s", out)
		if _, err := os.Stat(filepath.Join(dir, manifestName)); err == nil {
			resumed++
			_, err := readManifest(dir)
			require.NoError(t, err)
		}
	}
	t.Logf("killed runs that left a checkpoint: %d", resumed)
}

// lastCheckpoint returns the number of the checkpoint in dir, or 0.
func lastCheckpoint(dir string) int {
	m, err := parseManifest(dir, manifestName)
	if err != nil {
		return 0
	}
	return m.Number
}

// TestCanceledRunReportsCheckpoint cancels a run in the middle of a level. The run either finishes the level
// quickly and writes a checkpoint, or reports its previous checkpoint.
func TestCanceledRunReportsCheckpoint(t *testing.T) { synctest.Test(t, testCanceledRun) }

func testCanceledRun(t *testing.T) {
	skipSync(t)
	spec := &loops{size: 30_000, back: 29_990}
	want, err := Run(spec, Options{KeepGoing: true})
	require.NoError(t, err)
	for _, noGracePeriod := range []bool{false, true} {
		ctx, cancel := context.WithCancel(t.Context())
		opt := Options{Context: ctx, Checkpoint: t.TempDir(), CheckpointEvery: time.Hour, KeepGoing: true, Workers: 1, noGracePeriod: noGracePeriod}
		if noGracePeriod {
			opt.CheckpointEvery = 0
		}
		r, err := Run(&sabotaged{loops: spec, at: 9000, sabotage: func() bool {
			cancel()
			synctest.Wait() // stop runs in a separate goroutine
			return true
		}}, opt)
		require.NoError(t, err)
		require.Equal(t, "canceled", r.LimitedBy)
		require.Equal(t, noGracePeriod, r.Partial)
		require.NotNil(t, r.Checkpoint)
		assert.Equal(t, opt.Checkpoint, r.Checkpoint.Dir)
		assert.Equal(t, r.Depth-partialLevels(r), r.Checkpoint.Depth)
		var text strings.Builder
		require.NoError(t, r.WriteText(&text))
		assert.Contains(t, text.String(), fmt.Sprintf("resume %s to continue from depth %d, with %s states\n", opt.Checkpoint, r.Checkpoint.Depth, report.Thousands(r.Checkpoint.Distinct)))
		got, err := Run(spec, Options{Resume: opt.Checkpoint, KeepGoing: true})
		require.NoError(t, err)
		assert.Equal(t, stableResult(want), stableResult(got))
		assert.Nil(t, got.Checkpoint)
	}
}

// partialLevels returns the number of incomplete levels at the end of a run.
func partialLevels(r *report.Result) int {
	if r.Partial {
		return 1
	}
	return 0
}

// A run that has reached its limit does not exceed the limit when it is resumed.
func TestLimitsOfResumedRuns(t *testing.T) {
	skipSync(t)
	opt := Options{Checkpoint: t.TempDir(), MaxDepth: 20}
	want, err := Run(NewGrid(sample.Grid{Side: 100}), opt)
	require.NoError(t, err)
	require.Equal(t, 20, want.Checkpoint.Depth)
	opt.Resume = opt.Checkpoint
	got, err := Run(NewGrid(sample.Grid{Side: 100}), opt)
	require.NoError(t, err)
	assert.Equal(t, stableResult(want), stableResult(got))
}
