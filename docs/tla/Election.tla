------------------------------ MODULE Election ------------------------------
(* Elections and resignations. See spec/kraft/election.go.                            *)
EXTENDS Transition

\* A voter's timer fires, and the voter requests pre-votes before it raises the epoch.
\* KIP-996.
BecomeProspective(r) ==
    IF /\ IsVoter:: Electable(r)
       /\ SupportsPreVote:: r.id \in PreVote
       /\ MayStand:: r.role \in {"Follower", "Unattached", "Candidate"}
    THEN Done([LeaveRole(r) EXCEPT !.role = "Prospective", !.granted = {r.id}])
    ELSE {}

\* A voter raises its epoch and durably votes for itself. With Pre-Vote it needs a majority
\* of pre-votes, or a voter that is too old to support them. KIP-595, KIP-996.
BecomeCandidate(r) ==
    IF /\ IsVoter:: Electable(r)
       /\ IF r.id \in PreVote
          THEN /\ IsProspective:: r.role = "Prospective"
               /\ HasPreVotes:: VoterSet(r) \cap Old # {} \/ VotesSuffice(r)
          ELSE MayStand:: r.role \in {"Follower", "Unattached", "Candidate", "Resigned"}
    THEN Done(Elect([LeaveRole(r) EXCEPT !.role = "Candidate", !.granted = {r.id}],
                    [epoch |-> r.election.epoch + 1, leader |-> Nobody, voted |-> r.id]))
    ELSE {}

\* The timer of a prospective voter fired, or it cannot win. KIP-996.
AbandonPreVote(r) ==
    IF IsProspective:: r.role = "Prospective"
    THEN Done([LeaveRole(r) EXCEPT !.role = IF r.election.leader # Nobody THEN "Follower" ELSE "Unattached"])
    ELSE {}

\* A nominee asks a voter that has not granted its vote yet. The claimed log is durable.
SendVoteRequest(r, dst) ==
    IF /\ IsNominee:: r.role \in {"Candidate", "Prospective"}
       /\ ToOtherVoter:: dst # r.id /\ dst \in VoterSet(r)
       /\ NotGranted:: dst \notin r.granted
       /\ ToPreVoter:: r.role = "Candidate" \/ dst \notin Old
       /\ LogFlushed:: MayClaim(r)
    THEN Send(r, VoteRequest(r, dst))
    ELSE {}

\* A replica adopts a newer epoch, and grants its vote according to its role. A vote is
\* durable before the response is sent.
HandleVoteRequest(r, m) ==
    IF ~(IsUp:: r.role # "Down") THEN {}
    ELSE IF ~(NotStale:: m.epoch >= r.election.epoch)
    THEN Send(r, VoteResponse(r, m, "FENCED_LEADER_EPOCH", FALSE))
    ELSE LET adopted == IF NewerEpoch:: m.epoch > r.election.epoch THEN BecomeUnattached(r, m.epoch) ELSE r
             granted == VoteAllowed:: MayGrant(adopted, m)
             voted   == IF granted /\ ~m.preVote /\ (FirstVote:: adopted.election.voted = Nobody)
                        THEN Elect(adopted, [adopted.election EXCEPT !.voted = m.src]) ELSE adopted
         IN Send(voted, VoteResponse(voted, m, "NONE", granted))

\* A nominee counts a voter's grant at most once.
HandleVoteResponse(r, m) ==
    IF ~(IsUp:: r.role # "Down") THEN {}
    ELSE LET l == Learn(r, m)
             tallies == Tallying:: \/ l.next.role = "Candidate" /\ ~m.preVote
                                   \/ l.next.role = "Prospective" /\ m.preVote
         IN IF l.further /\ tallies /\ (WasGranted:: m.granted)
            THEN Done(Tally(l.next, m.src)) ELSE Done(l.next)

\* A candidate with a majority of votes becomes leader, initially without a high watermark.
BecomeLeader(r) ==
    IF /\ IsCandidate:: r.role = "Candidate"
       /\ HasMajority:: VotesSuffice(r)
    THEN Done([Elect([LeaveRole(r) EXCEPT !.role = "Leader"], [r.election EXCEPT !.leader = r.id])
               EXCEPT !.epochStart = Len(r.log), !.highWatermark = Unknown,
                      !.end = [j \in Replicas |-> Unknown]])
    ELSE {}

\* A leader announces itself to a voter, which also confirms a pending read.
SendBeginQuorumEpoch(r, dst) ==
    IF /\ IsLeader:: r.role = "Leader"
       /\ ToOtherVoter:: dst # r.id /\ dst \in VoterSet(r)
    THEN Send(r, BeginQuorumEpochRequest(r, dst))
    ELSE {}

HandleBeginQuorumEpochRequest(r, m) ==
    IF ~(IsUp:: r.role # "Down") THEN {}
    ELSE IF ~(NotStale:: m.epoch >= r.election.epoch)
    THEN Send(r, BeginQuorumEpochResponse(r, m, "FENCED_LEADER_EPOCH"))
    ELSE LET next == Transition(r, m.epoch, m.src) IN Send(next, BeginQuorumEpochResponse(next, m, "NONE"))

HandleBeginQuorumEpochResponse(r, m) ==
    IF ~(IsUp:: r.role # "Down") THEN {}
    ELSE LET l == Learn(r, m)
             fromReader == FromReader:: l.next.role = "Leader" /\ l.next.reading /\ m.read = l.next.readRound
         IN IF l.further /\ fromReader
            THEN Done([l.next EXCEPT !.confirmed = @ \cup {m.src}]) ELSE Done(l.next)

\* The leader resigns because no majority fetches. Time is not modelled.
CheckQuorumResign(r) ==
    IF /\ IsLeader:: r.role = "Leader"
       /\ OthersVote:: VoterSet(r) \ {r.id} # {}
    THEN Done([LeaveRole(r) EXCEPT !.role = "Resigned"])
    ELSE {}

\* The leader resigns on shutdown or on request.
Resign(r) ==
    IF IsLeader:: r.role = "Leader"
    THEN Done([LeaveRole(r) EXCEPT !.role = "Resigned"])
    ELSE {}

SendEndQuorumEpoch(r, dst) ==
    IF /\ IsResigned:: r.role = "Resigned"
       /\ ToOtherVoter:: dst # r.id /\ dst \in VoterSet(r)
    THEN Send(r, EndQuorumEpochRequest(r, dst))
    ELSE {}

HandleEndQuorumEpochRequest(r, m) ==
    IF ~(IsUp:: r.role # "Down") THEN {}
    ELSE IF ~(NotStale:: m.epoch >= r.election.epoch)
    THEN Send(r, EndQuorumEpochResponse(r, m, "FENCED_LEADER_EPOCH"))
    ELSE LET next == Transition(r, m.epoch, m.src) IN Send(next, EndQuorumEpochResponse(next, m, "NONE"))

HandleEndQuorumEpochResponse(r, m) ==
    IF ~(IsUp:: r.role # "Down") THEN {} ELSE Done(Learn(r, m).next)

\* A resigned leader becomes unattached in the next epoch. KIP-996.
LeaveResigned(r) ==
    IF /\ IsResigned:: r.role = "Resigned"
       /\ SupportsPreVote:: r.id \in PreVote
    THEN Done(BecomeUnattached(r, r.election.epoch + 1))
    ELSE {}
=============================================================================
