package driver

import (
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/traces/event"
)

// Link identifies the connection of a message, for the trace.
type Link struct {
	Conn event.Conn
	// External is set if the other end is a client, which traces do not model as a replica.
	External bool
}

// Hooks are the effects that a Driver delegates to its caller. Apply calls them in the order of the Ops. An error
// from any hook stops the replica.
//
// A message, with its slices, is valid until the hook returns.
type Hooks interface {
	// Time is the timestamp of a batch to be appended, in milliseconds since 1970.
	Time() int64
	// RequestLink returns the connection for the next request to a peer, and ResponseLink returns the accepted
	// connection with the given id. The driver calls them to complete an event before its message is sent.
	RequestLink(peer core.ReplicaID) Link
	ResponseLink(conn core.ConnID) Link
	// Record stores an event.
	Record(e *event.Event) error
	// Flush must call [Driver.Flush], possibly later or in another goroutine, and then deliver InputFlushed with id
	// and end to the core.
	Flush(id core.FlushID, end core.Offset) error
	// VerifySnapshot must call [Driver.VerifySnapshot], possibly later or in another goroutine, and then deliver
	// InputSnapshotVerified with id and transfer to the core. The input carries VerifiedVoters on success, and an
	// error code after ErrBadSnapshot.
	VerifySnapshot(id core.SnapshotID, transfer int64) error
	// CheckVoter must request a replica's supported kraft.version range, possibly later or in another goroutine,
	// and then deliver InputVoterChecked to the core.
	CheckVoter(client core.ClientID, v core.Voter) error
	// SendRequest sends a request. Any unanswered request to the same peer has been abandoned.
	SendRequest(peer core.ReplicaID, correlation int32, m *core.Message) error
	// SendResponse sends a response. The driver has filled in the Records of a Fetch response and the Chunk of a
	// FetchSnapshot response, but not Batches: see [TakeBatches].
	SendResponse(conn core.ConnID, correlation int32, m *core.Message) error
	// Complete ends a client's operation.
	Complete(client core.ClientID, result core.Result) error
}

// Pipeliner is implemented by the Hooks of a replica with a FetchWindow.
type Pipeliner interface {
	// PipelineLink is RequestLink for a Pipelined request, which stays on the connection of the previous one.
	PipelineLink(peer core.ReplicaID) Link
}

// Sharer is implemented by Hooks that send the same records on many connections without reading them for each.
type Sharer interface {
	// SharedRecords returns the records of a Fetch response, with the arguments of [log.Log.Read], or nil if the
	// driver should read them. The driver does not modify the span, and uses it only until SendResponse. If it has
	// a Loan, the message has no Records, and the hooks must send and return the loan.
	SharedRecords(conn core.ConnID, from int64, maxBytes int, upTo int64) (*log.Span, error)
}
