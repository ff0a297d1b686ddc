package records

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"runtime"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// kafkaLog returns a metadata log that a Kafka 4.4.0 controller wrote while brokers were killed and restarted, and
// partitions were reassigned.
func kafkaLog(t *testing.T) []byte {
	f, err := os.Open("testdata/kafka-4.4.0.log.zst")
	require.NoError(t, err)
	defer f.Close()
	r, err := zstd.NewReader(f)
	require.NoError(t, err)
	defer r.Close()
	b, err := io.ReadAll(r)
	require.NoError(t, err)
	return b
}

// TestKafkaLog decodes every record of that log, also with a reused Decoder, and checks that re-encoding gives the
// same bytes.
func TestKafkaLog(t *testing.T) {
	log := kafkaLog(t)
	var d Decoder
	r := NewReader(bytes.NewReader(log))
	types := map[string]int{}
	end := int64(0)
	for {
		b, err := r.Next()
		if err == io.EOF {
			break
		}
		require.NoError(t, err)
		require.Equal(t, end, b.Base)
		end = b.End()
		require.NoError(t, b.Records(func(e *Entry) bool {
			if b.Control {
				id, ok := e.Elected()
				assert.True(t, ok && id == 1 || !ok)
				return true
			}
			record, version, err := Decode(e.Value)
			require.NoError(t, err, e.Offset)
			types[Name(record)]++
			if b, ok := record.(*RegisterBrokerRecord); ok {
				require.EqualValues(t, 4, version)
				require.NotEmpty(t, b.LogDirs)
			}
			require.Equal(t, e.Value, Append(nil, record, version), "%d: %s", e.Offset, Name(record))
			reuseCache, _, err := d.Decode(e.Value)
			require.NoError(t, err, e.Offset)
			require.Equal(t, record, reuseCache)
			return true
		}))
	}
	assert.EqualValues(t, len(log), r.Position)
	t.Log(end, types)
	for _, name := range []string{"RegisterBrokerRecord", "BrokerRegistrationChangeRecord", "TopicRecord", "PartitionRecord", "PartitionChangeRecord", "ConfigRecord", "FeatureLevelRecord", "NoOpRecord"} {
		assert.Positive(t, types[name], name)
	}
}

// Decoding damaged bytes either succeeds or returns an error, and never panics.
func TestDamaged(t *testing.T) {
	dice := rand.New(rand.NewPCG(1, 1))
	r := NewReader(bytes.NewReader(kafkaLog(t)))
	refused := 0
	for b, err := r.Next(); err == nil; b, err = r.Next() {
		require.NoError(t, b.Records(func(e *Entry) bool {
			for range 5 {
				v := bytes.Clone(e.Value)
				for range 1 + dice.IntN(3) {
					v[dice.IntN(len(v))] = byte(dice.Uint32())
				}
				if _, _, err := Decode(v[:dice.IntN(len(v)+1)]); err != nil {
					refused++
				}
			}
			return true
		}))
	}
	assert.Greater(t, refused, 4000)
}

func TestBatches(t *testing.T) {
	value := Append(nil, &TopicRecord{Name: "orders", TopicID: UUID{1}}, 0)
	log := AppendBatch(nil, Batch{Base: 5, Epoch: 3, Time: 99}, value, value)
	b, err := NewReader(bytes.NewReader(log)).Next()
	require.NoError(t, err)
	assert.Equal(t, []int64{5, 7, 3, 99}, []int64{b.Base, b.End(), int64(b.Epoch), b.Time})
	seen := 0
	require.NoError(t, b.Records(func(e *Entry) bool {
		assert.EqualValues(t, 5+seen, e.Offset)
		assert.Equal(t, value, e.Value)
		seen++
		return true
	}))
	assert.Equal(t, 2, seen)

	for name, c := range map[string]struct {
		log  []byte
		says string
	}{
		"cut":        {log[:len(log)-1], ErrTorn.Error()},
		"cut header": {log[:5], ErrTorn.Error()},
		"zeros":      {make([]byte, 100), "zeros from byte 0 on"},
		"padding":    {bytes.Repeat([]byte{0x7f}, 100), "padding from byte 0 on"},
		"damaged":    {append(bytes.Clone(log[:len(log)-1]), 0xff), "offset 5: the computed checksum is"},
		"text":       {bytes.Repeat([]byte("no log"), 50), "byte 0: not a batch"},
	} {
		_, err := NewReader(bytes.NewReader(c.log)).Next()
		assert.ErrorContains(t, err, c.says, name)
		_, _, err = CutBatch(c.log)
		assert.Error(t, err, name)
	}
	first, rest, err := CutBatch(append(bytes.Clone(log), "next"...))
	require.NoError(t, err)
	assert.Equal(t, []any{int64(7), "next"}, []any{first.End(), string(rest)})
}

// Unknown types and fields are reported, and the rest of the record is decoded if possible.
func TestNewer(t *testing.T) {
	topic := Append(nil, &TopicRecord{Name: "orders"}, 0)
	_, _, err := Decode([]byte{1, 99, 0})
	assert.ErrorIs(t, err, ErrUnknown)
	assert.ErrorContains(t, err, "record type 99")
	newer := append(bytes.Clone(topic[:len(topic)-1]), 1, 7, 1, 0) // one tagged field, 7
	newer[2] = 3
	r, version, err := Decode(newer)
	assert.ErrorIs(t, err, ErrUnknown)
	assert.ErrorContains(t, err, "field (tag 7) in version 3 of TopicRecord")
	assert.EqualValues(t, 3, version)
	assert.Equal(t, "orders", r.(*TopicRecord).Name)
	newer = append(newer, 1, 2, 3)
	r, _, err = Decode(newer)
	assert.ErrorContains(t, err, "unknown version 3 of TopicRecord; the newest known version is 0")
	assert.Nil(t, r)
	for _, bad := range [][]byte{nil, {1}, {2, 2, 0}, topic[:10], append(bytes.Clone(topic), 0)} {
		_, _, err = Decode(bad)
		assert.ErrorIs(t, err, ErrRecord, "%x", bad)
		assert.False(t, errors.Is(err, ErrUnknown))
	}
}

// A damaged length field must not make the reader allocate the claimed batch size.
func TestDamagedLengthAllocatesLittle(t *testing.T) {
	head := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(nil, 1), maxBatch)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := NewReader(bytes.NewReader(append(head, 1, 2, 3))).Next()
	runtime.ReadMemStats(&after)
	assert.ErrorIs(t, err, ErrTorn)
	assert.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(16<<20))
}
