package replicated

import (
	"context"
	"slices"
	"sync"
)

// The limits of a call that a leader of any version accepts.
const (
	maxCallRequests = 1000
	maxCallBytes    = 512 << 10
)

// forwarder batches a follower's small requests. Each request joins the last call of a queue, and the pacer decides when the
// first call leaves. For example, 100 queries that arrive while the pacer waits need one call to the leader.
//
// Invariant: a request only joins a call that has not been sent. Otherwise a query could get a read index from before it began,
// and miss a write that had completed.
type forwarder struct {
	call  func(requests []message) (responses []message)
	pacer pacer

	mu       sync.Mutex    // guards the following fields
	queue    []*sharedCall // not yet sent; only the last has room
	lastSize int           // the requests in the last call, as the capacity of the next
}

// sharedCall is a call with the requests of several callers.
type sharedCall struct {
	requests []forwarded
	done     chan struct{} // closed when the responses are set
}

// forwarded is one request of a sharedCall. Its response is kindUnknown until the leader has answered.
type forwarded struct {
	request, response message
}

// do adds a request to the next call, and waits for its response.
func (f *forwarder) do(ctx context.Context, q message) message {
	q.abandoned = ctx.Done()
	f.mu.Lock()
	c, i := f.add(q)
	f.mu.Unlock()
	if isFirst := i == 0; isFirst { // each call in the queue has one goroutine that sends it
		go f.pacer.do(f.send)
	}
	select {
	case <-c.done:
		return c.requests[i].response
	case <-ctx.Done():
		return message{kind: kindUnknown}
	}
}

// add queues a request, and returns its call and its position there. The caller must hold f.mu.
func (f *forwarder) add(q message) (*sharedCall, int) {
	if len(f.queue) == 0 || len(f.queue[len(f.queue)-1].requests) == maxCallRequests-1 { // kindCost is added
		f.queue = append(f.queue, &sharedCall{requests: make([]forwarded, 0, f.lastSize), done: make(chan struct{})})
	}
	c := f.queue[len(f.queue)-1]
	c.requests = append(c.requests, forwarded{request: q, response: message{kind: kindUnknown}})
	return c, len(c.requests) - 1
}

// send makes the oldest call, without the requests whose callers have given up.
func (f *forwarder) send() {
	c := f.take()
	requests := make([]message, 0, len(c.requests)+1) // kindCost is added
	senders := make([]*forwarded, 0, len(c.requests))
	for i := range c.requests {
		if q := &c.requests[i]; !isClosed(q.request.abandoned) {
			requests = append(requests, q.request)
			senders = append(senders, q)
		}
	}
	if len(requests) > 0 {
		for i, response := range f.call(requests) {
			senders[i].response = response
		}
	}
	close(c.done)
}

// take removes the first call from the queue.
func (f *forwarder) take() *sharedCall {
	f.mu.Lock()
	defer f.mu.Unlock()
	c := f.queue[0]
	f.queue = slices.Delete(f.queue, 0, 1)
	f.lastSize = len(c.requests)
	return c
}
