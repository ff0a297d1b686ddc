package recovery

import (
	"bytes"
	"path"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
)

// lastByteOfEpoch is a position in a batch.
const lastByteOfEpoch = 15

// batchBounds returns the first segment of a node, and the positions at which one of its batches begins and ends.
func batchBounds(t *testing.T, d *fs.Double, dir string, index int) (segment string, begin, end int64) {
	segment = path.Join(dir, metadata.LogDir, segmentName(0))
	content, err := fs.ReadFile(d, segment)
	require.NoError(t, err)
	batches := log.NewBatches(content)
	for range index + 1 {
		require.True(t, batches.Next())
		begin, end = end, int64(batches.Pos())
	}
	return segment, begin, end
}

func damageBatch(t *testing.T, d *fs.Double, dir string, index int) {
	segment, _, end := batchBounds(t, d, dir, index)
	require.NoError(t, d.Flip(segment, end-2, 1))
}

func epochList(dir string) string { return path.Join(dir, metadata.LogDir, "leader-epoch-checkpoint") }

// provenEpochs returns the epoch of each batch in the log that the copies prove for node 1, or nil.
func provenEpochs(t *testing.T, d *fs.Double, copies int) (epochs []int32) {
	all, err := readCopies(d, log.Config{}, []string{"n1", "n2", "n3"}[:copies]...)
	require.NoError(t, err)
	defer all.close()
	if whole := all.replicas[0].proven(all.replicas); whole != nil {
		for _, b := range whole.batches {
			epochs = append(epochs, b.epoch)
		}
	}
	return epochs
}

// Node 1 has lost the batch at offset 3, the last of its epoch. Node 2 has a batch there, which may belong to another log.
func TestWhichCopiesJoinAtAChangeOfEpoch(t *testing.T) {
	const own, sameLog, otherLog = "e1 v21 e2 +a e4 +b !", "e1 v21 e2 +a", "e1 v21 e3 +x"
	// flip is a bit in the epoch of one line, in a directory's leader-epoch-checkpoint.
	type flip struct {
		dir, line string
		mask      byte
	}
	for name, c := range map[string]struct {
		copies []string
		flip   flip
		want   []int32 // the epochs of the proven batches, or nil
	}{
		"the same log":                {copies: []string{own, sameLog}, want: []int32{1, 1, 2, 2, 4, 4}},
		"another log":                 {copies: []string{own, otherLog}},
		"another log, and a bad list": {copies: []string{own, otherLog}, flip: flip{"n1", "2 2", 1}},
		"a bad list on an intact copy": {
			copies: []string{own, otherLog, own}, flip: flip{"n3", "2 2", 1}, want: []int32{1, 1, 2, 2, 4, 4},
		},
		"a trimmed log":                 {copies: []string{"e1 v21 +a S +b e2 +c", "e1 v21 +a +b"}, want: []int32{1, 2, 2}},
		"a trimmed log, and a bad list": {copies: []string{"e1 v21 +a S e3 | e4 +c", "e1 v21 +a +x"}, flip: flip{"n1", "3 3", 2}},
	} {
		t.Run(name, func(t *testing.T) {
			d := cluster(t, c.copies...)
			markStopped(t, d)
			damageBatch(t, d, "n1", 3)
			if c.flip.dir != "" {
				list := epochList(c.flip.dir)
				content, err := fs.ReadFile(d, list)
				require.NoError(t, err)
				newline := bytes.Index(content, []byte("\n"+c.flip.line+"\n"))
				require.Positive(t, newline, "%q", content)
				require.NoError(t, d.Flip(list, int64(newline+1), c.flip.mask))
			}
			require.Equal(t, c.want, provenEpochs(t, d, len(c.copies)))
		})
	}
}

// The list of node 1 lacks epoch 2. Node 2 led epoch 1, and has uncommitted records where that epoch should be.
func TestAListWithoutAnEpochJoinsNothing(t *testing.T) {
	for name, c := range map[string]struct {
		damaged  []int
		isKafkas bool
	}{
		"a batch of that epoch is intact": {damaged: []int{3}},
		"Kafka has written the list":      {damaged: []int{3, 2}, isKafkas: true},
	} {
		t.Run(name, func(t *testing.T) {
			d := cluster(t, "e1 v21 e2 +a | e4 +c !", "e1 v21 +x +y")
			markStopped(t, d)
			for _, index := range c.damaged {
				damageBatch(t, d, "n1", index)
			}
			require.NoError(t, fs.WriteFile(d, epochList("n1"), []byte("0\n2\n1 0\n4 4\n")))
			if c.isKafkas {
				require.NoError(t, fs.WriteFile(d, path.Join("n1", metadata.LogDir, "00000000000000000006.snapshot"), nil))
			}
			require.Nil(t, provenEpochs(t, d, 2))
		})
	}
}

// A wrong epoch just below a snapshot costs no batch above it, and one just above is still found.
func TestASnapshotConfirmsTheBatchAfterIt(t *testing.T) {
	for offset, want := range map[int][]int32{2: {1, 1}, 3: nil} {
		d := cluster(t, "e1 v21 +a s +b +c !")
		markStopped(t, d)
		segment, begin, _ := batchBounds(t, d, "n1", offset)
		require.NoError(t, d.Flip(segment, begin+lastByteOfEpoch, 2))
		require.Equal(t, want, provenEpochs(t, d, 1), "damage at offset %d", offset)
	}
}

// Both data batches have a later epoch, so they confirm each other.
func TestDataBatchOpensNoEpoch(t *testing.T) {
	d := cluster(t, "e1 v21 +a +b e6 +c !")
	markStopped(t, d)
	segment, first, second := batchBounds(t, d, "n1", 2)
	require.NoError(t, d.Flip(segment, first+lastByteOfEpoch, 2))
	require.NoError(t, d.Flip(segment, second+lastByteOfEpoch, 2))
	r, err := readReplica(d, "n1", log.Config{})
	require.NoError(t, err)
	defer r.close()
	require.Len(t, r.runs, 2, "the log has a hole where its epoch rises")
}

// The batch at offset 3 is the last of epoch 1, and no intact batch comes just before it.
func TestTheEpochOfALoneDataBatchIsChecked(t *testing.T) {
	const trimmed, whole = "e1 v21 +a S | +b e6 +c !", "e1 v21 +a | +b e6 +c !"
	flipEpoch := func(t *testing.T, d *fs.Double) {
		require.NoError(t, d.Flip(path.Join("n1", metadata.LogDir, segmentName(3)), lastByteOfEpoch, 4))
	}
	trim := func(t *testing.T, d *fs.Double) {
		require.NoError(t, fs.RemoveAll(d, path.Join("n1", metadata.LogDir, segmentName(0))))
	}
	t.Run("by the snapshot", func(t *testing.T) {
		d := cluster(t, trimmed)
		markStopped(t, d)
		trim(t, d)
		flipEpoch(t, d)
		require.Nil(t, provenEpochs(t, d, 1))
	})
	t.Run("by the list", func(t *testing.T) {
		d := cluster(t, whole, "e1 v21 +a s !")
		markStopped(t, d)
		damageBatch(t, d, "n1", 2)
		flipEpoch(t, d)
		require.Nil(t, provenEpochs(t, d, 2))
	})
	t.Run("the snapshot overrules a damaged list", func(t *testing.T) {
		d := cluster(t, trimmed)
		markStopped(t, d)
		trim(t, d)
		require.NoError(t, fs.WriteFile(d, epochList("n1"), []byte("0\n2\n5 3\n6 4\n")))
		require.Equal(t, []int32{1, 6, 6}, provenEpochs(t, d, 1))
	})
}
