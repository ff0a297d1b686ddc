package copies

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/log"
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
var ErrUnsupported = errors.New("it serves its log only while it leads")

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
	q.Cluster = r.Cluster
	body, _ := json.Marshal(q) // strings and numbers cannot fail
	answer, err := r.Conn.Ask(&kmsg.EnvelopeRequest{RequestPrincipal: []byte(Principal), RequestData: body})
	if err != nil {
		return nil, err
	}
	switch response := answer.(*kmsg.EnvelopeResponse); {
	case response.ErrorCode != 0 || len(response.ResponseData) == 0 || response.ResponseData[0] == unsupported:
		return nil, ErrUnsupported
	case response.ResponseData[0] != succeeded:
		return nil, fmt.Errorf("%.300q", response.ResponseData[1:])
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

// Leader is a [Source] that uses only Kafka's requests, without a replica id. The node must be the leader, and its log can
// only be read in order: from the end of its snapshot, or from 0 if it offers none.
type Leader struct {
	Conn Conn

	epoch core.Epoch
	next  Position // where the last read ended
	size  int64    // of the snapshot, once a chunk has arrived
}

// Report implements [Source].
func (l *Leader) Report(context.Context) (Report, error) {
	answer, err := l.Conn.Ask(wire.DescribeQuorumRequest())
	if err != nil {
		return Report{}, err
	}
	q := answer.(*kmsg.DescribeQuorumResponse)
	if q.ErrorCode == clusterAuthorizationFailed {
		return Report{}, errors.New("it does not authorize this node")
	}
	if wire.FirstError(q) != 0 || len(q.Topics) != 1 || len(q.Topics[0].Partitions) != 1 {
		return Report{}, ErrUnsupported
	}
	quorum := &q.Topics[0].Partitions[0]
	l.epoch = core.Epoch(quorum.LeaderEpoch)
	r := Report{Key: core.ReplicaKey{ID: core.ReplicaID(quorum.LeaderID)}, Running: true, Leads: true, Epoch: quorum.LeaderEpoch}
	r.Least.Epoch = quorum.LeaderEpoch
	for _, v := range quorum.CurrentVoters { // a follower may have acknowledged more than the leader has flushed
		r.Least.End = max(r.Least.End, v.LogEndOffset)
	}
	first, err := l.fetch(Position{}, 1)
	if err != nil {
		return Report{}, err
	}
	l.next = Position{}
	if id := first.SnapshotID; id != core.NoSnapshot {
		l.next = Position{End: int64(id.End), Epoch: int32(id.Epoch)}
		r.Snapshots = []snapshot.ID{{End: l.next.End, Epoch: l.next.Epoch}}
	}
	if l.next.End < r.Least.End {
		r.Spans = []Span{{Base: l.next.End, End: r.Least.End}}
	}
	return r, nil
}

const clusterAuthorizationFailed = 31

func (l *Leader) fetch(from Position, maxBytes int32) (core.Message, error) {
	return l.exchange(&core.Message{
		Kind: core.Fetch, Offset: core.Offset(from.End), LastEpoch: core.Epoch(from.Epoch),
		HighWatermark: core.UnknownOffset, MaxBytes: maxBytes,
	})
}

func (l *Leader) exchange(q *core.Message) (core.Message, error) {
	q.From, q.Epoch = core.NoKey, l.epoch
	m, err := l.Conn.Exchange(q)
	if err == nil && m.Error != core.None {
		err = fmt.Errorf("it no longer serves epoch %d: error %d", l.epoch, m.Error)
	}
	return m, err
}

// Batches implements [Source].
func (l *Leader) Batches(_ context.Context, from int64) ([]byte, error) {
	if from != l.next.End {
		return nil, fmt.Errorf("its log cannot be read from offset %d", from)
	}
	m, err := l.fetch(l.next, ChunkBytes)
	if err != nil {
		return nil, err
	}
	it := log.NewBatchesAt(m.Records, from, l.next.Epoch)
	for it.Next() {
		l.next = Position{End: it.Batch().End, Epoch: it.Batch().Epoch}
	}
	return m.Records[:it.Pos()], nil // Kafka may end a response inside a batch
}

// Chunk implements [Source].
func (l *Leader) Chunk(_ context.Context, id snapshot.ID, position int64) ([]byte, error) {
	if position > 0 && position == l.size {
		return nil, nil
	}
	wanted := core.SnapshotID{End: core.Offset(id.End), Epoch: core.Epoch(id.Epoch)}
	m, err := l.exchange(&core.Message{Kind: core.FetchSnapshot, SnapshotID: wanted, Position: position, MaxBytes: ChunkBytes})
	if err == nil && len(m.Chunk) == 0 {
		err = fmt.Errorf("it is still completing snapshot %s", id)
	}
	l.size = m.Size
	return m.Chunk, err
}

// Refresh implements [Source]. A leader completes its snapshot when that is fetched.
func (l *Leader) Refresh(context.Context) error { return nil }
