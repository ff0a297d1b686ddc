------------------------------ MODULE Snapshot ------------------------------
(* Snapshots. See spec/kraft/snapshot.go. The records below the log start represent   *)
(* the snapshots' contents. Actions read only the epoch of the last of those records. *)
EXTENDS Transition

\* The state machine has written a snapshot of everything below an offset. KIP-630.
TakeSnapshot(r, end) ==
    IF /\ IsUp:: r.role # "Down"
       /\ SnapshotIsLater:: end > Max(r.logStart, Latest(r).end)
       /\ SnapshotInLog:: end <= Len(r.log)
       /\ BelowHighWatermark:: MaySnapshot(r, end)
       /\ BelowFlushed:: end <= FlushedEnd(r)
    THEN Done([r EXCEPT !.snapshots = @ \cup {[end |-> end, epoch |-> EpochBefore(r, end)]}])
    ELSE {}

\* The records below the end of a snapshot are deleted, and so are older snapshots.
AdvanceLogStart(r, to) ==
    IF /\ IsUp:: r.role # "Down"
       /\ LogStartIsLater:: to > r.logStart /\ to <= Len(r.log)
       /\ SnapshotHeld:: MayStartAt(r, to)
    THEN Done([r EXCEPT !.logStart = to, !.snapshots = {s \in @ : s.end >= to}])
    ELSE {}

Complete(f) == f.size > 0 /\ f.position = f.size

\* A follower that was redirected to a snapshot requests the next chunk from its leader.
SendFetchSnapshot(r, dst) ==
    IF /\ IsFollower:: r.role = "Follower"
       /\ ToLeader:: dst = r.election.leader
       /\ IsReceiving:: r.fetching.snapshot.end > 0 /\ ~Complete(r.fetching)
       /\ LogFlushed:: MayAcknowledge(r)
    THEN Send(r, FetchSnapshotRequest(r, dst))
    ELSE {}

\* A leader returns a chunk of a snapshot. The records travel with the last chunk.
HandleFetchSnapshotRequest(r, m, count, size) ==
    LET error == CASE m.epoch < r.election.epoch -> "FENCED_LEADER_EPOCH"
                   [] m.epoch > r.election.epoch -> "UNKNOWN_LEADER_EPOCH"
                   [] OTHER -> IF ~(ServesFetch:: r.role = "Leader") THEN "NOT_LEADER_OR_FOLLOWER"
                               ELSE IF ~(SnapshotHeld:: m.snapshot \in r.snapshots) THEN "SNAPSHOT_NOT_FOUND"
                               ELSE IF ~(PositionInSnapshot:: m.position \in 0..(size - 1)) THEN "POSITION_OUT_OF_RANGE"
                               ELSE "NONE"
        most   == IF error = "NONE" THEN size - m.position ELSE 0
        answer == FetchSnapshotResponse(r, m, error)
    IN IF ~(IsUp:: r.role # "Down") THEN {}
       ELSE IF ~(PartInRange:: count \in 0..most) THEN {}
       ELSE IF error # "NONE" THEN Send(r, answer)
       ELSE {Outcome(r, {[answer EXCEPT !.bytes = count, !.size = size,
                                        !.records = IF count = most THEN Slice(r.log, 0, m.snapshot.end) ELSE <<>>]}, count, FALSE)}

\* A follower adds the chunk to those that it has. A chunk that does not fit, or a leader
\* that no longer has the snapshot, ends the transfer.
HandleFetchSnapshotResponse(r, m) ==
    LET l == Learn(r, m)
        gone == m.epoch = r.election.epoch /\ m.error \in {"SNAPSHOT_NOT_FOUND", "POSITION_OUT_OF_RANGE"}
        f == l.next.fetching
        got == [l.next EXCEPT !.hasFetched = TRUE]
        fits == /\ ~gone /\ f.snapshot = m.snapshot /\ m.position = f.position /\ ~Complete(f)
                /\ f.size \in {0, m.size} /\ m.bytes <= m.size - m.position
        part == [f EXCEPT !.size = m.size, !.position = @ + m.bytes]
    IN IF ~(IsUp:: r.role # "Down") THEN {}
       ELSE IF ~l.further /\ ~gone THEN Done(l.next)
       ELSE IF ~(FromLeader:: l.next.role = "Follower" /\ l.next.election.leader = m.src) THEN Done(l.next)
       ELSE IF ~(IsReceiving:: f.snapshot.end > 0) THEN Done(l.next)
       ELSE IF ~(PartFits:: fits) THEN Done([got EXCEPT !.fetching = NoFetching])
       ELSE IF m.bytes = 0 THEN Done(got)
       ELSE Done([got EXCEPT !.fetching = IF Complete(part) THEN [part EXCEPT !.contents = m.records] ELSE part])

\* The follower has received the whole snapshot, and replaces its log with an empty one
\* that starts at the snapshot's end.
InstallSnapshot(r) ==
    LET s == r.fetching.snapshot
        log == r.fetching.contents
    IN IF /\ IsFollower:: r.role = "Follower"
          /\ SnapshotReceived:: s.end > 0 /\ Complete(r.fetching)
          /\ SnapshotWanted:: Wants(r, s)
          /\ LogFlushed:: MayAcknowledge(r)
       THEN Done(TakeVoters([r EXCEPT !.log = log, !.disk = log, !.snapshots = {s}, !.logStart = s.end,
                                      !.highWatermark = s.end, !.fetching = NoFetching]))
       ELSE {}

\* The received chunks are damaged or do not fit on the disk.
AbandonSnapshot(r) ==
    IF IsReceiving:: r.fetching.snapshot.end > 0 THEN Done([r EXCEPT !.fetching = NoFetching]) ELSE {}
=============================================================================
