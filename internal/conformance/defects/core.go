package defects

import (
	"path"
	"slices"
)

// Defect is a bug to inject into the implementation.
type Defect struct {
	Name string
	// Wrong describes the defective behaviour.
	Wrong string
	Edits []Edit
	// Unsimulated explains why no simulated run triggers the defect. Only the core's unit tests can detect it then.
	Unsimulated string
	// Bootstrap is set for a defect in cluster bootstrap, which is tested with simulated controllers instead of
	// simulated replicas.
	Bootstrap bool
}

// pkg returns the package that contains the defect.
func (d *Defect) pkg() string {
	dir := path.Dir(d.Edits[0].File)
	if dir == "impl/internal/replay" { // the controller's tests cover it
		return "impl/internal/controller"
	}
	return dir
}

// allEdits returns the edits of a defect. One in the core also removes the assertions at the end of each step, for the reason
// given at [Core].
func (d *Defect) allEdits() []Edit {
	if d.pkg() != "impl/core" {
		return d.Edits
	}
	return append(slices.Clone(d.Edits), in("replica.go", "\tr.assertInvariants()\n", ""))
}

func in(file, old, new string) Edit { return Edit{"impl/core/" + file, old, new} }

// Core lists the defects other than omitted flushes. An assertion that would stop the replica at once is removed
// too, since a programmer who overlooks a rule does not assert it.
//
// One check in the core has no defect here, because removing it is harmless: the check that a flush is not older
// than the latest truncation. A follower truncates only on a fetch response, and fetches only when its log is fully
// flushed.
var Core = slices.Concat(core, further, bootstraps)

var core = []Defect{
	// Commit.
	{Name: "commit-old-epoch", Wrong: "the high watermark may cover no record of the leader's epoch", Edits: []Edit{
		in("commit.go", "hw > l.epochStart", "hw >= l.epochStart"),
		in("reads.go", "\tr.assert(r.hw > r.lead.epochStart, \"started a read before a record of the epoch was committed\")\n", ""),
	}},
	{Name: "commit-unflushed", Wrong: "a leader counts its unflushed records towards the high watermark", Edits: []Edit{
		in("commit.go", "\thw := majorityOffset(l.scratch)\n", "\tl.scratch[r.self] = r.log.end\n\thw := majorityOffset(l.scratch)\n"),
	}},
	{Name: "commit-half", Wrong: "half of an even number of voters is a majority", Edits: []Edit{
		in("quorum.go", "return ends[len(ends)/2]", "return ends[(len(ends)-1)/2]"),
	}},
	{Name: "commit-minority", Wrong: "the high watermark needs one voter less than a majority", Edits: []Edit{
		in("quorum.go", "return ends[len(ends)/2]", "return ends[max(0, len(ends)/2-1)]"),
	}},
	{Name: "commit-divergent", Wrong: "a fetch that diverges counts as progress", Edits: []Edit{
		in("fetch_leader.go", "\tif d, diverges := r.log.diverges(m.Offset, m.LastEpoch); diverges {\n",
			"\tif i := voterIndex(r.voters, m.From); i >= 0 {\n\t\tr.lead.voters[i].end = m.Offset\n\t\tr.advanceHighWatermark()\n\t}\n"+
				"\tif d, diverges := r.log.diverges(m.Offset, m.LastEpoch); diverges {\n"),
		in("commit.go", "\tr.assert(hw <= r.log.end, \"the high watermark is past the log end\")\n", ""),
	}},
	{Name: "commit-old-fetch", Wrong: "a fetch of an older epoch counts as progress", Edits: []Edit{
		in("fetch_leader.go", "\tcase m.Epoch < r.epoch:\n\t\treturn FencedLeaderEpoch\n", ""),
	}},
	{Name: "ack-flushed", Wrong: "an append is acknowledged when the leader has flushed it", Edits: []Edit{
		in("commit.go", "c.waiting[c.head].end <= r.hw {", "c.waiting[c.head].end <= r.log.flushed {"),
	}},
	{Name: "fail-for-certain", Wrong: "an append that may still be committed is reported as failed", Edits: []Edit{
		in("commit.go", "Result{Error: NotLeaderOrFollower, Unknown: true, Offset: w.base}", "Result{Error: NotLeaderOrFollower}"),
	}},
	{Name: "no-leader-change", Wrong: "a new leader writes no LeaderChange record", Edits: []Edit{
		in("leader.go", "\t\tr.appendLeaderChange()\n", "\t\tr.lead.changeWritten = true\n"),
	}},

	// Elections.
	{Name: "vote-not-stored", Wrong: "a vote is stored only together with a new epoch or leader", Edits: []Edit{
		in("replica.go", "r.durable != now ||", "r.durable.Epoch != now.Epoch || r.durable.Leader != now.Leader ||"),
	}},
	{Name: "vote-forgotten", Wrong: "a restart forgets the vote", Edits: []Edit{
		in("restart.go", "r.epoch, r.leader, r.voted = e.Epoch, e.Leader, e.Voted", "r.epoch, r.leader, r.voted = e.Epoch, e.Leader, NoKey"),
	}},
	{Name: "vote-twice", Wrong: "a voter grants a second vote, to another candidate", Edits: []Edit{
		in("quorum.go", "return q.voted.matches(q.candidate)", "return q.upToDate"),
	}},
	{Name: "vote-longer-log", Wrong: "the longer log counts as more up to date, regardless of its last epoch", Edits: []Edit{
		in("log.go", "Position{End: offset, Epoch: lastEpoch}.Reaches(l.positionAt(l.end))", "offset >= l.end"),
	}},
	{Name: "vote-shorter-log", Wrong: "a shorter log with the same last epoch counts as up to date", Edits: []Edit{
		in("log.go", "Position{End: offset, Epoch: lastEpoch}.Reaches(l.positionAt(l.end))", "lastEpoch >= l.lastEpoch()"),
	}},
	{Name: "candidate-not-stored", Wrong: "a candidate does not store its epoch and its vote for itself", Edits: []Edit{
		in("replica.go", "r.durable != now ||", "r.role != Candidate && r.durable != now ||"),
	}},
	{Name: "candidate-unflushed", Wrong: "a candidate advertises unflushed records that it may lose", Edits: []Edit{
		in("election.go", "tally(r.nominee.votes) != undecided || !r.log.settled() {", "tally(r.nominee.votes) != undecided {"),
	}},
	{Name: "leader-again", Wrong: "a leader that restarts leads the same epoch again", Edits: []Edit{
		in("restart.go", "\t\tr.role = Resigned\n\t\tr.resigned = resignedState{acked: make([]bool, len(r.voters))}\n\t\tr.restartElectionTimerAlways()\n",
			"\t\tr.role = Leader\n\t\tr.nominee.start(r.voters, r.self)\n\t\tr.lead.start(r)\n\t\tr.lead.changeWritten = true\n"),
	}},
	{Name: "pre-vote-is-vote", Wrong: "a pre-vote response counts as a vote", Edits: []Edit{
		in("election.go", "nominee := r.role == Candidate && !p.preVote || r.role == Prospective && p.preVote", "nominee := r.role == Candidate || r.role == Prospective"),
		in("roles.go", "\tr.nominee.start(r.voters, r.self)\n\tr.restartElectionTimer()\n\tr.resetConnections()\n\tr.done(actBecomeCandidate, nil)\n",
			"\tif r.nominee.retries > 1 || !r.cfg.PreVote {\n\t\tr.nominee.start(r.voters, r.self)\n\t}\n\tr.restartElectionTimer()\n\tr.resetConnections()\n\tr.done(actBecomeCandidate, nil)\n"),
	}},

	// Replication.
	{Name: "no-truncation", Wrong: "a follower does not truncate its diverging records", Edits: []Edit{
		in("fetch_follower.go", "\t\t\tr.truncate(to)\n", "\t\t\tr.backOff(r.peer(p.id))\n"),
	}},
	{Name: "truncate-one-more", Wrong: "a follower truncates one record too many", Edits: []Edit{
		in("fetch_follower.go", "\t\t\tr.truncate(to)\n", "\t\t\tr.truncate(max(0, to-1))\n"),
		in("fetch_follower.go", "\tr.assert(to >= r.highestHW, \"truncation below the high watermark\")\n", ""),
	}},
	{Name: "epoch-end", Wrong: "a leader returns the start offset of an epoch instead of its end offset", Edits: []Edit{
		in("log.go", "return EpochEnd{Epoch: l.epochs[i-1].Epoch, End: l.epochs[i].Start}", "return EpochEnd{Epoch: l.epochs[i-1].Epoch, End: l.epochs[i-1].Start}"),
		in("fetch_follower.go", "\tr.assert(to >= r.highestHW, \"truncation below the high watermark\")\n", ""),
	}},
	{Name: "no-divergence", Wrong: "a leader compares only end offsets, not epochs, to detect divergence", Edits: []Edit{
		in("log.go", "end.Epoch != epoch || end.End < offset {", "end.End < offset {"),
	}},
	{Name: "fetch-unflushed", Wrong: "a follower fetches again before it has flushed", Edits: []Edit{
		in("fetch_follower.go", "if !r.log.settled() || r.receiving.verifying || r.anyBusy() {", "if r.receiving.verifying || r.anyBusy() {"),
		in("fetch_follower.go", "\tr.assert(r.log.settled(), \"fetched while the log was not durable\")\n", ""),
		in("fetch_follower.go", "\tr.assert(m.Window > 0 || r.log.settled(), \"a fetch was in flight while the log was not durable\")\n", ""),
	}},
	{Name: "append-to-truncated", Wrong: "a follower appends before a truncation is durable", Edits: []Edit{
		in("log.go", "return l.flushed == l.end && !l.truncating }", "return l.flushed == l.end }"),
	}},
	{Name: "follower-hw-ahead", Wrong: "a follower accepts a high watermark beyond its log end", Edits: []Edit{
		in("fetch_follower.go", "r.learnHighWatermark(min(r.log.end, m.HighWatermark))", "r.learnHighWatermark(m.HighWatermark)"),
	}},
	{Name: "divergent-hw", Wrong: "a follower accepts the high watermark in a response that reports divergence", Edits: []Edit{
		in("fetch_follower.go", "\t\tif to := r.log.truncationPoint(m.Diverging, m.InBatch); to >= 0 && to < r.log.end {\n",
			"\t\tr.learnHighWatermark(min(r.log.end, m.HighWatermark))\n\t\tif to := r.log.truncationPoint(m.Diverging, m.InBatch); to >= 0 && to < r.log.end {\n"),
		in("fetch_follower.go", "\tr.assert(to >= r.highestHW, \"truncation below the high watermark\")\n", ""),
	}},

	// Snapshots.
	{Name: "transfer-outlives-epoch", Wrong: "a snapshot transfer resumes with the next leader's snapshot of the same id", Edits: []Edit{
		in("snapshot_follower.go", "if s.id == id && s.epoch == r.epoch {", "if s.id == id {\n\t\ts.epoch = r.epoch"),
		in("requests.go", "if r.receiving.id != NoSnapshot && r.receiving.epoch != r.epoch {", "if false {"),
		in("snapshot_follower.go", "\tr.assert(s.epoch == r.epoch, \"installed a snapshot from the leader of a different epoch\")\n", ""),
	}},
	{Name: "snapshot-is-progress", Wrong: "a fetch that is redirected to a snapshot counts as progress", Edits: []Edit{
		in("fetch_leader.go", "\tif r.log.belowLog(m.Offset, m.LastEpoch) {\n",
			"\tif i := voterIndex(r.voters, m.From); i >= 0 && r.log.belowLog(m.Offset, m.LastEpoch) {\n\t\tr.lead.voters[i].end = m.Offset\n\t\tr.advanceHighWatermark()\n\t}\n"+
				"\tif r.log.belowLog(m.Offset, m.LastEpoch) {\n"),
	}},
	{Name: "installed-unknown", Wrong: "a replica that installs a snapshot does not advance its high watermark", Edits: []Edit{
		in("snapshot_follower.go", "\tr.hw, r.highestHW = s.id.End, s.id.End\n", ""),
	}},

	// Reads.
	{Name: "read-unconfirmed", Wrong: "a leader serves reads without confirming its leadership", Edits: []Edit{
		in("reads.go", "case rs.active() && r.confirmations() >= majority(len(r.voters)):", "case rs.active():"),
	}},
	{Name: "read-old-hw", Wrong: "a new leader serves reads at the high watermark that it had as a follower", Edits: []Edit{
		in("roles.go", "= Leader, r.cfg.ID, NoKey\n\tr.hw = UnknownOffset", "= Leader, r.cfg.ID, NoKey"),
		in("reads.go", "\tr.assert(r.hw > r.lead.epochStart, \"started a read before a record of the epoch was committed\")\n", ""),
	}},
	{Name: "read-late-join", Wrong: "a read joins a confirmation round that is already in progress", Edits: []Edit{
		in("reads.go", "\tr.reads.waiting = append(r.reads.waiting, in.Client)\n",
			"\tif r.reads.active() {\n\t\tr.reads.pending[len(r.reads.pending)-1].clients++\n\t\tr.reads.serving = append(r.reads.serving, in.Client)\n\t\treturn\n\t}\n\tr.reads.waiting = append(r.reads.waiting, in.Client)\n"),
	}},
	{Name: "read-any-answer", Wrong: "a response to an earlier request confirms a read", Edits: []Edit{
		in("reads.go", "max(v.confirmed, p.read)", "r.reads.round"),
	}},

	// Connections.
	{Name: "late-response", Wrong: "a response is matched to a later request", Edits: []Edit{
		in("responses.go", "if p.correlation == in.Correlation ||", "if true ||"),
	}, Unsimulated: "the simulator drops late responses itself, but a real node may have one in its queue"},
}
