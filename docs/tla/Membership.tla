----------------------------- MODULE Membership -----------------------------
(* Changes of the voter set, as spec/kraft/membership.go. A set is in force at a replica *)
(* as soon as its record is in its log, committed or not.                          *)
EXTENDS Commit

\* A leader writes a voter set; whom the change is about tells it from others.
Writes(r, set, voter) == {Outcome(TakeVoters([r EXCEPT !.log = Append(@, VotersRecord(r, set))]), {}, voter, FALSE)}

\* A leader adds a replica to the voter set, which decides from this record on.
AddVoter(r, voter) ==
    IF /\ IsLeader:: r.role = "Leader"
       /\ EpochCommitted:: MayChange(r)
       /\ IsDynamic:: ~AwaitsUpgrade(r)
       /\ NoUncommittedChange:: ChangeCommitted(r)
       /\ NotInVoterSet:: voter \notin VoterSet(r)
    THEN Writes(r, VoterSet(r) \cup {voter}, voter)
    ELSE {}

\* A leader takes a replica out of it, itself perhaps.
RemoveVoter(r, voter) ==
    IF /\ IsLeader:: r.role = "Leader"
       /\ EpochCommitted:: MayChange(r)
       /\ IsDynamic:: ~AwaitsUpgrade(r)
       /\ NoUncommittedChange:: ChangeCommitted(r)
       /\ InVoterSet:: voter \in VoterSet(r)
       /\ NotLastVoter:: VoterSet(r) # {voter}
    THEN Writes(r, VoterSet(r) \ {voter}, voter)
    ELSE {}

\* A leader writes anew how a voter is reached; the set stays as it is.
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
