package replicated

import (
	"cmp"
	"container/list"
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/replicated/internal/flow"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// The commands of Submit form one stream, which keeps their order (spec/designs/sessions/order.go):
//
//   - The stream sends one batch at a time, and the leader proposes a batch's commands in their order.
//   - Each attempt raises the session's floor to its first command. A delayed copy of an earlier one is then ignored.
//   - An attempt stops before a command that has failed in doubt, so the floor passes that before a later one runs.
//   - An Apply that waits for the stream gets that guarantee from a fence.
//
// For example, commands 5 to 7 are sent and get no response, and the caller of 6 gives up. That is a gap: a delayed copy could still
// execute 6, so unfenced becomes 7. The next attempt sends only 5, and the one after it 7 with the floor 7, which rules 6 out. If
// nothing followed 6, an Apply would first commit a fence: an empty record that raises the floor.
//
// So unfenced returns to 0 once no delayed copy can run: a fence or a later command has been committed, the command's own
// response has arrived, or the session has ended. streamsize.go has the tuning.

// maxStreamBytes bounds a batch.
const maxStreamBytes = session.MaxCommand

// stream queues the commands of Submit. One goroutine sends them, and runs only while the queue has entries.
type stream struct {
	n *Node

	mu             sync.Mutex
	queue          list.List // of *entry; none has ended
	running        bool
	watch          *watch       // of the last entry that has one
	reason         string       // why the last attempt has failed
	submitted      atomic.Int64 // the pending submissions; changed only with mu
	submittedBytes int
	// unfenced is the floor that would stop the submissions that have failed in doubt, or 0. It is changed only with mu.
	unfenced atomic.Uint64
	// slowdown is the time of a batch as a multiple of its own work, while it shares an overloaded machine.
	slowdown float64

	// Only the stream's goroutine uses these while it runs. It has a session of its own, since it decides the floor alone.
	session session.ID
	isOpen  bool
	nextSeq uint64
	// resultBytes is the average size of the last attempt's results.
	resultBytes int
	// trip is the shortest time of a successful attempt in the leadership tripIn.
	trip   time.Duration
	tripIn context.Context
}

// streamBatch is the commands that are sent together.
type streamBatch struct {
	entries []*entry
	ticket  flow.Ticket
	// waiting counts the entries that have not ended. The context ends when none is left.
	waiting int
	ctx     context.Context
	cancel  context.CancelFunc
}

// run serves the queue until it is empty. It holds the lock, as do all methods in this file, except while it waits.
func (s *stream) run() {
	runtime.Gosched() // a caller that submits a series can then add more of it
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.queue.Len() > 0 {
		switch first := s.queue.Front().Value.(*entry); {
		case first.kind != waitingApply:
			s.sendBatch(first)
			s.unlocked(runtime.Gosched)
		case s.unfenced.Load() > 0:
			s.fence(first)
		default:
			s.end(first)
		}
	}
	s.running, s.slowdown = false, 0
}

func (s *stream) unlocked(wait func()) {
	s.mu.Unlock()
	defer s.mu.Lock()
	wait()
}

// fence raises the floor past all commands so far, for a waiting Apply. Its record has a number below its floor, so
// no version executes it, and every machine answers it with ErrSession. That error therefore shows the commit.
func (s *stream) fence(waiting *entry) {
	record := session.AppendCommandRecord(nil, session.Header{ID: s.session, Floor: s.nextSeq}, nil)
	var err error
	// The first caller's context is the next to end, and those behind it need the fence too.
	s.unlocked(func() { _, err = s.n.do(context.Background(), message{kind: kindCommand, body: record}) })
	if isCommitted := errors.Is(err, ErrSession); isCommitted {
		s.unfenced.Store(0)
	} else {
		s.fail(waiting, err, "")
	}
}

// sendBatch waits until the window has room for the first command, and sends as many as fit.
func (s *stream) sendBatch(first *entry) {
	b := new(streamBatch)
	size := len(first.command)
	var err error
	if !s.admit(b, first) {
		ctx, giveBack := borrow(first.ctx)
		giveBack() // the entry may end during the wait, so ctx must keep only its deadline and its Done channel
		s.unlocked(func() { b.ticket, err = s.n.enter(ctx, size, time.Time{}) })
	}
	if err != nil {
		s.endIfAbandoned(first, s.n.trouble())
		s.fail(first, err, "")
		return
	}
	b.ctx, b.cancel = context.WithCancel(context.Background())
	if !first.ended {
		s.fill(b, first)
	}
	if b.ticket.Full() { // the window's size depends on the round trip
		go s.n.measureTrip()
	}
	began := time.Now()
	if err := s.send(b); err != nil {
		for _, e := range b.entries {
			if !e.executed {
				s.fail(e, err, "")
			}
		}
	}
	s.measure(b, time.Since(began))
	s.n.leave(b.ticket, slices.ContainsFunc(b.entries, (*entry).isGap))
}

// admit extends a batch's ticket by a command, unless that would have to wait.
func (s *stream) admit(b *streamBatch, e *entry) bool {
	return s.n.heldUntil(e.ctx) == nil && s.n.window.Extend(&b.ticket, len(e.command))
}

// fill moves commands from the queue to a batch, whose ticket covers the first, and numbers them.
func (s *stream) fill(b *streamBatch, first *entry) {
	size, limit := 0, s.batchLimit()
	for next := first.queued; next != nil && len(b.entries) < limit; {
		e := next.Value.(*entry)
		next = next.Next()
		if e.kind == waitingApply {
			continue
		}
		size += len(e.command)
		if e != first && (size > maxStreamBytes || !s.admit(b, e)) {
			return // and not continue, which would change the order
		}
		s.queue.Remove(e.queued)
		e.queued, e.batch = nil, b
		e.seq = s.nextSeq
		s.nextSeq++
		b.entries = append(b.entries, e)
		b.waiting++
	}
}

func (e *entry) needsResponse() bool { return !e.ended && !e.executed }

// isGap reports whether a command has failed, although a delayed attempt may still execute it.
func (e *entry) isGap() bool { return e.ended && e.inDoubt && !e.executed }

// send repeats a batch until none of its commands needs a response. It holds the lock only during an attempt, since retry waits
// between them.
func (s *stream) send(b *streamBatch) error {
	s.mu.Unlock()
	defer s.mu.Lock()
	var unopened error
	interrupted := s.n.retry(b.ctx, func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		for unopened == nil && slices.ContainsFunc(b.entries, (*entry).needsResponse) {
			if !s.isOpen {
				// The commands behind this batch need the session too, so its callers' deadlines must not end the opening.
				s.unlocked(func() { s.session, unopened = s.n.openOwnSession() })
				s.isOpen = unopened == nil
			} else if !s.attempt(b) {
				return false
			}
		}
		return true
	})
	return cmp.Or(unopened, interrupted)
}

// attempt sends a batch up to its first gap, once, and reports whether the next attempt may follow at once.
func (s *stream) attempt(b *streamBatch) bool {
	limit := min(s.n.commandsPerAttempt(), s.batchLimit())
	sent := make([]*entry, 0, min(limit, b.waiting))
	for _, e := range b.entries {
		s.endIfAbandoned(e, "") // giveUp may not have run yet
		if len(sent) == limit || len(sent) > 0 && e.isGap() {
			break
		}
		if e.needsResponse() {
			e.inFlight = true
			sent = append(sent, e)
		}
	}
	if limit == 0 {
		s.reason = reasonNoLeader
	}
	if len(sent) == 0 {
		return false
	}
	requests := s.requestsFor(sent)
	var responses []message
	began, leadership := time.Now(), s.n.currentLeadership()
	s.unlocked(func() { responses = s.n.attempt(b.ctx, requests) })
	if took := time.Since(began); responses[0].kind == kindOK && (took < s.trip || leadership != s.tripIn) {
		s.trip, s.tripIn = took, leadership
	}
	s.settle(b, sent, responses)
	return !responses[len(responses)-1].asksForRetry()
}

// requestsFor returns the requests of an attempt. Their records share one buffer.
func (s *stream) requestsFor(sent []*entry) []message {
	size := 0
	for _, e := range sent {
		size += session.MaxHeader + len(e.command)
	}
	requests, records := make([]message, len(sent), len(sent)+1), make([]byte, 0, size)
	for i, e := range sent {
		start := len(records)
		records = session.AppendCommandRecord(records, session.Header{ID: s.session, Seq: e.seq, Floor: sent[0].seq}, e.command)
		requests[i] = message{kind: kindCommand, body: slices.Clip(records[start:]), abandoned: e.ctx.Done()}
	}
	return requests
}

// settle handles the responses of an attempt.
func (s *stream) settle(b *streamBatch, sent []*entry, responses []message) {
	executed, resultBytes := make([]*entry, 0, len(sent)), 0
	for i, e := range sent {
		r := responses[i]
		e.note(r)
		if e.executed && s.unfenced.Load() <= e.seq+1 { // each earlier command has run, or is below the floor
			s.unfenced.Store(0)
		}
		switch {
		case r.endsSession():
			s.isOpen = false
		case e.ended: // its caller has given up
		case e.executed:
			e.result = r.body
			executed = append(executed, e)
			resultBytes += len(r.body)
		case r.asksForRetry():
			s.reason = string(r.body)
		default:
			reason, cause := r.failure()
			s.fail(e, cause, reason)
		}
	}
	if !s.isOpen { // a new session would not know whether the old one has executed a command
		for _, e := range b.entries {
			if e.inDoubt && !e.executed {
				s.fail(e, ErrSession, "the session has expired")
			}
		}
		s.unfenced.Store(0)
	}
	if len(executed) > 0 {
		s.resultBytes = resultBytes / len(executed)
		go s.returnResults(b.ctx, executed) // the next batch need not wait for this node's machine
	}
}

// returnResults completes the executed commands of an attempt, once local reads include them. It takes the lock itself.
func (s *stream) returnResults(ctx context.Context, executed []*entry) {
	err := s.n.awaitOwn(ctx, executed[0].applied)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range executed {
		if err != nil {
			s.fail(e, err, "")
		} else {
			s.end(e)
		}
	}
}
