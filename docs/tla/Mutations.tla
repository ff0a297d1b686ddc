------------------------------ MODULE Mutations ------------------------------
(* Mutations, each of which replaces one rule with another operator. See              *)
(* spec/kraft/models/mutations.go. An operator's name combines the mutation's id,     *)
(* without the characters that TLA+ forbids, and the rule's name.                     *)
EXTENDS Properties

\* The high watermark may move when a majority has only reached the epoch's start offset.
KAFKA_12619_MayExpose(r, hw) == hw >= r.epochStart

\* The high watermark moves to whatever a majority has flushed.
figure_8_MayExpose(r, hw) == TRUE

\* A follower acknowledges what it has not flushed.
KAFKA_10533_MayAcknowledge(r) == TRUE

\* A candidate asks for votes for records that it has not flushed.
candidate_claims_unflushed_MayClaim(r) == TRUE

\* A leader counts its own log beyond what it has flushed.
leader_counts_unflushed_OwnEnd(r) == Len(r.log)

\* A majority is (n-1)/2 voters.
majority_of_one_less_Majority(n) == (n - 1) \div 2

\* A majority is half of the voters.
majority_of_half_Majority(n) == (n + 1) \div 2

\* A fetch response is handled after the follower has changed its role.
late_response_TakesLate(r, m) == m.error = "NONE" /\ ~m.diverging /\ m.epoch < r.election.epoch

\* A read is served without confirming that the leader still leads.
unconfirmed_read_IsConfirmed(r) == TRUE

\* A new leader serves reads before it has committed anything in its epoch.
read_before_commit_MayRead(r) == TRUE

\* Retention deletes records that no snapshot covers.
KAFKA_14238_MayStartAt(r, to) == to <= r.highWatermark

\* A snapshot includes uncommitted records.
snapshot_above_high_watermark_MaySnapshot(r, end) == end <= FlushedEnd(r)

\* A leader changes the voter set before it has committed a record of its own epoch.
single_server_change_MayChange(r) == TRUE

\* A leader begins a change while another is not committed.
two_changes_at_once_ChangeCommitted(r) == TRUE
=============================================================================
