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

// sized returns one value of n bytes.
func sized(n int) [][]byte { return [][]byte{bytes.Repeat([]byte{'v'}, n)} }

// paddedAhead returns an open log with n flushed batches of 10 kB.
func paddedAhead(t *testing.T, d *fs.Double, n int) *Log {
	l, _, err := Open(d, testDir, Config{PadBytes: 4096})
	require.NoError(t, err)
	for range n {
		_, err = l.AppendData(1, sized(10_000), 0)
		require.NoError(t, err)
	}
	require.NoError(t, l.Flush())
	return l
}

// beforeSecondPadding is the number of such batches that fit into the first padding.
const beforeSecondPadding = 26

func TestPaddingAhead(t *testing.T) {
	for batches, size := range map[int]int{1: aheadBytes, beforeSecondPadding: aheadBytes, beforeSecondPadding + 1: 2 * aheadBytes} {
		d := fs.NewDouble()
		l := paddedAhead(t, d, batches)
		file, used := firstSegment(t, d), l.BytesFrom(0)
		require.Equal(t, size, len(file))
		require.True(t, IsPadding(file[used:]))
		require.NoError(t, l.Close())
		require.Equal(t, file[:used], firstSegment(t, d))
	}
}

func TestNoPaddingAhead(t *testing.T) {
	for name, c := range map[string]struct {
		cfg   Config
		value int
	}{
		"large batch":   {Config{PadBytes: 4096}, maxPaddedBatch},
		"small segment": {Config{PadBytes: 4096, SegmentBytes: aheadBytes}, 10_000},
		"no padding":    {Config{}, 10_000},
		"turned off":    {Config{PadBytes: -4096}, 10_000},
	} {
		d := fs.NewDouble()
		l, _, err := Open(d, testDir, c.cfg)
		require.NoError(t, err)
		_, err = l.AppendData(1, sized(c.value), 0)
		require.NoError(t, err)
		require.NoError(t, l.Flush())
		require.EqualValues(t, l.BytesFrom(0), len(firstSegment(t, d)), name)
	}
}

// Whichever sectors of new batches and new padding survive a crash, the rest is a torn write, and no damage.
func TestCrashWhilePaddingAhead(t *testing.T) {
	const flushed = beforeSecondPadding - 1
	d := fs.NewDouble()
	l := paddedAhead(t, d, flushed)
	before := d.Ops()
	for range 3 { // within the padding, across its end, and within the next
		_, err := l.AppendData(1, sized(10_000), 0)
		require.NoError(t, err)
	}
	for i := range 40 {
		n := before + i*(d.Ops()-before)/39
		for _, keep := range []fs.Chooser{fs.KeepRandom(uint64(i)), fs.KeepBelow(n), fs.LoseOnly(n)} {
			_, found, err := Open(d.Crash(keep), testDir, Config{PadBytes: 4096})
			require.NoError(t, err)
			require.GreaterOrEqual(t, found.End, int64(flushed))
			require.False(t, found.Whole)
		}
	}
}

// A batch for whose padding there is no space is not appended, like one that does not fit itself.
func TestFullDiskWhilePaddingAhead(t *testing.T) {
	d := fs.NewDouble()
	l := paddedAhead(t, d, beforeSecondPadding)
	writes := 0
	d.Fail(func(op fs.Op) fs.Fault {
		if op.Kind == fs.OpWrite {
			writes++
		}
		if isPadding := op.Kind == fs.OpWrite && writes == 2; isPadding {
			return fs.DiskFull
		}
		return fs.None
	})
	_, err := l.AppendData(1, sized(10_000), 0)
	require.ErrorIs(t, err, ErrFailed)
	require.ErrorIs(t, err, fs.ErrNoSpace)
	_, found, err := Open(d.Crash(fs.KeepAll), testDir, Config{PadBytes: 4096})
	require.NoError(t, err)
	require.Equal(t, Recovered{End: beforeSecondPadding}, found)
}
