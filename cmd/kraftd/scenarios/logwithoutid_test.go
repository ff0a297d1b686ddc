package scenarios

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/metaprops"
)

// Earlier releases replicated without a cluster id. These tests start on the directories that they left.

// forgetID removes the cluster id from the files of a stopped node.
func (p *nodeDirs) forgetID() {
	for i := range 2 {
		m := p.meta(i)
		m.Version, m.ClusterID = 2, ""
		p.setMeta(i, m)
	}
	require.NoError(p.t, os.Remove(p.path("d0/"+metaprops.CopyName)))
}

// awaitSetting waits until the log has the record that quorum.set wrote for a name and the value 1.
func (p *nodeDirs) awaitSetting(name string) {
	p.t.Helper()
	eventually(p.t, "the log has "+name, func() bool { return slices.Contains(p.data(), text(setting(name, "1"))[0]) })
}

func TestVoterWithoutIDIsFormattedAndKeepsItsLog(t *testing.T) {
	t.Parallel()
	places, nodes := joins(t, 2)
	behind, voter := places[1], places[2]
	q := &quorum{t: t, addrs: []string{places[0].listens(), behind.listens(), voter.listens()}}
	nodes[1].stop()
	q.set("acknowledged", "1")
	nodes[0].Kill()
	nodes[2].Kill()
	voter.forgetID()

	before, key := voter.batches(), voter.voter()
	refused := voter.launch()
	refused.fails("has a metadata log but no cluster id", voter.meta(0).Directory.String())
	require.Equal(t, before, voter.batches())

	_, advice, _ := strings.Cut(refused.Output(), ", run kraftd ")
	advice, _, _ = strings.Cut(advice, ", which keeps the log")
	flags, hasConfig := strings.CutPrefix(advice, "format -config "+voter.config())
	require.True(t, hasConfig, advice)
	formatted := voter.format(strings.Fields(strings.Replace(flags, " ID", " A", 1))...)
	require.Zero(t, formatted.code, formatted)
	require.Contains(t, formatted.stderr, "keeps a metadata log")
	require.Equal(t, key, voter.voter())
	voter.launch()
	behind.launch()
	behind.awaitSetting("acknowledged")
}

func TestOtherLogWithoutIDIsSetAside(t *testing.T) {
	t.Parallel()
	other, ours := newQuorum(t, 1, "B", bootstrapOf("B")), newQuorum(t, 1, "A", bootstrapOf("A"))
	other.start()
	other.set("foreign", "1")
	addr := ports(t, 1)[0]
	p := newNodeDirs(t, dynamic(2, addr, other.addrs[0])...)
	s := p.launch()
	p.knows("B", s)
	p.awaitSetting("foreign")
	s.stop()
	p.forgetID()

	ours.start()
	ours.set("own", "1")
	p.configure(dynamic(2, addr, ours.addrs[0])...)
	p.launch().fails("Otherwise move everything in " + p.dir(0) + " elsewhere")
	key := p.voter()
	require.NoError(t, os.Rename(p.dir(0), p.path("aside")))
	p.knows("A", p.launch())
	p.awaitSetting("own")
	require.NotContains(t, p.data(), text(setting("foreign", "1"))[0])
	require.NotEqual(t, key, p.voter())
}

func TestControllerTakesTheIDOfItsSnapshot(t *testing.T) {
	t.Parallel()
	q := behind(t, "A")
	addrs := ports(t, 2)
	p := newNodeDirs(t, dynamic(2, addrs[0], q.addrs[0])...)
	s := p.launch()
	s.awaitLog("msg=registered")
	s.stop()
	require.NotEmpty(t, p.snapshots())
	p.forgetID()

	p.configure(dynamic(2, addrs[0], addrs[1])...) // nothing listens there
	p.launch().awaitLog("serves")
	require.Equal(t, "A", p.meta(0).ClusterID)
	require.NotEmpty(t, p.snapshots())
}

func TestBrokerDropsItsLogWithoutID(t *testing.T) {
	t.Parallel()
	for _, formats := range []bool{false, true} {
		q := newQuorum(t, 1, "A", bootstrapOf("A"))
		q.start()
		q.set("own", "1")
		p := observer(t, q.voters)
		for i := range 2 {
			p.setMeta(i, metaprops.Properties{Version: 2, NodeID: 4, Directory: metaprops.NewDirectoryID()})
		}
		p.history(1, leaderChange, [][]byte{mv(20), setting("foreign", "1"), setting("x", "1"), setting("y", "1")})
		if formats {
			p.formatted("-t", "A")
		}
		p.launch()
		p.awaitSetting("own")
		require.NotContains(t, p.data(), text(setting("foreign", "1"))[0])
	}
}
