package driver

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
)

const firstSegment = "metadata/00000000000000000000.log"

// crashed returns the disk of a replica whose log has batches of epoch 4 from offsets 0 and 1 to 3.
// The recovery point is still 0, so only the file committed protects the last batch.
func crashed(t *testing.T, committed core.Offset) *fs.Double {
	disk := fs.NewDouble()
	d := open(t, disk)
	require.NoError(t, d.Apply(nil, Link{}, lead(), &hooks{}))
	require.NoError(t, d.Flush())
	require.NoError(t, d.NoteCommitted(committed))
	return disk.Crash(fs.KeepNone)
}

func edit(t *testing.T, disk fs.FS, name string, change func([]byte) []byte) {
	b, err := fs.ReadFile(disk, name)
	require.NoError(t, err)
	require.NoError(t, fs.WriteFile(disk, name, change(b)))
}

func flipLast(b []byte) []byte { b[len(b)-1] ^= 1; return b }

func files(t *testing.T, disk fs.FS) map[string][]byte {
	names, err := disk.List("metadata")
	require.NoError(t, err)
	all := map[string][]byte{}
	for _, name := range names {
		all[name], err = fs.ReadFile(disk, "metadata/"+name)
		require.NoError(t, err)
	}
	return all
}

func TestRecoveryRefusesToDiscardCommittedRecords(t *testing.T) {
	name := func(id core.SnapshotID) string { return "metadata/" + stored(id).FileName() }
	for _, c := range []struct {
		name   string
		damage func(*fs.Double)
		want   string
	}{
		{"bad last batch", func(d *fs.Double) { edit(t, d, firstSegment, flipLast) }, firstSegment},
		{"missing last batch", func(d *fs.Double) {
			edit(t, d, firstSegment, func(b []byte) []byte {
				it := log.NewBatches(b)
				it.Next()
				return it.Batch().Bytes
			})
		}, firstSegment},
		{"bad last batch after Kafka has used the log", func(d *fs.Double) {
			edit(t, d, firstSegment, flipLast)
			require.NoError(t, fs.WriteFile(d, "metadata/00000000000000000003.snapshot", nil))
		}, firstSegment},
		{"missing log", func(d *fs.Double) {
			for _, name := range []string{firstSegment, "metadata/recovery-point", "metadata/leader-epoch-checkpoint"} {
				require.NoError(t, d.Remove(name))
			}
		}, firstSegment},
		{"snapshot of another history", func(d *fs.Double) { write(t, d, "metadata", core.SnapshotID{End: 1, Epoch: 5}) }, name(core.SnapshotID{End: 1, Epoch: 5})},
		{"later snapshot of an earlier epoch", func(d *fs.Double) { write(t, d, "metadata", core.SnapshotID{End: 9, Epoch: 3}) }, name(core.SnapshotID{End: 9, Epoch: 3})},
		{"bad snapshot that would replace the log", func(d *fs.Double) {
			write(t, d, "metadata", received)
			edit(t, d, name(received), flipLast)
		}, name(received)},
	} {
		t.Run(c.name, func(t *testing.T) {
			disk := crashed(t, 3)
			c.damage(disk)
			before := files(t, disk)
			_, err := Open(disk, "metadata", config())
			require.ErrorContains(t, err, c.want)
			require.Equal(t, before, files(t, disk))
		})
	}
}

func TestRecoveryCutsATailThatIsNotCommittedOrIsInASnapshot(t *testing.T) {
	disk := crashed(t, 1)
	edit(t, disk, firstSegment, flipLast)
	require.EqualValues(t, 1, open(t, disk).Disk().LogEnd)

	disk = crashed(t, 3)
	write(t, disk, "metadata", core.SnapshotID{End: 3, Epoch: 4})
	edit(t, disk, firstSegment, flipLast)
	require.EqualValues(t, 3, open(t, disk).Disk().LogStart)
}

func TestUnwantedSnapshotsStayIfTheyAreTheOnlyCopy(t *testing.T) {
	first, second := core.SnapshotID{End: 1, Epoch: 4}, core.SnapshotID{End: 3, Epoch: 4}
	cfg := config()
	cfg.Unwanted = func(core.SnapshotID) bool { return true }
	left := func(start core.SnapshotID, ids ...core.SnapshotID) []snapshot.ID {
		disk := crashed(t, 3)
		d := open(t, disk)
		for _, id := range ids {
			write(t, disk, "metadata", id)
		}
		require.NoError(t, d.Log().AdvanceStart(int64(start.End), int32(start.Epoch)))
		require.NoError(t, d.Close())
		_, err := Open(disk, "metadata", cfg)
		require.NoError(t, err)
		all, err := snapshot.List(disk, "metadata")
		require.NoError(t, err)
		return all
	}
	require.Empty(t, left(core.NoSnapshot, first, second))
	require.Equal(t, []snapshot.ID{stored(first)}, left(first, first, second), "the log starts at its end")
	require.Equal(t, []snapshot.ID{stored(second)}, left(first, second), "no older one covers the log start")
	require.Equal(t, []snapshot.ID{stored(received)}, left(core.NoSnapshot, received), "it is ahead of the log")
}
