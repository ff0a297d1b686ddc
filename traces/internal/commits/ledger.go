package commits

// This file has the commits of one cluster, with which each later event is compared.

import (
	"fmt"

	"github.com/quorate/quorate/spec/kraft"
)

// Ledger holds the commits of one cluster. The zero value is empty.
type Ledger struct {
	spans  []span  // by epoch
	epochs []epoch // by number
	nodes  [kraft.MaxReplicas]node
}

// Place locates an event.
type Place struct {
	Node int32
	Line int64
}

// Commit states that the records below End are committed.
type Commit struct {
	End kraft.Offset
	// last is the epoch of the last record, or 0 if it is unknown. The commit has happened in epoch by, or earlier.
	last, by kraft.Epoch
	at       Place
}

// someEpoch is Commit.by for a commit that only a disk shows. A repair may have lowered that replica's epoch.
const someEpoch = 1<<31 - 1

// Process identifies a run of a node's replica.
type Process struct {
	Node   int32
	Number int64
}

// SomeProcess is the Number of a [Process] of which only the node is known.
const SomeProcess = -1

// Observation is the state of a replica after an event.
type Observation struct {
	*kraft.Replica
	At Place
	// Process is the Number of the replica's [Process].
	Process int64
	// Guessed is set if the epochs of the records may be wrong.
	Guessed bool
	// AfterHidden is set if the replica may have taken several steps since its last observation.
	AfterHidden bool
}

// Conflict is two facts that cannot both be true.
type Conflict struct {
	Property string
	Facts    [2]Fact
}

// Fact is a statement, and the event that shows it.
type Fact struct {
	Text string
	At   Place
}

// These are properties of the specification.
const (
	committedStable    = "CommittedStable"
	leaderCompleteness = "LeaderCompleteness"
	electionSafety     = "ElectionSafety"
)

// Meaning says what has gone wrong.
func (c *Conflict) Meaning() string {
	if c.Property == electionSafety {
		return "an epoch has had two leaders"
	}
	return "committed records were lost"
}

func conflict(property string, a, b Fact) *Conflict { return &Conflict{property, [2]Fact{a, b}} }

func (p Place) shows(format string, args ...any) Fact { return Fact{fmt.Sprintf(format, args...), p} }

func (c Commit) fact() Fact {
	if c.last == 0 {
		return c.at.shows("the records below offset %d are committed", c.End)
	}
	return c.at.shows("the records below offset %d are committed, the last of them from epoch %d", c.End, c.last)
}

// node is the ledger's knowledge of one node id.
type node struct {
	// past is the highest commit that has happened before the node's latest event, and atStart the same for its process.
	past, atStart Commit
	// stored is an offset below which the replica knows its log to be committed, even without a high watermark.
	stored kraft.Offset

	// These values of the replica are in the ledger already.
	committed, highWatermark kraft.Offset
	lastEpoch, leads         kraft.Epoch

	// lacks is a commit that had happened while this leader's log ended at lacksFrom, below it.
	lacks     Commit
	lacksFrom kraft.Offset
}

// Resume notes that node n continues after a restart or a gap, and knows the records below an offset to be committed.
func (l *Ledger) Resume(n int, restarts bool, committed kraft.Offset) {
	d := &l.nodes[n]
	*d = node{past: d.past, atStart: d.atStart, stored: committed}
	if restarts {
		d.atStart = d.past
	}
}

// Unlink notes that the next events of node n need not have happened after its earlier ones.
func (l *Ledger) Unlink(n int) { l.nodes[n] = node{} }

// Past returns the highest commit that has happened before the latest event of node n.
func (l *Ledger) Past(n int) Commit { return l.nodes[n].past }

// Follow notes that the next event of node n happens after a commit.
func (l *Ledger) Follow(n int, c Commit) {
	past := &l.nodes[n].past
	if c.End > past.End || c.End == past.End && c.by < past.by {
		*past = c
	}
}

// End returns the end of the committed records.
func (l *Ledger) End() (end kraft.Offset) {
	for n := range l.nodes {
		end = max(end, l.nodes[n].past.End)
	}
	if len(l.spans) > 0 {
		end = max(end, l.spans[len(l.spans)-1].last.offset+1)
	}
	return end
}

// Observe adds the state of node n, and returns its conflict with an earlier fact, if any.
func (l *Ledger) Observe(n int, o *Observation) *Conflict {
	d := &l.nodes[n]
	if c := l.observeEpochs(d, o); c != nil {
		return c
	}
	if c := l.observeCommit(n, o); c != nil {
		return c
	}
	if o.Role == kraft.Leader {
		return d.checkLeader(o)
	}
	return nil
}

func (l *Ledger) observeCommit(n int, o *Observation) *Conflict {
	d := &l.nodes[n]
	if o.Log.End() < d.committed {
		return conflict(committedStable, d.past.fact(), o.At.shows("after that, the log is truncated to offset %d", o.Log.End()))
	}
	d.stored = min(d.stored, o.Log.End()) // a repair may have cut the log
	from, end := d.committed, min(max(o.HighWatermark, o.Snapshots.Latest().End, d.stored), o.Log.End())
	if end > from {
		d.committed = end
		l.Follow(n, Commit{End: end, last: o.epochBefore(end), by: someEpoch, at: o.At})
		if c := l.addRecords(o, from, end); c != nil {
			return c
		}
	}
	if o.HighWatermark <= d.highWatermark {
		return nil
	}
	d.highWatermark = o.HighWatermark
	commit := Commit{End: o.HighWatermark, last: o.epochBefore(o.HighWatermark), by: o.Election.Epoch, at: o.At}
	l.Follow(n, commit)
	return l.addCommit(commit)
}

// epochBefore returns the epoch of the record before an offset, or 0 if the recording does not show it.
func (o *Observation) epochBefore(end kraft.Offset) kraft.Epoch {
	if o.Guessed || end < o.LogStart {
		return 0
	}
	if last := o.Log.LastRun(); end > o.Log.End()-kraft.Offset(last.Count) {
		return last.Epoch // without a search
	}
	return o.EpochBefore(end)
}

// checkLeader compares a leader with the commits that have happened before its event. A deposed leader may lack them, but then
// commits nothing that it writes from there on.
func (d *node) checkLeader(o *Observation) *Conflict {
	epoch, end := o.Election.Epoch, o.Log.End()
	if end < d.past.End && epoch >= d.past.by {
		return conflict(leaderCompleteness, d.past.fact(),
			o.At.shows("after that, the log of the leader of epoch %d ends at offset %d", epoch, end))
	}
	if end < d.past.End && d.lacks.End == 0 {
		d.lacks, d.lacksFrom = d.past, end
	}
	if d.lacks.End > 0 && o.HighWatermark > d.lacksFrom {
		return conflict(committedStable, d.lacks.fact(),
			o.At.shows("after that, the leader of epoch %d has written and committed offset %d", epoch, d.lacksFrom))
	}
	return nil
}
