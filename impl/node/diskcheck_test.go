package node

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/simulation/virtual"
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

// formerRecords is the number of values that the voters commit before two of them lose their disks.
const formerRecords = 20

// loseMostDisks returns a cluster whose first voter is stopped, and has the records that it has committed in epoch 1. The other two
// have lost their disks, committed some records, and then had another election. Their log begins in epoch 1 only if sameEpoch is set.
func loseMostDisks(t *testing.T, sameEpoch bool, records int) (*cluster, *logs) {
	logged, candidate := new(logs), core.ReplicaID(1)
	c := newCluster(t, 3, false, func(cfg *Config) {
		cfg.Logger = slog.New(slog.NewTextHandler(logged, nil))
		cfg.DisablePreVote = true // a candidate without a majority then raises its epoch
		if cfg.ID != candidate {
			cfg.Core.ElectionTimeout = never
		}
	})
	for range formerRecords {
		c.append("a")
	}
	c.converge()
	require.EqualValues(t, 1, c.nodes[0].State().LastEpoch)
	for i := 1; i < 3; i++ {
		c.kill(i)
		require.NoError(t, os.RemoveAll(c.config(i).Dir))
	}
	c.stop(0)

	candidate = 2
	c.start(1)
	if !sameEpoch {
		require.Eventually(t, func() bool { return c.nodes[1].State().Epoch > 1 }, time.Minute, time.Millisecond)
	}
	c.start(2)
	for range records {
		c.append("b")
	}
	require.Equal(t, sameEpoch, c.nodes[1].State().LastEpoch == 1)
	c.kill(2)
	c.stop(1)
	c.start(1)
	c.start(2)
	c.append("c")
	return c, logged
}

// startRefused starts a node that must stop by itself, and returns its error.
func (c *cluster) startRefused(i int) error {
	c.t.Helper()
	c.start(i)
	n := c.nodes[i]
	select {
	case <-n.Done():
	case <-time.After(time.Minute):
		c.t.Fatal("the node keeps running")
	}
	c.nodes[i] = nil
	return n.Err()
}

// Two of three voters lose their disks and elect a leader. The third voter keeps the records that it knows to be committed, and
// stops. Its error depends on whether the leader has a batch to compare with its last one.
//
// If it does not know that they are committed, it logs any truncation. It then stops if records of its former history are left,
// and otherwise follows the leader.
func TestMostDisksLost(t *testing.T) {
	t.Parallel()
	const truncated = `level=WARN msg="truncated records that the leader does not have, and that may have been committed" node=1 `
	const formerEnd = 1 + formerRecords
	segment := func(t *testing.T, c *cluster) []byte {
		content, err := os.ReadFile(filepath.Join(c.config(0).Dir, logDir, "00000000000000000000.log"))
		require.NoError(t, err)
		return content
	}
	forgetCommits := func(t *testing.T, c *cluster) {
		require.NoError(t, os.Remove(filepath.Join(c.config(0).Dir, logDir, driver.CommittedFile)))
	}
	requireLoss := func(t *testing.T, c *cluster, from core.Offset) {
		before := segment(t, c)
		var loss *LossError
		require.ErrorAs(t, c.startRefused(0), &loss)
		leader := c.nodes[c.leader()].State()
		require.Equal(t, core.Loss{From: from, To: formerEnd, Leader: leader.ID, Epoch: leader.Epoch}, loss.Loss)
		require.ErrorContains(t, loss, "Nothing was truncated")
		require.Equal(t, before, segment(t, c))
	}
	for name, test := range map[string]func(*testing.T){
		"fewer records in the same epoch": func(t *testing.T) {
			c, logged := loseMostDisks(t, true, 1)
			requireLoss(t, c, 2)
			forgetCommits(t, c)
			require.ErrorIs(t, c.startRefused(0), ErrOtherHistory)
			require.Contains(t, logged.String(), truncated+"from=2 to=21 ")
		},
		"more records in the same epoch": func(t *testing.T) {
			c, _ := loseMostDisks(t, true, formerRecords+1)
			before := segment(t, c)
			require.ErrorIs(t, c.startRefused(0), ErrOtherHistory)
			forgetCommits(t, c)
			require.ErrorIs(t, c.startRefused(0), ErrOtherHistory)
			require.Equal(t, before, segment(t, c))
		},
		"a later epoch": func(t *testing.T) {
			c, logged := loseMostDisks(t, false, 1)
			requireLoss(t, c, 0)
			forgetCommits(t, c)
			c.start(0)
			c.settle()
			c.converge()
			require.Equal(t, c.nodes[1].Values(0), c.nodes[0].Values(0))
			require.Contains(t, logged.String(), truncated+"from=0 to=21 ")
		},
	} {
		t.Run(name, func(t *testing.T) { virtual.Test(t, test) })
	}
}

// A new leader has no high watermark until it commits a record. It still saves the one that it knew as a follower.
func TestNewLeaderSavesItsCommittedOffset(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, false, nil)
		c.append("a")
		old := c.settle()
		committed := c.nodes[old].State().HighWatermark
		c.stop(old)
		next := -1
		require.Eventually(t, func() bool {
			next = slices.IndexFunc(c.nodes, func(n *Node) bool { return n != nil && n.State().Role == core.Leader })
			return next >= 0
		}, time.Minute, 10*time.Microsecond)
		n := c.nodes[next]
		c.kill(3 - old - next)
		c.stop(next)
		require.Negative(t, n.State().HighWatermark)
		saved, err := driver.ReadCommitted(fs.OS{}, n.logDir())
		require.NoError(t, err)
		require.Equal(t, committed, saved)
	})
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
