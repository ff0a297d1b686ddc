package metadatalog

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/kafka/records"
)

// kafkaLog was written by a Kafka 4.4.0 controller while its brokers were killed and started and partitions were
// reassigned.
const kafkaLog = "../../kafka/records/testdata/kafka-4.4.0.log.zst"

// logged is a record of a log in memory, which a test may change.
type logged struct {
	at     place
	last   bool // the last record in its batch
	record records.Record
}

func readLog(t *testing.T, name string) (all []logged) {
	f := file{path: name}
	for b, err := range f.batches() {
		require.NoError(t, err)
		err := b.Records(func(e *records.Entry) bool {
			if !b.Control {
				r, _, err := records.Decode(e.Value)
				require.NoError(t, err)
				all = append(all, logged{place{e.Offset, b.Base, b.Epoch, b.Time}, false, r})
			}
			return true
		})
		if len(all) > 0 {
			all[len(all)-1].last = true
		}
		require.NoError(t, err)
	}
	return all
}

func validateAll(all []logged) *Report {
	r := &Report{}
	j := newValidator(r, nil)
	for i := range all {
		j.now = all[i].at
		j.take(all[i].record)
		if all[i].last {
			j.settle()
		}
	}
	j.finish()
	return r
}

// edit is a log with one value changed.
type edit struct {
	kind, says string
	make       func() records.Record
}

// edits returns every way to change one leader, one ISR or one epoch in a record.
func edits(r records.Record, brokers []int32) (all []edit) {
	add := func(kind string, f func() records.Record, says string, args ...any) {
		all = append(all, edit{kind, fmt.Sprintf(says, args...), f})
	}
	isrs := func(isr []int32) (all [][]int32) {
		for _, b := range brokers {
			if i := slices.Index(isr, b); i < 0 {
				all = append(all, append(slices.Clone(isr), b))
			} else {
				all = append(all, slices.Delete(slices.Clone(isr), i, i+1))
			}
		}
		return all
	}
	switch r := r.(type) {
	case *records.PartitionChangeRecord:
		if r.Leader != noChange {
			for _, b := range append(slices.Clone(brokers), -1) {
				if b != r.Leader {
					add("leader", func() records.Record { c := *r; c.Leader = b; return &c }, "leader %d in place of %d", b, r.Leader)
				}
			}
		}
		if r.Isr != nil {
			for _, isr := range isrs(r.Isr) {
				add("ISR", func() records.Record { c := *r; c.Isr = isr; return &c }, "ISR %v in place of %v", isr, r.Isr)
			}
		}
	case *records.PartitionRecord:
		for _, b := range append(slices.Clone(brokers), -1) {
			if b != r.Leader {
				add("leader", func() records.Record { c := *r; c.Leader = b; return &c }, "leader %d in place of %d", b, r.Leader)
			}
		}
		for _, isr := range isrs(r.Isr) {
			add("ISR", func() records.Record { c := *r; c.Isr = isr; return &c }, "ISR %v in place of %v", isr, r.Isr)
		}
		add("epoch", func() records.Record { c := *r; c.LeaderEpoch++; return &c }, "leader epoch +1")
		add("epoch", func() records.Record { c := *r; c.PartitionEpoch++; return &c }, "partition epoch +1")
	case *records.RegisterBrokerRecord:
		for _, d := range []int64{-1, 1} {
			add("epoch", func() records.Record { c := *r; c.BrokerEpoch += d; return &c }, "broker epoch %+d", d)
		}
	case *records.BrokerRegistrationChangeRecord:
		for _, d := range []int64{-1, 1} {
			add("epoch", func() records.Record { c := *r; c.BrokerEpoch += d; return &c }, "broker epoch %+d", d)
		}
	}
	return all
}

// TestEveryChange changes one leader, ISR or epoch in the log at a time. Each change is detected in its own batch,
// except for two broker epochs: the epoch of a registration is known only up to the partition changes that precede
// it.
func TestEveryChange(t *testing.T) {
	all := readLog(t, kafkaLog)
	require.Empty(t, validateAll(all).Violations)
	here, later, n := map[string]int{}, 0, 0
	for i := range all {
		for _, e := range edits(all[i].record, []int32{2, 3, 4}) {
			if n++; n%10 != 0 && !testlevel.AtLeast(testlevel.Release) {
				continue
			}
			old := all[i].record
			all[i].record = e.make()
			r := validateAll(all)
			all[i].record = old
			switch {
			case len(r.Violations) == 0:
				t.Errorf("offset %d: %s: accepted", all[i].at.Offset, e.says)
			case r.Violations[0].Base == all[i].at.Base:
				here[e.kind]++
			default:
				later++
				t.Logf("offset %d: %s: found at %d: %s", all[i].at.Offset, e.says, r.Violations[0].Offset, r.Violations[0].Says)
			}
		}
	}
	t.Log(n, here, later)
	assert.Equal(t, 3181, n)
	assert.LessOrEqual(t, later, 2)
}

// A broker that registers again in one incarnation stays unfenced, and keeps leading from a directory that it no longer names.
// The next change of the partition, such as its own request for an ISR, then elects another leader.
func TestLeaderWithoutItsDirectory(t *testing.T) {
	own, other, followers := records.UUID{1}, records.UUID{2}, records.UUID{3}
	unclean := change(2, 2)
	unclean.LeaderRecoveryState = 1
	for name, next := range map[string]*records.PartitionChangeRecord{"same ISR": change(2), "unclean": unclean} {
		for dir, isExplained := range map[records.UUID]bool{other: true, own: false} {
			var log []byte
			for i, r := range []records.Record{
				&records.RegisterBrokerRecord{BrokerID: 1, Fenced: true, LogDirs: []records.UUID{own}}, fence(1, 0, -1),
				&records.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 2, Fenced: true, LogDirs: []records.UUID{followers}}, fence(2, 2, -1),
				&records.TopicRecord{Name: "orders", TopicID: orders},
				&records.PartitionRecord{TopicID: orders, Replicas: []int32{1, 2}, Isr: []int32{1, 2}, Leader: 1, Directories: []records.UUID{own, followers}},
				&records.RegisterBrokerRecord{BrokerID: 1, LogDirs: []records.UUID{dir}}, next,
			} {
				log = records.AppendBatch(log, records.Batch{Base: int64(i), Epoch: 1, Time: 1}, records.Append(nil, r, []int16{3, 1, 3, 1, 0, 1, 3, 1}[i]))
			}
			r, text := textOf(t, write(t, t.TempDir(), segment, log))
			assert.Equal(t, isExplained, len(r.Violations) == 0, "%s: %s", name, text)
		}
	}
}
