package recovery

import (
	"errors"
	"os"
	"path"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

func TestRecoveryThroughALink(t *testing.T) {
	d, root := cluster(t, "E1 v21 +a"), t.TempDir()
	cfg, volume := node.Config{ID: 1, Dir: root + "/n1"}, root+"/volume"
	link := path.Join(cfg.Dir, metadata.LogDir)
	require.NoError(t, simhost.Copy(fs.OS{}, cfg.Dir, d, "n1"))
	require.NoError(t, errors.Join(os.Rename(link, volume), os.Symlink(volume, link), os.Mkdir(volume+"/lost+found", 0)))
	requireEpoch := func(want int32) {
		found, err := Verify(volume)
		require.NoError(t, err)
		require.Equal(t, want, found.LastEpoch)
		_, err = os.Readlink(link)
		require.NoError(t, err)
		require.DirExists(t, volume+"/lost+found")
	}
	segment := path.Join(volume, segmentName(0))
	require.NoError(t, errors.Join(os.Chmod(segment, 0o600), os.Chmod(volume, 0o700)))
	_, err := Apply(cfg, Options{Voters: voters(1)})
	require.NoError(t, err)
	requireEpoch(1001)
	require.NoError(t, undo(cfg))
	requireEpoch(1)
	info, err := os.Stat(segment)
	require.NoError(t, err)
	require.EqualValues(t, 0o600, info.Mode())
	info, err = os.Stat(volume)
	require.NoError(t, err)
	require.EqualValues(t, 0o700, info.Mode().Perm())
}

func TestRecoveryThroughALinkToAnAbsentVolume(t *testing.T) {
	d, root := cluster(t, "E1 v21 +a +b", "E1 v21 +a"), t.TempDir()
	cfg := node.Config{ID: 1, Dir: root + "/n1"}
	link := path.Join(cfg.Dir, metadata.LogDir)
	require.NoError(t, errors.Join(simhost.Copy(fs.OS{}, cfg.Dir, d, "n1"), simhost.Copy(fs.OS{}, root+"/n2", d, "n2")))
	require.NoError(t, errors.Join(os.Rename(link, root+"/unmounted"), os.Symlink(root+"/volume", link)))
	_, err := Apply(cfg, Options{From: []string{root + "/n2"}, Voters: voters(1), AcceptLoss: true})
	require.ErrorIs(t, err, fs.ErrNotExist)
	require.False(t, Interrupted(cfg))

	require.NoError(t, os.Rename(root+"/unmounted", root+"/volume"))
	_, err = Undo(cfg, true, false)
	require.ErrorContains(t, err, "no recovery to undo")
	found, err := Verify(cfg.Dir)
	require.NoError(t, err)
	require.Equal(t, 2, found.Topics)
}

// The recovery began on an empty mount point, so it has no copy of the log on the volume.
func TestVolumeIsMountedAfterAnInterruption(t *testing.T) {
	const kept = original + "1" + stray
	d := cluster(t, "E1 v21 +a")
	cfg := configOf(d, 1)
	dir := directoryOf(cfg)
	dir.rename(metadata.LogDir, "volume")
	dir.keep()
	dir.setMark(kept, partial)
	dir.rename(partial, kept)
	dir.rename(metadata.LogDir, "mount point")
	dir.rename("volume", metadata.LogDir)
	files := dir.sub(metadata.LogDir).list()

	_, err := Apply(cfg, Options{Voters: voters(1)})
	require.ErrorContains(t, err, "mount the volume")
	require.ErrorContains(t, undo(cfg), "mount the volume")
	require.Equal(t, files, dir.sub(metadata.LogDir).list())

	dir.rename(metadata.LogDir, "volume")
	dir.rename("mount point", metadata.LogDir)
	require.NoError(t, errors.Join(dir.err(), undo(cfg)))
	require.False(t, Interrupted(cfg))
}

// Earlier releases wrote a new log directory, and exchanged the two by renaming them.
func TestInterruptedRecoveryOfAnEarlierRelease(t *testing.T) {
	const kept = original + "1" + stray
	for renames := range 3 {
		d := cluster(t, "E1 v21 +a", "E1 v21 +a +b")
		cfg := configOf(d, 1)
		require.NoError(t, simhost.Copy(d, "n1/"+staged, d, "n2/"+metadata.LogDir))
		dir := directoryOf(cfg)
		dir.sub(staged).put(resultFile, []byte("6 1\n"))
		dir.setMark(staged, kept)
		for _, names := range [][2]string{{metadata.LogDir, kept}, {staged, metadata.LogDir}}[:renames] {
			dir.rename(names[0], names[1])
		}
		require.NoError(t, dir.err())
		_, err := NewPlan(configOf(d, 2), Options{From: []string{"n1"}})
		require.ErrorContains(t, err, "was interrupted")

		plan, err := Apply(cfg, Options{})
		require.NoError(t, err)
		require.Equal(t, Resume, plan.Action)
		require.Equal(t, "ab", mustStart(t, cfg).topics)
		require.NoError(t, undo(cfg))
		require.Equal(t, "a", mustStart(t, cfg).topics)
	}
}

func TestKeptDirectoryShowsItsLoss(t *testing.T) {
	d := cluster(t, wholeLog, "")
	markStopped(t, d)
	remove(segmentName(6), "recovery-point")(t, d)
	_, err := Apply(configOf(d, 1, 1), Options{Voters: voters(1), AcceptLoss: true})
	require.NoError(t, err)
	kept := "n1/" + original + "1" + stray
	options := Options{Voters: voters(2), From: []string{kept}}
	_, err = Apply(configOf(d, 2, 2), options)
	require.ErrorIs(t, err, ErrLoss)

	require.NoError(t, fs.RemoveAll(d, path.Join(kept, lastrun.KeptFiles)))
	plan, err := NewPlan(configOf(d, 2, 2), options)
	require.NoError(t, err)
	require.Contains(t, plan.String(), "whether this log was longer")
}

func TestUndoWithoutSpaceLeavesTheNodeUsable(t *testing.T) {
	d := cluster(t, "E1 v21 +a", "")
	recoverWith(Options{Voters: voters(1)}).done(t, d)
	d.Fail(func(op fs.Op) fs.Fault {
		if op.Kind == fs.OpWrite && path.Ext(op.Path) == ".log" {
			return fs.TornWrite
		}
		return fs.None
	})
	require.Error(t, undo(configOf(d, 1)))
	d.Fail(nil)
	require.Equal(t, "a", mustStart(t, configOf(d, 1)).topics)
}

func TestUndoLeavesNoIncarnationInKafkasDirectory(t *testing.T) {
	d := cluster(t, "E1 v21 +a", "")
	remove("recovery-point")(t, d)
	recoverWith(Options{Voters: voters(1)}).done(t, d)
	require.True(t, fs.Exists(d, "n1/incarnation"))
	require.NoError(t, undo(configOf(d, 1)))
	require.False(t, fs.Exists(d, "n1/incarnation"))
	require.Equal(t, "a", mustStart(t, configOf(d, 1)).topics)
}
