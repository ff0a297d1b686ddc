package node

import (
	"errors"
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
	"github.com/quorate/quorate/impl/node/internal/loop"
)

// ErrStopped is the error of every operation after the node was stopped.
var ErrStopped = lifecycle.ErrStopped

// ErrNoSnapshot is returned by a [Machine] whose current state must not become a snapshot.
var ErrNoSnapshot = errors.New("the state machine has no snapshot of its current state")

// ErrOtherLeader ends a node that does not know its cluster id and was to follow another
// leader. Its log has to be discarded before it is started again (KIP-1262).
var ErrOtherLeader = loop.ErrOtherLeader

// Kinds of [*OpError], for errors.Is.
var (
	// ErrNotLeader: the operation needs the leader.
	ErrNotLeader = errors.New("node is not the leader")
	// ErrBusy: the limit of pending operations is reached.
	ErrBusy = errors.New("too many operations are pending")
	// ErrTooLarge: the records do not fit into a batch.
	ErrTooLarge = errors.New("records are too large for a batch")
	// ErrUnknown: the operation may yet take effect, or already has.
	ErrUnknown = errors.New("outcome is unknown")
)

// OpError describes a failed operation.
type OpError struct {
	// Code is a Kafka error code, None if the node stopped or the caller went away.
	Code core.ErrorCode
	// Unknown: the operation may yet take effect, or already has. False: it has not
	// and never will.
	Unknown bool
	// Leader that the node knew, NoReplica if none.
	Leader core.ReplicaID
	// Reason explains Code. It may be empty.
	Reason string
	// Cause is set where Code is None.
	Cause error
}

// Error implements error.
func (e *OpError) Error() string {
	what := dial.CodeName(e.Code)
	if e.Code == core.None {
		what = fmt.Sprint(e.Cause)
	}
	if e.Unknown {
		what += " (outcome unknown)"
	}
	if e.Reason != "" {
		what += ": " + e.Reason
	}
	return what
}

// Unwrap returns Cause.
func (e *OpError) Unwrap() error { return e.Cause }

// Is reports whether the error is of one of the kinds above.
func (e *OpError) Is(target error) bool {
	switch target {
	case ErrUnknown:
		return e.Unknown
	case ErrNotLeader:
		return e.Code == core.NotLeaderOrFollower
	case ErrBusy:
		return e.Code == core.ThrottlingQuotaExceeded
	case ErrTooLarge:
		return e.Code == core.MessageTooLarge
	}
	return false
}
