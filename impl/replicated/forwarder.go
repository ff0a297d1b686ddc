package replicated

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"sync"
	"time"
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

	mu       sync.Mutex // guards the following fields
	queue    []forwarded
	calls    int
	starting bool          // a call has not yet taken its requests
	timerSet bool          // start will be called again
	next     time.Time     // when the next spaced call may start
	took     time.Duration // the average time of a call
}

type forwarded struct {
	ctx      context.Context
	request  message
	response chan message
}

// do adds a request to the next call, and waits for its response.
func (f *forwarder) do(ctx context.Context, q message) message {
	response := make(chan message, 1)
	f.mu.Lock()
	f.queue = append(f.queue, forwarded{ctx, q, response})
	f.start()
	f.mu.Unlock()
	select {
	case r := <-response:
		return r
	case <-ctx.Done():
		return message{kind: kindUnknown}
	}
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
	batch, began := f.take(), time.Now()
	if len(batch) > 0 {
		requests := make([]message, len(batch), len(batch)+1)
		for i := range batch {
			requests[i] = batch[i].request
		}
		for i, response := range f.call(requests) {
			batch[i].response <- response
		}
	}
	took := min(time.Since(began), maxCallTime)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.calls--
	f.took = (7*cmp.Or(f.took, took) + took) / 8
	f.start()
}

// take returns the requests for a call, except those whose callers have given up. It leaves room for kindCost.
func (f *forwarder) take() []forwarded {
	f.mu.Lock()
	defer f.mu.Unlock()
	n, size := 1, len(f.queue[0].request.body)
	for ; n < min(len(f.queue), maxCallRequests-1); n++ {
		if size += len(f.queue[n].request.body); size > maxCallBytes {
			break
		}
	}
	batch := slices.Clone(f.queue[:n])
	f.queue = slices.Delete(f.queue, 0, n)
	if len(f.queue) == 0 { // after a full call, waiting would not make the next one larger
		f.next = time.Now().Add(f.took / spacedCalls)
	}
	f.starting = false
	f.start()
	return slices.DeleteFunc(batch, func(q forwarded) bool { return q.ctx.Err() != nil })
}
