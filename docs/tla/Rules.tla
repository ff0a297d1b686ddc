------------------------------- MODULE Rules -------------------------------
(* The named decisions of the protocol. See //spec:rule in spec/kraft. A mutation replaces *)
(* one of them with another operator in TLC's configuration.                          *)
EXTENDS State

Majority(n) == n \div 2 + 1

VotesSuffice(r) == Cardinality(r.granted \cap VoterSet(r)) >= Majority(Cardinality(VoterSet(r)))

\* A voter may stand. So may a removed replica that does not know that its removal is
\* committed, because it may hold the only copy of that record.
Electable(r) ==
    LET at == VotersAt(r.log)
        others == {k \in at : r.log[k].voters # LastVoters(r.log)}
    IN IF r.id \in VoterSet(r) THEN TRUE
       ELSE IF at = {} \/ others = {} THEN FALSE
       ELSE Last(at) > r.highWatermark /\ r.id \in r.log[Last(others)].voters

Tally(r, src) == [r EXCEPT !.granted = @ \cup {src}]

\* EpochState.canGrantVote and canGrantPreVote of each role. r has already adopted m's
\* epoch.
MayGrant(r, m) ==
    LET upToDate == \/ m.lastEpoch > LastEpoch(r.log)
                    \/ m.lastEpoch = LastEpoch(r.log) /\ m.offset >= Len(r.log)
    IN CASE r.role \in {"Unattached", "Prospective"} ->
              IF m.preVote THEN upToDate
              ELSE IF r.election.voted # Nobody THEN r.election.voted = m.src
              ELSE r.election.leader = Nobody /\ upToDate
         [] r.role = "Follower" -> m.preVote /\ upToDate /\ ~(r.hasFetched /\ r.id \in VoterSet(r))
         [] r.role \in {"Candidate", "Resigned"} -> m.preVote /\ upToDate
         [] OTHER -> FALSE

\* The contents of the quorum-state file after r's election state has changed.
Persist(r, old) == r.election

RoleAtStart(r) ==
    CASE r.election.leader = r.id -> "Resigned"
      [] r.election.voted = r.id /\ r.election.leader = Nobody /\ Electable(r) -> "Candidate"
      [] r.election.leader \notin {Nobody, r.id} -> "Follower"
      [] OTHER -> "Unattached"

MayAcknowledge(r) == Flushed(r)
MayClaim(r)       == Flushed(r)
OwnEnd(r)         == FlushedEnd(r)
MayExpose(r, hw)  == hw > r.epochStart
CountsAsProgress(r, m, valid) == valid

\* The epoch of the record before an offset of the log, 0 if there is none.
EpochBefore(r, o) == IF o \in 1..Len(r.log) THEN r.log[o].epoch ELSE 0

\* EndOffsetForEpoch for the records from the log start on.
EndOffset(r, e) ==
    LET found == EndOffsetForEpoch(r.log, e)
    IN IF found.end < r.logStart THEN [epoch |-> EpochBefore(r, r.logStart), end |-> r.logStart] ELSE found

\* ReplicatedLog.truncateToEndOffset.
TruncationPoint(r, m) ==
    IF m.divergingEpoch = 0 THEN Min(m.divergingEnd, Len(r.log))
    ELSE LET e == EndOffset(r, m.divergingEpoch)
         IN IF e.epoch = m.divergingEpoch THEN Min(e.end, m.divergingEnd) ELSE e.end

MayAppend(r)    == ~TruncationPending(r)
TakesLate(r, m) == FALSE
MayRead(r)      == r.highWatermark # Unknown
IsConfirmed(r)  == Cardinality(r.confirmed \cap VoterSet(r)) >= Majority(Cardinality(VoterSet(r)))

\* A leader may change the voter set: its epoch is committed, and the last change as well.
MayChange(r) == r.highWatermark > r.epochStart
ChangeCommitted(r) ==
    r.highWatermark = Unknown \/ \A k \in VotersAt(r.log) : k <= r.highWatermark

MaySnapshot(r, end) == end <= r.highWatermark
MayStartAt(r, to)   == \E s \in r.snapshots : s.end = to

Earliest(r) == IF r.snapshots = {} THEN NoSnapshot ELSE CHOOSE s \in r.snapshots : \A o \in r.snapshots : s.end <= o.end
Latest(r)   == IF r.snapshots = {} THEN NoSnapshot ELSE CHOOSE s \in r.snapshots : \A o \in r.snapshots : s.end >= o.end

\* Only a snapshot can serve the fetch m. ReplicatedLog.validateOffsetAndEpoch.
BelowLog(r, m) ==
    LET first == Earliest(r)
    IN IF first.end = 0 THEN FALSE
       ELSE \/ m.offset = 0
            \/ m.offset < r.logStart
            \/ m.lastEpoch < first.epoch
            \/ m.offset = r.logStart /\ m.lastEpoch # first.epoch

\* The log has, or begins after, the last record of a snapshot.
Contains(r, s) == s.end >= r.logStart /\ s.end <= Len(r.log) /\ EpochBefore(r, s.end) = s.epoch

\* A follower needs a snapshot that its leader names.
Wants(r, s) == s.end > Max(r.highWatermark, 0) /\ s.epoch > 0 /\ s.epoch <= r.election.epoch /\ ~Contains(r, s)
=============================================================================
