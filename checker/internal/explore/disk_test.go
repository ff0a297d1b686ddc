package explore

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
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

// loops is a graph in which most steps lead to states that were visited long ago. Its states are the numbers below
// size, each with several successors. It is large enough to exceed the smallest memory budget several times.
type loops struct{ size, back uint64 }

type loopState struct{ N uint64 }

func (l *loops) Info() *contract.Info {
	return &contract.Info{Name: "loops", Actions: []string{"Ahead", "Back"}, Properties: []contract.Property{{Name: "Small", Kind: contract.Invariant}}}
}

func (l *loops) Init(out *Sink[loopState]) {
	*out.Slot() = loopState{1}
	out.Commit(-1, contract.Instance{}, 0, 0)
}

func (l *loops) Next(s *loopState, out *Sink[loopState]) {
	for a := range uint64(4) {
		n := 4*s.N + a
		if n >= l.size {
			n = store.Mix(s.N, store.HashK1+a) % l.size
		}
		*out.Slot() = loopState{n}
		out.Commit(-1, contract.Instance{Action: contract.ActionID(a & 1), Args: uint32(a)}, 0, 0)
	}
}

func (l *loops) Check(s *loopState) (violated, reached contract.Props) {
	if s.N == l.back {
		return 1, 0
	}
	return 0, 0
}

func (l *loops) Describe(s *loopState) []contract.Field { return nil }

// stableResult returns a result without the fields that may differ between runs.
func stableResult(r *report.Result) report.Result {
	c := *r
	c.Seconds, c.TableBytes, c.Memory, c.Workers, c.Witness = 0, 0, report.Memory{}, 0, nil
	c.Violations = nil
	for _, v := range r.Violations {
		c.Violations = append(c.Violations, report.Violation{Property: v.Property, Kind: v.Kind, Trace: make([]report.TraceStep, len(v.Trace))})
	}
	return c
}

// minBudget returns the smallest memory budget that a search accepts.
func minBudget[S any](t *testing.T, workers int) uint64 {
	c := store.TypeOf[S]().Codec()
	low, high := uint64(0), uint64(1<<30)
	for low+1 < high {
		mid := (low + high) / 2
		if _, err := store.NewBudget(mid, workers, chunkRoom(c.MaxSize())); err != nil {
			low = mid
		} else {
			high = mid
		}
	}
	require.Less(t, high, uint64(8<<20))
	return high
}

// TestDiskGivesTheSameCounts explores with memory budgets that are far too small to hold all states.
func TestDiskGivesTheSameCounts(t *testing.T) {
	t.Run("loops", func(t *testing.T) {
		sameCounts(t, func() Spec[loopState] { return &loops{size: 120_000} })
	})
	t.Run("relay", func(t *testing.T) {
		lost := uint8(1)
		if testing.Short() {
			lost = 0
		}
		sameCounts(t, func() Spec[Tuple] {
			return Interned(&sample.Relay{Processes: 3, Conn: true, InFlight: 2, MaxSeq: 1, Budgets: [4]uint8{0, 0, lost, 1}})
		})
	})
}

func sameCounts[S comparable](t *testing.T, spec func() Spec[S]) {
	want, err := Run(spec(), Options{Workers: 2, KeepGoing: true})
	require.NoError(t, err)
	several := []int{1, 2, 8}
	if testing.Short() {
		several = []int{2}
	}
	for _, workers := range several {
		least := minBudget[S](t, workers)
		_, err := Run(spec(), Options{Workers: workers, Mem: least - 1})
		require.ErrorContains(t, err, "too small")
		budgets := []uint64{3 * least, 1 << 30}
		if workers == 1 {
			budgets = append(budgets, least)
		}
		for _, mem := range budgets {
			dir := t.TempDir()
			model := spec()
			got, err := Run(model, Options{Workers: workers, KeepGoing: true, Mem: mem, Dir: dir})
			require.NoError(t, err)
			assert.Equal(t, stableResult(want), stableResult(got), "%d workers, %d bytes", workers, mem)
			assert.LessOrEqual(t, got.Memory.Total()-got.Memory.Parents, mem+mem/4)
			if mem == least {
				t.Logf("%d workers, %d bytes of %d: %+v", workers, mem, want.Memory.Total(), got.Memory)
				assert.Greater(t, got.Memory.Disk, want.Distinct, "the search must spill to disk")
			}
			for _, v := range got.Violations {
				CheckTrace(t, model, v.Trace)
			}
			left, err := os.ReadDir(dir)
			require.NoError(t, err)
			assert.Empty(t, left, "files are removed at the end")
		}
	}
}

// TestDiskFailures injects a failure into each file. The run must end with an error that names the file.
func TestDiskFailures(t *testing.T) {
	spec := &loops{size: 400_000, back: 399_999}
	mem := minBudget[loopState](t, 2)
	for _, name := range []string{"parents-0", "parents-1", "frontier-0-a", "frontier-1-b"} {
		t.Run("full disk/"+name, func(t *testing.T) {
			open := func(path string) (*os.File, error) {
				if filepath.Base(path) == name {
					path = "/dev/full"
				}
				return os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
			}
			var err error
			synctest.Test(t, func(t *testing.T) {
				_, err = Run[loopState](evenlyPaced{spec}, Options{Workers: 2, KeepGoing: true, Mem: mem, Dir: t.TempDir(), openFile: open})
			})
			require.ErrorIs(t, err, syscall.ENOSPC)
			assert.ErrorContains(t, err, "/dev/full")
			var e *ModelError
			assert.False(t, errors.As(err, &e), "it is not the model's fault")
		})
	}
	for name, damage := range map[string]func(f *os.File) error{
		"short": func(f *os.File) error { return f.Truncate(10) },
		"damaged": func(f *os.File) error {
			st, err := f.Stat()
			if err == nil {
				_, err = f.WriteAt(bytes.Repeat([]byte("damage"), int(st.Size()/6)), 0)
			}
			return err
		},
	} {
		for prefix, at := range map[string]uint64{"frontier-": 1 << 16, "parents-": 130_000} {
			t.Run(name+"/"+prefix, func(t *testing.T) {
				dir := t.TempDir()
				done := false
				sabotage := &sabotaged{loops: spec, at: at, sabotage: func() bool {
					files, err := filepath.Glob(filepath.Join(dir, "*", prefix+"*"))
					require.NoError(t, err)
					require.NotEmpty(t, files)
					for _, path := range files {
						f, err := os.OpenFile(path, os.O_RDWR, 0)
						require.NoError(t, err)
						if st, _ := f.Stat(); st.Size() > 200 {
							require.NoError(t, damage(f))
							done = true
						}
						f.Close()
					}
					return done
				}}
				// With one worker, the counterexample is sure to need the damaged part.
				_, err := Run[loopState](sabotage, Options{Workers: 1, Mem: mem, Dir: dir})
				require.True(t, done, "the test must damage a file")
				require.ErrorContains(t, err, "/"+prefix)
			})
		}
	}
	_, err := Run(spec, Options{Mem: 1 << 30, Dir: filepath.Join(t.TempDir(), "none")})
	require.ErrorContains(t, err, "/none")
	_, err = Run(spec, Options{Mem: 1 << 30, Exact: true})
	require.ErrorContains(t, err, "exact")
}

// evenlyPaced takes virtual time to expand states. All workers then advance at the same pace, however they are scheduled, so
// each gets enough work to write to its files.
type evenlyPaced struct{ *loops }

func (p evenlyPaced) Next(s *loopState, out *Sink[loopState]) {
	if s.N%256 == 0 {
		time.Sleep(time.Microsecond)
	}
	p.loops.Next(s, out)
}

// sabotaged calls sabotage while states numbered at or higher are expanded, until sabotage succeeds.
type sabotaged struct {
	*loops
	at       uint64
	sabotage func() (done bool)
	mu       sync.Mutex
	done     bool
}

func (h *sabotaged) Next(s *loopState, out *Sink[loopState]) {
	if s.N >= h.at && s.N%1000 == 0 {
		h.mu.Lock()
		h.done = h.done || h.sabotage()
		h.mu.Unlock()
	}
	h.loops.Next(s, out)
}

func TestKeysOfATableAscend(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, high := range []uint64{0, 1<<63 - 1, 0xffffff << 40} { // with the last value, clusters wrap around
		table := store.NewTable(store.MinSlots)
		for range store.MaxCapacity(store.MinSlots) {
			table.Add(r.Uint64() | high | 1)
		}
		got := slices.Collect(ascending(table.Slots))
		require.Equal(t, keysOf(table), got)
		for key := range ascending(table.Slots) { // the iterator must support an early break
			require.Equal(t, got[0], key)
			break
		}
		table.Free()
	}
}

func TestParentsOnDisk(t *testing.T) {
	for _, workers := range []int{1, 2} {
		spec := &loops{size: 200_000, back: 199_999}
		r, err := Run(spec, Options{Workers: workers, ParentsOnDisk: true, Dir: t.TempDir()})
		require.NoError(t, err)
		require.Len(t, r.Violations, 1)
		CheckTrace(t, spec, r.Violations[0].Trace)
		assert.NotZero(t, r.Memory.Disk)
	}
}
