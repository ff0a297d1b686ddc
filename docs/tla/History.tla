------------------------------- MODULE History -------------------------------
(* The history variables that properties use. See spec/kraft/history.go. No action *)
(* reads them. As in Go, they are part of the state, so that both versions count the  *)
(* same states.                                                                       *)
EXTENDS Transition

NewGhost ==
    [\* The records below the highest high watermark that any leader ever had, and for
     \* each the epoch of the leader that exposed it first.
     exposed |-> <<>>, exposedIn |-> <<>>,
     \* The records that every later leader must have, each with the epoch e in which a
     \* majority of the voters flushed their logs through a record of e at or after it.
     chosen |-> <<>>, chosenIn |-> <<>>,
     \* Where each epoch started, by epoch.
     starts |-> <<>>,
     \* For each leader with a pending read, the end of the exposed records when it began.
     readFloor |-> [i \in Replicas |-> 0]]

\* Whether a step of a replica may change the history.
Concerns(old, now) ==
    \/ now.role = "Leader" /\ (old.role # "Leader" \/ now.highWatermark # old.highWatermark)
    \/ old.reading # now.reading
    \/ old.disk # now.disk

Repeated(n, e) == [k \in 1..n |-> e]

\* Records the leader and the start offset of an epoch. Entries are ordered by epoch, so
\* that the history does not depend on the order in which the leaders were elected.
NoteLeader(starts, now) ==
    LET me == [offset |-> now.epochStart, epoch |-> now.election.epoch, leader |-> now.id,
               previous |-> IF now.epochStart > 0 THEN now.log[now.epochStart].epoch ELSE 0]
    IN IF \E k \in DOMAIN starts : starts[k].epoch = me.epoch /\ starts[k].leader = me.leader
       THEN starts
       ELSE SelectSeq(starts, LAMBDA s : s.epoch <= me.epoch) \o <<me>> \o SelectSeq(starts, LAMBDA s : s.epoch > me.epoch)

\* If a majority in now's epoch have flushed a record of that epoch, their common prefix is
\* chosen. Replicas that are down count too: a crash may leave more records than were known
\* to be flushed, and the replica restarts with them.
NoteChosen(g, all, now) ==
    LET e == now.election.epoch
        holders  == {i \in Voters : all[i].election.epoch = e /\ LastEpoch(all[i].disk) = e}
        majority == Cardinality(Voters) \div 2 + 1
        \* The holder such that majority - 1 others have flushed at least as much.
        before(i, j) == Len(all[i].disk) > Len(all[j].disk) \/ (Len(all[i].disk) = Len(all[j].disk) /\ i < j)
        by   == all[CHOOSE i \in holders : Cardinality({j \in holders : before(j, i)}) = majority - 1].disk
        from == Len(g.chosen)
    IN IF e = 0 \/ Cardinality(holders) < majority \/ Len(by) <= from THEN g
       ELSE [g EXCEPT !.chosen = @ \o Slice(by, from, Len(by)), !.chosenIn = @ \o Repeated(Len(by) - from, e)]

\* The same for changing voter sets: a prefix is chosen by a majority of the set in its
\* last KRaftVoters record. It may therefore end at the end of a replica's durable log, or
\* before a record with a new set.
NoteChosenBySets(g, all, now) ==
    LET e == now.election.epoch
        holders == {i \in Replicas : all[i].election.epoch = e /\ LastEpoch(all[i].disk) = e}
        from    == Len(g.chosen)
        SetAt(log, end) == LET set == LastVoters(Slice(log, 0, end)) IN IF set = {} THEN Voters ELSE set
        IsChosen(log, end) ==
            LET set == SetAt(log, end)
            IN Cardinality({i \in holders \cap set : Len(all[i].disk) >= end}) >= Cardinality(set) \div 2 + 1
        \* The end of each durable log, and the offset before each of its voter sets.
        ends(i) == {end \in {Len(all[i].disk)} \cup {k - 1 : k \in VotersAt(all[i].disk)} :
                       end > from /\ all[i].disk[end].epoch = e}
        found   == UNION {{<<i, end>> : end \in {end \in ends(i) : IsChosen(all[i].disk, end)}} : i \in holders}
        most    == CHOOSE f \in found : \A o \in found : o[2] <= f[2]
    IN IF e = 0 \/ found = {} THEN g
       ELSE [g EXCEPT !.chosen = @ \o Slice(all[most[1]].disk, from, most[2]), !.chosenIn = @ \o Repeated(most[2] - from, e)]

\* The history after a step of replica i from old.
Observe(g, all, i, old) ==
    LET now == all[i]
        led == IF now.role = "Leader" /\ old.role # "Leader" THEN [g EXCEPT !.starts = NoteLeader(@, now)] ELSE g
        chose == IF Dynamic THEN NoteChosenBySets(led, all, now) ELSE NoteChosen(led, all, now)
        from == Len(chose.exposed)
        upTo == Min(now.highWatermark, Len(now.log))
        shown == IF now.role = "Leader" /\ now.highWatermark > from
                 THEN [chose EXCEPT !.exposed = @ \o Slice(now.log, from, upTo),
                                    !.exposedIn = @ \o Repeated(upTo - from, now.election.epoch)]
                 ELSE chose
    IN IF now.reading /\ (~old.reading \/ now.readRound # old.readRound)
       THEN [shown EXCEPT !.readFloor[i] = Len(shown.exposed)]
       ELSE IF old.reading /\ ~now.reading THEN [shown EXCEPT !.readFloor[i] = 0]
       ELSE shown

\* Whether each epoch in a log begins where its leader began it, after a record of the same
\* epoch as in the leader's log.
Follows(starts, log) ==
    /\ Ascending(log)
    /\ \A k \in 1..Len(log) :
         LET previous == IF k = 1 THEN 0 ELSE log[k - 1].epoch
             begins   == {n \in DOMAIN starts : starts[n].epoch = log[k].epoch}
         IN \/ log[k].epoch = previous
            \/ /\ begins # {}
               /\ LET s == starts[CHOOSE n \in begins : \A o \in begins : n <= o]
                  IN s.offset = k - 1 /\ s.previous = previous

\* Whether a leader of the given epoch lacks a record of history that was established
\* in an earlier epoch, or in its own.
Missing(log, epoch, history, in) ==
    \E k \in (CommonPrefix(log, history) + 1)..Len(in) : in[k] <= epoch

\* A majority of the voters have flushed every record below a leader's high watermark, and
\* the last of those records is of the leader's epoch.
FlushedByMajority(all, leader) ==
    LET hw == leader.highWatermark
        set == IF LastVoters(leader.log) = {} THEN Voters ELSE LastVoters(leader.log)
    IN /\ hw > 0 /\ hw <= Len(leader.log) /\ leader.log[hw].epoch = leader.election.epoch
       /\ Cardinality({i \in set : CommonPrefix(all[i].disk, leader.log) >= hw}) >= Cardinality(set) \div 2 + 1
=============================================================================
