package replay

import (
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/node"
)

// Log applies snapshots and batches as a controller does, but without a quorum.
type Log struct {
	image *image.Image
	state State
}

// NewLog returns a Log with empty metadata.
func NewLog() *Log { return &Log{image: image.New()} }

// Image returns the metadata so far, without the records of an open transaction.
func (l *Log) Image() *image.Image { return l.image }

// InTransaction reports whether the last transaction is still open.
func (l *Log) InTransaction() bool { return l.state.Transaction != nil }

// Apply applies a batch.
func (l *Log) Apply(b node.Batch) error { return l.state.Batch(l.image, b) }

// Snapshot captures the metadata.
func (l *Log) Snapshot() (func(node.SnapshotWriter) error, error) { return l.state.Snapshot(l.image) }

// Load replaces the metadata by a snapshot.
func (l *Log) Load(r node.SnapshotReader) error {
	m, s, err := Load(r)
	if err == nil {
		l.image, l.state = m, s
	}
	return err
}
