package replicated

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// Queries and backups call the machine on goroutines that the underlying node does not know, and that may outlast their
// callers' contexts. This file lets Close wait for them.

// callers counts those calls.
type callers struct {
	running atomic.Int64
	// closers counts the calls of Close that wait. No call begins meanwhile, or a stream of stale queries would never end.
	closers atomic.Int32
}

// begin reports whether a call may begin. If so, end must follow.
func (c *callers) begin() bool {
	if c.closers.Load() > 0 {
		return false
	}
	c.running.Add(1)
	if c.closers.Load() > 0 { // a closer may have seen the count without this call
		c.end()
		return false
	}
	return true
}

func (c *callers) end() { c.running.Add(-1) }

// beginWhileRunning is begin for a call that a stopped node does not make.
func (n *Node) beginWhileRunning() bool {
	if !n.callers.begin() {
		return false
	}
	if isClosed(n.done) {
		n.callers.end()
		return false
	}
	return true
}

// awaitCallers waits for the calls that have begun, once the node has stopped.
func (n *Node) awaitCallers() error {
	c, limit := &n.callers, n.cfg.MachineTimeout
	c.closers.Add(1)
	defer c.closers.Add(-1)
	for began := time.Now(); c.running.Load() > 0; time.Sleep(time.Millisecond) {
		if limit > 0 && time.Since(began) >= limit {
			return fmt.Errorf("the node has stopped, but %w from a query or a backup within %v, which may still be running",
				node.ErrMachineBusy, limit)
		}
	}
	return nil
}

// capturedState is the state of a DiskMachine, for a backup. It counts as a call of the machine until write has returned.
type capturedState struct {
	index, applied, resultsFrom int64
	write                       func(io.Writer) error // nil once it has been called
	callers                     *callers
}

// capture calls the machine's Snapshot. If ctx ends first, the state is released when that call returns.
func (n *Node) capture(ctx context.Context) (*capturedState, error) {
	if !n.beginWhileRunning() {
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
	defer s.callers.end()
	write := s.write
	s.write = nil
	return write(w)
}

// release calls write, unless that has happened.
func (s *capturedState) release() {
	if s.write != nil {
		session.Discard(s.writeTo, errors.New("the backup does not need this snapshot"))
	}
}
