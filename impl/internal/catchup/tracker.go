// Package catchup helps the replicas of a leader to catch up over slow links.
//
// A [Tracker] observes the Fetch and FetchSnapshot requests and responses of a leader. It knows
// which part of the log each replica still needs, and shrinks responses that do not arrive.
// [Retain] limits retention to what those replicas can spare, within a budget.
//
// The package has no clock, file or goroutine, so that nodes and the simulator share it.
package catchup

import (
	"cmp"
	"maps"
	"slices"

	"github.com/quorate/quorate/impl/core"
)

const (
	// maxReplicas bounds the tracked replicas, because a client can claim any id.
	maxReplicas = 4096
	// minResponse is the size in bytes below which responses are not shrunk.
	minResponse = 16 << 10
	// idleTimeouts is the number of fetch timeouts after which a replica without progress is
	// no longer waited for, not counting the time in which a response may be in transit.
	idleTimeouts = 5
	// verifyRate is the rate, in bytes per millisecond, at which a slow replica verifies a snapshot.
	verifyRate = 8 << 10
)

// Tracker follows the progress of a leader's replicas. It is not safe for concurrent use.
type Tracker struct {
	cfg      core.Config
	replicas map[core.ReplicaID]*replica
}

// position identifies what a request asks for: a log offset, or a byte of a snapshot.
type position struct {
	snapshot core.SnapshotID
	at       int64
}

type replica struct {
	conn      core.ConnID
	requested position

	// The last response that had records or a chunk.
	served      position
	servedBytes int64
	servedAt    core.Ticks
	inTransit   bool // its connection is open, and no request has followed

	limit int32 // size limit for responses, or 0 for none

	needs    core.Offset // first offset that the replica needs, or UnknownOffset
	progress core.Ticks  // when the replica last made progress
	verifies core.Ticks  // extra time allowed for verifying a snapshot
}

// NewTracker returns a Tracker for a leader with the given timeouts.
func NewTracker(cfg core.Config) *Tracker {
	return &Tracker{cfg: cfg.WithTimes(), replicas: map[core.ReplicaID]*replica{}}
}

func isFetch(m *core.Message) bool { return m.Kind == core.Fetch || m.Kind == core.FetchSnapshot }

// Request records a request before the core handles it. If the replica repeats a request that was
// answered, the response was probably too large for its timeouts, so Request lowers m.MaxBytes.
// Kafka's replicas depend on that: their timeouts do not consider arriving bytes.
func (t *Tracker) Request(now core.Ticks, conn core.ConnID, m *core.Message) {
	if !isFetch(m) || m.From.ID < 0 {
		return
	}
	r := t.replica(now, m.From.ID)
	if r == nil {
		return
	}
	r.conn, r.requested = conn, position{m.SnapshotID, m.Position}
	if m.Kind == core.Fetch {
		r.requested = position{at: int64(m.Offset)}
		if r.needs >= 0 {
			r.needs = max(r.needs, m.Offset)
		}
	}
	quick := r.inTransit && now-r.servedAt < t.cfg.RequestTimeout/4
	switch {
	case m.Pipelined: // a pipelined fetch repeats its offset by design
	case r.requested == r.served:
		if r.servedBytes >= minResponse {
			r.limit = int32(max(minResponse, r.servedBytes/4))
		}
	case quick && r.limit >= m.MaxBytes/2:
		r.limit = 0
	case quick && r.servedBytes >= int64(r.limit/2):
		r.limit *= 2
	}
	r.inTransit = false
	if r.limit > 0 {
		m.MaxBytes = min(m.MaxBytes, r.limit)
	}
}

// replica finds or adds a replica. It returns nil if too many are active.
func (t *Tracker) replica(now core.Ticks, id core.ReplicaID) *replica {
	if r := t.replicas[id]; r != nil {
		return r
	}
	if len(t.replicas) >= maxReplicas {
		maps.DeleteFunc(t.replicas, func(_ core.ReplicaID, r *replica) bool { return !t.active(now, r) })
		if len(t.replicas) >= maxReplicas {
			return nil
		}
	}
	r := &replica{needs: core.UnknownOffset, served: position{at: -1}}
	t.replicas[id] = r
	return r
}

// Response records the response to a replica's last request, with its records or chunk filled in.
func (t *Tracker) Response(now core.Ticks, to core.ReplicaID, m *core.Message) {
	t.ResponseWith(now, to, m, len(m.Records))
}

// ResponseWith is Response for records of a given size, which need not be in m.
func (t *Tracker) ResponseWith(now core.Ticks, to core.ReplicaID, m *core.Message, recordBytes int) {
	r := t.replicas[to]
	if r == nil || !isFetch(m) {
		return
	}
	switch bytes := int64(recordBytes + len(m.Chunk)); {
	case m.Error != core.None:
		r.needs = core.UnknownOffset
	case bytes > 0:
		if r.requested != r.served || m.Window > 0 {
			r.progress, r.verifies = now, core.Ticks(m.Size/verifyRate)
		}
		r.served, r.servedBytes, r.servedAt, r.inTransit = r.requested, bytes, now, true
		r.needs = core.Offset(r.requested.at)
		if m.Kind == core.FetchSnapshot {
			r.needs = m.SnapshotID.End
		}
	case m.Kind == core.FetchSnapshot: // an empty chunk: the replica waits while the leader completes the snapshot
		r.needs, r.progress = m.SnapshotID.End, now
	case m.Window > 0 && int64(m.Offset) < r.requested.at: // the response to an old fetch
	case m.SnapshotID != core.NoSnapshot:
		if r.needs != m.SnapshotID.End {
			r.needs, r.progress = m.SnapshotID.End, now
		}
	case m.Diverging.Epoch >= 0:
		r.needs, r.progress = m.Diverging.End, now
	default: // the replica has the whole log
		r.needs, r.progress = core.Offset(r.requested.at), now
	}
}

// Disconnected records that a connection of a replica is closed.
func (t *Tracker) Disconnected(id core.ReplicaID, conn core.ConnID) {
	if r := t.replicas[id]; r != nil && r.conn == conn {
		r.inTransit = false
	}
}

// InTransit returns the size of the response that may be on its way to a replica, or 0.
func (t *Tracker) InTransit(id core.ReplicaID) int64 {
	if r := t.replicas[id]; r != nil && r.inTransit {
		return r.servedBytes
	}
	return 0
}

// active reports whether a replica is making progress.
func (t *Tracker) active(now core.Ticks, r *replica) bool {
	until := r.progress + r.verifies + idleTimeouts*t.cfg.FetchTimeout
	if r.inTransit {
		until += core.TransitTime(r.servedBytes)
	}
	return r.needs >= 0 && now < until
}

// Need is the offset from which a replica needs the log. For a replica that fetches a snapshot,
// it is the end of that snapshot.
type Need struct {
	Replica core.ReplicaID
	Offset  core.Offset
}

// Needs returns the needs of the replicas that are making progress, lowest offset first.
func (t *Tracker) Needs(now core.Ticks) (needs []Need) {
	for id, r := range t.replicas {
		if t.active(now, r) {
			needs = append(needs, Need{id, r.needs})
		}
	}
	slices.SortFunc(needs, func(a, b Need) int { return cmp.Or(cmp.Compare(a.Offset, b.Offset), cmp.Compare(a.Replica, b.Replica)) })
	return needs
}
