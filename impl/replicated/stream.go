package replicated

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated/internal/flow"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// The commands of Submit form one stream, which keeps their order (the model sessions-stream of spec/sessions):
//
//   - The stream sends one batch at a time, and the leader proposes a batch's commands in their order.
//   - Each attempt raises the session's floor to its first command. A delayed copy of an earlier one is then ignored.

// maxStreamBytes bounds a batch, unless it has only one command.
const maxStreamBytes = session.MaxCommand

// Submit is [Node.Apply] without blocking. A command takes effect after those that were submitted to this node before it,
// also across retries and changes of the leader. If one fails, later ones are still executed, and it never takes effect
// after a later Submit has.
//
// The future fails at once with ErrBusy if 10,000 commands or 32 MiB are pending, or if the machine would need
// more than five seconds for them, or more than half of the time until ctx ends.
func (n *Node) Submit(ctx context.Context, command []byte) *Future {
	if err := n.reserve(ctx, command); err != nil {
		f := &Future{err: err}
		f.complete()
		return f
	}
	return n.stream.add(ctx, command)
}

// streamed is a command in the stream. The stream's lock guards the fields after ctx.
type streamed struct {
	Future
	command []byte
	ctx     context.Context

	watch *watch // nil if ctx cannot end
	// ended is set once the future has its outcome, or is about to get the result.
	ended bool
	// inFlight is set during an attempt, and inDoubt after one that may have had an effect.
	inFlight, inDoubt bool
	batch             *streamBatch // nil while it is queued

	// Only the stream's goroutine uses these.
	ticket flow.Ticket
	seq    uint64
}

// watch waits for the end of the context of consecutive commands. The stream's lock guards it.
type watch struct {
	done     <-chan struct{}
	commands []*streamed
	waiting  int // those that have not ended
	stop     func() bool
}

// streamBatch is the commands that are sent together.
type streamBatch struct {
	commands []*streamed
	// waiting counts those that have not ended. The context ends when none is left.
	waiting int
	ctx     context.Context
	cancel  context.CancelFunc
}

type stream struct {
	n *Node

	mu      sync.Mutex
	queue   []*streamed
	running bool
	watch   *watch // of the last command that has one
	reason  string // why the last attempt has failed

	// Only the stream's goroutine uses these. It has a session of its own, since it decides the floor alone.
	session session.ID
	isOpen  bool
	nextSeq uint64
}

// isBusy reports whether a command is pending.
func (s *stream) isBusy() bool { return s.n.submitted.Load() > 0 }

// add queues a command that [Node.reserve] has counted.
func (s *stream) add(ctx context.Context, command []byte) *Future {
	c := &streamed{command: bytes.Clone(command), ctx: ctx}
	s.mu.Lock()
	defer s.mu.Unlock()
	if ctx.Done() != nil {
		s.watchContext(c)
	}
	s.queue = append(s.queue, c)
	if !s.running {
		s.running = true
		go s.run()
	}
	return &c.Future
}

// watchContext makes a command fail when its context ends. The caller holds the lock.
func (s *stream) watchContext(c *streamed) {
	w := s.watch
	// A context that has ended may have had its call of giveUp already.
	canJoin := w != nil && w.done == c.ctx.Done() && w.waiting > 0 && len(w.commands) < maxCallRequests && c.ctx.Err() == nil
	if !canJoin {
		w = &watch{done: c.ctx.Done()}
		w.stop = context.AfterFunc(c.ctx, func() { s.giveUp(w) })
	}
	s.watch, c.watch = w, w
	w.commands = append(w.commands, c)
	w.waiting++
}

// giveUp fails the commands whose context has ended.
func (s *stream) giveUp(w *watch) {
	trouble := s.n.trouble()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range w.commands {
		reason := s.reason
		if c.batch == nil {
			reason = "the command was not proposed"
		}
		s.fail(c, c.ctx.Err(), cmp.Or(trouble, reason))
	}
}

// end marks a command as ended, and reports whether it was not before. The caller holds the lock.
func (s *stream) end(c *streamed) bool {
	if c.ended {
		return false
	}
	c.ended = true
	if w := c.watch; w != nil {
		if w.waiting--; w.waiting == 0 {
			w.stop()
			w.commands = nil // or a future would keep the others in memory
		}
	}
	if b := c.batch; b != nil {
		if b.waiting--; b.waiting == 0 {
			b.cancel()
		}
	}
	return true
}

func (s *stream) complete(c *streamed) {
	s.n.unreserve(c.command)
	c.complete()
}

// fail ends a command with an error. The caller holds the lock.
func (s *stream) fail(c *streamed, cause error, reason string) {
	if s.end(c) {
		c.err = &node.OpError{Cause: cause, Reason: reason, Unknown: c.inFlight || c.inDoubt, Leader: s.n.node.Leader()}
		s.complete(c)
	}
}

// run sends batches until the queue is empty.
func (s *stream) run() {
	for {
		runtime.Gosched() // a caller that submits a series can then add more of it
		b := s.nextBatch()
		if b == nil {
			return
		}
		s.send(b)
		s.leave(b)
	}
}

// leave frees the places of a batch whose commands have ended.
func (s *stream) leave(b *streamBatch) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range b.commands {
		s.n.leave(c.ctx, c.ticket, c.err)
	}
	b.commands = nil
}

// nextBatch waits until the window has room for the first command, and takes as many as fit. It returns nil if there is none.
func (s *stream) nextBatch() *streamBatch {
	s.mu.Lock()
	defer s.mu.Unlock()
	b, size := new(streamBatch), 0
	for ; len(s.queue) > 0 && len(b.commands) < maxCallRequests-1; s.queue[0], s.queue = nil, s.queue[1:] {
		c, admitted := s.queue[0], false
		switch {
		case c.ended:
		case len(b.commands) == 0:
			admitted = s.awaitRoom(c)
		case size+len(c.command) > maxStreamBytes:
			return b.begin()
		default:
			if c.ticket, admitted = s.n.window.TryEnter(len(c.command)); !admitted {
				return b.begin()
			}
		}
		if admitted {
			b.commands, size = append(b.commands, c), size+len(c.command)
		}
	}
	if len(b.commands) == 0 {
		s.running = false
		return nil
	}
	return b.begin()
}

// awaitRoom gets a command's ticket, and reports whether it has. It releases the lock meanwhile.
func (s *stream) awaitRoom(c *streamed) bool {
	s.mu.Unlock()
	defer s.mu.Lock()
	var err error
	c.ticket, err = s.n.window.Enter(c.ctx, len(c.command))
	return err == nil // otherwise giveUp fails the command
}

// begin makes the commands those of the batch. The caller holds the stream's lock.
func (b *streamBatch) begin() *streamBatch {
	b.ctx, b.cancel = context.WithCancel(context.Background())
	for _, c := range b.commands {
		if c.batch = b; !c.ended {
			b.waiting++
		}
	}
	if b.waiting == 0 {
		b.cancel()
	}
	return b
}

// send repeats a batch until each of its commands has ended.
func (s *stream) send(b *streamBatch) {
	s.number(b.commands)
	for wait := minBackoff; b.ctx.Err() == nil; wait = min(2*wait, maxBackoff) {
		leadership := s.n.currentLeadership()
		if err := s.open(b.ctx); err != nil {
			s.failAll(b, err)
			return
		}
		s.attempt(b)
		if b.ctx.Err() != nil || !s.isOpen {
			continue
		}
		select {
		case <-time.After(wait):
		case <-leadership.Done():
		case <-b.ctx.Done():
		case <-s.n.node.Done():
			s.failAll(b, ErrStopped)
		}
	}
}

func (s *stream) number(commands []*streamed) {
	for _, c := range commands {
		c.seq = s.nextSeq
		s.nextSeq++
	}
}

func (s *stream) open(ctx context.Context) (err error) {
	if !s.isOpen {
		s.session, err = s.n.openSession(ctx)
		s.isOpen = err == nil
	}
	return err
}

func (s *stream) failAll(b *streamBatch, err error) {
	var reason string
	if op := new(node.OpError); errors.As(err, &op) {
		err, reason = op.Cause, op.Reason
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range b.commands {
		s.fail(c, err, reason)
	}
}

// attempt sends the commands of a batch that have not ended, once.
func (s *stream) attempt(b *streamBatch) {
	state := s.n.node.State()
	leads := state.Role == core.Leader
	s.mu.Lock()
	pending := slices.DeleteFunc(slices.Clone(b.commands), func(c *streamed) bool { return c.ended })
	if !leads && !knowsLeader(state) {
		pending, s.reason = nil, "there is no leader"
	}
	for _, c := range pending {
		c.inFlight = true
	}
	s.mu.Unlock()
	if len(pending) == 0 {
		return
	}
	requests := s.requestsFor(pending)
	if leads {
		s.settle(pending, s.n.serveAll(b.ctx, requests))
	} else {
		s.settle(pending, s.n.callWithCost(requests))
	}
}

// requestsFor returns the requests of an attempt. Their records share one buffer.
func (s *stream) requestsFor(commands []*streamed) []message {
	size := 0
	for _, c := range commands {
		size += session.MaxHeader + len(c.command)
	}
	requests, records := make([]message, len(commands), len(commands)+1), make([]byte, 0, size)
	for i, c := range commands {
		start := len(records)
		records = session.AppendCommandRecord(records, session.Header{ID: s.session, Seq: c.seq, Floor: commands[0].seq}, c.command)
		requests[i] = message{kind: kindCommand, body: records[start:len(records):len(records)]}
	}
	return requests
}

// settle handles the responses of an attempt.
func (s *stream) settle(commands []*streamed, responses []message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	executed := make([]*streamed, 0, len(commands))
	var applied int64
	for i, c := range commands {
		r := responses[i]
		c.inFlight, c.inDoubt = false, c.inDoubt || r.mayHaveEffect()
		s.isOpen = s.isOpen && r.kind != kindExpired && r.kind != kindForgotten
		switch {
		case r.kind == kindOK:
			if applied = max(applied, r.applied); s.end(c) {
				c.result, executed = r.body, append(executed, c)
			}
		case r.kind == kindRetry || r.kind == kindUnknown:
			s.reason = string(r.body)
		case r.kind == kindExpired && !c.inDoubt: // it is sent again in a new session
		default:
			reason, cause := r.failure()
			s.fail(c, cause, reason)
		}
	}
	if !s.isOpen { // a new session would not know whether the old one has executed a command
		for _, c := range commands {
			if c.inDoubt {
				s.fail(c, ErrSession, "the session has expired")
			}
		}
	}
	if len(executed) == 0 {
		return
	}
	go func() { // the next batch need not wait for this node's machine
		for _, c := range executed {
			s.n.awaitOwn(c.ctx, applied)
			s.complete(c)
		}
	}()
}
