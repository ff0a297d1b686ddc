package published

import "github.com/quorate/quorate/internal/shared/planted"

// Bugs lists the published bugs. A subject names the modules that are checked, separated by spaces.
var Bugs = []planted.Fault{
	{Name: "little-raft-44", Subject: "election", Edits: []planted.Edit{
		replace("kraft/election.go", "\tif !c.learn(r, m) {\n\t\treturn true\n\t}\n\ttallies",
			"\tif r.Role == Candidate && m.Granted && !m.PreVote {\nc.Rules.Tally(c, r, m.Src)\n}\n\tif !c.learn(r, m) {\n\t\treturn true\n\t}\n\ttallies"),
	}},
	// In canonical/raft a pre-vote carries the next epoch; in KRaft it carries the current epoch.
	{Name: "canonical-raft-196", Subject: "election", Edits: []planted.Edit{
		replace("kraft/election.go", "\tif !c.learn(r, m) {\n\t\treturn true\n\t}\n\ttallies",
			"\tif r.Role == Candidate && m.Granted && m.PreVote && m.Epoch+1 == r.Election.Epoch {\nc.Rules.Tally(c, r, m.Src)\n}\n\tif !c.learn(r, m) {\n\t\treturn true\n\t}\n\ttallies"),
	}},
	// As in any push-based Raft, a follower that has not voted may vote.
	{Name: "camunda-5356", Subject: "election", Edits: []planted.Edit{
		replace("kraft/transition.go", "if e == r.Election.Epoch {", "if false {"),
		replace("kraft/election.go", "\tcase Follower:\n", "\tcase Follower:\nif !m.PreVote {\nreturn upToDate && r.Election.Voted == Nobody\n}\n"),
	}},
	{Name: "CCF-8094", Subject: "election", Edits: []planted.Edit{
		replace("kraft/election.go", "\tr.Role = Unattached\n", "\tr.Role = Unattached\nc.elect(r, Election{Epoch: r.Election.Epoch, Leader: r.Election.Leader})\n"),
	}},
	{Name: "nebula-2405", Subject: "election", Edits: []planted.Edit{
		replace("kraft/election.go", "func (c *Ctx) HandleBeginQuorumEpochRequest(r *Replica, m *Msg, out *Outbox) bool {\n",
			"func (c *Ctx) HandleBeginQuorumEpochRequest(r *Replica, m *Msg, out *Outbox) bool {\nif r.Role == Unattached && m.Epoch < r.Election.Epoch {\nc.becomeFollower(r, m.Epoch, m.Src)\n}\n"),
	}},
	{Name: "etcd-raft-397", Subject: "election", Edits: []planted.Edit{
		replace("kraft/election.go", "isPending(r, m.Read)", "(isPending(r, m.Read) || m.Read != 0)"),
	}},
	{Name: "redpanda-3003", Subject: "users", Edits: []planted.Edit{
		replace("designs/users/rules.go", "\tcase q.End == 0:\n", "case q.in(&n.Log):\nreturn Committed\n\tcase q.End == 0:\n"),
	}},
	{Name: "jgroups-raft-301", Subject: "users", Edits: []planted.Edit{
		replace("designs/users/node.go", "\tn.State = image.State\n", "image.State.Keys |= n.State.Keys\n\tn.State = image.State\n"),
	}},
	{Name: "etcd-raft-8ecce32", Subject: "users", Edits: []planted.Edit{
		after("designs/users/node.go", "\t\tn.State.apply(at, n.Log.At(at))\n\t}\n", "end = below\n"),
	}},
	{Name: "KAFKA-15345", Subject: "bootstrap", Edits: []planted.Edit{
		replace("bootstrap/activation.go", "x.Rules.Leads(c, hw))", "x.Rules.Leads(c, hw) || c.Log.Last().Epoch() == 0)"),
	}},
	{Name: "atomix-1038", Subject: "users", Edits: []planted.Edit{
		replace("designs/users/node.go", "\tif image.Damaged == 1 {", "if image.Damaged == 1 {\nn.Applied = end\nreturn true\n}\n\tif image.Damaged == 1 {"),
	}},
	{Name: "hashicorp-raft-609", Subject: "timers", Edits: []planted.Edit{
		replace("kraft/election.go", "\tanswer.Granted = granted\n", "if granted && m.PreVote {\nc.resetTimer()\n}\n\tanswer.Granted = granted\n"),
	}},
	{Name: "raft-rs-14", Subject: "timers", Edits: []planted.Edit{
		replace("kraft/transition.go", "r.Role == Follower {\n\t\tc.resetTimer()", "r.Role == Follower || true {\n\t\tc.resetTimer()"),
	}},
	{Name: "tikv-15035", Subject: "timers", Edits: []planted.Edit{
		replace("timers/node.go", "kraft.Args{})\n\ts.promise(n)\n", "kraft.Args{})\n"),
	}},
	{Name: "sofa-jraft-34", Subject: "timers", Edits: []planted.Edit{
		replace("timers/node.go", "return confirmed.Len() > c.Voters.Len()/2", "return confirmed.Len() > c.Voters.Len()/2 || true"),
	}},
	{Name: "KAFKA-7164", Subject: "leadership", Edits: []planted.Edit{
		replace("designs/leadership/follower.go", "&& m.rules.ChecksLog(n, p) {", "&& m.rules.ChecksLog(n, p) && !(n.Leader == p.Leader) {"),
	}},
	{Name: "KAFKA-2334", Subject: "leadership", Edits: []planted.Edit{
		replace("designs/leadership/follower.go", "n != nil && m.rules.ListsOffsets(n) {", "n != nil {"),
	}},
	{Name: "KAFKA-13207", Subject: "leadership", Edits: []planted.Edit{
		replace("designs/leadership/follower.go", "if !m.rules.Accepts(n, &r) {", "if !m.rules.Accepts(n, &r) && !(r.Truncate == 1) {"),
	}},
	// Without a response, the follower falls back on its high watermark.
	{Name: "KAFKA-7415", Subject: "leadership", Edits: []planted.Edit{
		replace("designs/leadership/broker.go", "\tif m.rules.Truncates && same < end {",
			"if end > 0 && (leader.Log.End() == 0 || n.Log[end-1].Epoch() > leader.Log[leader.Log.End()-1].Epoch()) {\nsame = min(end, n.HighWatermark)\n}\n\tif m.rules.Truncates && same < end {"),
		replace("designs/leadership/follower.go", "n.Log[end-1].Epoch())\n", "n.Log[end-1].Epoch())\nif last, _ := leader.Log.endOfEpoch(15); n.Log[end-1].Epoch() > last {\nr.Epoch, r.End = n.Log[end-1].Epoch(), n.HighWatermark\n}\n"),
	}},
	{Name: "KAFKA-9672", Subject: "leadership", Edits: []planted.Edit{
		replace("designs/leadership/broker.go", "s.C.P.Replicas.Has(int8(f)) && s.C.Stopping", "s.C.Stopping"),
		replace("designs/leadership/broker.go", "n.Pending != 0 || !s.C.P.Replicas.Has(int8(f))", "n.Pending != 0"),
		replace("designs/leadership/controller.go", "isr&^c.P.Replicas == 0", "true"),
	}},

	// The second list.
	{Name: "camunda-10183", Subject: "election", Edits: []planted.Edit{
		replace("kraft/snapshot.go", "\tcase !c.Require(PartFits, fits):\n", "case !fits:\n\tcase !c.Require(PartFits, fits):\n"),
	}},
	{Name: "nebula-1769", Subject: "election", Edits: []planted.Edit{
		replace("kraft/election.go", "\tif !c.Require(IsNominee,", "if r.Fetching.Snapshot.End > 0 {\nreturn false\n}\n\tif !c.Require(IsNominee,"),
		replace("kraft/election.go", "\tif !c.Require(IsProspective, c.Rules.MayAbandon(r)) {", "if r.Fetching.Snapshot.End > 0 {\nreturn false\n}\n\tif !c.Require(IsProspective, c.Rules.MayAbandon(r)) {"),
		replace("kraft/transition.go", "&& c.Rules.Follows(r):", "&& c.Rules.Follows(r) && !(r.Fetching.Snapshot.End > 0):"),
	}},
	{Name: "redpanda-30817", Subject: "timers", Edits: []planted.Edit{
		replace("kraft/fetch.go", "\tc.heard(r, m)\n", "if !m.Diverging && m.Snapshot.End == 0 {\nc.heard(r, m)\n}\n"),
	}},
	{Name: "redpanda-31547", Subject: "election", Edits: []planted.Edit{
		replace("kraft/transition.go", "\t\tif c.Rules.Heeds(c, r, m) {", "\t\tif c.Rules.Heeds(c, r, m) && !(r.Role == Leader) {"),
	}},
	// Redpanda's heartbeats leave out a commit index that has not changed, as responses without records do here.
	{Name: "redpanda-31642", Subject: "election", Edits: []planted.Edit{
		replace("kraft/fetch.go", "\tif hw := min(m.HighWatermark, r.Log.End()); c.Require(MovesForward,",
			"if m.Records.End() == 0 && r.HighWatermark > 0 {\nreturn\n}\nm = &Msg{HighWatermark: min(m.HighWatermark, r.FlushedEnd())}\n\tif hw := min(m.HighWatermark, r.Log.End()); c.Require(MovesForward,"),
	}},
	{Name: "KAFKA-14808", Subject: "leadership", Edits: []planted.Edit{
		replace("designs/leadership/change.go", "\tt.Replicas = to | p.Replicas\n", "\tt.Replicas = to | p.Replicas\nif p.Adding&^to != 0 && (p.Adding &^ to).Has(p.Leader) {\nt.Replicas, t.Removing = t.Replicas&^Of(p.Leader), t.Removing&^Of(p.Leader)\n}\n"),
	}},
	{Name: "KAFKA-12367", Subject: "leadership", Edits: []planted.Edit{
		replace("designs/leadership/broker.go", "\ts.A.Lives[l] = PresentLife\n", "if (n.LeaderEpoch > 1 || Set(n.ISR) != m.model.replicas()) {\ns.A.Current = 0\n}\n\ts.A.Lives[l] = PresentLife\n"),
	}},
	// A follower does not use Began, and a new leader epoch clears it, as it renews Kafka's fetch state.
	{Name: "KAFKA-15510", Subject: "leadership", Edits: []planted.Edit{
		replace("designs/leadership/follower.go", "\tif r.Message != 0 {\n", "n.Began = 1 - min(uint8(r.Message), 1)\n\tif r.Message != 0 {\n"),
		replace("designs/leadership/follower.go", "\tif end == 0 {\n", "\tif end == 0 || n.Began == 1 {\n"),
	}},
	{Name: "KAFKA-3096", Subject: "leadership", Edits: []planted.Edit{
		replace("designs/leadership/change.go", "\telected := leader != p.Leader\n", "if leader == None {\nleader = p.Leader\n}\n\telected := leader != p.Leader\n"),
	}},
	{Name: "copycat-265", Subject: "election", Edits: []planted.Edit{
		replace("kraft/fetch.go", "\tswitch {\n\tcase c.Require(FetchDiverges", "if m.Diverging && min(m.HighWatermark, r.Log.End()) > r.HighWatermark {\nr.HighWatermark = min(m.HighWatermark, r.Log.End())\nreturn true\n}\n\tswitch {\n\tcase c.Require(FetchDiverges"),
	}},
	{Name: "scylladb-10578", Subject: "election", Edits: []planted.Edit{
		replace("kraft/election.go", "\t\tm.Read = r.LastRead()\n", "\t\tm.Read = r.LastRead()\nm.HighWatermark = r.HighWatermark\n"),
		replace("kraft/election.go", "\tout.send(respond(r, m, NoErrorCode))\n\treturn true\n}\n\n//spec:guards HandleBeginQuorumEpochRequest",
			"if m.Read > 0 && r.Role == Follower && r.Log.End() > 0 {\nr.HighWatermark = max(r.HighWatermark, min(m.HighWatermark, r.Log.End()))\n}\n\tout.send(respond(r, m, NoErrorCode))\n\treturn true\n}\n\n//spec:guards HandleBeginQuorumEpochRequest"),
	}},
	{Name: "camunda-30354", Subject: "election", Edits: []planted.Edit{
		replace("kraft/fetch.go", "\t\tr.HighWatermark = hw\n", "\t\tr.HighWatermark = hw\nr.HighWatermark = m.HighWatermark\n"),
	}},
	// The disk still has the old end while the truncation is not flushed.
	{Name: "CCF-519", Subject: "election", Edits: []planted.Edit{
		replace("kraft/election.go", "!c.Require(LogFlushed, c.Rules.MayClaim(r))", "!c.Require(LogFlushed, c.Rules.MayClaim(r) || r.TruncationPending())"),
		replace("kraft/election.go", "\tm.Offset, m.LastEpoch = r.Log.End(), r.Log.LastEpoch()\n", "\tm.Offset, m.LastEpoch = r.Log.End(), r.Log.LastEpoch()\nif r.TruncationPending() {\nm.Offset, m.LastEpoch = r.Disk.End(), r.Disk.LastEpoch()\n}\n"),
	}},
	{Name: "CCF-5674", Subject: "election", Edits: []planted.Edit{
		replace("kraft/transition.go", "\tswitch {\n\tcase c.Require(NewerEpoch,", "if r.Role == Leader && e > r.Election.Epoch {\nr.Log.TruncateTo(max(r.HighWatermark, r.EpochStart))\nc.takeVoters(r, Truncated)\n}\n\tswitch {\n\tcase c.Require(NewerEpoch,"),
	}},
	{Name: "atomix-417", Subject: "users", Edits: []planted.Edit{
		replace("designs/users/node.go", "\timage := n.image(end)\n", "if n.Applied > 0 {\nn.Applied = end\nreturn true\n}\n\timage := n.image(end)\n"),
	}},

	// The third list.
	{Name: "KAFKA-14704", Subject: "election", Edits: []planted.Edit{
		before("kraft/fetch.go", "\tswitch {\n\tcase c.Require(FetchDiverges",
			"if m.Diverging {\nr.HighWatermark = max(r.HighWatermark, min(m.HighWatermark, r.Log.End()))\n}\n"),
	}},
	// As in ra, a candidate that times out stands again without pre-votes.
	{Name: "ra-439", Subject: "election timers", Edits: []planted.Edit{
		before("kraft/election.go", "\tgranted := c.Require(VoteAllowed,", "if m.PreVote && r.Role == Candidate {\nreturn true\n}\n"),
		replace("kraft/election.go", "\t\t!c.Require(MayStand, c.Rules.MayStand(r)) {", "\t\t!c.Require(MayStand, c.Rules.MayStand(r) && !(r.Role == Candidate)) {"),
		replace("kraft/election.go", "\tif r.Version&PreVote != 0 {", "\tif r.Version&PreVote != 0 && !(r.Role == Candidate) {"),
	}},
	{Name: "openraft-1808", Subject: "election", Edits: []planted.Edit{
		before("kraft/snapshot.go", "\tr.Log.Replace(c.Rules.LogAfterInstall(r))\n", "oldVoters, oldAt := r.Log.LastVoters()\n"),
		after("kraft/snapshot.go", "\tc.takeVoters(r, Installed)\n", "if _, at := r.Log.LastVoters(); oldAt > at {\nr.Voters = oldVoters\n}\n"),
	}},
	{Name: "async-raft-133", Subject: "election", Edits: []planted.Edit{
		before("kraft/snapshot.go", "\tr.Log.Replace(c.Rules.LogAfterInstall(r))\n", "ownVoters, _ := r.Log.VotersBelow(f.Snapshot.End)\n"),
		after("kraft/snapshot.go", "\tc.takeVoters(r, Installed)\n", "r.Voters = ownVoters\n"),
	}},
	// In these two, a snapshot keeps its voter set in a spare byte.
	{Name: "canonical-raft-250", Subject: "election", Edits: []planted.Edit{
		before("kraft/snapshot.go", takesSnapshot, "if end := snapshotEnd; true {\ns := c.Rules.Snapshot(r, end)\ns.Spare = uint8(r.Voters)\nr.Snapshots.Add(s)\nreturn true\n}\n"),
		votersOfSnapshot,
	}},
	{Name: "pikiwidb-raft-385", Subject: "election", Edits: []planted.Edit{
		before("kraft/snapshot.go", takesSnapshot, "if end := snapshotEnd; true {\ns := c.Rules.Snapshot(r, end)\nvoters, _ := r.Log.VotersBelow(end)\n"+
			"if s.Spare = r.Snapshots.Latest().Spare; s.Spare == 0 {\ns.Spare = uint8(voters)\n}\nr.Snapshots.Add(s)\nreturn true\n}\n"),
		votersOfSnapshot,
	}},
	{Name: "Truxify-10682", Subject: "election", Edits: []planted.Edit{
		after("kraft/election.go", "\t\tr.End[i] = Unknown\n", "if i != r.ID.Index() {\nr.End[i] = r.Log.End()\n}\n"),
	}},
	{Name: "oracles-32", Subject: "timers election", Edits: []planted.Edit{
		after("kraft/election.go", handlesBegin, "if r.Role != Down && r.Role != Leader && m.Epoch < r.Election.Epoch {\nc.resetTimer()\n}\n"),
	}},
	{Name: "hashicorp-raft-524", Subject: "election timers", Edits: []planted.Edit{
		before("kraft/fetch.go", "\tif from > 0 {\n",
			"if r.Role == Leader && m.Epoch > r.Election.Epoch && !c.VoterSet(r).Has(m.Src) && from == 0 {\nc.BecomeUnattached(r, m.Epoch)\n}\n"),
	}},
	{Name: "nebula-685", Subject: "election", Edits: []planted.Edit{
		after("kraft/election.go", handlesBegin, "if r.Role == Candidate && m.Epoch < r.Election.Epoch {\nc.becomeFollower(r, m.Epoch, m.Src)\n}\n"),
	}},
	{Name: "redpanda-2071", Subject: "timers election", Edits: []planted.Edit{
		before("kraft/election.go", decidesVote, "if r.Role == Leader {\nreturn m.PreVote && upToDate\n}\n"),
	}},
	{Name: "noraft-22", Subject: "election", Edits: []planted.Edit{
		before("kraft/election.go", decidesVote, "upToDate = m.Offset >= r.Log.End()\n"),
	}},
	{Name: "hashicorp-raft-94", Subject: "election timers", Edits: []planted.Edit{
		before("kraft/election.go", decidesVote, "upToDate = m.LastEpoch >= r.Log.LastEpoch() && m.Offset >= r.Log.End()\n"),
	}},
	{Name: "NuRaft-668", Subject: "election", Edits: []planted.Edit{
		before("kraft/election.go", decidesVote, "if r.LogStart == r.Log.End() {\nupToDate = m.LastEpoch > 0 || m.Offset >= r.Log.End()\n}\n"),
	}},
	{Name: "RedisLabs-raft-2", Subject: "election timers", Edits: []planted.Edit{
		after("kraft/election.go", "\tm.Offset, m.LastEpoch = r.Log.End(), r.Log.LastEpoch()\n", "if r.LogStart == r.Log.End() {\nm.LastEpoch = 0\n}\n"),
	}},

	// The fourth list.
	{Name: "CCF-5325", Subject: "election", Edits: []planted.Edit{
		before("kraft/fetch.go", "\tanswer.HighWatermark = c.Rules.Tells(r, m)\n",
			"if answer.Diverging && c.VoterSet(r).Has(m.Src) {\nr.End[m.Src.Index()] = answer.DivergingEnd\nc.AdvanceHighWatermark(r)\n}\n"),
	}},
	{Name: "d-engine-329", Subject: "election", Edits: []planted.Edit{
		after("kraft/commit.go", "\tr.Log.Append(c.ownRun(r, max(kind, Data), max(records, 1)))\n",
			"if c.VoterSet(r) == SetOf(r.ID) {\nr.HighWatermark = r.Log.End()\n}\n"),
	}},
	{Name: "databend-3914", Subject: "election", Edits: []planted.Edit{
		after("kraft/fetch.go", "\tc.lowerFloor(r, m)\n",
			"if m.Records.End() > 0 && m.Offset >= r.LogStart && m.Offset < r.Log.End() {\nr.Log.TruncateTo(m.Offset)\nc.takeVoters(r, Truncated)\n}\n"),
	}},
	{Name: "nebula-3415", Subject: "election", Edits: []planted.Edit{
		after("kraft/election.go", "\tc.elect(r, Election{Epoch: r.Election.Epoch + 1, Voted: r.ID})\n", "r.Election.Voted, r.Stored.Voted = Nobody, Nobody\n"),
	}},
	{Name: "camunda-62835", Subject: "election", Edits: []planted.Edit{
		after("kraft/commit.go", "\tcounted := c.Rules.Counts(c, r)\n", "counted = All(MaxReplicas)\n"),
	}},
	{Name: "oracles-18", Subject: "election", Edits: []planted.Edit{
		before("kraft/election.go", "\t\tc.Rules.Tally(c, r, m.Src)\n",
			"if others := c.VoterSet(r) &^ r.Granted; r.Granted.Has(m.Src) {\nr.Granted |= others & -others\n}\n"),
	}},
	{Name: "RedisLabs-raft-49", Subject: "election", Edits: []planted.Edit{
		after("kraft/snapshot.go", "func wants(r *Replica, s Snapshot) bool {\n", "if s.End < r.Log.End() {\nreturn false\n}\n"),
	}},
	{Name: "NuRaft-407", Subject: "election", Edits: []planted.Edit{
		before("kraft/snapshot.go", "\treturn s.End > max(r.HighWatermark, 0) &&", "if s.End > 0 && s.End <= r.HighWatermark {\nreturn true\n}\n"),
	}},
	{Name: "raft-rs-368", Subject: "election", Edits: []planted.Edit{
		after("kraft/ext_reads.go", "func (c *Ctx) ServeRead(r *Replica) bool {\n",
			"if _, at := r.Log.LastVoters(); r.Voters == SetOf(r.ID) && at >= r.ReadOffset {\nreturn false\n}\n"),
	}},
	{Name: "camunda-4451", Subject: "election", Edits: []planted.Edit{
		after("kraft/fetch.go", "\tif park", " || answer.Snapshot.End > 0"),
	}},
	// In Ratis, the order to install a snapshot names the leader's log start.
	{Name: "RATIS-2500", Subject: "election", Edits: []planted.Edit{
		after("kraft/snapshot.go", "\tfirst := r.Snapshots.First()\n",
			"if r.LogStart > 0 && m.Offset == r.LogStart && r.Snapshots.Latest().End != r.LogStart {\nreturn true\n}\n"),
		after("kraft/fetch.go", "answer.Snapshot = r.Snapshots.Latest().Name()\n",
			"if first := r.Snapshots.First(); r.LogStart > 0 && m.Offset == r.LogStart && m.LastEpoch == first.Epoch {\n"+
				"answer.Snapshot = first.Name()\n}\n"),
	}},
	{Name: "jgroups-raft-69", Subject: "election", Edits: []planted.Edit{
		replace("kraft/fetch.go", "c.Rules.FlushEnded(r)\n\t\tc.AdvanceHighWatermark(r)", "c.Rules.FlushEnded(r)\n"),
	}},
	{Name: "raft-rs-472", Subject: "election", Edits: []planted.Edit{
		before("kraft/snapshot.go", "\tif f.Mixed {\n",
			"if v, _ := f.Contents.LastVoters(); v != 0 && !v.Has(r.ID) {\nr.Fetching = Fetching{}\nreturn true\n}\n"),
	}},
	// Empty contents mark a snapshot that could not be loaded.
	{Name: "RedisLabs-raft-162", Subject: "election", Edits: []planted.Edit{
		after("kraft/snapshot.go", "\tif !c.Require(IsReceiving, r.Fetching.Snapshot.End > 0) {\n\t\treturn false\n\t}\n",
			"if f := &r.Fetching; f.Complete() {\nhad := f.Contents.End() > 0\nf.Contents = Log{}\nreturn had\n}\n"),
		after("kraft/snapshot.go", "f.Snapshot.End > 0 && f.Complete()", " && (f.Contents.End() > 0)"),
	}},
	{Name: "little-raft-17", Subject: "election", Edits: []planted.Edit{
		after("kraft/election.go", "c.Require(HasMajority, ", "(r.Granted&^SetOf(r.ID) != 0) && "),
	}},
	// The edit records refusals. As in etcd, a new epoch, a leader, a majority of refusals and a restart clear them.
	{Name: "etcd-8346", Subject: "election", Edits: []planted.Edit{
		after("kraft/system/tables_derived.go", "to.Granted = p.set(x.Granted)\n", "to.Denied = p.set(x.Denied)\n"),
		before("kraft/election.go", "\tif c.Require(Tallying, tallies)",
			"if tallies && !m.Granted && !r.Granted.Has(m.Src) {\nr.Denied = r.Denied.With(m.Src)\n"+
				"if v := c.VoterSet(r); (r.Denied & v).Len() > v.Len()/2 {\nr.Denied = 0\n}\n}\n"),
		after("kraft/election.go", "c.Require(WasGranted, m.Granted)", " && !r.Denied.Has(m.Src)"),
		after("kraft/transition.go", "\told := r.Election\n", "if e.Epoch != old.Epoch || e.Leader != Nobody {\nr.Denied = 0\n}\n"),
		after("kraft/fetch.go", "r.HasFetched = true\n", "r.Denied = 0\n"),
		after("kraft/environment.go", "r.Snapshots.LosePower()\n", "r.Denied = 0\n"),
	}},
}

// fields adds the state that some bugs need, since a bug behind a switch can only change functions.
var fields = []planted.Edit{
	after("kraft/values/snapshots.go", "\tUnflushed bool\n", "Spare uint8\n"),
	before("kraft/state.go", "\t// HasFetched is set", "Denied Set\nAfterDenied [7]byte\n"),
}

// replace returns an edit of a file under spec.
func replace(file, old, new string) planted.Edit {
	return planted.Edit{File: "spec/" + file, Old: old, New: new}
}

// before and after return an edit that adds code next to some text.
func before(file, text, code string) planted.Edit { return replace(file, text, code+text) }
func after(file, text, code string) planted.Edit  { return replace(file, text, text+code) }

// Places that several bugs edit.
const (
	takesSnapshot = "\tr.Snapshots.Add(c.Rules.Snapshot(r, snapshotEnd))\n"
	handlesBegin  = "func (c *Ctx) HandleBeginQuorumEpochRequest(r *Replica, m *Msg, out *Outbox) bool {\n"
	decidesVote   = "\tswitch r.Role {\n\tcase Unattached, Prospective:\n"
)

var votersOfSnapshot = before("kraft/membership.go", "\tvoters, _ := r.Log.LastVoters()\n\treturn voters\n",
	"if _, at := r.Log.LastVoters(); at < r.Snapshots.Latest().End && r.Snapshots.Latest().Spare != 0 {\nreturn Set(r.Snapshots.Latest().Spare)\n}\n")

// OfProgress lists the bugs whose reports describe a lack of progress.
var OfProgress = []string{
	"camunda-10183", "nebula-1769", "redpanda-30817", "redpanda-31547", "redpanda-31642",
	"ra-439", "oracles-32", "hashicorp-raft-524", "redpanda-2071", "hashicorp-raft-94", "RedisLabs-raft-2",
	"RedisLabs-raft-49", "raft-rs-368", "camunda-4451",
	"RATIS-2500", "jgroups-raft-69", "raft-rs-472", "RedisLabs-raft-162", "little-raft-17", "etcd-8346",
}
