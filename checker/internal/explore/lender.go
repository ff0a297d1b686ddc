package explore

import (
	"sync"
	"sync/atomic"
)

// lender lends each of its values to one caller at a time, and keeps them all. Its pool is only the fast way to an idle
// one: a pool drops its items at a garbage collection, and at random under the race detector.
type lender struct {
	newValue func() any
	pool     sync.Pool
	mu       sync.Mutex
	all      []*loan
}

type loan struct {
	isTaken atomic.Bool
	value   any
}

func (l *lender) take() *loan {
	if idle, ok := l.pool.Get().(*loan); ok && idle.isTaken.CompareAndSwap(false, true) {
		return idle
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, idle := range l.all {
		if idle.isTaken.CompareAndSwap(false, true) {
			return idle
		}
	}
	added := &loan{value: l.newValue()}
	added.isTaken.Store(true)
	l.all = append(l.all, added)
	return added
}

func (l *lender) giveBack(taken *loan) {
	taken.isTaken.Store(false)
	l.pool.Put(taken)
}
