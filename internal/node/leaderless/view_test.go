package leaderless

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/stretchr/testify/require"
)

var (
	old   = core.DirectoryID{1}
	fresh = core.DirectoryID{2}
	since = time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
)

func key(id core.ReplicaID) core.ReplicaKey { return core.ReplicaKey{ID: id, Directory: old} }

func addr(id core.ReplicaID) string { return string([]byte{'h', byte('0' + id)}) + ":9093" }

func voters(ids ...core.ReplicaID) (list []Voter) {
	for _, id := range ids {
		list = append(list, Voter{key(id), addr(id)})
	}
	return list
}

// three returns node 1's view of three voters, which all respond and know no leader.
func three() *View {
	v := &View{
		Self: Replica{Key: key(1), ClusterID: "A", Epoch: 4, Leader: core.NoReplica, LogEnd: 9, Voters: voters(1, 2, 3)},
		File: "d/meta.properties", Addr: addr(1), Election: time.Second, Without: time.Minute,
	}
	for _, w := range voters(2, 3) {
		v.Peers = append(v.Peers, Peer{Voter: w, Says: Replica{Key: w.Key, ClusterID: "A", Epoch: 4, Leader: core.NoReplica, LogEnd: 9, Voters: voters(1, 2, 3)}})
	}
	return v
}

// both returns a function that applies do to both peers.
func both(do func(p *Peer)) func(*View) {
	return func(v *View) { do(&v.Peers[0]); do(&v.Peers[1]) }
}

func TestCause(t *testing.T) {
	silent := func(p *Peer) { p.Trouble, p.Reason, p.Since = Silent, "connection refused", since }
	for name, c := range map[string]struct {
		is   func(v *View)
		says []string // expected texts; empty if there is no cause
	}{
		"nobody answers": {both(silent), []string{
			"2 of 3 voters must take part in an election, and only this node does. " +
				"Node 2 at h2:9093, node 3 at h3:9093: no answer since 2026-03-04T05:06:07Z (connection refused). " +
				"Start the stopped nodes, or correct their addresses in controller.quorum.voters on all nodes",
		}},
		"an observer is ahead of the leader": {func(v *View) { v.Self.Key, v.Self.Epoch, v.Peers[0].Says.Leader = key(9), 5, 2 },
			[]string{"this node has heard of epoch 5, so it cannot follow node 2 at h2:9093, which leads epoch 4"}},
		"one of three is enough": {func(v *View) { silent(&v.Peers[0]); v.Without = time.Second }, nil},
		"two voters": {func(v *View) { v.Self.Voters, v.Peers = voters(1, 2), v.Peers[:1]; silent(&v.Peers[0]) },
			[]string{"2 of 2 voters must take part in an election, and only this node does (2 voters tolerate no failure; 3 voters tolerate one)"}},
		"the cluster ids differ": {both(func(p *Peer) { p.Says.ClusterID = "B" }), []string{
			"h2:9093, node 3 at h3:9093: belongs to cluster B, while this node is of cluster A (d/meta.properties)", "correct cluster.id",
		}},
		"two troubles": {func(v *View) { silent(&v.Peers[1]); v.Peers[0].Says.ClusterID = "B" },
			[]string{"Node 3 at h3:9093: no answer", "; node 2 at h2:9093: belongs to cluster B", "Start the stopped nodes", "correct cluster.id"}},
		"another node responds": {both(func(p *Peer) { p.Says.Key = key(1) }),
			[]string{"Node 2 at h2:9093, node 3 at h3:9093: node 1 responds at that address", "its own address"}},
		"most voters have new disks": {both(func(p *Peer) { p.Says.Key.Directory = fresh }),
			[]string{"its directory id is " + fresh.String() + ", but the voter set has " + old.String()}},
		"most logs are empty": {both(func(p *Peer) { p.Says.LogEnd = 0 }),
			[]string{"most disks are new: this node's log ends at offset 9, but the logs of node 2 at h2:9093, node 3 at h3:9093 are empty"}},
		"this voter is new": {func(v *View) { v.IsNew = true; silent(&v.Peers[1]) },
			[]string{"this voter's disk is new, but the quorum is not", "Node 3 at h3:9093: no answer", "Start the stopped nodes", "Most disks are lost"}},
		"a peer is new": {func(v *View) { v.Peers[0].Trouble = New; silent(&v.Peers[1]) },
			[]string{"only this node does. Node 3 at h3:9093: no answer", "node 2 at h2:9093: its disk is new, so it does not vote", "Start the stopped nodes"}},
		"two voters without an epoch give way to a damaged one": {func(v *View) { v.Self.Epoch, v.Peers[0].Says.Epoch, v.Peers[1].Trouble = 0, 0, Damaged },
			[]string{"this voter's disk is new", "Node 3 at h3:9093: a file is damaged"}},
		"the voters differ": {both(func(p *Peer) { p.Says.Voters = append(voters(1, 2), Voter{core.ReplicaKey{ID: 4}, "h4:1"}) }),
			[]string{"the voters there are 1:" + old.String() + ",2:" + old.String() + ",4, but this node has 1:", "controller.quorum.voters must be the same on all nodes"}},
		"the name is not known": {both(func(p *Peer) { p.Trouble, p.Reason = Nameless, "no such host" }),
			[]string{"the host name does not resolve (no such host)", "publishNotReadyAddresses"}},
		"no TLS":           {both(func(p *Peer) { p.Trouble, p.Reason = Insecure, "x509: expired" }), []string{"no TLS (x509: expired)", "ssl.truststore.location"}},
		"no controller":    {both(func(p *Peer) { p.Trouble, p.Reason = Foreign, "no Vote" }), []string{"no controller answers (no Vote)"}},
		"refused":          {both(func(p *Peer) { p.Trouble, p.Reason = Refuses, "CLUSTER_AUTHORIZATION_FAILED" }), []string{"this node's requests are refused (CLUSTER_AUTHORIZATION_FAILED)", "super.users"}},
		"slow":             {func(v *View) { v.Peers[0].Trip = 600 * time.Millisecond }, []string{"a response from node 2 at h2:9093 took 600ms, and controller.quorum.election.timeout.ms is 1000"}},
		"nothing is wrong": {func(*View) {}, []string{"enough voters are reachable (node 2 at h2:9093, node 3 at h3:9093), but no election has ended with a leader"}},
		"not for long":     {func(v *View) { v.Without = 3 * time.Second }, nil},
		"the leader is not reached": {func(v *View) { silent(&v.Peers[1]); v.Peers[0].Says.Leader = 3 },
			[]string{"node 2 at h2:9093 reports leader 3, which this node cannot follow. Node 3 at h3:9093: no answer since"}},
		"the addresses have changed": {func(v *View) { both(silent)(v); v.Dynamic, v.Addr = true, "new:1" },
			[]string{"the log lists this node at h1:9093, but it is at new:1", "controller.quorum.bootstrap.servers must list the current addresses"}},
		"no voter": {func(v *View) { v.Self.Key = key(4) },
			[]string{"this node is not a voter, so it depends on the voters to elect a leader: no leader is known to node 2 at h2:9093, node 3 at h3:9093", "-bootstrap-controller h2:9093"}},
		"no voter, and nobody answers": {func(v *View) { both(silent)(v); v.Self.Key = key(4) },
			[]string{"this node is not a voter, so it depends on the voters to elect a leader. Node 2 at h2:9093"}},
		"nobody began": {func(v *View) {
			v.Dynamic, v.Self.Voters = true, nil
			both(func(p *Peer) { p.Key, p.Says.Voters = core.NoKey, nil })(v)
		}, []string{"it was formatted to join a quorum", "as was every reachable node (node 2 at h2:9093, node 3 at h3:9093)", "-standalone"}},
		"no voters, and nobody answers": {func(v *View) {
			v.Dynamic, v.Self.Voters = true, nil
			both(func(p *Peer) { silent(p); p.Key = core.NoKey })(v)
		}, []string{"and it cannot reach a node that has one. The server at h2:9093, the server at h3:9093: no answer"}},
	} {
		t.Run(name, func(t *testing.T) {
			v := three()
			c.is(v)
			cause := v.Cause()
			if c.says == nil {
				require.Empty(t, cause)
				return
			}
			require.NotEmpty(t, cause.Key)
			for _, text := range c.says {
				require.Contains(t, cause.Text, text)
			}
		})
	}
}

// A cause has a key that does not change with time, so it is logged once.
func TestKey(t *testing.T) {
	of := func(reason string, troubled ...int) string {
		v := three()
		v.Self.Voters = voters(1, 2, 3, 4, 5)
		for _, i := range troubled {
			v.Peers[i].Trouble, v.Peers[i].Reason, v.Peers[i].Since = Silent, reason, time.Now()
		}
		return v.Cause().Key
	}
	require.Equal(t, of("connection refused", 0, 1), of("no answer in time", 0, 1))
	require.NotEqual(t, of("connection refused", 0), of("connection refused", 1))
}

func TestRival(t *testing.T) {
	v := three()
	v.Dynamic, v.Self.Leader, v.Self.Voters = true, 1, voters(1)
	require.Empty(t, v.Rival())
	p := &v.Peers[0]
	p.Key = core.NoKey
	p.Says.Leader, p.Says.Voters = 2, voters(1, 2)
	require.Empty(t, v.Rival(), "a leader of before")
	p.Says.Voters = voters(2)
	c := v.Rival()
	require.True(t, strings.HasPrefix(c.Text, "another leader in the same cluster (A): node 2 at h2:9093 with the voters 2; this node leads with the voters 1."), c.Text)
	p.Says.ClusterID = "B"
	require.Empty(t, v.Rival(), "another cluster")

	v = three()
	v.Self.Leader = 1
	require.Empty(t, v.Rival())
	v.Peers[1].Says.Voters = voters(1, 3, 4)
	require.Contains(t, v.Rival().Text, "the nodes have different voter sets. Node 3 at h3:9093: the voters there are 1:")
}

func TestEven(t *testing.T) {
	require.Equal(t, "2 voters survive the loss of 0, the same as 1: an even number of voters gains nothing. 3 survive the loss of 1", Even(2))
	require.Contains(t, Even(4), "4 voters survive the loss of 1, the same as 3")
	for _, n := range []int{0, 1, 3, 5} {
		require.Empty(t, Even(n))
	}
}
