-------------------------------- MODULE Log --------------------------------
(* A log is a sequence of records [epoch, origin, kind, voters]. Offsets count from 0 *)
(* and ends are exclusive, so the record at offset o is log[o + 1]. See               *)
(* spec/kraft/values/log.go, which stores consecutive equal records as one run.       *)
EXTENDS Integers, Sequences, FiniteSets

Min(a, b) == IF a < b THEN a ELSE b
Max(a, b) == IF a > b THEN a ELSE b

LastEpoch(log) == IF log = <<>> THEN 0 ELSE log[Len(log)].epoch

\* The records in the offset range [from, to).
Slice(log, from, to) == SubSeq(log, from + 1, to)

\* The offset up to which two sequences are the same.
CommonPrefix(a, b) ==
    IF a = b THEN Len(a)
    ELSE LET n == Min(Len(a), Len(b))
             differ == {k \in 1..n : a[k] # b[k]}
         IN IF differ = {} THEN n ELSE (CHOOSE k \in differ : \A o \in differ : k <= o) - 1

Ascending(log) == \A k \in 2..Len(log) : log[k - 1].epoch <= log[k].epoch

\* The largest epoch in the log that is not above e, and the offset where it ends. If all
\* epochs are larger, the result is e and the start of the log. KIP-595.
EndOffsetForEpoch(log, e) ==
    LET upTo == {k \in 1..Len(log) : log[k].epoch <= e}
    IN IF upTo = {} THEN [epoch |-> e, end |-> 0]
       ELSE LET k == CHOOSE k \in upTo : \A o \in upTo : o <= k
            IN [epoch |-> log[k].epoch, end |-> k]

\* The 1-based positions of the KRaftVoters records, and the voter set of the last one, or
\* {} if there is none.
VotersAt(log) == {k \in 1..Len(log) : log[k].kind = "KRaftVoters"}
Last(at)      == CHOOSE k \in at : \A o \in at : o <= k
LastVoters(log) == IF VotersAt(log) = {} THEN {} ELSE log[Last(VotersAt(log))].voters

\* Whether an offset lies inside the batch in which a leader writes the voter set, after
\* its LeaderChange or in an upgrade. No replica ever holds part of a batch.
CutsBatch(log, o) ==
    IF o <= 0 \/ o >= Len(log) THEN FALSE
    ELSE \/ log[o + 1].kind = "KRaftVersion" /\ log[o + 1].voters = {}
         \/ log[o + 1].kind = "KRaftVoters" /\ log[o].kind = "KRaftVersion"

\* Log matching of two logs: beyond the common prefix they share no (epoch, offset).
Matches(a, b) ==
    \A k \in (CommonPrefix(a, b) + 1)..Min(Len(a), Len(b)) : a[k].epoch # b[k].epoch
=============================================================================
