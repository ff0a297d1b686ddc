package wrongfiles_test

import (
	"path"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
)

// This file writes the directories.

const (
	dir       = "/log"
	timestamp = 1_700_000_000_000
	// producersFile is one that only Kafka writes.
	producersFile = "00000000000000000002.snapshot"
)

// config is that of the only static voter. Each segment has about two batches.
var config = driver.Config{
	Core:        core.Config{ID: 1, Voters: []core.ReplicaKey{{ID: 1}}},
	Log:         log.Config{SegmentBytes: 300},
	Incarnation: 1,
}

// directories has the ways to write a directory, by name. Each has committed its whole log.
var directories = map[string]func(*writer){
	"static": func(w *writer) {
		w.elect(1)
		w.append("a", "bc")
		w.store(quorumstate.Config{Voters: []int32{1}}, quorumstate.Election{Epoch: 2, Leader: quorumstate.None, Voted: 1})
	},
	"last used by Kafka": func(w *writer) {
		w.elect(1)
		w.append("a")
		w.store(quorumstate.Config{Voters: []int32{1}}, quorumstate.Election{Epoch: 1, Leader: 1, Voted: quorumstate.None})
		require.NoError(w.t, fs.WriteFile(w.disk, path.Join(dir, producersFile), []byte{0, 1}))
	},
	"dynamic and trimmed": func(w *writer) {
		w.elect(1, log.KRaftVersionControl(1), voters(1))
		w.append("a")
		w.trim(log.KRaftVersionControl(1), voters(1))
		w.append("b")
		w.elect(3, voters(1, 2))
		w.append("c")
		w.store(quorumstate.Config{Version: 1}, quorumstate.Election{
			Epoch: 4, Leader: 2, Voted: 2, VotedDirectory: [16]byte{2}, Floor: quorumstate.Floor{End: 20, Epoch: 3},
		})
	},
}

func voters(ids ...int32) log.ControlRecord {
	var list []log.Voter
	for _, id := range ids {
		endpoints := []log.VoterEndpoint{{Name: "C", Host: "h", Port: 9093}}
		list = append(list, log.Voter{ID: id, Directory: [16]byte{byte(id)}, Endpoints: endpoints, MaxVersion: 1})
	}
	return log.KRaftVotersControl(list)
}

type writer struct {
	t     *testing.T
	disk  *fs.Double
	log   *log.Log
	epoch int32
}

// write returns a disk with a directory that its replica has closed.
func write(t *testing.T, steps func(*writer)) *fs.Double {
	disk := fs.NewDouble()
	l, _, err := log.Open(disk, dir, config.Log)
	require.NoError(t, err)
	steps(&writer{t: t, disk: disk, log: l})
	require.NoError(t, driver.WriteCommitted(disk, dir, l.EndOffset()))
	require.NoError(t, l.Close())
	disk.FlushAll()
	return disk
}

func (w *writer) elect(epoch int32, more ...log.ControlRecord) {
	w.epoch = epoch
	_, err := w.log.AppendLeaderChange(epoch, 1, []int32{1}, []int32{1}, timestamp, more...)
	require.NoError(w.t, err)
}

func (w *writer) append(values ...string) {
	var records [][]byte
	for _, v := range values {
		records = append(records, []byte(v))
	}
	_, err := w.log.AppendData(w.epoch, records, timestamp)
	require.NoError(w.t, err)
	require.NoError(w.t, w.log.Flush())
}

// trim replaces the log so far by a snapshot.
func (w *writer) trim(controls ...log.ControlRecord) {
	id := snapshot.ID{End: w.log.EndOffset(), Epoch: w.epoch}
	s, err := snapshot.Create(w.disk, dir, id, timestamp, controls...)
	require.NoError(w.t, err)
	require.NoError(w.t, s.Append([][]byte{[]byte("state")}))
	require.NoError(w.t, s.Freeze())
	require.NoError(w.t, w.log.AdvanceStart(id.End, id.Epoch))
}

func (w *writer) store(cfg quorumstate.Config, e quorumstate.Election) {
	require.NoError(w.t, quorumstate.New(w.disk, path.Join(dir, quorumstate.FileName), cfg).Save(e))
}
