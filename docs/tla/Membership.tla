----------------------------- MODULE Membership -----------------------------
(* Changes of the voter set. See spec/kraft/membership.go. A set takes effect at a    *)
(* replica as soon as its record is in the replica's log, committed or not.           *)
EXTENDS Commit

\* A leader writes a voter set. The affected replica distinguishes the step from others.
Writes(r, set, voter) == {Outcome(TakeVoters([r EXCEPT !.log = Append(@, VotersRecord(r, set))]), {}, voter, FALSE)}

\* A leader adds a replica to the voter set. The new set applies from this record on.
AddVoter(r, voter) ==
    IF /\ IsLeader:: r.role = "Leader"
       /\ EpochCommitted:: MayChange(r)
       /\ IsDynamic:: ~AwaitsUpgrade(r)
       /\ NoUncommittedChange:: ChangeCommitted(r)
       /\ NotInVoterSet:: voter \notin VoterSet(r)
    THEN Writes(r, VoterSet(r) \cup {voter}, voter)
    ELSE {}

\* A leader removes a replica, possibly itself, from the voter set.
RemoveVoter(r, voter) ==
    IF /\ IsLeader:: r.role = "Leader"
       /\ EpochCommitted:: MayChange(r)
       /\ IsDynamic:: ~AwaitsUpgrade(r)
       /\ NoUncommittedChange:: ChangeCommitted(r)
       /\ InVoterSet:: voter \in VoterSet(r)
       /\ NotLastVoter:: VoterSet(r) # {voter}
    THEN Writes(r, VoterSet(r) \ {voter}, voter)
    ELSE {}

\* A leader rewrites a voter's endpoints. The voter set does not change.
UpdateVoter(r, voter) ==
    IF /\ IsLeader:: r.role = "Leader"
       /\ EpochCommitted:: MayChange(r)
       /\ IsDynamic:: ~AwaitsUpgrade(r)
       /\ NoUncommittedChange:: ChangeCommitted(r)
       /\ InVoterSet:: voter \in VoterSet(r)
    THEN Writes(r, VoterSet(r), voter)
    ELSE {}

\* The leader of a static quorum writes kraft.version 1 and the voters, in one batch. The
\* KRaftVersion record carries the voters too, which shows that it begins a batch.
UpgradeKRaftVersion(r) ==
    IF /\ IsLeader:: r.role = "Leader"
       /\ LeaderChangePresent:: r.leaderChangeWritten
       /\ IsStatic:: AwaitsUpgrade(r)
    THEN Writes([r EXCEPT !.log = Append(@, [OwnRecord(r, "KRaftVersion") EXCEPT !.voters = Voters])], Voters, 0)
    ELSE {}
=============================================================================
