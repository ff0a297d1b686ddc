package replicated_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/replicated"
)

func TestNoRollbackOutlivesOpen(t *testing.T) {
	onOneNode(t, new(counter), func(c *damageable, _ *replicated.Node) {
		var hasRestored atomic.Bool
		m := new(faulty).on("Restore", func() error {
			time.Sleep(10 * time.Second)
			hasRestored.Store(true)
			return nil
		})
		cfg, _ := c.joiner(m)
		_, err := replicated.Open(c.within(5*time.Second), cfg)
		require.ErrorContains(t, err, "become a voter")
		require.NotContains(t, err.Error(), "still closing")
		require.True(t, hasRestored.Load())
		require.Zero(t, m.sum)
	})
}

func TestObserverCatchesUpOnce(t *testing.T) {
	onOneNode(t, new(counter), func(c *damageable, _ *replicated.Node) {
		c.add(1, 9)
		slow := new(faulty).on("Apply", func() error { time.Sleep(time.Second); return nil })
		cfg, _ := c.joiner(slow)
		cfg.Observer = true
		_, err := replicated.Open(c.within(time.Second), cfg)
		require.Error(t, err)
		c.nodes[2] = must(replicated.Open(c.within(time.Minute), cfg))
		require.Equal(t, "10", string(slow.counter.Query(nil)))

		c.close(2, 1)
		cfg.Machine = new(counter)
		c.nodes[2], err = replicated.Open(c.within(time.Second), cfg)
		require.NoError(t, err, "a restart needs no leader")
	})
}

func TestBusyMachineIsNoFailure(t *testing.T) {
	m := new(faulty)
	prepare := withMachines(func(id int) replicated.StateMachine {
		if id == 3 {
			return m
		}
		return new(counter)
	})
	onDamageable(t, 3, prepare, func(c *damageable) {
		entered, release := m.hang(t, "Apply")
		c.add(1, 1)
		<-entered
		require.NoError(t, c.nodes[3].Leave(c.within(time.Minute)))
		require.ErrorContains(t, c.nodes[3].Close(), "may still be running")
		release()
		time.Sleep(time.Second)
		require.NoError(t, c.nodes[3].Close())
	})
}

func TestTimeoutsOfAnOutageEndWithIt(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		n := c.warmUp(2)
		c.close(1, 3)
		for range 4 {
			_, err := n.Apply(c.within(10*time.Second), []byte("0"))
			require.Error(t, err)
		}
		require.NoError(t, c.open(time.Minute, 1, 3))
		c.requireCurrent(2)
		time.Sleep(5 * time.Second)
		require.Empty(t, n.Status().Trouble)
	})
}

func TestCloseReportsALatePanic(t *testing.T) {
	m := new(faulty)
	onOneNode(t, m, func(c *damageable, n *replicated.Node) {
		m.on("Apply", func() error {
			time.Sleep(time.Minute)
			panic("late")
		})
		n.Apply(c.within(time.Second), []byte("1"))
		require.ErrorContains(t, n.Close(), "may still be running")
		time.Sleep(time.Minute)
		require.ErrorContains(t, n.Close(), "its state is invalid")
	})
}
