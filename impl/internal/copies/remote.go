package copies

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/impl/wire"
)

// Conn is a connection to a node. Each call has a time limit of its own, and the connection ends with the context that
// opened it.
type Conn interface {
	// Peer returns the node's response to ApiVersions.
	Peer() wire.Peer
	Ask(q kmsg.Request) (kmsg.Response, error)
	// Exchange is Ask for a request of the KRaft protocol.
	Exchange(q *core.Message) (core.Message, error)
	Close() error
}

// ErrUnsupported means that a node does not know this protocol, or has repairs turned off.
var ErrUnsupported = errors.New("it serves its log only by Fetch")

// SourceError is an error that the other end has sent, as opposed to one of the connection.
type SourceError string

func (e SourceError) Error() string { return fmt.Sprintf("%.300q", string(e)) }

// Remote is the [Source] at the other end of a connection.
type Remote struct {
	Conn    Conn
	Cluster string
}

func (r Remote) call(q request) ([]byte, error) {
	// Kafka would log a stack trace for the principal.
	if peer := r.Conn.Peer(); peer.Node == core.NoReplica || !peer.Offered[wire.Envelope].OK {
		return nil, ErrUnsupported
	}
	q.Version, q.Cluster = version, r.Cluster
	body, _ := json.Marshal(q) // strings and numbers cannot fail
	answer, err := r.Conn.Ask(&kmsg.EnvelopeRequest{RequestPrincipal: []byte(Principal), RequestData: body})
	if err != nil {
		return nil, err
	}
	switch response := answer.(*kmsg.EnvelopeResponse); {
	case response.ErrorCode != 0 || len(response.ResponseData) == 0 || response.ResponseData[0] == unsupported:
		return nil, ErrUnsupported
	case response.ResponseData[0] != succeeded:
		return nil, SourceError(response.ResponseData[1:])
	default:
		return response.ResponseData[1:], nil
	}
}

// Report implements [Source].
func (r Remote) Report(context.Context) (report Report, err error) {
	body, err := r.call(request{Kind: kindReport})
	if err == nil {
		err = json.Unmarshal(body, &report)
	}
	return report, err
}

// Batches implements [Source].
func (r Remote) Batches(_ context.Context, from int64) ([]byte, error) {
	return r.call(request{Kind: kindBatches, At: from})
}

// Chunk implements [Source].
func (r Remote) Chunk(_ context.Context, id snapshot.ID, position int64) ([]byte, error) {
	return r.call(request{Kind: kindChunk, Snapshot: id, At: position})
}

// AsideChunk implements [Source].
func (r Remote) AsideChunk(_ context.Context, name string, position int64) ([]byte, error) {
	return r.call(request{Kind: kindAside, File: name, At: position})
}

// Refresh implements [Source].
func (r Remote) Refresh(context.Context) error {
	_, err := r.call(request{Kind: kindRefresh})
	return err
}

// Compare sends a replica's digests to a [Comparer], and returns those of the other end.
func (r Remote) Compare(from core.ReplicaID, own []Digest) (theirs []Digest, err error) {
	body, err := r.call(request{Kind: kindCompare, From: from, Digests: own})
	if err == nil {
		err = json.Unmarshal(body, &theirs)
	}
	return theirs, err
}

// KnowsLeader reports whether a replica without this protocol knows a leader. Any replica names that when it refuses a fetch
// of epoch 0.
func KnowsLeader(conn Conn) (bool, error) {
	m, err := conn.Exchange(&core.Message{Kind: core.Fetch, From: core.NoKey, HighWatermark: core.UnknownOffset, MaxBytes: 1})
	return err == nil && m.Epoch > 0 && m.Leader != core.NoReplica, err
}
