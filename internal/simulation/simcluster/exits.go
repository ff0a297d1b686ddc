package simcluster

// This file decides whether a node was allowed to exit. An exit without a documented reason fails the run.

import (
	"errors"
	"reflect"
	"slices"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// Excused is the error of a node that has exited for a documented reason.
type Excused struct {
	Name string
	Err  error
}

func (e Excused) Error() string { return e.Err.Error() }

var joined = reflect.TypeOf(errors.Join(errors.ErrUnsupported))

// CausedBy reports whether an error or its cause matches. Of joined errors, only the first is the cause: the others arose
// while the program cleaned up, and must not excuse it.
func CausedBy(err error, matches func(error) bool) bool {
	if err == nil || matches(err) {
		return err != nil
	}
	several, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return CausedBy(errors.Unwrap(err), matches)
	}
	causes := several.Unwrap()
	if reflect.TypeOf(err) == joined {
		for len(causes) > 1 && errors.Is(causes[0], node.ErrStopped) { // it only refers to the node's own error
			causes = causes[1:]
		}
		causes = causes[:1]
	}
	return slices.ContainsFunc(causes, func(cause error) bool { return CausedBy(cause, matches) })
}

// Is matches the errors of a type, for [CausedBy].
func Is[E error](err error) bool {
	_, ok := err.(E)
	return ok
}

// Equals matches one error, for [CausedBy].
func Equals(target error) func(error) bool {
	return func(err error) bool { return err == target }
}

// exited fails the run if a node has stopped without a cause.
func (c *Cluster) exited(n *Node, p *simhost.Process, err error) {
	if p.Dead() {
		return
	}
	if err == nil && !n.stops.IsZero() {
		c.checkReleased(n, p)
		return
	}
	n.lastExit = err
	c.Logf("node %d exits: %v", n.ID, err)
	var excused Excused
	switch fault := faultBehind(err); {
	case c.mayRefuse(n, err):
	case errors.As(err, &excused):
		c.Excuse(excused.Name)
	case fault == nil:
		c.Failf("stopped", "node %d has stopped by itself: %v", n.ID, err)
	case fault.Fault == simhost.FailingDisk:
		c.Excuse("disk-error")
	case n.mustOutlast(fault):
		c.Failf("stopped", "node %d has given up on a shortage after %v: %v", n.ID, fault.At.Sub(fault.Since), err)
	case fault.Fault == simhost.FullDisk:
		c.Excuse("disk-full")
	default:
		c.Excuse("out-of-descriptors")
	}
}

// faultBehind returns the injected error that has caused an error, or nil.
func faultBehind(err error) (fault *simhost.FaultError) {
	CausedBy(err, func(cause error) (ok bool) {
		fault, ok = cause.(*simhost.FaultError)
		return ok
	})
	return fault
}

// mustOutlast reports whether a node had to keep waiting for space or descriptors. One that starts, stops or repairs itself
// need not wait.
func (n *Node) mustOutlast(shortage *simhost.FaultError) bool {
	serving := !n.serves.IsZero() && n.serves.Before(shortage.At) && n.stops.IsZero() && !n.damaged
	return serving && shortage.At.Sub(shortage.Since) < node.DefaultShortageTimeout*9/10
}
