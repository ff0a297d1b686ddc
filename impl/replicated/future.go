package replicated

import "sync/atomic"

// Future is the pending result of [Node.Submit].
type Future struct {
	// done is nil until a caller waits, because most results are collected after they have arrived.
	done   atomic.Pointer[chan struct{}]
	result []byte
	err    error
}

// alreadyDone is the channel of every future that nobody has waited for.
var alreadyDone = make(chan struct{})

func init() { close(alreadyDone) }

// Done is closed when the result is available.
func (f *Future) Done() <-chan struct{} {
	if f.done.Load() == nil {
		f.done.CompareAndSwap(nil, new(make(chan struct{})))
	}
	return *f.done.Load()
}

// Result waits for the command and returns the same values as [Node.Apply].
func (f *Future) Result() ([]byte, error) {
	if f.done.Load() != &alreadyDone {
		<-f.Done()
	}
	return f.result, f.err
}

// complete publishes the result and the error.
func (f *Future) complete() {
	if !f.done.CompareAndSwap(nil, &alreadyDone) {
		close(*f.done.Load())
	}
}

func failedFuture(err error) *Future {
	f := &Future{err: err}
	f.complete()
	return f
}
