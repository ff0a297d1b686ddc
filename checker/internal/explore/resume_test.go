package explore

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// maxProbeDistance returns the largest distance of any key from its home slot.
func maxProbeDistance(slots []uint64) (distance int) {
	for i, key := range slots {
		if key != 0 {
			d := i - store.Home(key, len(slots))
			if d < 0 {
				d += len(slots)
			}
			distance = max(distance, d)
		}
	}
	return distance
}

// observedReader calls look before each read.
type observedReader struct {
	r    *bytes.Reader
	look func()
}

func (w observedReader) Read(b []byte) (int, error) {
	w.look()
	return w.r.Read(b)
}

// TestRestoredKeysSpreadOut restores ascending keys into a table that is too small for them. The keys must not pile
// up at the start of the table, where each insertion would probe past all earlier keys.
func TestRestoredKeysSpreadOut(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	keys := make([]uint64, 50_000)
	for i := range keys {
		keys[i] = r.Uint64() | 1
	}
	slices.Sort(keys)
	var b bytes.Buffer
	require.NoError(t, binary.Write(&b, binary.LittleEndian, keys))
	for _, handles := range []int{1, 8} {
		table := store.NewTable(store.MinSlots)
		for range handles {
			table.Handle()
		}
		in := bufio.NewReaderSize(observedReader{bytes.NewReader(b.Bytes()), func() {
			require.Less(t, maxProbeDistance(table.Slots), 1000)
		}}, 1<<12)
		require.NoError(t, table.Restore(in, uint64(len(keys))))
		require.Equal(t, keys, keysOf(table))
		h := table.Handles[0]
		for n := range uint64(100_000) { // the table must continue to grow as if the keys had been inserted normally
			table.Insert(h, []uint64{n*store.Spread + 1})
		}
		assert.LessOrEqual(t, int64(len(keysOf(table))), store.Capacity(len(table.Slots)))
		table.Free()
	}
	for n, want := range map[uint64]string{49_999: "exceeds the recorded number of keys", 50_001: "1 keys are missing"} {
		table := store.NewTable(store.MinSlots)
		table.Handle()
		require.ErrorContains(t, table.Restore(bufio.NewReader(bytes.NewReader(b.Bytes())), n), want)
		table.Free()
	}
}

// TestResumeWithLittleMemory resumes with tables that are too small for the checkpoint's keys. It uses checkpoints
// that were written both with and without a memory budget.
func TestResumeWithLittleMemory(t *testing.T) {
	skipSync(t)
	spec := func() Spec[loopState] { return &loops{size: 60_000, back: 59_990} }
	least := minBudget[loopState](t, 2)
	want, err := Run(spec(), Options{KeepGoing: true, Workers: 2})
	require.NoError(t, err)
	for _, before := range []uint64{0, least} {
		for _, after := range []uint64{0, least} {
			if before != 0 && after == 0 {
				continue // states on disk cannot be resumed without a memory budget
			}
			t.Run(fmt.Sprintf("%d then %d bytes", before, after), func(t *testing.T) {
				dir := t.TempDir()
				_, err := Run(spec(), Options{KeepGoing: true, Workers: 2, Mem: before, Checkpoint: dir, MaxDepth: 10})
				require.NoError(t, err)
				m, err := readManifest(dir)
				require.NoError(t, err)
				require.Greater(t, int64(m.Distinct), 3*store.Capacity(store.MinSlots), "the test needs more keys than fit")
				got, err := Run(spec(), Options{KeepGoing: true, Workers: 2, Mem: after, Resume: dir, tableBits: 12})
				require.NoError(t, err)
				assert.Equal(t, stableResult(want), stableResult(got))
			})
		}
	}
}

// With a memory budget, the keys of a checkpoint go directly to disk and never enter the tables.
func TestKeysGoToDiskOnResume(t *testing.T) {
	dir := t.TempDir()
	spec := &loops{size: 60_000}
	_, err := Run(spec, Options{Checkpoint: dir, MaxDepth: 10})
	require.NoError(t, err)
	s, err := newSearch(Erase(spec), Options{Resume: dir, Mem: minBudget[loopState](t, 1), Workers: 1}, nil)
	require.NoError(t, err)
	defer s.free()
	require.NoError(t, s.useDisk())
	_, err = s.resume()
	require.NoError(t, err)
	m, err := readManifest(dir)
	require.NoError(t, err)
	assert.Equal(t, m.Distinct, s.disk.runs.Len())
	assert.Empty(t, keysOf(s.seen))
	assert.Zero(t, s.seen.Claimed.Load())
}

// crash makes the file operations of a checkpoint fail after the first n, until repair is called. steps records the
// operations that succeeded.
func crash(n int) (steps *[]string, repair func()) {
	was := durable
	steps = new([]string)
	step := func(what, path string) error {
		if len(*steps) >= n {
			return errCrash
		}
		*steps = append(*steps, what+" "+filepath.Base(path))
		return nil
	}
	durable.sync = func(f *os.File) error {
		st, err := f.Stat()
		if err != nil {
			return err
		}
		what := "sync"
		if st.IsDir() {
			what = "sync directory"
		}
		return step(what, f.Name()) // skip the real sync, which is slow and matters only on power loss
	}
	durable.rename = func(from, to string) error {
		if err := step("rename", to); err != nil {
			return err
		}
		return was.rename(from, to)
	}
	durable.remove = func(path string) error {
		if err := step("remove", path); err != nil {
			return err
		}
		return was.remove(path)
	}
	return steps, func() { durable = was }
}

// skipSync disables the syncing of checkpoints, which would take most of a test's time.
func skipSync(t *testing.T) {
	was := durable
	t.Cleanup(func() { durable = was })
	durable.sync = func(*os.File) error { return nil }
}

var errCrash = errors.New("crash")

// TestCheckpointsAreDurableInOrder makes a second checkpoint fail at each of its steps. Afterwards there must
// always be a complete checkpoint from which a run can resume.
func TestCheckpointsAreDurableInOrder(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	skipIfShort(t)
	skipSync(t)
	spec := func() Spec[loopState] { return &loops{size: 30_000, back: 29_990} }
	opt := Options{Workers: 1, KeepGoing: true, Mem: minBudget[loopState](t, 1)}
	want, err := Run(spec(), opt)
	require.NoError(t, err)
	stride := 1
	if testing.Short() {
		stride = 9
	}
	for n := 0; ; n += stride {
		dir := t.TempDir()
		first := opt
		first.Checkpoint, first.MaxDepth = dir, 8
		_, err := Run(spec(), first)
		require.NoError(t, err)
		second := first
		second.Resume, second.MaxDepth = dir, 10
		var notes strings.Builder
		second.Notes = &notes
		steps, repair := crash(n)
		_, err = Run(spec(), second)
		repair()
		require.NoError(t, err, "a search continues after a failed checkpoint")
		m, e := readManifest(dir)
		require.NoError(t, e, "after %q", *steps)
		resumeOpt := opt
		resumeOpt.Resume, resumeOpt.Checkpoint = dir, dir
		got, e := Run(spec(), resumeOpt)
		require.NoError(t, e, "after %q", *steps)
		require.Equal(t, stableResult(want), stableResult(got), "after %q", *steps)
		left, e := os.ReadDir(dir)
		require.NoError(t, e)
		assert.Len(t, left, 3, "the next checkpoint removes the leftovers of the crash: %v", left)
		if notes.Len() == 0 {
			inOrder(t, *steps, m)
			break
		}
		require.Regexp(t, `^the checkpoint at depth \d+ failed, but the search continues; the last checkpoint is at depth \d+: crash`, notes.String())
		require.Less(t, n, 100)
	}
}

// inOrder checks that the manifest is renamed into place after all its files are synced, and before any file is
// removed.
func inOrder(t *testing.T, steps []string, m *manifest) {
	from := slices.Index(steps, "rename "+manifestName)
	require.GreaterOrEqual(t, from, 0)
	before, after := steps[:from], steps[from+1:]
	for _, want := range []string{"sync frontier", "sync keys", "sync parents-0", "sync " + manifestName + ".new"} {
		assert.Contains(t, before, want)
	}
	assert.Equal(t, "sync "+manifestName+".new", before[len(before)-1])
	assert.True(t, strings.HasPrefix(before[len(before)-2], "sync directory checkpoint-"), "%q", before)
	require.True(t, strings.HasPrefix(after[0], "sync directory "), "%q", after)
	assert.True(t, strings.HasPrefix(after[1], "remove checkpoint-"), "%q", after)
	assert.NotEmpty(t, m.Files)
}

// constants is a grid whose Info lists a constant.
type constants struct {
	grid
	value int
}

func (c *constants) Info() *contract.Info {
	info := *c.grid.Info()
	info.Constants = []contract.Constant{{Name: "Side", Value: fmt.Sprint(c.value, ", square")}, {Name: "Same", Value: "yes"}}
	return &info
}

func TestResumeRefusesOtherConstants(t *testing.T) {
	dir := t.TempDir()
	_, err := Run(&constants{grid{sample.Grid{Side: 100}}, 1}, Options{Checkpoint: dir, MaxDepth: 20})
	require.NoError(t, err)
	_, err = Run(&constants{grid{sample.Grid{Side: 100}}, 2}, Options{Resume: dir})
	require.ErrorContains(t, err, `the constants have ["Side: 1"] there and ["Side: 2"] here: resume it with`)
	_, err = Run(&constants{grid{sample.Grid{Side: 100}}, 1}, Options{Resume: dir})
	require.NoError(t, err)
}

// Two runs must not share a checkpoint directory, since each would remove the other's checkpoints.
func TestCheckpointDirectoryIsLocked(t *testing.T) {
	skipIfShort(t)
	if !store.Locks {
		return
	}
	skipSync(t)
	dir := t.TempDir()
	claimed := &search{opt: Options{Checkpoint: dir}}
	require.NoError(t, claimed.claimCheckpoints())
	opt := Options{Checkpoint: dir, CheckpointEvery: 1}
	_, err := Run(Spec[sample.GridState](NewGrid(sample.Grid{Side: 40})), opt)
	require.EqualError(t, err, dir+": the checkpoint directory is in use by another run")
	require.NoError(t, claimed.claim.Close())
	_, err = Run(Spec[sample.GridState](NewGrid(sample.Grid{Side: 40})), opt)
	require.NoError(t, err)
}
