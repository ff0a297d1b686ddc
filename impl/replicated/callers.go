package replicated

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// Queries and backups call the machine on goroutines that the underlying node does not know, and that may outlast their
// callers' contexts. This file lets Close wait for them.

// callers counts those calls. Once it is closed, no further one is counted.
type callers struct {
	running atomic.Int64 // plus closedBit
	// idle is closed when closedBit is set and no counted call runs.
	idle     chan struct{}
	idleOnce sync.Once
}

const closedBit = 1 << 62

// begin reports whether a call is counted. If so, it must be followed by end.
func (c *callers) begin() bool {
	if c.running.Load() >= closedBit { // or a stream of later calls could keep the count above zero
		return false
	}
	if c.running.Add(1) >= closedBit {
		c.end()
		return false
	}
	return true
}

func (c *callers) end() { c.noteIdle(c.running.Add(-1)) }

func (c *callers) close() { c.noteIdle(c.running.Add(closedBit)) }

func (c *callers) noteIdle(running int64) {
	if running == closedBit {
		c.idleOnce.Do(func() { close(c.idle) })
	}
}

// awaitCallers waits for the calls that have begun, after the underlying node has stopped.
func (n *Node) awaitCallers() {
	n.callers.close()
	if errors.Is(n.node.Err(), node.ErrMachineBusy) { // Close has waited long enough, and fails anyway
		return
	}
	var timeout <-chan time.Time
	if limit := n.cfg.MachineTimeout; limit > 0 {
		timeout = time.After(limit)
	}
	select {
	case <-n.callers.idle:
	case <-timeout:
		n.callerIsStuck.Store(true)
	}
}

// capturedState is the state of a DiskMachine, for a backup. It counts as a call of the machine until it is released.
type capturedState struct {
	index, applied, resultsFrom int64
	write                       func(io.Writer) error // nil once it has been called
	callers                     *callers
}

// capture calls the machine's Snapshot. If ctx ends first, the state is released when that call returns.
func (n *Node) capture(ctx context.Context) (*capturedState, error) {
	if !n.callers.begin() {
		return nil, ErrStopped
	}
	captured, failed := make(chan *capturedState), make(chan error, 1)
	go func() {
		applied := n.node.State().Applied
		index, write, err := n.machine.Export()
		if err != nil {
			n.callers.end()
			failed <- err
			return
		}
		state := &capturedState{index: index, applied: applied, resultsFrom: n.resultsFrom(), write: write, callers: &n.callers}
		select {
		case captured <- state:
		case <-ctx.Done():
			state.release()
		}
	}()
	select {
	case state := <-captured:
		return state, nil
	case err := <-failed:
		return nil, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (s *capturedState) writeTo(w io.Writer) error {
	write := s.write
	s.write = nil
	return write(w)
}

func (s *capturedState) release() {
	defer s.callers.end()
	if s.write != nil {
		session.Discard(s.write, errors.New("the backup does not need this snapshot"))
	}
}
