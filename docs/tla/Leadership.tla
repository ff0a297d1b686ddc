------------------------------ MODULE Leadership ------------------------------
(* Partition leadership: the TLA+ version of spec/designs/leadership, independent of the      *)
(* quorum's modules. The state is one record. Steps(s) is the set of steps from s.    *)
(* Each step has a tag that distinguishes it from other steps to the same state.      *)
EXTENDS Integers, Sequences, FiniteSets

\* A model of spec/designs/leadership/models.go. Brokers are numbers from 0.
CONSTANTS Brokers, Replicas, MinISR, Messages, Epochs, Crashes, Cuts, Expired, Stops, Moves,
          Deposed, MinISRs, Alters, Prefers, NoELR, Late

None == -1
All  == 0..(Brokers - 1)
MaxLog == 3

Min(a, b) == IF a < b THEN a ELSE b
First(set) == IF set = {} THEN None ELSE CHOOSE b \in set : \A o \in set : b <= o

---------------------------------------------------------------------------
\* Partitions; see change.go and rules.go

\* Whether a reassignment can complete.
Completes(t) ==
    LET stay == t.replicas \ t.removing
        rest == t.isr \ t.removing
    IN /\ stay # {} /\ t.removing # {} => rest # {}
       /\ t.adding \subseteq rest
       /\ Cardinality(t.adding) >= Cardinality(t.removing) \/ stay \subseteq rest

KeepsELR(p, t) == ((p.elr \cup p.isr) \cap t.replicas) \ (t.isr \cup t.stopped)
LastKnownMayLead(p, t) == p.last \in t.active

\* The new leader, and whether the election loses no committed data.
Elect(p, t, elr) ==
    LET from == (IF t.isr = {} THEN elr ELSE t.isr) \cap t.active
    IN CASE t.prefers /\ First(t.replicas) \in from -> [leader |-> First(t.replicas), clean |-> TRUE]
         [] ~(t.prefers /\ First(t.replicas) \in from) ->
              IF p.leader \in from THEN [leader |-> p.leader, clean |-> TRUE]
              ELSE IF from \cap t.replicas # {} THEN [leader |-> First(from \cap t.replicas), clean |-> TRUE]
              ELSE IF ~NoELR /\ t.isr = {} /\ elr = {} /\ p.last # None /\ LastKnownMayLead(p, t)
              THEN [leader |-> p.last, clean |-> FALSE]
              ELSE [leader |-> None, clean |-> TRUE]

\* Every change of a partition. PartitionChangeBuilder.build.
Change(p, target, minISR) ==
    LET t == IF target.adding \cup target.removing # {} /\ Completes(target)
             THEN [target EXCEPT !.isr = @ \ target.removing, !.replicas = @ \ target.removing, !.adding = {}, !.removing = {}]
             ELSE target
        elr == IF NoELR \/ Cardinality(t.isr) >= Min(minISR, Cardinality(p.replicas)) THEN {} ELSE KeepsELR(p, t)
        e == Elect(p, t, elr)
        elected == e.leader # p.leader
        alone == elected /\ (~e.clean \/ e.leader \in elr)
        isr == IF alone THEN {e.leader} ELSE t.isr
    IN [replicas |-> t.replicas, adding |-> t.adding, removing |-> t.removing,
        isr |-> IF isr = {} /\ NoELR THEN p.isr ELSE isr,
        elr |-> IF ~alone THEN elr ELSE IF e.clean THEN elr \ {e.leader} ELSE {},
        leader |-> e.leader,
        last |-> IF NoELR \/ (elected /\ e.leader # None) THEN None
                 ELSE IF elected /\ p.last = None THEN p.leader ELSE p.last,
        recovering |-> IF t.recovered THEN FALSE ELSE IF elected /\ ~e.clean THEN TRUE ELSE p.recovering,
        leaderEpoch |-> IF elected \/ ~(p.replicas \subseteq t.replicas) THEN p.leaderEpoch + 1 ELSE p.leaderEpoch]

---------------------------------------------------------------------------
\* Brokers; see broker.go

\* A broker's incarnation, as another party knows it.
UnknownLife == 0
EarlierLife == 1
PresentLife == 2
Nothing == [b \in All |-> 0]

NewBroker(log) ==
    [log |-> log, up |-> FALSE, clean |-> FALSE, leader |-> None, leaderEpoch |-> 0, current |-> FALSE, isr |-> {},
     highWatermark |-> 0, began |-> 0, pending |-> {}, has |-> Nothing, with |-> Nothing]
NoAlter == [from |-> 0, leaderEpoch |-> 0, isr |-> {}, current |-> FALSE, lives |-> Nothing]

Leads(s, b) == s.b[b].up /\ s.b[b].leader = b
Numbers(log) == {log[k].number : k \in DOMAIN log}

\* A leader advances its high watermark, and acknowledges the messages below it.
Commit(s, l) ==
    LET n == s.b[l]
        ends == {Len(n.log)} \cup {n.has[f] : f \in (n.isr \cup n.pending) \ {l}}
        end == CHOOSE e \in ends : \A o \in ends : e <= o
    IN IF Cardinality(n.isr) < s.minISR \/ end <= n.highWatermark THEN s
       ELSE [s EXCEPT !.b[l].highWatermark = end, !.acked = @ \cup Numbers(SubSeq(n.log, 1, end))]

\* A broker reads the metadata to its end.
Learn(s, b) ==
    LET n == s.b[b]
        p == s.p
        fresh == IF n.leaderEpoch = p.leaderEpoch THEN n
                 ELSE [n EXCEPT !.has = Nothing, !.with = Nothing, !.highWatermark = 0,
                                !.began = IF p.leader = b THEN Len(n.log) ELSE 0]
        t == [s EXCEPT !.b[b] = [fresh EXCEPT !.leader = p.leader, !.leaderEpoch = p.leaderEpoch, !.current = TRUE,
                                              !.isr = p.isr, !.pending = {}]]
    IN IF ~n.up \/ n.current THEN {} ELSE {IF Leads(t, b) THEN Commit(t, b) ELSE t}

\* Brokers that do not consider themselves leader read the metadata immediately.
RECURSIVE Spread(_, _)
Spread(s, b) ==
    IF b = Brokers THEN s
    ELSE LET learned == IF Late \/ Leads(s, b) THEN {} ELSE Learn(s, b)
         IN Spread(IF learned = {} THEN s ELSE CHOOSE t \in learned : TRUE, b + 1)

\* Broker b and all higher brokers read the metadata.
RECURSIVE LearnAll(_, _)
LearnAll(s, b) ==
    IF b = Brokers THEN s
    ELSE LearnAll(IF Learn(s, b) = {} THEN s ELSE CHOOSE t \in Learn(s, b) : TRUE, b + 1)

Produce(s, b) ==
    LET n == s.b[b]
    IN IF ~Leads(s, b) \/ Len(n.log) = MaxLog \/ Cardinality(n.isr) < s.minISR THEN {}
       ELSE {Commit([s EXCEPT !.written = @ + 1,
                              !.b[b].log = Append(@, [number |-> s.written + 1, epoch |-> n.leaderEpoch])], b)}

\* A follower fetches the next message, which also acknowledges its log.
Fetch(s, f, l) ==
    LET n == s.b[f]
        theirs == s.b[l].log
        least == Min(Len(n.log), Len(theirs))
        differ == {k \in 1..least : n.log[k].epoch # theirs[k].epoch}
        same == IF differ = {} THEN least ELSE First(differ) - 1
        kept == SubSeq(n.log, 1, same)
        log == IF same < Len(theirs) THEN Append(kept, theirs[same + 1]) ELSE kept
        t == Commit([s EXCEPT !.b[f].log = log, !.b[l].has[f] = Len(log), !.b[l].with[f] = PresentLife], l)
    IN IF \/ f = l \/ ~n.up \/ ~Leads(s, l) \/ n.leader # l \/ n.leaderEpoch # s.b[l].leaderEpoch
          \/ f \notin s.p.replicas \/ f \in s.stopping \/ t.b = s.b
       THEN {} ELSE {t}

\* A leader requests an ISR change because a replica has caught up or is too slow.
AskISR(s, l, f) ==
    LET n == s.b[l]
        joins == f \notin n.isr
        isr == IF joins THEN n.isr \cup {f} ELSE n.isr \ {f}
        caughtUp == n.with[f] # UnknownLife /\ n.has[f] >= n.highWatermark /\ n.has[f] >= n.began
    IN IF f = l \/ ~Leads(s, l) \/ s.a.leaderEpoch # 0 \/ n.pending # {} \/ f \notin s.p.replicas \/ (joins /\ ~caughtUp) THEN {}
       ELSE {[s EXCEPT !.b[l].pending = IF joins THEN isr ELSE n.isr,
                       !.a = [from |-> l, leaderEpoch |-> n.leaderEpoch, isr |-> isr, current |-> n.current,
                              lives |-> [b \in All |-> IF b = l THEN PresentLife ELSE IF b \in isr THEN n.with[b] ELSE 0]]]}

Crash(s, b, keep) ==
    IF ~s.b[b].up THEN {}
    ELSE {[s EXCEPT !.b[b] = NewBroker(SubSeq(@.log, 1, keep)), !.failed = @ \cup {b}]}

---------------------------------------------------------------------------
\* The controller; see controller.go. half omits the second batch of an operation, as if
\* the controller were deposed before that batch was committed.

Unfenced(s) == s.registered \ s.fenced
Active(s)   == Unfenced(s) \ s.stopping

Same(s) == [isr |-> s.p.isr, replicas |-> s.p.replicas, adding |-> s.p.adding, removing |-> s.p.removing,
            active |-> Active(s), stopped |-> {}, recovered |-> FALSE, prefers |-> FALSE]
Without(s, b) == [Same(s) EXCEPT !.isr = @ \ {b}, !.active = @ \ {b}]

\* Brokers that read the metadata earlier become stale.
Become(s, p) ==
    IF p = s.p THEN s
    ELSE [s EXCEPT !.p = p, !.a.current = FALSE, !.b = [b \in All |-> [s.b[b] EXCEPT !.current = FALSE]]]
Changes(s, t) == Become(s, Change(s.p, t, s.minISR))
Fence(s, b) == [s EXCEPT !.fenced = @ \cup {b}, !.stopping = @ \ {b}]

WasClean(n) == n.clean

Register(s, b, half) ==
    LET lost == ~WasClean(s.b[b]) /\ ~NoELR
        t == Changes(s, [Without(s, b) EXCEPT !.stopped = IF lost THEN {b} ELSE {}])
    IN IF s.b[b].up THEN {}
       ELSE IF half THEN {t}
       ELSE {[t EXCEPT !.b = [o \in All |-> IF o = b THEN [NewBroker(@[b].log) EXCEPT !.up = TRUE]
                                            ELSE [@[o] EXCEPT !.with[b] = Min(@, EarlierLife)]],
                       !.a.lives[b] = Min(@, EarlierLife),
                       !.registered = @ \cup {b}, !.fenced = @ \cup {b}, !.stopping = @ \ {b}]}

Unfence(s, b, half) ==
    LET t == [s EXCEPT !.fenced = @ \ {b}]
    IN IF ~s.b[b].up \/ b \notin s.fenced THEN {}
       ELSE {IF ~half /\ s.p.leader = None THEN Changes(t, Same(t)) ELSE t}

Expire(s, b, half) ==
    IF b \notin Unfenced(s) THEN {}
    ELSE LET t == Changes(s, Without(s, b)) IN {IF half THEN t ELSE Fence(t, b)}

ShutDown(s, b, half) ==
    LET t == [s EXCEPT !.stopping = @ \cup {b}]
    IN IF ~s.b[b].up \/ b \notin Active(s) THEN {} ELSE {IF half THEN t ELSE Changes(t, Without(t, b))}

Stop(s, b) ==
    IF ~s.b[b].up \/ b \notin s.stopping \/ s.p.leader = b THEN {}
    ELSE {[Fence(Changes(s, Without(s, b)), b) EXCEPT !.b[b] = [NewBroker(@.log) EXCEPT !.clean = TRUE]]}

MayJoin(s, b, life) == b \in Active(s) /\ life # EarlierLife
IsLatest(p, a) == a.leaderEpoch = p.leaderEpoch /\ a.current

AlterPartition(s) ==
    LET a == s.a
        p == s.p
        none == [s EXCEPT !.a = NoAlter]
        accepted == /\ IsLatest(p, a) /\ a.from = p.leader /\ a.from \in a.isr /\ a.isr \subseteq p.replicas
                    /\ \A b \in a.isr : MayJoin(s, b, a.lives[b])
        back == {b \in a.isr \ p.isr : s.b[b].up}
    IN IF a.leaderEpoch = 0 THEN {}
       ELSE IF accepted
       THEN {Changes([none EXCEPT !.failed = @ \ back], [Same(s) EXCEPT !.isr = a.isr, !.recovered = TRUE])}
       ELSE {IF s.b[a.from].leaderEpoch = a.leaderEpoch THEN [none EXCEPT !.b[a.from].pending = {}] ELSE none}

\* A timer elects the preferred replica.
PreferLeader(s) ==
    LET t == Changes(s, [Same(s) EXCEPT !.prefers = TRUE])
    IN IF ~Prefers \/ s.p.leader = First(s.p.replicas) \/ (t.p = s.p /\ ~s.owes) THEN {} ELSE {[t EXCEPT !.owes = FALSE]}

Reassign(s, to) ==
    LET p == s.p
    IN IF Cardinality(to) # Cardinality(p.replicas \ p.adding) \/ to = p.replicas \ p.removing THEN {}
       ELSE {Changes(s, [Same(s) EXCEPT !.adding = (p.adding \cup (to \ p.replicas)) \cap to,
                                        !.removing = p.replicas \ to, !.replicas = @ \cup to])}

SetMinISR(s, to) ==
    IF s.minISR = to THEN {}
    ELSE {Become([LearnAll(s, 0) EXCEPT !.minISR = to, !.least = Min(@, to)], [s.p EXCEPT !.elr = {}, !.last = None])}

---------------------------------------------------------------------------
\* Steps; see system.go

\* An unclean election loses the messages that the new leader lacks. So does the end of its
\* recovery, because a deposed leader may have acknowledged more in the meantime.
GiveUp(s, t) ==
    LET l == t.p.leader
    IN IF \/ /\ t.p.leaderEpoch # s.p.leaderEpoch /\ l \notin {None, s.p.leader}
             /\ t.p.recovering /\ l \notin s.p.isr \cup s.p.elr
          \/ s.p.recovering /\ ~t.p.recovering
       THEN [t EXCEPT !.acked = @ \cap UNION {Numbers(t.b[b].log) : b \in t.p.isr}] ELSE t

Give(s, tag, all) == {[tag |-> tag, next |-> GiveUp(s, Spread(t, 0))] : t \in {t \in all : t.p.leaderEpoch <= Epochs}}
Spend(s, tag, all, budget, limit) ==
    IF s.spent[budget] >= limit THEN {} ELSE Give(s, tag, {[t EXCEPT !.spent[budget] = @ + 1] : t \in all})

\* A step's tag: the action, its broker, its argument, and whether it is interrupted.
Tag(does, b, arg) == [does |-> does, b |-> b, arg |-> arg, half |-> FALSE]

\* A controller operation, both complete and with only its first batch committed.
Halves(s, tag, whole, half, budget, limit) ==
    LET paid(all) == IF budget = "none" THEN all
                     ELSE IF s.spent[budget] >= limit THEN {} ELSE {[t EXCEPT !.spent[budget] = @ + 1] : t \in all}
    IN Give(s, tag, paid(whole))
       \cup Spend(s, [tag EXCEPT !.half = TRUE], {[t EXCEPT !.owes = TRUE] : t \in paid(half \ {s})}, "deposed", Deposed)

StepsOf(s, b) ==
    (IF s.written = Messages THEN {} ELSE Give(s, Tag("Produce", b, {}), Produce(s, b)))
    \cup UNION {Give(s, Tag("Fetch", b, {l}), Fetch(s, b, l)) : l \in All}
    \cup UNION {Spend(s, Tag("AskISR", b, {f}), AskISR(s, b, f), "alters", Alters) : f \in All}
    \cup Give(s, Tag("Learn", b, {}), Learn(s, b))
    \cup Halves(s, Tag("Register", b, {}), Register(s, b, FALSE), Register(s, b, TRUE), "none", 0)
    \cup Halves(s, Tag("Unfence", b, {}), Unfence(s, b, FALSE), Unfence(s, b, TRUE), "none", 0)
    \cup Halves(s, Tag("Expire", b, {}), Expire(s, b, FALSE), Expire(s, b, TRUE), "expired", Expired)
    \cup Halves(s, Tag("ShutDown", b, {}), ShutDown(s, b, FALSE), ShutDown(s, b, TRUE), "stops", Stops)
    \cup (IF Stops = 0 THEN {} ELSE Give(s, Tag("Stop", b, {}), Stop(s, b)))
    \cup Spend(s, Tag("Crash", b, {}), Crash(s, b, Len(s.b[b].log)), "crashes", Crashes)
    \cup UNION {Spend(s, Tag("Crash", b, {keep}), {[t EXCEPT !.spent.cuts = @ + 1] : t \in Crash(s, b, keep)}, "crashes",
                      IF s.spent.cuts < Cuts THEN Crashes ELSE 0) : keep \in 0..(Len(s.b[b].log) - 1)}

Steps(s) ==
    UNION {StepsOf(s, b) : b \in All}
    \cup Give(s, Tag("AlterPartition", None, {}), AlterPartition(s))
    \cup Give(s, Tag("PreferLeader", None, {}), PreferLeader(s))
    \cup UNION {Spend(s, Tag("Reassign", None, to), Reassign(s, to), "moves", Moves) : to \in SUBSET All \ {{}}}
    \cup UNION {Spend(s, Tag("SetMinISR", None, {to}), SetMinISR(s, to), "minISRs", MinISRs) : to \in 1..2}

VARIABLE state

Init ==
    state = [p |-> [replicas |-> Replicas, adding |-> {}, removing |-> {}, isr |-> Replicas, elr |-> {},
                    leader |-> First(Replicas), last |-> None, recovering |-> FALSE, leaderEpoch |-> 1],
             registered |-> All, fenced |-> {}, stopping |-> {}, minISR |-> MinISR, owes |-> FALSE,
             b |-> [b \in All |-> [NewBroker(<<>>) EXCEPT !.up = TRUE, !.leader = First(Replicas), !.leaderEpoch = 1,
                                                          !.current = TRUE, !.isr = Replicas]],
             a |-> NoAlter, written |-> 0, acked |-> {}, least |-> MinISR, failed |-> {},
             spent |-> [crashes |-> 0, cuts |-> 0, expired |-> 0, stops |-> 0, moves |-> 0, deposed |-> 0, minISRs |-> 0, alters |-> 0]]
Next == \E step \in Steps(state) : state' = step.next
Spec == Init /\ [][Next]_state

---------------------------------------------------------------------------
\* Properties; see properties.go and faults.go

\* The leader has every acknowledged message, unless an unclean election has lost it.
AckedSurvives ==
    LET l == state.p.leader
    IN l # None /\ ~state.p.recovering =>
         (Leads(state, l) /\ state.b[l].leaderEpoch = state.p.leaderEpoch => state.acked \subseteq Numbers(state.b[l].log))

LeaderInISR      == state.p.leader # None => state.p.leader \in state.p.isr
LeaderHasSession == state.p.leader # None => state.p.leader \in Unfenced(state)
ISRHasSessions   == state.p.leader # None => state.p.isr \ {state.p.leader} \subseteq Unfenced(state)

\* A partition has a leader whenever an in-sync replica may lead or, if none is left, the
\* last known leader may.
LedIfPossible ==
    LET p == state.p
        have == (IF p.isr = {} THEN p.elr ELSE p.isr) \cap p.replicas
        could == IF have = {} THEN {p.last} ELSE have
    IN p.leader = None /\ ~(state.owes /\ Prefers) => could \cap Active(state) = {}

ReplicasOnly ==
    LET p == state.p IN p.isr \cup p.elr \cup p.adding \cup p.removing \subseteq p.replicas /\ p.isr \cap p.elr = {}
MoveEnds ==
    LET p == state.p IN p.adding \cap p.removing = {} /\ (p.adding \cup p.removing # {} => p.isr # p.replicas)

\* An up-to-date leader waits for a new ISR only while its request is in flight.
NoVainWait == \A b \in All : Leads(state, b) /\ state.b[b].current /\ state.b[b].pending # {} => state.a.leaderEpoch # 0

---------------------------------------------------------------------------
\* Mutations, each of which replaces one rule with another operator; see mutations.go

\* A leader adds a replica to the ISR although it has lost its log since it caught up.
KAFKA_14617_MayJoin(s, b, life) == b \in Active(s)

\* A broker that was killed registers as if it had stopped cleanly.
KAFKA_18635_WasClean(n) == TRUE

\* The last known leader is elected although it is fenced.
KAFKA_19522_LastKnownMayLead(p, t) == TRUE

\* An ISR that was computed from an earlier state of the partition is accepted.
KIP_497_IsLatest(p, a) == a.leaderEpoch = p.leaderEpoch
=============================================================================
