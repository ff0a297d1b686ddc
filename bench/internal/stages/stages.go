// Package stages shows where the time of a commit goes, in nodes of impl/replicated that run in this process.
//
// It watches them only through their configuration: the observer, the file system and the machine. So the nodes have no
// code for it, and it costs nothing while it is off.
package stages

import (
	"cmp"
	"errors"
	"slices"
	"time"
)

// Stage is a part of a commit's critical path.
type Stage int

// The stages. The critical replica is the one that completes the majority.
const (
	Queue Stage = iota // from the call until the leader begins its batch
	Write              // the leader's append to its file, and the critical follower's
	Fetch              // the response to that follower, and its next request, which acknowledges the batch
	Flush              // from the critical replica's write until that is durable
	Apply              // from the commit until the call returns
	Count              // the number of stages
)

func (s Stage) String() string { return [Count]string{"queue", "write", "fetch", "flush", "apply"}[s] }

// Times has the duration of each stage.
type Times [Count]time.Duration

// Sum returns the length of the whole path.
func (t Times) Sum() (sum time.Duration) {
	for _, d := range t {
		sum += d
	}
	return sum
}

// Typical returns the mean stages of the fifth of the calls around the median latency. The medians of the stages would
// belong to different calls, and not add up.
func (r *Recorder) Typical() (mean Times, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var paths []Times
	for _, c := range r.calls {
		if path, ok := r.criticalPath(c); ok {
			paths = append(paths, path)
		}
	}
	if 2*len(paths) <= len(r.calls) {
		return mean, errors.New("most calls cannot be followed through the nodes: the leader may have changed")
	}
	slices.SortFunc(paths, func(a, b Times) int { return cmp.Compare(a.Sum(), b.Sum()) })
	outer := 2 * len(paths) / 5
	paths = paths[outer : len(paths)-outer]
	for s := range Count {
		for _, path := range paths {
			mean[s] += path[s]
		}
		mean[s] /= time.Duration(len(paths))
	}
	return mean, nil
}

func (r *Recorder) criticalPath(c call) (t Times, ok bool) {
	if c.leader == nil || c.ended.IsZero() {
		return t, false
	}
	appended, _ := c.leader.appends.of(c.offset)
	committed, ok := c.leader.commits.of(c.offset)
	critical := r.criticalReplica(c, committed)
	if !ok || critical == nil {
		return t, false
	}
	stored, _ := critical.appends.of(c.offset)
	flushed, _ := critical.flushes.of(c.offset)
	t[Queue] = appended.began.Sub(c.began)
	t[Write] = appended.written.Sub(appended.began)
	t[Flush] = flushed.began.Sub(stored.written)
	t[Apply] = c.ended.Sub(committed.began)
	if critical != c.leader {
		t[Write] += stored.written.Sub(stored.began)
		t[Fetch] = stored.began.Sub(appended.written) + committed.began.Sub(flushed.began)
	}
	return t, slices.Min(t[:]) >= 0
}

// criticalReplica returns the replica whose flush has completed the majority for a call, or nil.
func (r *Recorder) criticalReplica(c call, committed step) *replica {
	flushedAt := map[*replica]time.Time{}
	var followers []*replica
	needed := len(r.replicas)/2 + 1
	for _, p := range r.replicas {
		switch flushed, ok := p.flushes.of(c.offset); {
		case !ok || flushed.began.After(committed.began):
		case p != c.leader:
			followers, flushedAt[p] = append(followers, p), flushed.began
		case flushed.began.Equal(committed.began): // one step has done both
			return p
		default:
			needed--
		}
	}
	if needed < 1 || len(followers) < needed {
		return nil
	}
	slices.SortFunc(followers, func(a, b *replica) int { return flushedAt[a].Compare(flushedAt[b]) })
	return followers[needed-1]
}
