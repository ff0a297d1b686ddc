package loop

import (
	"context"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/recording"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
	"github.com/quorate/quorate/traces/event"
)

// The loop passes each event to the node's recorder, with the ids that only the wire has. A recording, and each of its segments,
// begins between two steps with a checkpoint: an event with the replica's whole state.

// tracing is the loop's part of a recording.
type tracing struct {
	on    bool       // the replica emits events
	now   core.Ticks // the time of the current step
	conns int64      // see event.Replica.Conns
	// received is the connection of the step's request, and answered that of the latest response.
	received, answered *inboundRequest
	entry              event.Entry // reused
}

// stated is the cluster id and the keys in a request.
type stated struct {
	cluster  string
	from, to core.ReplicaKey
}

// maxStatedCluster bounds the recorded part of a request's cluster id, which any client may choose.
const maxStatedCluster = 1 << 10

// request returns the recorded form of the last request. Most requests on a connection have the same.
func (a *inboundRequest) request() *event.Request {
	key := func(k core.ReplicaKey) event.Node {
		return event.Node{ID: max(-1, int32(k.ID)), Dir: k.Directory.String()}
	}
	if s := &a.stated; a.recorded == nil {
		cluster := s.cluster[:min(len(s.cluster), maxStatedCluster)]
		a.recorded = &event.Request{Cluster: cluster, From: key(s.from), To: key(s.to)}
	}
	return a.recorded
}

// Record implements driver.Hooks.
func (st *stepper) Record(e *event.Event) error {
	t := &st.tracing
	t.entry = event.Entry{Event: e, Millis: int64(t.now)}
	if e.Recv != nil && !e.Recv.Response {
		on := t.received
		if len(e.Send) > 0 { // the request may have been parked in an earlier step
			on = t.answered
		}
		if on != nil {
			t.entry.Request = on.request()
		}
	}
	st.cfg.Recorder.Record(&t.entry)
	return nil
}

// description returns the replica's configuration for the recording.
func (st *stepper) description() *event.Replica {
	c := &st.cfg.Core
	d := &event.Replica{
		Dir: c.Directory.String(), Inc: st.cfg.Incarnation, Conns: st.tracing.conns, Cluster: st.cfg.Codec.Cluster(),
		PreVote: c.PreVote, DoubtsDisk: c.DoubtsDisk, FetchTimeout: int64(c.FetchTimeout), Committed: int64(st.knownCommitted),
	}
	for _, v := range c.Voters {
		d.Voters = append(d.Voters, int32(v.ID))
	}
	_, observers, _ := st.replica.Describe(st.tracing.now)
	for _, o := range observers {
		observer := event.Observer{ID: int32(o.Key.ID), Dir: o.Key.Directory.String(), End: int64(o.End)}
		d.Observers = append(d.Observers, observer)
	}
	return d
}

// firstDescription is description at the start, with what a repair has done before that.
func (st *stepper) firstDescription() *event.Replica {
	d, s := st.description(), st.replica.State()
	d.Patched = st.cfg.Repaired
	if d.Patched && s.Floor != (core.Position{}) {
		asksEnd := s.Floor == core.Position{End: core.Beyond, Epoch: s.Epoch}
		d.LoseRecords = &event.LoseRecords{Remaining: int64(s.LogEnd), KnowsEnd: !asksEnd}
	}
	return d
}

// checkpoint begins a segment of the recording between two steps, if one is due and the replica's state allows it.
// An error is one of the log.
func (st *stepper) checkpoint() error {
	if !st.cfg.Recorder.Due() || !st.replica.Attachable() {
		return nil
	}
	e, err := st.cfg.Driver.Checkpoint(st.replica)
	if err != nil {
		return err
	}
	st.tracing.on = true
	st.cfg.Recorder.Checkpoint(st.description(), &event.Entry{Event: e, Millis: int64(st.tracing.now)})
	return nil
}

// StartTrace starts recording to a new file. See node.Node.StartTrace.
func (l *Loop) StartTrace(ctx context.Context, path string) (err error) {
	if l.group.Stopped() {
		return lifecycle.ErrStopped
	}
	if err := l.cfg.Recorder.StartNew(path); err != nil {
		return err
	}
	for err == nil { // a truncation or a verification delays the checkpoint for a moment
		on := false
		if !l.ask(func(st *stepper) { err = st.checkpoint(); on = st.tracing.on }) {
			err = lifecycle.ErrStopped
		}
		if on {
			l.group.Log().Info("recording a trace", "node", l.id, "file", path)
			return nil
		}
		select {
		case <-ctx.Done():
			err = ctx.Err()
		case <-time.After(time.Millisecond):
		}
	}
	l.StopTrace() // the first error is the one to report
	return err
}

// StopTrace ends the recording. See node.Node.StopTrace.
func (l *Loop) StopTrace() error {
	status := l.cfg.Recorder.Status()
	running := l.ask(func(st *stepper) {
		if st.tracing.on {
			st.cfg.Driver.Detach(st.replica, st) // without this event, the recording ends like that of a killed process
		}
		st.tracing.on = false
		st.cfg.Recorder.Seal()
	})
	err := l.cfg.Recorder.Stop()
	if !running {
		return lifecycle.ErrStopped
	}
	if err != recording.ErrOff {
		l.group.Log().Info("stopped recording a trace", "node", l.id, "file", status.Path, "events", status.Events)
	}
	return err
}
