package driver

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
)

func replicas(ids ...core.ReplicaID) []core.ReplicaID { return ids }

func TestCheckVoters(t *testing.T) {
	for _, c := range []struct {
		name       string
		disk       []int32
		id         core.ReplicaID
		configured []core.ReplicaID
		says       string
		unsafe     bool
	}{
		{"the same", []int32{1, 2, 3}, 1, replicas(3, 1, 2), "", false},
		{"grown by two", []int32{1}, 1, replicas(1, 2, 3), "the voters were [1], and are configured as [1, 2, 3]: a majority", true},
		{"grown by one", []int32{3, 1, 2}, 1, replicas(1, 2, 3, 4), "the voters were [1, 2, 3], and are configured as [1, 2, 3, 4]", false},
		{"shrunk by one", []int32{1, 2, 3}, 1, replicas(2, 1), "the voters were [1, 2, 3], and are configured as [1, 2]", false},
		{"shrunk by two", []int32{1, 2, 3}, 1, replicas(1), "the voters were [1, 2, 3], and are configured as [1]: a majority", true},
		{"one exchanged", []int32{1, 2, 3}, 1, replicas(1, 2, 4), "the voters were [1, 2, 3], and are configured as [1, 2, 4]: a majority", true},
		{"none configured", []int32{1, 2, 3}, 1, nil, "the directory belongs to a static quorum with voters [1, 2, 3], but no voters are configured", true},
		{"no voter any more", []int32{1, 2, 3}, 3, replicas(1, 2), "the voters were [1, 2, 3], and are configured as [1, 2]", false},
		{"a voter again", []int32{1, 2}, 3, replicas(1, 2, 3), "the voters were [1, 2], and are configured as [1, 2, 3]", false},
		{"an observer", []int32{1}, 9, replicas(1, 2, 3), "", false},
		{"an observer with bootstrap servers", []int32{1}, 9, nil, "", false},
		{"nothing on disk", nil, 1, replicas(1, 2, 3), "", false},
	} {
		disk := fs.NewDouble()
		require.NoError(t, disk.Mkdir("d"))
		store := quorumstate.New(disk, "d/quorum-state", quorumstate.Config{Voters: c.disk})
		require.NoError(t, store.Save(quorumstate.Election{Epoch: 1, Leader: 1, Voted: quorumstate.None}))
		err := CheckVoters(disk, "d", c.id, c.configured)
		if c.says == "" {
			require.NoError(t, err, c.name)
			continue
		}
		var e *VotersError
		require.True(t, errors.As(err, &e), c.name)
		require.Contains(t, err.Error(), "d/quorum-state: "+c.says, c.name)
		require.Equal(t, c.unsafe, e.Unsafe(), c.name)

		// Voters in a checkpoint or in the log override those in an older quorum-state file.
		w, err := snapshot.Create(disk, "d", snapshot.ID{}, 1, log.KRaftVersionControl(1), log.KRaftVotersControl([]log.Voter{{ID: 1}}))
		require.NoError(t, err)
		require.NoError(t, w.Freeze())
		require.NoError(t, CheckVoters(disk, "d", c.id, c.configured), c.name)
		require.NoError(t, disk.Remove("d/"+snapshot.ID{}.FileName()))
		l, _, err := log.Open(disk, "d", log.Config{})
		require.NoError(t, err)
		_, err = l.AppendLeaderChange(1, 1, nil, nil, 1, log.KRaftVersionControl(1), log.KRaftVotersControl([]log.Voter{{ID: 1}}))
		require.NoError(t, err)
		require.NoError(t, l.Close())
		require.NoError(t, CheckVoters(disk, "d", c.id, c.configured), c.name)
	}
}

func TestNoteCommitted(t *testing.T) {
	disk := fs.NewDouble()
	d := open(t, disk)
	require.Zero(t, d.Disk().Committed)
	require.NoError(t, d.Apply(nil, Link{}, lead(), &hooks{}))
	require.NoError(t, d.Flush())
	for _, below := range []core.Offset{1, 3} { // a new file, then one that is overwritten
		require.NoError(t, d.NoteCommitted(below))
		require.Equal(t, below, open(t, disk.Clone().Crash(fs.KeepNone)).Disk().Committed)
	}
	require.NoError(t, fs.WriteFile(disk, "metadata/committed", []byte("x\n")))
	_, err := Open(disk, "metadata", config())
	require.ErrorContains(t, err, `metadata/committed: the file is damaged: its 2 bytes are not a valid number`)
}

// If an epoch had two leaders, a diverging end offset or a fetch offset may lie inside a batch.
func TestLocate(t *testing.T) {
	d := open(t, fs.NewDouble())
	require.NoError(t, d.Apply(nil, Link{}, lead(), &hooks{})) // batches from 0 and 1 to 3
	for end, inBatch := range map[core.Offset]core.Offset{0: 0, 1: 0, 2: 1, 3: 0, 9: 0} {
		m := core.Message{Kind: core.Fetch, Response: true, Diverging: core.EpochEnd{Epoch: 4, End: end}}
		d.Locate(&m)
		require.Equal(t, inBatch, m.InBatch, "%d", end)
		m = core.Message{Kind: core.Fetch, Offset: end}
		d.Locate(&m)
		require.Equal(t, inBatch, m.InBatch, "%d", end)
	}
}
