package session

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestCommandsKeepTheLockUntilTheyAreIdle(t *testing.T) {
	g := guard{turn: make(chan struct{}, 1)}
	g.lock(inApply)
	g.keepUntil = time.Now().Add(time.Hour) // as after a long wait for queries
	for range 3 {
		g.rest()
		require.False(t, g.rw.TryRLock())
		g.lock(inApply)
	}
	g.rest()
	g.release()
	require.True(t, g.rw.TryRLock())
}

func TestQueriesGetTheLockBackInTime(t *testing.T) {
	g := guard{turn: make(chan struct{}, 1)}
	require.NoError(t, g.readLock(t.Context()))
	go func() {
		g.lock(inApply)
		g.rest()
	}()
	require.Eventually(t, func() bool { return g.call.Load() == inQuery }, time.Minute, time.Millisecond)
	g.rw.RUnlock()
	require.NoError(t, g.readLock(t.Context()), "nothing but the timer releases the lock")
}

func TestBatchKeepsTheLockUnlessAQueryWaits(t *testing.T) {
	g := guard{turn: make(chan struct{}, 1), inBatch: true}
	g.lock(inApply)
	g.rest()
	require.False(t, g.rw.TryRLock())

	g.lock(inApply)
	queried := make(chan error)
	go func() { queried <- g.readLock(t.Context()) }()
	require.Eventually(t, func() bool { return g.queries.Load() > 0 }, time.Minute, time.Millisecond)
	g.rest()
	require.NoError(t, <-queried)
	g.rw.RUnlock()

	g.lock(inApply)
	g.rest()
	g.endBatch()
	require.True(t, g.rw.TryRLock())
}
