package loop

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/peers"
)

// A follower can have a leader, exchange messages with it, and still never catch up. The protocol just retries, so this file
// recognizes such cycles from the responses, and explains them in the log and the metrics. It changes nothing else.

// Stall is a reason why a follower that has a leader does not catch up.
type Stall uint8

// Reasons for stalls.
const (
	// StallSnapshotDeleted means that the leader deleted the snapshot during the transfer.
	StallSnapshotDeleted Stall = iota
	// StallLogDeleted means that the leader deleted the log after the snapshot that the follower installed.
	StallLogDeleted
	// StallSnapshotCorrupt means that the received snapshot is corrupt.
	StallSnapshotCorrupt
	// StallResponseLost means that responses arrive incomplete or have a corrupt batch.
	StallResponseLost
	// StallKinds is the number of reasons.
	StallKinds
)

var stallNames = [StallKinds]string{"snapshot-deleted", "log-deleted", "snapshot-corrupt", "response-lost"}

// String returns the label of the reason in metrics and logs.
func (s Stall) String() string { return stallNames[s] }

// Stalls describes the setbacks of a follower, for metrics.
type Stalls struct {
	// Text explains the current stall, and is empty if there is none. Reason is its kind.
	Text   string
	Reason Stall
	// Total counts the setbacks since the start, by Stall.
	Total [StallKinds]uint64
}

const (
	// lostResponses is how many consecutive fetches must fail before that is a stall.
	lostResponses = 3
	// stallLogEvery is how often a stall that continues is logged again.
	stallLogEvery = 30 * time.Second
	slowRemedy    = "the link or the disk is slower than the writes, or the leader's catch-up budget or retention is too small"
)

// stallMonitor records why the follower makes no progress.
type stallMonitor struct {
	stalled atomic.Bool // set while state.Text is not empty

	mu     sync.Mutex
	state  Stalls    // guarded by mu
	last   time.Time // time of the last setback; guarded by mu
	logged time.Time // guarded by mu

	// The following fields are owned by the loop.
	lost      int  // consecutive fetches from the leader that failed
	installed bool // a snapshot was installed, and the follower has not reached the leader's high watermark since
}

// Stalls returns the setbacks of this follower.
func (l *Loop) Stalls() Stalls {
	m := &l.stalls
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state
}

// LosesResponses reports whether a reachable leader's response was lost within the last d.
func (l *Loop) LosesResponses(d time.Duration) bool {
	m := &l.stalls
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.Text != "" && m.state.Reason == StallResponseLost && time.Since(m.last) < d
}

// stall records a setback.
func (l *Loop) stall(reason Stall, format string, args ...any) {
	m := &l.stalls
	m.mu.Lock()
	defer m.mu.Unlock()
	wasLogged := m.state.Text != "" && m.state.Reason == reason && time.Since(m.logged) < stallLogEvery
	m.state.Text, m.state.Reason = fmt.Sprintf(format, args...), reason
	m.state.Total[reason]++
	m.last = time.Now()
	m.stalled.Store(true)
	if !wasLogged {
		m.logged = time.Now()
		l.group.Log().Warn("this follower is not catching up", "node", int(l.id), "reason", reason.String(), "why", m.state.Text)
	}
}

// progress is what a follower has achieved, and so which stalls have ended.
type progress bool

const (
	gotResponse progress = true  // ends only StallResponseLost
	anyProgress progress = false // ends any
)

// endStall clears the current stall if the progress ends it.
func (l *Loop) endStall(p progress) {
	m := &l.stalls
	if !m.stalled.Load() {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if p == anyProgress || m.state.Reason == StallResponseLost {
		m.state.Text = ""
		m.stalled.Store(false)
	}
}

// watchResponse looks for progress and setbacks in a response, before the core handles it.
func (st *stepper) watchResponse(m *core.Message) {
	l, monitor := st.Loop, &st.stalls
	switch {
	case m.Kind == core.FetchSnapshot && m.Error == core.SnapshotNotFound:
		if s := st.replica.State(); s.Fetching != core.NoSnapshot {
			l.stall(StallSnapshotDeleted, "leader %d deleted snapshot %s after %d bytes had arrived, so the transfer starts again: %s",
				s.Leader, stored(s.Fetching), s.Position, slowRemedy)
		}
	case m.Error == core.NotLeaderOrFollower && m.Leader == core.NoReplica: // the leader is gone, and the leader probe explains that
		monitor.lost = 0
	case m.Kind != core.Fetch && m.Kind != core.FetchSnapshot, m.Error != core.None: // neither progress nor a setback
	case m.Kind == core.FetchSnapshot: // a chunk
		monitor.lost = 0
		l.endStall(gotResponse)
	case m.SnapshotID != core.NoSnapshot: // a transfer begins
		if monitor.installed {
			l.stall(StallLogDeleted, "leader %d deleted the log from offset %d before this node had fetched it, "+
				"so it needs another snapshot: %s",
				m.Leader, st.replica.State().LogEnd, slowRemedy)
		}
		monitor.installed = false
	default: // records
		monitor.lost = 0
		l.endStall(anyProgress)
		if monitor.installed && m.HighWatermark <= st.replica.State().LogEnd+recordsOf(m) {
			monitor.installed = false
		}
	}
}

func recordsOf(m *core.Message) (count core.Offset) {
	for i := range m.Batches {
		count += core.Offset(m.Batches[i].Count)
	}
	return count
}

// Lost records that a connection to a peer ended before the response to its fetch had
// arrived. It counts only if the leader accepted that connection: the leader probe explains a leader
// that is down or unreachable.
func (st *stepper) Lost(c *peers.Conn, cause error) {
	s := st.replica.State()
	if !c.Fetching() || c.Peer != s.Leader {
		return
	}
	st.stalls.lost++
	if st.stalls.lost < lostResponses {
		return
	}
	advice := "check the leader's log, and the network for packet loss and MTU problems"
	if errors.Is(cause, io.EOF) || errors.Is(cause, syscall.ECONNRESET) || errors.Is(cause, syscall.EPIPE) { // a lost packet closes nothing
		advice = "it closes them, as a node does while it stops or waits for a repair, so check its log"
	}
	st.stall(StallResponseLost, "leader %d at %s accepts connections, but the last %d fetches failed (%v): %s",
		c.Peer, c.Addr, st.stalls.lost, cause, advice)
}
