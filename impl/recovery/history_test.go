package recovery

import (
	"path"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
)

// Node 1 has lost the last batch of epoch 2. Node 2 has a batch at that offset, but none after it.
func TestCopiesJoinAtAChangeOfEpochOnlyIfTheEpochsAgree(t *testing.T) {
	const own, lostBatch = "e1 v21 e2 +a e3 +b", 3
	for other, joins := range map[string]bool{"e1 v21 e2 +a": true, "e1 v21 +x +y": false} {
		d := cluster(t, own, other)
		markStopped(t, d)
		segment := path.Join("n1", metadata.LogDir, segmentName(0))
		content, err := fs.ReadFile(d, segment)
		require.NoError(t, err)
		batches := log.NewBatches(content)
		for range lostBatch + 1 {
			require.True(t, batches.Next())
		}
		require.NoError(t, d.Flip(segment, int64(batches.Pos()-2), 1))

		c, err := readCopies(d, log.Config{}, "n1", "n2")
		require.NoError(t, err)
		require.Equal(t, joins, c.replicas[0].proven(c.replicas) != nil, other)
		c.close()
	}
}
