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
				list := path.Join(c.flip.dir, metadata.LogDir, "leader-epoch-checkpoint")
				content, err := fs.ReadFile(d, list)
				require.NoError(t, err)
				newline := bytes.Index(content, []byte("\n"+c.flip.line+"\n"))
				require.Positive(t, newline, "%q", content)
				require.NoError(t, d.Flip(list, int64(newline+1), c.flip.mask))
			}
			all, err := readCopies(d, log.Config{}, []string{"n1", "n2", "n3"}[:len(c.copies)]...)
			require.NoError(t, err)
			defer all.close()
			var epochs []int32
			if whole := all.replicas[0].proven(all.replicas); whole != nil {
				for _, b := range whole.batches {
					epochs = append(epochs, b.epoch)
				}
			}
			require.Equal(t, c.want, epochs)
		})
	}
}
