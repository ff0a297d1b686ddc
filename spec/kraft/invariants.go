package kraft

import "github.com/quorate/quorate/checker/contract"

// ViolatedBy returns the invariants that one replica violates. It may read only the fields that outline keeps.
func ViolatedBy(r *Replica, g *Ghost) (bad contract.PropSet) {
	bad.More |= HighWatermarkExposed.If(r.HighWatermark > g.Exposed.End())
	bad.First |= CommittedStable.If(r.HighWatermark > r.Log.End())
	if hw := min(r.HighWatermark, r.Log.End(), g.Exposed.End()); hw > 0 && CommonPrefix(&r.Log, &g.Exposed) < hw {
		bad.First |= StateMachineSafety
	}
	bad.First |= UniqueEpochOffset.If(!g.follows(&r.Log))
	if last, at := r.Log.lastVoters(); last != 0 || at != Unknown || r.Voters != 0 {
		bad.First |= checkVoters(r, g)
	}
	if r.LogStart > 0 || len(r.Snapshots.All()) > 0 {
		bad.First |= checkSnapshots(r, g)
	}
	if r.Role == Leader {
		bad.First |= CommittedStable.If(missing(&r.Log, r.Election.Epoch, &g.Exposed, &g.ExposedIn))
		bad.First |= LeaderCompleteness.If(missing(&r.Log, r.Election.Epoch, &g.Chosen, &g.ChosenIn))
	}
	return bad
}

// checkSnapshots returns the invariants of snapshots that one replica violates.
func checkSnapshots(r *Replica, g *Ghost) contract.Props {
	var bad contract.Props
	covered := r.LogStart == 0
	for _, s := range r.Snapshots.All() {
		if s.End >= r.LogStart && s.Lacks <= 0 {
			covered = true
		}
		bad |= SnapshotWhole.If(s.Lacks != 0)
		bad |= LogContiguity.If(!r.contains(s))
		bad |= SnapshotCommitted.If(s.End > g.Exposed.End() || g.Exposed.At(s.End-1).Epoch != s.Epoch)
	}
	bad |= SnapshotCovers.If(!covered)
	return bad
}

// ViolatedByPair returns the invariants that two replicas violate.
func ViolatedByPair(a, b *Replica) (bad contract.PropSet) {
	bad.First |= LogMatching.If(!Matches(&a.Log, &b.Log))
	if hw := min(a.HighWatermark, b.HighWatermark, a.Log.End(), b.Log.End()); hw > 0 && CommonPrefix(&a.Log, &b.Log) < hw {
		bad.First |= StateMachineSafety
	}
	return bad
}

// Move is one action of one replica, as properties see it.
type Move struct {
	Action   ActionID
	Old, Now *Replica
	Sent     []Msg
}

// Violated returns the properties of steps that the move violates.
func (m *Move) Violated() (bad contract.PropSet) {
	a, old, now := m.Action, m.Old, m.Now
	if a == ActionLoseDisk {
		return bad // a lost disk is checked by its consequences
	}
	bad.First |= MonotonicEpoch.If(now.Election.Epoch < old.Election.Epoch)
	bad.First |= VoteOnce.If(now.Election.Epoch == old.Election.Epoch && old.Election.Voted != Nobody && now.Election.Voted != old.Election.Voted)
	bad.First |= VoteOnce.If(grantsWrongly(old, now, m.Sent))
	bad.First |= RoleFieldsClear.If(!roleFits(now) || !roleFieldsClear(now))
	bad.First |= RoleFieldsClear.If(now.Role == Down && old.Role != Down && a != ActionCrash) // only a crash may stop a process; nothing would restart it otherwise
	bad.First |= MonotonicLogStart.If(now.LogStart < old.LogStart)
	if old.Role == Down || now.Role == Down {
		return bad
	}
	bad.First |= MonotonicHighWatermark.If(now.HighWatermark < old.HighWatermark && a != ActionBecomeLeader)
	bad.First |= LeaderAppendOnly.If(old.Role == Leader && now.Role == Leader && CommonPrefix(&old.Log, &now.Log) < old.Log.End())
	return bad
}

// grantsWrongly reports whether a step grants a vote that is not the replica's only one in that epoch, or not on
// disk. Since no stored vote may change, two grants to different candidates always violate VoteOnce, whatever the
// replica has recorded.
func grantsWrongly(old, now *Replica, sent []Msg) bool {
	for i := range sent {
		if m := &sent[i]; m.Kind == Vote && m.Response && m.Granted && !m.PreVote {
			second := old.Election.Epoch == m.Epoch && old.Election.Voted != Nobody && old.Election.Voted != m.Dst
			if second || now.Stored.Epoch != m.Epoch || now.Stored.Voted != m.Dst {
				return true
			}
		}
	}
	return false
}

// roleFits reports whether r's role is consistent with its election state. A follower of itself, or of
// no replica, would wait forever. Epoch 0 has no leader.
func roleFits(r *Replica) bool {
	e := r.Election
	if e.Epoch == 0 && e.Leader != Nobody {
		return false
	}
	switch r.Role {
	case Leader, Resigned:
		return e.Leader == r.ID
	case Follower:
		return e.Leader != r.ID && e.Leader != Nobody
	case Candidate:
		return e.Leader == Nobody && e.Voted == r.ID
	case Unattached:
		return e.Leader == Nobody
	}
	return r.Role == Prospective || r.Role == Down
}

// roleFieldsClear reports whether the fields of roles that r does not have are zero.
func roleFieldsClear(r *Replica) bool {
	var blank Replica
	if r.Role != Leader && (r.EpochStart != 0 || r.End != blank.End || r.ReadRound != 0 || r.LeaderChangeWritten) {
		return false
	}
	if !r.Reading && (r.Confirmed != 0 || r.ReadOffset != 0) || r.Reading && r.Role != Leader {
		return false
	}
	if r.Role != Candidate && r.Role != Prospective && r.Granted != 0 {
		return false
	}
	return r.Role == Follower || !r.HasFetched
}

// ReachedByAction returns the sometimes properties that the action just taken has reached through its branches or
// parameters. m is the received message, or nil.
func (c *Ctx) ReachedByAction(a ActionID, m *Msg, args Args) contract.PropSet {
	pipelined := a == ActionHandleFetchRequest && args.From > m.Offset
	return contract.PropSet{First: c.Reached, More: AnswerPipelined.If(pipelined)}
}

// Reached returns the sometimes properties that the move reaches. It examines the move's effect, not its intent.
func (m *Move) Reached() (reached contract.PropSet) {
	a, old, now := m.Action, m.Old, m.Now
	if now.Role == Leader && old.Role == Leader && now.HighWatermark > old.HighWatermark {
		reached.First |= HighWatermarkPastLeaderChange.If(now.HighWatermark == now.EpochStart+1)
		reached.First |= ClientRecordCommitted.If(now.HighWatermark > now.EpochStart+1 && (now.Voters == 0 || now.commitsData(old.HighWatermark)))
		reached.First |= HighWatermarkMovedByFlush.If(a == ActionFlush)
	}
	newer := now.Election.Epoch > old.Election.Epoch && now.Stored.Epoch > old.Stored.Epoch && now.Role != old.Role
	reached.First |= LeaderReplaced.If(old.Role == Leader && newer)
	reached.First |= TransferOvertaken.If(old.Fetching.Position > 0 && now.Election.Epoch > old.Election.Epoch && now.Fetching.Snapshot.End == 0)
	if old.Voters|now.Voters != 0 {
		reached.First |= reachMembership(a, old, now)
	}
	learned := old.Election.Leader == Nobody && now.Election.Leader != Nobody && now.Election.Epoch == old.Election.Epoch
	switch a {
	case ActionHandleFetchResponse:
		reached.First |= FollowerLearnedHighWatermark.If(now.HighWatermark > old.HighWatermark)
		reached.First |= LogTruncated.If(now.Log.End() < old.Log.End())
		reached.First |= EpochLearnedFromFetch.If(newer)
		reached.First |= LeaderLearnedFromAnswer.If(learned)
		reached.First |= LogContinuedSnapshot.If(now.Log.End() > old.Log.End() && old.LogStart > 0 && old.Log.End() == old.LogStart)
		if was := old.Fetching.Snapshot; was.End > 0 && now.Fetching.Snapshot.End > 0 && !was.names(now.Fetching.Snapshot) {
			reached.First |= TransferReplaced
		}
	case ActionHandleVoteResponse:
		reached.First |= EpochLearnedFromVote.If(newer)
		reached.First |= LeaderLearnedFromAnswer.If(learned)
	case ActionBecomeCandidate:
		reached.First |= StoodWithoutPreVotes.If(old.Role == Prospective && now.Role == Candidate && old.Granted == SetOf(old.ID))
	case ActionHandleEndQuorumEpochRequest:
		reached.First |= EpochLearnedFromResignation.If(newer)
	case ActionAbandonPreVote:
		reached.First |= PreVoteAbandoned.If(now.Role != old.Role)
	case ActionResign, ActionCheckQuorumResign:
		reached.First |= LeaderResigned.If(now.Role == Resigned)
	case ActionLeaveResigned:
		reached.First |= ResignedLeft.If(now.Role == Unattached && newer)
	case ActionCrash:
		reached.First |= UnflushedTailLost.If(now.Log.End() < old.Log.End() && now.Disk.End() == now.Log.End())
	case ActionRestart:
		reached.First |= CandidateRestarted.If(now.Role == Candidate && now.Granted.Has(now.ID))
		reached.First |= FollowerRestarted.If(now.Role == Follower)
	case ActionBecomeLeader:
		reached.First |= LedWithSnapshot.If(now.LogStart > 0)
	case ActionTakeSnapshot:
		reached.First |= SnapshotTaken.If(now.Snapshots.Latest().End > old.Snapshots.Latest().End)
	case ActionAdvanceLogStart:
		reached.First |= LogStartAdvanced.If(now.LogStart > old.LogStart && now.Snapshots.endsAt(now.LogStart))
	case ActionSendFetchSnapshot:
		reached.First |= TransferResumed.If(now.Fetching.Position > 0)
	case ActionHandleFetchSnapshotResponse:
		reached.First |= SnapshotGone.If(old.Fetching.Snapshot.End > 0 && now.Fetching.Snapshot.End == 0 && now.Election.Epoch == old.Election.Epoch)
	case ActionInstallSnapshot:
		reached.First |= reachInstall(old, now)
	case ActionServeRead:
		reached.First |= ReadServed.If(!now.Reading)
	}
	return reached
}

// reachInstall classifies the log onto which a snapshot was installed.
func reachInstall(old, now *Replica) contract.Props {
	s := now.Snapshots.Latest()
	if now.LogStart <= old.LogStart || now.Log.End() != s.End {
		return 0
	}
	reached := SnapshotInstalled
	switch common := CommonPrefix(&old.Log, &now.Log); {
	case old.Log.End() == 0:
		reached |= SnapshotInstalledOnEmpty
	case common == old.Log.End():
		reached |= SnapshotInstalledOnBehind
	default:
		reached |= SnapshotInstalledOnDiverged
	}
	reached |= SnapshotInstalledOverLaterEpoch.If(old.Log.LastEpoch() > s.Epoch)
	return reached
}
