package metadatalog

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/bundle"
	"github.com/quorate/quorate/kafka/records"
)

// testLog is a log that a test builds, one controller operation at a time.
type testLog struct {
	bytes []byte
	end   int64
	time  int64
	epoch int32
}

func (m *testLog) op(all ...records.Record) *testLog {
	var values [][]byte
	for _, r := range all {
		version := int16(0)
		if c, ok := r.(*records.PartitionChangeRecord); ok && (c.EligibleLeaderReplicas != nil || c.LastKnownElr != nil) {
			version = 2
		}
		if _, ok := r.(*records.BrokerRegistrationChangeRecord); ok {
			version = 1
		}
		values = append(values, records.Append(nil, r, version))
	}
	m.time += 1000
	m.bytes = records.AppendBatch(m.bytes, records.Batch{Base: m.end, Epoch: max(1, m.epoch), Time: 1_700_000_000_000 + m.time}, values...)
	m.end += int64(len(all))
	return m
}

var orders = records.UUID{7}

// change returns a change record for orders-0. It sets the leader unless leader is noChange.
func change(leader int32, isr ...int32) *records.PartitionChangeRecord {
	return &records.PartitionChangeRecord{TopicID: orders, Leader: leader, Isr: isr, LeaderRecoveryState: -1}
}

func fence(id int32, epoch int64, how int8) *records.BrokerRegistrationChangeRecord {
	return &records.BrokerRegistrationChangeRecord{BrokerID: id, BrokerEpoch: epoch, Fenced: how}
}

// three returns the log of a cluster with three brokers and one partition replicated on all of them. The broker
// epochs are 0, 1 and 2, and the next offset is 8.
func three() *testLog {
	m := &testLog{}
	for id := range int32(3) {
		m.op(&records.RegisterBrokerRecord{BrokerID: id + 1, IncarnationID: records.UUID{byte(id)}, BrokerEpoch: int64(id), Fenced: true})
	}
	m.op(fence(1, 0, -1)).op(fence(2, 1, -1)).op(fence(3, 2, -1))
	return m.op(&records.TopicRecord{Name: "orders", TopicID: orders},
		&records.PartitionRecord{TopicID: orders, Replicas: []int32{1, 2, 3}, Isr: []int32{1, 2, 3}, Leader: 1})
}

func write(t *testing.T, dir, name string, b []byte) string {
	require.NoError(t, os.MkdirAll(dir, 0o755))
	name = filepath.Join(dir, name)
	require.NoError(t, os.WriteFile(name, b, 0o644))
	return name
}

const segment = "00000000000000000000.log"

func checked(t *testing.T, m *testLog) *Report {
	r, err := Check(write(t, t.TempDir(), segment, m.bytes))
	require.NoError(t, err)
	return r
}

// TestKafka checks that the log of a Kafka 4.4.0 controller is accepted, and checks its summary.
func TestKafka(t *testing.T) {
	r, err := Check(kafkaLog)
	require.NoError(t, err)
	assert.Empty(t, r.Violations)
	assert.Empty(t, r.Unknown)
	assert.EqualValues(t, 1120, r.Records)
	assert.Equal(t, Elections{Clean: 62, FromELR: 14, Unclean: 123, Lost: 122}, r.Elections)
	assert.Equal(t, 26, r.Weak)
	var text bytes.Buffer
	require.NoError(t, r.WriteText(&text))
	for _, line := range []string{
		"3 topics, 120 partitions, metadata.version 33", "1 leads the quorum in epoch 2", "broker 2 wants to stop", "accepted:",
		"clicks-2     1m33.443s  to offset 1115", "this is what Kafka 4.0 to 4.4 do when a reassignment ends",
	} {
		assert.Contains(t, text.String(), line)
	}
	text.Reset()
	require.NoError(t, r.WriteHTML(&text))
	assert.Equal(t, 18, strings.Count(text.String(), "<rect "))
	_, err = json.Marshal(r)
	require.NoError(t, err)
}

// TestKafkaSnapshots checks that Kafka's snapshots match its log, and that the log can be validated from each of
// them.
func TestKafkaSnapshots(t *testing.T) {
	const dir = "testdata/snapshots"
	r, err := Check(dir)
	require.NoError(t, err)
	assert.Empty(t, r.Violations)
	assert.Len(t, r.Files, 4)
	for _, from := range []int64{302, 600, 1262} {
		part := t.TempDir()
		require.NoError(t, os.CopyFS(part, os.DirFS(dir)))
		whole := file{name: filepath.Join(part, segment+".zst")}
		f, err := bundle.NewReader(whole.name)
		require.NoError(t, err)
		log, err := io.ReadAll(f)
		require.NoError(t, err)
		require.NoError(t, f.Close())
		batches := records.NewReader(bytes.NewReader(log))
		for at := batches.Position; ; at = batches.Position {
			b, err := batches.Next()
			require.NoError(t, err)
			if b.Base >= from {
				write(t, part, fmt.Sprintf("%020d.log", b.Base), log[at:])
				break
			}
		}
		require.NoError(t, os.Remove(whole.name))
		r, err := Check(part)
		require.NoError(t, err)
		assert.Empty(t, r.Violations, from)
		assert.Equal(t, 120, r.Partitions)
		assert.Equal(t, from, r.From)
		assert.EqualValues(t, 1345, r.To)
	}
}

var update = flag.Bool("update", false, "rewrite testdata/KAFKA-13173.log")

// TestSessionsTogether reproduces the log of KAFKA-13173: brokers 1 and 2 fail together, and the controller
// computes the second change from a state in which broker 1 is still alive.
func TestSessionsTogether(t *testing.T) {
	m := three().op(change(2, 2, 3), fence(1, 0, 1), change(noChange, 1, 3), fence(2, 1, 1))
	const name = "testdata/KAFKA-13173.log"
	if *update {
		require.NoError(t, os.WriteFile(name, m.bytes, 0o644))
	}
	r, err := Check(name)
	require.NoError(t, err)
	kept, err := os.ReadFile(name)
	require.NoError(t, err)
	require.Equal(t, m.bytes, kept, "go test -update rewrites it")
	require.NotEmpty(t, r.Violations)
	v := r.Violations[0]
	assert.EqualValues(t, 10, v.Offset)
	assert.Contains(t, v.Known, "KAFKA-13173")
	assert.Equal(t, "orders", v.Topic)
	require.NotEmpty(t, v.Story)
	assert.Contains(t, strings.Join(v.Story, "\n"), "broker 1 left: leader 2, leader epoch 1, ISR [2 3]\noffset 9, 22:13:28.000: broker 1 is fenced")
	var text bytes.Buffer
	require.NoError(t, r.WriteText(&text))
	assert.Contains(t, text.String(), "REJECTED")
}

// TestOffline checks that the report names the brokers that a leaderless partition waits for.
func TestOffline(t *testing.T) {
	lost := change(-1)
	lost.Isr, lost.EligibleLeaderReplicas, lost.LastKnownElr = []int32{}, []int32{2, 3}, []int32{3}
	m := &testLog{}
	m.op(&records.FeatureLevelRecord{Name: "eligible.leader.replicas.version", FeatureLevel: 1})
	two := "2"
	m.op(&records.ConfigRecord{ResourceType: 4, Name: "min.insync.replicas", Value: &two})
	for id := range int32(3) {
		m.op(&records.RegisterBrokerRecord{BrokerID: id + 1, IncarnationID: records.UUID{byte(id)}, BrokerEpoch: m.end, Fenced: true}).op(fence(id+1, m.end-1, -1))
	}
	m.op(&records.TopicRecord{Name: "orders", TopicID: orders}, &records.PartitionRecord{TopicID: orders, Replicas: []int32{1, 2, 3}, Isr: []int32{1, 2, 3}, Leader: 1})
	m.op(change(2, 2, 3), fence(1, 2, 1))
	second := change(3, 3)
	second.EligibleLeaderReplicas = []int32{2}
	m.op(second, fence(2, 4, 1)).op(lost, fence(3, 6, 1))
	r := checked(t, m)
	assert.Empty(t, r.Violations)
	require.Len(t, r.Leaderless, 1)
	assert.Equal(t, []int32{2, 3}, r.Leaderless[0].WaitsFor)
	var text bytes.Buffer
	require.NoError(t, r.WriteText(&text))
	assert.Contains(t, text.String(), "to the end; it waits for broker 2 or 3")
	assert.Contains(t, text.String(), "WARNING: 1 partition without a leader at the end")
	assert.Equal(t, map[string][]int32{"orders": {0}}, r.Offline)
	assert.Empty(t, r.MayHaveLost)

	// Broker 1 is back, and a controller with KAFKA-19522 elects 3, which is down.
	none := change(noChange)
	none.EligibleLeaderReplicas = []int32{}
	dead := change(3, 3)
	dead.LastKnownElr, dead.LeaderRecoveryState = []int32{}, 1
	r = checked(t, m.op(none).op(fence(1, 2, -1), dead))
	require.NotEmpty(t, r.Violations)
	last := r.Violations[len(r.Violations)-1]
	assert.Equal(t, "LeaderHasSession", last.Rule)
	assert.Equal(t, map[string][]int32{"orders": {0}}, r.MayHaveLost)
	assert.Contains(t, last.Known, "KAFKA-19522")
}

func TestBroken(t *testing.T) {
	for name, c := range map[string]struct {
		log    *testLog
		rule   string
		offset int64
		says   string
	}{
		"a fenced broker leads": {three().op(fence(1, 0, 1)), "LeaderHasSession", 8, "leader 1 is fenced"},
		"nobody leads":          {three().op(change(-1, 1, 2, 3)), "Change", 8, "leader -1 where the rules give 2"},
		"the wrong one leads":   {three().op(change(3, 2, 3), fence(1, 0, 1)), "Change", 8, "leader 3 where the rules give"},
		"a fenced one joins":    {three().op(change(noChange, 1, 2), fence(3, 2, 1)).op(change(noChange, 1, 2, 3)), "Change", 10, "ISR [1 2 3] where the rules give [1 2]"},
		"another broker's end":  {three().op(fence(1, 9, 1)), "BrokerEpoch", 8, "with epoch 9, but the broker's epoch is 0"},
		"an earlier epoch": {func() *testLog {
			m := three()
			m.epoch = 3
			m.op(&records.NoOpRecord{})
			m.epoch = 2
			return m.op(&records.NoOpRecord{})
		}(), "EpochGrows", 9, "epoch 2, but the previous batch has epoch 3"},
	} {
		r := checked(t, c.log)
		require.NotEmpty(t, r.Violations, name)
		assert.Equal(t, c.rule, r.Violations[0].Rule, name)
		assert.Equal(t, c.offset, r.Violations[0].Offset, name)
		assert.Contains(t, r.Violations[0].Says, c.says, name)
	}
}

// TestFromZooKeeper checks that partitions migrated from ZooKeeper may keep their epochs.
func TestFromZooKeeper(t *testing.T) {
	moved := &records.PartitionRecord{TopicID: orders, PartitionID: 1, Replicas: []int32{1, 2}, Isr: []int32{2}, Leader: 2, LeaderEpoch: 40, PartitionEpoch: 70}
	assert.NotEmpty(t, checked(t, three().op(moved)).Violations)
	r := checked(t, three().op(&records.ZkMigrationStateRecord{ZkMigrationState: 2}, moved, &records.ZkMigrationStateRecord{ZkMigrationState: 3}))
	assert.Empty(t, r.Violations)
	require.Len(t, r.Unknown, 1)
	assert.Contains(t, r.Unknown[0].What, "moved from ZooKeeper")
	assert.False(t, r.Newer)
}

// TestSnapshots checks that a log with a deleted prefix continues from a snapshot, and that later snapshots must
// match the log.
func TestSnapshots(t *testing.T) {
	whole := three()
	cut := len(whole.bytes)
	whole.op(change(2, 2, 3), fence(1, 0, 1)) // 8, 9
	state := func(isr ...int32) []byte {
		m := &testLog{}
		for id := range int32(3) {
			m.op(&records.RegisterBrokerRecord{BrokerID: id + 1, IncarnationID: records.UUID{byte(id)}, BrokerEpoch: int64(id), Fenced: id == 0 && len(isr) == 2})
		}
		leader, epoch := isr[0], int32(3-len(isr))
		return m.op(&records.TopicRecord{Name: "orders", TopicID: orders},
			&records.PartitionRecord{TopicID: orders, Replicas: []int32{1, 2, 3}, Isr: isr, Leader: leader, LeaderEpoch: epoch, PartitionEpoch: epoch}).bytes
	}
	dir := t.TempDir()
	write(t, dir, "00000000000000000008.log", whole.bytes[cut:])
	r, err := Check(dir)
	require.NoError(t, err)
	assert.Contains(t, strings.Join(r.Unchecked, ""), "there is no snapshot to start from")
	write(t, dir, "00000000000000000008-0000000001.checkpoint", state(1, 2, 3))
	write(t, dir, "00000000000000000010-0000000001.checkpoint", state(2, 3))
	r, err = Check(dir)
	require.NoError(t, err)
	assert.Empty(t, r.Violations)
	assert.Len(t, r.Files, 3)
	assert.Equal(t, 1, r.Partitions)
	write(t, dir, "00000000000000000010-0000000001.checkpoint", state(3, 2))
	r, err = Check(dir)
	require.NoError(t, err)
	require.Len(t, r.Violations, 1)
	assert.Equal(t, "SnapshotAgrees", r.Violations[0].Rule)
	assert.Contains(t, r.Violations[0].Says, "leader 3, leader epoch 1, ISR [2 3]; the log gives partition epoch 1, leader 2")
}

// TestCopies checks that a copy may end earlier, and may have records that a later leader replaced.
func TestCopies(t *testing.T) {
	dir := t.TempDir()
	at := func(id, sub string, m *testLog) { write(t, filepath.Join(dir, id, sub), segment, m.bytes) }
	behind, parted, ahead := three(), three(), three()
	parted.op(change(2, 2, 3))
	ahead.epoch = 2
	ahead.op(&records.NoOpRecord{}).op(&records.NoOpRecord{})
	at("1", LogDir, behind)
	at("2", LogDir, parted)
	at("3", LogDir, ahead)
	at("3", "orders-0", &testLog{bytes: []byte("a partition of a topic")})
	r, err := Check(dir)
	require.NoError(t, err)
	assert.Empty(t, r.Violations)
	assert.EqualValues(t, 10, r.To)
	notes := strings.Join(r.Notes, "\n")
	assert.Contains(t, notes, "up to its end, offset 8")
	require.Len(t, r.Divergences, 1)
	assert.Contains(t, r.Divergences[0].Text, "records of epoch 1 at offsets 8 to 8")
	assert.Contains(t, r.Divergences[0].Text, "cannot tell whether they were committed")
	assert.True(t, r.Accepted())

	parted = three()
	parted.epoch = 2
	at("2", LogDir, parted.op(change(2, 2, 3)))
	r, err = Check(dir)
	require.NoError(t, err)
	require.Len(t, r.Violations, 1)
	assert.Equal(t, "LogMatching", r.Violations[0].Rule)

	at("2", LogDir, (&testLog{}).op(&records.NoOpRecord{}))
	_, err = Check(dir)
	assert.ErrorContains(t, err, "they are logs of two clusters")
}

func TestFiles(t *testing.T) {
	dir := t.TempDir()
	_, err := Check(dir)
	assert.ErrorContains(t, err, "no metadata log. It is in the directory __cluster_metadata-0")
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	z.Write(three().bytes)
	require.NoError(t, z.Close())
	for _, name := range []string{segment + ".gz", segment} {
		packedLog, err := Check(write(t, t.TempDir(), name, packed.Bytes()))
		require.NoError(t, err)
		assert.EqualValues(t, 8, packedLog.Records)
	}
	_, err = Check(filepath.Join(dir, "nothing"))
	assert.ErrorContains(t, err, "nothing")
	_, err = Check(write(t, dir, "server.log", []byte("[2026-12-24 11:46:25,657] INFO Kafka Server started (kafka.server.KafkaRaftServer)")))
	assert.ErrorContains(t, err, "not a metadata log")
	topic := records.AppendBatch(nil, records.Batch{}, []byte(`{"order": 7}`))
	_, err = Check(write(t, dir, "00000000000000000000.log", topic))
	assert.ErrorContains(t, err, "Is it the log of a topic?")
	m := three()
	m.op(&records.NoOpRecord{})
	r, err := Check(write(t, dir, "copy of the log", m.bytes[:len(m.bytes)-3]))
	require.NoError(t, err)
	assert.Contains(t, strings.Join(r.Notes, ""), "the last write or the copy is incomplete")
	assert.EqualValues(t, 8, r.To)

	unknown := records.AppendBatch(nil, records.Batch{Base: 9, Epoch: 1}, []byte{1, 77, 0}, []byte{1, 77, 0})
	r, err = Check(write(t, dir, segment, append(m.bytes, unknown...)))
	require.NoError(t, err)
	require.Len(t, r.Unknown, 1)
	assert.Equal(t, Unknown{"unknown record type 77, version 0", 9, 2}, r.Unknown[0])
	assert.NoError(t, r.WriteText(io.Discard))
}

func TestReorderedISR(t *testing.T) {
	assert.Empty(t, checked(t, three().op(change(noChange, 2, 1, 3))).Violations)
	assert.Len(t, checked(t, three().op(change(noChange, 1, 2, 3))).Violations, 1)
}

// A voter change between pipelined decisions lowers a broker's epoch by one, and no more.
func TestBrokerEpochAfterControlRecord(t *testing.T) {
	for epoch, violations := range map[int64]int{10: 0, 9: 0, 8: 1} {
		m := three()
		m.bytes = records.AppendBatch(m.bytes, records.Batch{Base: m.end, Epoch: 1, Control: true}, []byte{0})
		m.end++
		m.op(&records.NoOpRecord{}).op(&records.RegisterBrokerRecord{BrokerID: 4, BrokerEpoch: epoch, Fenced: true})
		assert.Len(t, checked(t, m).Violations, violations, "epoch %d", epoch)
	}
}

// Reverting a reassignment whose only in-sync replica is new puts the first replica into the ISR.
func TestUncleanCancellation(t *testing.T) {
	m := three()
	adding := change(noChange)
	adding.Replicas, adding.AddingReplicas = []int32{1, 2, 3}, []int32{2, 3}
	shrunk, cancelled := change(1, 1), change(-1, 1)
	shrunk.Replicas = []int32{1}
	cancelled.Replicas, cancelled.AddingReplicas = []int32{1}, []int32{}
	m.op(shrunk).op(adding).op(change(noChange, 1, 2)).op(change(2, 2), fence(1, 0, 1)).op(cancelled)
	require.True(t, checked(t, m).Accepted())
}

// The last leader is elected only while eligible leader replicas are enabled.
func TestLastLeaderWithoutELR(t *testing.T) {
	for level := range int16(2) {
		const feature = "eligible.leader.replicas.version"
		offline := change(-1)
		offline.Isr, offline.LastKnownElr = []int32{}, []int32{1}
		m := three().op(change(noChange, 1)).op(&records.FeatureLevelRecord{Name: feature, FeatureLevel: 1})
		m.op(offline, fence(1, 0, 1)).op(&records.FeatureLevelRecord{Name: feature, FeatureLevel: level}).op(fence(1, 0, -1))
		require.Equal(t, level == 0, checked(t, m).Accepted())
	}
}

// Kafka still elects an eligible leader replica after the feature was disabled (PartitionChangeBuilder.isValidNewLeader).
func TestELROutlivesFeature(t *testing.T) {
	const feature = "eligible.leader.replicas.version"
	for leader, valid := range map[int32]bool{1: true, 2: false} {
		offline, elect := change(-1), change(leader, leader)
		offline.Isr, offline.EligibleLeaderReplicas, offline.LastKnownElr = []int32{}, []int32{1}, []int32{1}
		elect.EligibleLeaderReplicas = []int32{}
		m := three().op(change(noChange, 1)).op(&records.FeatureLevelRecord{Name: feature, FeatureLevel: 1})
		m.op(offline, fence(1, 0, 1)).op(&records.FeatureLevelRecord{Name: feature}).op(fence(1, 0, -1), elect)
		require.Equal(t, valid, checked(t, m).Accepted(), "leader %d", leader)
	}
}

// A leader from the ELR commits alone if the minimum has dropped to 1, so the other eligible replicas are cleared. The
// minimum also drops without any record about the ELR, when a topic's first partition loses replicas.
func TestELRClearedByElection(t *testing.T) {
	minISR := func(n string) records.Record {
		return &records.ConfigRecord{ResourceType: 2, ResourceName: "orders", Name: "min.insync.replicas", Value: &n}
	}
	shrink, elect := change(noChange, 1), change(2, 2)
	shrink.EligibleLeaderReplicas, elect.EligibleLeaderReplicas = []int32{2, 3}, []int32{}
	m := three().op(&records.FeatureLevelRecord{Name: "eligible.leader.replicas.version", FeatureLevel: 1}, minISR("3"))
	assert.Zero(t, checked(t, m.op(shrink).op(minISR("1")).op(elect, fence(1, 0, 1))).Broken["Change"])
}

// Kafka stores a setting as the administrator wrote it, and reads it with Java's rules.
func TestSpellingsOfMinISR(t *testing.T) {
	for _, value := range []string{"3", " 3\t", "+3", "003", "09", "٣"} {
		shrink := change(noChange, 1)
		shrink.EligibleLeaderReplicas = []int32{2, 3}
		assert.Zero(t, checked(t, withMinISR(value).op(shrink)).Broken["Change"], "%q", value)
		assert.NotZero(t, checked(t, withMinISR(value).op(change(noChange, 1))).Broken["Change"], "%q, without an ELR", value)
	}
}

// withMinISR returns a log with ELR enabled, whose topic overrides a min.insync.replicas of 1.
func withMinISR(value string) *testLog {
	return three().op(&records.FeatureLevelRecord{Name: "eligible.leader.replicas.version", FeatureLevel: 1},
		&records.ConfigRecord{ResourceType: 4, Name: "min.insync.replicas", Value: new("1")},
		&records.ConfigRecord{ResourceType: 2, ResourceName: "orders", Name: "min.insync.replicas", Value: &value})
}

// A leader cannot reorder an ISR that has a broker in controlled shutdown.
func TestReorderedISRMustBeEligible(t *testing.T) {
	require.True(t, checked(t, three().op(change(noChange, 1, 3, 2))).Accepted())
	stopping := &records.BrokerRegistrationChangeRecord{BrokerID: 1, InControlledShutdown: 1}
	violations := checked(t, three().op(stopping, change(noChange, 1, 3, 2))).Violations
	require.Len(t, violations, 1)
	require.Contains(t, violations[0].Says, "it changes nothing")
}

func TestClusterIDIsKnown(t *testing.T) {
	id := records.Append(nil, &records.ClusterIDRecord{ClusterID: "a"}, 0)
	for record, newer := range map[string]bool{string(id): false, "\x01\x1e\x00\x02a\x00": false, "\x01\x1e\x00\x02a\x00\x07": true} {
		r, err := Check(write(t, t.TempDir(), segment, records.AppendBatch(nil, records.Batch{Epoch: 1}, []byte(record))))
		require.NoError(t, err)
		assert.Equal(t, newer, r.Newer, "%q", record)
	}
}

// kraftd forgets a last known leader whose directory is gone. The partition may then stay without a leader.
func TestEmptiedLastLeader(t *testing.T) {
	offline, forget := change(-1), change(noChange)
	offline.Isr, offline.LastKnownElr, forget.LastKnownElr = []int32{}, []int32{1}, []int32{}
	m := three().op(change(noChange, 1))
	m.op(&records.FeatureLevelRecord{Name: "eligible.leader.replicas.version", FeatureLevel: 1})
	m.op(offline, fence(1, 0, 1)).op(forget).op(fence(1, 0, -1))
	require.True(t, checked(t, m).Accepted())

	var text strings.Builder
	require.NoError(t, checked(t, m.op(change(1, 1))).WriteText(&text))
	require.Equal(t, 2, strings.Count(text.String(), "broker 1 stopped uncleanly, or lost a directory"), text.String())
}
