------------------------------- MODULE Models -------------------------------
(* The models of spec/kraft/models/models.go. Written by `go run ./bench/tla -write`; a test    *)
(* checks that it is up to date.                                                   *)
EXTENDS Integers, Sequences, FiniteSets

CONSTANT Model \* the name of the model to check

\* a quorum of one: it elects itself, commits what it has flushed, restarts, reads, resigns.
Model_single ==
    [voters |-> 1, observers |-> 0, preVote |-> {1}, epochs |-> 3, stand |-> <<>>,
     records |-> 2, crashes |-> 2, disks |-> 0, reads |-> 1, resigns |-> 1,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {}, mergeFlush |-> FALSE,
     staysDown |-> TRUE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* two voters: a majority is both.
Model_pair ==
    [voters |-> 2, observers |-> 0, preVote |-> {1, 2}, epochs |-> 3, stand |-> <<>>,
     records |-> 1, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 2, immediate |-> {}, silent |-> {}, mergeFlush |-> FALSE,
     staysDown |-> TRUE, bootstrap |-> TRUE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* elections without Pre-Vote, two messages in flight.
Model_election ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 2, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* Pre-Vote: prospective voters, and followers that refuse them.
Model_prevote ==
    [voters |-> 3, observers |-> 0, preVote |-> {1, 2, 3}, epochs |-> 2, stand |-> <<>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* Pre-Vote, whole exchanges at once.
Model_prevote_exchanges ==
    [voters |-> 3, observers |-> 0, preVote |-> {1, 2, 3}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 1,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "EndQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* a rolling upgrade: A knows pre-votes, B and C do not.
Model_upgrade ==
    [voters |-> 3, observers |-> 0, preVote |-> {1}, epochs |-> 2, stand |-> <<>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* a leader commits its LeaderChange record, and a client's.
Model_commit ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 1, stand |-> <<{1}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* figure 8 and KAFKA-12619: A and C lead by turns, whole exchanges at once.
Model_figure8 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 4, stand |-> <<{1}, {3}, {1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* figure 8 with single messages: A, C, A, C.
Model_figure8_messages ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 4, stand |-> <<{1}, {3}, {1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* KAFKA-10527: a leader that loses its unflushed tail.
Model_leader_restart ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 1, stand |-> <<{1}>>,
     records |-> 2, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> TRUE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* KAFKA-10661 and votes over a restart.
Model_vote_restart ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 1, stand |-> <<{1, 3}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> TRUE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* KAFKA-10533: what is acknowledged and what is on disk.
Model_flush ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* KAFKA-13141: a follower with records that its leader never had.
Model_divergence ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 3, stand |-> <<{1}, {3}, {1}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* a crash between a truncation and its flush.
Model_truncation_flush ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 3, stand |-> <<{3}, {1}, {3}>>,
     records |-> 1, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* a follower that has diverged, whole exchanges at once.
Model_truncation ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* a fetch response that arrives when its follower leads.
Model_late_leader ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 4, stand |-> <<{1}, {3}, {2}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* messages that outlive their connection, and copies.
Model_late ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {1, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 1, inFlight |-> 2, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* linearizable reads over a change of leader.
Model_reads ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 1, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote"}, silent |-> {}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* leaders that are shut down.
Model_resign ==
    [voters |-> 3, observers |-> 0, preVote |-> {1, 2, 3}, epochs |-> 2, stand |-> <<>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 1,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* leaders that are cut off give up.
Model_check_quorum ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 1,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> TRUE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* an observer finds the leader and follows.
Model_observer ==
    [voters |-> 2, observers |-> 1, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {1, 2}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* an observer beside three voters, over a change of leader.
Model_observer_three ==
    [voters |-> 3, observers |-> 1, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {1, 3}>>,
     records |-> 2, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* two linearizable reads, and votes that are asked for meanwhile.
Model_reads_two ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 2, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "Fetch"}, silent |-> {}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* four voters: an even majority.
Model_four ==
    [voters |-> 4, observers |-> 0, preVote |-> {}, epochs |-> 1, stand |-> <<{1, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 2, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* five voters.
Model_five ==
    [voters |-> 5, observers |-> 0, preVote |-> {}, epochs |-> 1, stand |-> <<>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* five voters, a copied message.
Model_five_votes ==
    [voters |-> 5, observers |-> 0, preVote |-> {}, epochs |-> 1, stand |-> <<{1, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 1, inFlight |-> 2, immediate |-> {}, silent |-> {"BeginQuorumEpoch", "Fetch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* the plain box: anybody stands, four epochs, one message in flight.
Model_four_epochs ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 4, stand |-> <<{1, 3}, {1, 3}, {1, 3}, {1, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* Pre-Vote over three epochs: A or C stand.
Model_prevote_epochs ==
    [voters |-> 3, observers |-> 0, preVote |-> {1, 2, 3}, epochs |-> 3, stand |-> <<{1, 3}, {1, 3}, {1, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* four voters, two epochs.
Model_four_two_epochs ==
    [voters |-> 4, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* several rounds of divergence: A, C, A, C lead, with a client's record.
Model_divergence_rounds ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 4, stand |-> <<{1}, {3}, {1}, {3}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* two crashes over two epochs, everything else at once.
Model_crashes ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 3, stand |-> <<{1}, {3}, {1}>>,
     records |-> 1, crashes |-> 2, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* A or C stand in five epochs.
Model_five_epochs ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 5, stand |-> <<{1, 3}, {1, 3}, {1, 3}, {1, 3}, {1, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* A stands first, then A or C in five more epochs: more than a thousand million states.
Model_six_epochs ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 6, stand |-> <<{1}, {1, 3}, {1, 3}, {1, 3}, {1, 3}, {1, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* three messages in flight.
Model_three_in_flight ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {1, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 3, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* fetches that wait at the leader.
Model_parked ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 2, immediate |-> {"Vote"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> TRUE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* snapshots: the log starts later, and whoever is behind or has nothing fetches a snapshot in two parts.
Model_snapshot ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 1, stand |-> <<{1}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 2,
     parts |-> 2, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* a snapshot for a follower that has diverged, whole exchanges at once.
Model_snapshot_diverged ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 3, stand |-> <<{1}, {3}, {1}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* a new leader while a snapshot is on its way in two parts.
Model_snapshot_transfer ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 2,
     parts |-> 2, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* a crash around snapshots: what is on disk.
Model_snapshot_crash ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 2,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* snapshots with single messages, one of which outlives its connection or is copied.
Model_snapshot_late ==
    [voters |-> 2, observers |-> 1, preVote |-> {}, epochs |-> 1, stand |-> <<{1}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 1, inFlight |-> 2, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 2,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* snapshots over three epochs, with a client's record, fetches with single messages.
Model_snapshot_epochs ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 3, stand |-> <<{1}, {3}, {1}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 2,
     parts |-> 2, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* a voter that comes back under its old id without its disk.
Model_lost_disk ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 1, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* a third voter joins two, from empty disks: the first leader writes the set, and a candidate may be unknown to those who vote for it.
Model_add_voter ==
    [voters |-> 2, observers |-> 1, preVote |-> {}, epochs |-> 3, stand |-> <<{1, 2}, {1, 3}, {1, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 1, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* a fourth voter joins three: the majority grows with the set.
Model_add_fourth ==
    [voters |-> 3, observers |-> 1, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {2, 4}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 1, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* a leader takes itself out of four voters, and commits that and a client's record without counting itself, or loses both to another.
Model_remove_leader ==
    [voters |-> 4, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 1, updates |-> 0, changing |-> {1},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* with Pre-Vote: a leader that was taken out resigns and goes on as an observer, while another is elected without it.
Model_leader_leaves ==
    [voters |-> 3, observers |-> 0, preVote |-> {1, 2, 3}, epochs |-> 2, stand |-> <<{1}, {1, 2}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "EndQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch", "EndQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 1, updates |-> 0, changing |-> {1},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* of two voters the leader is taken out, and stops before the other has the record: it has to be elected once more, from outside of its own set.
Model_one_of_two ==
    [voters |-> 2, observers |-> 0, preVote |-> {}, epochs |-> 4, stand |-> <<{1}, {2}, {1}, {2}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 1, updates |-> 0, changing |-> {1},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* two of three voters are removed one after the other, until one decides alone.
Model_remove_two ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {1, 2}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 2, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* changes of two leaders, of which one knows nothing of the other's (raft-dev 2015).
Model_two_changes ==
    [voters |-> 4, observers |-> 0, preVote |-> {}, epochs |-> 3, stand |-> <<{1}, {2}, {1}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 2, updates |-> 0, changing |-> {1, 4},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* a voter is described anew in the set, before and after another joins.
Model_update_voter ==
    [voters |-> 2, observers |-> 1, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {1, 2, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 1, removes |-> 0, updates |-> 1, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* a voter joins and one leaves, with single messages, two in flight.
Model_voters_messages ==
    [voters |-> 2, observers |-> 1, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {1, 2, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 2, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 1, removes |-> 1, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* the same, and one message outlives its connection or is copied.
Model_voters_late ==
    [voters |-> 2, observers |-> 1, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {1, 2, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 1, inFlight |-> 2, immediate |-> {}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 1, removes |-> 1, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* the voter set is in a snapshot, and the log begins behind it.
Model_voters_snapshot ==
    [voters |-> 2, observers |-> 1, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {1, 2, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 0, adds |-> 1, removes |-> 1, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* a crash takes a change of the voter set that was not flushed, and a restart reads the set that is left.
Model_voters_crash ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {2}>>,
     records |-> 1, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 2, updates |-> 0, changing |-> {2, 3},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* the same without a client's record.
Model_remove_two_crash ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {2}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "EndQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 2, updates |-> 0, changing |-> {2, 3},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* a deposed leader truncates a flushed change of the voter set, and then fetches another.
Model_voters_truncated ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {2}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 2, updates |-> 0, changing |-> {3},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* a linearizable read while the set changes, by a leader that is taken out of it.
Model_voters_reads ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {1, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 1, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 1, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* the same with four voters, so that two can elect a leader while the third confirms the old one.
Model_removed_leader_reads ==
    [voters |-> 4, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 1, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 1, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* a static quorum of one, and two replicas beside it that stay observers, however often they start.
Model_one_voter ==
    [voters |-> 1, observers |-> 2, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {2}>>,
     records |-> 0, crashes |-> 2, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> FALSE, beginsStatic |-> FALSE]

\* a static quorum is upgraded by any of three leaders, and loses a voter; a later leader may truncate the upgrade.
Model_to_dynamic ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 3, stand |-> <<{1}, {2}, {1}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 1, updates |-> 0, changing |-> {3},
     formed |-> TRUE, beginsStatic |-> TRUE]

\* an upgraded quorum loses two of three voters, so that it no longer overlaps the configured one.
Model_to_dynamic_shrink ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {2}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 2, updates |-> 0, changing |-> {2, 3},
     formed |-> TRUE, beginsStatic |-> TRUE]

\* a crash takes an upgrade that was not flushed, and the next leader may or may not have it.
Model_to_dynamic_crash ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {2}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> TRUE]

\* the only voter upgrades and crashes, while two observers may have the upgrade that it loses.
Model_to_dynamic_observers ==
    [voters |-> 1, observers |-> 2, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {1, 2}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> TRUE]

\* an observer learns of the upgrade from a snapshot, and becomes a voter.
Model_to_dynamic_snapshot ==
    [voters |-> 2, observers |-> 1, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 0, adds |-> 1, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> TRUE]

\* the upgrade with three leaders, a crash and a removal.
Model_to_dynamic_deep ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 3, stand |-> <<{1}, {2}, {1}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 1, updates |-> 0, changing |-> {3},
     formed |-> TRUE, beginsStatic |-> TRUE]

\* conditions of which no other model has each two together.
Model_voters_1_with_pre_vote_A ==
    [voters |-> 1, observers |-> 1, preVote |-> {1}, epochs |-> 2, stand |-> <<{1}, {1, 2}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 2, resigns |-> 0,
     late |-> 1, inFlight |-> 2, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 1, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_voters_1_with_snapshots_1 ==
    [voters |-> 1, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {1}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 2, adds |-> 0, removes |-> 1, updates |-> 1, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_voters_3_with_updates_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1}, epochs |-> 3, stand |-> <<{1}, {3}, {1}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 1, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_observers_1_with_pre_vote_all ==
    [voters |-> 2, observers |-> 1, preVote |-> {1, 2, 3}, epochs |-> 2, stand |-> <<{1}, {2, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 1, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_observers_1_with_reads_2 ==
    [voters |-> 2, observers |-> 1, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {2, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 2, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 1, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_observers_1_with_resignations_1 ==
    [voters |-> 2, observers |-> 1, preVote |-> {1}, epochs |-> 2, stand |-> <<{1}, {2, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 1,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 1, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_observers_1_with_snapshot_parts_2 ==
    [voters |-> 3, observers |-> 1, preVote |-> {1}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 2, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_pre_vote_A_with_records_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 1, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_pre_vote_all_with_records_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1, 2, 3}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_pre_vote_A_with_crashes_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 1,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_pre_vote_all_with_crashes_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1, 2, 3}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_pre_vote_A_with_reads_2 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1}, epochs |-> 3, stand |-> <<{1}, {3}, {1}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 2, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_pre_vote_all_with_reads_2 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1, 2, 3}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 2, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_pre_vote_all_with_late_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1, 2, 3}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 1, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_pre_vote_all_with_snapshots_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1, 2, 3}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 2, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_pre_vote_A_with_removes_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 1,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 1, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_pre_vote_all_with_updates_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1, 2, 3}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 1, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_pre_vote_A_with_in_flight_2 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 1,
     late |-> 0, inFlight |-> 2, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_pre_vote_all_with_in_flight_2 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1, 2, 3}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 2, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_epochs_3_with_crashes_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 3, stand |-> <<{1}, {3}, {1}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_epochs_3_with_resignations_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 3, stand |-> <<{1}, {3}, {1}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 1,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_epochs_3_with_late_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 3, stand |-> <<{1}, {3}, {1}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 1, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_epochs_3_with_snapshot_parts_2 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 3, stand |-> <<{1}, {3}, {1}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 2, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_epochs_3_with_in_flight_2 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 3, stand |-> <<{1}, {3}, {1}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 2, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_records_1_with_resignations_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 1,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_records_1_with_updates_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 1, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 1, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_crashes_1_with_reads_2 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 2, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_crashes_1_with_late_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 1, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_crashes_1_with_snapshot_parts_2 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 2, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_crashes_1_with_adds_1 ==
    [voters |-> 2, observers |-> 1, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {2, 3}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 1, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_crashes_1_with_updates_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 1, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_crashes_1_with_in_flight_2 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 2, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_reads_2_with_resignations_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 2, resigns |-> 1,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_reads_2_with_late_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 2, resigns |-> 0,
     late |-> 1, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_reads_2_with_snapshots_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 2, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 2, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_reads_2_with_removes_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 2, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 1, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_reads_2_with_updates_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 2, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 1, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_reads_2_with_in_flight_2 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 2, resigns |-> 0,
     late |-> 0, inFlight |-> 2, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_resignations_1_with_late_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 1,
     late |-> 1, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_resignations_1_with_snapshots_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 1,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 2, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_resignations_1_with_updates_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 1,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 1, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_late_1_with_snapshots_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 1, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 2, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_late_1_with_adds_1 ==
    [voters |-> 2, observers |-> 1, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {2, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 1, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 1, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_late_1_with_removes_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 1, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 1, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_late_1_with_updates_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 1, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 1, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_snapshots_1_with_updates_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 2, adds |-> 0, removes |-> 0, updates |-> 1, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_snapshots_1_with_in_flight_2 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 2, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 2, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_snapshot_parts_2_with_adds_1 ==
    [voters |-> 2, observers |-> 1, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {2, 3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 2, adds |-> 1, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_snapshot_parts_2_with_removes_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 1,
     parts |-> 2, adds |-> 0, removes |-> 1, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_removes_1_with_updates_1 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 1, updates |-> 1, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_updates_1_with_in_flight_2 ==
    [voters |-> 3, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 2, immediate |-> {"Vote", "BeginQuorumEpoch"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 1, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* conditions of which no other model has each two together.
Model_pre_vote_all_with_epochs_3 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1, 2, 3}, epochs |-> 3, stand |-> <<{1}, {3}, {1}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* Kafka 4's settings: a client's record, a crash and a failover, while the leader may leave the voters.
Model_kafka4 ==
    [voters |-> 3, observers |-> 0, preVote |-> {1, 2, 3}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 1, crashes |-> 1, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "EndQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch", "EndQuorumEpoch"}, mergeFlush |-> FALSE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 1, updates |-> 0, changing |-> {1},
     formed |-> TRUE, beginsStatic |-> FALSE]

\* five voters: another leader is elected and commits, while the first does not know it.
Model_five_failover ==
    [voters |-> 5, observers |-> 0, preVote |-> {}, epochs |-> 2, stand |-> <<{1}, {3}>>,
     records |-> 0, crashes |-> 0, disks |-> 0, reads |-> 0, resigns |-> 0,
     late |-> 0, inFlight |-> 1, immediate |-> {"Vote", "BeginQuorumEpoch", "EndQuorumEpoch", "Fetch", "FetchSnapshot"}, silent |-> {"BeginQuorumEpoch"}, mergeFlush |-> TRUE,
     staysDown |-> FALSE, bootstrap |-> FALSE, checkQuorum |-> FALSE, park |-> FALSE, snapshots |-> 0,
     parts |-> 0, adds |-> 0, removes |-> 0, updates |-> 0, changing |-> {},
     formed |-> TRUE, beginsStatic |-> FALSE]

M == CASE Model = "single" -> Model_single
       [] Model = "pair" -> Model_pair
       [] Model = "election" -> Model_election
       [] Model = "prevote" -> Model_prevote
       [] Model = "prevote-exchanges" -> Model_prevote_exchanges
       [] Model = "upgrade" -> Model_upgrade
       [] Model = "commit" -> Model_commit
       [] Model = "figure8" -> Model_figure8
       [] Model = "figure8-messages" -> Model_figure8_messages
       [] Model = "leader-restart" -> Model_leader_restart
       [] Model = "vote-restart" -> Model_vote_restart
       [] Model = "flush" -> Model_flush
       [] Model = "divergence" -> Model_divergence
       [] Model = "truncation-flush" -> Model_truncation_flush
       [] Model = "truncation" -> Model_truncation
       [] Model = "late-leader" -> Model_late_leader
       [] Model = "late" -> Model_late
       [] Model = "reads" -> Model_reads
       [] Model = "resign" -> Model_resign
       [] Model = "check-quorum" -> Model_check_quorum
       [] Model = "observer" -> Model_observer
       [] Model = "observer-three" -> Model_observer_three
       [] Model = "reads-two" -> Model_reads_two
       [] Model = "four" -> Model_four
       [] Model = "five" -> Model_five
       [] Model = "five-votes" -> Model_five_votes
       [] Model = "four-epochs" -> Model_four_epochs
       [] Model = "prevote-epochs" -> Model_prevote_epochs
       [] Model = "four-two-epochs" -> Model_four_two_epochs
       [] Model = "divergence-rounds" -> Model_divergence_rounds
       [] Model = "crashes" -> Model_crashes
       [] Model = "five-epochs" -> Model_five_epochs
       [] Model = "six-epochs" -> Model_six_epochs
       [] Model = "three-in-flight" -> Model_three_in_flight
       [] Model = "parked" -> Model_parked
       [] Model = "snapshot" -> Model_snapshot
       [] Model = "snapshot-diverged" -> Model_snapshot_diverged
       [] Model = "snapshot-transfer" -> Model_snapshot_transfer
       [] Model = "snapshot-crash" -> Model_snapshot_crash
       [] Model = "snapshot-late" -> Model_snapshot_late
       [] Model = "snapshot-epochs" -> Model_snapshot_epochs
       [] Model = "lost-disk" -> Model_lost_disk
       [] Model = "add-voter" -> Model_add_voter
       [] Model = "add-fourth" -> Model_add_fourth
       [] Model = "remove-leader" -> Model_remove_leader
       [] Model = "leader-leaves" -> Model_leader_leaves
       [] Model = "one-of-two" -> Model_one_of_two
       [] Model = "remove-two" -> Model_remove_two
       [] Model = "two-changes" -> Model_two_changes
       [] Model = "update-voter" -> Model_update_voter
       [] Model = "voters-messages" -> Model_voters_messages
       [] Model = "voters-late" -> Model_voters_late
       [] Model = "voters-snapshot" -> Model_voters_snapshot
       [] Model = "voters-crash" -> Model_voters_crash
       [] Model = "remove-two-crash" -> Model_remove_two_crash
       [] Model = "voters-truncated" -> Model_voters_truncated
       [] Model = "voters-reads" -> Model_voters_reads
       [] Model = "removed-leader-reads" -> Model_removed_leader_reads
       [] Model = "one-voter" -> Model_one_voter
       [] Model = "to-dynamic" -> Model_to_dynamic
       [] Model = "to-dynamic-shrink" -> Model_to_dynamic_shrink
       [] Model = "to-dynamic-crash" -> Model_to_dynamic_crash
       [] Model = "to-dynamic-observers" -> Model_to_dynamic_observers
       [] Model = "to-dynamic-snapshot" -> Model_to_dynamic_snapshot
       [] Model = "to-dynamic-deep" -> Model_to_dynamic_deep
       [] Model = "voters-1-with-pre-vote-A" -> Model_voters_1_with_pre_vote_A
       [] Model = "voters-1-with-snapshots-1" -> Model_voters_1_with_snapshots_1
       [] Model = "voters-3-with-updates-1" -> Model_voters_3_with_updates_1
       [] Model = "observers-1-with-pre-vote-all" -> Model_observers_1_with_pre_vote_all
       [] Model = "observers-1-with-reads-2" -> Model_observers_1_with_reads_2
       [] Model = "observers-1-with-resignations-1" -> Model_observers_1_with_resignations_1
       [] Model = "observers-1-with-snapshot-parts-2" -> Model_observers_1_with_snapshot_parts_2
       [] Model = "pre-vote-A-with-records-1" -> Model_pre_vote_A_with_records_1
       [] Model = "pre-vote-all-with-records-1" -> Model_pre_vote_all_with_records_1
       [] Model = "pre-vote-A-with-crashes-1" -> Model_pre_vote_A_with_crashes_1
       [] Model = "pre-vote-all-with-crashes-1" -> Model_pre_vote_all_with_crashes_1
       [] Model = "pre-vote-A-with-reads-2" -> Model_pre_vote_A_with_reads_2
       [] Model = "pre-vote-all-with-reads-2" -> Model_pre_vote_all_with_reads_2
       [] Model = "pre-vote-all-with-late-1" -> Model_pre_vote_all_with_late_1
       [] Model = "pre-vote-all-with-snapshots-1" -> Model_pre_vote_all_with_snapshots_1
       [] Model = "pre-vote-A-with-removes-1" -> Model_pre_vote_A_with_removes_1
       [] Model = "pre-vote-all-with-updates-1" -> Model_pre_vote_all_with_updates_1
       [] Model = "pre-vote-A-with-in-flight-2" -> Model_pre_vote_A_with_in_flight_2
       [] Model = "pre-vote-all-with-in-flight-2" -> Model_pre_vote_all_with_in_flight_2
       [] Model = "epochs-3-with-crashes-1" -> Model_epochs_3_with_crashes_1
       [] Model = "epochs-3-with-resignations-1" -> Model_epochs_3_with_resignations_1
       [] Model = "epochs-3-with-late-1" -> Model_epochs_3_with_late_1
       [] Model = "epochs-3-with-snapshot-parts-2" -> Model_epochs_3_with_snapshot_parts_2
       [] Model = "epochs-3-with-in-flight-2" -> Model_epochs_3_with_in_flight_2
       [] Model = "records-1-with-resignations-1" -> Model_records_1_with_resignations_1
       [] Model = "records-1-with-updates-1" -> Model_records_1_with_updates_1
       [] Model = "crashes-1-with-reads-2" -> Model_crashes_1_with_reads_2
       [] Model = "crashes-1-with-late-1" -> Model_crashes_1_with_late_1
       [] Model = "crashes-1-with-snapshot-parts-2" -> Model_crashes_1_with_snapshot_parts_2
       [] Model = "crashes-1-with-adds-1" -> Model_crashes_1_with_adds_1
       [] Model = "crashes-1-with-updates-1" -> Model_crashes_1_with_updates_1
       [] Model = "crashes-1-with-in-flight-2" -> Model_crashes_1_with_in_flight_2
       [] Model = "reads-2-with-resignations-1" -> Model_reads_2_with_resignations_1
       [] Model = "reads-2-with-late-1" -> Model_reads_2_with_late_1
       [] Model = "reads-2-with-snapshots-1" -> Model_reads_2_with_snapshots_1
       [] Model = "reads-2-with-removes-1" -> Model_reads_2_with_removes_1
       [] Model = "reads-2-with-updates-1" -> Model_reads_2_with_updates_1
       [] Model = "reads-2-with-in-flight-2" -> Model_reads_2_with_in_flight_2
       [] Model = "resignations-1-with-late-1" -> Model_resignations_1_with_late_1
       [] Model = "resignations-1-with-snapshots-1" -> Model_resignations_1_with_snapshots_1
       [] Model = "resignations-1-with-updates-1" -> Model_resignations_1_with_updates_1
       [] Model = "late-1-with-snapshots-1" -> Model_late_1_with_snapshots_1
       [] Model = "late-1-with-adds-1" -> Model_late_1_with_adds_1
       [] Model = "late-1-with-removes-1" -> Model_late_1_with_removes_1
       [] Model = "late-1-with-updates-1" -> Model_late_1_with_updates_1
       [] Model = "snapshots-1-with-updates-1" -> Model_snapshots_1_with_updates_1
       [] Model = "snapshots-1-with-in-flight-2" -> Model_snapshots_1_with_in_flight_2
       [] Model = "snapshot-parts-2-with-adds-1" -> Model_snapshot_parts_2_with_adds_1
       [] Model = "snapshot-parts-2-with-removes-1" -> Model_snapshot_parts_2_with_removes_1
       [] Model = "removes-1-with-updates-1" -> Model_removes_1_with_updates_1
       [] Model = "updates-1-with-in-flight-2" -> Model_updates_1_with_in_flight_2
       [] Model = "pre-vote-all-with-epochs-3" -> Model_pre_vote_all_with_epochs_3
       [] Model = "kafka4" -> Model_kafka4
       [] Model = "five-failover" -> Model_five_failover

Voters   == 1..M.voters
Replicas == 1..(M.voters + M.observers)
\* The replicas whose software knows pre-votes, and those of the others, if some do.
PreVote  == M.preVote
Old      == IF PreVote = {} THEN {} ELSE Replicas \ PreVote
Epochs   == M.epochs
\* For each epoch who may stand in it; empty: anybody.
Stand    == M.stand
Limit    == [records |-> M.records, crashes |-> M.crashes, disks |-> M.disks,
             reads |-> M.reads, resigns |-> M.resigns, late |-> M.late, snapshots |-> M.snapshots,
             adds |-> M.adds, removes |-> M.removes, updates |-> M.updates]
InFlight    == M.inFlight
Immediate   == M.immediate
Silent      == M.silent
MergeFlush  == M.mergeFlush
StaysDown   == M.staysDown
Bootstrap   == M.bootstrap
CheckQuorum == M.checkQuorum
Park        == M.park
Formed      == M.formed
\* In how many parts a snapshot is transferred.
Parts       == IF M.parts = 0 THEN 1 ELSE M.parts
\* Whether the voter set may change, and by whom.
BeginsStatic == M.beginsStatic
Dynamic     == IF BeginsStatic THEN TRUE ELSE M.adds + M.removes + M.updates > 0
Changing    == IF M.changing = {} THEN Replicas ELSE M.changing
=============================================================================
