----------------------------- MODULE Transition -----------------------------
(* Role transitions of a replica. See spec/kraft/transition.go.                       *)
EXTENDS Rules

NoEnds == [j \in Replicas |-> 0]

\* Clears the fields of the current role.
LeaveRole(r) ==
    [r EXCEPT !.epochStart = 0, !.end = NoEnds, !.readOffset = 0, !.granted = {},
              !.hasFetched = FALSE, !.leaderChangeWritten = FALSE, !.reading = FALSE,
              !.confirmed = {}, !.readRound = 0]

\* Durably changes the replica's election state.
Elect(r, e) ==
    LET next == [r EXCEPT !.election = e, !.fetching = IF e.epoch = r.election.epoch THEN @ ELSE NoFetching]
    IN [next EXCEPT !.stored = Persist(next, r.election)]

\* Updates the current voter set from the log.
TakeVoters(r) == [r EXCEPT !.voters = LastVoters(r.log)]

\* Moves to a newer epoch without a known leader.
BecomeUnattached(r, e) ==
    Elect([LeaveRole(r) EXCEPT !.role = "Unattached"], [epoch |-> e, leader |-> Nobody, voted |-> Nobody])

\* Follows the leader of this or a newer epoch. A vote cast in this epoch is kept.
BecomeFollower(r, e, leader) ==
    Elect([LeaveRole(r) EXCEPT !.role = "Follower"],
          [epoch |-> e, leader |-> leader,
           voted |-> IF e = r.election.epoch THEN r.election.voted ELSE Nobody])

\* Adopts a message's epoch, which is not older than ours, and its leader.
\* KafkaRaftClient.maybeTransition.
Transition(r, e, leader) ==
    IF NewerEpoch:: e > r.election.epoch
    THEN IF leader \notin {Nobody, r.id} THEN BecomeFollower(r, e, leader) ELSE BecomeUnattached(r, e)
    ELSE IF leader \notin {Nobody, r.id} /\ r.role \in {"Unattached", "Prospective", "Candidate"}
    THEN BecomeFollower(r, e, leader)
    ELSE r

\* The checks common to all responses. Returns the new replica state, and whether to handle
\* the response further. KafkaRaftClient.maybeHandleCommonResponse.
Learn(r, m) ==
    IF ~(NotStale:: m.epoch >= r.election.epoch) \/ m.error = "UNKNOWN_LEADER_EPOCH"
    THEN [next |-> r, further |-> FALSE]
    ELSE IF m.epoch > r.election.epoch \/ m.error \in {"FENCED_LEADER_EPOCH", "NOT_LEADER_OR_FOLLOWER"}
    THEN [next |-> Transition(r, m.epoch, m.leader), further |-> FALSE]
    ELSE [next |-> IF NamesLeader:: m.leader # Nobody /\ r.election.leader = Nobody
                   THEN Transition(r, m.epoch, m.leader) ELSE r,
          further |-> (NoError:: m.error = "NONE")]
=============================================================================
