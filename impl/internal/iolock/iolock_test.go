package iolock

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// Readers overlap, writers do not, nobody overtakes, and simulated time passes while they wait.
func TestOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const arrivals = "rrwrrwwr"
		var m Mutex
		var all sync.WaitGroup
		began, entered := time.Now(), make([]int, len(arrivals))
		for i, kind := range arrivals {
			all.Go(func() {
				if kind == 'w' {
					m.Lock()
					defer m.Unlock()
				} else {
					m.RLock()
					defer m.RUnlock()
				}
				entered[i] = int(time.Since(began).Seconds())
				time.Sleep(time.Second)
			})
			synctest.Wait()
		}
		all.Wait()
		require.Equal(t, []int{0, 0, 1, 2, 2, 3, 4, 5}, entered)
	})
}
