package kraftd

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// shortLog makes a leader delete its log within seconds, so that a node that returns needs a snapshot.
const shortLog = `
metadata.log.max.snapshot.interval.ms=10000
metadata.log.segment.ms=5000
metadata.max.retention.bytes=1
quorate.catchup.max.bytes=-1`

// joiningQuorum is a simulated quorum with quorate.auto.join.once.
type joiningQuorum struct {
	t         *testing.T
	world     *simhost.World
	computers map[int32]*simhost.Computer
	stop      map[int32]func() (log string)
	operator  client.Dialer
}

// newJoiningQuorum starts node 1, which leads.
func newJoiningQuorum(t *testing.T, settings string) *joiningQuorum {
	world := simhost.NewWorld(1, simhost.Hardware{Latency: time.Millisecond, Window: 1 << 20})
	operator := world.NewComputer("operator.test").Start()
	t.Cleanup(operator.Kill)
	q := &joiningQuorum{
		t: t, world: world, operator: client.Dialer{Host: operator.Host},
		computers: map[int32]*simhost.Computer{}, stop: map[int32]func() string{},
	}
	q.start(1, settings)
	time.Sleep(5 * time.Second)
	return q
}

func joiningHost(id int32) string { return fmt.Sprintf("%c.test", 'a'+id-1) }

func (q *joiningQuorum) start(id int32, settings string) {
	if q.computers[id] == nil {
		q.computers[id] = q.world.NewComputer(joiningHost(id))
		q.t.Cleanup(func() { q.stop[id]() })
	}
	format := "auto"
	if id == 1 {
		format = "bootstrap"
	}
	_, q.stop[id] = startOn(q.t, q.computers[id], joinOnce(int(id), joiningHost(id), format)+settings)
}

// ask sends a request to node 1.
func (q *joiningQuorum) ask(request kmsg.Request) kmsg.Response {
	conn, err := q.operator.Dial("a.test:9093", time.Now().Add(time.Minute))
	require.NoError(q.t, err)
	defer conn.Close()
	response, err := conn.Ask(request)
	require.NoError(q.t, err)
	return response
}

func (q *joiningQuorum) voters() []kmsg.DescribeQuorumResponseTopicPartitionReplicaState {
	describe := &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{
		{Topic: "__cluster_metadata", Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)},
	}}
	return q.ask(describe).(*kmsg.DescribeQuorumResponse).Topics[0].Partitions[0].CurrentVoters
}

// join starts the next node, and returns once all voters have its addition.
func (q *joiningQuorum) join(id int32, settings string) {
	q.start(id, settings)
	require.Eventually(q.t, func() bool {
		voters := q.voters()
		for _, v := range voters {
			if v.LogEndOffset != voters[0].LogEndOffset {
				return false
			}
		}
		return len(voters) == int(id)
	}, time.Minute, 50*time.Millisecond)
}

func (q *joiningQuorum) properties(id int32) metaprops.Properties {
	meta, err := metaprops.Read(q.computers[id].Disk(), "/data")
	require.NoError(q.t, err)
	return meta
}

// damageLog overwrites a part of the last segment.
func (q *joiningQuorum) damageLog(id int32) {
	disk, dir := q.computers[id].Disk(), path.Join("/data", metadata.LogDir)
	names, err := disk.List(dir)
	require.NoError(q.t, err)
	names = slices.DeleteFunc(names, func(name string) bool { return path.Ext(name) != ".log" })
	segment, err := disk.Open(path.Join(dir, slices.Max(names)))
	require.NoError(q.t, err)
	defer segment.Close()
	_, err = segment.WriteAt([]byte("damage"), 100)
	require.NoError(q.t, err)
}

func (q *joiningQuorum) remove(id int32) {
	meta := q.properties(id)
	response := q.ask(&kmsg.RemoveRaftVoterRequest{ClusterID: &meta.ClusterID, VoterID: id, VoterDirectoryID: meta.Directory})
	require.Zero(q.t, response.(*kmsg.RemoveRaftVoterResponse).ErrorCode)
}

func TestRepairDoesNotUndoARemoval(t *testing.T) {
	for name, isStopped := range map[string]bool{"removed while running": false, "removed while stopped": true} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T) {
				q := newJoiningQuorum(t, "")
				q.join(2, "")
				q.join(3, "")
				time.Sleep(5 * time.Second)
				if isStopped {
					q.stop[3]()
				}
				q.remove(3)
				if isStopped {
					q.start(3, "")
				}
				time.Sleep(20 * time.Second)

				q.damageLog(3)
				time.Sleep(node.DefaultCheckEvery + time.Minute)

				before, after, repaired := strings.Cut(q.stop[3](), "restarting for a repair")
				require.True(t, repaired, before)
				require.Contains(t, before, "removed from the voters")
				require.Contains(t, after, "is Follower")
				require.NotContains(t, after, "AddRaftVoter")
				require.NotContains(t, before+after, "should vote")
			})
		})
	}
}

// The node loses its log with its addition, which the leader's snapshot lacks too. Only the process knows that it has voted.
func TestRemovalDuringARepair(t *testing.T) {
	simulate(t, func(t *testing.T) {
		q := newJoiningQuorum(t, shortLog)
		q.join(2, shortLog)
		q.join(3, frequentChecks)
		time.Sleep(time.Second)
		for _, id := range []int32{1, 2} {
			q.computers[id].Cut(q.computers[3], 40*time.Second)
			q.computers[3].Cut(q.computers[id], 40*time.Second)
		}
		disk := q.computers[3].Disk().(*fs.Double)
		disk.Fail(func(op fs.Op) fs.Fault { // the node would save its state in a snapshot before the repair
			if op.Kind == fs.OpCreate && strings.Contains(op.Path, ".checkpoint") {
				return fs.Error
			}
			return fs.None
		})
		q.damageLog(3)
		time.Sleep(5 * time.Second)
		disk.Fail(func(fs.Op) fs.Fault { return fs.None })
		q.remove(3)
		time.Sleep(time.Minute)

		require.False(t, q.votes(3))
		_, after, _ := strings.Cut(q.stop[3](), "restarting for a repair")
		require.Contains(t, after, "is Follower")
	})
}

// Node 3 is killed and removed, and learns that from a snapshot. Each case leaves it one proof that its addition was committed.
func TestRemovalInASnapshot(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	for proof, c := range map[string]struct {
		beforeKill    func(*joiningQuorum)
		changesLeader bool
	}{
		"the snapshot's epoch":     {func(*joiningQuorum) {}, false},
		"the saved high watermark": {func(*joiningQuorum) { time.Sleep(5 * time.Second) }, true},
		"a later voter set":        {func(q *joiningQuorum) { q.join(4, shortLog) }, true},
	} {
		t.Run(proof, func(t *testing.T) {
			simulate(t, func(t *testing.T) {
				q := newJoiningQuorum(t, shortLog)
				q.join(2, shortLog)
				q.join(3, "")
				c.beforeKill(q)
				q.stop[3]()
				q.remove(3)
				if c.changesLeader {
					q.stop[1]()
					q.start(1, shortLog)
				}
				time.Sleep(time.Minute)

				q.start(3, "")
				time.Sleep(20 * time.Second)
				log := q.stop[3]()
				require.Contains(t, log, "removed from the voters")
				require.NotContains(t, log, "AddRaftVoter")
			})
		})
	}
}
