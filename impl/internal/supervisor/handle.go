package supervisor

import (
	"context"
	"errors"

	"github.com/quorate/quorate/impl/node"
)

// This file has the methods for the users of a node, which outlive each restart.

// Node returns the latest node, which may have stopped. It is nil until the first has started.
func (s *Supervisor) Node() *node.Node {
	if current := s.current.Load(); current != nil {
		return current.Node
	}
	return nil
}

// Status returns the current status.
func (s *Supervisor) Status() Status { return *s.status.Load() }

// Repairs returns the number of starts that have followed a repair, plus the calls of CountRepair.
func (s *Supervisor) Repairs() uint64 { return s.repairs.Load() }

// CountRepair counts a repair of one of the program's own files.
func (s *Supervisor) CountRepair() { s.repairs.Add(1) }

// Close stops the node for good, and ends any repair or wait. A leader resigns first.
func (s *Supervisor) Close() error {
	s.abandon(node.ErrStopped)
	<-s.done
	return s.err
}

// Fail stops the node for good, with an error. The first node must have started.
func (s *Supervisor) Fail(err error) {
	s.abandon(err)
	s.Node().Fail(err)
}

// Done is closed when no further node will start, and the sockets and locks are free.
func (s *Supervisor) Done() <-chan struct{} { return s.done }

func (s *Supervisor) isDone() bool {
	select {
	case <-s.done:
		return true
	default:
		return false
	}
}

// Err returns the failure that stopped the node for good, or nil.
func (s *Supervisor) Err() error {
	if s.isDone() {
		return s.err
	}
	if s.MayWaitForVolume() { // the program must not exit meanwhile
		return nil
	}
	if n := s.Node(); n != nil && !n.NeedsRepair() && !needsRestart(n.Err()) {
		return n.Err()
	}
	return nil
}

// MayWaitForVolume reports whether a guard has stopped the node, and the supervisor is neither done nor told to stop.
func (s *Supervisor) MayWaitForVolume() bool {
	return s.guards.failure() != nil && s.abandoned.Err() == nil && !s.isDone()
}

// Stopping reports whether the node has begun to stop for good. The first node must have started.
func (s *Supervisor) Stopping() bool {
	n := s.Node()
	return n.Stopping() && (!n.NeedsRepair() || s.closing.Err() != nil || s.isDone())
}

// Again calls f with the current node, and with the next one if that has stopped for a repair.
func (s *Supervisor) Again(ctx context.Context, f func(*node.Node) error) error {
	for {
		n := s.current.Load()
		err := f(n.Node)
		if !errors.Is(err, node.ErrStopped) || !n.NeedsRepair() {
			return err
		}
		select {
		case <-n.replaced:
		case <-s.done:
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
