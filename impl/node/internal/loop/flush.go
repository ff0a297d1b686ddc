package loop

import (
	"fmt"
	"sync"

	"github.com/quorate/quorate/impl/core"
)

// The log is flushed outside the loop, in every role, and one flush at a time. Whatever is written meanwhile shares the
// next one.
//
// A follower may acknowledge only a log that is durable to its end. If it appended pipelined responses during a flush,
// it would not get there while they keep coming. So it holds them until the flush has ended and is acknowledged, and
// then appends them all. The fetch window bounds their number and size.

// flushState is the loop's view of the flushes.
type flushState struct {
	// The latest flush that the core has requested, that the flusher has got, and that the core knows to be complete.
	// So completed <= passedOn <= requested.
	requested, passedOn, completed core.FlushID

	end  core.Offset // of the requested flush
	held []input     // in order of arrival
}

func (f *flushState) inProgress() bool { return f.completed < f.passedOn }

// Flush implements driver.Hooks.
func (st *stepper) Flush(id core.FlushID, end core.Offset) error {
	st.flushes.requested, st.flushes.end = id, end
	return nil
}

// stepOrHold runs the step for an input, unless that must wait for the end of a flush.
func (st *stepper) stepOrHold(in *input) error {
	f := &st.flushes
	if !f.inProgress() || in.Kind != core.InputResponse {
		return st.step(in)
	}
	// A response with an error has no window, but must not overtake the earlier ones of its connection.
	followsHeld := len(f.held) > 0 && f.held[len(f.held)-1].from == in.from
	if in.Message.Window == 0 && !followsHeld {
		return st.step(in)
	}
	in.held = true
	f.held = append(f.held, *in)
	return nil
}

// requestFlush appends the held responses if their wait is over, and passes the latest request to the flusher.
func (st *stepper) requestFlush() error {
	f := &st.flushes
	if !f.inProgress() {
		for i := 0; i < len(f.held) && !st.group.Stopped(); i++ {
			if err := st.step(&f.held[i]); err != nil {
				return err
			}
			f.held[i].from.Recycle(f.held[i].buffer)
		}
		clear(f.held)
		f.held = f.held[:0]
	}
	if f.passedOn < f.requested {
		f.passedOn = f.requested
		st.flusher.ask(f.requested, f.end)
	}
	return nil
}

// flusher hands the requested flush to one of the goroutines that may perform it.
type flusher struct {
	mu   sync.Mutex
	id   core.FlushID // 0 if no flush is requested; guarded by mu
	end  core.Offset  // guarded by mu
	busy bool         // a flush is under way; guarded by mu
}

// ask requests a flush. It replaces an earlier request that has not begun, since it covers the same records.
func (f *flusher) ask(id core.FlushID, end core.Offset) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.id, f.end = id, end
}

// waits reports whether a flush is requested and no goroutine is flushing.
func (f *flusher) waits() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.id != 0 && !f.busy
}

// begin claims the requested flush. It returns 0 if there is none, or if another one is under way.
func (f *flusher) begin() (id core.FlushID, end core.Offset) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.busy || f.id == 0 {
		return 0, 0
	}
	id, f.id = f.id, 0
	f.busy = true
	return id, f.end
}

func (f *flusher) finish() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.busy = false
}

// flushOnce performs the flush that waits, if any, and reports whether it has.
func (l *Loop) flushOnce() bool {
	id, end := l.flusher.begin()
	if id == 0 {
		return false
	}
	defer l.flusher.finish() // only after Give, so that the core learns of flushes in order
	if err := l.cfg.Driver.Flush(); err != nil {
		l.group.Fail(fmt.Errorf("flush the log: %w", err))
		return false
	}
	return l.Give(core.Input{Kind: core.InputFlushed, Flush: id, End: end})
}

// flushAll flushes until no flush is requested.
func (l *Loop) flushAll() {
	for l.flushOnce() {
	}
}

// delegateFlush wakes a worker if a flush waits.
func (l *Loop) delegateFlush() {
	if l.flusher.waits() {
		l.wakeWorker()
	}
}
