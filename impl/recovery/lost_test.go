package recovery

import (
	"errors"
	"fmt"
	"os"
	"path"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// In these tests, node 1 has acknowledged wholeLog, and node 2 lags.
const (
	laggingLog = "e1 v21 +a1 +b2 +c3"
	wholeLog   = laggingLog + " +d4 | e2 +e5"
	allTopics  = "a1b2c3d4e5"
	logOfNode1 = "n1/" + metadata.LogDir
)

func stoppedBesideLaggard(t *testing.T) *fs.Double {
	d := cluster(t, wholeLog, laggingLog)
	markStopped(t, d)
	return d
}

// markCrashed records that node 1 has run again, and has not stopped in an orderly way.
func markCrashed(t testing.TB, d *fs.Double) {
	state, err := smallfile.ReadState(d, "n1")
	require.NoError(t, err)
	state.Stopped = nil
	state.Incarnation++
	require.NoError(t, fs.WriteFile(d, "n1/"+lastrun.IncarnationFile, smallfile.Number(int64(state.Incarnation))))
	require.NoError(t, fs.WriteFile(d, "n1/"+smallfile.StateFile, state.Encode()))
}

func mustCut(t testing.TB, d *fs.Double) {
	repaired, err := repairAtOnce(d)
	require.NoError(t, err)
	require.True(t, repaired)
	require.NotZero(t, mustStart(t, configOf(d, 1, 1, 2, 3)).disk.Floor)
}

// requireRecoverable checks that a repair by hand, with the directory of node 2, gives node 1 all its records.
func requireRecoverable(t *testing.T, d *fs.Double) {
	t.Helper()
	cfg := configOf(d, 1, 1, 2, 3)
	_, err := Apply(cfg, Options{From: []string{"n2"}})
	require.NoError(t, err)
	found := mustStart(t, cfg)
	require.Equal(t, allTopics, found.topics)
	require.Zero(t, found.disk.Floor)
}

// flakyFS fails one of the operations that read, after it has let some pass.
type flakyFS struct {
	fs.FS
	passes int
}

func (f *flakyFS) fault(op, name string) error {
	f.passes--
	if f.passes != -1 {
		return nil
	}
	return &os.PathError{Op: op, Path: name, Err: syscall.EIO}
}

func (f *flakyFS) List(dir string) ([]string, error) {
	if err := f.fault("open", dir); err != nil {
		return nil, err
	}
	return f.FS.List(dir)
}

func (f *flakyFS) Open(name string) (fs.File, error) {
	if err := f.fault("open", name); err != nil {
		return nil, err
	}
	file, err := f.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return flakyFile{file, f, name}, nil
}

type flakyFile struct {
	fs.File
	fsys *flakyFS
	name string
}

func (f flakyFile) ReadAt(b []byte, at int64) (int, error) {
	if err := f.fsys.fault("read", f.name); err != nil {
		return 0, err
	}
	return f.File.ReadAt(b, at)
}

// failEachRead runs an operation once for each of its reads, which fails. If the operation reports that, it is repeated.
func failEachRead(t *testing.T, before *fs.Double, operation func(fs.FS) error, check func(*fs.Double)) {
	passes := 0
	defer func() { t.Logf("ended at read %d", passes) }()
	for ; ; passes++ {
		d := before.Clone()
		flaky := &flakyFS{d, passes}
		if operation(flaky) != nil {
			require.NoError(t, operation(d))
		}
		check(d)
		if flaky.passes >= 0 {
			return
		}
	}
}

func TestEachFailedReadOfARepair(t *testing.T) {
	d := stoppedBesideLaggard(t)
	want := mustStart(t, configOf(d, 1, 1, 2, 3)).disk
	flipRecord("b2")(t, d)
	repair := func(fsys fs.FS) error {
		_, err := repairAtOnce(fsys)
		return err
	}
	failEachRead(t, d, repair, func(d *fs.Double) {
		require.NoError(t, repair(d)) // as the next start does
		found := mustStart(t, configOf(d, 1, 1, 2, 3)).disk
		require.Equal(t, want.Election, found.Election)
		require.True(t, found.Floor.Reaches(core.Position{End: want.LogEnd, Epoch: 2}), "the floor is %v", found.Floor)
		alone := configOf(d, 1, 1)
		_, err := Apply(alone, Options{From: []string{"n2"}, Voters: voters(1)})
		require.NoError(t, err)
		require.Equal(t, allTopics, mustStart(t, alone).topics)
	})
}

// withUnknownEnd returns a disk on which node 1 has crashed, and has lost its only segment and its recovery point.
func withUnknownEnd(t *testing.T, otherLog string) *fs.Double {
	d := cluster(t, laggingLog+" +d4", otherLog)
	markStopped(t, d)
	markCrashed(t, d)
	require.NoError(t, d.Remove(firstSegmentOfNode1))
	require.NoError(t, d.Remove(path.Join(logOfNode1, log.PointFile)))
	return d
}

func TestRepairByHandStoresAFloor(t *testing.T) {
	repair := func(fsys fs.FS) error {
		cfg := configOf(nil, 1, 1, 2, 3)
		cfg.FS = fsys
		_, err := Apply(cfg, Options{From: []string{"n2"}})
		return err
	}
	failEachRead(t, withUnknownEnd(t, laggingLog), repair, func(d *fs.Double) {
		for range 2 { // a second repair keeps it
			found := mustStart(t, configOf(d, 1, 1, 2, 3)).disk
			require.Equal(t, core.Position{End: core.Beyond, Epoch: 1}, found.Floor)
			require.EqualValues(t, 2, found.Election.Voted.ID)
			require.True(t, fs.Exists(d, path.Join(logOfNode1, smallfile.StateFile)), "an earlier release must not start")
			require.NoError(t, repair(d))
		}
		require.False(t, fs.Exists(d, "n1/"+original+"2"+stray), "a repetition changes nothing")
	})
}

// The node has stopped after it had fetched its records again, and before it could drop its floor.
func TestLogThatReachesItsFloorTakesNoRecords(t *testing.T) {
	d, cfg := cluster(t, laggingLog, laggingLog+" +d4"), quorumstate.Config{Voters: []int32{1, 2, 3}}
	withFloor := quorumstate.Election{Epoch: 1, Leader: -1, Voted: 2, Floor: quorumstate.Floor{End: 5, Epoch: 1}}
	markStopped(t, d)
	require.NoError(t, quorumstate.New(d, path.Join(logOfNode1, quorumstate.FileName), cfg).Save(withFloor))
	plan, err := Apply(configOf(d, 1, 1, 2, 3), Options{From: []string{"n2"}})
	require.NoError(t, err)
	require.Equal(t, Repair, plan.Action)
	require.Equal(t, "a1b2c3", mustStart(t, configOf(d, 1, 1, 2, 3)).topics)
}

func TestCopyOfALaterEpochNeedsNoFloor(t *testing.T) {
	requireRecoverable(t, withUnknownEnd(t, wholeLog))
}

func TestUnknownEndWithoutAFloorIsALoss(t *testing.T) {
	check := func(t *testing.T, d *fs.Double, static ...core.ReplicaID) {
		cfg, options := configOf(d, 1, static...), Options{From: []string{"n2"}}
		plan, err := Apply(cfg, options)
		require.ErrorIs(t, err, ErrLoss)
		require.Contains(t, plan.String(), "any records of n1 from offset 5 on")
		options.AcceptLoss = true
		_, err = Apply(cfg, options)
		require.NoError(t, err)
		found := mustStart(t, cfg)
		require.Equal(t, "a1b2c3", found.topics)
		require.Zero(t, found.disk.Floor)
	}
	t.Run("only voter", func(t *testing.T) { check(t, withUnknownEnd(t, laggingLog), 1) })
	t.Run("earlier release", func(t *testing.T) {
		d := withUnknownEnd(t, laggingLog)
		require.NoError(t, d.Remove("n1/"+smallfile.StateFile))
		check(t, d, 1, 2, 3)
	})
	t.Run("only an index shows the last segment", func(t *testing.T) {
		d := cluster(t, laggingLog, laggingLog)
		require.NoError(t, d.Remove(path.Join(logOfNode1, log.PointFile)))
		require.NoError(t, d.Remove(path.Join(logOfNode1, quorumstate.FileName)))
		require.NoError(t, fs.WriteFile(d, path.Join(logOfNode1, "00000000000000000005.index"), nil))
		check(t, d, 1)
	})
	t.Run("Kafka", func(t *testing.T) {
		d := cluster(t, laggingLog+" +d4", laggingLog, laggingLog+" +d4")
		require.NoError(t, d.Remove(path.Join(logOfNode1, log.PointFile)))
		flipRecord("d4")(t, d)
		plan, err := Apply(configOf(d.Clone(), 1, 1, 2, 3), Options{From: []string{"n3"}})
		require.NoError(t, err, "this copy replaces every damaged byte")
		require.Equal(t, Repair, plan.Action)
		check(t, d, 1, 2, 3)
	})
}

func TestStateOutlastsTheLogDirectory(t *testing.T) {
	d := cluster(t, wholeLog, wholeLog, laggingLog)
	markStopped(t, d)
	cfg := configOf(d, 1, 1, 2, 3)
	want := mustStart(t, cfg).disk.Election
	require.NoError(t, fs.RemoveAll(d, logOfNode1))

	_, err := Apply(cfg, Options{From: []string{"n3"}})
	require.ErrorContains(t, err, "no copy covers them all")
	_, err = Apply(configOf(d, 3, 3), Options{From: []string{"n1"}, Voters: voters(3)})
	require.ErrorIs(t, err, ErrLoss, "as a source, it shows what a rebuild lacks")
	requireRecoverable(t, d)
	require.Equal(t, want, mustStart(t, cfg).disk.Election)
}

// Wherever the damage is, a recovery saves as much after the cut as before.
func TestCutKeepsWhatARecoveryCanSave(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	testlevel.Require(t, testlevel.Merge)
	intact := stoppedBesideLaggard(t)
	saved := func(d *fs.Double) string {
		cfg := configOf(d.Clone(), 1, 1)
		plan, err := Apply(cfg, Options{From: []string{"n2"}, Voters: voters(1), AcceptLoss: true})
		require.NoError(t, err)
		return fmt.Sprint(mustStart(t, cfg).topics, ", announces a loss: ", len(plan.Losses) > 0)
	}
	content, err := fs.ReadFile(intact, firstSegmentOfNode1)
	require.NoError(t, err)
	for at := range content {
		d := intact.Clone()
		require.NoError(t, d.Flip(firstSegmentOfNode1, int64(at), 1))
		before := saved(d)
		_, err := repairAtOnce(d)
		require.NoError(t, err)
		require.Equal(t, before, saved(d), "byte %d", at)
	}
}

func TestRecoveryAfterCuts(t *testing.T) {
	for name, after := range map[string]func(*testing.T, *fs.Double){
		"one cut": func(*testing.T, *fs.Double) {},
		"an earlier place is cut too": func(t *testing.T, d *fs.Double) {
			flipRecord("a1")(t, d)
			mustCut(t, d)
		},
		"the same place is refilled and cut again": func(t *testing.T, d *fs.Double) {
			refilled := files(t, d, "n2/"+metadata.LogDir)[segmentName(0)]
			require.NoError(t, fs.WriteFile(d, firstSegmentOfNode1, []byte(refilled)))
			markCrashed(t, d)
			flipRecord("b2")(t, d)
			mustCut(t, d)
		},
		"an earlier release has named the files": func(t *testing.T, d *fs.Double) {
			names, err := d.List(logOfNode1)
			require.NoError(t, err)
			for _, f := range asideFiles(names) {
				former := asideFile{original: f.original, from: f.from, offset: -1}.name()
				require.Regexp(t, `^\d{20}\.log(\.from-\d+)?\.damaged$`, former)
				require.NoError(t, d.Rename(path.Join(logOfNode1, f.name()), path.Join(logOfNode1, former)))
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := stoppedBesideLaggard(t)
			flipRecord("b2")(t, d)
			mustCut(t, d)
			after(t, d)
			requireRecoverable(t, d)
		})
	}
}

// A machine that cannot load a snapshot makes the repair set that aside, although it is intact.
func TestRecoveryUsesASnapshotThatWasSetAside(t *testing.T) {
	d := cluster(t, laggingLog+" +d4 S | e2 +e5", "e1 v21")
	markStopped(t, d)
	cfg := configOf(d, 1, 1, 2, 3)
	h := newHealer(cfg, HealOptions{CanLoad: func(*snapshot.Reader, int64) bool { return false }})
	defer h.close()
	require.NoError(t, h.examine(t.Context()))
	require.NoError(t, h.own.scan())
	require.NoError(t, h.cut())
	requireRecoverable(t, d)
}

func TestLostFloorIsNotForgotten(t *testing.T) {
	d := withUnknownEnd(t, laggingLog)
	mustCut(t, d)
	require.NoError(t, d.Remove("n1/"+smallfile.StateFile))
	require.NoError(t, d.Remove(path.Join(logOfNode1, quorumstate.FileName)))
	_, err := Apply(configOf(d, 1, 1, 2, 3), Options{From: []string{"n2"}})
	require.ErrorIs(t, err, ErrLoss)
}

func TestRebuildWithAnUnknownEnd(t *testing.T) {
	d := withUnknownEnd(t, laggingLog)
	options := Options{From: []string{"n2"}, Voters: voters(1)}
	_, err := Apply(configOf(d, 1, 1), options)
	require.ErrorIs(t, err, ErrLoss)
	_, err = Apply(configOf(d, 2, 2), Options{From: []string{"n1"}, Voters: voters(2)})
	require.ErrorIs(t, err, ErrLoss, "also as a source")

	write(t, d, "n3", 3, laggingLog+" +d4")
	options.From = append(options.From, "n3")
	_, err = Apply(configOf(d, 1, 1), options)
	require.NoError(t, err, "a complete majority has every commit")
}

// The batch that opens the new epoch must not pass for the record that a damaged voter has lost.
func TestAdoptShowsALoss(t *testing.T) {
	d := cluster(t, laggingLog, laggingLog+" +d4")
	_, err := Apply(configOf(d, 1, 1, 2), Options{Voters: voters(1, 2)})
	require.NoError(t, err)
	require.NoError(t, d.Remove(path.Join("n2", metadata.LogDir, segmentName(0))))
	plan, err := Apply(configOf(d, 2, 1, 2), Options{From: []string{"n1"}})
	require.ErrorIs(t, err, ErrLoss)
	require.Equal(t, Adopt, plan.Action)
}

func TestUndoKeepsWhatTheNodeKnew(t *testing.T) {
	d := cluster(t, wholeLog, wholeLog)
	markStopped(t, d)
	remove(".")(t, d)
	before := standingOf(t, d)
	requireRecoverable(t, d)
	started := d.Clone()
	step(undo).done(t, d)
	require.Equal(t, before, standingOf(t, d))

	markCrashed(t, started)
	require.ErrorIs(t, undo(configOf(started, 1)), ErrLoss, "it may have voted in the same epoch")
}

// damagedDevice reads quorum-state as empty, unless that comes from the cache.
type damagedDevice struct{ fs.FS }

func (d damagedDevice) OpenUncached(name string) (fs.File, error) {
	if path.Base(name) == quorumstate.FileName {
		return d.Create("empty")
	}
	return d.Open(name)
}

func TestHealReadsTheDevice(t *testing.T) {
	cfg, restored := configOf(stoppedBesideLaggard(t), 1, 1, 2, 3), ""
	cfg.FS = damagedDevice{cfg.FS}
	_, err := Heal(t.Context(), cfg, HealOptions{Restored: func(name string) { restored = path.Base(name) }})
	require.NoError(t, err)
	require.Equal(t, quorumstate.FileName, restored)
}

func TestDamagedZeroCheckpointStaysUntilTheBootstrapIsCommitted(t *testing.T) {
	for script, isWhole := range map[string]bool{"e1 ( !": false, "e1 ( v21 !": false, "e1 v21": true, "e1 v21 !": true, "e1 v21 ( !": true} {
		d := cluster(t, script)
		markStopped(t, d)
		require.NoError(t, fs.WriteFile(d, path.Join(logOfNode1, snapshot.ID{}.FileName()), []byte("damaged")))
		_, err := Apply(configOf(d.Clone(), 1, 1, 2, 3), Options{})
		require.Equal(t, !isWhole, errors.Is(err, ErrLoss), script)
		_, err = repairAtOnce(d)
		require.NoError(t, err)
		mayLead := mustStart(t, configOf(d, 1, 1, 2, 3)).disk.Floor == core.Position{}
		require.Equal(t, isWhole && strings.HasSuffix(script, "!"), mayLead, script)
	}
}

func TestIdentityWithoutAnOwnerIsRestored(t *testing.T) {
	d := stoppedBesideLaggard(t)
	_, err := metaprops.SaveCopy(d, "n1", "c")
	require.NoError(t, err)
	require.NoError(t, fs.WriteFile(d, "n1/"+metaprops.FileName, []byte("bluster.id=c")))
	requireRecoverable(t, d)
	require.True(t, standingOf(t, d).sameReplica)
}
