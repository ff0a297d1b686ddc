package defects

// This file lists the defects that are planted in the core.

import (
	"path"
	"slices"

	"github.com/quorate/quorate/internal/shared/planted"
)

// ofBootstrap is the subject of a defect in cluster bootstrap, which is tested with simulated controllers instead of
// simulated replicas.
const ofBootstrap = "bootstrap"

// packageOf returns the package whose tests cover a defect.
func packageOf(d *planted.Fault) string {
	dir := path.Dir(d.Edits[0].File)
	if dir == "impl/internal/replay" { // the controller's tests cover it
		return "impl/internal/controller"
	}
	return dir
}

// prepare returns defects as they are built. One in the core also removes the assertions at the end of each step, for the reason
// given at [Core].
func prepare(list ...planted.Fault) (all []planted.Fault) {
	for _, d := range list {
		if packageOf(&d) == "impl/core" {
			d.Edits = append(slices.Clone(d.Edits), in("replica.go", "\tr.assertInvariants()\n", ""))
		}
		all = append(all, d)
	}
	return all
}

func edit(file, old, new string) planted.Edit { return planted.Edit{File: file, Old: old, New: new} }

func in(file, old, new string) planted.Edit { return edit("impl/core/"+file, old, new) }

// Core lists the defects other than omitted flushes. An assertion that would stop the replica at once is removed
// too, since a programmer who overlooks a rule does not assert it.
//
// Missed explains why no simulated run triggers a defect. Only the unit tests can detect it then.
//
// One check in the core has no defect here, because removing it is harmless: the check that a flush is not older
// than the latest truncation. A follower truncates only on a fetch response, and fetches only when its log is fully
// flushed.
var Core = slices.Concat(core, further, bootstraps)

var core = []planted.Fault{
	// Commit.
	{Name: "commit-old-epoch", What: "the high watermark may cover no record of the leader's epoch", Edits: []planted.Edit{
		in("commit.go", "hw > l.epochStart", "hw >= l.epochStart"),
		in("reads.go", "\tr.assert(r.hw > r.lead.epochStart, \"started a read before a record of the epoch was committed\")\n", ""),
	}},
	{Name: "commit-unflushed", What: "a leader counts its unflushed records towards the high watermark", Edits: []planted.Edit{
		in("commit.go", "\thw := majorityOffset(l.scratch)\n", "\tl.scratch[r.self] = r.log.end\n\thw := majorityOffset(l.scratch)\n"),
	}},
	{Name: "commit-half", What: "half of an even number of voters is a majority", Edits: []planted.Edit{
		in("quorum.go", "return ends[len(ends)/2]", "return ends[(len(ends)-1)/2]"),
	}},
	{Name: "commit-minority", What: "the high watermark needs one voter less than a majority", Edits: []planted.Edit{
		in("quorum.go", "return ends[len(ends)/2]", "return ends[max(0, len(ends)/2-1)]"),
	}},
	{Name: "commit-divergent", What: "a fetch that diverges counts as progress", Edits: []planted.Edit{
		in("fetch_leader.go", "\tif d, diverges := r.log.diverges(m.Offset, m.LastEpoch); diverges {\n",
			"\tif i := voterIndex(r.voters, m.From); i >= 0 {\n\t\tr.lead.voters[i].end = m.Offset\n\t\tr.advanceHighWatermark()\n\t}\n"+
				"\tif d, diverges := r.log.diverges(m.Offset, m.LastEpoch); diverges {\n"),
		in("commit.go", "\tr.assert(hw <= r.log.end, \"the high watermark is past the log end\")\n", ""),
	}},
	{Name: "commit-old-fetch", What: "a fetch of an older epoch counts as progress", Edits: []planted.Edit{
		in("fetch_leader.go", "\tcase m.Epoch < r.epoch:\n\t\treturn FencedLeaderEpoch\n", ""),
	}},
	{Name: "ack-flushed", What: "an append is acknowledged when the leader has flushed it", Edits: []planted.Edit{
		in("commit.go", "c.waiting[c.head].end <= r.hw {", "c.waiting[c.head].end <= r.log.flushed {"),
	}},
	{Name: "fail-for-certain", What: "an append that may still be committed is reported as failed", Edits: []planted.Edit{
		in("commit.go", "Result{Error: NotLeaderOrFollower, Unknown: true, Offset: w.base}", "Result{Error: NotLeaderOrFollower}"),
	}},
	{Name: "no-leader-change", What: "a new leader writes no LeaderChange record", Edits: []planted.Edit{
		in("leader.go", "\t\tr.appendLeaderChange()\n", "\t\tr.lead.changeWritten = true\n"),
	}},

	// Elections.
	{Name: "vote-not-stored", What: "a vote is stored only together with a new epoch or leader", Edits: []planted.Edit{
		in("replica.go", "r.durable != now ||", "r.durable.Epoch != now.Epoch || r.durable.Leader != now.Leader ||"),
	}},
	{Name: "vote-forgotten", What: "a restart forgets the vote", Edits: []planted.Edit{
		in("restart.go", "r.epoch, r.leader, r.voted = e.Epoch, e.Leader, e.Voted", "r.epoch, r.leader, r.voted = e.Epoch, e.Leader, NoKey"),
	}},
	{Name: "vote-twice", What: "a voter grants a second vote, to another candidate", Edits: []planted.Edit{
		in("quorum.go", "return q.voted.matches(q.candidate)", "return q.upToDate"),
	}},
	{Name: "vote-longer-log", What: "the longer log counts as more up to date, regardless of its last epoch", Edits: []planted.Edit{
		in("log.go", "Position{End: offset, Epoch: lastEpoch}.Reaches(l.positionAt(l.end))", "offset >= l.end"),
	}},
	{Name: "vote-shorter-log", What: "a shorter log with the same last epoch counts as up to date", Edits: []planted.Edit{
		in("log.go", "Position{End: offset, Epoch: lastEpoch}.Reaches(l.positionAt(l.end))", "lastEpoch >= l.lastEpoch()"),
	}},
	{Name: "candidate-not-stored", What: "a candidate does not store its epoch and its vote for itself", Edits: []planted.Edit{
		in("replica.go", "r.durable != now ||", "r.role != Candidate && r.durable != now ||"),
	}},
	{Name: "candidate-unflushed", What: "a candidate advertises unflushed records that it may lose", Edits: []planted.Edit{
		in("election.go", "!wantsAnswers || !r.log.settled() {", "!wantsAnswers {"),
	}},
	{Name: "leader-again", What: "a leader that restarts leads the same epoch again", Edits: []planted.Edit{
		in("restart.go", "\t\tr.role = Resigned\n\t\tr.resigned = resignedState{acked: make([]bool, len(r.voters))}\n\t\tr.restartElectionTimerAlways()\n",
			"\t\tr.role = Leader\n\t\tr.nominee.start(r.voters, r.self)\n\t\tr.lead.start(r)\n\t\tr.lead.changeWritten = true\n"),
	}},
	{Name: "pre-vote-is-vote", What: "a pre-vote response counts as a vote", Edits: []planted.Edit{
		in("election.go", "nominee := r.role == Candidate && !p.preVote || r.role == Prospective && p.preVote", "nominee := r.role == Candidate || r.role == Prospective"),
		in("roles.go", "\tr.nominee.start(r.voters, r.self)\n\tr.restartElectionTimer()\n\tr.resetConnections()\n\tr.done(actBecomeCandidate, nil)\n",
			"\tif r.nominee.retries > 1 || !r.cfg.PreVote {\n\t\tr.nominee.start(r.voters, r.self)\n\t}\n\tr.restartElectionTimer()\n\tr.resetConnections()\n\tr.done(actBecomeCandidate, nil)\n"),
	}},

	// Replication.
	{Name: "no-truncation", What: "a follower does not truncate its diverging records", Edits: []planted.Edit{
		in("fetch_follower.go", "\t\t\tr.truncate(to)\n", "\t\t\tr.backOff(r.peer(p.id))\n"),
	}},
	{Name: "truncate-one-more", What: "a follower truncates one record too many", Edits: []planted.Edit{
		in("fetch_follower.go", "\t\t\tr.truncate(to)\n", "\t\t\tr.truncate(max(0, to-1))\n"),
		in("fetch_follower.go", "\tr.assert(to >= r.highestHW, \"truncation below the high watermark\")\n", ""),
	}},
	{Name: "epoch-end", What: "a leader returns the start offset of an epoch instead of its end offset", Edits: []planted.Edit{
		in("log.go", "return EpochEnd{Epoch: l.epochs[i-1].Epoch, End: l.epochs[i].Start}", "return EpochEnd{Epoch: l.epochs[i-1].Epoch, End: l.epochs[i-1].Start}"),
		in("fetch_follower.go", "\tr.assert(to >= r.highestHW, \"truncation below the high watermark\")\n", ""),
	}},
	{Name: "no-divergence", What: "a leader compares only end offsets, not epochs, to detect divergence", Edits: []planted.Edit{
		in("log.go", "end.Epoch != epoch || end.End < offset {", "end.End < offset {"),
	}},
	{Name: "fetch-unflushed", What: "a follower fetches again before it has flushed", Edits: []planted.Edit{
		in("fetch_follower.go", "if !r.log.settled() || r.receiving.verifying || r.anyBusy() {", "if r.receiving.verifying || r.anyBusy() {"),
		in("fetch_follower.go", "\tr.assert(r.log.settled(), \"fetched while the log was not durable\")\n", ""),
		in("fetch_follower.go", "\tr.assert(m.Window > 0 || r.log.settled(), \"a fetch was in flight while the log was not durable\")\n", ""),
	}},
	{Name: "append-to-truncated", What: "a follower appends before a truncation is durable", Edits: []planted.Edit{
		in("log.go", "return l.flushed == l.end && !l.truncating }", "return l.flushed == l.end }"),
	}},
	{Name: "follower-hw-ahead", What: "a follower accepts a high watermark beyond its log end", Edits: []planted.Edit{
		in("fetch_follower.go", "r.learnHighWatermark(min(r.log.end, m.HighWatermark))", "r.learnHighWatermark(m.HighWatermark)"),
	}},
	{Name: "divergent-hw", What: "a follower accepts the high watermark in a response that reports divergence", Edits: []planted.Edit{
		in("fetch_follower.go", "\t\tif to := r.log.truncationPoint(m.Diverging, m.InBatch); to >= 0 && to < r.log.end {\n",
			"\t\tr.learnHighWatermark(min(r.log.end, m.HighWatermark))\n\t\tif to := r.log.truncationPoint(m.Diverging, m.InBatch); to >= 0 && to < r.log.end {\n"),
		in("fetch_follower.go", "\tr.assert(to >= r.highestHW, \"truncation below the high watermark\")\n", ""),
	}},

	// Snapshots.
	{Name: "transfer-outlives-epoch", What: "a snapshot transfer resumes with the next leader's snapshot of the same id", Edits: []planted.Edit{
		in("snapshot_follower.go", "if s.id == id && s.epoch == r.epoch {", "if s.id == id {\n\t\ts.epoch = r.epoch"),
		in("requests.go", "if r.receiving.id != NoSnapshot && r.receiving.epoch != r.epoch {", "if false {"),
		in("snapshot_follower.go", "\tr.assert(s.epoch == r.epoch, \"installed a snapshot from the leader of a different epoch\")\n", ""),
	}},
	{Name: "snapshot-is-progress", What: "a fetch that is redirected to a snapshot counts as progress", Edits: []planted.Edit{
		in("fetch_leader.go", "\tif r.log.belowLog(m.Offset, m.LastEpoch) {\n",
			"\tif i := voterIndex(r.voters, m.From); i >= 0 && r.log.belowLog(m.Offset, m.LastEpoch) {\n\t\tr.lead.voters[i].end = m.Offset\n\t\tr.advanceHighWatermark()\n\t}\n"+
				"\tif r.log.belowLog(m.Offset, m.LastEpoch) {\n"),
	}},
	{Name: "installed-unknown", What: "a replica that installs a snapshot does not advance its high watermark", Edits: []planted.Edit{
		in("snapshot_follower.go", "\tr.hw, r.highestHW = s.id.End, s.id.End\n", ""),
	}},

	// Reads.
	{Name: "read-unconfirmed", What: "a leader serves reads without confirming its leadership", Edits: []planted.Edit{
		in("reads.go", "case rs.active() && r.confirmations() >= majority(len(r.voters)):", "case rs.active():"),
	}},
	{Name: "read-old-hw", What: "a new leader serves reads at the high watermark that it had as a follower", Edits: []planted.Edit{
		in("roles.go", "= Leader, r.cfg.ID, NoKey\n\tr.hw = UnknownOffset", "= Leader, r.cfg.ID, NoKey"),
		in("reads.go", "\tr.assert(r.hw > r.lead.epochStart, \"started a read before a record of the epoch was committed\")\n", ""),
	}},
	{Name: "read-late-join", What: "a read joins a confirmation round that is already in progress", Edits: []planted.Edit{
		in("reads.go", "\tr.reads.waiting = append(r.reads.waiting, in.Client)\n",
			"\tif r.reads.active() {\n\t\tr.reads.pending[len(r.reads.pending)-1].clients++\n\t\tr.reads.serving = append(r.reads.serving, in.Client)\n\t\treturn\n\t}\n\tr.reads.waiting = append(r.reads.waiting, in.Client)\n"),
	}},
	{Name: "read-any-answer", What: "a response to an earlier request confirms a read", Edits: []planted.Edit{
		in("reads.go", "max(v.confirmed, p.read)", "r.reads.round"),
	}},

	// Connections.
	{Name: "late-response", What: "a response is matched to a later request", Edits: []planted.Edit{
		in("responses.go", "if p.correlation == in.Correlation ||", "if true ||"),
	}, Missed: "the simulator drops late responses itself, but a real node may have one in its queue"},
}
