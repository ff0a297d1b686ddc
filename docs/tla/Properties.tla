------------------------------ MODULE Properties ------------------------------
(* The properties of spec/kraft/invariants.go, with the same names. Properties of     *)
(* steps are action properties here. Reachability (Sometimes) properties are omitted. *)
EXTENDS System

\* An epoch has at most one leader, ever.
ElectionSafety ==
    \A k \in 2..Len(ghost.starts) : ghost.starts[k - 1].epoch # ghost.starts[k].epoch

\* Two logs that hold a record of the same epoch at the same offset are equal up to it.
LogMatching == \A i, j \in Replicas : i < j => Matches(replica[i].log, replica[j].log)

\* A pair (epoch, offset) always identifies the same record and the same prefix before it.
UniqueEpochOffset == \A i \in Replicas : Follows(ghost.starts, replica[i].log)

\* A leader holds every record chosen in its epoch or before.
LeaderCompleteness ==
    \A i \in Replicas : replica[i].role = "Leader" =>
        ~Missing(replica[i].log, replica[i].election.epoch, ghost.chosen, ghost.chosenIn)

\* A record below any high watermark ever exposed is never lost.
CommittedStable ==
    \A i \in Replicas :
        /\ replica[i].highWatermark <= Len(replica[i].log)
        /\ replica[i].role = "Leader" =>
             ~Missing(replica[i].log, replica[i].election.epoch, ghost.exposed, ghost.exposedIn)

\* Below their high watermarks two replicas hold the same records.
StateMachineSafety ==
    /\ \A i \in Replicas :
         LET r == replica[i]
             hw == Min(Min(r.highWatermark, Len(r.log)), Len(ghost.exposed))
         IN hw > 0 => CommonPrefix(r.log, ghost.exposed) >= hw
    /\ \A i, j \in Replicas : i < j =>
         LET hw == Min(Min(replica[i].highWatermark, replica[j].highWatermark),
                       Min(Len(replica[i].log), Len(replica[j].log)))
         IN hw > 0 => CommonPrefix(replica[i].log, replica[j].log) >= hw

\* No replica takes a record for committed that no leader has exposed.
HighWatermarkExposed == \A i \in Replicas : replica[i].highWatermark <= Len(ghost.exposed)

\* A replica's role matches its election state, and the fields of other roles are zero.
RoleFieldsClear ==
    \A i \in Replicas : LET r == replica[i]
                            e == replica[i].election IN
        /\ e.epoch = 0 => e.leader = Nobody
        /\ r.role \in {"Leader", "Resigned"} => e.leader = i
        /\ r.role = "Follower" => e.leader \notin {i, Nobody}
        /\ r.role = "Candidate" => e.leader = Nobody /\ e.voted = i
        /\ r.role = "Unattached" => e.leader = Nobody
        /\ r.role # "Leader" => r.epochStart = 0 /\ r.end = NoEnds /\ r.readRound = 0 /\ ~r.leaderChangeWritten
        /\ ~r.reading => r.confirmed = {} /\ r.readOffset = 0
        /\ r.reading => r.role = "Leader"
        /\ r.role \notin {"Candidate", "Prospective"} => r.granted = {}
        /\ r.role # "Follower" => ~r.hasFetched

\* Every record below the log start is in a snapshot that the replica holds.
SnapshotCovers ==
    \A i \in Replicas : replica[i].logStart > 0 => \E s \in replica[i].snapshots : s.end >= replica[i].logStart

\* A replica's log continues from each snapshot that the replica holds.
LogContiguity == \A i \in Replicas : \A s \in replica[i].snapshots : Contains(replica[i], s)

\* A snapshot holds only exposed records.
SnapshotCommitted ==
    \A i \in Replicas : \A s \in replica[i].snapshots :
        s.end <= Len(ghost.exposed) /\ ghost.exposed[s.end].epoch = s.epoch

\* The current voter set is that of the last KRaftVoters record, committed or not.
VoterSetFromLog == \A i \in Replicas : replica[i].voters = LastVoters(replica[i].log)

\* The set before a KRaftVoters record, {} if it is the first.
SetBefore(log, k) == LastVoters(Slice(log, 0, k - 1))

\* A log has at most one voter set change that was never exposed.
OneChange ==
    \A i \in Replicas :
        LET log == replica[i].log
        IN Cardinality({k \in VotersAt(log) : /\ k > CommonPrefix(log, ghost.exposed)
                                             /\ SetBefore(log, k) \notin {{}, log[k].voters}}) <= 1

\* No voter set in a log is empty, and the majorities of consecutive sets overlap.
QuorumOverlap ==
    \A i \in Replicas :
        LET log == replica[i].log
        IN \A k \in VotersAt(log) :
             LET was == SetBefore(log, k)
                 now == log[k].voters
             IN /\ now # {}
                /\ was # {} => (Cardinality(was) \div 2 + 1) + (Cardinality(now) \div 2 + 1) > Cardinality(was \cup now)

Invariants ==
    /\ ElectionSafety /\ LogMatching /\ UniqueEpochOffset /\ LeaderCompleteness
    /\ CommittedStable /\ StateMachineSafety /\ RoleFieldsClear
    /\ SnapshotCovers /\ LogContiguity /\ SnapshotCommitted
    /\ VoterSetFromLog /\ OneChange /\ QuorumOverlap

---------------------------------------------------------------------------
\* Properties of steps. They exempt the loss of a disk, which erases the state that they
\* constrain, and a crash may lose the high watermark.
KeptDisk == spent'.disks = spent.disks
Alive(i) == KeptDisk /\ spent'.crashes = spent.crashes /\ "Down" \notin {replica[i].role, replica'[i].role}

\* A read sees at least everything acknowledged before it began.
ReadSees ==
    \A i \in Replicas :
        /\ replica[i].reading /\ ~replica'[i].reading
        /\ replica'[i].role = "Leader" /\ replica'[i].election.epoch = replica[i].election.epoch
        => replica[i].readOffset >= ghost.readFloor[i]
LinearizableRead == [][ReadSees]_vars

\* A leader never changes or removes a record of its log.
OnlyAppends ==
    \A i \in Replicas : Alive(i) /\ replica[i].role = "Leader" /\ replica'[i].role = "Leader"
        => CommonPrefix(replica[i].log, replica'[i].log) = Len(replica[i].log)
LeaderAppendOnly == [][OnlyAppends]_vars

\* A replica's epoch never decreases, even across restarts.
EpochKept == KeptDisk => \A i \in Replicas : replica'[i].election.epoch >= replica[i].election.epoch
MonotonicEpoch == [][EpochKept]_vars

\* A replica's high watermark never decreases while its process runs, except that a new
\* leader starts without one.
HighWatermarkKept ==
    \A i \in Replicas : Alive(i) /\ ~(replica[i].role # "Leader" /\ replica'[i].role = "Leader")
        => replica'[i].highWatermark >= replica[i].highWatermark
MonotonicHighWatermark == [][HighWatermarkKept]_vars

\* The log start never decreases, even across restarts.
LogStartKept == KeptDisk => \A i \in Replicas : replica'[i].logStart >= replica[i].logStart
MonotonicLogStart == [][LogStartKept]_vars

\* Within an epoch a replica never changes or forgets its vote.
VoteKept ==
    KeptDisk => \A i \in Replicas :
        replica'[i].election.epoch = replica[i].election.epoch /\ replica[i].election.voted # Nobody
        => replica'[i].election.voted = replica[i].election.voted
VoteOnce == [][VoteKept]_vars

\* A majority has flushed the log up to the high watermark, ending in the leader's epoch.
ExposesFlushed ==
    \A i \in Replicas :
        replica'[i].role = "Leader" /\ replica'[i].highWatermark > replica[i].highWatermark
        => FlushedByMajority(replica', replica'[i])
HwSound == [][ExposesFlushed]_vars
=============================================================================
