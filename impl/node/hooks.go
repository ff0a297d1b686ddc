package node

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/traces/event"
)

// The loop implements the driver's hooks.
var _ driver.Hooks = (*loop)(nil)

func (l *loop) Record(e *event.Event) error {
	if l.trace == nil {
		return nil // it ended within this step
	}
	err := l.trace.Write(e)
	if err == nil {
		err = l.trace.Flush()
	}
	if err == nil {
		l.n.tracing.events.Add(1)
		return nil
	}
	if !l.optional {
		return err
	}
	slog.Error("stopped recording: the trace cannot be written", "node", l.n.cfg.ID, "error", err)
	l.replica.Trace(false)
	l.endTrace() // says the same again
	return nil
}

// CheckVoter: a replica is asked whether it is there, and which
// levels of kraft.version it can do, before it becomes a voter.
func (l *loop) CheckVoter(client core.ClientID, v core.Voter) error {
	n := l.n
	n.wg.Go(func() {
		in := input{}
		in.Kind, in.Client = core.InputVoterChecked, client
		in.Voter, in.Error, in.Reason = n.askVoter(v)
		n.give(in)
	})
	return nil
}

// VerifySnapshot: the check of a snapshot that was received
// takes long, so the replica goes on meanwhile.
func (l *loop) VerifySnapshot(id core.SnapshotID, transfer int64) error {
	n := l.n
	n.wg.Go(func() {
		n.verifying.Add(1)
		defer n.verifying.Add(-1)
		defer n.probe.recordContact(n.start) // the leader was not silent: it was not asked
		in := input{}
		in.Kind, in.SnapshotID, in.Transfer = core.InputSnapshotVerified, id, transfer
		switch err := n.storage.VerifySnapshot(id); {
		case errors.Is(err, driver.ErrBadSnapshot):
			in.Error = core.InvalidRequest
			if corrupt := (*snapshot.CorruptError)(nil); errors.As(err, &corrupt) {
				n.stall(StallSnapshotCorrupt, "the snapshot from leader %d is corrupt (%v): check the leader's file %s", n.Leader(), corrupt, stored(id).FileName())
			}
		case err != nil:
			n.fail(fmt.Errorf("verify a snapshot: %w", err))
			return
		default:
			in.VoterSet = n.storage.VerifiedVoters()
		}
		n.give(in)
	})
	return nil
}

func (l *loop) Time() int64 { return time.Now().UnixMilli() }

func (l *loop) RequestLink(peer core.ReplicaID) driver.Link {
	return driver.Link{Conn: l.peer(peer).conn.name}
}

func (l *loop) ResponseLink(conn core.ConnID) driver.Link {
	if a := l.inbound[conn]; a != nil {
		return a.link
	}
	return driver.Link{External: true}
}

// Flush: a leader flushes beside the loop, as its followers fetch meanwhile. Others can do nothing
// before they have flushed, so the loop does it itself, behind the step.
func (l *loop) Flush(id core.FlushID, end core.Offset) error {
	if l.replica.State().Role == core.Leader {
		l.n.flusher.ask(id, end)
	} else {
		l.flush = &core.Input{Kind: core.InputFlushed, Flush: id, End: end}
	}
	return nil
}

// flushed performs the flush that the step has asked for.
func (l *loop) flushed() error {
	for l.flush != nil {
		in := input{Input: *l.flush}
		l.flush = nil
		if err := l.n.flushLog(); err != nil {
			return err
		}
		if err := l.step(&in); err != nil {
			return err
		}
	}
	return nil
}

func (l *loop) SendRequest(peer core.ReplicaID, correlation int32, m *core.Message) error {
	p := l.peer(peer)
	p.busy, p.last = true, correlation
	p.conn.fetching = m.Kind == core.Fetch || m.Kind == core.FetchSnapshot
	l.sends = append(l.sends, send{to: p.conn, request: keep(correlation, m)})
	return nil
}

func (l *loop) SendResponse(conn core.ConnID, correlation int32, m *core.Message) error {
	a := l.inbound[conn]
	if a == nil {
		return nil // closed
	}
	if m.Kind == core.Fetch && m.Diverging.Epoch >= 0 {
		l.logDivergence(&a.has, m)
	}
	l.catchUp.Response(l.n.now(), a.has.of, m)
	h := a.header
	h.Correlation = correlation
	f := frames.Get().(*frame)
	f.b = l.n.codec.AppendResponse(f.b[:0], h, m)
	l.sends = append(l.sends, send{back: a.on, frame: f})
	return nil
}

func (l *loop) Complete(client core.ClientID, result core.Result) error {
	l.results = append(l.results, finished{client, result})
	return nil
}
