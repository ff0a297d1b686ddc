------------------------------- MODULE Commit -------------------------------
(* A leader's appends and its high watermark. See spec/kraft/commit.go.               *)
EXTENDS Transition

OwnRecord(r, kind) == [epoch |-> r.election.epoch, origin |-> r.id, kind |-> kind, voters |-> {}]
VotersRecord(r, set) == [OwnRecord(r, "KRaftVoters") EXCEPT !.voters = set]

\* The quorum began static, and the log of r does not have the upgrade.
AwaitsUpgrade(r) == BeginsStatic /\ r.voters = {}

\* A new leader writes the first record of its epoch. The first leader of a dynamic quorum
\* writes its voter set in the same batch. KIP-595; KIP-853; KAFKA-12619.
AppendLeaderChange(r) ==
    IF /\ IsLeader:: r.role = "Leader"
       /\ LeaderChangeMissing:: ~r.leaderChangeWritten
       /\ TruncationFlushed:: MayAppend(r)
    THEN LET began == IF Dynamic /\ ~BeginsStatic /\ r.voters = {}
                      THEN <<OwnRecord(r, "KRaftVersion"), VotersRecord(r, Voters)>> ELSE <<>>
         IN Done(TakeVoters([r EXCEPT !.log = @ \o <<OwnRecord(r, "LeaderChange")>> \o began, !.leaderChangeWritten = TRUE]))
    ELSE {}

\* A client passes a record to the leader. In Go this is Append, a name that TLA+ already
\* uses.
AppendRecord(r) ==
    IF /\ IsLeader:: r.role = "Leader"
       /\ LeaderChangePresent:: r.leaderChangeWritten
    THEN Done([r EXCEPT !.log = Append(@, OwnRecord(r, "Data"))])
    ELSE {}

\* A leader's high watermark moves to the largest offset that a majority of the current
\* voters have flushed, if that commits a record of its own epoch. It never decreases.
AdvanceHighWatermark(r) ==
    LET all == VoterSet(r)
        end == [v \in all |-> IF v = r.id THEN OwnEnd(r) ELSE r.end[v]]
        majority == Max(Majority(Cardinality(all)), 1)
        reached == {n \in {end[v] : v \in all} : Cardinality({v \in all : end[v] >= n}) >= majority}
        hw == CHOOSE n \in reached : \A o \in reached : o <= n
    IN IF hw <= r.highWatermark \/ ~MayExpose(r, hw) THEN r ELSE [r EXCEPT !.highWatermark = hw]
=============================================================================
