package supervisor

import (
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"github.com/stretchr/testify/require"
)

func TestStoppedWatcherReleasesItsGuard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var checks atomic.Int32
		g := new(guard)
		g.opened.Store(&openedDir{lockInPlace: func() bool {
			checks.Add(1)
			return true
		}})
		w, held := watch(g), weak.Make(g)
		time.Sleep(3*watchInterval + watchInterval/2)
		require.EqualValues(t, 3, checks.Load())

		w.stop()
		runtime.GC()
		require.Nil(t, held.Value(), "the pending timer keeps the guard")
		time.Sleep(2 * watchInterval)
		require.EqualValues(t, 3, checks.Load())
	})
}
