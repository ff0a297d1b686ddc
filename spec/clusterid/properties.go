package clusterid

import "github.com/quorate/quorate/checker/contract"

// The guarantees, followed by the goals. [Properties] describes each.
const (
	PersistFirst contract.Props = 1 << iota
	SingleID
	NoCrossing
	RightID
	LeaderHasID
	Reject
	NoForget
	BootstrapNeedsFormat
	OneClusterID
	IDGate
	CommittedOnly
	RegisteredAfterKnown
	DirectoriesAgree
	DirectoryIDStable
	UpgradeKeeps
	VoteMemory
	ZeroMatches
	RunningSurvives
	SnapshotCarriesID
	StartTable

	LearnedByFetch
	LearnedFromSnapshot
	LearnedAfterUpgrade
	LearnedAtStart
	CompletedAtStart
	DirectoryWentOffline
	WriteFailed
	RenameLost
	LogDiscarded
	LogTruncated
	RejectedByOther
	EndedWithoutID
	EndedAtOther
	RegisteredAnywhere
	JoinedOther
	BecameVoter
	VoterStands
	PeerErrorSurvived
	StartRefused
	TransactionAborted
	IDDroppedByDowngrade
	LeaderDrewID
	DrawnIDLost

	// Later guarantees and goals. Append new ones here.

	RunsWithMetadata
	DirectoryIDUnique
	FetchKeepsCommitted
	NewDirectoryNoVoter
	AddedWithoutID
	AddedWithID
	InitialVoterStands
	StartedAfterFormat
	RefusalChangesNothing
)

// Properties lists the properties in the order of their bits.
var Properties = []contract.Property{
	{Name: "PersistFirst", Doc: "a node stores its cluster id in every directory before it uses the id"},
	{Name: "SingleID", Doc: "a node never stores a second cluster id, unless its disks are replaced or formatted"},
	{Name: "NoCrossing", Doc: "all records in a node's log are of one cluster"},
	{Name: "RightID", Doc: "a node with an id has no records of a cluster with another id"},
	{Name: "LeaderHasID", Doc: "in revision 1, a candidate knows its cluster id"},
	{Name: "Reject", Kind: contract.Always, Doc: "a leader refuses a request with another cluster's id, and a registration without an id", Subject: "Fetch"},
	{Name: "NoForget", Kind: contract.Always, Doc: "a node with an id sends it in every request", Subject: "Fetch"},
	{Name: "BootstrapNeedsFormat", Kind: contract.Always, Doc: "in revision 1, an initial voter never formats itself"},
	{Name: "OneClusterID", Doc: "a cluster never commits two different ids"},
	{Name: "IDGate", Doc: "a cluster id takes effect together with a metadata.version that supports ids"},
	{Name: "CommittedOnly", Kind: contract.Always, Doc: "a node adopts only an id that is committed, and whose transaction has ended"},
	{Name: "RegisteredAfterKnown", Doc: "a node knows its id before it registers, or asks to become a voter"},
	{Name: "DirectoriesAgree", Doc: "the directories of a running node have the same cluster id"},
	{Name: "DirectoryIDStable", Kind: contract.Always, Doc: "a directory keeps its directory id as long as it has meta.properties"},
	{Name: "UpgradeKeeps", Doc: "an upgrade writes the id that the cluster was formatted with"},
	{Name: "VoteMemory", Doc: "a static voter that lost its disk does not vote before an operator formats it"},
	{Name: "ZeroMatches", Doc: "a running controller has the id of its zero checkpoint"},
	{Name: "RunningSurvives", Kind: contract.Always, Doc: "a voter does not exit because a peer is misconfigured"},
	{Name: "SnapshotCarriesID", Doc: "a snapshot has the id that the records before it have set"},
	{Name: "StartTable", Kind: contract.Always, Doc: "a starting node runs, looks for its id or exits, as the startup table of docs/kip-1262.md says", Subject: "Start"},

	{Name: "LearnedByFetch", Kind: contract.Sometimes, Doc: "a node learns its id from a record"},
	{Name: "LearnedFromSnapshot", Kind: contract.Sometimes, Doc: "a node learns its id from a snapshot"},
	{Name: "LearnedAfterUpgrade", Kind: contract.Sometimes, Doc: "a node that waited learns its id from an upgrade"},
	{Name: "LearnedAtStart", Kind: contract.Sometimes, Doc: "a starting node without an id finds it in its own snapshot"},
	{Name: "CompletedAtStart", Kind: contract.Sometimes, Doc: "a starting node copies its id to a directory that lacks it"},
	{Name: "DirectoryWentOffline", Kind: contract.Sometimes, Doc: "a data directory fails while the id is written, and the node continues"},
	{Name: "WriteFailed", Kind: contract.Sometimes, Doc: "the metadata directory fails, and the node exits"},
	{Name: "RenameLost", Kind: contract.Sometimes, Doc: "a crash undoes a change of meta.properties that was not flushed"},
	{Name: "LogDiscarded", Kind: contract.Sometimes, Doc: "a node without an id drops its log"},
	{Name: "LogTruncated", Kind: contract.Sometimes, Doc: "a node truncates uncommitted records"},
	{Name: "RejectedByOther", Kind: contract.Sometimes, Doc: "the leader of another cluster refuses a node"},
	{Name: "EndedWithoutID", Kind: contract.Sometimes, Doc: "a node that learns no id exits at its deadline"},
	{Name: "EndedAtOther", Kind: contract.Sometimes, Doc: "a node that another cluster refuses exits at its deadline"},
	{Name: "RegisteredAnywhere", Kind: contract.Sometimes, Doc: "a node registers"},
	{Name: "JoinedOther", Kind: contract.Sometimes, Doc: "a node whose process ended before it had an id joins another cluster"},
	{Name: "BecameVoter", Kind: contract.Sometimes, Doc: "an observer that knows its id joins the voters"},
	{Name: "VoterStands", Kind: contract.Sometimes, Doc: "a voter stands for election"},
	{Name: "PeerErrorSurvived", Kind: contract.Sometimes, Doc: "a voter is told by a peer that its id is wrong, and goes on"},
	{Name: "StartRefused", Kind: contract.Sometimes, Doc: "a start ends with an error"},
	{Name: "TransactionAborted", Kind: contract.Sometimes, Doc: "an id is aborted with its transaction"},
	{Name: "IDDroppedByDowngrade", Kind: contract.Sometimes, Doc: "a downgrade drops the id"},
	{Name: "LeaderDrewID", Kind: contract.Sometimes, Doc: "in revision 2, a leader adopts the id that it has drawn, once that is committed"},
	{Name: "DrawnIDLost", Kind: contract.Sometimes, Doc: "in revision 2, a drawn id is never committed, and another one is"},

	{Name: "RunsWithMetadata", Added: true, Doc: "no node runs without its metadata directory"},
	{Name: "DirectoryIDUnique", Kind: contract.Always, Added: true, Doc: "a formatted directory gets a directory id that differs from its old one, and from those of the others"},
	{Name: "FetchKeepsCommitted", Kind: contract.Always, Added: true, Doc: "a node that knows its id loses no committed record by a fetch"},
	{Name: "NewDirectoryNoVoter", Added: true, Doc: "a controller of a dynamic quorum whose metadata directory was replaced does not stand before it is added again"},
	{Name: "AddedWithoutID", Kind: contract.Sometimes, Added: true, Doc: "an operator adds a voter that does not know its id yet"},
	{Name: "AddedWithID", Kind: contract.Sometimes, Added: true, Doc: "an operator adds a voter that knows its id"},
	{Name: "InitialVoterStands", Kind: contract.Sometimes, Added: true, Doc: "a controller that was formatted as a voter of a dynamic quorum stands for election"},
	{Name: "StartedAfterFormat", Kind: contract.Sometimes, Added: true, Doc: "a node starts on directories that an operator has formatted again"},
	{Name: "RefusalChangesNothing", Kind: contract.Always, Added: true, Restates: "SameCluster", Subject: "RejectedByOther PeerError", Doc: "a node whose id is refused notes that, and keeps its id, log and leader"},
}

// startTable implements the table of starts in docs/kip-1262.md row by row, independently of Ctx.decide.
func startTable(n *Node, r2 bool, r *Rules) (fatal bool, id ID) {
	meta, data := n.Meta[0], n.Meta[1]
	voter := n.Role == StaticVoter || n.Zero == 1
	if r2 && n.Role == StaticVoter {
		voter = false
	}
	has := func(m Meta) bool { return (m.Form == V1 || m.Form == V2) && m.ID != NoID }
	bare := func(m Meta) bool { return m.Form == V2 && m.ID == NoID }
	switch {
	case meta.Form == VersionZero || data.Form == VersionZero: // 12
		return true, NoID
	case meta.Form == Broken || meta.Form == WithoutID: // rows 10, 15 and 16
		return true, NoID
	case has(meta) && has(data) && meta.ID != data.ID: // 8
		return true, NoID
	case meta.Form == Missing && voter, data.Form == Missing && voter: // rows 1, 6 and 7
		return true, NoID
	case !has(meta) && !has(data) && voter: // 4
		return true, NoID
	}
	switch {
	case has(meta): // rows 2, 3, 5, 6, 9 and 11
		id = meta.ID
	case has(data): // 5, 6
		id = data.ID
	case bare(meta) || meta.Form == Missing: // rows 1, 4, 7, 18 and 21
		mayHaveVoted := n.Role != Broker && n.Role != StaticVoter && n.Log[0] != 0
		return mayHaveVoted && n.SnapID == NoID && r.ScansFirst, n.SnapID
	}
	if zero := n.zeroID(r); n.SnapID != NoID && n.SnapID != id || zero != NoID && zero != id { // row 20, and the zero checkpoint
		return true, NoID
	}
	return false, id
}

// Check implements module.Spec.
func (m *machine) Check(s *State) (bad contract.Props) {
	for k := range m.model.clusters() {
		bad |= m.checkCluster(&s.K[k], k)
	}
	for i := range m.model.Nodes {
		n := &s.N[i]
		bad |= m.checkNode(n)
		if n.Mem != NoID && n.Log[0] != 0 {
			k := &s.K[n.Log[0].Origin()-1]
			if id := k.committed().ID; id != NoID && id != n.Mem {
				bad |= RightID
			}
		}
	}
	return bad
}

func (m *machine) checkCluster(c *Cluster, k int) (bad contract.Props) {
	image, first := Image{}, NoID
	for at, r := range c.Log[:c.Log.end()] {
		bad |= UpgradeKeeps.If(r.Kind() == Upgrade && r.ID() != idOf(k))
		if at >= int(c.HighWatermark) {
			continue
		}
		image.apply(r)
		now := image.Stable()
		bad |= IDGate.If((now.Version == 2) != (now.ID != NoID))
		if now.ID != NoID {
			bad |= OneClusterID.If(first != NoID && first != now.ID)
			first = now.ID
		}
	}
	if c.Start > 0 {
		at := ImageOf(&c.Log, 0, c.Start, Image{})
		bad |= SnapshotCarriesID.If(at.ID != c.SnapID || at.Version != c.SnapVersion)
	}
	return bad
}

func (m *machine) checkNode(n *Node) (bad contract.Props) {
	if n.Mem != NoID {
		for d := range MaxDirs {
			bad |= PersistFirst.If(n.online(d) && n.Disk[d].ID != n.Mem)
		}
	}
	bad |= SingleID.If(n.Ever&(n.Ever-1) != 0)
	for _, r := range n.Log[:n.Log.end()] {
		bad |= NoCrossing.If(r.Origin() != n.Log[0].Origin())
		bad |= RightID.If((n.Mem == OfA || n.Mem == OfB) && ID(r.Origin()) != n.Mem)
	}
	if n.LogStart > 0 { // the copy that a node has fetched
		at := ImageOf(&n.Log, 0, n.LogStart, Image{})
		bad |= SnapshotCarriesID.If(at.ID != n.SnapID || at.Version != n.SnapVersion)
	}
	bad |= LeaderHasID.If(n.Stands == 1 && n.Mem == NoID && !m.model.R2)
	bad |= RegisteredAfterKnown.If(n.In == 1 && n.Mem == NoID)
	if n.Stage == Known || n.Stage == Unknown {
		if a, b := n.Meta[0].ID, n.Meta[1].ID; n.online(0) && n.online(1) && a != b {
			bad |= DirectoriesAgree
		}
		bad |= ZeroMatches.If(n.zeroID(m.Rules) != NoID && n.Mem != n.ZeroID)
		bad |= RunsWithMetadata.If(!n.online(0))
	}
	bad |= VoteMemory.If(n.Role == StaticVoter && n.Lost == 1 && n.Stands == 1)
	bad |= NewDirectoryNoVoter.If(n.Role != StaticVoter && n.Lost == 1 && n.Stands == 1 && n.Voter == 0)
	return bad
}

func onlyNotesRefusal(old, now Node) bool {
	old.Rejected = now.Rejected
	return old == now
}

// checkStep returns the properties that a step violates and reaches.
func (m *machine) checkStep(a Action, arg, p int, s, t *State) (bad, reached contract.Props) {
	if p >= m.model.Nodes {
		c, was := &t.K[p-m.model.Nodes], &s.K[p-m.model.Nodes]
		if a == AppendNext {
			n := c.Log.end()
			reached |= TransactionAborted.If(c.Log[n-1].Kind() == Abort && ImageOf(&was.Log, 0, n-1, Image{}).ID != NoID)
		}
		reached |= IDDroppedByDowngrade.If(a == AdvanceHighWatermark && was.committed().ID != NoID && c.committed().ID == NoID)
		reached |= DrawnIDLost.If(a == AdvanceHighWatermark && c.committed().ID > Drawn1)
		return bad, reached
	}
	old, now := &s.N[p], &t.N[p]
	for d := range MaxDirs {
		if x, y := old.Meta[d], now.Meta[d]; x.usable() && y.usable() && x.Dir != y.Dir && a != Format && a != Crash {
			bad |= DirectoryIDStable
		}
		if y := now.Meta[d]; y.usable() && (a == Format || !old.Meta[d].usable()) {
			bad |= DirectoryIDUnique.If(y.Dir == 0 || y.Dir == old.Meta[d].Dir || y.Dir == old.Meta[1-d].Dir || y.Dir == now.Meta[1-d].Dir)
		}
	}
	reached = ReachedBy(a, arg, old, now)
	switch a {
	case Start:
		fatal, id := startTable(old, m.model.R2, m.Rules)
		bad |= StartTable.If(fatal != (now.Stage == Exited) || !fatal && now.Target != id)
		if id := now.Target; id != NoID && id != now.Meta[0].ID && id != now.Meta[1].ID && old.Log[0] != 0 && !s.K[old.Log[0].Origin()-1].everCommitted(id) {
			bad |= CommittedOnly
		}
	case WriteMeta:
		bad |= BootstrapNeedsFormat.If(old.Meta[arg].Form == Missing && (old.Role == StaticVoter && !m.model.R2 || old.Zero == 1))
	case Fetch:
		asked, own := m.Rules.RequestID(now), s.own(arg)
		served := now.Stage == old.Stage && (now.Log != old.Log || now.HighWatermark != old.HighWatermark || now.Leader != old.Leader)
		bad |= Reject.If(served && asked != NoID && own != NoID && asked != own)
		bad |= RefusalChangesNothing.If(old.Mem != NoID && own != NoID && old.Mem != own && !onlyNotesRefusal(*old, *now))
		bad |= NoForget.If(now.Stage == Known && asked != now.Mem || asked == NoID && old.Disk[0].ID != NoID && now.Stage != Exited)
		if c := &s.K[arg]; old.Stage == Known && now.Log != old.Log {
			bad |= FetchKeepsCommitted.If(common(&now.Log, &c.Log) < min(common(&old.Log, &c.Log), c.HighWatermark))
		}
		reached |= RejectedByOther.If(now.Rejected == 1 && old.Rejected == 0)
		reached |= LogTruncated.If(now.Leader == old.Leader && now.Log.end() < old.Log.end())
		reached |= LogDiscarded.If(now.Leader != old.Leader && now.Log.end() < old.Log.end())
	case Adopt:
		k, start := s.leads(p), old.LogStart
		if arg > 0 { // a scan
			k, start = arg-1, s.K[arg-1].Start
			reached |= LearnedFromSnapshot.If(s.K[k].SnapID != NoID)
		} else if k < 0 {
			k = int(old.Leader) - 1
		} else {
			reached |= LeaderDrewID.If(now.Target >= Drawn1)
		}
		c := &s.K[k]
		bad |= CommittedOnly.If(!c.everCommitted(now.Target))
		reached |= LearnedByFetch.If(start == 0 && c.New == 1)
		reached |= LearnedAfterUpgrade.If(start == 0 && c.New == 0)
	case Register:
		reached |= JoinedOther.If(old.Leader == 2 && old.Endpoints == 2 && s.Moves > 0)
		if own := s.own(int(old.Leader) - 1); old.Mem != own {
			bad |= Reject
		}
	case AutoJoin:
		bad |= RegisteredAfterKnown.If(now.Mem == NoID)
	case PeerError:
		bad |= RunningSurvives.If(now.Stage == Exited) | RefusalChangesNothing.If(!onlyNotesRefusal(*old, *now))
		reached |= PeerErrorSurvived.If(now.Stage == Known)
	}
	return bad, reached
}

// ReachedBy returns the goals that show in the step of one node, whatever the clusters do. The validator of recordings
// calls it too.
func ReachedBy(a Action, arg int, old, now *Node) (reached contract.Props) {
	switch a {
	case Start:
		reached |= StartedAfterFormat.If(now.Stage == Writing && now.Meta[0].Form == V1 && now.Meta[0].Dir > MaxDirs)
		reached |= StartRefused.If(now.Stage == Exited)
		reached |= LearnedAtStart.If(now.Target != NoID && old.Meta[0].ID == NoID && old.Meta[1].ID == NoID)
		reached |= LogDiscarded.If(old.Log[0] != 0 && now.Log[0] == 0)
		oneHasID := (old.Meta[0].ID == NoID) != (old.Meta[1].ID == NoID)
		reached |= CompletedAtStart.If(now.Stage == Writing && oneHasID && now.online(1))
	case FailMeta:
		reached |= DirectoryWentOffline.If(arg == 1 && now.Stage == Writing && now.Target != NoID)
		reached |= WriteFailed.If(arg == 0 && now.Stage == Exited)
	case Adopt:
		reached |= LearnedFromSnapshot.If(old.LogStart > 0 && old.SnapID != NoID)
	case Register:
		reached |= RegisteredAnywhere.If(now.In == 1)
	case AutoJoin:
		reached |= BecameVoter.If(old.Role == Observer && old.Voter == 0 && now.Voter == 1)
	case AddVoter:
		if old.Role == Observer && now.Voter == 1 {
			reached |= AddedWithoutID.If(now.Mem == NoID) | AddedWithID.If(now.Mem != NoID)
		}
	case Stand:
		reached |= InitialVoterStands.If(now.Stands == 1 && now.Zero == 1 && now.Voter == 0)
		reached |= VoterStands.If(now.Stands == 1)
	case Timeout:
		reached |= EndedWithoutID.If(old.Stage == Unknown)
		reached |= EndedAtOther.If(old.Stage == Known && old.Rejected == 1)
	case Crash:
		reached |= RenameLost.If(arg != 0 && old.Meta != now.Meta)
	}
	return reached
}
