package loop

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/traces/event"
)

// Two processes act as one voter if a machine is cloned, or if its old instance survives a move. The protocol cannot tell
// them apart, so a commit may rest on the copy that no candidate asks for its vote. Their messages give them away: after
// a restart, the old process falls silent, but twins keep taking turns.

// twinReturns is how often an earlier sender must return. Delayed requests of a dead process can do so once or twice.
const twinReturns = 4

// sender identifies a process. A peer that does not name its process, such as Kafka, has one connection at a time.
type sender struct {
	incarnation int32
	number      int64
}

// A follower knows its leader only from responses. A leader that answers fetches does not ask for votes.
var answeringLeader, standingLeader = sender{number: -1}, sender{number: -2}

// senders holds the last two senders of one voter's messages, in one epoch.
type senders struct {
	voter            core.ReplicaID
	epoch            core.Epoch
	latest, previous sender
	returns          int
	returned         core.Ticks // the time of the last return that was counted
}

// twinMonitor finds voters that are two processes.
type twinMonitor struct {
	voters []senders // owned by the loop
	found  atomic.Pointer[twin]
}

type twin struct {
	voter core.ReplicaID
	at    time.Time
}

// Twin returns a voter for which two processes have sent messages within the last d.
func (l *Loop) Twin(d time.Duration) (core.ReplicaID, bool) {
	if t := l.twins.found.Load(); t != nil && time.Since(t.at) < d {
		return t.voter, true
	}
	return core.NoReplica, false
}

// watchSender passes the sender of a voter's message to the monitor.
func (st *stepper) watchSender(in *input, now core.Ticks) {
	m, s := in.Message, st.replica.State()
	request := in.Kind == core.InputRequest
	switch {
	case s.Role == core.Leader && request && m.Kind == core.Fetch:
		if v, votes := st.voterSet.Find(m.From.ID); votes && (v.Key == m.From || v.Key.Directory == core.DirectoryID{}) {
			st.twins.note(m.From.ID, s.Epoch, senderOf(in), now, st.cfg.Core.FetchTimeout)
		}
	case s.Role != core.Follower:
	case request && m.Kind == core.Vote && m.From.ID == s.Leader:
		st.twins.note(s.Leader, s.Epoch, standingLeader, now, st.cfg.Core.FetchTimeout)
	case !request && m.Kind == core.Fetch && m.Error == core.None && in.Peer == s.Leader:
		st.twins.note(s.Leader, s.Epoch, answeringLeader, now, st.cfg.Core.FetchTimeout)
	}
}

func senderOf(in *input) sender {
	if in.link.External {
		return sender{incarnation: -1, number: int64(in.Conn)}
	}
	return sender{in.link.Conn.Inc, in.link.Conn.N / event.ConnsPerProcess}
}

// note counts a return if a voter's message comes from its previous sender, after one from another.
func (m *twinMonitor) note(voter core.ReplicaID, epoch core.Epoch, from sender, now, fetchTimeout core.Ticks) {
	if len(m.voters) > 0 && m.voters[0].epoch != epoch {
		m.voters = m.voters[:0] // all entries are of one epoch
	}
	i := slices.IndexFunc(m.voters, func(s senders) bool { return s.voter == voter })
	if i < 0 {
		m.voters = append(m.voters, senders{voter: voter, epoch: epoch, latest: from, previous: from})
		return
	}
	s := &m.voters[i]
	if from == s.latest {
		return
	}
	if from != s.previous {
		s.returns = 0 // a third sender: the voter has restarted or reconnected
	} else if now-s.returned >= fetchTimeout/4 { // a burst of delayed requests counts once
		s.returns++
		s.returned = now
	}
	s.latest, s.previous = from, s.latest
	if s.returns >= twinReturns {
		m.found.Store(&twin{voter, time.Now()})
	}
}
