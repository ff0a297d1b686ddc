package supervisor

import (
	"sync/atomic"
	"time"
)

// watchInterval is the time between the checks of a node that uses no path.
const watchInterval = time.Second

// watcher checks a guard's directory from a timer, so an idle node needs no goroutine for it.
type watcher struct {
	// guard is nil after stop. Otherwise the last timer would keep a closed node and its state machine in memory.
	guard atomic.Pointer[guard]
}

// watch starts to check a guard's directory periodically.
func watch(g *guard) *watcher {
	w := new(watcher)
	w.guard.Store(g)
	time.AfterFunc(watchInterval, w.check)
	return w
}

// check schedules the next check only when it is done, so that checks do not pile up on a disk that hangs.
func (w *watcher) check() {
	g := w.guard.Load()
	if g == nil || g.failure.Load() != nil {
		return
	}
	g.check() // after a shortage, the next check decides
	time.AfterFunc(watchInterval, w.check)
}

// stop prevents further checks. It does not wait for one that is in progress.
func (w *watcher) stop() { w.guard.Store(nil) }
