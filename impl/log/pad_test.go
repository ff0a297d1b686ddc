package log

import (
	"bytes"
	"testing"

	"github.com/quorate/quorate/impl/fs"
	"github.com/stretchr/testify/require"
)

// padded returns an open log with two small batches, and their bytes.
func padded(t *testing.T, d *fs.Double) (*Log, []byte) {
	l, _, err := Open(d, testDir, Config{SegmentBytes: 5000, PadBytes: 4000})
	require.NoError(t, err)
	var batches []byte
	for base := range int64(2) {
		batches = AppendDataBatch(batches, base, 1, values(1), 0)
		_, err = l.AppendData(1, values(1), 0)
		require.NoError(t, err)
	}
	require.NoError(t, l.Flush())
	return l, batches
}

func firstSegment(t *testing.T, d *fs.Double) []byte {
	b, err := fs.ReadFile(d.Crash(fs.KeepNone), testDir+"/"+segmentName(0))
	require.NoError(t, err)
	return b
}

// Only the active segment of an open log is padded, and always to whole sectors.
func TestPadding(t *testing.T) {
	for name, leave := range map[string]func(*fs.Double, *Log) error{
		"close": func(_ *fs.Double, l *Log) error { return l.Close() },
		"roll": func(_ *fs.Double, l *Log) error {
			_, err := l.AppendData(1, values(50), 0)
			return err
		},
		"kill, and open without padding": func(d *fs.Double, l *Log) error {
			require.NoError(t, l.Abandon())
			_, found, err := Open(d, testDir, Config{})
			require.Equal(t, Recovered{End: 2}, found, "it is no torn tail")
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := fs.NewDouble()
			l, batches := padded(t, d)
			require.Equal(t, append(batches, bytes.Repeat([]byte{padByte}, 4096-len(batches))...), firstSegment(t, d))
			require.NoError(t, leave(d, l))
			require.Equal(t, batches, firstSegment(t, d))
		})
	}
}

// A truncation would cost the roll a flush.
func TestSmallBatchesLeaveNoPaddingForTheRoll(t *testing.T) {
	for _, segmentBytes := range []int64{1 << 10, 4 << 10, 5000, 8 << 10, 20_000} {
		d := fs.NewDouble()
		l, _, err := Open(d, testDir, Config{SegmentBytes: segmentBytes, PadBytes: 4096})
		require.NoError(t, err)
		d.Fail(func(op fs.Op) (none fs.Fault) {
			require.NotEqual(t, fs.OpTruncate, op.Kind, "segments of %d bytes", segmentBytes)
			return none
		})
		for len(l.segments) < 3 {
			_, err = l.AppendData(1, values(1), 0)
			require.NoError(t, err)
		}
	}
}

// Bytes that look like padding must not hide the loss of flushed batches.
func TestPaddingOverFlushedData(t *testing.T) {
	d := fs.NewDouble()
	l, batches := padded(t, d)
	require.NoError(t, l.Close())
	copy(batches[len(batches)/2:], bytes.Repeat([]byte{padByte}, len(batches)))
	require.NoError(t, fs.WriteFile(d, testDir+"/"+segmentName(0), batches))
	_, _, err := Open(d, testDir, Config{})
	require.ErrorContains(t, err, "was flushed up to offset 2")
}
