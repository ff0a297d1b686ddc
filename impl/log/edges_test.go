package log

import (
	"bytes"
	"testing"

	"github.com/quorate/quorate/impl/fs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Zeros that every batch has at a sector boundary must not make a flipped bit look like a lost write. The second
// batch starts 5 bytes before the end of a sector (an offset starts with zeros), or ends 1 byte after it (a record
// ends with its header count, 0).
func TestNaturalZeros(t *testing.T) {
	overhead := len(AppendDataBatch(nil, 0, 1, [][]byte{make([]byte, 400)}, 0)) - 400
	for what, sizes := range map[string][2]int{
		"start": {2*fs.SectorSize - 5 - overhead, 400},
		"end":   {fs.SectorSize - overhead, fs.SectorSize + 1 - overhead},
	} {
		d := fs.NewDouble()
		m, err := run(t, d, Config{}, []step{data(t, 1, sizes[0]), data(t, 1, sizes[1]), data(t, 1, 50), flush}, false)
		require.NoError(t, err)
		first := int64(len(m.batches[0].Bytes))
		require.NoError(t, d.Flip(testDir+"/"+segmentName(0), first+150, 1))
		_, _, err = Open(d, testDir, Config{})
		var corrupt *CorruptError
		require.ErrorAs(t, err, &corrupt, what)
		assert.Equal(t, first, corrupt.Pos, what)
	}
}

// The error names the damaged file and batch, not the position where the damage was detected.
func TestErrorNamesDamagedBatch(t *testing.T) {
	for _, cfg := range []Config{exact, {SegmentBytes: exact.SegmentBytes}, {}} {
		testNamed(t, cfg)
	}

	d, _ := flushedLog(t, exact)
	_, err := d.Create(testDir + "/" + segmentName(99))
	require.NoError(t, err)
	_, _, err = Open(d, testDir, exact)
	assert.ErrorContains(t, err, segmentName(99), "an empty segment after a gap")
}

func testNamed(t *testing.T, cfg Config) {
	clean, m := flushedLog(t, cfg)
	pos, base := int64(0), int64(0) // the batch's position in its segment, and its base offset
	for _, b := range m.batches {
		seg := segmentName(base)
		if _, err := clean.Open(testDir + "/" + segmentName(b.Base)); err == nil {
			pos, base, seg = 0, b.Base, segmentName(b.Base)
		}
		d := clean.Crash(fs.KeepNone)
		require.NoError(t, d.Flip(testDir+"/"+seg, pos+HeaderSize, 1))
		_, _, err := Open(d, testDir, cfg)
		if b.End == m.end() && cfg == (Config{}) {
			require.NoError(t, err, "the last batch, with no recovery point: torn")
			continue
		}
		var corrupt *CorruptError
		require.ErrorAs(t, err, &corrupt)
		assert.Equal(t, testDir+"/"+seg, corrupt.File)
		assert.Equal(t, pos, corrupt.Pos)
		assert.Equal(t, b.Base, corrupt.Offset)
		pos += int64(len(b.Bytes))
	}
}

// A record value that is itself a batch does not make a torn tail look corrupt, unless that batch could continue
// the log.
func TestBatchInValue(t *testing.T) {
	inner := AppendDataBatch(nil, 1000, 5, [][]byte{[]byte("inner")}, 0)
	d, l := open(t, Config{})
	_, err := l.AppendData(5, [][]byte{[]byte("first")}, 0)
	require.NoError(t, err)
	first := l.active().size
	_, err = l.AppendData(5, [][]byte{bytes.Clone(inner), []byte("torn")}, 0)
	require.NoError(t, err)
	size := l.active().size
	require.NoError(t, l.Flush())
	require.NoError(t, d.Flip(testDir+"/"+segmentName(0), size-2, 1))
	again, found, err := Open(d, testDir, Config{})
	require.NoError(t, err)
	assert.Equal(t, size-first, found.CutBytes)
	assert.EqualValues(t, 1, again.EndOffset())
}

// An append does not wait for a truncation that is being flushed. It is refused until the truncation is durable.
func TestTruncateWhileFlushing(t *testing.T) {
	d, l := open(t, Config{})
	for range 2 {
		_, err := l.AppendData(1, [][]byte{{1}}, 0)
		require.NoError(t, err)
	}
	require.NoError(t, l.Flush())
	_, err := l.TruncateTo(1)
	require.NoError(t, err)
	refused := 0
	d.Fail(func(op fs.Op) fs.Fault { // the refused append must not touch the disk
		if op.Kind == fs.OpSync {
			_, err := l.AppendData(1, [][]byte{{1}}, 0)
			assert.ErrorIs(t, err, ErrNotFlushed)
			refused++
		}
		return fs.None
	})
	require.NoError(t, l.Flush())
	assert.Equal(t, 1, refused)
	d.Fail(nil)
	_, err = l.AppendData(1, [][]byte{{1}}, 0)
	require.NoError(t, err)
}

// Truncated epochs are also removed from leader-epoch-checkpoint.
func TestTruncatedEpochs(t *testing.T) {
	d := fs.NewDouble()
	_, err := run(t, d, Config{}, []step{data(t, 1, 1), flush, data(t, 2, 1), data(t, 3, 1), flush, truncate(t, 2), flush}, true)
	require.NoError(t, err)
	b, err := fs.ReadFile(d.Crash(fs.KeepNone), testDir+"/"+epochFile)
	require.NoError(t, err)
	assert.Equal(t, "0\n1\n1 0\n", string(b))
}

// A partial write to a full disk is removed entirely, including its complete batches.
func TestFullDisk(t *testing.T) {
	disk := fs.NewDouble()
	l, _, err := Open(disk, "d", Config{})
	require.NoError(t, err)
	raw := AppendDataBatch(nil, 0, 1, [][]byte{{1}}, 0)
	raw = AppendDataBatch(raw, 1, 1, [][]byte{make([]byte, 10_000)}, 0)
	full := false
	disk.Fail(func(op fs.Op) fs.Fault {
		if op.Kind == fs.OpWrite && !full {
			full = true
			return fs.DiskFull
		}
		return fs.None
	})
	_, err = l.AppendRaw(raw)
	require.ErrorIs(t, err, fs.ErrNoSpace)
	size, err := l.active().file.Size()
	require.NoError(t, err)
	require.Zero(t, size)
}
