package timeline

// This file combines the facts of all nodes, in the order of time.

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// Timeline combines the facts of all nodes.
func (t *Builder) Timeline() *Timeline {
	t.order.flush()
	t.from = max(t.from, t.cutoff)
	a := &Timeline{
		From: logline.Moment(t.from), To: logline.Moment(t.to), Voters: t.latestVoters(), Nodes: slices.Sorted(maps.Keys(t.nodes)), Truncated: t.truncated,
		Elections: []Election{}, Leaderless: []Leaderless{}, Signs: []Symptom{}, Rivals: t.rivals(),
	}
	for _, f := range t.facts {
		if f.when == 0 { // from a file without dates, such as the output of a failed start
			f.when, f.last = t.to, t.to
		} else if hasDate(t.from) && !hasDate(f.when) {
			f.when, f.last, f.undated = t.from, max(f.last, t.from), true
		}
		a.roles = a.roles || f.kind == becomes
	}
	slices.SortStableFunc(t.facts, func(a, b *fact) int { return cmp.Compare(a.when, b.when) })
	t.markOngoing()
	firsthand := map[int32]bool{}
	for _, f := range t.facts {
		if f.kind == becomes && !f.second {
			firsthand[f.node] = true
		}
	}
	s := sweep{timeline: a, gone: t.gone(), nodes: map[int32]view{}, epochs: map[int32]*Election{}, follow: map[int32]bool{}, resigned: map[int32]bool{}, leader: -1}
	next := map[int32]int64{}
	for _, f := range slices.Backward(t.facts) {
		f.next = cmp.Or(next[f.node], t.to)
		if f.kind == becomes {
			next[f.node] = f.when
		}
	}
	seen := map[int32]bool{}
	var before []*fact // the first transition of each node, if it shows the previous state
	for _, f := range t.facts {
		if f.kind == becomes && !seen[f.node] {
			seen[f.node] = true
			if f.before.role != "" {
				before = append(before, f)
			}
		}
	}
	slices.SortStableFunc(before, func(a, b *fact) int { return cmp.Compare(a.before.epoch, b.before.epoch) })
	for _, f := range before {
		s.nodes[f.node] = f.before
		if f.before.epoch == before[0].before.epoch {
			s.see(f.node, f.before, t.from)
		}
	}
	if len(before) > 0 {
		s.opened = before[0].before.epoch
	}
	if s.leader < 0 && a.roles {
		s.lose(t.from)
		s.gap.Start = true
	}
	for i, f := range t.facts {
		s.order = i
		if !f.second || !firsthand[f.node] {
			s.take(f)
		}
	}
	// Observers keep following a leader that is gone, so no transition shows the end of a single voter.
	if _, gone := s.gone[s.leader]; gone && s.leader >= 0 && len(a.Voters) == 1 && t.nodes[s.leader] != nil {
		i := slices.IndexFunc(t.facts, func(f *fact) bool { return f.kind == Unreachable && f.ongoing && f.peer == s.leader })
		s.lose(t.facts[i].when)
	}
	if s.gap != nil {
		s.close(t.to)
		a.Leaderless[len(a.Leaderless)-1].End = true
	}
	for _, epoch := range slices.Sorted(maps.Keys(s.epochs)) {
		if e := s.epochs[epoch]; !s.resigned[epoch] || len(e.Candidates) > 0 {
			a.Elections = append(a.Elections, *e)
		}
	}
	a.Leader = s.leader
	a.Recurring, a.Warnings = t.recurringErrors(a)
	a.Entries, a.States, a.Conditions = t.entries, t.states(s.nodes), t.conditionsAtEnd(a.Elections)
	a.Complaints = t.complaints()
	t.diagnose(a)
	return a
}

// sweep processes the facts of all nodes in time order.
type sweep struct {
	timeline *Timeline
	// gone holds the time of the last log line of each node that is unreachable at the end.
	gone   map[int32]int64
	nodes  map[int32]view
	epochs map[int32]*Election
	opened int32 // the highest epoch that began before the logs
	// leader is the leader of epoch, or -1. The other fields track its followers.
	leader, epoch int32
	follow        map[int32]bool
	over          int32          // an epoch whose leader is permanently gone
	resigned      map[int32]bool // epochs that a resigned leader began, which are not elections
	gap           *Leaderless
	order         int
	elected       int64 // when a node last became leader
}

func (s *sweep) take(f *fact) {
	switch f.kind {
	case becomes:
		old := s.nodes[f.node]
		s.nodes[f.node] = f.now
		s.open(f, old)
		if f.now.role == "Leader" && !f.second {
			if f.now.epoch <= s.epoch && s.elected != 0 && f.when-s.elected > int64(quick) { // the disks were restored or formatted
				s.epoch, s.over = 0, 0
			}
			s.elected = f.when
		}
		// A node that has just started, or has lost a pre-vote, may follow a leader that is gone. The leader counts
		// as present only if the node does not time out again.
		again := f.stored || old.role == "Prospective" && old.epoch == f.now.epoch
		if f.now.role == "Follower" && again && (f.next-f.when <= f.now.patience*3/2 || s.isGone(f.now.leader, f.when)) {
			break
		}
		s.see(f.node, f.now, f.when)
	case logs, rejects: // see replay
	case fetches:
		if now := s.nodes[f.node]; now.role == "Follower" {
			s.see(f.node, now, f.when)
		}
	case votes:
		e := s.election(f.epoch, f.when)
		add(&e.Candidates, f.peer)
		if f.yes {
			add(&e.Granted, f.node)
		} else {
			add(&e.Refused, f.node)
		}
	default:
		if f.kind == Unheard {
			f.peer = s.nodes[f.node].leader
		}
		if f.kind == Killed || f.kind == Stopped || f.kind == Resigned || f.fatal {
			s.see(f.node, view{role: "gone", epoch: s.epoch}, f.when)
		}
		if f.kind == Waiting && !f.ongoing { // every start logs this
			return
		}
		at, last := logline.Moment(f.when), logline.Moment(f.last)
		if f.undated {
			at, last = time.Time{}, time.Time{}
		}
		s.timeline.Signs = append(s.timeline.Signs, Symptom{
			At: at, Last: last, Node: f.node, Kind: f.kind, Epoch: s.nodes[f.node].epoch, Peer: f.peer, Text: f.text, Count: f.count, File: f.file, Line: f.line,
			Exception: f.exception, Cause: f.cause, Fatal: f.fatal, Ongoing: f.ongoing, order: s.order, address: f.address,
		})
	}
}

func add(list *[]int32, id int32) {
	if at, found := slices.BinarySearch(*list, id); !found {
		*list = slices.Insert(*list, at, id)
	}
}

func (s *sweep) election(epoch int32, when int64) *Election {
	e := s.epochs[epoch]
	if e == nil {
		e = &Election{Epoch: epoch, At: logline.Moment(when), Candidates: []int32{}, Leader: -1, order: s.order}
		s.epochs[epoch] = e
	}
	return e
}

// open records what a node's new role shows about its epoch.
func (s *sweep) open(f *fact, old view) {
	now := f.now
	if old.role == "Resigned" && now.role == "Unattached" && now.epoch > old.epoch {
		s.resigned[now.epoch] = true
	}
	if now.role == "Prospective" && s.gap != nil {
		s.gap.PreVotes++
	}
	led := now.role == "Leader" || now.role == "Follower"
	found := led && s.gap != nil && now.epoch == s.opened // the logs begin during this election
	if now.epoch <= s.opened && now.role != "Candidate" && !found || now.role == "Resigned" || now.epoch == old.epoch && now.role == "Prospective" {
		return
	}
	if f.before.role == "" && old.role == "" && now.role != "Leader" {
		s.opened = max(s.opened, now.epoch) // the node read the epoch from its disk
		return
	}
	e := s.election(now.epoch, f.when)
	switch {
	case now.role == "Candidate":
		add(&e.Candidates, f.node)
	case now.voted >= 0:
		add(&e.Candidates, now.voted)
		add(&e.Granted, f.node)
	case led && now.leader >= 0 && e.Leader < 0:
		add(&e.Candidates, now.leader)
		e.Leader, e.Led, e.order = now.leader, logline.Moment(f.when), s.order
	}
}

// see records which leader a node knows.
func (s *sweep) see(node int32, now view, when int64) {
	switch {
	case now.epoch < s.epoch, now.epoch <= s.over && now.role != "gone":
	case now.role == "Leader" || now.role == "Follower" && now.leader >= 0:
		if s.leader != now.leader || s.epoch != now.epoch {
			s.leader, s.epoch = now.leader, now.epoch
			clear(s.follow)
		}
		if now.role == "Follower" && (len(s.timeline.Voters) == 0 || slices.Contains(s.timeline.Voters, node)) {
			s.follow[node] = true
		}
		if s.gap != nil {
			s.close(when)
		}
	case s.leader < 0:
	case node == s.leader && now.epoch == s.epoch && now.role == "Candidate": // logged before the node won: clocks differ, or have whole seconds
	case node == s.leader:
		s.over = s.epoch
		s.lose(when)
	case s.follow[node], s.isGone(s.leader, when):
		maps.DeleteFunc(s.follow, func(id int32, _ bool) bool { return id == node || s.isGone(id, when) })
		if len(s.follow) == 0 && now.role != "gone" {
			s.lose(when)
		}
	}
}

func (s *sweep) isGone(node int32, when int64) bool {
	since, gone := s.gone[node]
	return gone && since <= when
}

// lose begins a period without a leader.
func (s *sweep) lose(when int64) {
	s.leader = -1
	clear(s.follow)
	s.gap = &Leaderless{From: logline.Moment(when), from: s.order}
}

func (s *sweep) close(when int64) {
	s.gap.To, s.gap.to = logline.Moment(when), s.order
	s.timeline.Leaderless = append(s.timeline.Leaderless, *s.gap)
	s.gap = nil
}

// quick is the time that starting nodes may take to find a leader.
const quick = time.Minute

// firstSymptom returns the earliest symptom that led to the first period without a leader. If there is no such
// period, it returns the first error. Connection failures during startup are ignored.
func (t *Builder) firstSymptom(a *Timeline) *Symptom {
	led := 0 // when the previous leader was found
	for i := range a.Leaderless {
		gap := &a.Leaderless[i]
		if gap.short() {
			led = gap.to + 1
			continue
		}
		for j := range a.Signs {
			s := &a.Signs[j]
			lasts := !s.Last.IsZero() && !s.Last.Before(gap.From)
			healed := s.Kind == Unreachable && (gap.From.Sub(s.Last) > repeatGap/2 || gap.Start && gap.End && !s.Ongoing)
			if s.Kind != Started && s.Cause != diagnosis.Transient && !healed && s.order <= gap.to && (s.order >= led || lasts) {
				return s
			}
		}
		for _, e := range a.Elections {
			if e.order >= led && e.order <= gap.to {
				return t.stood(&e)
			}
		}
	}
	for i := range a.Signs {
		if s := &a.Signs[i]; s.Cause != diagnosis.Transient && (s.Kind == Fault || s.Kind == Killed || s.Kind == Waiting || s.Kind == Refused && s.Ongoing) {
			return s
		}
	}
	return nil
}

// stood returns an election as a symptom.
func (t *Builder) stood(e *Election) *Symptom {
	node := int32(-1)
	if len(e.Candidates) > 0 {
		node = e.Candidates[0]
	}
	return &Symptom{At: e.At, Last: e.At, Node: node, Kind: Stood, Epoch: e.Epoch, Peer: -1, Count: 1, File: t.facts[e.order].file, Line: t.facts[e.order].line}
}

// short reports whether the period is no longer than starting nodes need to find a leader.
func (l *Leaderless) short() bool { return l.Start && !l.End && l.Long() < quick }
