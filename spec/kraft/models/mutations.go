package models

import (
	"slices"

	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/kraft"
)

// Mutations lists all known mutations in protocol order.
var Mutations = slices.Concat(logMutations, snapshotMutations, membershipMutations, upgradeMutations, pipelineMutations, overlapMutations, floorMutations, newVoterMutations,
	kipMutations)

var logMutations = []kraft.Mutation{
	{
		ID: "KAFKA-12619", Title: "the high watermark may move when a majority has only reached the epoch's start offset",
		Source: "KAFKA-12619; known also as figure 8 with an off-by-one",
		Story: "A leads epoch 1 and writes a record that no other replica receives. It leads again in epoch 3, copies the old record to B, and treats it as committed, " +
			"although no record of epoch 3 is on a majority. C, which a late vote has made the leader of epoch 2, writes its LeaderChange at the same offset. " +
			"So the last epoch of C is higher than that of A, which votes for it in epoch 4, and C overwrites the record that was exposed.",
		Override: func(r *kraft.Rules) {
			r.MayExpose = func(r *kraft.Replica, hw kraft.Offset) bool { return hw >= r.EpochStart }
		},
		Model: "figure8", Property: "CommittedStable", Steps: 22, Action: kraft.ActionHandleFetchRequest,
	},
	{
		ID: "figure-8", Title: "the high watermark moves to whatever a majority has flushed",
		Source: "Ongaro and Ousterhout 2014, figure 8; canonical/raft 336; CCF 4472",
		Story:  "As KAFKA-12619, but the leader does not even ask whether the offset reaches its own epoch.",
		Override: func(r *kraft.Rules) {
			r.MayExpose = func(*kraft.Replica, kraft.Offset) bool { return true }
		},
		Model: "figure8", Property: "CommittedStable", Steps: 22, Action: kraft.ActionHandleFetchRequest,
	},
	{
		ID: "KAFKA-12619-over-strict", Title: "the high watermark must pass the record after LeaderChange",
		Source: "the opposite mistake to KAFKA-12619",
		Story:  "A leader commits its LeaderChange only together with a client's record: without a client nothing old is ever committed. No safety property can see it.",
		Override: func(r *kraft.Rules) {
			r.MayExpose = func(r *kraft.Replica, hw kraft.Offset) bool { return hw > r.EpochStart+1 }
		},
		Model: "commit", Property: "HighWatermarkPastLeaderChange", Action: kraft.ActionHandleFetchRequest,
	},
	{
		ID: "KAFKA-10527", Title: "a leader comes back from a restart as leader of the same epoch",
		Source: "KAFKA-10527",
		Story:  "A leads and writes a record that B fetches before A has flushed it. A loses power, comes back as leader of the same epoch, and writes another record at the same offset: one (epoch, offset), two records.",
		Override: func(r *kraft.Rules) {
			clean := r.RoleAtStart
			r.RoleAtStart = func(c *kraft.Ctx, r *kraft.Replica) kraft.Role {
				role := clean(c, r)
				if role == kraft.Resigned {
					r.Life++
					r.EpochStart = r.Log.End()
					r.LeaderChangeWritten = r.Log.LastEpoch() == r.Election.Epoch
					if r.LeaderChangeWritten {
						_, r.EpochStart = r.Log.EndOffsetForEpoch(r.Election.Epoch - 1)
					}
					for i := range r.End {
						r.End[i] = kraft.Unknown
					}
					return kraft.Leader
				}
				return role
			}
		},
		Model: "leader-restart", Property: "LogMatching", Steps: 14, Action: kraft.ActionRestart,
	},
	{
		ID: "KAFKA-10661", Title: "a leader that restarts forgets that it led, and votes again in its epoch",
		Source: "KAFKA-10661",
		Story:  "A is elected by A and B. It restarts with no leader and no vote in the same epoch; C, still a candidate of that epoch, asks A, and becomes its second leader.",
		Override: func(r *kraft.Rules) {
			clean := r.RoleAtStart
			r.RoleAtStart = func(c *kraft.Ctx, r *kraft.Replica) kraft.Role {
				role := clean(c, r)
				if role == kraft.Resigned {
					r.Election.Leader, r.Election.Voted = kraft.Nobody, kraft.Nobody
					return kraft.Unattached
				}
				return role
			}
		},
		Model: "vote-restart", Property: "ElectionSafety", Steps: 12, Action: kraft.ActionRestart,
	},
	{
		ID: "follows-itself", Title: "a leader that restarts follows the leader stored on its disk, which is itself",
		Source: "the branch of QuorumState.initialize for a leader that comes back, left out",
		Story:  "A leads and restarts. Its quorum-state file has a leader, so it follows it. It fetches from nobody, and waits for itself.",
		Override: func(r *kraft.Rules) {
			clean := r.RoleAtStart
			r.RoleAtStart = func(c *kraft.Ctx, r *kraft.Replica) kraft.Role {
				if r.Election.Leader != kraft.Nobody {
					return kraft.Follower
				}
				return clean(c, r)
			}
		},
		Model: "vote-restart", Property: "RoleFieldsClear", Steps: 7, Action: kraft.ActionRestart,
	},
	{
		ID: "vote-forgotten", Title: "a vote is not persisted before it is answered",
		Source: "hashicorp/raft 661; KIP-595 \"quorum-state\"",
		Story:  "B votes for A, restarts without the vote, and votes for C in the same epoch.",
		Override: func(r *kraft.Rules) {
			r.Persist = func(r *kraft.Replica, old kraft.Election) kraft.Election {
				e := r.Election
				if r.Role == kraft.Unattached || r.Role == kraft.Prospective {
					e.Voted = kraft.Nobody
				}
				return e
			}
		},
		Model: "vote-restart", Property: "ElectionSafety", Steps: 12, Action: kraft.ActionHandleVoteRequest,
	},
	{
		ID: "epoch-not-persisted", Title: "a leader writes before its epoch is persisted",
		Source: "KIP-595: quorum-state is written before the first append",
		Story:  "A stands in an epoch that is not on its disk and restarts in an older epoch. It then leads that epoch although it, or another replica, has already led it.",
		Override: func(r *kraft.Rules) {
			r.Persist = func(r *kraft.Replica, old kraft.Election) kraft.Election {
				if r.Role == kraft.Candidate || r.Role == kraft.Leader {
					return r.Stored
				}
				return r.Election
			}
		},
		Model: "vote-restart", Property: "ElectionSafety", Steps: 12, Action: kraft.ActionBecomeCandidate,
	},
	{
		ID: "KAFKA-10533", Title: "a follower acknowledges what it has not flushed",
		Source: "KAFKA-10533; tikv 994",
		Story:  "B fetches the leader's record and asks for the next one before it has flushed. The record counts as on a majority and is exposed. B loses power, and with it the record, and votes for C, which never had it.",
		Override: func(r *kraft.Rules) {
			r.MayAcknowledge = func(*kraft.Replica) bool { return true }
		},
		Model: "flush", Property: "CommittedStable", Steps: 12, Action: kraft.ActionSendFetch, Guard: kraft.LogFlushed,
	},
	{
		ID: "candidate-claims-unflushed", Title: "a candidate asks for votes for records that it has not flushed",
		Source: "found here: docs/findings.md",
		Story: "C has the committed record, unflushed, and asks A for its vote. It loses power, and the record, and comes back as candidate of the same epoch, as Kafka has it. " +
			"A has voted for C in this epoch, grants it again without another look at the log, and C leads without the record. Kafka flushes before it does anything else, so it is not hit.",
		Override: func(r *kraft.Rules) {
			r.MayClaim = func(*kraft.Replica) bool { return true }
		},
		Model: "flush", Property: "LeaderCompleteness", Steps: 15, Action: kraft.ActionSendVoteRequest, Guard: kraft.LogFlushed,
	},
	{
		ID: "leader-counts-unflushed", Title: "a leader counts its own log beyond what it has flushed",
		Source: "KAFKA-10533, the leader's half; etcd 14370",
		Story:  "A commits its record by counting B's acknowledgement and its own unflushed copy. A loses power and the record, and then votes for C.",
		Override: func(r *kraft.Rules) {
			r.OwnEnd = func(r *kraft.Replica) kraft.Offset { return r.Log.End() }
		},
		Model: "flush", Property: "CommittedStable", Steps: 12, Action: kraft.ActionHandleFetchRequest,
	},
	{
		ID: "flush-counts-later-writes", Title: "a leader whose flush ends counts what it has written since the flush began",
		Source: "KAFKA-10533, where the flush is a thread of its own; etcd 14370",
		Story: "A's flush is under way when it writes another record, which B fetches. The flush ends, and A asks its log how far it goes, not the flush. " +
			"So it counts the record twice, on B's disk and in its own memory, and exposes it. A loses power, and with it the record, and votes for C, which never had it.",
		Override: func(r *kraft.Rules) {
			clean := r.OwnEnd
			r.FlushEnded = func(r *kraft.Replica) { r.End[r.ID.Index()] = r.Log.End() }
			r.OwnEnd = func(r *kraft.Replica) kraft.Offset { return max(clean(r), r.End[r.ID.Index()]) }
		},
		Model: "slow-flush", Property: "CommittedStable", Steps: 9, Action: kraft.ActionFlush,
	},
	{
		ID: "damaged-record-cut", Title: "a log is truncated at an unreadable record, as if a crash had left it half written",
		Source: "Alagappan et al., \"Protocol-Aware Recovery for Consensus-Based Storage\", FAST 2018",
		Story: "A leads and commits a record with B. A bit of that record flips on B's disk. B restarts, mistakes the record for a torn tail and truncates it, " +
			"although it was flushed. B votes for C, which never had the record. In the correct protocol, a replica that cannot read its flushed records does not start.",
		Override: func(r *kraft.Rules) {
			r.Survivors = func(r *kraft.Replica) []kraft.Log {
				var logs []kraft.Log
				for o := range r.FlushedEnd() {
					logs = append(logs, r.Log.Slice(0, o))
				}
				return append(logs, kraft.Survivors(r)...)
			}
		},
		Model: "flush", Property: "LeaderCompleteness", Steps: 12, Action: kraft.ActionCrash,
	},
	{
		ID: "KAFKA-13141", Title: "the leader counts a fetch that it answers with a divergence",
		Source: "KAFKA-13141",
		Story:  "B has records of an older epoch past the point of divergence, and fetches from their end. The leader records the offset before it checks that the logs agree, and commits its own records as if B had them.",
		Override: func(r *kraft.Rules) {
			r.CountsAsProgress = func(*kraft.Replica, *kraft.Msg, bool) bool { return true }
		},
		Model: "divergence", Property: "CommittedStable", Steps: 24, Action: kraft.ActionHandleFetchRequest,
	},
	{
		ID: "no-truncation", Title: "a follower that is told it has diverged does not truncate",
		Source: "a common slip",
		Story: "A keeps a record that its leader never had, asks again from its own log end, and is told again. " +
			"The leader checks every fetch, so no safety property is violated. A is stuck, which a Sometimes property detects.",
		Override: func(r *kraft.Rules) {
			r.TruncationPoint = func(r *kraft.Replica, _ *kraft.Msg) kraft.Offset { return r.Log.End() }
		},
		Model: "truncation", Property: "LogTruncated", Action: kraft.ActionHandleFetchResponse,
	},
	{
		ID: "truncation-not-flushed", Title: "records are appended before a truncation is flushed",
		Source: "reference: a truncation is an operation to be flushed too",
		Story:  "B truncates, appends the leader's records, and loses power. Batches of the old tail now follow the new batches, and nothing distinguishes them.",
		Override: func(r *kraft.Rules) {
			// The log must be on disk, but the disk may also hold a stale tail.
			r.MayAcknowledge = func(r *kraft.Replica) bool { return r.FlushedEnd() == r.Log.End() }
			r.MayAppend = func(*kraft.Replica) bool { return true }
		},
		Model: "truncation-flush", Property: "UniqueEpochOffset", Steps: 20, Action: kraft.ActionSendFetch, Guard: kraft.LogFlushed,
	},
	{
		ID: "majority-of-one-less", Title: "a majority is (n-1)/2 voters",
		Source: "a common slip",
		Story:  "With three voters one is enough: a candidate needs no vote but its own.",
		Override: func(r *kraft.Rules) {
			r.Majority = func(n int) int { return (n - 1) / 2 }
		},
		Model: "election", Property: "ElectionSafety", Steps: 4, Action: kraft.ActionBecomeLeader, Guard: kraft.HasMajority,
	},
	{
		ID: "majority-of-half", Title: "a majority is half of the voters",
		Source: "a common slip; harmless with an odd number of voters if rounded up",
		Story:  "With four voters two elect a leader, and the other two another one.",
		Override: func(r *kraft.Rules) {
			r.Majority = func(n int) int { return (n + 1) / 2 }
		},
		Model: "four", Property: "ElectionSafety", Steps: 10, Action: kraft.ActionBecomeLeader, Guard: kraft.HasMajority,
	},
	{
		ID: "votes-counted-twice", Title: "votes are counted by responses, not by voters",
		Source: "xraft 27",
		Story:  "B's grant arrives twice, and A counts two.",
		Override: func(r *kraft.Rules) {
			r.Tally = func(c *kraft.Ctx, r *kraft.Replica, src kraft.ID) {
				if !r.Granted.Has(src) {
					r.Granted = r.Granted.With(src)
					return
				}
				for i := kraft.ID(1); i <= kraft.MaxReplicas; i++ {
					if c.VoterSet(r).Has(i) && !r.Granted.Has(i) {
						r.Granted = r.Granted.With(i)
						return
					}
				}
			}
		},
		Model: "five-votes", Property: "ElectionSafety", Steps: 15, Action: kraft.ActionHandleVoteResponse,
	},
	{
		ID: "late-response", Title: "a fetch response is handled after the follower has changed its role",
		Source: "Kafka drops responses of connections that a role change has reset",
		Story: "B fetches from A, stands, and is elected in a later epoch; then A's answer arrives, and B, about to write its own first record, appends A's. " +
			"A record of an old epoch now stands where B's epoch begins, in a log that no leader of that epoch ever had, and counts as B's own once it is on a majority.",
		Override: func(r *kraft.Rules) {
			r.TakesLate = func(r *kraft.Replica, m *kraft.Msg) bool {
				return m.Error == kraft.NoErrorCode && !m.Diverging && m.Epoch < r.Election.Epoch
			}
		},
		Model: "late-leader", Property: "UniqueEpochOffset", Steps: 12, Action: kraft.ActionHandleFetchResponse,
	},
	{
		ID: "camunda-5360", Title: "a leader that has stepped down writes its queued records in the new epoch",
		Source: "camunda 5360",
		Story: "A takes a client's record, and votes for C before it has written it. Then it writes it, with C's epoch, where C has its LeaderChange record. " +
			"Both logs end at the same offset in the same epoch, so A never learns that it has diverged, and treats its own record as committed.",
		Override: func(r *kraft.Rules) {
			r.MayDrain = func(*kraft.Replica, kraft.Epoch) bool { return true }
		},
		Model: "queue", Property: "StateMachineSafety", Steps: 8, Action: kraft.ActionWriteQueued,
	},
	{
		ID: "unconfirmed-read", Title: "a read is served without confirming that the leader still leads",
		Source: "d-engine 381",
		Story:  "A is cut off; C is elected and commits a record. A still believes that it leads, and answers a read without it.",
		Override: func(r *kraft.Rules) {
			r.IsConfirmed = func(*kraft.Ctx, *kraft.Replica) bool { return true }
		},
		Model: "reads", Property: "LinearizableRead", Steps: 31, Action: kraft.ActionServeRead, Guard: kraft.ReadConfirmed,
	},
	{
		ID: "read-before-commit", Title: "a new leader serves reads before it has committed anything in its epoch",
		Source: "etcd 7331; redisraft 22; tikv 6340",
		Story:  "A commits a record and tells nobody how far the high watermark is. B is elected, does not know the high watermark, and answers a read from the start of its log.",
		Override: func(r *kraft.Rules) {
			r.MayRead = func(*kraft.Replica) bool { return true }
		},
		Model: "reads", Property: "LinearizableRead", Steps: 23, Action: kraft.ActionStartRead, Guard: kraft.EpochCommitted,
	},
}

// MutationNamed finds a mutation by its id.
func MutationNamed(id string) (*kraft.Mutation, bool) {
	return module.Named(Mutations, func(mu *kraft.Mutation) bool { return mu.ID == id })
}
