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
	if a.Sends() != 0 {
		with = "to " + args.Dst.String()
	} else if a.TakesVoter() {
		with = args.Voter.String()
	}
	switch a {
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
	for i := range NamedVariables {
		text := NamedVariables[i].text(r)
		fields.Add(NamedVariables[i].Name, text, text != "")
	}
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
	for i := range NamedFields {
		if text := NamedFields[i].text(m); text != "" {
			fmt.Fprintf(&b, " %s %s", NamedFields[i].Name, text)
		}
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
