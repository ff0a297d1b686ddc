package session

import (
	"context"
	"sync"
	"sync/atomic"
)

// guard is the lock of the wrapped machine. A query that waits for it can give up, so a stuck machine holds no
// goroutines but its own.
type guard struct {
	turn chan struct{} // holds a token while an update has the lock or waits for it
	rw   sync.RWMutex
	call atomic.Int32
}

// The calls that an update may be in.
const (
	inNothing = iota
	inQuery   // the update waits for queries to return
	inApply
	inSnapshot
	inRestore
	inSync
)

var callNames = [...]string{"", "Query", "Apply", "Snapshot", "Restore", "Sync"}

func (g *guard) lock(call int32) {
	g.turn <- struct{}{}
	if !g.rw.TryLock() {
		g.call.Store(inQuery)
		g.rw.Lock()
	}
	g.call.Store(call)
}

func (g *guard) unlock() {
	g.call.Store(inNothing)
	g.rw.Unlock()
	<-g.turn
}

func (g *guard) readLock(ctx context.Context) error {
	if g.rw.TryRLock() {
		return nil
	}
	select {
	case g.turn <- struct{}{}:
		g.rw.RLock()
		<-g.turn
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
