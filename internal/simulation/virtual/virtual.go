// Package virtual runs the nodes of a test on a virtual clock and a simulated loopback network, with real files.
//
// That clock stands still while a goroutine computes or waits for the disk. So no timeout expires because the machine is
// busy, and a leader changes only if the test causes it.
package virtual

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// hosts maps each test that [Test] is running to its host.
var hosts sync.Map

// Test is [synctest.Test] for a test whose nodes use [Host].
func Test(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		process := simhost.NewWorld(1, simhost.Hardware{Latency: time.Millisecond, Window: 1 << 20}).NewComputer("local.test").Start()
		h, network := *host.OS, process.Host
		h.Listen, h.CanListen, h.Dial = network.Listen, network.CanListen, network.Dial
		h.Name, h.Lookup, h.Names = network.Name, network.Lookup, network.Names
		hosts.Store(t, &h)
		t.Cleanup(func() { // it runs after the cleanups that stop the nodes
			hosts.Delete(t)
			process.Kill()
			time.Sleep(time.Minute) // the clock stops when the test ends, and goroutines may still wait for timers
		})
		test(t)
	})
}

// Host returns the host for the nodes of a test. Outside of [Test], that is [host.OS].
func Host(t testing.TB) *host.Host {
	if h, ok := hosts.Load(t); ok {
		return h.(*host.Host)
	}
	return host.OS
}
