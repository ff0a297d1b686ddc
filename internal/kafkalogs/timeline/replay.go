package timeline

// This file follows the log and the voter set of a node through its lines at INFO.

import (
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// logFact is what a line at INFO shows of a node's log and voter set.
type logFact struct {
	kind logFactKind
	// offset is that of a voter set, a truncation, a snapshot's end, a new leader's first record or a candidate's
	// log end. highWatermark is not positive if the line has none.
	offset, highWatermark int64
	// voters and their directory ids belong to a voter set. kraftd logs no directory ids.
	voters      []int32
	directories string
	reference   bool // logged by kraftd, which has none of Kafka's bugs
	noVoters    bool // a transition shows an empty voter set
}

type logFactKind uint8

const (
	voterSet logFactKind = iota + 1
	truncation
	snapshotWritten
	snapshotLoaded
	snapshotInstalled
)

var directoryID = regexp.MustCompile(`id=\d+, directoryId=[^)]*`)

// directoriesIn returns the keys of a voter set in a form that can be compared.
func directoriesIn(text string) string {
	return strings.Join(slices.Sorted(slices.Values(directoryID.FindAllString(text, -1))), " ") + " "
}

// logOfTransition reads the new and the previous state of a transition.
func logOfTransition(to, from string) *logFact {
	const mark = "highWatermark=Optional[LogOffsetMetadata(offset="
	return &logFact{
		offset: logline.NumberAfter(to, "epochStartOffset="), highWatermark: max(logline.NumberAfter(to, mark), logline.NumberAfter(from, mark)),
		noVoters: strings.Contains(to, "voters=[]"),
	}
}

func (t *Builder) addLog(l *logline.Entry, f logFact) {
	t.add(l, &fact{node: l.Node, peer: -1, kind: logs, log: &f})
}

func (f *logFact) sameVoters(other *logFact) bool {
	return slices.Equal(f.voters, other.voters) && (f.reference || other.reference || f.directories == other.directories)
}

// replay follows each node's voter sets through the facts, as Kafka's KRaftControlRecordStateMachine does.
type replay struct {
	replicas map[int32]*replica
	// written holds the voter sets that are known to be in the log of each epoch's leader.
	written map[int32][]*fact
	// gaps, elections and commits are those of all nodes.
	gaps      []*gap
	elections []*fact
	commits   []commit
}

// replica is the state of one node.
type replica struct {
	state *fact // the latest transition of the current process, or nil
	// history holds the voter sets by offset. lost is the truncation or transition that showed it to be empty.
	history []*fact
	lost    *fact
	trimmed bool // a snapshot has discarded an earlier set
	// emptied is the truncation that removed its only sets, if it has read none since. passed is its high watermark after that.
	emptied, passed *fact
	// loaded is the snapshot that the node is reading, until its voter set is logged.
	loaded  *fact
	gap     *gap
	removal *fact // the set in use, if it is the first one without the node
	rejects []*fact
	// installed is the latest snapshot that the process has fetched, and late an earlier one that it wrote after that.
	installed, late *fact
}

// commit is a node's high watermark. Every leader from epoch on must have the same log below it.
type commit struct {
	*fact
	epoch  int32
	offset int64
}

// gap lasts from a truncation until the node reads another voter set. During a gap, Kafka skips the voter sets below
// its former log end, which it does not log.
type gap struct {
	truncation, uses *fact
	state            *fact // in which the node truncated
	commits          []commit
	elections        []*fact
	snapshot         *fact // written or loaded, with the set in use
	ended            bool
	// end is the node's log end when it was elected, if it has followed no other leader since the truncation.
	end           int64
	followedOther bool
}

// maxHistory limits the voter sets that are kept for a node or an epoch.
const maxHistory = 32

func appendSet(list []*fact, f *fact) []*fact {
	return append(list[max(0, len(list)-maxHistory+1):], f)
}

func replayFacts(facts []*fact) *replay {
	p := &replay{replicas: map[int32]*replica{}, written: map[int32][]*fact{}}
	for _, f := range facts {
		r := p.replicas[f.node]
		if r == nil {
			r = &replica{}
			p.replicas[f.node] = r
		}
		switch {
		case f.kind == Started:
			r.state, r.rejects, r.installed, r.late = nil, nil, nil, nil
			r.emptied, r.passed = nil, nil
		case f.kind == rejects:
			r.rejects = append(r.rejects, f)
		case f.kind == becomes && !f.second:
			p.transition(r, f)
		case f.log != nil:
			p.take(r, f)
		}
	}
	return p
}

func (r *replica) endGap() {
	if r.gap != nil {
		r.gap.ended, r.gap = true, nil
	}
}

func (p *replay) transition(r *replica, f *fact) {
	if f.log != nil {
		p.commit(r, f, max(f.before.epoch, 0), f.log.highWatermark)
		switch {
		case !f.log.noVoters:
			if f.stored {
				r.lost = nil
			}
		case f.stored: // a new disk, unless the snapshot was written without voters
			r.history, r.removal = nil, nil
			if r.loaded == nil {
				r.lost = nil
			}
			r.endGap()
		case r.gap != nil:
			r.lost = f
			r.endGap()
		}
	}
	if f.stored && r.gap != nil && r.gap.snapshot == nil {
		r.endGap()
	}
	r.state, r.loaded = f, nil
	if f.now.role == "Follower" || f.now.role == "Leader" {
		r.rejects = nil
	}
	if g := r.gap; g != nil && f.now.role == "Follower" && f.now.epoch != g.state.now.epoch {
		g.followedOther = true
	}
	if f.now.role != "Leader" {
		return
	}
	p.elections = append(p.elections, f)
	if g := r.gap; g != nil && f.log != nil {
		g.elections = append(g.elections, f)
		if len(g.elections) == 1 && !g.followedOther {
			g.end = f.log.offset
		}
	}
	if len(r.history) > 0 && !r.history[0].log.reference {
		p.written[f.now.epoch] = append(p.written[f.now.epoch], r.history...)
	}
}

func (p *replay) commit(r *replica, f *fact, epoch int32, offset int64) {
	if offset <= 0 {
		return
	}
	if r.emptied != nil && f.kind == fetches {
		r.passed = f
	}
	c := commit{f, epoch, offset}
	p.commits = append(p.commits, c)
	if r.gap != nil && (len(r.gap.commits) == 0 || offset > r.gap.commits[len(r.gap.commits)-1].offset) {
		r.gap.commits = append(r.gap.commits, c)
	}
}

func (p *replay) take(r *replica, f *fact) {
	at := f.log.offset
	from := func(offset int64) func(*fact) bool { return func(s *fact) bool { return s.log.offset >= offset } }
	switch f.log.kind {
	case voterSet:
		p.readVoters(r, f)
	case snapshotLoaded:
		r.history, r.trimmed, r.loaded = nil, false, nil
		if at > 0 {
			r.loaded = f
		}
	case snapshotInstalled:
		r.installed, r.late = f, nil
	case snapshotWritten:
		if r.installed != nil && at < r.installed.log.offset {
			r.late = f
			return
		}
		// Kafka keeps the last set at or below the end, although the snapshot has only those below it.
		if i := slices.IndexFunc(r.history, func(s *fact) bool { return s.log.offset == at }); i > 0 {
			r.history, r.trimmed = r.history[i:], true
		}
		if r.state != nil && r.gap != nil {
			p.commit(r, f, r.state.now.epoch, at)
			r.gap.snapshot = f
		}
	case truncation:
		if len(r.history) > 0 && r.history[0].log.offset >= at && !r.trimmed {
			r.emptied, r.passed = f, nil
		}
		r.history = slices.DeleteFunc(r.history, from(at))
		if r.removal != nil && r.removal.log.offset >= at {
			r.removal = nil
		}
		switch n := len(r.history); {
		case n == 0:
			r.endGap()
			if r.trimmed {
				r.lost = f
			}
		case r.gap != nil && r.gap.uses == r.history[n-1] && r.gap.truncation.log.offset <= at:
			r.gap.end = min(r.gap.end, at)
		case r.state != nil:
			r.endGap()
			r.gap = &gap{truncation: f, uses: r.history[n-1], state: r.state}
			p.gaps = append(p.gaps, r.gap)
		}
	default:
		if r.state != nil {
			p.commit(r, f, r.state.now.epoch, f.log.highWatermark)
		}
	}
}

func (p *replay) readVoters(r *replica, f *fact) {
	if g := r.gap; g != nil && r.loaded != nil && f.log.offset >= g.truncation.log.offset && f.log.sameVoters(g.uses.log) {
		g.snapshot = r.loaded // the set in use survives in a snapshot
	} else {
		r.endGap()
	}
	r.history = slices.DeleteFunc(r.history, func(s *fact) bool { return s.log.offset >= f.log.offset })
	switch n := len(r.history); {
	case slices.Contains(f.log.voters, f.node):
		r.removal = nil
	case n > 0 && slices.Contains(r.history[n-1].log.voters, f.node):
		r.removal = f
	}
	r.history, r.lost, r.loaded = appendSet(r.history, f), nil, nil
	r.emptied, r.passed = nil, nil
	if s := r.state; s != nil && (s.now.role == "Leader" || s.now.role == "Follower" && !f.log.reference) {
		p.written[s.now.epoch] = appendSet(p.written[s.now.epoch], f)
	}
}

// missed returns the latest voter set that a node has in its log, below epoch before, and did not read during a gap.
// It returns nil if there is none, or if the node uses the same voters anyway.
func (p *replay) missed(g *gap, before int32) (set *fact) {
	if g.end > 0 {
		for _, f := range p.written[g.state.now.epoch] {
			if f.log.offset < g.end {
				set = g.later(set, f)
			}
		}
	}
	for _, c := range g.commits {
		if c.epoch >= before {
			break
		}
		for epoch, list := range p.written {
			for _, f := range list {
				if epoch >= c.epoch && epoch < before && f.log.offset < c.offset {
					set = g.later(set, f)
				}
			}
		}
	}
	return g.unless(set)
}

// later returns f if it could have been skipped during the gap and follows set. Otherwise it returns set.
func (g *gap) later(set, f *fact) *fact {
	if f.node == g.truncation.node || f.log.offset < g.truncation.log.offset {
		return set
	}
	if set == nil || f.log.offset > set.log.offset || f.log.offset == set.log.offset && (f.when < set.when || f.when == set.when && f.node < set.node) {
		return f
	}
	return set
}

// unless returns set, unless it has the voters in use.
func (g *gap) unless(set *fact) *fact {
	if set == nil || set.log.sameVoters(g.uses.log) {
		return nil
	}
	return set
}
