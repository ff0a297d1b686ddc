package recovery

import (
	"path"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/snapshot"
)

// examined returns a healer of node 1 that has found damage.
func examined(t *testing.T, d *fs.Double) *healer {
	h := newHealer(besidePeer(t, d, false), HealOptions{})
	require.NoError(t, h.examine(t.Context()))
	require.Error(t, h.damage)
	t.Cleanup(h.close)
	return h
}

// Another damaged node may have no other source for them.
func TestDamagedNodeOffersItsSnapshots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := cluster(t, "E1 v21 +a1 s +b2 +c3", "E1")
		markStopped(t, d)
		flipRecord("b2")(t, d)
		h := examined(t, d)
		h.report("it is being repaired")
		require.NoError(t, h.serve())
		a, err := h.ask(t.Context(), h.cfg.Listen)
		require.NoError(t, err)
		defer a.remote.Conn.Close()
		require.Equal(t, []snapshot.ID{{End: 5, Epoch: 1}}, a.Snapshots)
	})
}

// A peer's log may be more up to date and still lack the bootstrap records, until that peer leads.
func TestDamagedZeroCheckpointWaitsForALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := cluster(t, "E1 ( !", "E1")
		markStopped(t, d)
		require.NoError(t, fs.WriteFile(d, path.Join(logOfNode1, snapshot.ID{}.FileName()), []byte("damaged")))
		h, peer := examined(t, d), new(answer)
		peer.Running, peer.Least.End, peer.Least.Epoch = true, 10, 2
		require.False(t, h.canRefill(peer))
		peer.Leads = true
		require.True(t, h.canRefill(peer))
	})
}
