package brokers

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
	"github.com/quorate/quorate/traces/metadatalog"
)

// fixture is a controller without a quorum. Its decisions commit at once and go to a log, which is validated when the
// test ends.
type fixture struct {
	*testing.T
	m    *image.Image
	log  []byte
	next int64
	now  time.Time
	env  Env
}

const (
	timeout = 9 * time.Second
	latest  = metadata.LatestProduction
)

func newFixture(t *testing.T, features ...string) *fixture {
	r := &fixture{T: t, m: image.New(), now: time.UnixMilli(1_700_000_000_000)}
	r.env = Env{ClusterID: "it", Sessions: NewSessions(timeout), Random: rand.New(rand.NewPCG(1, 2)),
		Defaults: Defaults{NumPartitions: 1, ReplicationFactor: 3, MinInsyncReplicas: 1}}
	r.commit(&records.FeatureLevelRecord{Name: metadata.VersionFeature, FeatureLevel: int16(latest)})
	for _, f := range features {
		r.commit(&records.FeatureLevelRecord{Name: f, FeatureLevel: 1})
	}
	t.Cleanup(r.checkInvariants)
	return r
}

// commit writes records.
func (r *fixture) commit(all ...records.Record) {
	var values [][]byte
	for _, record := range all {
		values = append(values, image.Encode(record, latest))
	}
	r.write(values)
}

// write appends a batch of records, and replays it as decoded.
func (r *fixture) write(values [][]byte) {
	if len(values) == 0 {
		return
	}
	for i, v := range values {
		read, _, err := records.Decode(v)
		require.NoError(r, err)
		require.NoError(r, r.m.Replay(read, r.next+int64(i)))
	}
	r.log = records.AppendBatch(r.log, records.Batch{Base: r.next, Epoch: 1, Time: r.now.UnixMilli()}, values...)
	r.next += int64(len(values))
}

func (r *fixture) checkInvariants() {
	name := filepath.Join(r.TempDir(), "00000000000000000000.log")
	require.NoError(r, os.WriteFile(name, r.log, 0o644))
	report, err := metadatalog.Check(name)
	require.NoError(r, err)
	assert.Empty(r, report.Violations)
	assert.Empty(r, report.Unknown)
}

// at returns the Env of the next decision.
func (r *fixture) at() *Env {
	r.env.Next, r.env.Now = r.next, r.now
	return &r.env
}

// request returns the registration of a broker's nth process.
func request(id int32, life byte) *kmsg.BrokerRegistrationRequest {
	q := kmsg.NewPtrBrokerRegistrationRequest()
	q.Version, q.BrokerID, q.ClusterID, q.IncarnationID = 4, id, "it", [16]byte{byte(id), life}
	q.Features = []kmsg.BrokerRegistrationRequestFeature{
		{Name: metadata.VersionFeature, MinSupportedVersion: 7, MaxSupportedVersion: int16(latest)},
		{Name: metadata.ELRFeature, MaxSupportedVersion: 1},
	}
	q.LogDirs = [][16]byte{{byte(id), 100}}
	return q
}

func (r *fixture) register(q *kmsg.BrokerRegistrationRequest) (epoch int64, code int16) {
	all, resp := Register(r.m, q, r.at())
	r.write(all)
	return resp.BrokerEpoch, resp.ErrorCode
}

// heartbeat sends a heartbeat with the current epoch of a broker that has read the whole log.
func (r *fixture) heartbeat(id int32, change ...func(*kmsg.BrokerHeartbeatRequest)) *kmsg.BrokerHeartbeatResponse {
	q := kmsg.NewPtrBrokerHeartbeatRequest()
	q.Version, q.BrokerID, q.BrokerEpoch, q.CurrentMetadataOffset = 2, id, r.m.Brokers[id].BrokerEpoch, r.next-1
	for _, c := range change {
		c(q)
	}
	r.env.Sessions.Heard(q, r.now)
	all, resp := r.decideHeartbeat(q)
	r.write(all)
	return resp
}

// decideHeartbeat calls Heartbeat, and checks that UnchangedHeartbeat agrees with it.
func (r *fixture) decideHeartbeat(q *kmsg.BrokerHeartbeatRequest) ([][]byte, *kmsg.BrokerHeartbeatResponse) {
	unchanged := UnchangedHeartbeat(r.m, q, r.env.Sessions, r.now)
	all, resp := Heartbeat(r.m, q, r.at())
	if unchanged != nil {
		require.Empty(r, all)
		require.Equal(r, resp, unchanged)
	} else if !q.WantShutdown && !r.m.Brokers[q.BrokerID].InControlledShutdown && len(q.OfflineLogDirs) == 0 {
		require.NotEmpty(r, all, "the heartbeat would wait for nothing")
	}
	return all, resp
}

func wantsShutdown(q *kmsg.BrokerHeartbeatRequest) { q.WantShutdown = true }

// start registers and unfences brokers.
func (r *fixture) start(ids ...int32) {
	for _, id := range ids {
		_, code := r.register(request(id, 1))
		require.Zero(r, code)
	}
	for _, id := range ids {
		require.False(r, r.heartbeat(id).IsFenced)
	}
}

// advanceTime advances the clock, with heartbeats from the alive brokers only, and fences every broker whose
// session has expired.
func (r *fixture) advanceTime(alive ...int32) {
	r.env.Sessions.Ended(r.m, r.now) // start a session for each broker
	r.now = r.now.Add(timeout)
	for _, id := range alive {
		r.heartbeat(id)
	}
	r.now = r.now.Add(time.Second)
	for {
		id, ok := r.env.Sessions.Ended(r.m, r.now)
		if !ok {
			return
		}
		r.write(Fence(r.m, id, r.at()))
	}
}

var orders = records.UUID{7, 7}

// topic creates the topic orders, with one partition for each replica list and all replicas in sync.
func (r *fixture) topic(replicas ...[]int32) {
	all := []records.Record{&records.TopicRecord{Name: "orders", TopicID: orders}}
	for i, ids := range replicas {
		p := &records.PartitionRecord{TopicID: orders, PartitionID: int32(i), Replicas: ids, Isr: ids, Leader: ids[0]}
		for _, id := range ids {
			p.Directories = append(p.Directories, r.m.Brokers[id].LogDirs[0])
		}
		all = append(all, p)
	}
	r.commit(all...)
}

func (r *fixture) partition(i int32) *records.PartitionRecord { return r.m.Partition(orders, i) }

func (r *fixture) minISR(n string) {
	r.commit(&records.ConfigRecord{ResourceType: 2, ResourceName: "orders", Name: "min.insync.replicas", Value: &n})
}

// is checks the leader, ISR and ELR of a partition.
func (r *fixture) is(i, leader int32, isr, elr []int32) {
	r.Helper()
	p := r.partition(i)
	assert.Equal(r, leader, p.Leader, "leader")
	assert.ElementsMatch(r, isr, p.Isr, "ISR")
	assert.ElementsMatch(r, elr, p.EligibleLeaderReplicas, "ELR")
}
