package node

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
)

func (c *cluster) stop(i int) {
	c.t.Helper()
	require.NoError(c.t, c.nodes[i].Close())
	c.nodes[i] = nil
}

// tree returns the files under a directory, with their contents.
func tree(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	require.NoError(t, filepath.Walk(dir, func(name string, info os.FileInfo, err error) error {
		if err != nil || info.IsDir() {
			return err
		}
		b, err := os.ReadFile(name)
		files[name] = string(b)
		return err
	}))
	return files
}

// Two of three voters lose their disks and elect a leader. The third voter keeps the records that it knows to be
// committed, and stops. If it does not know that they are committed, it logs the truncation. It then stops if records of
// its former history are left, which depends on the epochs of the two first elections, and otherwise follows the leader.
func TestMostDisksLost(t *testing.T) {
	captured := captureLogs(t)
	c := newCluster(t, 3, false, nil)
	for range 20 { // more records than the other two will have in that epoch
		c.append("a")
	}
	c.converge()
	epoch := c.nodes[0].State().Epoch
	for i := range 3 {
		c.stop(i)
	}
	for i := 1; i < 3; i++ {
		require.NoError(t, os.RemoveAll(c.config(i).Dir))
		c.start(i)
	}
	c.append("b")
	for leader := c.leader(); c.nodes[leader].State().Epoch <= epoch; leader = c.leader() { // wait for an epoch that the first voter has not seen
		c.stop(leader)
		c.start(leader)
	}
	c.append("c")
	before := tree(t, filepath.Join(c.config(0).Dir, logDir))
	c.start(0)
	n := c.nodes[0]
	select {
	case <-n.Done():
	case <-time.After(20 * time.Second):
		t.Fatal("the node keeps running")
	}
	c.nodes[0] = nil
	var loss *LossError
	require.ErrorAs(t, n.Err(), &loss)
	require.Positive(t, loss.To)
	require.Less(t, loss.From, loss.To)
	require.Contains(t, []core.ReplicaID{2, 3}, loss.Leader)
	require.Contains(t, n.Err().Error(), "Nothing was truncated")
	after := tree(t, filepath.Join(c.config(0).Dir, logDir))
	for name, content := range before {
		if filepath.Ext(name) == ".log" {
			require.Equal(t, content, after[name])
		}
	}

	require.NoError(t, os.Remove(filepath.Join(c.config(0).Dir, logDir, "committed")))
	c.start(0)
	n = c.nodes[0]
	require.Eventually(t, func() bool { return n.Err() != nil || n.State().HighWatermark > 0 }, time.Minute, time.Millisecond)
	if err := n.Err(); err != nil {
		require.ErrorIs(t, err, ErrOtherHistory)
		<-n.Done()
		c.nodes[0] = nil
	} else {
		c.converge()
	}
	require.Regexp(t, `level=WARN msg="truncated records that the leader does not have, and that may have been committed" node=1 from=\d+ to=\d+ leader=[23] epoch=\d+`, captured.String())
}

// If the configured voters differ from those on disk, the node fails before writing anything, or logs a warning.
func TestOtherVoters(t *testing.T) {
	captured := captureLogs(t)
	c := newCluster(t, 1, false, nil)
	c.append("a")
	c.stop(0)
	cfg := c.config(0)
	before := tree(t, cfg.Dir)
	cfg.Voters = append(cfg.Voters, Voter{ID: 2, Addr: "127.0.0.1:2"}, Voter{ID: 3, Addr: "127.0.0.1:3"})
	_, err := Start(cfg)
	var voters *VotersError
	require.ErrorAs(t, err, &voters)
	require.Equal(t, []core.ReplicaID{1}, voters.Disk)
	require.Equal(t, []core.ReplicaID{1, 2, 3}, voters.Configured)
	require.Equal(t, before, tree(t, cfg.Dir))

	cfg.Voters = cfg.Voters[:2]
	n, err := Start(cfg)
	require.NoError(t, err)
	n.Kill()
	require.Contains(t, captured.String(), `level=WARN msg="the static voter set has changed by one voter`)
	require.Contains(t, captured.String(), `before=[1] voters="[1, 2]"`)
}

// A voter's address may change.
func TestOtherAddresses(t *testing.T) {
	c := newCluster(t, 1, false, nil)
	c.append("a")
	c.stop(0)
	c.voters[0].Addr = "127.0.0.2:9"
	cfg := c.config(0)
	n, err := Start(cfg)
	require.NoError(t, err)
	c.nodes[0] = n
	c.append("b")
}

func TestOtherOwner(t *testing.T) {
	for what, p := range map[string]metaprops.Properties{
		"node.id 2":    {Version: 1, ClusterID: "test", NodeID: 2},
		"cluster.id x": {Version: 1, ClusterID: "x", NodeID: 1},
		"directory.id": {Version: 1, ClusterID: "test", NodeID: 1, Directory: metaprops.NewDirectoryID()},
	} {
		cfg := Config{ID: 1, Dir: t.TempDir(), ClusterID: "test", Directory: ownDirectory, Voters: []Voter{{ID: 1, Addr: "127.0.0.1:9"}}}
		require.NoError(t, metaprops.Write(fs.OS{}, cfg.Dir, p))
		before := tree(t, cfg.Dir)
		_, err := Start(cfg)
		var owner *OwnerError
		require.ErrorAs(t, err, &owner)
		require.Contains(t, err.Error(), "meta.properties has "+what)
		require.Equal(t, before, tree(t, cfg.Dir))
	}
}
