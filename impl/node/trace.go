package node

import (
	"context"
	"errors"

	"github.com/quorate/quorate/impl/node/internal/loop"
)

// Errors of StartTrace and StopTrace.
var (
	ErrTracing    = loop.ErrTracing
	ErrNotTracing = loop.ErrNotTracing
)

// Tracing returns the file to which events are appended, or "", and the number of events since the
// start of the process or of the recording.
func (n *Node) Tracing() (path string, events int64) { return n.loop.Tracing() }

// StartTrace starts recording to a new file. The first event holds the replica's whole state, so
// StartTrace waits while a truncation is being flushed or a received snapshot is being verified. If a
// later write fails, the recording ends without a final event and the node keeps running, unlike with
// Config.Trace. Errors: ErrTracing, ErrStopped, and those of the file and the context.
func (n *Node) StartTrace(ctx context.Context, path string) error {
	if n.cfg.FS != nil {
		return errors.New("cannot start a trace on a node with Config.FS set")
	}
	return n.loop.StartTrace(ctx, path)
}

// StopTrace ends the recording with a final event, and closes the file. Errors: ErrNotTracing,
// ErrStopped, and those of the file.
func (n *Node) StopTrace() error { return n.loop.StopTrace() }
