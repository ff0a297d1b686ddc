----------------------------- MODULE Environment -----------------------------
(* Crashes and restarts of one replica. See spec/kraft/environment.go. Module System  *)
(* has the network's actions.                                                         *)
EXTENDS Transition

\* The logs that a crash may leave. Any prefix of an unflushed append may survive, and an
\* unflushed truncation may be applied fully, partly or not at all. If records were
\* appended before a truncation was flushed, the old tail may follow the new records.
Survivors(r) ==
    LET common == FlushedEnd(r)
        mixed  == {Slice(r.log, 0, o) \o Slice(r.disk, o, Len(r.disk)) : o \in
                      {o \in (common + 1)..(Min(Len(r.log), Len(r.disk)) - 1) : ~CutsBatch(r.log, o) /\ ~CutsBatch(r.disk, o)}}
    IN {Slice(r.log, 0, o) : o \in {o \in common..Len(r.log) : ~CutsBatch(r.log, o)}}
       \cup {Slice(r.disk, 0, o) : o \in {o \in common..Len(r.disk) : ~CutsBatch(r.disk, o)}}
       \cup {l \in mixed : Ascending(l)}

\* The process stops, and the machine may lose power. The quorum-state file is replaced
\* atomically. A snapshot and the log start are durable once they exist.
Crash(r, kept) ==
    IF /\ IsUp:: r.role # "Down"
       /\ KeepInRange:: kept \in Survivors(r)
    THEN {Outcome(TakeVoters([LeaveRole(r) EXCEPT
                      !.role = "Down", !.log = kept, !.disk = kept, !.highWatermark = Unknown,
                      !.fetching = NoFetching, !.election = r.stored]), {}, kept, FALSE)}
    ELSE {}

\* The process stops and loses its directory. It restarts under its old id.
LoseDisk(r) ==
    IF IsUp:: r.role # "Down"
    THEN Done([NewReplica(r.id) EXCEPT !.role = "Down"])
    ELSE {}

\* A process starts from its disk, by the rules of QuorumState.initialize.
Restart(r) ==
    IF ~(IsDown:: r.role = "Down") THEN {}
    ELSE IF r.stored.epoch < LastEpoch(r.log) THEN Done(BecomeUnattached(r, LastEpoch(r.log)))
    ELSE LET found == [r EXCEPT !.election = r.stored]
             role  == RoleAtStart(found)
         IN Done([found EXCEPT !.role = role, !.granted = IF role = "Candidate" THEN {r.id} ELSE @])
=============================================================================
