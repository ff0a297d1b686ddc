package replicated

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/shared/observe"
)

const (
	// A forwarder starts calls at once while fewer than eagerCalls are in flight. Beyond that, it spaces them evenly, with
	// spacedCalls in the time that one takes. If they left together, later requests would wait until they return.
	eagerCalls, spacedCalls = 4, 12
	maxCalls                = eagerCalls + spacedCalls
	// maxCallTime bounds the samples of that time, which may include an election.
	maxCallTime = time.Second

	maxCallRequests = 1000
	maxCallBytes    = 512 << 10
)

// forwarder batches a follower's requests. A request only joins a call that has not been sent, which
// linearizable reads depend on.
type forwarder struct {
	call func(requests []message) (responses []message)

	mu       sync.Mutex    // guards the following fields
	queue    []*sharedCall // not yet sent; only the last has room
	calls    int
	lastSize int           // the requests in the last call
	starting bool          // a call has not yet taken its requests
	timerSet bool          // start will be called again
	next     time.Time     // when the next spaced call may start
	took     time.Duration // the average time of a call
}

// sharedCall is a call with the requests of several callers.
type sharedCall struct {
	requests []forwarded
	bytes    int
	done     chan struct{} // closed when the responses are set
}

type forwarded struct {
	ctx               context.Context
	request, response message
}

// hasRoom reports whether a request may join the call. It leaves room for kindCost.
func (c *sharedCall) hasRoom(q message) bool {
	return len(c.requests) < maxCallRequests-1 && c.bytes+len(q.body) <= maxCallBytes
}

// do adds a request to the next call, and waits for its response.
func (f *forwarder) do(ctx context.Context, q message) message {
	f.mu.Lock()
	c, i := f.add(ctx, q)
	f.start()
	f.mu.Unlock()
	select {
	case <-c.done:
		return c.requests[i].response
	case <-ctx.Done():
		return message{kind: kindUnknown}
	}
}

// add queues a request, and returns its call and its position there. The caller must hold f.mu.
func (f *forwarder) add(ctx context.Context, q message) (*sharedCall, int) {
	if len(f.queue) == 0 || !f.queue[len(f.queue)-1].hasRoom(q) {
		observe.If(len(f.queue) > 0, observe.FullCall)
		f.queue = append(f.queue, &sharedCall{requests: make([]forwarded, 0, f.lastSize), done: make(chan struct{})})
	}
	c := f.queue[len(f.queue)-1]
	c.requests = append(c.requests, forwarded{ctx: ctx, request: q, response: message{kind: kindUnknown}})
	c.bytes += len(q.body)
	return c, len(c.requests) - 1
}

// start starts a call if one is due. The caller must hold f.mu.
func (f *forwarder) start() {
	switch {
	case f.starting || len(f.queue) == 0 || f.calls == maxCalls:
	case f.calls < eagerCalls || !time.Now().Before(f.next):
		f.starting = true
		f.calls++
		go f.send()
	case !f.timerSet:
		f.timerSet = true
		time.AfterFunc(time.Until(f.next), func() {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.timerSet = false
			f.start()
		})
	}
}

// send makes one call.
func (f *forwarder) send() {
	runtime.Gosched() // callers that got their responses together may then share this call too
	c, began := f.take(), time.Now()
	requests, senders := make([]message, 0, len(c.requests)+1), make([]*forwarded, 0, len(c.requests))
	for i := range c.requests {
		if q := &c.requests[i]; q.ctx.Err() == nil { // otherwise its caller has given up
			requests, senders = append(requests, q.request), append(senders, q)
		}
	}
	if len(requests) > 0 {
		for i, response := range f.call(requests) {
			senders[i].response = response
		}
	}
	close(c.done)
	took := min(time.Since(began), maxCallTime)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.calls--
	f.took = (7*cmp.Or(f.took, took) + took) / 8
	f.start()
}

// take removes the first call from the queue.
func (f *forwarder) take() *sharedCall {
	f.mu.Lock()
	defer f.mu.Unlock()
	c := f.queue[0]
	f.queue, f.lastSize = slices.Delete(f.queue, 0, 1), len(c.requests)
	if len(f.queue) == 0 { // after a full call, waiting would not make the next one larger
		f.next = time.Now().Add(f.took / spacedCalls)
	}
	f.starting = false
	f.start()
	return c
}
