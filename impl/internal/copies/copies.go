// Package copies is the protocol with which a damaged replica reads its peers' copies of the log, and
// running replicas compare their states.
//
// Read [Source] and [Report] first. A running replica and a damaged one both implement Source, and [Serve] answers
// requests with it. [Remote] is the client. Its requests travel in Kafka's Envelope, so they have the encryption, the
// authentication and the access rules of Fetch. Kafka and earlier releases do not know them: [Leader] reads from those.
package copies

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/snapshot"
)

// Principal marks an Envelope as a request of this protocol. It is no valid principal, so other programs refuse it.
const Principal = "\xff\xffquorate.copies.1"

// ChunkBytes limits a response, unless it has a single batch.
const ChunkBytes = 1 << 20

// KeptDir is the directory beside a repaired log that holds the damaged one, until the new files have been read back. Kafka
// ignores a name with this suffix.
const KeptDir = "__cluster_metadata-0.damaged-stray"

// Source serves the intact data of one replica.
type Source interface {
	Report(ctx context.Context) (Report, error)
	// Batches returns consecutive batches, beginning with the one that holds an offset.
	Batches(ctx context.Context, from int64) ([]byte, error)
	// Chunk returns bytes of a snapshot's file, or none at its end.
	Chunk(ctx context.Context, id snapshot.ID, position int64) ([]byte, error)
	// Refresh makes a running replica write a new snapshot that holds its machine's whole state. It does not wait for that.
	Refresh(ctx context.Context) error
}

// Digest is the digest of a machine's state below an offset.
type Digest struct {
	Offset int64  `json:"offset"`
	Hash   uint64 `json:"hash"`
}

// Comparer exchanges the digests of a running replica with those of a peer. A digest can confirm a guess at the state, but
// whoever may ask for it may also fetch the log.
type Comparer interface {
	Compare(peer core.ReplicaID, theirs []Digest) (own []Digest)
}

// Position is the end of a log, with the epoch of its last record.
type Position struct {
	End   int64 `json:"end"`
	Epoch int32 `json:"epoch"`
}

// Compare orders positions as voters do.
func (p Position) Compare(q Position) int {
	return cmp.Or(cmp.Compare(p.Epoch, q.Epoch), cmp.Compare(p.End, q.End))
}

// Span is a range of intact records of one epoch. The epoch is 0 if it is not known.
type Span struct {
	Base  int64 `json:"base"`
	End   int64 `json:"end"`
	Epoch int32 `json:"epoch"`
}

// Report describes a replica and its intact data (Report in spec/repair).
type Report struct {
	Key core.ReplicaKey `json:"key"`
	// Running is set unless the replica is damaged. Leads is set if it is the leader of Epoch.
	Running bool  `json:"running"`
	Leads   bool  `json:"leads"`
	Epoch   int32 `json:"epoch"`
	// NoElection is set if the replica has lost its election state. Epoch is then that of its log.
	NoElection bool `json:"noElection"`
	// Least is a position that the log is known to have reached. MayBeLonger is set unless it ended there.
	Least       Position `json:"least"`
	MayBeLonger bool     `json:"mayBeLonger"`
	// Spans and Snapshots are in ascending order.
	Spans     []Span        `json:"spans"`
	Snapshots []snapshot.ID `json:"snapshots"`
	// Refreshing is set while the replica writes a snapshot for [Source.Refresh]. It then lists none.
	Refreshing bool `json:"refreshing"`
	// Addresses are those of the voters and the leader, as far as the replica knows them.
	Addresses []string `json:"addresses"`
}

type request struct {
	Cluster  string         `json:"cluster"`
	Kind     string         `json:"kind"`
	Snapshot snapshot.ID    `json:"snapshot,omitzero"`
	At       int64          `json:"at,omitzero"`
	From     core.ReplicaID `json:"from,omitzero"`
	Digests  []Digest       `json:"digests,omitzero"`
}

// The kinds of requests, one for each method of Source and Comparer.
const (
	kindReport  = "report"
	kindBatches = "batches"
	kindChunk   = "chunk"
	kindRefresh = "refresh"
	kindCompare = "compare"
)

// A response begins with one of these bytes. The rest is the result, or the text of the error.
const (
	succeeded byte = iota
	failed
	unsupported
)

// Serve answers a request, for a replica of the given cluster. The source and the comparer may be nil.
func Serve(ctx context.Context, s Source, c Comparer, cluster string, body []byte) []byte {
	result, err := serve(ctx, s, c, cluster, body)
	if err == ErrUnsupported {
		return []byte{unsupported}
	} else if err != nil {
		return append([]byte{failed}, err.Error()...)
	}
	return append([]byte{succeeded}, result...)
}

func serve(ctx context.Context, s Source, c Comparer, cluster string, body []byte) ([]byte, error) {
	var q request
	if err := json.Unmarshal(body, &q); err != nil || q.At < 0 {
		return nil, errors.New("the request is malformed")
	}
	if q.Cluster != cluster {
		return nil, errors.New("it belongs to another cluster")
	}
	if q.Kind == kindCompare && c != nil {
		return json.Marshal(c.Compare(q.From, q.Digests))
	} else if s == nil {
		return nil, ErrUnsupported
	}
	switch q.Kind {
	case kindReport:
		report, err := s.Report(ctx)
		if err != nil {
			return nil, err
		}
		return json.Marshal(report)
	case kindBatches:
		return s.Batches(ctx, q.At)
	case kindChunk:
		return s.Chunk(ctx, q.Snapshot, q.At)
	case kindRefresh:
		return nil, s.Refresh(ctx)
	}
	return nil, ErrUnsupported
}

// ReadChunk implements Chunk of [Source] for an open snapshot.
func ReadChunk(r *snapshot.Reader, position int64) ([]byte, error) {
	chunk := make([]byte, max(0, min(ChunkBytes, r.Size()-position)))
	if n, err := r.ReadAt(chunk, position); n < len(chunk) {
		return nil, fmt.Errorf("read snapshot %s: %w", r.ID(), err)
	}
	return chunk, nil
}
