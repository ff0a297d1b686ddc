package recovery

// A scan of a log folds adjacent batches into one entry of up to foldBytes, so that its memory does not grow with their
// number. These tests check the saving, and that folding changes no result.
//
// They write logs from scripts, which the function write in fixture_test.go reads. The constants below name their words.

import (
	"fmt"
	"math/rand/v2"
	"path"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
)

const (
	firstEpoch      = " e1"               // a leader begins epoch 1
	formatted       = firstEpoch + " v20" // and writes metadata.version 20
	noOp            = " n"                // a batch with one record that changes nothing
	newSegment      = " |"
	commitAll       = " !"
	takeSnapshot    = " s"
	snapshotAndTrim = " S" // a snapshot, at which the log then starts
)

func newEpoch(epoch int) string { return fmt.Sprint(" e", epoch) }

func newTopic(name string) string { return " +" + name }

// withFoldBytes calls f with another limit of an entry. 0 lists each batch.
func withFoldBytes[T any](limit int32, f func() T) T {
	defer func(former int32) { foldBytes = former }(foldBytes)
	foldBytes = limit
	return f()
}

func noOps(count int) string { return strings.Repeat(noOp, count) }

func TestEntriesDoNotFollowTheNumberOfBatches(t *testing.T) {
	const batches = 20_000
	// All three logs begin with the same records. n1 and n3 then diverge, and n2 has those records in two segments.
	rest := noOps(batches/2-2) + takeSnapshot + noOps(batches/2)
	common := formatted + noOps(2) + rest
	d := cluster(t,
		common+newTopic("a")+noOps(batches),
		formatted+noOps(2)+newSegment+rest,
		common+newTopic("b")+noOps(batches),
	)
	// A part that a repair has cut off is one more copy.
	segment := path.Join("n1", metadata.LogDir, segmentName(0))
	content, err := fs.ReadFile(d, segment)
	require.NoError(t, err)
	require.NoError(t, fs.WriteFile(d, segment+".run-1.damaged", content))

	c, err := readCopies(d, log.Config{}, "n1", "n2", "n3")
	require.NoError(t, err)
	defer c.close()
	require.Len(t, c.replicas[0].cutOff, 1)
	// Each snapshot and each fork unfolds up to two entries, whatever the length of the log.
	perEntry := int(foldBytes) / log.HeaderSize
	for _, r := range append(c.replicas, c.replicas[0].cutOff...) {
		require.Len(t, r.runs, 1)
		require.GreaterOrEqual(t, lastOf(r.runs[0]).end, int64(batches))
		require.Less(t, len(r.runs[0]), 5*perEntry)
	}
	require.EqualValues(t, batches+2, c.replicas[0].history.shared(c.replicas[2].history))
}

// allocated returns the bytes that f allocates, which bound the memory that it holds.
func allocated(f func()) int64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int64(after.TotalAlloc - before.TotalAlloc)
}

// Two logs have the same size, and one has a hundred times as many batches.
func TestMemoryDoesNotFollowTheNumberOfBatches(t *testing.T) {
	const batches = 100_000
	measure := func(count, batchBytes int) (backup, recovery int64) {
		dir, out := t.TempDir(), t.TempDir() // files in memory would count too
		write(t, fs.OS{}, dir, 1, firstEpoch)
		l, _, err := log.Open(fs.OS{}, path.Join(dir, metadata.LogDir), log.Config{})
		require.NoError(t, err)
		for range count {
			_, err := l.AppendData(1, [][]byte{make([]byte, batchBytes-70)}, 0)
			require.NoError(t, err)
		}
		require.NoError(t, l.Close())
		cfg := node.Config{ID: 1, Dir: dir, FS: fs.OS{}, Voters: voters(1)}
		backup = allocated(func() { _, err = Backup(cfg, out) })
		require.NoError(t, err)
		recovery = allocated(func() { _, err = Apply(cfg, Options{From: []string{out}, Voters: voters(1), AcceptLoss: true}) })
		require.NoError(t, err)
		return backup, recovery
	}
	backupOfFew, recoveryOfFew := measure(batches/100, 8000)
	backupOfMany, recoveryOfMany := measure(batches, 80)
	t.Logf("bytes for a backup: %d and %d; for a recovery: %d and %d", backupOfFew, backupOfMany, recoveryOfFew, recoveryOfMany)
	const perBatch = 20 // less than an entry of the log's index
	require.Less(t, backupOfMany-backupOfFew, int64(perBatch*batches))
	require.Less(t, recoveryOfMany-recoveryOfFew, int64(perBatch*batches))
}

func TestScanReadsABatchAboveItsBuffer(t *testing.T) {
	d := cluster(t, firstEpoch+noOp)
	l, _, err := log.Open(d, path.Join("n1", metadata.LogDir), log.Config{})
	require.NoError(t, err)
	for _, size := range []int{2 * scanBytes, 1, 3 * scanBytes} {
		_, err := l.AppendData(1, [][]byte{make([]byte, size)}, 0)
		require.NoError(t, err)
	}
	require.NoError(t, l.Close())
	c, err := verify(d, "n1")
	require.NoError(t, err)
	require.EqualValues(t, 5, c.End)
}

func TestDamagedNodeServesBatchesOfAFoldedEntry(t *testing.T) {
	d := cluster(t, firstEpoch+noOps(2000))
	serve := func() []byte {
		r, err := readReplica(d, "n1", log.Config{})
		require.NoError(t, err)
		defer r.close()
		served, err := damagedSource{own: r}.Batches(t.Context(), 1900)
		require.NoError(t, err)
		return served
	}
	require.NotEmpty(t, serve())
	require.Equal(t, withFoldBytes(0, serve), serve())
}

// drawScripts returns three copies of a log, which may lag, diverge in the same or a later epoch, and have their own snapshots.
func drawScripts(r *rand.Rand) (scripts []string) {
	epoch, topics := 1, 0
	draw := func(count int) (words []string) {
		for range count {
			switch r.IntN(30) {
			case 0:
				epoch++
				words = append(words, newEpoch(epoch))
			case 1, 2:
				topics++
				words = append(words, newTopic(fmt.Sprint("t", topics)))
			case 3:
				words = append(words, newSegment)
			default:
				words = append(words, noOp)
			}
		}
		return words
	}
	common := draw(80)
	for range 3 {
		script := formatted
		own := append([]string(nil), common[:20+r.IntN(61)]...)
		if r.IntN(2) == 0 {
			own = append(own, draw(r.IntN(40))...)
		}
		for _, word := range own {
			script += word
			if mark := r.IntN(70); mark < 3 && word != newSegment {
				script += commitAll + []string{"", takeSnapshot, snapshotAndTrim}[mark]
			}
		}
		scripts = append(scripts, script)
	}
	return scripts
}

// damageSegments flips a bit in some segments.
func damageSegments(t *testing.T, r *rand.Rand, d *fs.Double) {
	for _, dir := range []string{"n1", "n2", "n3"} {
		names, err := d.List(path.Join(dir, metadata.LogDir))
		require.NoError(t, err)
		for _, name := range names {
			name = path.Join(dir, metadata.LogDir, name)
			content, err := fs.ReadFile(d, name)
			require.NoError(t, err)
			if path.Ext(name) == ".log" && len(content) > 0 && r.IntN(4) == 0 {
				require.NoError(t, d.Flip(name, r.Int64N(int64(len(content))), 1))
			}
		}
	}
}

// A scan that lists each batch is the oracle.
func TestFoldingChangesNoRecovery(t *testing.T) {
	actions := map[Action]int{}
	for seed := range uint64(300) {
		recoverCopies := func() []any {
			r := rand.New(rand.NewPCG(seed, 0))
			d := cluster(t, drawScripts(r)...)
			damageSegments(t, r, d)
			survey, surveyErr := newSurvey(d, []string{"n1", "n2", "n3"}, nil)
			require.NoError(t, surveyErr)
			cfg, o := node.Config{ID: 1, Dir: "n1", FS: d, Voters: voters(1, 2, 3)}, Options{From: []string{"n2", "n3"}, AcceptLoss: true}
			if r.IntN(2) == 0 {
				cfg.Voters, o.Voters = voters(1), voters(1)
			}
			plan, err := Apply(cfg, o)
			if err == nil {
				actions[plan.Action]++
			}
			files := map[string]string{}
			names, _ := d.List(path.Join("n1", metadata.LogDir))
			for _, name := range names {
				content, _ := fs.ReadFile(d, path.Join("n1", metadata.LogDir, name))
				if isLogFile(name) {
					files[name] = string(content)
				}
			}
			return []any{survey.Rewind, survey.Source, plan, fmt.Sprint(err), files}
		}
		want := withFoldBytes(0, recoverCopies)
		require.Equal(t, want, withFoldBytes(400, recoverCopies), "seed %d", seed)
		require.Equal(t, want, recoverCopies(), "seed %d", seed)
	}
	require.Greater(t, min(actions[Repair], actions[Rebuild]), 30, "%v", actions)
}
