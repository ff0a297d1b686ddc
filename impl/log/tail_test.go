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
		var lent log.Span
		if l.Lend(&lent, from, 1<<30, l.EndOffset()) {
			require.True(t, bytes.Equal(span.Bytes, bytes.Join(lent.Loan.Parts, nil)), "step %d", step)
			require.Equal(t, []any{span.Base, span.End, span.Runs, span.Size()}, []any{lent.Base, lent.End, lent.Runs, lent.Size()})
			lent.Loan.Return()
		}
	}
}

// The log reuses the memory of an append only after all its loans are returned.
func TestLoanOutlastsLaterAppends(t *testing.T) {
	for _, isReturned := range []bool{false, true} {
		l, _, err := log.Open(fs.NewDouble(), "log", log.Config{})
		require.NoError(t, err)
		put := func(size int, content byte) {
			_, err := l.AppendData(1, [][]byte{bytes.Repeat([]byte{content}, size)}, 0)
			require.NoError(t, err)
		}
		put(largeValue, 1)
		var first, second log.Span
		require.True(t, l.Lend(&first, 0, 1<<20, 1))
		require.True(t, l.Lend(&second, 0, 1<<20, 1))
		memory := first.Loan.Parts[0]
		want := bytes.Clone(memory)
		second.Loan.Return()
		second.Loan.Return() // must not count for the first
		if isReturned {
			first.Loan.Return()
		}
		_, err = l.TruncateTo(0)
		require.NoError(t, err)
		require.NoError(t, l.Flush())
		put(10, 2)
		put(10, 3)
		require.Equal(t, !isReturned, bytes.Equal(want, memory))

		require.False(t, l.Lend(&first, 0, 1<<20, 2), "the first of these is only in the file")
		require.NoError(t, l.Read(&second, 0, 1<<20, 2))
		require.Equal(t, len(second.Bytes), second.Size(), "a reused span has no loan")
	}
}
