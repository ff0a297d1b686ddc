package replicated_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

func TestCallWithoutADeadlineIsHeldBackByAStuckLog(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		n := c.warmUp(2)
		cancelledAfter := func(d time.Duration) error {
			ctx, cancel := context.WithCancel(context.Background())
			time.AfterFunc(d, cancel)
			_, err := n.Apply(ctx, []byte("1"))
			return err
		}
		c.computers[2].Inject(simhost.HungDisk, 10*time.Second)
		c.add(1, 1) // node 2 flushes this record, and fetches no more
		require.ErrorIs(c.t, cancelledAfter(time.Second), replicated.ErrUnknown)
		require.ErrorIs(c.t, cancelledAfter(2*time.Second), replicated.ErrUnknown)
		err := cancelledAfter(time.Second)
		require.ErrorContains(c.t, err, "holds back commands")
		require.NotErrorIs(c.t, err, replicated.ErrUnknown)
	})
}
