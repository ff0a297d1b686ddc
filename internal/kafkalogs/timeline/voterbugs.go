package timeline

// This file recognizes Kafka's bugs around voter changes and snapshots that log no error. docs/findings.md describes each under
// the name of its cause.
//
// The evidence is the replay of each node's voter sets: p is that of the cluster, r that of one node, and a gap is a time in
// which a node may have skipped a voter set. A state that a healthy cluster also passes through is reported only once it has
// outlasted patience.

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// voterBugs adds the findings. Lost commits come first, since the advice for a stale voter set depends on them.
func (d *diagnoser) voterBugs(p *replay) {
	for _, g := range p.gaps {
		d.electedWhileStale(p, g)
	}
	for _, g := range p.gaps {
		d.staleVoters(p, g)
	}
	for _, id := range d.a.Nodes {
		r := p.replicas[id]
		if r == nil {
			continue
		}
		if r.lost != nil { // a transition or a truncation has shown that the node has no voter set
			text := "its voter set is empty"
			if r.lost.kind == logs {
				text = fmt.Sprintf("it truncates its log to offset %d, and its snapshot has discarded the voter set below that", r.lost.log.offset)
			}
			d.reportBug(diagnosis.EmptyVoterSet, id, "", r.lost.shows("%s", text))
		}
		d.missedFirstVoters(p, id, r)
		d.lateSnapshot(p, id, r)
		d.deadlock(id, r)
		d.removedLeader(id, r)
		d.observerAhead(p, id, r)
		// All nodes have the same records, so one reports them. After a gap, a leader with a stale set may have written them.
		if len(p.gaps) == 0 && d.first[diagnosis.ChangesOverlap] == nil && r.undoesChange() {
			sets := r.history[len(r.history)-2:]
			d.reportBug(diagnosis.ChangesOverlap, id, "", sets[0].showsVoters(), sets[1].showsVoters())
		}
	}
}

// missedFirstVoters reports a node that truncated its only voter set, and skipped the one that replaced it. That happens
// to a broker when the first leader of a cluster is deposed before it commits.
func (d *diagnoser) missedFirstVoters(p *replay, id int32, r *replica) {
	if r.passed == nil || r.state == nil || !d.running(id) {
		return
	}
	for _, set := range p.written[r.state.now.epoch] {
		if at := set.log.offset; at >= r.emptied.log.offset && at < r.passed.log.highWatermark {
			d.reportBug(diagnosis.StaleVoterSet, id, ": it has read no voter set since",
				r.emptied.shows("it truncates its log to offset %d", r.emptied.log.offset), set.showsVoters(),
				r.passed.shows("its high watermark is %d", r.passed.log.highWatermark))
			return
		}
	}
}

// lateSnapshot reports a running node that still has a snapshot below its log start.
func (d *diagnoser) lateSnapshot(p *replay, id int32, r *replica) {
	if r.late == nil || !d.running(id) {
		return
	}
	details := ""
	if i := slices.IndexFunc(p.elections, func(f *fact) bool { return f.node == id && f.when >= r.late.when }); i >= 0 {
		details = fmt.Sprintf(": it has led since, in epoch %d (misjudged-fetch)", p.elections[i].now.epoch)
	}
	d.reportBug(diagnosis.LateSnapshot, id, details, r.installed.shows("it installs a snapshot that ends at offset %d", r.installed.log.offset),
		r.late.shows("it finishes a snapshot that ends at offset %d", r.late.log.offset))
}

// removedLeader reports a leader of Kafka that outlasts its removal.
func (d *diagnoser) removedLeader(id int32, r *replica) {
	if !r.hasRole("Leader") || r.removal == nil || r.removal.log.reference || !d.running(id) {
		return
	}
	// Without a commit of the removal, check-quorum would have ended its epoch, unless only one voter remains.
	if len(r.removal.log.voters) > 1 && d.outlasts(id, r.removal.when) {
		d.reportBug(diagnosis.RemovedLeaderStays, id, "", r.state.shows("it leads epoch %d", r.state.now.epoch), r.removal.showsVoters())
	}
}

// observerAhead reports an observer without a leader, while a leader of an earlier epoch stays.
func (d *diagnoser) observerAhead(p *replay, id int32, r *replica) {
	voters := d.nodes[id].voters
	isObserver := len(voters) > 0 && !slices.Contains(voters, id)
	if !isObserver || !r.hasRole("Unattached") || !d.running(id) {
		return
	}
	for _, leader := range d.a.Nodes {
		// A leader without a majority would have resigned.
		if led := d.leadsBelow(p, leader, r.state.now.epoch); led != nil && d.outlasts(leader, max(r.state.when, led.when)) {
			d.reportBug(diagnosis.ObserverAhead, id, "", r.state.shows("it has no leader in epoch %d", r.state.now.epoch), led.shows("it leads epoch %d", led.now.epoch))
			return
		}
	}
}

// hasRole reports whether the node's current process has last changed to a role. r may be nil.
func (r *replica) hasRole(role string) bool {
	return r != nil && r.state != nil && r.state.now.role == role
}

// leadsBelow returns the election of a running node that still leads an earlier epoch than the given one, or nil.
func (d *diagnoser) leadsBelow(p *replay, id, epoch int32) *fact {
	if r := p.replicas[id]; r.hasRole("Leader") && r.state.now.epoch < epoch && d.running(id) {
		return r.state
	}
	return nil
}

// outlasts reports whether a node's log continues for longer than patience after a time.
func (d *diagnoser) outlasts(id int32, when int64) bool {
	return d.nodes[id].end-when > int64(patience)
}

// reportBug adds a finding whose summary is the cause's usual one, followed by details.
func (d *diagnoser) reportBug(cause diagnosis.Cause, node int32, details string, symptoms ...*Symptom) {
	var evidence []diagnosis.Evidence
	for _, s := range symptoms {
		evidence = append(evidence, s.Evidence())
	}
	if d.first[cause] == nil {
		d.first[cause] = symptoms[0]
	}
	d.all = append(d.all, diagnosis.New(cause, diagnosis.Nodes(node)+" "+cause.Problem()+details, evidence...))
	d.all[len(d.all)-1].Blame(node)
}

// shows returns a fact as a symptom with the given text.
func (f *fact) shows(format string, args ...any) *Symptom {
	return &Symptom{At: logline.Moment(f.when), Last: logline.Moment(f.last), Node: f.node, Kind: Reported, Peer: -1, Count: f.count, File: f.file, Line: f.line, Text: fmt.Sprintf(format, args...)}
}

func (f *fact) showsVoters() *Symptom {
	return f.shows("the voters are %s at offset %d", diagnosis.Nodes(f.log.voters...), f.log.offset)
}

// evidence shows the set in use, the truncation, and the set that the node has skipped.
func (g *gap) evidence(missed *fact) []*Symptom {
	return []*Symptom{g.uses.showsVoters(), g.truncation.shows("it truncates its log to offset %d", g.truncation.log.offset), missed.showsVoters()}
}

// staleVoters reports a node that still uses a voter set that its log has replaced.
func (d *diagnoser) staleVoters(p *replay, g *gap) {
	id := g.truncation.node
	if g.ended || !d.running(id) && g.snapshot == nil { // a restart reads the log again, unless a snapshot has the stale set
		return
	}
	missed := p.missed(g, math.MaxInt32)
	// A follower logs nothing about its log end. If it has not timed out, it has fetched what its leader had.
	if r := p.replicas[id]; r.state == g.state && d.running(id) {
		var set *fact
		for _, f := range p.written[g.state.now.epoch] {
			if f.when <= d.nodes[id].end {
				set = g.later(set, f)
			}
		}
		if set != nil {
			missed = g.unless(set)
		}
	}
	// A snapshot shows that the node has had the log up to its end.
	if missed == nil && g.snapshot != nil {
		missed = p.missed(&gap{truncation: g.truncation, uses: g.uses, commits: []commit{{g.snapshot, g.state.now.epoch, g.snapshot.log.offset}}}, math.MaxInt32)
	}
	if missed == nil {
		return
	}
	details := fmt.Sprintf(": its voter set is stale, with %s instead of %s", diagnosis.Nodes(g.uses.log.voters...), diagnosis.Nodes(missed.log.voters...))
	if slices.Equal(g.uses.log.voters, missed.log.voters) {
		details = ": its voter set is stale, with an outdated directory id"
	}
	evidence := g.evidence(missed)
	if g.snapshot != nil && g.snapshot.log.offset > missed.log.offset {
		details += ", and a restart would read that set from its snapshot"
		evidence = append(evidence, g.snapshot.shows("it has a snapshot that ends at offset %d", g.snapshot.log.offset))
	}
	d.reportBug(diagnosis.StaleVoterSet, id, details, evidence...)
	if d.first[diagnosis.SplitBrain] != nil || d.first[diagnosis.LostCommit] != nil {
		d.all[len(d.all)-1].Advice = "Restart nothing before the recovery above, which also replaces this voter set. See docs/findings.md."
	}
}

// electedWhileStale reports the harm of an election that a node won with a stale voter set. No restart repairs it.
func (d *diagnoser) electedWhileStale(p *replay, g *gap) {
	for _, won := range g.elections {
		epoch, start := won.now.epoch, won.log.offset
		missed := p.missed(g, epoch)
		if missed == nil {
			continue
		}
		report := func(cause diagnosis.Cause, details string, harm *Symptom) {
			d.reportBug(cause, won.node, details, append(g.evidence(missed), won.shows("it leads epoch %d from offset %d", epoch, start), harm)...)
		}
		// The harm is a second leader of this epoch, a commit that this leader lacks, or an earlier leader that stays.
		if i := slices.IndexFunc(p.elections, func(f *fact) bool { return f.now.epoch == epoch && f.node != won.node }); i >= 0 {
			other := p.elections[i]
			report(diagnosis.SplitBrain, fmt.Sprintf(": node %d also leads epoch %d", other.node, epoch), other.shows("it leads epoch %d", epoch))
			return
		}
		committed := slices.ContainsFunc(p.commits, func(c commit) bool { return c.epoch == epoch && c.offset > start })
		switch harm := d.overwrittenCommit(p, epoch, start); {
		case harm != nil && committed:
			report(diagnosis.SplitBrain, fmt.Sprintf(": two leaders have committed different records from offset %d", start), harm)
			return
		case harm != nil:
			report(diagnosis.LostCommit, fmt.Sprintf(" from offset %d", start), harm)
			return
		}
		if !committed {
			continue
		}
		for _, id := range d.a.Nodes { // The earlier leader has a majority too, or it would have resigned.
			if led := d.leadsBelow(p, id, epoch); led != nil && id != won.node && d.outlasts(id, won.when) {
				report(diagnosis.SplitBrain, fmt.Sprintf(": node %d still leads epoch %d", id, led.now.epoch), led.shows("it leads epoch %d", led.now.epoch))
				return
			}
		}
	}
}

// overwrittenCommit returns the sign that records from the offset start on were committed before a leader of an epoch began
// there, or nil. That is an earlier high watermark, or a follower that has exited rather than truncate.
func (d *diagnoser) overwrittenCommit(p *replay, epoch int32, start int64) *Symptom {
	for _, c := range p.commits {
		if c.epoch < epoch && c.offset > start {
			return c.shows("the high watermark was %d in epoch %d", c.offset, c.epoch)
		}
	}
	for i, s := range d.a.Signs {
		if s.Fatal && s.Epoch == epoch && strings.Contains(s.Exception, "below the current high watermark") {
			return &d.a.Signs[i]
		}
	}
	return nil
}

// deadlock reports a node outside its own voter set that keeps refusing a vote that a candidate needs. Either it
// has its removal and the candidate has not, or the candidate has its addition and it has not.
func (d *diagnoser) deadlock(id int32, r *replica) {
	if r.state == nil || r.state.now.role == "Leader" || !d.running(id) || slices.Contains(d.nodes[id].voters, id) {
		return
	}
	gone := d.gone()
	_, leaderless := gone[d.a.Leader]
	leaderless = leaderless || d.a.Leader < 0
	for _, f := range slices.Backward(r.rejects) {
		isBrief := f.last-f.when < int64(patience)
		hasEnded := d.a.To.Sub(logline.Moment(f.last)) > patience
		if isBrief || hasEnded {
			continue
		}
		if peer := d.nodes[f.peer]; peer != nil && len(peer.voters) > 0 && !slices.Contains(peer.voters, id) {
			continue // the candidate no longer needs this vote
		}
		refusal := f.shows("it refuses to vote for node %d, whose log ends at offset %d", f.peer, f.log.offset)
		if r.removal != nil && f.log.offset <= r.removal.log.offset { // the candidate lacks the removal
			others := r.removal.log.voters
			up := slices.DeleteFunc(slices.Clone(others), func(id int32) bool { _, is := gone[id]; return is || !d.running(id) })
			if leaderless && len(up) <= (len(others)+1)/2 { // they are no majority of the former voters
				d.reportBug(diagnosis.RemovalDeadlock, id, "", r.removal.showsVoters(), refusal)
				return
			}
			continue
		}
		// The node never times out, so the logs may still show its leader. If it could fetch from that leader, it
		// would have the addition that the candidate has.
		now := r.state.now
		cutOff := r.gap == nil && f.epoch == now.epoch && d.a.Leader == now.leader
		if now.role == "Follower" && f.yes && (leaderless || cutOff) {
			d.reportBug(diagnosis.AddedVoterRefuses, id, "", r.state.shows("it follows node %d in epoch %d, as an observer", now.leader, now.epoch), refusal)
			return
		}
	}
}

// undoesChange reports whether a node's last two voter records are adjacent, and differ by two voters. One change
// adds or removes one, so the second has also undone the first.
func (r *replica) undoesChange() bool {
	if len(r.history) < 2 {
		return false
	}
	first, second := r.history[len(r.history)-2].log, r.history[len(r.history)-1].log
	missing := func(of, in *logFact) int {
		return len(slices.DeleteFunc(slices.Clone(of.voters), func(v int32) bool { return slices.Contains(in.voters, v) }))
	}
	return first.offset >= 0 && second.offset == first.offset+1 && missing(first, second)+missing(second, first) == 2
}
