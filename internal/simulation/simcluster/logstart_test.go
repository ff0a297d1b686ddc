package simcluster

import (
	"bytes"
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

// killedLog returns the files of a log with four batches in each segment, whose process was killed.
func killedLog(t *testing.T, start, point, end int64) map[string][]byte {
	disk := fs.NewDouble()
	require.NoError(t, fs.MkdirAll(disk, DataDir))
	record := [][]byte{{1}}
	batchBytes := int64(len(log.AppendDataBatch(nil, 0, 1, record, 0)))
	l, _, err := log.Open(disk, logDir, log.Config{SegmentBytes: 4*batchBytes + 1, DeferRecoveryPoint: true})
	require.NoError(t, err)
	for offset := range end {
		_, err = l.AppendData(1, record, 0)
		require.NoError(t, err)
		require.NoError(t, l.Flush())
		if offset+1 == point {
			require.NoError(t, l.SaveRecoveryPoint())
		}
	}
	require.NoError(t, l.AdvanceStart(start, 1))
	return files(disk)
}

// opensShorter reports whether a log opens without some of its records.
func opensShorter(t *testing.T, content map[string][]byte, end int64) bool {
	disk := fs.NewDouble()
	require.NoError(t, fs.MkdirAll(disk, logDir))
	for name, b := range content {
		require.NoError(t, fs.WriteFile(disk, name, b))
	}
	_, found, err := log.Open(disk, logDir, log.Config{})
	return err == nil && found.End < end
}

// The judge may excuse only a loss that the log does not notice.
func TestWhichDamageAroundTheLogStartLooksTorn(t *testing.T) {
	first, second := path.Join(logDir, "00000000000000000000.log"), path.Join(logDir, "00000000000000000004.log")
	for name, c := range map[string]struct {
		start, point, end int64
		zeroed, deleted   []string
		flipsStart, want  bool
	}{
		"the point is in an unread segment": {start: 4, point: 4, end: 6, zeroed: []string{first, second}, want: true},
		"the point is in a read segment":    {start: 1, point: 4, end: 6, zeroed: []string{first, second}},
		"both segments are missing":         {start: 4, point: 4, end: 6, deleted: []string{first, second}},
		"only an unread segment is hit":     {start: 4, point: 2, end: 6, zeroed: []string{first}},
		"no batch follows the start":        {start: 4, point: 2, end: 4, zeroed: []string{first}},
		"the start is damaged too":          {start: 1, point: 4, end: 6, zeroed: []string{first, second}, flipsStart: true},
	} {
		before := killedLog(t, c.start, c.point, c.end)
		after := maps.Clone(before)
		for _, segment := range c.zeroed {
			after[segment] = make([]byte, len(before[segment]))
		}
		for _, segment := range c.deleted {
			delete(after, segment)
		}
		if start := path.Join(logDir, logStartFile); c.flipsStart {
			after[start] = bytes.Replace(before[start], []byte("start 1"), []byte("start 5"), 1)
		}
		assert.Equal(t, c.want, opensShorter(t, after, c.end), name)
		assert.Equal(t, c.want, looksTorn(before, after), name)
	}
}
