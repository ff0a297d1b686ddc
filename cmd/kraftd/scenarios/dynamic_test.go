package scenarios

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	kfs "github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// dynamic returns the configuration lines of a controller in a dynamic quorum with the given bootstrap server.
func dynamic(node int, listen, bootstrap string, lines ...string) []string {
	return append([]string{
		fmt.Sprintf("node.id=%d", node), "listeners=CONTROLLER://" + listen,
		"controller.quorum.voters=", "controller.quorum.bootstrap.servers=" + bootstrap,
		"controller.quorum.append.linger.ms=0", "controller.quorum.election.timeout.ms=500", "controller.quorum.fetch.timeout.ms=1000",
	}, lines...)
}

// firstBatch lists the records that the first leader of a dynamic quorum writes.
var firstBatch = []string{"LeaderChange", "KRaftVersion", "KRaftVoters"}

// voters returns the voters in the log's last KRaftVoters record, as id@directory.
func (p *nodeDirs) voters() (list []string) {
	p.t.Helper()
	p.each(func(b log.Batch) {
		if !b.Control {
			return
		}
		require.NoError(p.t, b.Controls(func(_ log.Record, voters []log.Voter) error {
			if voters != nil {
				list = nil
			}
			for _, v := range voters {
				list = append(list, fmt.Sprintf("%d@%s", v.ID, metaprops.DirectoryID(v.Directory)))
			}
			return nil
		}))
	})
	return list
}

// listens returns the configured listener address.
func (p *nodeDirs) listens() string {
	_, rest, _ := strings.Cut(p.read("node.properties"), "\nlisteners=CONTROLLER://")
	addr, _, _ := strings.Cut(rest, "\n")
	return addr
}

// voter returns this node as id@directory, the format of the voters method.
func (p *nodeDirs) voter() string {
	m := p.meta(0)
	return fmt.Sprintf("%d@%s", m.NodeID, m.Directory)
}

// elects waits until the voters in the log are the given nodes.
func (p *nodeDirs) elects(of ...*nodeDirs) {
	p.t.Helper()
	var want []string
	for _, o := range of {
		want = append(want, o.voter())
	}
	slices.Sort(want)
	eventually(p.t, fmt.Sprintf("the voters are %v", want), func() bool { return slices.Equal(want, p.voters()) })
}

// zeroRecords returns the records of the zero checkpoint, as they appear in the log.
func (p *nodeDirs) zeroRecords() []string { return inTransaction(p.zero().Records...) }

// withoutRecords removes everything but the voters from the zero checkpoint.
func (p *nodeDirs) withoutRecords() {
	p.t.Helper()
	voters := p.zero().Voters
	w, err := snapshot.Replace(kfs.OS{}, filepath.Join(p.dir(0), metadata.LogDir), metadata.ZeroID, 1, log.KRaftVersionControl(1), log.KRaftVotersControl(voters))
	require.NoError(p.t, err)
	require.NoError(p.t, w.Freeze())
}

var _ = add(11, "case 3, dynamic standalone: the voters first, then the bootstrap", func(t *testing.T) {
	addr := ports(t, 1)[0]
	p := newNodeDirs(t, dynamic(1, addr, addr, unstable)...)
	p.formatted("-t", "A", "-standalone", "-feature", fmt.Sprint(metadata.VersionFeature, "=", int(idVersion)))
	s := p.launch()
	eventually(t, "the bootstrap is in the log", func() bool { return len(p.batches()) == 2 })
	want := p.batches()
	require.Equal(t, firstBatch, want[0])
	boot := p.zeroRecords()
	n := len(boot) - 1
	require.Equal(t, boot[:n], want[1][:n])
	require.Equal(t, boot[n], want[1][len(want[1])-1])
	require.Contains(t, boot, text(idRecord("A"))[0])
	for _, more := range want[1][n : len(want[1])-1] { // a default setting that a feature adds
		require.Contains(t, more, "CONFIG_RECORD")
	}
	p.elects(p)
	require.Contains(t, p.read("d0/"+metadata.LogDir+"/quorum-state"), `"data_version":1`)
	s.stop()
	p.launch() // later leaders must not write the voters again
	p.has(append(want, []string{"LeaderChange"}))
})

var _ = add(14, "case 2: a zero checkpoint without metadata records leaves it to bootstrap.checkpoint", func(t *testing.T) {
	q := newQuorum(t, 1, "A", [][]byte{})
	q.places[0].legacy(mv(20), setting("a", "1"))
	q.start()
	q.places[0].has(fresh(inTransaction(mv(20), setting("a", "1"))...))

	addr := ports(t, 1)[0]
	p := newNodeDirs(t, dynamic(1, addr, addr)...)
	p.formatted("-t", "A", "-standalone")
	p.withoutRecords()
	p.legacy(mv(20), setting("a", "1"))
	p.launch()
	p.has([][]string{firstBatch, inTransaction(mv(20), setting("a", "1"))})
})

var _ = add(35, "a controller with empty directories learns the id, registers, and becomes a voter", func(t *testing.T) {
	beforeID(t)
	joins(t, 1)
})

// joins runs one voter, and controllers with empty directories that join it automatically. All their requests to
// the voter go through a proxy.
func joins(t *testing.T, joiners int) (places []*nodeDirs, nodes []*process) {
	addrs := ports(t, 1+joiners)
	proxy := newProxy(t, addrs[0])
	first := newNodeDirs(t, dynamic(1, addrs[0], proxy.addr, "advertised.listeners=CONTROLLER://"+proxy.addr, unstable)...)
	first.formatted("-t", "A", "-standalone", "-feature", fmt.Sprint(metadata.VersionFeature, "=", int(idVersion)))
	places, nodes = []*nodeDirs{first}, []*process{first.launch()}
	for i := range joiners {
		p := newNodeDirs(t, dynamic(2+i, addrs[1+i], proxy.addr, "controller.quorum.auto.join.enable=true")...)
		s := p.launch()
		p.knows("A", s)
		places, nodes = append(places, p), append(nodes, s)
		first.elects(places...)
	}
	seen := proxy.requestsSeen()
	for i, r := range seen {
		if strings.HasPrefix(r, "AddRaftVoter") {
			require.Contains(t, seen[:i], "Fetch A", "%s before the id is known: %v", r, seen)
		}
	}
	require.Contains(t, seen, "AddRaftVoter A")
	eventually(t, "it registers", func() bool { return slices.Contains(proxy.requestsSeen(), "ControllerRegistration") })
	nodes[len(nodes)-1].awaitLog("msg=registered")
	require.NotContains(t, seen, "AddRaftVoter null")
	for _, p := range places {
		p.elects(places...)
	}
	return places, nodes
}

var _ = add(36, "a node that joined becomes leader: its requests carry the id, and no other id is written", func(t *testing.T) {
	places, nodes := joins(t, 2)
	// Kill the first voter, so that only the nodes that joined remain.
	nodes[0].Kill()
	before := places[1].data()
	eventually(t, "one of them leads", func() bool {
		b := places[1].batches()
		return b[len(b)-1][0] == "LeaderChange"
	})
	q := &quorum{t: t, addrs: []string{places[1].listens(), places[2].listens()}}
	q.set("after", "1")
	for _, p := range places[1:] {
		eventually(t, "it has the record", func() bool { return slices.Contains(p.data(), text(setting("after", "1"))[0]) })
		ids := 0
		for _, r := range p.data() {
			if strings.Contains(r, "CLUSTER_ID") {
				ids++
				require.Contains(t, r, `"A"`)
			}
		}
		require.Equal(t, 1, ids)
		require.Equal(t, before, p.data()[:len(before)])
	}
	for _, addr := range q.addrs {
		d := kmsg.NewPtrDescribeClusterRequest()
		d.EndpointType = 2
		r, err := ask[*kmsg.DescribeClusterResponse](t, addr, d)
		require.NoError(t, err)
		require.Equal(t, "A", r.ClusterID)
	}
	nodes[1].Kill() // one voter of three is not a majority
	nodes[2].Kill()
})

// A node without a cluster id has no replica, so it must not become a voter.
func TestNoVoterWithoutClusterID(t *testing.T) {
	t.Parallel()
	addrs := ports(t, 2)
	first := newNodeDirs(t, dynamic(1, addrs[0], addrs[0])...)
	first.formatted("-t", "A", "-standalone") // at a metadata.version whose log has no cluster id
	first.launch()
	second := newNodeDirs(t, dynamic(2, addrs[1], addrs[0])...)
	second.waitsForID(second.launch())
	eventually(t, "the leader refuses the voter", func() bool {
		r := run(t, "quorum", "add-controller", "-bootstrap-controller", addrs[0], "-command-config", second.config())
		require.NotZero(t, r.code, r)
		return strings.Contains(r.stderr, "does not know its cluster id")
	})
}
