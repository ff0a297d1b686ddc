package modelbased_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
)

// The comparison allows the same differences as trace validation ([traces.Differences]):
//
//	LeaderForgetsVote, OldFollowerNoVote   a vote that can no longer matter is not compared
//
// The other differences cannot occur here: no process crashes before it sends, all cores write the quorum-state
// file when the specification does or at a start, and a read's number travels with its message.
var _ = [...]string{traces.Differences[traces.LeaderForgetsVote], traces.Differences[traces.OldFollowerNoVote]}

var errorCodes = map[kraft.Error]core.ErrorCode{
	kraft.NoErrorCode:         core.None,
	kraft.NotLeaderOrFollower: core.NotLeaderOrFollower,
	kraft.FencedLeaderEpoch:   core.FencedLeaderEpoch,
	kraft.UnknownLeaderEpoch:  core.UnknownLeaderEpoch,
	kraft.SnapshotNotFound:    core.SnapshotNotFound,
	kraft.PositionOutOfRange:  core.PositionOutOfRange,
}

type differences []string

func (d *differences) note(field string, want, have any) {
	*d = append(*d, fmt.Sprintf("%s: specification %v, code %v", field, want, have))
}

func is[T comparable](d *differences, field string, want, have T) {
	if want != have {
		d.note(field, want, have)
	}
}

func (d *differences) logs(field string, want, have *kraft.Log) {
	if !want.SameAs(have) {
		d.note(field, show(want), show(have))
	}
}

func id(i kraft.ID) core.ReplicaID {
	if i == kraft.Nobody {
		return core.NoReplica
	}
	return core.ReplicaID(i)
}

// votedMatters reports whether the vote must be compared. See LeaderForgetsVote and OldFollowerNoVote in package
// traces.
func votedMatters(r *kraft.Replica) bool {
	return r.Election.Leader != r.ID && (r.Version&kraft.PreVote != 0 || r.Election.Leader == kraft.Nobody)
}

func (d *differences) voted(field string, r *kraft.Replica, want kraft.ID, have core.ReplicaID) {
	if votedMatters(r) || have != core.NoReplica {
		is(d, field, id(want), have)
	}
}

func (d *differences) state(r *kraft.Replica, s *core.State) {
	is(d, "role", r.Role.String(), s.Role.String())
	is(d, "epoch", core.Epoch(r.Election.Epoch), s.Epoch)
	is(d, "leader", id(r.Election.Leader), s.Leader)
	d.voted("voted", r, r.Election.Voted, s.Voted.ID)
	is(d, "high watermark", core.Offset(r.HighWatermark), s.HighWatermark)
	is(d, "log start", core.Offset(r.LogStart), s.LogStart)
	is(d, "log end", core.Offset(r.Log.End()), s.LogEnd)
	is(d, "last epoch", core.Epoch(r.Log.LastEpoch()), s.LastEpoch)
	is(d, "floor", position(r.Floor), s.Floor)
	is(d, "flushed", core.Offset(r.FlushedEnd()), s.Flushed)
	if r.Role == kraft.Leader {
		is(d, "epoch start", core.Offset(r.EpochStart), s.EpochStart)
	}
	is(d, "snapshot", snapshotID(r.Snapshots.Latest()), s.Snapshot)
	is(d, "fetching", snapshotID(r.Fetching.Snapshot), s.Fetching)
	is(d, "position", r.Fetching.Position*partBytes, s.Position)
}

func position(p kraft.Position) core.Position {
	return core.Position{End: core.Offset(p.End), Epoch: core.Epoch(p.Epoch)}
}

func snapshotID(s kraft.Snapshot) core.SnapshotID {
	return core.SnapshotID{End: core.Offset(s.End), Epoch: core.Epoch(s.Epoch)}
}

// stored compares the snapshots on disk and the quorum-state file, which does not exist until the first start writes it.
func (d *differences) stored(r *kraft.Replica, n *member) {
	is(d, "stored epoch", core.Epoch(r.Stored.Epoch), n.stored.Epoch)
	is(d, "stored floor", position(r.Floor), n.floor)
	is(d, "stored leader", id(r.Stored.Leader), n.stored.Leader)
	d.voted("stored vote", r, r.Stored.Voted, n.stored.Voted.ID)
	is(d, "stored log start", core.Offset(r.LogStart), n.logStart)
	for _, want := range snapshotIDs(r) {
		if !slices.ContainsFunc(n.snapshots, func(s core.Snapshot) bool { return s.ID == want }) {
			d.note("stored snapshots", want, n.snapshots)
		}
	}
}

// differ compares a replica of the specification with the state in an event.
func differ(r *kraft.Replica, s *event.State) string {
	var d differences
	is(&d, "role", r.Role.String(), s.Role)
	is(&d, "epoch", int32(r.Election.Epoch), s.Epoch)
	is(&d, "leader", int32(id(r.Election.Leader)), s.Leader)
	d.voted("voted", r, r.Election.Voted, core.ReplicaID(s.Voted))
	is(&d, "high watermark", int64(r.HighWatermark), s.HighWatermark)
	is(&d, "log start", int64(r.LogStart), s.LogStart)
	is(&d, "log end", int64(r.Log.End()), s.LogEnd)
	is(&d, "last epoch", int32(r.Log.LastEpoch()), s.LastEpoch)
	is(&d, "flushed", int64(r.FlushedEnd()), s.Flushed)
	return strings.Join(d, "; ")
}

// differMessages compares a message of the specification with a core's message, including the records that the
// driver adds.
func differMessages(m *kraft.Msg, w *wire) string {
	var d differences
	e := &w.message
	is(&d, "kind", m.Kind.String(), e.Kind.String())
	is(&d, "response", m.Response, e.Response)
	is(&d, "epoch", core.Epoch(m.Epoch), e.Epoch)
	is(&d, "to", m.Dst, receiver(w, e.Response))
	is(&d, "pre-vote", m.PreVote, e.PreVote)
	is(&d, "read", int64(m.Read), e.Read)
	snapshot := m.Snapshot
	is(&d, "snapshot", snapshotID(snapshot), e.SnapshotID)
	is(&d, "position", m.Position*partBytes, e.Position)
	if !m.Response {
		is(&d, "offset", core.Offset(m.Offset), e.Offset)
		is(&d, "last epoch", core.Epoch(m.LastEpoch), e.LastEpoch)
		return strings.Join(d, "; ")
	}
	is(&d, "leader", id(m.Leader), e.Leader)
	code := errorCodes[m.Error]
	if code == core.None && w.isForFormerDirectory(m) {
		code = core.InvalidVoterKey // the specification has no code for this refusal
	}
	is(&d, "error", code, e.Error)
	is(&d, "granted", m.Granted, e.Granted)
	if m.Kind == kraft.Fetch {
		is(&d, "high watermark", core.Offset(m.HighWatermark), e.HighWatermark)
		diverging := core.NoEpochEnd
		if m.Diverging {
			diverging = core.EpochEnd{Epoch: core.Epoch(m.DivergingEpoch), End: core.Offset(m.DivergingEnd)}
		}
		is(&d, "diverging", diverging, e.Diverging)
		if m.Records.End() > 0 {
			is(&d, "records from", core.Offset(m.Offset), e.Offset)
		}
		d.logs("records", &m.Records, &w.records)
	}
	if m.Kind == kraft.FetchSnapshot {
		is(&d, "bytes", m.Bytes*partBytes, int64(len(e.Chunk)))
		is(&d, "size", m.Size*partBytes, e.Size)
	}
	return strings.Join(d, "; ")
}

// isForFormerDirectory reports whether a response answers a request that names a directory which its receiver has lost.
func (w *wire) isForFormerDirectory(response *kraft.Msg) bool {
	return w.addressee != core.DirectoryID{} && w.addressee != directory(w.acceptor, response.NewDirectory)
}

func receiver(w *wire, response bool) kraft.ID {
	if response {
		return w.opener
	}
	return w.acceptor
}

func show(l *kraft.Log) string {
	text := "["
	for i, r := range l.Runs() {
		if i > 0 {
			text += " "
		}
		kind := "record"
		if r.Kind == kraft.LeaderChange {
			kind = "LeaderChange"
		}
		text += fmt.Sprintf("%d x %s of %v's epoch %d", r.Count, kind, r.Origin, r.Epoch)
	}
	return text + "]"
}

// text formats a replica of the specification.
func text(r *kraft.Replica) string {
	return fmt.Sprintf("%v of epoch %d, leader %v, vote %v, log %s, flushed %d, high watermark %d, granted %v",
		r.Role, r.Election.Epoch, r.Election.Leader, r.Election.Voted, show(&r.Log), r.FlushedEnd(), r.HighWatermark, r.Granted)
}

// differingFields lists the fields in which two replicas of the specification differ.
func differingFields(want, have *kraft.Replica) string {
	var list []string
	a, b := reflect.ValueOf(want).Elem(), reflect.ValueOf(have).Elem()
	for i := range a.NumField() {
		if x, y := a.Field(i).Interface(), b.Field(i).Interface(); x != y {
			list = append(list, fmt.Sprintf("%s %v, here %v", a.Type().Field(i).Name, x, y))
		}
	}
	return strings.Join(list, "; ")
}
