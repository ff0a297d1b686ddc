package loop

import (
	"context"
	"errors"
	"os"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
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

// Tracing returns the trace file, or "" if the node is not recording, and the number of events since the start of
// the process or of the recording.
func (n *Loop) Tracing() (path string, events int64) {
	if p := n.tracing.path.Load(); p != nil {
		path = *p
	}
	return path, n.tracing.events.Load()
}

// StartTrace starts recording to a new file. See node.Node.StartTrace.
func (n *Loop) StartTrace(ctx context.Context, path string) (err error) {
	w, err := event.Create(path, n.Self())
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
	known, err := n.cfg.Driver.Records(int64(max(0, n.state.Load().HighWatermark)))
	if err != nil {
		return err
	}
	for {
		done := false
		if !n.ask(func(l *stepper) { done, err = l.attach(w, known) }) {
			return lifecycle.ErrStopped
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

// attach begins to record. done is false if the replica's state does not allow that yet.
func (l *stepper) attach(w *event.Writer, known driver.Records) (done bool, err error) {
	if l.trace != nil {
		return false, ErrTracing
	}
	if !l.replica.Attachable() {
		return false, nil
	}
	if l.pending, err = pending.Open(l.cfg.Dir, l.Self(), l.cfg.Incarnation); err != nil {
		return false, err
	}
	l.trace = w
	l.tracing.begin(w.Name())
	if err := l.cfg.Driver.Attach(l.replica, known, l); err != nil {
		l.endTrace()
		return false, err
	}
	l.optional = true
	l.group.Log().Info("recording a trace", "node", l.id, "file", w.Name(), "logEnd", int64(l.replica.State().LogEnd))
	return true, nil
}

// StopTrace ends the recording with a final event, and closes the file. Errors: ErrNotTracing,
// lifecycle.ErrStopped, and those of the file.
func (n *Loop) StopTrace() (err error) {
	if !n.ask(func(l *stepper) { err = l.detach() }) {
		return lifecycle.ErrStopped
	}
	return err
}

// detach ends the recording, in the loop.
func (l *stepper) detach() error {
	if l.trace == nil {
		return ErrNotTracing
	}
	name := l.trace.Name()
	err := l.cfg.Driver.Detach(l.replica, l)
	if l.trace != nil {
		err = errors.Join(err, l.endTrace())
	}
	l.group.Log().Info("stopped recording a trace", "node", l.id, "file", name, "events", l.tracing.events.Load())
	return err
}

// endTrace closes the file of the recording and forgets it.
func (l *stepper) endTrace() error {
	err := l.trace.Close()
	l.trace, l.optional = nil, false
	if l.pending != nil {
		l.pending.Close(true)
		l.pending = nil
	}
	l.tracing.path.Store(nil)
	return err
}

// Self returns the node's name in its trace.
func (n *Loop) Self() event.Node {
	return event.Node{ID: int32(n.id), Dir: n.cfg.Core.Directory.String()}
}

// Recording is the trace with which a loop starts. The zero value records nothing.
type Recording struct {
	Writer  *event.Writer
	Pending *pending.File // may be nil
	// Optional keeps the node running if the trace cannot be written.
	Optional bool
}

// Close closes the files. clean means that no action was interrupted.
func (r Recording) Close(clean bool) {
	if r.Writer != nil {
		r.Writer.Close()
	}
	if r.Pending != nil {
		r.Pending.Close(clean)
	}
}
