package sim

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/traces/event"
)

// Most bugs need a coincidence: a replica performs some activity while it is in some condition. A run counts each
// such pair.

// Doing is an activity of a replica, as its events show it.
type Doing int

// Activities.
const (
	Starts Doing = iota
	Stands
	Leads
	Resigns
	Votes
	Copies // appends records from its leader
	Truncates
	Installs
	Commits
	TakesSnapshot
	AdvancesStart
	ServesRead
	ChangesVoters

	numActivities
)

// Condition is a replica's situation before a step.
type Condition int

// Conditions.
const (
	// UncommittedRecords: the replica's log ends with uncommitted records.
	UncommittedRecords Condition = iota
	// UncommittedVoters: the replica's voter set is not committed.
	UncommittedVoters
	// NoVoter: the replica is not in its own voter set.
	NoVoter
	// Unflushed: the replica has unflushed writes.
	Unflushed
	// LateStart: the replica's log begins with a snapshot.
	LateStart
	// Receiving: the replica has a partial snapshot.
	Receiving
	// LowEpoch: another replica is in a later epoch.
	LowEpoch
	// CutOff: the replica cannot reach at least one other replica.
	CutOff
	// Stopped: the replica's process was paused within the last second.
	Stopped

	numConditions
)

var (
	activityNames = [numActivities]string{"starts", "stands", "leads", "resigns", "votes", "copies records", "truncates", "installs a snapshot",
		"commits", "takes a snapshot", "advances its log start", "serves a read", "changes the voters"}
	conditionNames = [numConditions]string{"uncommitted records", "uncommitted voters", "no voter", "unflushed", "late start",
		"receiving", "low epoch", "cut off", "stopped"}
)

// never lists, for each activity, the conditions in which it cannot occur.
var never = [numActivities][]Condition{
	Starts:        {Receiving, Stopped}, // a starting process has no transfer and was not paused
	Leads:         {Receiving},          // the transfer belonged to another epoch
	Resigns:       {Receiving},
	Copies:        {Unflushed, Receiving}, // a replica fetches records only after a flush, and not during a transfer
	Truncates:     {Unflushed, Receiving},
	Installs:      {Unflushed},
	Commits:       {Receiving},
	ServesRead:    {Receiving},
	ChangesVoters: {Receiving, UncommittedVoters, NoVoter}, // only a voter changes the voter set, one change at a time
}

// Pairs counts each activity under each condition.
type Pairs [numActivities][numConditions]int64

// Missing returns the pairs that runs of a configuration should reach but did not. Pairs that involve no voter
// change are required only of runs with static voters. A voter change by a deposed leader is not required, because
// it is too rare.
func (p *Pairs) Missing(c Config) (list []string) {
	for d := range numActivities {
		for what := range numConditions {
			snapshots := d == Installs || d == TakesSnapshot || d == AdvancesStart || what == LateStart || what == Receiving
			voters := d == ChangesVoters || what == UncommittedVoters || what == NoVoter
			may := (c.Snapshots || !snapshots) && (c.Pauses || what != Stopped) && c.Members == voters && (d != ChangesVoters || what != LowEpoch) && !slices.Contains(never[d], what)
			if may && p[d][what] == 0 {
				list = append(list, activityNames[d]+" ("+conditionNames[what]+")")
			}
		}
	}
	return list
}

// activities returns the set of activities in an event.
func activities(e *event.Event, h *history) (set uint32) {
	add := func(d Doing, does bool) {
		if does {
			set |= 1 << d
		}
	}
	add(Commits, e.State.Role == core.Leader.String() && e.State.HighWatermark > h.highest)
	if l := e.Log; l != nil {
		add(Truncates, l.Truncated >= 0)
		add(Installs, l.Reset > 0)
		add(Copies, e.Action == "HandleFetchResponse" && len(l.Appended) > 0)
	}
	switch e.Action {
	case "Restart":
		add(Starts, true)
	case "BecomeCandidate":
		add(Stands, true)
	case "BecomeLeader":
		add(Leads, true)
	case "Resign", "CheckQuorumResign":
		add(Resigns, true)
	case "HandleVoteRequest":
		add(Votes, len(e.Send) > 0 && e.Send[0].Granted && !e.Send[0].PreVote)
	case "TakeSnapshot":
		add(TakesSnapshot, true)
	case "AdvanceLogStart":
		add(AdvancesStart, true)
	case "ServeRead":
		add(ServesRead, true)
	case "AddVoter", "RemoveVoter", "UpdateVoter", "UpgradeKRaftVersion":
		add(ChangesVoters, true)
	}
	return set
}

// before records a replica's state before a step.
func (n *node) before() { n.was, n.voters = n.core.State(), n.raw.VoterSet() }

// in reports whether a replica was in a condition before the step in progress.
func (n *node) in(what Condition) bool {
	c, s := n.c, &n.was
	h := c.check.nodes[n.index]
	uncommitted := func(end int64) bool {
		b, ok := at(h.log, end)
		known, is := at(c.check.committed, end)
		return ok && (!is || known.digest != b.digest)
	}
	switch what {
	case UncommittedRecords:
		return uncommitted(h.end())
	case UncommittedVoters:
		end := int64(n.voters.Offset) + 1
		i, _ := find(h.log, end)
		return end > 0 && i < len(h.log) && uncommitted(h.log[i].end)
	case NoVoter:
		_, is := n.voters.Find(n.id)
		return !is
	case Unflushed:
		return s.Flushed < s.LogEnd
	case LateStart:
		return s.LogStart > 0
	case Receiving:
		return s.Fetching != core.NoSnapshot
	case LowEpoch:
		for _, other := range c.check.nodes {
			if other.epochSeen > int32(s.Epoch) {
				return true
			}
		}
	case CutOff:
		for i := range c.nodes {
			if c.blocked[n.index*len(c.nodes)+i] {
				return true
			}
		}
	case Stopped:
		return n.paused > 0 && c.now-n.paused < second
	}
	return false
}

// countPairs counts the pairs of an event.
func (c *cluster) countPairs(n *node, e *event.Event) {
	set := activities(e, c.check.nodes[n.index])
	if set == 0 || n.voters == nil {
		return
	}
	for what := range numConditions {
		if !n.in(what) {
			continue
		}
		for d := range numActivities {
			c.stats.Pairs[d][what] += int64(set >> d & 1)
		}
	}
}

// String returns a Markdown table, with a dash for impossible pairs.
func (p *Pairs) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "| | %s |\n|---|%s\n", strings.Join(conditionNames[:], " | "), strings.Repeat("---:|", int(numConditions)))
	for d, row := range p {
		fmt.Fprintf(&b, "| %s |", activityNames[d])
		for what, n := range row {
			if n == 0 && slices.Contains(never[d], Condition(what)) {
				b.WriteString(" – |")
				continue
			}
			fmt.Fprintf(&b, " %d |", n)
		}
		b.WriteByte('\n')
	}
	return b.String()
}
