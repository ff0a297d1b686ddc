package replicated_test

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// A node that creates a cluster commits, wherever a crash has interrupted its first start.
func TestFirstStartInterrupted(t *testing.T) {
	t.Parallel()
	commit := func(c *simhost.Computer, crash simhost.Crash) error {
		p := c.Start()
		p.Schedule(crash)
		defer p.Kill()
		n, err := replicated.Open(p.Context, replicated.Config{
			Dir: "/data", Addr: "a.test:1", Machine: new(counter), Bootstrap: true, Logger: slog.New(slog.DiscardHandler),
			Tune: func(cfg *node.Config) { cfg.Host = p.Host },
		})
		if err != nil {
			return err
		}
		defer n.Close()
		_, err = n.Apply(p.Context, []byte("1"))
		return err
	}
	for _, power := range []bool{false, true} {
		for after, done := 1, false; !done; after++ {
			synctest.Test(t, func(t *testing.T) {
				c := simhost.NewWorld(uint64(after), simhost.Hardware{Window: 1 << 20}).NewComputer("a.test")
				done = commit(c, simhost.Crash{After: after, Power: power, Before: time.Now().Add(time.Hour)}) == nil
				require.NoError(t, commit(c, simhost.Crash{}), "after operation %d, power failure: %t", after, power)
				time.Sleep(time.Minute) // for the nodes' other goroutines
			})
		}
	}
}
