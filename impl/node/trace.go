package node

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/node/internal/pending"
	"github.com/quorate/quorate/traces/event"
)

// Errors of StartTrace and StopTrace.
var (
	ErrTracing    = errors.New("the node is already recording")
	ErrNotTracing = errors.New("the node is not recording")
)

// tracing is the observable state of the recording.
type tracing struct {
	path   atomic.Pointer[string] // nil: nothing is recorded
	events atomic.Int64
}

func (t *tracing) begin(path string) {
	t.events.Store(0)
	t.path.Store(&path)
}

// Tracing is the file to which events are appended, empty if none are, and how many were
// since the start of the process or of the recording.
func (n *Node) Tracing() (path string, events int64) {
	if p := n.tracing.path.Load(); p != nil {
		path = *p
	}
	return path, n.tracing.events.Load()
}

// StartTrace starts recording to a new file. The first event holds the replica's whole state, so
// StartTrace waits while a truncation is being flushed or a received snapshot is being verified. If a
// later write fails, the recording ends without a final event and the node keeps running, unlike with
// Config.Trace. Errors: ErrTracing, ErrStopped, and those of the file and the context.
func (n *Node) StartTrace(ctx context.Context, path string) (err error) {
	if n.cfg.FS != nil {
		return errors.New("cannot start a trace on a node with Config.FS set")
	}
	w, err := event.Create(path, n.self())
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			w.Close()
			os.Remove(path)
		}
	}()
	// Most of the log is read here, so that the loop need not stop for it.
	known, err := n.storage.Records(int64(max(0, n.state.Load().HighWatermark)))
	if err != nil {
		return err
	}
	for {
		done := false
		if !n.ask(func(l *loop) { done, err = l.attach(w, known) }) {
			return ErrStopped
		}
		if done || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Millisecond):
		}
	}
}

// attach begins to record, in the loop; false if it cannot be now.
func (l *loop) attach(w *event.Writer, known driver.Records) (done bool, err error) {
	if l.trace != nil {
		return false, ErrTracing
	}
	if !l.replica.Attachable() {
		return false, nil
	}
	if l.pending, err = pending.Open(l.n.cfg.Dir, l.n.self(), l.n.incarnation); err != nil {
		return false, err
	}
	l.trace = w
	l.n.tracing.begin(w.Name())
	if err := l.driver.Attach(l.replica, known, l); err != nil {
		l.endTrace()
		return false, err
	}
	l.optional = true
	slog.Info("recording a trace", "node", l.n.cfg.ID, "file", w.Name(), "logEnd", int64(l.replica.State().LogEnd))
	return true, nil
}

// StopTrace ends the recording with a final event, and closes the file. Errors: ErrNotTracing,
// ErrStopped, and those of the file.
func (n *Node) StopTrace() (err error) {
	if !n.ask(func(l *loop) { err = l.detach() }) {
		return ErrStopped
	}
	return err
}

// detach ends the recording, in the loop.
func (l *loop) detach() error {
	if l.trace == nil {
		return ErrNotTracing
	}
	name := l.trace.Name()
	err := l.driver.Detach(l.replica, l)
	if l.trace != nil {
		err = errors.Join(err, l.endTrace())
	}
	slog.Info("stopped recording a trace", "node", l.n.cfg.ID, "file", name, "events", l.n.tracing.events.Load())
	return err
}

// endTrace closes the file of the recording and forgets it.
func (l *loop) endTrace() error {
	err := l.trace.Close()
	l.trace, l.optional = nil, false
	if l.pending != nil {
		l.pending.Close(true)
		l.pending = nil
	}
	l.n.tracing.path.Store(nil)
	return err
}
