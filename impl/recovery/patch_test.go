package recovery

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// The epoch of a batch is outside its checksum, so a download must compare it with the peer's report.
func TestFetchedBatchesMustHaveTheReportedEpoch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		world := simhost.NewWorld(1, simhost.Hardware{Latency: time.Millisecond, Window: 1 << 20})
		var configs [3]node.Config
		for id := 1; id <= 2; id++ {
			name := fmt.Sprintf("node%d.test", id)
			p := world.NewComputer(name).Start()
			defer p.Kill()
			configs[id] = node.Config{ID: core.ReplicaID(id), Listen: name + ":1", Host: p.Host, ClusterID: "c", Voters: voters(1, 2)}
		}
		d := cluster(t, "", "e1 v21 +a +b")
		theirs, err := readReplica(d, "n2", configs[2].Log)
		require.NoError(t, err)
		defer theirs.close()
		peer, err := node.StandBy(configs[2], damagedSource{own: theirs, stuck: new(atomic.Bool)}, func() string { return "" })
		require.NoError(t, err)
		defer peer.Close()

		h := newHealer(configs[1], HealOptions{})
		h.dir = newDirectory(d, "n1")
		a, err := h.ask(t.Context(), configs[2].Listen)
		require.NoError(t, err)
		defer a.remote.Conn.Close()
		wanted := copies.Span{Base: 0, End: 4, Epoch: 1}
		a.Spans = []copies.Span{wanted}
		require.NoError(t, h.downloadBatches(t.Context(), a, "n1", wanted))
		a.Spans[0].Epoch = 2
		require.ErrorContains(t, h.downloadBatches(t.Context(), a, "n1", wanted), "no valid batch for offset 0")
	})
}
