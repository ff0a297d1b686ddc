package copies

import (
	"errors"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/log"
)

// Reader receives a leader's committed batches from node.Scan, in order. It must not keep their bytes.
type Reader interface {
	// StaticVoters is called before the first batch, with no ids if the quorum is dynamic. An error ends the scan.
	StaticVoters(ids []int32) error
	// LogBatch reads a batch of the log, which came with a high watermark. It reports whether the scan may end.
	LogBatch(b log.Batch, highWatermark core.Offset) (done bool, err error)
	// SnapshotBatch is LogBatch for a batch of a snapshot, which replaces all that came before that snapshot.
	SnapshotBatch(b log.Batch, of core.SnapshotID) (done bool, err error)
	// CaughtUp is called whenever the leader has no further committed batch.
	CaughtUp()
}

// ErrNoResponse means that a peer has accepted a scan, and has then not completed a response in time.
var ErrNoResponse = errors.New("it has not responded")
