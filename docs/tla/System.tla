------------------------------- MODULE System -------------------------------
(* The parts that a model adds to the actions: messages in flight and their           *)
(* connections, single-step exchanges, flushes merged into writes, bounds and         *)
(* budgets. See spec/kraft/system/system.go and checker/internal/explore/flat.go. Every *)
(* bound is part of a guard, so no CONSTRAINT is needed and the counts are            *)
(* comparable.                                                                        *)
EXTENDS Election, Fetch, Reads, Snapshot, Membership, Environment, History

VARIABLES
    replica, \* the replicas, by id
    network, \* the messages in flight: a bag, as a function from message to count
    ghost,   \* history
    spent    \* the used amount of each budget
vars == <<replica, network, ghost, spent>>

---------------------------------------------------------------------------
\* The network

Put(net, m) == IF m \in DOMAIN net THEN [net EXCEPT ![m] = @ + 1]
               ELSE [x \in DOMAIN net \cup {m} |-> IF x = m THEN 1 ELSE net[x]]
Take(net, m) == IF net[m] > 1 THEN [net EXCEPT ![m] = @ - 1]
                ELSE [x \in DOMAIN net \ {m} |-> net[x]]

RECURSIVE SumOf(_, _)
SumOf(net, over) == IF over = {} THEN 0
                    ELSE LET m == CHOOSE m \in over : TRUE IN net[m] + SumOf(net, over \ {m})
InFlightNow(net) == SumOf(net, DOMAIN net)

\* Each connection carries one request or its response. A late message, which is a
\* duplicate or has lost its connection, occupies no connection.
Connection(m) == IF m.response THEN <<m.dst, m.src>> ELSE <<m.src, m.dst>>
ConnectionFree(net, m) == m.late \/ \A x \in DOMAIN net : x.late \/ Connection(x) # Connection(m)

IsImmediate(m) == m.kind \in Immediate /\ ~m.late

---------------------------------------------------------------------------
\* Steps

\* The actions that the model merges into a step: a restart after a crash, a flush after a
\* write.
Merged(r) ==
    LET up == IF r.role = "Down" /\ ~StaysDown THEN (CHOOSE o \in Restart(r) : TRUE).next ELSE r
    IN IF MergeFlush /\ up.role # "Down" /\ ~Flushed(up)
       THEN (CHOOSE o \in Flush(up, Len(up.log)) : TRUE).next ELSE up

\* All ways for replica i of w to handle m.
Deliver(r, m) ==
    CASE m.kind = "Vote" -> IF m.response THEN HandleVoteResponse(r, m) ELSE HandleVoteRequest(r, m)
      [] m.kind = "BeginQuorumEpoch" -> IF m.response THEN HandleBeginQuorumEpochResponse(r, m)
                                        ELSE HandleBeginQuorumEpochRequest(r, m)
      [] m.kind = "EndQuorumEpoch" -> IF m.response THEN HandleEndQuorumEpochResponse(r, m)
                                      ELSE HandleEndQuorumEpochRequest(r, m)
      [] m.kind = "Fetch" /\ m.response -> HandleFetchResponse(r, m)
      [] m.kind = "FetchSnapshot" /\ m.response -> HandleFetchSnapshotResponse(r, m)
      [] m.kind = "FetchSnapshot" /\ ~m.response ->
            \* Any non-empty chunk, or an error.
            LET parts == UNION {HandleFetchSnapshotRequest(r, m, count, Parts) : count \in 1..Parts}
            IN IF parts # {} THEN parts ELSE HandleFetchSnapshotRequest(r, m, 0, Parts)
      [] OTHER -> UNION {HandleFetchRequest(r, m, count, FALSE) : count \in {k \in 0..Len(r.log) : k = 0 \/ ~CutsBatch(r.log, m.offset + k)}}
                  \* Parking the fetch again has no effect.
                  \cup IF Park THEN {o \in HandleFetchRequest(r, m, 0, TRUE) : o.keep => Merged(o.next) # r} ELSE {}

(* w is a step in progress: the replicas, the network, the history, and the path      *)
(* taken, so that two paths to one state count as two steps. Apply applies an outcome *)
(* of an action of replica i. It then delivers each immediate message and its         *)
(* response in every possible way. A response may be lost.                            *)
RECURSIVE Apply(_, _, _, _), Settle(_, _, _)
Apply(w, i, o, inner) ==
    LET sends  == {m \in o.sends : ~(m.response /\ m.kind \in Silent)}
        now    == {m \in sends : IsImmediate(m)}
        queued == sends \ now
        old    == w.replica[i]
        next   == Merged(o.next)
        all    == [w.replica EXCEPT ![i] = next]
        after  == [replica |-> all,
                   network |-> IF queued = {} THEN w.network ELSE Put(w.network, CHOOSE m \in queued : TRUE),
                   ghost   |-> IF Concerns(old, next) THEN Observe(w.ghost, all, i, old) ELSE w.ghost,
                   way     |-> w.way]
    IN IF /\ \A m \in sends : ConnectionFree(w.network, m)
          /\ queued # {} => InFlightNow(w.network) < InFlight
       THEN Settle(after, now, inner)
       ELSE {}
Settle(w, pending, answer) ==
    IF pending = {} THEN {w}
    ELSE LET m == CHOOSE m \in pending : TRUE
         IN (IF answer THEN {[w EXCEPT !.way = Append(@, -1)]} ELSE {})
            \cup UNION {Apply([w EXCEPT !.way = Append(@, o.arg)], m.dst, o, TRUE) : o \in Deliver(w.replica[m.dst], m)}

Now == [replica |-> replica, network |-> network, ghost |-> ghost, way |-> <<>>]
Becomes(w) == replica' = w.replica /\ network' = w.network /\ ghost' = w.ghost

\* Replica i takes one of the given outcomes of an action.
By(i, outcomes) == \E o \in outcomes : \E w \in Apply(Now, i, o, FALSE) : Becomes(w)
Free(i, outcomes) == By(i, outcomes) /\ UNCHANGED spent
Spend(budget) == spent[budget] < Limit[budget] /\ spent' = [spent EXCEPT ![budget] = @ + 1]
Paid(i, outcomes, budget) == Spend(budget) /\ By(i, outcomes)

\* The conditions that a model adds to guards. They avoid \/, which TLC would split into
\* two steps.

\* An action that raises the epoch, if the model's bounds allow it.
Room(i) == replica[i].election.epoch + 1 <= Epochs
StandsIn(i, e) == IF Stand = <<>> THEN TRUE ELSE e <= Len(Stand) /\ i \in Stand[e]

\* The replicas that a leaderless replica fetches from.
Asks(r, dst) == IF r.role = "Follower" THEN dst = r.election.leader /\ r.fetching = NoFetching
                ELSE IF Bootstrap THEN TRUE ELSE r.id \notin VoterSet(r)

\* A leader announces itself to voters that have not fetched, or must confirm a read.
Tells(r, dst) == IF r.end[dst] = Unknown THEN TRUE ELSE r.reading /\ dst \notin r.confirmed

\* A leader must resign once its removal from the voter set is committed.
Leaves(r) == Dynamic /\ r.role = "Leader" /\ r.id \notin VoterSet(r) /\ r.highWatermark # Unknown /\ ChangeCommitted(r)

\* The offsets at which a log may be cut.
Ends(log) == {o \in 1..Len(log) : ~CutsBatch(log, o)}

---------------------------------------------------------------------------
\* Next: one line for each action

StepBecomeProspective(i)  == Free(i, BecomeProspective(replica[i]))
StepBecomeCandidate(i)    == /\ Room(i) /\ StandsIn(i, replica[i].election.epoch + 1)
                             /\ Free(i, BecomeCandidate(replica[i]))
StepAbandonPreVote(i)     == Free(i, AbandonPreVote(replica[i]))
StepBecomeLeader(i)       == Free(i, BecomeLeader(replica[i]))
StepAppendLeaderChange(i) == Free(i, AppendLeaderChange(replica[i]))
StepFlush(i)              == ~MergeFlush /\ Free(i, Flush(replica[i], Len(replica[i].log)))
StepLeaveResigned(i)      == Room(i) /\ Free(i, LeaveResigned(replica[i]))
StepServeRead(i)          == Free(i, ServeRead(replica[i]))
StepRestart(i)            == Free(i, Restart(replica[i]))

StepSendVoteRequest(i, dst)      == Free(i, SendVoteRequest(replica[i], dst))
StepSendBeginQuorumEpoch(i, dst) == Tells(replica[i], dst) /\ Free(i, SendBeginQuorumEpoch(replica[i], dst))
StepSendEndQuorumEpoch(i, dst)   == Free(i, SendEndQuorumEpoch(replica[i], dst))
StepSendFetch(i, dst)            == Asks(replica[i], dst) /\ Free(i, SendFetch(replica[i], dst))

StepAppend(i)            == Paid(i, AppendRecord(replica[i]), "records")
StepCrash(i)             == Paid(i, UNION {Crash(replica[i], kept) : kept \in Survivors(replica[i])}, "crashes")
StepLoseDisk(i)          == Paid(i, LoseDisk(replica[i]), "disks")
StepStartRead(i)         == Paid(i, StartRead(replica[i]), "reads")
StepResign(i)            == \/ ~CheckQuorum /\ Paid(i, Resign(replica[i]), "resigns")
                            \/ Leaves(replica[i]) /\ Free(i, Resign(replica[i]))
StepCheckQuorumResign(i) == CheckQuorum /\ Paid(i, CheckQuorumResign(replica[i]), "resigns")

StepTakeSnapshot(i)        == Paid(i, UNION {TakeSnapshot(replica[i], end) : end \in Ends(replica[i].log)}, "snapshots")
StepAdvanceLogStart(i)     == Free(i, UNION {AdvanceLogStart(replica[i], to) : to \in Ends(replica[i].log)})
StepSendFetchSnapshot(i)   == Free(i, SendFetchSnapshot(replica[i], replica[i].election.leader))
StepInstallSnapshot(i)     == Free(i, InstallSnapshot(replica[i]))
StepAbandonSnapshot(i)     == Free(i, AbandonSnapshot(replica[i]))

StepAddVoter(i)    == Paid(i, UNION {AddVoter(replica[i], v) : v \in Changing}, "adds")
StepRemoveVoter(i) == Paid(i, UNION {RemoveVoter(replica[i], v) : v \in Changing}, "removes")
StepUpdateVoter(i) == Paid(i, UNION {UpdateVoter(replica[i], v) : v \in Changing}, "updates")
StepUpgradeKRaftVersion(i) == Free(i, UpgradeKRaftVersion(replica[i]))

\* The handlers, one for each message in flight.
StepHandle(m) ==
    /\ \E o \in Deliver(replica[m.dst], m) :
         \E w \in Apply([Now EXCEPT !.network = IF o.keep THEN @ ELSE Take(@, m)], m.dst, o, FALSE) : Becomes(w)
    /\ UNCHANGED spent
StepHandleVoteRequest(m)              == m.kind = "Vote" /\ ~m.response /\ StepHandle(m)
StepHandleVoteResponse(m)             == m.kind = "Vote" /\ m.response /\ StepHandle(m)
StepHandleBeginQuorumEpochRequest(m)  == m.kind = "BeginQuorumEpoch" /\ ~m.response /\ StepHandle(m)
StepHandleBeginQuorumEpochResponse(m) == m.kind = "BeginQuorumEpoch" /\ m.response /\ StepHandle(m)
StepHandleEndQuorumEpochRequest(m)    == m.kind = "EndQuorumEpoch" /\ ~m.response /\ StepHandle(m)
StepHandleEndQuorumEpochResponse(m)   == m.kind = "EndQuorumEpoch" /\ m.response /\ StepHandle(m)
StepHandleFetchRequest(m)             == m.kind = "Fetch" /\ ~m.response /\ StepHandle(m)
StepHandleFetchResponse(m)            == m.kind = "Fetch" /\ m.response /\ StepHandle(m)
StepHandleFetchSnapshotRequest(m)     == m.kind = "FetchSnapshot" /\ ~m.response /\ StepHandle(m)
StepHandleFetchSnapshotResponse(m)    == m.kind = "FetchSnapshot" /\ m.response /\ StepHandle(m)

\* The network's actions: a message is lost, is duplicated (the copy is late), or has its
\* connection closed (the message itself becomes late).
Late(m) == [m EXCEPT !.late = TRUE]
Drop(m) == network' = Take(network, m) /\ UNCHANGED <<replica, ghost, spent>>
Duplicate(m) ==
    LET rest == Take(network, m)
    IN /\ Spend("late")
       /\ InFlightNow(rest) + 2 <= InFlight
       /\ network' = Put(Put(rest, m), Late(m))
       /\ UNCHANGED <<replica, ghost>>
CloseConnection(m) ==
    /\ ~m.late
    /\ Spend("late")
    /\ network' = Put(Take(network, m), Late(m))
    /\ UNCHANGED <<replica, ghost>>

---------------------------------------------------------------------------
\* Initial states

(* A formed quorum: replica 1 leads epoch 1, and every replica has its first records  *)
(* and knows that they are committed. Each step is one of the actions, and each       *)
(* message arrives immediately.                                                       *)
RECURSIVE Form(_, _, _), FormAll(_, _)
Form(w, i, outcomes) ==
    LET o == CHOOSE o \in outcomes : \A p \in outcomes : p.arg <= o.arg
        all == [w.replica EXCEPT ![i] = o.next]
        after == [replica |-> all, ghost |-> Observe(w.ghost, all, i, w.replica[i])]
    IN IF o.sends = {} THEN after
       ELSE LET m == CHOOSE m \in o.sends : TRUE IN Form(after, m.dst, Deliver(all[m.dst], m))
FormStep(r, step) ==
    CASE step.does = "BecomeProspective"    -> BecomeProspective(r)
      [] step.does = "BecomeCandidate"      -> BecomeCandidate(r)
      [] step.does = "SendVoteRequest"      -> SendVoteRequest(r, step.dst)
      [] step.does = "BecomeLeader"         -> BecomeLeader(r)
      [] step.does = "AppendLeaderChange"   -> AppendLeaderChange(r)
      [] step.does = "Flush"                -> Flush(r, Len(r.log))
      [] step.does = "SendBeginQuorumEpoch" -> SendBeginQuorumEpoch(r, step.dst)
      [] step.does = "SendFetch"            -> SendFetch(r, step.dst)
FormAll(w, steps) ==
    IF steps = <<>> THEN w
    ELSE FormAll(Form(w, Head(steps).by, FormStep(w.replica[Head(steps).by], Head(steps))), Tail(steps))

Does(by, does, dst) == [by |-> by, does |-> does, dst |-> dst]
Forming ==
    LET others == Cardinality(Replicas) - 1
        votes  == [k \in 1..(Cardinality(Voters) - 1) |-> Does(1, "SendVoteRequest", k + 1)]
        asks   == [k \in 1..others |-> Does(k + 1, "SendFetch", 1)]
        \* Each replica learns the leader, fetches, and flushes.
        joins  == [k \in 1..(3 * others) |->
                     LET i == (k - 1) \div 3 + 2
                     IN CASE k % 3 = 1 -> IF i \in Voters THEN Does(1, "SendBeginQuorumEpoch", i) ELSE Does(i, "SendFetch", 1)
                          [] k % 3 = 2 -> Does(i, "SendFetch", 1)
                          [] k % 3 = 0 -> Does(i, "Flush", 0)]
        Asked(step) == step.dst \notin Old
    IN (IF 1 \in PreVote THEN <<Does(1, "BecomeProspective", 0)>> \o SelectSeq(votes, Asked) ELSE <<>>)
       \o <<Does(1, "BecomeCandidate", 0)>> \o votes
       \o <<Does(1, "BecomeLeader", 0), Does(1, "AppendLeaderChange", 0), Does(1, "Flush", 0)>>
       \o joins \o asks \o asks

Beginning ==
    LET new == [replica |-> [i \in Replicas |-> NewReplica(i)], ghost |-> NewGhost]
    IN IF Formed THEN FormAll(new, Forming) ELSE new

Init ==
    /\ replica = Beginning.replica
    /\ network = [m \in {} |-> 0]
    /\ ghost = Beginning.ghost
    /\ spent = [budget \in DOMAIN Limit |-> 0]

Next ==
    \/ \E i \in Replicas :
         \/ StepBecomeProspective(i) \/ StepBecomeCandidate(i) \/ StepAbandonPreVote(i)
         \/ StepBecomeLeader(i) \/ StepAppendLeaderChange(i) \/ StepFlush(i)
         \/ StepLeaveResigned(i) \/ StepServeRead(i) \/ StepRestart(i)
         \/ StepAppend(i) \/ StepCrash(i) \/ StepLoseDisk(i) \/ StepStartRead(i)
         \/ StepResign(i) \/ StepCheckQuorumResign(i)
         \/ StepTakeSnapshot(i) \/ StepAdvanceLogStart(i) \/ StepSendFetchSnapshot(i)
         \/ StepInstallSnapshot(i) \/ StepAbandonSnapshot(i)
         \/ StepAddVoter(i) \/ StepRemoveVoter(i) \/ StepUpdateVoter(i) \/ StepUpgradeKRaftVersion(i)
         \/ \E dst \in Replicas :
              \/ StepSendVoteRequest(i, dst) \/ StepSendBeginQuorumEpoch(i, dst)
              \/ StepSendEndQuorumEpoch(i, dst) \/ StepSendFetch(i, dst)
    \/ \E m \in DOMAIN network :
         \/ StepHandleVoteRequest(m) \/ StepHandleVoteResponse(m)
         \/ StepHandleBeginQuorumEpochRequest(m) \/ StepHandleBeginQuorumEpochResponse(m)
         \/ StepHandleEndQuorumEpochRequest(m) \/ StepHandleEndQuorumEpochResponse(m)
         \/ StepHandleFetchRequest(m) \/ StepHandleFetchResponse(m)
         \/ StepHandleFetchSnapshotRequest(m) \/ StepHandleFetchSnapshotResponse(m)
         \/ Drop(m) \/ Duplicate(m) \/ CloseConnection(m)

Spec == Init /\ [][Next]_vars
=============================================================================
