package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSpareConnectionsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pool connPool
		open := func() int {
			synctest.Wait()
			pool.mu.Lock()
			defer pool.mu.Unlock()
			return len(pool.idle)
		}
		const inUse = keptIdleConns + 2
		for range maxIdleConns {
			pool.put(&pooledConn{close: func() {}}, time.Second)
		}
		for range 30 {
			var taken []*pooledConn
			for range inUse {
				taken = append(taken, pool.take(destination{}))
			}
			for _, c := range taken {
				pool.put(c, time.Second)
			}
			time.Sleep(time.Second / 10)
		}
		require.Equal(t, inUse, open())
		time.Sleep(2 * time.Second)
		require.Equal(t, keptIdleConns, open())
		pool.close()
		require.Zero(t, open())
	})
}
