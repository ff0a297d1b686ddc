package kraft

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/checker/contract"
)

// FormatStep formats a step in the terms of the KIPs.
func FormatStep(m *Model, who int, i contract.Instance) string {
	a, args := StepOf(i)
	with := ""
	switch a {
	case ActionSendVoteRequest, ActionSendBeginQuorumEpoch, ActionSendEndQuorumEpoch, ActionSendFetch, ActionSendFetchSnapshot:
		with = "to " + args.Dst.String()
	case ActionFlush:
		with = fmt.Sprintf("up to %d", args.UpTo)
	case ActionTakeSnapshot, ActionBeginSnapshot, ActionFinishSnapshot:
		with = fmt.Sprintf("of all below %d", args.SnapshotEnd)
	case ActionAdvanceLogStart:
		with = fmt.Sprintf("to %d", args.LogStart)
	case ActionHandleFetchSnapshotRequest:
		with = fmt.Sprintf("%d of %d parts", args.Bytes, args.Size)
	case ActionAppend, ActionQueueAppend:
		with = fmt.Sprintf("%d record", args.Records)
	case ActionWriteQueued:
		with = fmt.Sprintf("%d record of epoch %d", args.Records, args.Accepted)
	case ActionHandleFetchRequest:
		if args.Park {
			with = "parked"
		} else if args.From > 0 {
			with = fmt.Sprintf("%d records from offset %d", args.Records, args.From)
		} else {
			with = fmt.Sprintf("%d records", args.Records)
		}
	case ActionAddVoter, ActionRemoveVoter, ActionUpdateVoter:
		with = args.Voter.String()
	case ActionRestoreOldDisk:
		with = fmt.Sprintf("up to %d", args.Remaining)
	case ActionLoseRecords:
		with = fmt.Sprintf("from offset %d", args.Remaining)
		if args.KnowsEnd {
			with += ", knowing the end"
		}
	case ActionCrash:
		with = fmt.Sprintf("survivor %d", args.Keep)
	case ActionSkipEpochs:
		with = fmt.Sprintf("epoch +%d", args.Epochs)
	}
	name := a.String()
	if args.OmitLeader {
		name += " without naming the leader"
	}
	if a.stops() && !m.StaysDown {
		name += " and Restart"
	}
	if m.MergeFlush && (a == ActionAppend || a == ActionWriteQueued || a == ActionAppendLeaderChange || a == ActionHandleFetchResponse || a.AboutMembership()) {
		name += " and Flush"
	}
	if with == "" {
		return name
	}
	return name + "(" + with + ")"
}

func offsetText(o Offset) string {
	if o == Unknown {
		return "unknown"
	}
	if o == Beyond {
		return "beyond"
	}
	return fmt.Sprint(int64(o))
}

// String formats a position as a snapshot's name is.
func (p Position) String() string { return fmt.Sprintf("(%s, epoch %d)", offsetText(p.End), p.Epoch) }

// String lists the log's runs. L1A is the LeaderChange record of A's epoch 1, and 1Ax2 is two client records of
// that epoch. V1A{AB} is a voter set that A wrote in it, and K1A is the KRaftVersion record before the first voter
// set.
func (l *Log) String() string {
	var out []string
	for _, r := range l.Runs() {
		t := fmt.Sprintf("%d%s%s", r.Epoch, name(r.Origin), strings.Repeat("'", int(r.Life)))
		switch r.Kind {
		case LeaderChange:
			t = "L" + t
		case KRaftVersion:
			t = "K" + t
		case KRaftVoters:
			t = "V" + t + r.Voters.String()
		}
		if r.Count > 1 || r.Kind == Data {
			t += fmt.Sprintf("x%d", r.Count)
		}
		out = append(out, t)
	}
	return "[" + strings.Join(out, " ") + "]"
}

// Describe returns the fields of a replica in readable form.
func Describe(r *Replica) []contract.Field {
	fields := contract.Fields{
		{Path: "role", Value: r.Role.String()},
		{Path: "epoch", Value: fmt.Sprint(r.Election.Epoch)},
		{Path: "leader", Value: r.Election.Leader.String()},
		{Path: "voted", Value: r.Election.Voted.String()},
		{Path: "log", Value: r.Log.String()},
		{Path: "flushed", Value: offsetText(r.FlushedEnd())},
		{Path: "highWatermark", Value: offsetText(r.HighWatermark)},
	}
	fields.Add("quorumState", fmt.Sprintf("epoch %d leader %s voted %s", r.Stored.Epoch, r.Stored.Leader, r.Stored.Voted), r.Stored != r.Election)
	fields.Add("disk", r.Disk.String(), r.TruncationPending())
	fields.Add("voters", r.Voters.String(), r.Voters != 0)
	fields.Add("granted", r.Granted.String(), r.Granted != 0)
	fields.Add("floor", r.Floor.String(), r.HasFloor())
	fields.Add("losses", fmt.Sprint(r.Losses), r.Losses > 0)
	fields.Add("formerEnd", fmt.Sprint(r.FormerEnd), r.FormerEnd > 0)
	fields.Add("directory", "new", r.NewDirectory)
	fields.Add("votedDirectory", "new", r.Election.VotedNew)
	fields.Add("hasFetched", "yes", r.HasFetched)
	fields.Add("logStart", offsetText(r.LogStart), r.LogStart > 0)
	fields.Add("snapshots", r.Snapshots.String(), len(r.Snapshots.All()) > 0)
	fields.Add("writing", offsetText(r.SnapshotInProgress), r.SnapshotInProgress > 0)
	fields.Add("fetching", r.Fetching.String(), r.Fetching.Snapshot.End > 0)
	if r.Role == Leader {
		var ends []string
		for i, e := range r.End {
			if e > Unknown {
				ends = append(ends, fmt.Sprintf("%s:%d", ID(i+1), e))
			}
		}
		fields.Add("endOffsets", strings.Join(ends, " "), true)
		fields.Add("epochStartOffset", offsetText(r.EpochStart), true)
		fields.Add("reading", fmt.Sprintf("round %d at %d, confirmed by %s", r.ReadRound, r.ReadOffset, r.Confirmed), r.Reading)
		fields.Add("laterReads", laterReadsText(r), r.LaterReads() > 0)
	}
	return fields
}

// String prints a message in one line.
func (m *Msg) String() string {
	name := m.Kind.String()
	if m.PreVote {
		name = "Pre" + name
	}
	if m.Response {
		name += "Response"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s->%s epoch %d", name, m.Src, m.Dst, m.Epoch)
	switch {
	case m.Error != NoErrorCode:
		fmt.Fprintf(&b, " %s", m.Error)
	case m.Kind == Vote && m.Response:
		fmt.Fprintf(&b, " granted %v", m.Granted)
	case m.Kind == Vote:
		fmt.Fprintf(&b, " log end %d last epoch %d", m.Offset, m.LastEpoch)
	case m.Kind == FetchSnapshot && !m.Response:
		fmt.Fprintf(&b, " %s from %d", m.Snapshot, m.Position)
	case m.Kind == FetchSnapshot:
		fmt.Fprintf(&b, " %s from %d: %d of %d", m.Snapshot, m.Position, m.Bytes, m.Size)
	case m.Kind == Fetch && m.Snapshot.End > 0:
		fmt.Fprintf(&b, " for offset %d: snapshot %s", m.Offset, m.Snapshot)
	case m.Kind == Fetch && !m.Response:
		fmt.Fprintf(&b, " offset %s last epoch %d", offsetText(m.Offset), m.LastEpoch)
	case m.Kind == Fetch && m.Diverging:
		fmt.Fprintf(&b, " for offset %s: diverging epoch %d ends at %d", offsetText(m.Offset), m.DivergingEpoch, m.DivergingEnd)
	case m.Kind == Fetch:
		fmt.Fprintf(&b, " from %d: %s high watermark %s", m.Offset, m.Records.String(), offsetText(m.HighWatermark))
	}
	if m.Response && m.Leader != Nobody {
		fmt.Fprintf(&b, " leader %s", m.Leader)
	}
	if m.Read != 0 {
		fmt.Fprintf(&b, " read %d", m.Read)
	}
	if m.Losses != 0 {
		fmt.Fprintf(&b, " after loss %d", m.Losses)
	}
	if m.ToNewDirectory {
		b.WriteString(" for the new directory")
	}
	if m.Late {
		b.WriteString(" (late)")
	}
	return b.String()
}

// DescribeProcess implements contract.System.
func (s *System) DescribeProcess(r *Replica) []contract.Field { return Describe(r) }

// DescribeMessage implements contract.System.
func (s *System) DescribeMessage(m *Msg) string { return m.String() }

// DescribeGhost implements contract.System.
func (s *System) DescribeGhost(g *Ghost) []contract.Field {
	return []contract.Field{
		{Path: "exposed", Value: g.Exposed.String()},
		{Path: "chosen", Value: g.Chosen.String()},
	}
}

// ReplicaView is the view of a replica that predicates of `quorate find` use.
type ReplicaView struct {
	ID         string `expr:"id"`
	Role       string `expr:"role"`
	Epoch      int    `expr:"epoch"`
	Leader     string `expr:"leader"` // empty if none
	Voted      string `expr:"voted"`
	HW         int    `expr:"hw"`  // -1 if unknown
	End        int    `expr:"end"` // log end offset
	LastEpoch  int    `expr:"lastEpoch"`
	Flushed    int    `expr:"flushed"`
	EpochStart int    `expr:"epochStart"`
	Reading    bool   `expr:"reading"`
	Log        string `expr:"log"`
	LogStart   int    `expr:"logStart"`
	Snapshot   int    `expr:"snapshot"` // end of the latest, 0 if none
	Fetching   int    `expr:"fetching"` // end of the one that is being received, 0 if none
	Voters     string `expr:"voters"`   // the set in force, as ABC
	HasFloor   bool   `expr:"hasFloor"`
}

// MessageView is the view of an in-flight message that predicates of `quorate find` use.
type MessageView struct {
	Kind      string `expr:"kind"`
	Response  bool   `expr:"response"`
	From      string `expr:"from"`
	To        string `expr:"to"`
	Epoch     int    `expr:"epoch"`
	Error     string `expr:"error"`
	PreVote   bool   `expr:"preVote"`
	Granted   bool   `expr:"granted"`
	Offset    int    `expr:"offset"`
	Diverging bool   `expr:"diverging"`
	Records   int    `expr:"records"`
	Late      bool   `expr:"late"`
	Snapshot  int    `expr:"snapshot"` // where it ends, 0 if none
	Position  int    `expr:"position"`
}

// Env implements contract.System. It returns the names that predicates of `quorate find` may use.
//
//	any(replicas, .role == "Leader" && .hw > 1)
//	count(replicas, .role == "Candidate") > 1
//	any(messages, .kind == "Fetch" && .diverging)
func (s *System) Env(replicas []*Replica, network []*Msg, g *Ghost) map[string]any {
	rs := make([]ReplicaView, 0, len(replicas))
	for _, r := range replicas {
		rs = append(rs, ReplicaView{
			ID: r.ID.String(), Role: r.Role.String(), Epoch: int(r.Election.Epoch),
			Leader: name(r.Election.Leader), Voted: name(r.Election.Voted),
			HW: int(r.HighWatermark), End: int(r.Log.End()), LastEpoch: int(r.Log.LastEpoch()),
			Flushed: int(r.FlushedEnd()), EpochStart: int(r.EpochStart), Reading: r.Reading, Log: r.Log.String(),
			Voters:   strings.Trim(s.Ctx.VoterSet(r).String(), "{}"),
			HasFloor: r.HasFloor(),
			LogStart: int(r.LogStart), Snapshot: int(r.Snapshots.Latest().End), Fetching: int(r.Fetching.Snapshot.End),
		})
	}
	ms := make([]MessageView, 0, len(network))
	for _, m := range network {
		ms = append(ms, MessageView{
			Kind: m.Kind.String(), Response: m.Response, From: m.Src.String(), To: m.Dst.String(), Epoch: int(m.Epoch),
			Error: m.Error.String(), PreVote: m.PreVote, Granted: m.Granted, Offset: int(m.Offset),
			Diverging: m.Diverging, Records: int(m.Records.End()), Late: m.Late,
			Snapshot: int(m.Snapshot.End), Position: int(m.Position),
		})
	}
	return map[string]any{"replicas": rs, "messages": ms, "exposed": int(g.Exposed.End()), "chosen": int(g.Chosen.End())}
}

func name(i ID) string {
	if i == Nobody {
		return ""
	}
	return i.String()
}

// laterReadsText lists the last of the later reads that each replica has confirmed.
func laterReadsText(r *Replica) string {
	var list []string
	for id := ID(1); id <= MaxReplicas; id++ {
		if n := r.LaterConfirmed(id); n > 0 {
			list = append(list, fmt.Sprintf("%s confirmed round %d", id, int(r.ReadRound)+n))
		}
	}
	return strings.Join(list, ", ")
}
