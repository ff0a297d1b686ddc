package recovery

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// cutPeer describes node 2, which has cut its log at offset 2. Node 1 has lost its last batch, at offset 4.
type cutPeer struct {
	ownLog, peerLog string
	// hasWrongEpoch flips a bit in the epoch of the peer's batch at offset 4.
	hasWrongEpoch bool
	// alsoReports are files that the peer names, but cannot send.
	alsoReports []string
	// thirdIsDown adds a voter that does not respond.
	thirdIsDown bool
}

// countingSource counts the requests for files that were set aside.
type countingSource struct {
	copies.Source
	requests *atomic.Int64
}

func (s countingSource) AsideChunk(ctx context.Context, name string, position int64) ([]byte, error) {
	s.requests.Add(1)
	return s.Source.AsideChunk(ctx, name, position)
}

// prepare writes and damages both directories. The fixtures name each node's own directory n1.
func (c cutPeer) prepare(t *testing.T, own, peer *fs.Double) {
	const lastByteOfEpoch = 15
	for disk, script := range map[*fs.Double]string{own: c.ownLog, peer: c.peerLog} {
		write(t, disk, "n1", 1, script)
		markStopped(t, disk)
	}
	damageBatch(t, own, "n1", 4)
	if segment, begin, _ := batchBounds(t, peer, "n1", 4); c.hasWrongEpoch {
		require.NoError(t, peer.Flip(segment, begin+lastByteOfEpoch, 1))
	}
	damageBatch(t, peer, "n1", 2)
	cfg := configOf(peer, 1, 1, 2, 3)
	cfg.Logger = slog.New(slog.DiscardHandler)
	h := newHealer(cfg, HealOptions{})
	defer h.close()
	require.NoError(t, h.examine(t.Context()))
	require.NoError(t, h.cut())
}

// heal repairs node 1 for at most a minute, and returns how many chunks it has asked the peer for.
func (c cutPeer) heal(t *testing.T) (requests int64, err error) {
	world := simhost.NewWorld(1, simhost.Hardware{Latency: time.Millisecond, Window: 1 << 20})
	all := []node.Voter{{ID: 1, Addr: "node1.test:1"}, {ID: 2, Addr: "node2.test:1"}, {ID: 3, Addr: "node3.test:1"}}
	start := func(v node.Voter) (node.Config, *fs.Double) {
		computer := world.NewComputer(v.Addr[:len(v.Addr)-len(":1")])
		p := computer.Start()
		t.Cleanup(p.Kill)
		quiet := slog.New(slog.DiscardHandler)
		return node.Config{ID: v.ID, Dir: "n1", ClusterID: "c", Listen: v.Addr, Voters: all, Host: p.Host, Logger: quiet},
			computer.Disk().(*fs.Double)
	}
	serve := func(cfg node.Config, r *replica, report copies.Report, count *atomic.Int64) {
		isStuck := new(atomic.Bool)
		isStuck.Store(true)
		report.Key = core.ReplicaKey{ID: cfg.ID}
		standby, err := node.StandBy(cfg, countingSource{damagedSource{r, report, isStuck}, count}, func() string { return "" })
		require.NoError(t, err)
		t.Cleanup(func() { standby.Close() })
	}
	own, ownDisk := start(all[0])
	peer, peerDisk := start(all[1])
	c.prepare(t, ownDisk, peerDisk)
	left, err := readReplica(peerDisk, "n1", log.Config{})
	require.NoError(t, err)
	t.Cleanup(left.close)
	var count atomic.Int64
	serve(peer, left, copies.Report{Spans: spansOf(left.runs), Aside: append(c.alsoReports, copies.AsideSegments(left.last.LogNames)...)}, &count)
	if !c.thirdIsDown {
		third, _ := start(all[2])
		serve(third, new(replica), copies.Report{}, &count)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, err = Heal(ctx, own, HealOptions{})
	return count.Load(), err
}

func TestHealWithWhatAPeerHasCutOff(t *testing.T) {
	const script, unreadable = "e1 v21 +a +b +c", "00000000000000009999.log.run-1.damaged"
	for name, c := range map[string]struct {
		cutPeer
		requests int64
		err      error
	}{
		"it has the batch": {cutPeer: cutPeer{ownLog: script, peerLog: script}, requests: 1},
		"it cannot send another file": {
			cutPeer: cutPeer{ownLog: script, peerLog: script, alsoReports: []string{unreadable}}, requests: 2,
		},
		"it names a file outside its directory": {
			cutPeer: cutPeer{ownLog: script, peerLog: script, alsoReports: []string{"../" + unreadable}}, requests: 1,
		},
		"a flipped bit gives another batch the same epoch": {
			cutPeer: cutPeer{ownLog: "e1 v21 +a +b e2", peerLog: "e1 v21 +a +b e3 q3", hasWrongEpoch: true}, requests: 1, err: ErrNoCopy,
		},
		"a voter that may be intact is down": {
			cutPeer: cutPeer{ownLog: script, peerLog: script, thirdIsDown: true}, err: context.DeadlineExceeded,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				requests, err := c.heal(t)
				require.ErrorIs(t, err, c.err)
				require.Equal(t, c.requests, requests)
			})
		})
	}
}
