package server

import (
	"container/list"
	"errors"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/node/observe"
)

// smallRequest is the size up to which a request or a response needs no share of a memory limit. Heartbeats and the
// requests of replicas are smaller, so large requests never delay them.
const smallRequest = 8 << 10

// budget bounds the bytes of the requests that are being read or handled. A request that does not fit stays in its
// socket until others have finished.
type budget struct {
	mu   sync.Mutex
	free int // guarded by mu
	// Established connections wait in order of arrival. New ones come after them, latest first, so that a flood does
	// not delay a client that connects later. Both lists hold *claim, and are guarded by mu.
	established, fresh list.List
}

// claim is a request that waits for its share of a budget.
type claim struct {
	size    int
	granted chan struct{}
}

// acquire reserves size bytes. It returns false if closed is closed or the timeout passes first.
func (b *budget) acquire(size int, established bool, closed <-chan struct{}, timeout time.Duration) bool {
	c := &claim{size, make(chan struct{})}
	b.mu.Lock()
	queue, push := &b.fresh, b.fresh.PushFront
	if established {
		queue, push = &b.established, b.established.PushBack
	}
	entry := push(c)
	b.grant()
	b.mu.Unlock()
	select {
	case <-c.granted:
	case <-closed:
	case <-time.After(timeout):
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	select {
	case <-c.granted:
		return true
	default:
		queue.Remove(entry)
		b.grant()
		return false
	}
}

func (b *budget) release(size int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.free += size
	b.grant()
}

// grant admits waiting requests, in order, while they fit. The caller holds b.mu.
func (b *budget) grant() {
	for _, queue := range []*list.List{&b.established, &b.fresh} {
		for queue.Len() > 0 {
			c := queue.Front().Value.(*claim)
			if c.size > b.free {
				return
			}
			queue.Remove(queue.Front())
			b.free -= c.size
			close(c.granted)
		}
	}
}

// contended reports whether a request is waiting.
func (b *budget) contended() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.established.Len()+b.fresh.Len() > 0
}

var errNoMemory = errors.New("no memory for the request")

// admit reserves memory for a request of the given size. Call arrived once the request has been read. Until then, the
// connection is closed if it is slow while other requests wait.
func (c *Conn) admit(size int) (arrived func(), err error) {
	limits := &c.s.cfg.Limits
	if !c.s.budget.acquire(size, c.established, c.closed, limits.Frame) {
		c.s.Refuse(RefusedMemory, c.raw, "too many bytes of requests are in progress", "limit", limits.Requests)
		return nil, errNoMemory
	}
	observe.If(true, observe.LargeRequest)
	c.admitted = size
	c.conn.SetReadDeadline(time.Now().Add(limits.Frame))
	done := make(chan struct{})
	timer := time.AfterFunc(limits.Contended, func() {
		for !c.s.budget.contended() {
			select {
			case <-done:
				return
			case <-time.After(limits.Contended):
			}
		}
		c.s.Refuse(RefusedSlowSender, c.raw, "the request did not arrive completely in time, and others need its memory", "after", limits.Contended)
		c.close()
	})
	return func() { timer.Stop(); close(done) }, nil
}
