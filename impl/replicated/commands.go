package replicated

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// Apply executes a command on the cluster, and returns the result of [StateMachine].Apply. It retries after lost
// messages and leader changes, but the command is executed at most once. While the machine is overloaded, Apply
// waits before it proposes the command. If ctx ends during that time, the command is never executed.
//
// The command follows those that are pending in [Node.Submit]. Once Apply has returned, [Node.QueryStale] includes it.
func (n *Node) Apply(ctx context.Context, command []byte) (result []byte, err error) {
	if err := checkSize(command); err != nil {
		return nil, err
	}
	var waitsSince time.Time
	if n.stream.isBusy() {
		waitsSince = time.Now()
		f, joined := n.stream.follow(ctx, command)
		if result, err := f.Result(); joined || err != nil {
			return result, err
		}
	}
	ticket, err := n.enter(ctx, len(command), waitsSince)
	if err != nil {
		return nil, err
	}
	defer func() { n.leave(ticket, ctx.Err() != nil && errors.Is(err, ErrUnknown)) }()
	for {
		h, err := n.session.next(ctx, n)
		if err != nil {
			return nil, err
		}
		result, err := n.execute(ctx, h, command)
		expired := errors.Is(err, ErrSession)
		n.session.finish(h, expired)
		if !expired || errors.Is(err, ErrUnknown) {
			return result, err
		}
	}
}

// Session identifies a client, so that every node recognizes its retries, even after restarts. It is safe to use in
// URLs and headers. A cluster keeps the 10,000 most recently used sessions.
type Session string

// NewSession opens a session for [Node.ApplyOnce].
func (n *Node) NewSession(ctx context.Context) (Session, error) {
	id, err := n.openSession(ctx)
	if err != nil {
		return "", err
	}
	return Session(fmt.Sprintf("%x-%x", id.Offset, id.Nonce)), nil
}

// ApplyOnce is [Node.Apply] for a client that retries by itself, at any node. The client numbers its
// commands in ascending order, and has one pending at a time. Repeating the latest number returns the
// first result, whatever the command. An earlier number, or an expired session, yields ErrSession.
func (n *Node) ApplyOnce(ctx context.Context, s Session, seq uint64, command []byte) ([]byte, error) {
	first, second, _ := strings.Cut(string(s), "-")
	offset, err1 := strconv.ParseInt(first, 16, 64)
	nonce, err2 := strconv.ParseUint(second, 16, 64)
	if err1 != nil || err2 != nil {
		return nil, fmt.Errorf("%w: %.40q is not a result of NewSession", ErrSession, s)
	}
	if err := checkSize(command); err != nil {
		return nil, err
	}
	ticket, err := n.enter(ctx, len(command), time.Time{})
	if err != nil {
		return nil, err
	}
	result, err := n.execute(ctx, session.Header{ID: session.ID{Offset: offset, Nonce: nonce}, Seq: seq, Floor: seq}, command)
	n.leave(ticket, ctx.Err() != nil && errors.Is(err, ErrUnknown))
	if errors.Is(err, ErrSession) && !errors.Is(err, ErrUnknown) {
		err = fmt.Errorf("%w (%w)", err, ErrUnknown) // an earlier call may have executed the command
	}
	return result, err
}

// recordBuffers holds the buffers for the records of commands. Each garbage collection scans the stacks of all callers,
// so garbage is costly when there are thousands.
var recordBuffers = sync.Pool{New: func() any { return new([]byte) }}

func (n *Node) execute(ctx context.Context, h session.Header, command []byte) ([]byte, error) {
	record := recordBuffers.Get().(*[]byte)
	*record = session.AppendCommandRecord((*record)[:0], h, command)
	response, err := n.doForResponse(ctx, message{kind: kindCommand, body: *record})
	if err != nil { // the record may still be in a queue
		return nil, err
	}
	recordBuffers.Put(record)
	if err := n.awaitOwn(ctx, response.applied); err != nil {
		return nil, err
	}
	return response.body, nil
}

func (n *Node) openSession(ctx context.Context) (session.ID, error) {
	nonce := rand.Uint64()
	offset, err := n.doForOffset(ctx, message{kind: kindOpen, body: binary.BigEndian.AppendUint64(nil, nonce)})
	return session.ID{Offset: offset, Nonce: nonce}, err
}

// ownSession numbers the commands of Apply.
type ownSession struct {
	opening chan struct{} // holds a token while a session is being opened

	mu       sync.Mutex
	open     bool           // guarded by mu, as are the following fields
	header   session.Header // header of the next command
	finished []bool         // for each command from the floor on
}

// next returns the header for a new command. It opens a session if there is none.
func (s *ownSession) next(ctx context.Context, n *Node) (session.Header, error) {
	if h, ok := s.take(); ok {
		return h, nil
	}
	select {
	case s.opening <- struct{}{}:
		defer func() { <-s.opening }()
	case <-ctx.Done():
		return session.Header{}, ctx.Err()
	}
	for {
		if h, ok := s.take(); ok {
			return h, nil
		}
		id, err := n.openSession(ctx)
		if err != nil {
			return session.Header{}, err
		}
		s.begin(id)
	}
}

func (s *ownSession) begin(id session.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open, s.header, s.finished = true, session.Header{ID: id}, nil
}

func (s *ownSession) take() (session.Header, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.header
	if s.open {
		s.header.Seq++
		s.finished = append(s.finished, false)
	}
	return h, s.open
}

// finish records that a command will not be retried.
func (s *ownSession) finish(h session.Header, expired bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if h.ID != s.header.ID {
		return
	}
	s.open = s.open && !expired
	s.finished[h.Seq-s.header.Floor] = true
	for len(s.finished) > 0 && s.finished[0] {
		s.finished = s.finished[1:]
		s.header.Floor++
	}
}
