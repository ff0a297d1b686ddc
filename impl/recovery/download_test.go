package recovery

import (
	"bytes"
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// rewritingSource serves the snapshots in the root of a disk, and reports a fixed number of rewrites.
type rewritingSource struct {
	copies.Source
	disk     fs.FS
	rewrites int64
}

func (s rewritingSource) Report(context.Context) (copies.Report, error) {
	return copies.Report{Rewrites: s.rewrites}, nil
}

func (s rewritingSource) Chunk(_ context.Context, id snapshot.ID, position int64) ([]byte, error) {
	return copies.ReadChunk(s.disk, ".", id, position)
}

// A snapshot of several chunks is kept only if its owner cannot have replaced the file in between.
func TestDownloadDuringARewrite(t *testing.T) {
	for name, row := range map[string]struct {
		before, after int64
		isKept        bool
	}{
		"never rewrites":    {0, 0, true},
		"no rewrite":        {4, 4, true},
		"a whole rewrite":   {4, 6, false},
		"a rewrite begins":  {4, 5, false},
		"a rewrite goes on": {5, 5, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				kept, err := downloadBetween(t, row.before, row.after)
				if row.isKept {
					require.NoError(t, err)
					require.Len(t, kept, 1)
				} else {
					require.ErrorAs(t, err, new(peerError))
					require.Empty(t, kept)
				}
			})
		})
	}
}

// downloadBetween downloads a snapshot of two chunks from a peer that reports two numbers of rewrites. It returns what was stored.
func downloadBetween(t *testing.T, before, after int64) ([]snapshot.ID, error) {
	world := simhost.NewWorld(1, simhost.Hardware{Latency: time.Millisecond, Window: 1 << 20})
	start := func(id core.ReplicaID, name string) (node.Config, fs.FS) {
		computer := world.NewComputer(name)
		p := computer.Start()
		t.Cleanup(p.Kill)
		quiet := slog.New(slog.DiscardHandler)
		return node.Config{ID: id, Dir: "n", ClusterID: "c", Listen: name + ":1", Host: p.Host, Logger: quiet}, computer.Disk()
	}
	own, ownDisk := start(1, "node1.test")
	peer, peerDisk := start(2, "node2.test")
	id := snapshot.ID{End: 5, Epoch: 1}
	w, err := snapshot.Create(peerDisk, ".", id, 0)
	require.NoError(t, err)
	require.NoError(t, w.Append([][]byte{bytes.Repeat([]byte("x"), copies.ChunkBytes)}))
	require.NoError(t, w.Freeze())
	standby, err := node.StandBy(peer, rewritingSource{disk: peerDisk, rewrites: after}, func() string { return "" })
	require.NoError(t, err)
	defer standby.Close()
	conn, err := node.DialPeer(t.Context(), own, peer.Listen)
	require.NoError(t, err)
	defer conn.Close()

	h := newHealer(own, HealOptions{})
	defer h.close()
	a := &answer{Rewrites: before, remote: copies.Remote{Conn: conn, Cluster: "c"}}
	failure := h.downloadSnapshot(t.Context(), a, ".", id)
	kept, err := snapshot.List(ownDisk, ".")
	require.NoError(t, err)
	return kept, failure
}
