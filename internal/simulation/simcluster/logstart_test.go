package simcluster

import (
	"maps"
	"path"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
)

func TestWhichDamageLosesTheLogStart(t *testing.T) {
	segment, point := path.Join(logDir, "00000000000000000000.log"), path.Join(logDir, log.PointFile)
	committed, checkpoint := path.Join(logDir, "committed"), path.Join(logDir, snapshot.ID{End: 1, Epoch: 1}.FileName())
	firstBatch := log.AppendDataBatch(nil, 0, 1, [][]byte{{1}}, 0)
	bothBatches := log.AppendDataBatch(slices.Clone(firstBatch), 1, 1, [][]byte{{2}}, 0)
	for name, damage := range map[string]struct {
		hasSnapshot bool
		file        string
		left        []byte
		want        bool
	}{
		"a checkpoint":                          {hasSnapshot: true, file: checkpoint, want: true},
		"the first batch":                       {file: segment, want: true},
		"the recovery point":                    {file: point, want: true},
		"a later batch":                         {file: segment, left: firstBatch},
		"another file":                          {file: committed},
		"the first batch, beside a snapshot":    {hasSnapshot: true, file: segment},
		"the recovery point, beside a snapshot": {hasSnapshot: true, file: point},
	} {
		before := map[string][]byte{segment: bothBatches, point: []byte("2"), committed: []byte("2")}
		if damage.hasSnapshot {
			before[checkpoint] = []byte("state")
		}
		after := maps.Clone(before)
		after[damage.file] = damage.left
		assert.Equal(t, damage.want, losesLogStart(before, after), name)
	}
}

// After a crash, both segments are lost. The recovery point is at the end of the first.
func TestDamageBelowTheLogStartDoesNotRevealATornTail(t *testing.T) {
	for _, isTrimmed := range []bool{false, true} {
		disk := fs.NewDouble()
		require.NoError(t, fs.MkdirAll(disk, DataDir))
		l, _, err := log.Open(disk, logDir, log.Config{SegmentBytes: 100}) // one batch fits
		require.NoError(t, err)
		for range 2 {
			_, err = l.AppendData(1, [][]byte{{1}}, 0)
			require.NoError(t, err)
		}
		if isTrimmed {
			require.NoError(t, l.AdvanceStart(1, 1))
		}
		require.NoError(t, l.Close())
		before := files(disk)
		before[path.Join(logDir, log.PointFile)] = []byte("1")
		after := maps.Clone(before)
		maps.DeleteFunc(after, func(name string, _ []byte) bool { return isSegment(name) })
		require.Len(t, after, len(before)-2)
		assert.Equal(t, isTrimmed, looksTorn(before, after))
	}
}
