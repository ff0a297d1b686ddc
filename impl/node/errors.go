package node

import (
	"errors"
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/wire"
)

// ErrStopped is the error of every operation after the node was stopped.
var ErrStopped = errors.New("node is stopped")

// ErrNoSnapshot is returned by a [Machine] whose current state must not become a snapshot.
var ErrNoSnapshot = errors.New("no snapshot of this state")

// ErrOtherLeader ends a node that does not know its cluster id and was to follow another
// leader. Its log has to be discarded before it is started again (KIP-1262).
var ErrOtherLeader = errors.New("the leader changed before the cluster id was known")

// Kinds of [*OpError], for errors.Is.
var (
	// ErrNotLeader: only a leader can do that.
	ErrNotLeader = errors.New("node is not the leader")
	// ErrBusy: as much is under way as may be.
	ErrBusy = errors.New("too much is under way")
	// ErrTooLarge: the records do not fit into a batch.
	ErrTooLarge = errors.New("records are too large for a batch")
	// ErrUnknown: the operation may yet take effect, or already has.
	ErrUnknown = errors.New("outcome is unknown")
)

// OpError is how an operation of a client failed.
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
	what := codeName(e.Code)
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

var codeNames = map[core.ErrorCode]string{
	core.None:                    "NONE",
	core.NotLeaderOrFollower:     "NOT_LEADER_OR_FOLLOWER",
	core.BrokerNotAvailable:      "BROKER_NOT_AVAILABLE",
	core.MessageTooLarge:         "MESSAGE_TOO_LARGE",
	core.UnsupportedVersion:      "UNSUPPORTED_VERSION",
	core.InvalidRequest:          "INVALID_REQUEST",
	clusterAuthorizationFailed:   "CLUSTER_AUTHORIZATION_FAILED",
	wire.InconsistentClusterID:   "INCONSISTENT_CLUSTER_ID",
	core.ThrottlingQuotaExceeded: "THROTTLING_QUOTA_EXCEEDED",
	core.RequestTimedOut:         "REQUEST_TIMED_OUT",
	core.DuplicateVoter:          "DUPLICATE_VOTER",
	core.VoterNotFound:           "VOTER_NOT_FOUND",
	core.FencedLeaderEpoch:       "FENCED_LEADER_EPOCH",
	core.UnknownLeaderEpoch:      "UNKNOWN_LEADER_EPOCH",
}

func codeName(c core.ErrorCode) string {
	if name, ok := codeNames[c]; ok {
		return name
	}
	return fmt.Sprintf("error %d", c)
}
