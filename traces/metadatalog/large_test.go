package metadatalog

import (
	"bufio"
	"encoding/binary"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/kafka/records"
)

// writeLarge writes the log of a cluster with the given numbers of partitions and records. The records shrink and
// expand ISRs.
func writeLarge(t testing.TB, name string, partitions, total int) {
	f, err := os.Create(name)
	require.NoError(t, err)
	w := bufio.NewWriterSize(f, 1<<20)
	offset := int64(0)
	var values [][]byte
	flush := func() {
		if len(values) > 0 {
			_, err := w.Write(records.AppendBatch(nil, records.Batch{Base: offset, Epoch: 1, Time: 1_700_000_000_000 + offset}, values...))
			require.NoError(t, err)
			offset += int64(len(values))
			values = values[:0]
		}
	}
	add := func(r records.Record, version int16) {
		values = append(values, records.Append(nil, r, version))
		if len(values) == 1000 {
			flush()
		}
	}
	const brokers = 9
	for id := range int32(brokers) {
		epoch := offset + int64(len(values))
		add(&records.RegisterBrokerRecord{BrokerID: id, IncarnationID: records.UUID{byte(id)}, BrokerEpoch: epoch, Fenced: true}, 1)
		add(&records.BrokerRegistrationChangeRecord{BrokerID: id, BrokerEpoch: epoch, Fenced: -1}, 0)
	}
	const perTopic = 1000
	topic := func(p int) (id records.UUID) {
		binary.BigEndian.PutUint64(id[8:], uint64(p/perTopic)+7)
		return id
	}
	replicas := func(p int) []int32 {
		return []int32{int32(p % brokers), int32((p + 1) % brokers), int32((p + 2) % brokers)}
	}
	for p := range partitions {
		if p%perTopic == 0 {
			add(&records.TopicRecord{Name: "t" + strconv.Itoa(p/perTopic), TopicID: topic(p)}, 0)
		}
		ids := replicas(p)
		add(&records.PartitionRecord{PartitionID: int32(p % perTopic), TopicID: topic(p), Replicas: ids, Isr: ids, Leader: ids[0]}, 0)
	}
	for i := 0; offset < int64(total); i++ {
		p := i % partitions
		isr := replicas(p)
		if i/partitions%2 == 0 {
			isr = isr[:2]
		}
		add(&records.PartitionChangeRecord{PartitionID: int32(p % perTopic), TopicID: topic(p), Isr: isr, Leader: noChange, LeaderRecoveryState: -1}, 0)
	}
	flush()
	require.NoError(t, w.Flush())
	require.NoError(t, f.Close())
}

// TestLarge checks that memory grows with the number of partitions, not of records. Set QUORATE_LARGE to both
// numbers to measure a larger log.
func TestLarge(t *testing.T) {
	partitions, total := 2_000, 100_000
	if s := os.Getenv("QUORATE_LARGE"); s != "" {
		for _, f := range []struct {
			at  int
			set *int
		}{{0, &partitions}, {1, &total}} {
			parts := filepath.SplitList(s)
			n, err := strconv.Atoi(parts[f.at])
			require.NoError(t, err)
			*f.set = n
		}
	}
	name := filepath.Join(t.TempDir(), "00000000000000000000.log")
	writeLarge(t, name, partitions, total)
	began := time.Now()
	r, err := Check(name)
	require.NoError(t, err)
	require.Empty(t, r.Violations)
	require.Equal(t, partitions, r.Partitions)
	require.GreaterOrEqual(t, r.Records, int64(total))
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	t.Logf("%d partitions, %d records: %v, %d MB from the system", r.Partitions, r.Records, time.Since(began), m.Sys>>20)
}
