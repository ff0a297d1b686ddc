package published

// Bug is a published bug, expressed as edits of the source. Module names the modules that are checked, separated by
// spaces. A bug without edits cannot be expressed in the specification.
type Bug struct {
	ID, Module string
	edits      []edit
}

// edit replaces text that occurs once in a file under spec. In the new text, BUG is true in the
// runs of that bug only.
type edit struct{ file, old, new string }

// Bugs lists the published bugs.
var Bugs = []Bug{
	{"little-raft-44", "election", []edit{
		{"kraft/election.go", "\tif !c.learn(r, m) {\n\t\treturn true\n\t}\n\ttallies",
			"\tif BUG && r.Role == Candidate && m.Granted && !m.PreVote {\nc.Rules.Tally(c, r, m.Src)\n}\n\tif !c.learn(r, m) {\n\t\treturn true\n\t}\n\ttallies"},
	}},
	// In canonical/raft a pre-vote carries the next epoch; in KRaft it carries the current epoch.
	{"canonical-raft-196", "election", []edit{
		{"kraft/election.go", "\tif !c.learn(r, m) {\n\t\treturn true\n\t}\n\ttallies",
			"\tif BUG && r.Role == Candidate && m.Granted && m.PreVote && m.Epoch+1 == r.Election.Epoch {\nc.Rules.Tally(c, r, m.Src)\n}\n\tif !c.learn(r, m) {\n\t\treturn true\n\t}\n\ttallies"},
	}},
	// As in any push-based Raft, a follower that has not voted may vote.
	{"camunda-5356", "election", []edit{
		{"kraft/transition.go", "if e == r.Election.Epoch {", "if e == r.Election.Epoch && !BUG {"},
		{"kraft/rules.go", "\tcase Follower:\n", "\tcase Follower:\nif BUG && !m.PreVote {\nreturn upToDate && r.Election.Voted == Nobody\n}\n"},
	}},
	{"CCF-8094", "election", []edit{
		{"kraft/election.go", "\tr.Role = Unattached\n", "\tr.Role = Unattached\nif BUG {\nc.elect(r, Election{Epoch: r.Election.Epoch, Leader: r.Election.Leader})\n}\n"},
	}},
	{"nebula-2405", "election", []edit{
		{"kraft/election.go", "func (c *Ctx) HandleBeginQuorumEpochRequest(r *Replica, m *Msg, _ Args, out *Outbox) bool {\n",
			"func (c *Ctx) HandleBeginQuorumEpochRequest(r *Replica, m *Msg, _ Args, out *Outbox) bool {\nif BUG && r.Role == Unattached && m.Epoch < r.Election.Epoch {\nc.becomeFollower(r, m.Epoch, m.Src)\n}\n"},
	}},
	{"etcd-raft-397", "election", []edit{
		{"kraft/election.go", "isPending(r, m.Read)", "(isPending(r, m.Read) || BUG && m.Read != 0)"},
	}},
	{"redpanda-3003", "users", []edit{
		{"users/rules.go", "\tcase q.End == 0:\n", "case BUG && q.in(&n.Log):\nreturn Committed\n\tcase q.End == 0:\n"},
	}},
	{"jgroups-raft-301", "users", []edit{
		{"users/node.go", "\tn.State = image.State\n", "if BUG {\nimage.State.Keys |= n.State.Keys\n}\n\tn.State = image.State\n"},
	}},
	{"etcd-raft-8ecce32", "users", []edit{
		after("users/node.go", "\t\tn.State.apply(at, n.Log.At(at))\n\t}\n", "if BUG {\nend = below\n}\n"),
	}},
	{"KAFKA-15345", "bootstrap", []edit{
		{"bootstrap/activation.go", "x.Rules.Leads(c, hw))", "x.Rules.Leads(c, hw) || BUG && c.lastEpoch() == 0)"},
	}},
	{"atomix-1038", "users", []edit{
		{"users/node.go", "\tif image.Damaged == 1 {", "if BUG && image.Damaged == 1 {\nn.Applied = end\nreturn true\n}\n\tif image.Damaged == 1 {"},
	}},
	{"hashicorp-raft-609", "timers", []edit{
		{"kraft/election.go", "\tanswer.Granted = granted\n", "if BUG && granted && m.PreVote {\nc.resetTimer()\n}\n\tanswer.Granted = granted\n"},
	}},
	{"raft-rs-14", "timers", []edit{
		{"kraft/transition.go", "r.Role == Follower {\n\t\tc.resetTimer()", "r.Role == Follower || BUG {\n\t\tc.resetTimer()"},
	}},
	{"tikv-15035", "timers", []edit{
		{"timers/node.go", "kraft.Args{})\n\ts.promise(n)\n", "kraft.Args{})\nif !BUG {\ns.promise(n)\n}\n"},
	}},
	{"sofa-jraft-34", "timers", []edit{
		{"timers/node.go", "return confirmed.Len() > c.Voters.Len()/2", "return confirmed.Len() > c.Voters.Len()/2 || BUG"},
	}},
	{"KAFKA-7164", "leadership", []edit{
		{"leadership/follower.go", "&& m.rules.ChecksLog(n, p) {", "&& m.rules.ChecksLog(n, p) && !(BUG && n.Leader == p.Leader) {"},
	}},
	{"KAFKA-2334", "leadership", []edit{
		{"leadership/follower.go", "n != nil && m.rules.ListsOffsets(n) {", "n != nil && (m.rules.ListsOffsets(n) || BUG) {"},
	}},
	{"KAFKA-13207", "leadership", []edit{
		{"leadership/follower.go", "if !m.rules.Accepts(n, &r) {", "if !m.rules.Accepts(n, &r) && !(BUG && r.Truncate == 1) {"},
	}},
	// Without a response, the follower falls back on its high watermark.
	{"KAFKA-7415", "leadership", []edit{
		{"leadership/broker.go", "\tif m.rules.Truncates && same < end {",
			"if BUG && end > 0 && (leader.Log.End() == 0 || n.Log[end-1].Epoch() > leader.Log[leader.Log.End()-1].Epoch()) {\nsame = min(end, n.HighWatermark)\n}\n\tif m.rules.Truncates && same < end {"},
		{"leadership/follower.go", "n.Log[end-1].Epoch())\n", "n.Log[end-1].Epoch())\nif last, _ := leader.Log.endOfEpoch(15); BUG && n.Log[end-1].Epoch() > last {\nr.Epoch, r.End = n.Log[end-1].Epoch(), n.HighWatermark\n}\n"},
	}},
	{"KAFKA-9672", "leadership", []edit{
		{"leadership/broker.go", "s.C.P.Replicas.Has(int8(f)) && s.C.Stopping", "(s.C.P.Replicas.Has(int8(f)) || BUG) && s.C.Stopping"},
		{"leadership/broker.go", "n.Pending != 0 || !s.C.P.Replicas.Has(int8(f))", "n.Pending != 0 || !s.C.P.Replicas.Has(int8(f)) && !BUG"},
		{"leadership/controller.go", "isr&^c.P.Replicas == 0", "(isr&^c.P.Replicas == 0 || BUG)"},
	}},

	// The second list.
	{"camunda-10183", "election", []edit{
		{"kraft/snapshot.go", "\tcase !c.Require(PartFits, fits):\n", "case BUG && !fits:\n\tcase !c.Require(PartFits, fits):\n"},
	}},
	{"nebula-1769", "election", []edit{
		{"kraft/election.go", "\tif !c.Require(IsNominee,", "if BUG && r.Fetching.Snapshot.End > 0 {\nreturn false\n}\n\tif !c.Require(IsNominee,"},
		{"kraft/election.go", "\tif !c.Require(IsProspective, c.Rules.MayAbandon(r)) {", "if BUG && r.Fetching.Snapshot.End > 0 {\nreturn false\n}\n\tif !c.Require(IsProspective, c.Rules.MayAbandon(r)) {"},
		{"kraft/transition.go", "&& c.Rules.Follows(r):", "&& c.Rules.Follows(r) && !(BUG && r.Fetching.Snapshot.End > 0):"},
	}},
	{"redpanda-30817", "timers", []edit{
		{"kraft/fetch.go", "\tc.heard(r, m)\n", "if !BUG || !m.Diverging && m.Snapshot.End == 0 {\nc.heard(r, m)\n}\n"},
	}},
	{"redpanda-31547", "election", []edit{
		{"kraft/transition.go", "\t\tif c.Rules.Heeds(c, r, m) {", "\t\tif c.Rules.Heeds(c, r, m) && !(BUG && r.Role == Leader) {"},
	}},
	// Redpanda's heartbeats leave out a commit index that has not changed, as responses without records do here.
	{"redpanda-31642", "election", []edit{
		{"kraft/fetch.go", "\tif hw := min(m.HighWatermark, r.Log.End()); c.Require(MovesForward,",
			"if BUG {\nif m.Records.End() == 0 && r.HighWatermark > 0 {\nreturn\n}\nm = &Msg{HighWatermark: min(m.HighWatermark, r.FlushedEnd())}\n}\n\tif hw := min(m.HighWatermark, r.Log.End()); c.Require(MovesForward,"},
	}},
	{"KAFKA-14808", "leadership", []edit{
		{"leadership/change.go", "\tt.Replicas = to | p.Replicas\n", "\tt.Replicas = to | p.Replicas\nif BUG && p.Adding&^to != 0 && (p.Adding &^ to).Has(p.Leader) {\nt.Replicas, t.Removing = t.Replicas&^Of(p.Leader), t.Removing&^Of(p.Leader)\n}\n"},
	}},
	{"KAFKA-12367", "leadership", []edit{
		{"leadership/broker.go", "\ts.A.Lives[l] = PresentLife\n", "if BUG && (n.LeaderEpoch > 1 || Set(n.ISR) != m.model.replicas()) {\ns.A.Current = 0\n}\n\ts.A.Lives[l] = PresentLife\n"},
	}},
	// A follower does not use Began, and a new leader epoch clears it, as it renews Kafka's fetch state.
	{"KAFKA-15510", "leadership", []edit{
		{"leadership/follower.go", "\tif r.Message != 0 {\n", "if BUG {\nn.Began = 1 - min(uint8(r.Message), 1)\n}\n\tif r.Message != 0 {\n"},
		{"leadership/follower.go", "\tif end == 0 {\n", "\tif end == 0 || BUG && n.Began == 1 {\n"},
	}},
	{"KAFKA-3096", "leadership", []edit{
		{"leadership/change.go", "\telected := leader != p.Leader\n", "if BUG && leader == None {\nleader = p.Leader\n}\n\telected := leader != p.Leader\n"},
	}},
	{"copycat-265", "election", []edit{
		{"kraft/fetch.go", "\tswitch {\n\tcase c.Require(FetchDiverges", "if BUG && m.Diverging && min(m.HighWatermark, r.Log.End()) > r.HighWatermark {\nr.HighWatermark = min(m.HighWatermark, r.Log.End())\nreturn true\n}\n\tswitch {\n\tcase c.Require(FetchDiverges"},
	}},
	{"scylladb-10578", "election", []edit{
		{"kraft/election.go", "\t\tm.Read = r.LastRead()\n", "\t\tm.Read = r.LastRead()\nif BUG {\nm.HighWatermark = r.HighWatermark\n}\n"},
		{"kraft/election.go", "\tout.send(respond(r, m, NoErrorCode))\n\treturn true\n}\n\n// HandleBeginQuorumEpochResponse",
			"if BUG && m.Read > 0 && r.Role == Follower && r.Log.End() > 0 {\nr.HighWatermark = max(r.HighWatermark, min(m.HighWatermark, r.Log.End()))\n}\n\tout.send(respond(r, m, NoErrorCode))\n\treturn true\n}\n\n// HandleBeginQuorumEpochResponse"},
	}},
	{"camunda-30354", "election", []edit{
		{"kraft/fetch.go", "\t\tr.HighWatermark = hw\n", "\t\tr.HighWatermark = hw\nif BUG {\nr.HighWatermark = m.HighWatermark\n}\n"},
	}},
	// The disk still has the old end while the truncation is not flushed.
	{"CCF-519", "election", []edit{
		{"kraft/election.go", "!c.Require(LogFlushed, c.Rules.MayClaim(r))", "!c.Require(LogFlushed, c.Rules.MayClaim(r) || BUG && r.TruncationPending())"},
		{"kraft/election.go", "\tm.Offset, m.LastEpoch = r.Log.End(), r.Log.LastEpoch()\n", "\tm.Offset, m.LastEpoch = r.Log.End(), r.Log.LastEpoch()\nif BUG && r.TruncationPending() {\nm.Offset, m.LastEpoch = r.Disk.End(), r.Disk.LastEpoch()\n}\n"},
	}},
	{"CCF-5674", "election", []edit{
		{"kraft/transition.go", "\tswitch {\n\tcase c.Require(NewerEpoch,", "if BUG && r.Role == Leader && e > r.Election.Epoch {\nr.Log.TruncateTo(max(r.HighWatermark, r.EpochStart))\nc.takeVoters(r, Truncated)\n}\n\tswitch {\n\tcase c.Require(NewerEpoch,"},
	}},
	{"atomix-417", "users", []edit{
		{"users/node.go", "\timage := n.image(end)\n", "if BUG && n.Applied > 0 {\nn.Applied = end\nreturn true\n}\n\timage := n.image(end)\n"},
	}},

	// The third list.
	{"KAFKA-14704", "election", []edit{
		before("kraft/fetch.go", "\tswitch {\n\tcase c.Require(FetchDiverges",
			"if BUG && m.Diverging {\nr.HighWatermark = max(r.HighWatermark, min(m.HighWatermark, r.Log.End()))\n}\n"),
	}},
	// As in ra, a candidate that times out stands again without pre-votes.
	{"ra-439", "election timers", []edit{
		before("kraft/election.go", "\tgranted := c.Require(VoteAllowed,", "if BUG && m.PreVote && r.Role == Candidate {\nreturn true\n}\n"),
		{"kraft/election.go", "\t\t!c.Require(MayStand, c.Rules.MayStand(r)) {", "\t\t!c.Require(MayStand, c.Rules.MayStand(r) && !(BUG && r.Role == Candidate)) {"},
		{"kraft/election.go", "\tif r.Version&PreVote != 0 {", "\tif r.Version&PreVote != 0 && !(BUG && r.Role == Candidate) {"},
	}},
	{"openraft-1808", "election", []edit{
		before("kraft/snapshot.go", "\tr.Log = c.Rules.LogAfterInstall(r)\n", "oldVoters, oldAt := r.Log.lastVoters()\n"),
		after("kraft/snapshot.go", "\tc.takeVoters(r, Installed)\n", "if _, at := r.Log.lastVoters(); BUG && oldAt > at {\nr.Voters = oldVoters\n}\n"),
	}},
	{"async-raft-133", "election", []edit{
		before("kraft/snapshot.go", "\tr.Log = c.Rules.LogAfterInstall(r)\n", "ownVoters, _ := r.Log.VotersBelow(f.Snapshot.End)\n"),
		after("kraft/snapshot.go", "\tc.takeVoters(r, Installed)\n", "if BUG {\nr.Voters = ownVoters\n}\n"),
	}},
	// In these two, a snapshot keeps its voter set in a spare byte.
	{"canonical-raft-250", "election", []edit{
		after("kraft/data_snapshots.go", "\tUnflushed bool\n", "spare uint8\n"),
		before("kraft/snapshot.go", takesSnapshot, "if end := a.SnapshotEnd; BUG {\ns := c.Rules.Snapshot(r, end)\ns.spare = uint8(r.Voters)\nr.Snapshots.add(s)\nreturn true\n}\n"),
		votersOfSnapshot,
	}},
	{"pikiwidb-raft-385", "election", []edit{
		before("kraft/snapshot.go", takesSnapshot, "if end := a.SnapshotEnd; BUG {\ns := c.Rules.Snapshot(r, end)\nvoters, _ := r.Log.VotersBelow(end)\n"+
			"if s.spare = r.Snapshots.Latest().spare; s.spare == 0 {\ns.spare = uint8(voters)\n}\nr.Snapshots.add(s)\nreturn true\n}\n"),
		votersOfSnapshot,
	}},
	{"Truxify-10682", "election", []edit{
		after("kraft/election.go", "\t\tr.End[i] = Unknown\n", "if BUG && i != r.ID.Index() {\nr.End[i] = r.Log.End()\n}\n"),
	}},
	{"oracles-32", "timers election", []edit{
		after("kraft/election.go", handlesBegin, "if BUG && r.Role != Down && r.Role != Leader && m.Epoch < r.Election.Epoch {\nc.resetTimer()\n}\n"),
	}},
	{"hashicorp-raft-524", "election timers", []edit{
		before("kraft/fetch.go", "\tif a.From > 0 {\n",
			"if BUG && r.Role == Leader && m.Epoch > r.Election.Epoch && !c.VoterSet(r).Has(m.Src) && a.Count == 0 && a.From == 0 {\nc.becomeUnattached(r, m.Epoch)\n}\n"),
	}},
	{"nebula-685", "election", []edit{
		after("kraft/election.go", handlesBegin, "if BUG && r.Role == Candidate && m.Epoch < r.Election.Epoch {\nc.becomeFollower(r, m.Epoch, m.Src)\n}\n"),
	}},
	{"redpanda-2071", "timers election", []edit{
		before("kraft/rules.go", decidesVote, "if BUG && r.Role == Leader {\nreturn m.PreVote && upToDate\n}\n"),
	}},
	{"noraft-22", "election", []edit{
		before("kraft/rules.go", decidesVote, "if BUG {\nupToDate = m.Offset >= r.Log.End()\n}\n"),
	}},
	{"hashicorp-raft-94", "election timers", []edit{
		before("kraft/rules.go", decidesVote, "if BUG {\nupToDate = m.LastEpoch >= r.Log.LastEpoch() && m.Offset >= r.Log.End()\n}\n"),
	}},
	{"NuRaft-668", "election", []edit{
		before("kraft/rules.go", decidesVote, "if BUG && r.LogStart == r.Log.End() {\nupToDate = m.LastEpoch > 0 || m.Offset >= r.Log.End()\n}\n"),
	}},
	{"RedisLabs-raft-2", "election timers", []edit{
		after("kraft/election.go", "\tm.Offset, m.LastEpoch = r.Log.End(), r.Log.LastEpoch()\n", "if BUG && r.LogStart == r.Log.End() {\nm.LastEpoch = 0\n}\n"),
	}},

	// The fourth list.
	{"CCF-5325", "election", []edit{
		before("kraft/fetch.go", "\tanswer.HighWatermark = c.Rules.Tells(r, m)\n",
			"if BUG && answer.Diverging && c.VoterSet(r).Has(m.Src) {\nr.End[m.Src.Index()] = answer.DivergingEnd\nc.AdvanceHighWatermark(r)\n}\n"),
	}},
	{"d-engine-329", "election", []edit{
		after("kraft/commit.go", "\tr.Log.Append(ownRun(r, max(a.Kind, Data), max(a.Records, 1)))\n",
			"if BUG && c.VoterSet(r) == SetOf(r.ID) {\nr.HighWatermark = r.Log.End()\n}\n"),
	}},
	{"databend-3914", "election", []edit{
		after("kraft/fetch.go", "\tc.lowerFloor(r, m)\n",
			"if BUG && m.Records.End() > 0 && m.Offset >= r.LogStart && m.Offset < r.Log.End() {\nr.Log.TruncateTo(m.Offset)\nc.takeVoters(r, Truncated)\n}\n"),
	}},
	{"nebula-3415", "election", []edit{
		after("kraft/election.go", "\tc.elect(r, Election{Epoch: r.Election.Epoch + 1, Voted: r.ID})\n", "if BUG {\nr.Election.Voted, r.Stored.Voted = Nobody, Nobody\n}\n"),
	}},
	{"camunda-62835", "election", []edit{
		after("kraft/commit.go", "\tcounted := c.Rules.Counts(c, r)\n", "if BUG {\ncounted = All(MaxReplicas)\n}\n"),
	}},
	{"oracles-18", "election", []edit{
		before("kraft/election.go", "\t\tc.Rules.Tally(c, r, m.Src)\n",
			"if others := c.VoterSet(r) &^ r.Granted; BUG && r.Granted.Has(m.Src) {\nr.Granted |= others & -others\n}\n"),
	}},
	{"RedisLabs-raft-49", "election", []edit{
		after("kraft/snapshot.go", "func wants(r *Replica, s Snapshot) bool {\n", "if BUG && s.End < r.Log.End() {\nreturn false\n}\n"),
	}},
	{"NuRaft-407", "election", []edit{
		before("kraft/snapshot.go", "\treturn s.End > max(r.HighWatermark, 0) &&", "if BUG && s.End > 0 && s.End <= r.HighWatermark {\nreturn true\n}\n"),
	}},
	{"raft-rs-368", "election", []edit{
		after("kraft/ext_reads.go", "func (c *Ctx) ServeRead(r *Replica, _ Args, _ *Outbox) bool {\n",
			"if _, at := r.Log.lastVoters(); BUG && r.Voters == SetOf(r.ID) && at >= r.ReadOffset {\nreturn false\n}\n"),
	}},
	{"camunda-4451", "election", []edit{
		after("kraft/fetch.go", "\tif a.Park", " || BUG && answer.Snapshot.End > 0"),
	}},
	// In Ratis, the order to install a snapshot names the leader's log start.
	{"RATIS-2500", "election", []edit{
		after("kraft/snapshot.go", "\tfirst := r.Snapshots.First()\n",
			"if BUG && r.LogStart > 0 && m.Offset == r.LogStart && r.Snapshots.Latest().End != r.LogStart {\nreturn true\n}\n"),
		after("kraft/fetch.go", "answer.Snapshot = r.Snapshots.Latest().name()\n",
			"if first := r.Snapshots.First(); BUG && r.LogStart > 0 && m.Offset == r.LogStart && m.LastEpoch == first.Epoch {\n"+
				"answer.Snapshot = first.name()\n}\n"),
	}},
	{"jgroups-raft-69", "election", []edit{
		{"kraft/fetch.go", "c.Rules.FlushEnded(r)\n\t\tc.AdvanceHighWatermark(r)", "c.Rules.FlushEnded(r)\nif !BUG {\nc.AdvanceHighWatermark(r)\n}"},
	}},
	{"raft-rs-472", "election", []edit{
		before("kraft/snapshot.go", "\tif f.Mixed {\n",
			"if v, _ := f.Contents.lastVoters(); BUG && v != 0 && !v.Has(r.ID) {\nr.Fetching = Fetching{}\nreturn true\n}\n"),
	}},
	// Empty contents mark a snapshot that could not be loaded.
	{"RedisLabs-raft-162", "election", []edit{
		after("kraft/snapshot.go", "\tif !c.Require(IsReceiving, r.Fetching.Snapshot.End > 0) {\n\t\treturn false\n\t}\n",
			"if f := &r.Fetching; BUG && f.complete() {\nhad := f.Contents.End() > 0\nf.Contents = Log{}\nreturn had\n}\n"),
		after("kraft/snapshot.go", "f.Snapshot.End > 0 && f.complete()", " && (!BUG || f.Contents.End() > 0)"),
	}},
	{"little-raft-17", "election", []edit{
		after("kraft/election.go", "c.Require(HasMajority, ", "(!BUG || r.Granted&^SetOf(r.ID) != 0) && "),
	}},
	// The edit records refusals. As in etcd, a new epoch, a leader, a majority of refusals and a restart clear them.
	{"etcd-8346", "election", []edit{
		after("kraft/state.go", "\tGranted Set\n", "Denied Set\nAfterDenied [7]byte\n"),
		after("kraft/model_symmetry.go", "to.End = p.offsets(&r.End)\n", "to.Denied = p.set(r.Denied)\n"),
		before("kraft/election.go", "\tif c.Require(Tallying, tallies)",
			"if BUG && tallies && !m.Granted && !r.Granted.Has(m.Src) {\nr.Denied = r.Denied.With(m.Src)\n"+
				"if v := c.VoterSet(r); (r.Denied & v).Len() > v.Len()/2 {\nr.Denied = 0\n}\n}\n"),
		after("kraft/election.go", "c.Require(WasGranted, m.Granted)", " && !r.Denied.Has(m.Src)"),
		after("kraft/transition.go", "\told := r.Election\n", "if e.Epoch != old.Epoch || e.Leader != Nobody {\nr.Denied = 0\n}\n"),
		after("kraft/fetch.go", "r.HasFetched = true\n", "r.Denied = 0\n"),
		after("kraft/environment.go", "r.Snapshots.losePower()\n", "r.Denied = 0\n"),
	}},
}

// before and after return an edit that adds code next to some text.
func before(file, text, code string) edit { return edit{file, text, code + text} }
func after(file, text, code string) edit  { return edit{file, text, text + code} }

// Places that several bugs edit.
const (
	takesSnapshot = "\tr.Snapshots.add(c.Rules.Snapshot(r, a.SnapshotEnd))\n"
	handlesBegin  = "func (c *Ctx) HandleBeginQuorumEpochRequest(r *Replica, m *Msg, _ Args, out *Outbox) bool {\n"
	decidesVote   = "\tswitch r.Role {\n\tcase Unattached, Prospective:\n"
)

var votersOfSnapshot = before("kraft/membership.go", "\tvoters, _ := r.Log.lastVoters()\n\treturn voters\n",
	"if _, at := r.Log.lastVoters(); BUG && at < r.Snapshots.Latest().End && r.Snapshots.Latest().spare != 0 {\nreturn Set(r.Snapshots.Latest().spare)\n}\n")

// OfProgress lists the bugs whose reports describe a lack of progress.
var OfProgress = []string{
	"camunda-10183", "nebula-1769", "redpanda-30817", "redpanda-31547", "redpanda-31642",
	"ra-439", "oracles-32", "hashicorp-raft-524", "redpanda-2071", "hashicorp-raft-94", "RedisLabs-raft-2",
	"RedisLabs-raft-49", "raft-rs-368", "camunda-4451",
	"RATIS-2500", "jgroups-raft-69", "raft-rs-472", "RedisLabs-raft-162", "little-raft-17", "etcd-8346",
}
