package log

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestChecksumBefore(t *testing.T) {
	_, l := open(t, Config{})
	// appendPair appends a batch of two records, and returns its CRC as franz-go reads it.
	appendPair := func(epoch int32, value string) uint32 {
		base := l.EndOffset()
		_, err := l.AppendData(epoch, [][]byte{[]byte(value), {0}}, 1)
		require.NoError(t, err)
		var span Span
		require.NoError(t, l.Read(&span, base, 1<<10, l.EndOffset()))
		var batch kmsg.RecordBatch
		require.NoError(t, batch.ReadFrom(span.Bytes))
		return uint32(batch.CRC)
	}
	first, second := appendPair(1, "a"), appendPair(1, "b")
	for end, want := range map[int64]uint32{-1: 0, 0: 0, 1: 0, 2: first, 3: 0, 4: second, 5: 0, 1 << 62: 0} {
		require.Equal(t, want, l.ChecksumBefore(end, 1), "offset %d", end)
	}

	_, err := l.TruncateTo(2)
	require.NoError(t, err)
	require.NoError(t, l.Flush())
	replacement := appendPair(2, "c")
	require.Equal(t, replacement, l.ChecksumBefore(4, 2))
	require.Zero(t, l.ChecksumBefore(4, 1), "another epoch is an ordinary divergence")

	appendPair(4, "d")
	for name, c := range map[string]struct {
		end         int64
		epoch       int32
		contradicts bool
	}{
		"the same batch":                    {2, 1, false},
		"another batch":                     {4, 2, true},
		"an end inside a batch":             {1, 1, true},
		"an epoch that begins earlier":      {2, 2, true},
		"an epoch that ends later":          {4, 1, false},
		"an epoch that the log lacks":       {2, 3, false},
		"records beyond the end of the log": {7, 4, false},
	} {
		require.Equal(t, c.contradicts, l.Contradicts(c.end, c.epoch, first), name)
	}

	require.NoError(t, l.ResetTo(10, 2, 0))
	require.Zero(t, l.ChecksumBefore(10, 2), "a snapshot has replaced the batch")
	require.False(t, l.Contradicts(10, 2, first))
}

func TestBatchBeforeTheLogStartIsCompared(t *testing.T) {
	for _, segmentBytes := range []int64{1, 1 << 20} {
		disk, l := open(t, Config{SegmentBytes: segmentBytes})
		for _, value := range []string{"a", "b"} {
			_, err := l.AppendData(1, [][]byte{[]byte(value)}, 1)
			require.NoError(t, err)
		}
		first := l.ChecksumBefore(1, 1)
		compares := func() {
			require.Equal(t, first, l.ChecksumBefore(1, 1))
			require.False(t, l.Contradicts(1, 1, first))
			require.True(t, l.Contradicts(1, 1, first+1))
		}
		require.NoError(t, l.AdvanceStart(1, 1))
		deleted, _, err := l.DeleteOld()
		require.NoError(t, err)
		require.Equal(t, segmentBytes == 1, deleted == 1)
		compares()
		if deleted == 0 {
			require.NoError(t, l.Close())
			l, _, err = Open(disk, l.dir, Config{})
			require.NoError(t, err)
			compares()
		}
	}
}
