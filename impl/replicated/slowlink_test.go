package replicated_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

func TestSlowSenderStopsNoOtherLargeCommand(t *testing.T) {
	onDamageable(t, 3, withMachines(func(int) replicated.StateMachine { return stateless{} }), func(c *damageable) {
		slow, quick, large := c.warmUp(2), c.warmUp(3), make([]byte, 3<<20)
		c.computers[2].Inject(simhost.Throttled, time.Minute)
		slow.Submit(c.within(time.Minute), large)
		time.Sleep(time.Second / 4)
		_, err := quick.Apply(c.within(time.Second/4), large)
		require.NoError(c.t, err)
	})
}
