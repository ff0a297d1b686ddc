package log_test

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
)

const largeValue = 300 << 10

func TestLargeAppendsAreNotReadBack(t *testing.T) {
	dir := t.TempDir()
	l, _, err := log.Open(fs.OS{}, dir, log.Config{})
	require.NoError(t, err)
	defer l.Abandon()
	for range 3 {
		_, err := l.AppendData(1, [][]byte{make([]byte, largeValue)}, 0)
		require.NoError(t, err)
	}
	require.NoError(t, os.Truncate(filepath.Join(dir, "00000000000000000000.log"), 0))
	var span log.Span
	require.NoError(t, l.Read(&span, 0, 1<<20, 3))
	require.EqualValues(t, 3, span.End)
}

// Whatever was appended or truncated before, a read returns the bytes of the file.
func TestReadsEqualTheFile(t *testing.T) {
	dir, random := t.TempDir(), rand.New(rand.NewPCG(1, 1))
	l, _, err := log.Open(fs.OS{}, dir, log.Config{})
	require.NoError(t, err)
	defer l.Abandon()
	var span log.Span
	for step := range 200 {
		values := [][]byte{bytes.Repeat([]byte{byte(step)}, []int{10, largeValue}[random.IntN(2)])}
		switch end := l.EndOffset(); random.IntN(4) {
		case 0:
			_, err = l.TruncateTo(max(0, end-random.Int64N(6)))
			require.NoError(t, l.Flush())
		case 1:
			_, err = l.AppendRaw(log.AppendDataBatch(nil, end, 1, values, 0))
		default:
			_, err = l.AppendData(1, values, 0)
		}
		require.NoError(t, err)
		file, err := os.ReadFile(filepath.Join(dir, "00000000000000000000.log"))
		require.NoError(t, err)
		from := max(0, l.EndOffset()-random.Int64N(4))
		require.NoError(t, l.Read(&span, from, 1<<30, l.EndOffset()))
		require.True(t, bytes.Equal(file[int64(len(file))-l.BytesFrom(from):], span.Bytes), "step %d", step)
	}
}
