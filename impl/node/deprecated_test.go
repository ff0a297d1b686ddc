package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
)

func TestDeprecatedHooksReachTheLoop(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, false, nil)
	leader := c.leader()
	n, peer := c.nodes[leader], c.nodes[(leader+1)%3]
	var hooks driver.Hooks = n
	require.Positive(t, hooks.Time())
	require.EqualValues(t, peer.cfg.ID, hooks.RequestLink(peer.cfg.ID).Conn.To)
	require.True(t, hooks.ResponseLink(1<<40).External)
	require.NoError(t, hooks.SendResponse(1<<40, 1, &core.Message{Kind: core.Vote, Response: true}))
	require.NoError(t, hooks.Complete(1<<40, core.Result{}))

	vote := core.Message{Kind: core.Vote, From: core.ReplicaKey{ID: n.cfg.ID}, To: core.NoKey, Epoch: 1000}
	require.Eventually(t, func() bool {
		return hooks.SendRequest(peer.cfg.ID, 1<<30, &vote) == nil && peer.State().Epoch >= 1000
	}, time.Minute, 100*time.Millisecond)
	c.append("the quorum keeps running")

	c.kill(leader)
	require.ErrorIs(t, hooks.Flush(1, 1), ErrStopped)
}
