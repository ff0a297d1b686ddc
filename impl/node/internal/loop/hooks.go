package loop

import (
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/impl/snapshot"
)

// The loop implements the driver's hooks.
var _ driver.Hooks = (*stepper)(nil)

// CheckVoter asks a prospective voter, in the background, which levels of kraft.version it supports.
func (l *stepper) CheckVoter(client core.ClientID, v core.Voter) error {
	n := l.Loop
	n.group.Go(func() {
		in := input{}
		in.Kind, in.Client = core.InputVoterChecked, client
		in.Voter, in.Error, in.Reason = n.cfg.CheckVoter(v)
		n.give(in)
	})
	return nil
}

// VerifySnapshot verifies a received snapshot in the background.
func (l *stepper) VerifySnapshot(id core.SnapshotID, transfer int64) error {
	n := l.Loop
	n.group.Go(func() {
		n.verifying.Add(1)
		defer n.verifying.Add(-1)
		defer n.RecordContact() // no request was sent during verification, so do not count it as leader silence
		in := input{}
		in.Kind, in.SnapshotID, in.Transfer = core.InputSnapshotVerified, id, transfer
		switch err := n.cfg.Driver.VerifySnapshot(id); {
		case errors.Is(err, driver.ErrBadSnapshot):
			in.Error = core.InvalidRequest
			if corrupt := (*snapshot.CorruptError)(nil); errors.As(err, &corrupt) {
				n.stall(StallSnapshotCorrupt, "the snapshot from leader %d is corrupt (%v): check the leader's file %s", n.State().Leader, corrupt, stored(id).FileName())
				n.awaitRetry()
			}
		case err != nil:
			n.group.Fail(fmt.Errorf("verify a snapshot: %w", err))
			return
		default:
			in.VoterSet = n.cfg.Driver.VerifiedVoters()
			if n.cfg.PrepareSnapshot(id) != nil {
				in.Error, in.VoterSet = core.InvalidRequest, nil
			}
		}
		n.give(in)
	})
	return nil
}

// awaitRetry delays the next transfer after a corrupt snapshot, for longer each time. The follower starts no election
// meanwhile, so the delay stays within the fetch timeout.
func (n *Loop) awaitRetry() {
	failures := n.Stalls().Total[StallSnapshotCorrupt]
	delay := min(n.cfg.Core.RetryBackoff<<min(failures, 16), n.cfg.Core.FetchTimeout/2)
	select {
	case <-time.After(time.Duration(delay) * time.Millisecond):
	case <-n.group.Ctx.Done():
	}
}

func (l *stepper) Time() int64 { return time.Now().UnixMilli() }

func (l *stepper) RequestLink(peer core.ReplicaID) driver.Link {
	return driver.Link{Conn: l.pool.Conn(peer, false).Name}
}

func (l *stepper) PipelineLink(peer core.ReplicaID) driver.Link {
	return driver.Link{Conn: l.pool.Conn(peer, true).Name}
}

func (l *stepper) ResponseLink(conn core.ConnID) driver.Link {
	a := l.inbound[conn]
	l.tracing.answered = a
	if a != nil {
		return a.link
	}
	return driver.Link{External: true}
}

func (l *stepper) SendRequest(peer core.ReplicaID, correlation int32, m *core.Message) error {
	l.addChecksum(peer, m)
	to, q := l.pool.Prepare(peer, correlation, m)
	l.sends = append(l.sends, send{to: to, request: q})
	return nil
}

func (l *stepper) SendResponse(conn core.ConnID, correlation int32, m *core.Message) error {
	a := l.inbound[conn]
	if a == nil {
		return nil // closed
	}
	if m.Kind == core.Fetch && m.Diverging.Epoch >= 0 {
		l.logDivergence(&a.has, m)
	}
	l.catchUp.Response(l.Now(), a.has.of, m)
	h := a.header
	h.Correlation = correlation
	f := server.NewFrame()
	f.Error, f.Shared, l.shared = m.Error, l.shared, nil
	if f.Shared != nil {
		f.B, f.At = a.on.Codec().AppendWithoutRecords(f.B[:0], h, m)
	} else {
		f.B = a.on.Codec().AppendResponse(f.B[:0], h, m)
	}
	l.sends = append(l.sends, send{back: a.on, frame: f})
	return nil
}

func (l *stepper) Complete(client core.ClientID, result core.Result) error {
	l.results = append(l.results, finished{client, result})
	return nil
}

func stored(id core.SnapshotID) snapshot.ID {
	return snapshot.ID{End: int64(id.End), Epoch: int32(id.Epoch)}
}
