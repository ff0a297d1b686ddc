package leadership

// Followers with their own high watermark and truncation (KIP-101, KIP-279, KIP-320), in models
// with Followers set. In each new leader epoch, a follower first asks the leader where its own last
// epoch ends, and truncates there. Only then does it fetch. Consumers read below the high
// watermark of any replica (KIP-392).
//
// With TruncatesOnFetch, as in Kafka since 2.7, there is no separate question: each fetch names the follower's last
// epoch, and the leader answers a diverging one with the place to truncate (KIP-595; Partition.readRecords).

// Response is a leader's response in flight to a follower. A LeaderEpoch of 0 means that there is no response.
type Response struct {
	LeaderEpoch uint8
	// Offset is the follower's log end in the request.
	Offset uint8
	// Truncate is 1 in a response to OffsetsForLeaderEpoch: the leader's Epoch ends at End.
	Truncate, Epoch, End uint8
	// Message is the message at Offset, if there is one.
	Message       Message
	HighWatermark uint8
}

// endOfEpoch returns the largest epoch up to e in the log, and the offset at which it ends.
func (l *Log) endOfEpoch(e uint8) (epoch, end uint8) {
	for end < l.End() && l[end].Epoch() <= e {
		epoch = l[end].Epoch()
		end++
	}
	return epoch, end
}

// becomeFollower starts a follower in a new leader epoch. Partition.makeFollower.
func (m *machine) becomeFollower(n *Broker, p *Partition) {
	if n.Log.End() > 0 && !m.model.TruncatesOnFetch && m.rules.ChecksLog(n, p) {
		n.Truncating = 1
	}
}

// request sends a follower's next request and lets the leader handle it. The response arrives in the same step
// unless it is delayed.
func (m *machine) request(s *State, f, l int, delayed bool) bool {
	n, leader := &s.B[f], &s.B[l]
	if !m.serves(s, f, l) || n.Delayed.LeaderEpoch == n.LeaderEpoch || delayed && n.Delayed.LeaderEpoch != 0 {
		return false
	}
	old, end := *s, n.Log.End()
	r := Response{LeaderEpoch: n.LeaderEpoch, Offset: end}
	if n.Truncating == 1 || end > leader.Log.End() || m.model.TruncatesOnFetch && diverges(n, leader) {
		r.Truncate = 1
		r.Epoch, r.End = leader.Log.endOfEpoch(n.Log[end-1].Epoch())
		if m.rules.CountsDiverging {
			leader.Has[f], leader.With[f] = end, PresentLife
			m.commit(s, l)
		}
	} else {
		leader.Has[f], leader.With[f] = end, PresentLife
		m.commit(s, l)
		r.HighWatermark = leader.HighWatermark
		if end < leader.Log.End() {
			r.Message = leader.Log[end]
		}
	}
	if delayed {
		n.Delayed = r
	} else {
		m.handle(n, r)
	}
	return *s != old
}

// diverges reports whether a follower's last epoch is missing from the leader's log, or ends earlier there.
func diverges(n, leader *Broker) bool {
	end := n.Log.End()
	if end == 0 {
		return false
	}
	last := n.Log[end-1].Epoch()
	epoch, until := leader.Log.endOfEpoch(last)
	return epoch < last || until < end
}

// receive delivers a delayed response.
func (m *machine) receive(s *State, f int) bool {
	n := &s.B[f]
	r := n.Delayed
	if r.LeaderEpoch == 0 {
		return false
	}
	n.Delayed = Response{}
	m.handle(n, r)
	return true
}

// handle truncates or appends as a response demands. AbstractFetcherThread.processFetchRequest.
func (m *machine) handle(n *Broker, r Response) {
	if !m.rules.Accepts(n, &r) {
		return
	}
	if r.Truncate == 1 {
		epoch, end := n.Log.endOfEpoch(r.Epoch)
		if epoch == r.Epoch {
			end = min(end, r.End)
		}
		if epoch == r.Epoch || end == 0 { // otherwise the follower asks again for its new last epoch
			n.Truncating = 0
		}
		if m.rules.Truncates {
			clear(n.Log[end:])
		} else {
			n.Truncating = 0
		}
		n.HighWatermark = min(n.HighWatermark, n.Log.End())
		return
	}
	if r.Message != 0 {
		n.Log[r.Offset] = r.Message
	}
	n.HighWatermark = min(r.HighWatermark, n.Log.End())
}

// current returns the leader if it knows that it leads and has recovered, and nil otherwise.
func (s *State) current() *Broker {
	p := &s.C.P
	if l := p.Leader; l != None && p.Recovering == 0 && s.B[l].leads(int(l)) && s.B[l].LeaderEpoch == uint8(p.LeaderEpoch) {
		return &s.B[l]
	}
	return nil
}

// consume records the messages that consumers can see in a state. It reports whether the leader's end offset is
// below a previously reported one.
func (m *machine) consume(s *State) (backwards bool) {
	for b := range s.B {
		n := &s.B[b]
		s.Read |= n.Log.numbers(n.HighWatermark) &^ s.GivenUp
	}
	if n := s.current(); n != nil && m.rules.ListsOffsets(n) {
		backwards = n.HighWatermark < s.Listed
		s.Listed = max(s.Listed, n.HighWatermark)
	}
	return backwards
}
