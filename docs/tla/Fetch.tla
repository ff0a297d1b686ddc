-------------------------------- MODULE Fetch --------------------------------
(* Pull-based replication. See spec/kraft/fetch.go.                                   *)
EXTENDS Commit

\* A follower requests the records after its log, which acknowledges its whole log
\* (KAFKA-10533). A replica without a leader, and an observer, fetch from any known
\* replica.
SendFetch(r, dst) ==
    IF /\ IsFetcher:: r.role \in {"Follower", "Unattached"}
       /\ ToOther:: dst \notin {r.id, Nobody}
       /\ ToLeader:: r.role = "Unattached" \/ r.id \notin VoterSet(r) \/ dst = r.election.leader
       /\ LogFlushed:: MayAcknowledge(r)
    THEN Send(r, FetchRequest(r, dst))
    ELSE {}

\* A leader responds with any non-empty prefix of the following records, with the point
\* where the logs diverge, or with the snapshot to fetch instead. A valid fetch
\* acknowledges all earlier records. A fetch that finds no new records may be parked.
HandleFetchRequest(r, m, count, park) ==
    LET error == CASE m.epoch < r.election.epoch -> "FENCED_LEADER_EPOCH"
                   [] m.epoch > r.election.epoch -> "UNKNOWN_LEADER_EPOCH"
                   [] m.epoch = r.election.epoch /\ ~(ServesFetch:: r.role = "Leader") -> "NOT_LEADER_OR_FOLLOWER"
                   [] OTHER -> "NONE"
        fork  == EndOffset(r, m.lastEpoch)
        above == error = "NONE" => (NotBelowLog:: ~BelowLog(r, m))
        valid == /\ above /\ m.offset >= r.logStart
                 /\ m.offset = 0 \/ (fork.epoch = m.lastEpoch /\ m.offset <= fork.end)
        most  == IF error = "NONE" /\ valid THEN Len(r.log) - m.offset ELSE 0
        \* The leader records the acknowledged offset.
        \* An observer that becomes a voter counts at once.
        told  == [r EXCEPT !.end[m.src] = m.offset]
        noted == IF ~(FetchIsValid:: CountsAsProgress(r, m, valid)) THEN r
                 ELSE IF OfVoter:: m.src \in VoterSet(r) THEN AdvanceHighWatermark(told)
                 ELSE IF Dynamic THEN told ELSE r
        answer == FetchResponse(noted, m, "NONE")
    IN IF ~(IsUp:: r.role # "Down") THEN {}
       ELSE IF ~(PrefixInRange:: count >= 0 /\ count <= most /\ (count > 0 \/ most = 0 \/ park)) THEN {}
       ELSE IF error # "NONE" THEN {Outcome(r, {FetchResponse(r, m, error)}, count, park)}
       ELSE IF park THEN {Outcome(noted, {}, count, TRUE)}
       ELSE {Outcome(noted,
                     {IF ~above THEN [answer EXCEPT !.snapshot = Latest(r)]
                      ELSE IF valid THEN [answer EXCEPT !.records = Slice(r.log, m.offset, m.offset + count)]
                      ELSE [answer EXCEPT !.diverging = TRUE, !.divergingEpoch = fork.epoch, !.divergingEnd = fork.end]},
                     count, FALSE)}

\* A follower truncates its log at the divergence, starts fetching the named snapshot if it
\* needs it, or appends the records. It adopts the high watermark up to its own log end.
HandleFetchResponse(r, m) ==
    LET l == IF TakesLate(r, m) THEN [next |-> r, further |-> TRUE] ELSE Learn(r, m)
        f == l.next
        fromLeader == FromLeader:: f.role = "Follower" /\ f.election.leader = m.src
        toSnapshot == NamesSnapshot:: m.snapshot.end > 0
        got == IF f.role = "Follower" THEN [f EXCEPT !.hasFetched = TRUE] ELSE f
        cut == Min(TruncationPoint(got, m), Len(got.log))
        filled == TakeVoters([got EXCEPT !.log = @ \o m.records])
        hw == Min(m.highWatermark, Len(filled.log))
    IN IF ~(IsUp:: r.role # "Down") THEN {}
       ELSE IF ~l.further \/ ~(TakesLate(r, m) \/ fromLeader) THEN Done(f)
       ELSE IF ~(AnswersFetch:: m.offset = Len(f.log) /\ m.lastEpoch = LastEpoch(f.log)) THEN Done(f)
       ELSE IF toSnapshot /\ ~(SnapshotWanted:: Wants(f, m.snapshot)) THEN Done(f)
       ELSE IF FetchDiverges:: m.diverging THEN Done(TakeVoters([got EXCEPT !.log = Slice(@, 0, cut)]))
       ELSE IF toSnapshot THEN Done(IF got.fetching.snapshot = m.snapshot THEN got
                                    ELSE [got EXCEPT !.fetching = [NoFetching EXCEPT !.snapshot = m.snapshot]])
       ELSE IF m.records # <<>> /\ ~(TruncationFlushed:: MayAppend(got)) THEN Done(got)
       ELSE IF MovesForward:: hw > filled.highWatermark THEN Done([filled EXCEPT !.highWatermark = hw])
       ELSE Done(filled)

\* The log becomes durable up to an offset, including any truncation. A leader counts its
\* flushed records as replicated on itself.
Flush(r, count) ==
    IF /\ IsUp:: r.role # "Down"
       /\ SomethingToFlush:: ~Flushed(r)
       /\ FlushInRange:: count >= FlushedEnd(r) /\ count <= Len(r.log)
    THEN LET next == [r EXCEPT !.disk = Slice(r.log, 0, count)]
         IN Done(IF r.role = "Leader" THEN AdvanceHighWatermark(next) ELSE next)
    ELSE {}
=============================================================================
