package scenarios

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/kafka/records"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// observer returns a broker with empty directories, configured with the given voters.
func observer(t *testing.T, voters string, lines ...string) *nodeDirs {
	return newNodeDirs(t, observerConfig(voters, lines...)...)
}

func observerConfig(voters string, lines ...string) []string {
	return append(append(slices.Clone(broker), "controller.quorum.voters="+voters,
		"controller.quorum.election.timeout.ms=500", "controller.quorum.fetch.timeout.ms=1000"), lines...)
}

// knows waits until the node has stored the cluster id in both directories and runs its replica.
func (p *nodeDirs) knows(id string, s *process) {
	p.t.Helper()
	s.awaitLog("learned the cluster id")
	s.awaitLog("serves")
	for i := range 2 {
		m := p.meta(i)
		require.Equal(p.t, 1, m.Version, "Kafka reads only version 1")
		require.Equal(p.t, id, m.ClusterID)
	}
}

// waitsForID waits until the node has read a whole log without finding an id. It must have stored none of it.
func (p *nodeDirs) waitsForID(s *process) {
	p.t.Helper()
	s.awaitLog("has no cluster id: format this node")
	require.NoDirExists(p.t, p.path("d0/"+metadata.LogDir))
}

// requireIDAfterLearning checks the cluster id in the requests that the leader received: it must be null until the
// node learns the id, and never null afterwards.
func requireIDAfterLearning(t *testing.T, p *recorder, id string) {
	t.Helper()
	eventually(t, "requests carry the id", func() bool { return slices.Contains(p.requestsSeen(), "Fetch "+id) })
	known := false
	for _, r := range p.requestsSeen() {
		known = known || strings.HasSuffix(r, " "+id)
		require.False(t, known && strings.HasSuffix(r, " null"), "%v", p.requestsSeen())
		ofScan := []string{"ApiVersions", "Fetch null", "DescribeQuorum", "FetchSnapshot null"}
		require.Contains(t, append(ofScan, "Fetch "+id, "FetchSnapshot "+id, "BrokerRegistration "+id), r)
	}
	eventually(t, "the registration carries the id", func() bool { return slices.Contains(p.requestsSeen(), "BrokerRegistration "+id) })
}

var _ = add(25, "a broker with empty directories learns the id by Fetch, and registers with it", func(t *testing.T) {
	q := newQuorum(t, 1, "A", bootstrapOf("A"))
	proxy := newProxy(t, q.addrs[0])
	p := observer(t, "1@"+proxy.addr)
	s := p.launch()
	eventually(t, "it is formatted", func() bool { _, err := os.Stat(p.path("d0/meta.properties")); return err == nil })
	dirs := []metaprops.Properties{p.meta(0), p.meta(1)}
	for _, m := range dirs {
		require.Equal(t, 2, m.Version)
		require.Empty(t, m.ClusterID)
		require.NotZero(t, m.Directory)
	}
	q.start()
	p.knows("A", s)
	second, err := os.ReadFile(p.path("d0/" + metaprops.CopyName))
	require.NoError(t, err)
	require.Contains(t, string(second), "cluster.id=A", "the second copy must be able to restore the id")
	for i, before := range dirs {
		before.Version, before.ClusterID = 1, "A"
		require.Equal(t, before, p.meta(i), "nothing else changes")
	}
	requireIDAfterLearning(t, proxy, "A")
	require.Contains(t, proxy.requestsSeen(), "Fetch null")
	require.NotContains(t, p.names(), zeroName)
})

// behind runs a single-voter quorum until its log start has moved past the bootstrap records.
func behind(t *testing.T, id string) *quorum {
	q := newQuorum(t, 1, id, bootstrapOf(id), "metadata.log.max.record.bytes.between.snapshots=100", "metadata.max.retention.bytes=0")
	q.start()
	p := q.places[0]
	for i := 0; ; i++ {
		if _, err := os.Stat(p.path(zeroName)); os.IsNotExist(err) {
			return q
		}
		q.set("a", fmt.Sprint(i))
	}
}

var _ = add(26, "the same by FetchSnapshot, where the log starts after the bootstrap", func(t *testing.T) {
	q := behind(t, "A")
	proxy := newProxy(t, q.addrs[0])
	p := observer(t, "1@"+proxy.addr)
	p.knows("A", p.launch())
	requireIDAfterLearning(t, proxy, "A")
	require.Contains(t, proxy.requestsSeen(), "FetchSnapshot null")
})

var _ = add(27, "killed between two directories: the other is completed without the network", func(t *testing.T) {
	p := observer(t, "1@"+ports(t, 1)[0])
	d0 := metaprops.Properties{Version: 2, NodeID: 4, Directory: metaprops.NewDirectoryID()}
	d1 := metaprops.Properties{Version: 2, NodeID: 4, Directory: metaprops.NewDirectoryID(), ClusterID: "A"}
	p.setMeta(0, d0)
	p.setMeta(1, d1)
	p.launch().awaitLog("serves")
	d0.Version, d0.ClusterID = 1, "A"
	require.Equal(t, d0, p.meta(0))
	require.Equal(t, d1, p.meta(1))
})

var _ = add(28, "a node without an id, restarted against another cluster: it joins that cluster, and has no record of the first", func(t *testing.T) {
	// Both logs have a batch that ends at offset 5 in epoch 1, so B's leader would continue from the end of a
	// copy of A's log.
	a := newQuorum(t, 1, "A", [][]byte{mv(10), setting("broker.rack", "A"), setting("x", "1"), setting("y", "1")})
	a.start()
	p := observer(t, a.voters)
	s := p.launch()
	p.waitsForID(s)
	s.Kill()
	require.Empty(t, p.meta(0).ClusterID)
	b := newQuorum(t, 1, "B", bootstrapOf("B"))
	b.start()
	b.set("broker.rack", "B")
	p.configure(observerConfig(b.voters)...)
	p.knows("B", p.launch())
	eventually(t, "it has the log of B", func() bool { return slices.EqualFunc(b.places[0].batches(), p.batches(), slices.Equal) })
	require.NotContains(t, p.data(), text(setting("broker.rack", "A"))[0])
})

// other starts a node of cluster A against cluster B, and checks that it fails.
func other(t *testing.T, p *nodeDirs) {
	b := newQuorum(t, 1, "B", bootstrapOf("B"))
	b.start()
	b.places[0].has(fresh(inTransaction(bootstrapOf("B")...)...))
	proxy := newProxy(t, b.addrs[0])
	p.configure(observerConfig("1@"+proxy.addr, late)...)
	metas := []string{p.read("d0/meta.properties"), p.read("d1/meta.properties")}
	p.launch().fails("INCONSISTENT_CLUSTER_ID", `this node is of cluster "A"`)
	require.Equal(t, metas, []string{p.read("d0/meta.properties"), p.read("d1/meta.properties")})
	require.Equal(t, fresh(inTransaction(bootstrapOf("B")...)...), b.places[0].batches())
	for _, r := range proxy.requestsSeen() { // the last two requests only find out the other cluster's id
		require.Contains(t, []string{"ApiVersions", "Fetch A", "DescribeCluster", "DescribeQuorum"}, r)
	}
}

var _ = add(29, "formatted with A, started against B: refused until the deadline, files as they were", func(t *testing.T) {
	p := observer(t, "1@127.0.0.1:9")
	p.prepare(4, "A", nil)
	other(t, p)
})

var _ = add(30, "the same with an id that was learned", func(t *testing.T) {
	a := newQuorum(t, 1, "A", bootstrapOf("A"))
	a.start()
	p := observer(t, a.voters)
	s := p.launch()
	p.knows("A", s)
	s.Kill()
	other(t, p)
})

// beforeID checks that an observer sends only ApiVersions, Fetch and FetchSnapshot until its cluster id is durable.
func beforeID(t *testing.T) {
	q := newQuorum(t, 1, "A", [][]byte{mv(20)}) // this version has no cluster id record
	q.start()
	proxy := newProxy(t, q.addrs[0])
	p := observer(t, "1@"+proxy.addr)
	s := p.launch()
	p.waitsForID(s)
	for _, r := range proxy.requestsSeen() {
		require.Contains(t, []string{"ApiVersions", "Fetch null", "DescribeQuorum"}, r)
	}
	q.upgrade(idVersion, 1)
	p.knows("A", s)
	requireIDAfterLearning(t, proxy, "A")
}

// late sets a timeout that is long enough for a response, even on a busy machine.
const late = "initial.broker.registration.timeout.ms=6000"

var _ = add(37, "a cluster below the version that has ids: an unformatted broker gives up, and reports why", func(t *testing.T) {
	q := newQuorum(t, 1, "A", [][]byte{mv(20)})
	q.start()
	p := observer(t, q.voters, late)
	p.launch().fails("has no cluster id after 6s: format this node with -cluster-id", q.addrs[0])
	for i := range 2 {
		require.Equal(t, 2, p.meta(i).Version)
		require.Empty(t, p.meta(i).ClusterID)
	}
})

var _ = add(38, "an upgrade writes version and id in one batch, and a waiting node adopts the id", func(t *testing.T) {
	q := newQuorum(t, 1, "A", [][]byte{mv(20)})
	q.start()
	p := observer(t, q.voters)
	s := p.launch()
	p.waitsForID(s)
	require.Empty(t, p.meta(0).ClusterID)
	q.upgrade(idVersion, 1)
	p.knows("A", s)
	require.True(t, slices.ContainsFunc(q.places[0].batches(), func(b []string) bool {
		return slices.Equal(text(mv(idVersion), idRecord("A")), b)
	}), "one batch")
	s.awaitLog("registered")
})

var _ = add(39, "a leader lost before it replicates the upgrade: the upgrade has no effect, and is repeated", func(t *testing.T) {
	q := newQuorum(t, 3, "A", [][]byte{mv(20)})
	boot := [][]byte{begin, mv(20), end}
	// No upgrade is accepted until every voter has registered its levels, the lost leader included.
	supported := records.ControllerFeature{Name: metadata.VersionFeature, MinSupportedVersion: 7, MaxSupportedVersion: int16(idVersion)}
	registered := [][]byte{records.Append(nil, &records.RegisterControllerRecord{ControllerID: 1, Features: []records.ControllerFeature{supported}}, 0)}
	q.places[0].history(3, leaderChange, boot, registered, [][]byte{mv(idVersion), idRecord("A")})
	q.places[1].history(3, leaderChange, boot, registered)
	q.places[2].history(3, leaderChange, boot, registered)
	q.start(1, 2)
	eventually(t, "it is told of", func() bool { epoch, _, _ := features(t, q.addrs[1]); return epoch >= 0 })
	_, levels, _ := features(t, q.addrs[1])
	require.Equal(t, map[string]int16{"metadata.version": 20}, levels)
	require.NotContains(t, q.places[1].data(), text(idRecord("A"))[0])
	q.upgrade(idVersion, 1)
	q.start(0)
	want := append(text(boot...), text(mv(idVersion), idRecord("A"))...)
	for _, p := range q.places {
		p.waitData(want...)
	}
})

var _ = add(40, "upgraded twice: the log has the same id twice", func(t *testing.T) {
	q := newQuorum(t, 1, "A", [][]byte{mv(20)}, "metadata.log.max.record.bytes.between.snapshots=1")
	q.start()
	q.upgrade(idVersion, 1)
	q.upgrade(33, 3)
	q.upgrade(idVersion, 1)
	p := q.places[0]
	count := 0
	for _, r := range p.data() {
		if r == text(idRecord("A"))[0] {
			count++
		}
	}
	require.Equal(t, 2, count)
	eventually(t, "a snapshot has it once", func() bool {
		return len(p.snapshots()) > 0 && slices.Equal(text(mv(idVersion), idRecord("A")), p.snapshot())
	})
})

var _ = add(43, "a data directory that cannot be written goes offline; if it is the metadata directory, the node exits", func(t *testing.T) {
	q := newQuorum(t, 1, "A", [][]byte{mv(20)})
	q.start()
	p, m := observer(t, q.voters), observer(t, q.voters)
	s, ends := p.launch(), m.launch()
	p.waitsForID(s)
	m.waitsForID(ends)
	// Create a directory in place of the new file, so that the write fails even for root.
	require.NoError(t, os.Mkdir(p.path("d1/meta.properties.tmp"), 0o755))
	require.NoError(t, os.Mkdir(m.path("d0/meta.properties.tmp"), 0o755))
	q.upgrade(idVersion, 1)
	s.awaitLog("learned the cluster id")
	s.awaitLog("a log directory is offline")
	require.Equal(t, "A", p.meta(0).ClusterID)
	require.Empty(t, p.meta(1).ClusterID)
	s.runs()
	ends.fails("persist cluster id", "metadata directory "+m.dir(0))
	require.Empty(t, m.meta(0).ClusterID)
	require.NotContains(t, ends.Output(), "learned the cluster id")
})

var _ = add(45, "a peer with another id is refused, and the quorum keeps its leader and epoch", func(t *testing.T) {
	// Only the third node has a reason to start an election, however busy the machine is.
	q := newQuorum(t, 3, "A", bootstrapOf("A"), "controller.quorum.election.timeout.ms=2000", "controller.quorum.fetch.timeout.ms=30000")
	q.places[2].configure(append(q.configuration(2), "controller.quorum.election.timeout.ms=300", "controller.quorum.fetch.timeout.ms=600")...)
	for i := range 2 {
		m := q.places[2].meta(i)
		m.ClusterID = "B"
		q.places[2].setMeta(i, m)
	}
	q.places[2].checkpoint(bootstrapOf("B"))
	q.start(0, 1)
	q.set("a", "1")
	leader := func() (id, epoch int32) {
		for _, addr := range q.addrs[:2] {
			r := kmsg.NewPtrDescribeQuorumRequest()
			r.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
			if r, err := ask[*kmsg.DescribeQuorumResponse](t, addr, r); err == nil && r.Topics[0].Partitions[0].ErrorCode == 0 {
				return r.Topics[0].Partitions[0].LeaderID, r.Topics[0].Partitions[0].LeaderEpoch
			}
		}
		return -1, -1
	}
	id, epoch := leader()
	require.Positive(t, id)
	s := q.start(2)[0]
	s.awaitLog("INCONSISTENT_CLUSTER_ID")
	s.awaitLog("is Prospective")
	q.set("a", "2")
	after, then := leader()
	require.Equal(t, []int32{id, epoch}, []int32{after, then})
	s.runs()
	require.Empty(t, q.places[2].data())
	require.Equal(t, "B", q.places[2].meta(0).ClusterID)
})

var _ = add(47, "(R2) three unformatted voters: one id, generated by the first leader", func(t *testing.T) {
	q := newQuorum(t, 3, "", nil, "quorate.unformatted.voters=true")
	idProbe := newIDProbe(t)
	s := q.start()
	idProbe.learns(q)
	for i, p := range q.places {
		s[i].awaitLog("learned the cluster id")
		require.Equal(t, 1, p.meta(0).Version)
	}
	id := q.places[0].meta(0).ClusterID
	require.NotEmpty(t, id)
	for _, p := range q.places {
		for i := range 2 {
			require.Equal(t, id, p.meta(i).ClusterID)
		}
		count := 0
		for _, r := range p.data() {
			if strings.Contains(r, "CLUSTER_ID_RECORD") {
				count++
			}
		}
		require.Equal(t, 1, count)
	}
	s[0].Kill()
	q.start(0)
	eventually(t, "it serves again", func() bool { _, ok := idProbe.knows(q, 0); return ok })
	idProbe.check(q, id)
})

var _ = add(48, "(R2) a leader lost before it replicates its new id: the next leader generates another, which the first adopts", func(t *testing.T) {
	q := newQuorum(t, 3, "", nil, "quorate.unformatted.voters=true")
	for i, p := range q.places {
		for d := range 2 {
			p.setMeta(d, metaprops.Properties{Version: 2, NodeID: int32(i + 1), Directory: metaprops.NewDirectoryID()})
		}
	}
	q.places[0].history(3, leaderChange, append(append([][]byte{begin}, bootstrapOf("lost")...), end))
	q.places[1].history(3, leaderChange)
	q.places[2].history(3, leaderChange)
	q.start(1, 2)[0].awaitLog("learned the cluster id")
	id := q.places[1].meta(0).ClusterID
	require.NotEqual(t, "lost", id)
	q.places[0].knows(id, q.start(0)[0])
	require.NotContains(t, q.places[0].data(), text(idRecord("lost"))[0])
})

var _ = add(50, "a downgrade that loses the id: nodes that know the id keep running, and other nodes time out", func(t *testing.T) {
	q := newQuorum(t, 1, "A", bootstrapOf("A"), "metadata.log.max.record.bytes.between.snapshots=1", "metadata.max.retention.bytes=0")
	q.start()
	known := observer(t, q.voters)
	s := known.launch()
	known.knows("A", s)
	q.upgrade(33, 3)
	p := q.places[0]
	eventually(t, "the image has no id", func() bool {
		if len(p.snapshots()) == 0 {
			return false
		}
		image := slices.DeleteFunc(p.snapshot(), func(r string) bool { return strings.Contains(r, "REGISTER_BROKER_RECORD") })
		return slices.Equal(text(mv(33)), image)
	})
	q.set("a", "1")
	eventually(t, "the known one goes on", func() bool {
		return slices.Contains(known.data(), text(setting("a", "1"))[0]) || len(known.snapshots()) > 0
	})
	s.runs()
	observer(t, q.voters, late).launch().fails("has no cluster id after 6s")
})
