------------------------------- MODULE State -------------------------------
(* Replicas and messages. See spec/kraft/state.go and spec/kraft/message.go.          *)
(*                                                                                    *)
(* An action is a function of one replica and at most one message. It returns the set *)
(* of possible outcomes, which is empty if a guard fails. A guard is a label with the *)
(* same name as in spec/. Module System adds the bounds of a model.                   *)
EXTENDS Log, Models

\* Replicas are numbers: 1 is A, 2 is B, and so on.
Nobody  == 0
Unknown == -1

\* A snapshot is represented by its name. It holds all records below its end.
NoSnapshot == [end |-> 0, epoch |-> 0]
\* A snapshot that is being received from the leader of an epoch.
NoFetching == [snapshot |-> NoSnapshot, position |-> 0, size |-> 0, contents |-> <<>>]

NewReplica(i) ==
    [id |-> i, role |-> "Unattached",
     \* log is the log that the process reads and writes. disk is the log that would remain
     \* after a power loss that keeps no unflushed data.
     log |-> <<>>, disk |-> <<>>,
     highWatermark |-> Unknown,
     \* The election state in memory, and in the quorum-state file.
     election |-> [epoch |-> 0, leader |-> Nobody, voted |-> Nobody],
     stored   |-> [epoch |-> 0, leader |-> Nobody, voted |-> Nobody],
     \* The log start. The records below it represent the snapshots' contents.
     logStart |-> 0, snapshots |-> {}, fetching |-> NoFetching,
     \* The voter set in force, if the log has one.
     voters |-> {},
     \* Fields of a nominee.
     granted |-> {},
     \* Fields of a follower.
     hasFetched |-> FALSE,
     \* Fields of a leader.
     epochStart |-> 0, end |-> [j \in Replicas |-> 0], leaderChangeWritten |-> FALSE,
     reading |-> FALSE, readRound |-> 0, readOffset |-> 0, confirmed |-> {}]

\* The voter set in force at a replica.
VoterSet(r) == IF r.voters = {} THEN Voters ELSE r.voters

\* The offset below which the log is durable.
FlushedEnd(r) == CommonPrefix(r.log, r.disk)
TruncationPending(r) == FlushedEnd(r) < Len(r.disk)
Flushed(r) == r.log = r.disk

\* The outcome of an action: the new replica state, at most one sent message, a parameter
\* that distinguishes it from other outcomes of the action, and whether the handled message
\* stays in flight.
Outcome(next, sends, arg, keep) == [next |-> next, sends |-> sends, arg |-> arg, keep |-> keep]
Done(next)    == {Outcome(next, {}, 0, FALSE)}
Send(next, m) == {Outcome(next, {m}, 0, FALSE)}

VoteRequest(r, dst) ==
    [kind |-> "Vote", response |-> FALSE, src |-> r.id, dst |-> dst, late |-> FALSE,
     epoch |-> r.election.epoch, preVote |-> r.role = "Prospective",
     offset |-> Len(r.log), lastEpoch |-> LastEpoch(r.log)]

BeginQuorumEpochRequest(r, dst) ==
    [kind |-> "BeginQuorumEpoch", response |-> FALSE, src |-> r.id, dst |-> dst, late |-> FALSE,
     epoch |-> r.election.epoch, read |-> IF r.reading THEN r.readRound ELSE 0]

EndQuorumEpochRequest(r, dst) ==
    [kind |-> "EndQuorumEpoch", response |-> FALSE, src |-> r.id, dst |-> dst, late |-> FALSE,
     epoch |-> r.election.epoch]

FetchRequest(r, dst) ==
    [kind |-> "Fetch", response |-> FALSE, src |-> r.id, dst |-> dst, late |-> FALSE,
     epoch |-> r.election.epoch, offset |-> Len(r.log), lastEpoch |-> LastEpoch(r.log)]

FetchSnapshotRequest(r, dst) ==
    [kind |-> "FetchSnapshot", response |-> FALSE, src |-> r.id, dst |-> dst, late |-> FALSE,
     epoch |-> r.election.epoch, snapshot |-> r.fetching.snapshot, position |-> r.fetching.position]

\* The responses of r to m, based on r's current state.
VoteResponse(r, m, error, granted) ==
    [kind |-> "Vote", response |-> TRUE, src |-> r.id, dst |-> m.src, late |-> m.late,
     epoch |-> r.election.epoch, leader |-> r.election.leader, error |-> error,
     preVote |-> m.preVote, granted |-> granted]

BeginQuorumEpochResponse(r, m, error) ==
    [kind |-> "BeginQuorumEpoch", response |-> TRUE, src |-> r.id, dst |-> m.src, late |-> m.late,
     epoch |-> r.election.epoch, leader |-> r.election.leader, error |-> error, read |-> m.read]

EndQuorumEpochResponse(r, m, error) ==
    [kind |-> "EndQuorumEpoch", response |-> TRUE, src |-> r.id, dst |-> m.src, late |-> m.late,
     epoch |-> r.election.epoch, leader |-> r.election.leader, error |-> error]

\* A Fetch response repeats the request's offset, in place of a correlation id.
FetchResponse(r, m, error) ==
    [kind |-> "Fetch", response |-> TRUE, src |-> r.id, dst |-> m.src, late |-> m.late,
     epoch |-> r.election.epoch, leader |-> r.election.leader, error |-> error,
     offset |-> m.offset, lastEpoch |-> m.lastEpoch,
     highWatermark |-> IF error = "NONE" THEN r.highWatermark ELSE Unknown,
     records |-> <<>>, diverging |-> FALSE, divergingEpoch |-> 0, divergingEnd |-> 0,
     snapshot |-> NoSnapshot]

FetchSnapshotResponse(r, m, error) ==
    [kind |-> "FetchSnapshot", response |-> TRUE, src |-> r.id, dst |-> m.src, late |-> m.late,
     epoch |-> r.election.epoch, leader |-> r.election.leader, error |-> error,
     snapshot |-> m.snapshot, position |-> m.position, bytes |-> 0, size |-> 0, records |-> <<>>]
=============================================================================
