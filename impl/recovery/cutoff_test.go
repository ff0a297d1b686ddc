package recovery

import (
	"bytes"
	"context"
	"log/slog"
	"path"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// cutPeer describes node 2, which has cut its log at offset 2. Node 1 has lost the batch at offset 1, and its last one,
// at offset 4.
type cutPeer struct {
	ownLog, peerLog string
	// hasWrongEpoch flips a bit in the epoch of the peer's batch at offset 4.
	hasWrongEpoch bool
	// alsoReports are files that the peer names, but cannot send.
	alsoReports []string
	// thirdIsDown adds a voter that does not respond.
	thirdIsDown bool
	// thirdMayRecover makes that voter respond that it may yet repair its own log.
	thirdMayRecover bool
	// firstReadFails makes the peer answer the first request for a file with an error.
	firstReadFails bool
	// losesConnection closes the connection on which node 1 has sent that request.
	losesConnection bool
	// hasNoSpace keeps node 1 from storing such a file.
	hasNoSpace bool
}

// countingSource counts the requests for files that were set aside.
type countingSource struct {
	copies.Source
	requests       *atomic.Int64
	firstReadFails bool
	// onDownload is called for each request for data.
	onDownload func()
}

func (s countingSource) Batches(ctx context.Context, from int64) ([]byte, error) {
	s.onDownload()
	return s.Source.Batches(ctx, from)
}

func (s countingSource) AsideChunk(ctx context.Context, name string, position int64) ([]byte, error) {
	s.onDownload()
	if s.requests.Add(1) == 1 && s.firstReadFails {
		return nil, syscall.EIO
	}
	return s.Source.AsideChunk(ctx, name, position)
}

// assertNotStuck checks that a node serves its data, and gives its peers no reason to give up.
func assertNotStuck(t *testing.T, from node.Config, addr string) {
	conn, err := node.DialPeer(t.Context(), from, addr)
	if !assert.NoError(t, err) {
		return
	}
	defer conn.Close()
	report, err := copies.Remote{Conn: conn, Cluster: from.ClusterID}.Report(t.Context())
	assert.NoError(t, err)
	assert.False(t, report.Stuck)
}

// prepare writes and damages both directories. The fixtures name each node's own directory n1.
func (c cutPeer) prepare(t *testing.T, own, peer *fs.Double) {
	for disk, script := range map[*fs.Double]string{own: c.ownLog, peer: c.peerLog} {
		write(t, disk, "n1", 1, script)
		markStopped(t, disk)
	}
	damageBatch(t, own, "n1", 4)
	damageBatch(t, own, "n1", 1)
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

// heal repairs node 1 for at most 90 seconds, and returns how many chunks it has asked the peer for.
func (c cutPeer) heal(t *testing.T) (requests int64, err error) {
	world := simhost.NewWorld(1, simhost.Hardware{Latency: time.Millisecond, Window: 1 << 20})
	all := []node.Voter{{ID: 1, Addr: "node1.test:1"}, {ID: 2, Addr: "node2.test:1"}, {ID: 3, Addr: "node3.test:1"}}
	start := func(v node.Voter) (node.Config, *simhost.Computer) {
		computer := world.NewComputer(v.Addr[:len(v.Addr)-len(":1")])
		p := computer.Start()
		t.Cleanup(p.Kill)
		var hasAsked atomic.Bool
		p.BeforeSend(func(b []byte) (staysOpen bool) {
			isFirstRequest := bytes.Contains(b, []byte(`"kind":"aside"`)) && !hasAsked.Swap(true)
			return !c.losesConnection || !isFirstRequest
		})
		quiet := slog.New(slog.DiscardHandler)
		return node.Config{ID: v.ID, Dir: "n1", ClusterID: "c", Listen: v.Addr, Voters: all, Host: p.Host, Logger: quiet}, computer
	}
	serve := func(cfg node.Config, r *replica, report copies.Report, count *atomic.Int64) {
		isStuck := new(atomic.Bool)
		isStuck.Store(cfg.ID != 3 || !c.thirdMayRecover)
		report.Key = core.ReplicaKey{ID: cfg.ID}
		source := countingSource{damagedSource{r, report, isStuck}, count, c.firstReadFails, func() { assertNotStuck(t, cfg, all[0].Addr) }}
		standby, err := node.StandBy(cfg, source, func() string { return "" })
		require.NoError(t, err)
		t.Cleanup(func() { standby.Close() })
	}
	own, ownComputer := start(all[0])
	peer, peerComputer := start(all[1])
	peerDisk := peerComputer.Disk().(*fs.Double)
	c.prepare(t, ownComputer.Disk().(*fs.Double), peerDisk)
	left, err := readReplica(peerDisk, "n1", log.Config{})
	require.NoError(t, err)
	t.Cleanup(left.close)
	var count atomic.Int64
	serve(peer, left, copies.Report{Spans: spansOf(left.runs), Aside: append(c.alsoReports, copies.AsideSegments(left.last.LogNames)...)}, &count)
	if !c.thirdIsDown {
		third, _ := start(all[2])
		serve(third, new(replica), copies.Report{}, &count)
	}
	if c.hasNoSpace {
		ownComputer.LimitSpace(1, time.Hour)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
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
		// waits is set if the repair takes longer than cutOffDelay.
		waits bool
	}{
		"it has the batch": {cutPeer: cutPeer{ownLog: script, peerLog: script}, requests: 1},
		"it cannot send another file": {
			cutPeer: cutPeer{ownLog: script, peerLog: script, alsoReports: []string{unreadable}}, requests: 3,
		},
		"one read fails":         {cutPeer: cutPeer{ownLog: script, peerLog: script, firstReadFails: true}, requests: 2},
		"one connection is lost": {cutPeer: cutPeer{ownLog: script, peerLog: script, losesConnection: true}, requests: 2},
		"it names a file outside its directory": {
			cutPeer: cutPeer{ownLog: script, peerLog: script, alsoReports: []string{"../" + unreadable}}, requests: 1,
		},
		"a flipped bit gives another batch the same epoch": {
			cutPeer: cutPeer{ownLog: "e1 v21 +a +b e2", peerLog: "e1 v21 +a +b e3 q3", hasWrongEpoch: true}, requests: 1, err: ErrNoCopy,
		},
		"a voter that may be intact is down": {
			cutPeer: cutPeer{ownLog: script, peerLog: script, thirdIsDown: true}, requests: 1, waits: true,
		},
		"another voter may yet repair its log": {
			cutPeer: cutPeer{ownLog: script, peerLog: script, thirdMayRecover: true}, requests: 1, waits: true,
		},
		"a node without space keeps serving that voter": {
			cutPeer:  cutPeer{ownLog: script, peerLog: script, thirdMayRecover: true, hasNoSpace: true},
			requests: 1, waits: true, err: context.DeadlineExceeded,
		},
		"a node without space, and without another source": {
			cutPeer: cutPeer{ownLog: script, peerLog: script, hasNoSpace: true}, requests: 1, err: syscall.ENOSPC,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				requests, err := c.heal(t)
				require.Equal(t, c.waits, time.Since(began) > cutOffDelay)
				require.ErrorIs(t, err, c.err)
				require.Equal(t, c.requests, requests)
			})
		})
	}
}

func TestAnIntactNodeDeletesTheDownloadsOfAnEarlierProcess(t *testing.T) {
	d := cluster(t, "e1 v21 +a")
	markStopped(t, d)
	download := cutOffPrefix + "2" + stray
	require.NoError(t, fs.MkdirAll(d, path.Join("n1", download)))
	repaired, err := repairAtOnce(d)
	require.NoError(t, err)
	require.False(t, repaired)
	names, err := d.List("n1")
	require.NoError(t, err)
	require.NotContains(t, names, download)
}
