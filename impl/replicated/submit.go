package replicated

import (
	"bytes"
	"cmp"
	"container/list"
	"context"
	"time"

	"github.com/quorate/quorate/impl/replicated/internal/flow"
)

// This file is the callers' side of the stream: how commands enter its queue, and how they end.
//
// Invariants: an entry is in the queue or in one batch until it ends, and it ends once. submitted and submittedBytes count the
// submissions that have not ended.

// Limits on the pending commands of Submit. The lag is the time that the machine needs for them.
const (
	maxSubmitted      = 10_000
	maxSubmittedBytes = 32 << 20
	maxSubmittedLag   = 5 * time.Second
)

// Submit is [Node.Apply] without blocking. A command takes effect after those that were submitted to this node before it,
// also across retries and changes of the leader. If one fails, later ones are still executed, and it never takes effect
// after a later Submit or Apply of this Node has.
//
// The future fails at once with ErrBusy if 10,000 commands or 32 MiB are pending, or if the machine would need
// more than five seconds for them, or more than half of the time until ctx ends. One command is always
// accepted if none is pending.
func (n *Node) Submit(ctx context.Context, command []byte) *Future {
	if err := checkSize(command); err != nil {
		return failedFuture(err)
	}
	if err := ctx.Err(); err != nil {
		return failedFuture(n.notProposed(err))
	}
	s := &n.stream
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.accepts(ctx, len(command)) {
		return failedFuture(ErrBusy)
	}
	s.submitted.Add(1)
	s.submittedBytes += len(command)
	return s.add(ctx, submission, bytes.Clone(command))
}

// entryKind tells why an entry is in the stream.
type entryKind uint8

const (
	submission   entryKind = iota
	joinedApply            // its command is sent with the submissions
	waitingApply           // it has no command, and completes when no earlier submission can be executed any more
)

// entry is a call in the stream. The stream's lock guards it, except for the future.
type entry struct {
	Future
	attempts
	kind  entryKind
	ended bool // the future has its outcome
	seq   uint64

	// These are cleared at the end, since the caller may keep the future.
	ctx     context.Context
	command []byte
	watch   *watch        // nil if ctx cannot end
	queued  *list.Element // nil once it is in a batch
	batch   *streamBatch
}

// watch waits for the end of the context of consecutive entries. The stream's lock guards it.
type watch struct {
	// ctx ends with the entries' context. A caller's context may be used only until its call has ended (borrow.go), and any
	// entry may end first. So ctx calls one only within start and cancel, and then that of an entry that has not ended.
	ctx     borrowedContext
	entries []*entry
	waiting int // those that have not ended
	stop    func() bool
}

// start arranges for a call of ended when the context of the first entry ends.
func (w *watch) start(ctx context.Context, ended func()) {
	w.ctx.init(ctx)
	w.stop = context.AfterFunc(&w.ctx, ended)
	w.ctx.giveBack()
}

// cancel undoes start, with the context of the entry that ends last.
func (w *watch) cancel(ctx context.Context) {
	w.ctx.lend(ctx)
	w.stop()
	w.ctx.giveBack()
	w.entries = nil
}

// accepts reports whether another submission stays within the limits. The caller holds the lock.
func (s *stream) accepts(ctx context.Context, size int) bool {
	count := s.submitted.Load() + 1
	if count == 1 {
		return true // one command is always accepted, or a slow machine would get none
	}
	lag := time.Duration(count) * s.n.cost()
	if count > maxSubmitted || s.submittedBytes+size > maxSubmittedBytes || lag > maxSubmittedLag {
		return false
	}
	deadline, ok := ctx.Deadline()
	return !ok || time.Duration(float64(lag)*max(1, s.slowdown)) <= time.Until(deadline)/2
}

// isBusy reports whether a submission may still be executed.
func (s *stream) isBusy() bool { return s.submitted.Load() > 0 || s.unfenced.Load() > 0 }

// follow orders a call of Apply after the submissions. If it has not joined them, the caller still has to send the
// command, once the future has succeeded.
//
// Joining saves a round trip. But the stream serves its oldest command first, which under overload is the one whose
// caller is about to give up.
func (s *stream) follow(ctx context.Context, command []byte) (f *Future, joined bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	work := time.Duration(s.queue.Len()) * s.n.cost()
	if work >= flow.Backlog || s.n.window.Congested() {
		return s.add(ctx, waitingApply, nil), false
	}
	return s.add(ctx, joinedApply, command), true
}

// awaitTurn returns a future that succeeds when no earlier submission can be executed any more.
func (s *stream) awaitTurn(ctx context.Context) *Future {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.add(ctx, waitingApply, nil)
}

// add queues an entry. The caller holds the lock.
func (s *stream) add(ctx context.Context, kind entryKind, command []byte) *Future {
	e := &entry{kind: kind, ctx: ctx, command: command}
	e.queued = s.queue.PushBack(e)
	if ctx.Done() != nil {
		s.watchContext(e)
	}
	if !s.running {
		s.running = true
		go s.run()
	}
	return &e.Future
}

// watchContext makes an entry end with its context. A series of calls with one context shares a watch, which saves a registration
// for each. The caller holds the lock.
func (s *stream) watchContext(e *entry) {
	w := s.watch
	isActive := w != nil && w.waiting > 0
	if !isActive || w.ctx.done != e.ctx.Done() || len(w.entries) == maxCallRequests {
		w = new(watch)
		w.start(e.ctx, func() { s.giveUp(w) })
	}
	s.watch, e.watch = w, w
	w.entries = append(w.entries, e)
	w.waiting++
}

// giveUp ends the entries whose context has ended.
func (s *stream) giveUp(w *watch) {
	trouble := s.n.trouble()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range w.entries {
		s.endIfAbandoned(e, trouble)
	}
}

// endIfAbandoned ends an entry if its context has ended. The caller holds the lock.
func (s *stream) endIfAbandoned(e *entry, trouble string) {
	switch {
	case e.ended || e.ctx.Err() == nil:
	case e.batch == nil: // it was never sent
		s.fail(e, e.ctx.Err(), cmp.Or(trouble, s.n.whyNotProposed()))
	case !e.executed:
		s.fail(e, e.ctx.Err(), cmp.Or(trouble, s.reason))
	case s.n.acknowledge(e.applied): // it has its result, and only waits for this node's machine
		s.end(e)
	default:
		s.fail(e, e.ctx.Err(), reasonCommitUnknown)
	}
}

// fail ends an entry with an error, unless it has ended. The caller holds the lock.
func (s *stream) fail(e *entry, cause error, reason string) {
	if e.ended {
		return
	}
	if e.kind == submission && e.mayHaveEffect() && !e.executed { // a delayed attempt must not run after a later Apply
		s.unfenced.Store(max(s.unfenced.Load(), e.seq+1))
	}
	e.result, e.err = nil, s.n.opError(cause, reason, e.mayHaveEffect())
	s.end(e)
}

// end completes an entry's future, unless it has ended. The caller holds the lock.
func (s *stream) end(e *entry) {
	if e.ended {
		return
	}
	if w := e.watch; w != nil {
		w.waiting--
		if w.waiting == 0 {
			w.cancel(e.ctx)
		}
	}
	if b := e.batch; b != nil {
		b.waiting--
		if b.waiting == 0 {
			b.cancel()
		}
	} else {
		s.queue.Remove(e.queued)
	}
	if e.kind == submission {
		s.submitted.Add(-1)
		s.submittedBytes -= len(e.command)
		s.n.failedWrites.note(e.err)
	}
	e.ended = true
	e.ctx, e.command = nil, nil
	e.watch, e.queued, e.batch = nil, nil, nil
	e.complete()
}
