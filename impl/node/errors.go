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

// ErrMachineBusy means that a stopped node has given up on its [Machine] after [Config].MachineTimeout.
var ErrMachineBusy = errors.New("a call of the state machine has not returned")

// ErrOtherHistory is wrapped by the error of a node whose log and whose leader's have different records at the same offset
// and epoch. The node has appended none of that leader's records (docs/recovery.md).
var ErrOtherHistory = loop.ErrOtherHistory

// Kinds of [*OpError], for errors.Is.
var (
	// ErrNotLeader means that the operation must be sent to the leader.
	ErrNotLeader = errors.New("node is not the leader")
	// ErrBusy means that the limit of pending operations is reached.
	ErrBusy = errors.New("too many operations are pending")
	// ErrTooLarge means that the records do not fit into one batch.
	ErrTooLarge = errors.New("records are too large for a batch")
	// ErrUnknown means that the operation may have taken effect, or may still do so.
	ErrUnknown = errors.New("outcome is unknown")
)

// OpError describes a failed operation.
type OpError struct {
	// Code is a Kafka error code, or None if the node stopped or the caller's context ended.
	Code core.ErrorCode
	// Unknown is set if the operation may have taken effect, or may still do so. Otherwise it never takes effect.
	Unknown bool
	// Leader is the leader known to the node, or NoReplica.
	Leader core.ReplicaID
	// Reason explains Code. It may be empty.
	Reason string
	// Cause is set if Code is None, and for [ErrNoMajority].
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

// Is reports whether the error matches ErrNotLeader, ErrBusy, ErrTooLarge or ErrUnknown.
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
