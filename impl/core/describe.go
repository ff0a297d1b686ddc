package core

import "slices"

// A leader keeps the progress of every replica that fetches, for DescribeQuorum, and to decide whether an observer has caught
// up enough to become a voter. The commit rule does not read it, except for the first end of such a new voter (reorder).

// Progress is a leader's view of a replica. A time is Never if the event has not happened.
type Progress struct {
	Key ReplicaKey
	// End is the offset of the replica's last valid fetch, or UnknownOffset.
	End Offset
	// LastFetch is the time of the last valid fetch. LastCaughtUp is the last time at which the replica had the
	// leader's entire log.
	LastFetch, LastCaughtUp Ticks

	leaderEnd Offset // the leader's log end at the last fetch
}

const (
	// observerSession is how long the leader remembers an observer that has stopped fetching
	// (LeaderState.OBSERVER_SESSION_TIMEOUT_MS).
	observerSession Ticks = 300_000
	// maxObservers bounds the tracked observers, because a client can claim any id.
	maxObservers = 2000
)

// noteProgress records a valid fetch of a voter or an observer. (LeaderState.ReplicaState.updateFollowerState)
func (r *Replica) noteProgress(key ReplicaKey, offset Offset) {
	if key.ID < 0 { // a client, not a replica
		return
	}
	l := &r.lead
	i := voterIndex(r.voters, key)
	if i >= 0 {
		l.voters[i].directory = key.Directory
		key = r.voters[i] // use the key from the voter set
	}
	p := l.progressOf(key)
	if p == nil {
		if i < 0 {
			l.forgetObservers(r)
			if len(l.progress) >= len(r.voters)+maxObservers {
				return
			}
		}
		l.progress = append(l.progress, Progress{Key: key, LastFetch: Never, LastCaughtUp: Never})
		p = &l.progress[len(l.progress)-1]
	}
	switch {
	case offset >= r.log.end:
		p.LastCaughtUp = r.now
	case p.leaderEnd > 0 && offset >= p.leaderEnd:
		// Under load, no fetch is at the log end. But this one has all that the log had at the previous fetch.
		p.LastCaughtUp = p.LastFetch
	}
	p.End, p.LastFetch = offset, r.now
	p.leaderEnd = r.log.end
}

func (l *leaderState) progressOf(key ReplicaKey) *Progress {
	for i := range l.progress {
		if l.progress[i].Key == key {
			return &l.progress[i]
		}
	}
	return nil
}

func (l *leaderState) forgetObservers(r *Replica) {
	l.progress = slices.DeleteFunc(l.progress, func(p Progress) bool {
		return voterIndex(r.voters, p.Key) < 0 && r.now-p.LastFetch >= observerSession
	})
}

// Describe returns the progress of the voters, in the order of the voter set, and of the observers that
// have fetched in the last five minutes. ok is false unless the replica is the leader. The leader counts
// as caught up now. (DescribeQuorum)
func (r *Replica) Describe(now Ticks) (voters, observers []Progress, ok bool) {
	if r.role != Leader {
		return nil, nil, false
	}
	for _, key := range r.voters {
		p := Progress{Key: key, End: UnknownOffset, LastFetch: Never, LastCaughtUp: Never}
		if key.ID == r.cfg.ID {
			p.End, p.LastFetch, p.LastCaughtUp = r.log.end, now, now
		} else if have := r.lead.progressOf(key); have != nil {
			p = *have
		}
		voters = append(voters, p)
	}
	if r.self < 0 { // the leader has removed itself
		observers = append(observers, Progress{Key: r.key(), End: r.log.end, LastFetch: now, LastCaughtUp: now})
	}
	for _, p := range r.lead.progress {
		if voterIndex(r.voters, p.Key) < 0 && now-p.LastFetch < observerSession {
			observers = append(observers, p)
		}
	}
	return voters, observers, true
}
