package node

import (
	"testing"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/internal/simulation/virtual"
)

// If the leader's process exits, the followers elect a new leader without waiting for the fetch timeout.
func TestFailover(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, false, func(cfg *Config) {
			cfg.Core = core.Config{ElectionTimeout: 300, FetchTimeout: 600_000}
		})
		for range 2 {
			c.append("before")
			l := c.settle() // each follower stands only once, and one with a shorter log would lose
			c.kill(l)
			c.append("after")
			c.start(l)
		}
	})
}
