package node

import (
	"context"

	"github.com/quorate/quorate/impl/internal/digest"
	"github.com/quorate/quorate/impl/internal/recording"
)

// Errors of StartTrace and StopTrace.
var (
	ErrTracing    = recording.ErrOn
	ErrNotTracing = recording.ErrOff
)

// Tracing returns the file to which events are appended, or "", and the number of events since the
// start of the process or of the recording.
func (n *Node) Tracing() (path string, events int64) {
	s := n.recorder.Status()
	return s.Path, s.Events
}

// StartTrace starts recording to a new file, as [Config].Trace does. The first event holds the replica's whole state,
// so StartTrace waits while a truncation is being flushed or a received snapshot is being verified. Errors: ErrTracing,
// ErrStopped, and those of the file and the context.
func (n *Node) StartTrace(ctx context.Context, path string) error {
	err := n.loop.StartTrace(ctx, path)
	n.keepTraceKey()
	return err
}

// keepTraceKey warns of a recording node that was given no key, and stores its own. A failure only keeps digests from being compared.
func (n *Node) keepTraceKey() {
	if len(n.cfg.TraceKey) > 0 || !n.recorder.On() {
		return
	}
	if n.cfg.Recorder == nil { // otherwise the program that made the recorder names its own setting
		n.group.Log().Warn("TraceKey is not set, so quorate trace check cannot compare the recorded logs, batches and states "+
			"with those of other nodes", "node", int(n.cfg.ID))
	}
	if err := digest.KeepOwn(n.fsys, n.cfg.Dir); err != nil {
		n.group.Log().Warn("cannot store the key of the recording", "node", int(n.cfg.ID), "error", err)
	}
}

// StopTrace ends the recording with a final event, and closes the file. Errors: ErrNotTracing,
// ErrStopped, and those of the file.
func (n *Node) StopTrace() error { return n.loop.StopTrace() }

// openRecorder creates the recorder and starts it, unless the caller has supplied one.
func (n *Node) openRecorder() error {
	c := &n.cfg
	if c.Recorder != nil {
		n.recorder = c.Recorder
		return nil
	}
	n.recorder = recording.New(recording.Config{
		FS: c.Host.OrOS().FS, Node: int32(c.ID), Limit: c.TraceMaxBytes, Log: n.group.Log(),
		Key: digest.KeyOrOwn(c.TraceKey, n.fsys, c.Dir), StateVersion: digestVersion(c.Machine),
	})
	return n.recorder.Start(c.Trace, c.TraceOptional)
}
