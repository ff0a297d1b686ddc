package proofs

import (
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/models"
)

// ProofMutations each change one rule to break one step of a proof. They are not among
// [models.Mutations], because they are not known bugs or a model catches them by another property.
var ProofMutations = []kraft.Mutation{
	{
		ID: "vote-taken-back", Title: "a voter that is asked again forgets its earlier vote",
		Override: func(r *kraft.Rules) {
			r.MayGrant = func(_ *kraft.Ctx, r *kraft.Replica, m *kraft.Msg) bool {
				if !m.PreVote {
					r.Election.Voted = kraft.Nobody
				}
				return true
			}
		},
	},
	{
		ID: "vote-before-leader", Title: "a replica that stood comes back as candidate although it knows the leader (docs/findings.md)",
		Override: func(r *kraft.Rules) {
			clean := r.RoleAtStart
			r.RoleAtStart = func(c *kraft.Ctx, r *kraft.Replica) kraft.Role {
				if r.Election.Voted == r.ID && r.Election.Leader != r.ID && c.IsVoter(r) {
					return kraft.Candidate
				}
				return clean(c, r)
			}
		},
	},
	{
		ID: "fetch-states-own-epoch", Title: "a fetch states the epoch that the replica is in, not that of its last record",
		Override: func(r *kraft.Rules) {
			r.FetchFrom = func(r *kraft.Replica) (kraft.Offset, kraft.Epoch) { return r.Log.End(), r.Election.Epoch }
		},
	},
	{
		ID: "truncation-too-deep", Title: "a follower that has diverged cuts its whole log",
		Override: func(r *kraft.Rules) {
			r.TruncationPoint = func(*kraft.Replica, *kraft.Msg) kraft.Offset { return 0 }
		},
	},
}

// ProofMutationNamed finds a mutation of [models.Mutations] or [ProofMutations] by its id.
func ProofMutationNamed(id string) (*kraft.Mutation, bool) {
	if mu, ok := module.Named(ProofMutations, func(mu *kraft.Mutation) bool { return mu.ID == id }); ok {
		return mu, true
	}
	return models.MutationNamed(id)
}

// ProofBreak names a mutation or dropped guard that makes a step of a proof fail. A theorem follows from the
// invariant by logic alone, so no protocol change can break it; it fails without the named conjunct instead.
type ProofBreak struct {
	Proof, Step string
	Mutation    string
	Action      kraft.ActionID
	Guard       kraft.Guard
	Without     string
}

// String returns the change as it is named on the command line.
func (b *ProofBreak) String() string {
	switch {
	case b.Mutation != "":
		return b.Mutation
	case b.Guard != kraft.NoGuard:
		return b.Action.String() + "." + b.Guard.String()
	}
	return "without " + b.Without
}

// Variant returns the protocol under the change.
func (b *ProofBreak) Variant() kraft.Variant {
	v := kraft.Variant{DropAction: b.Action, DropGuard: b.Guard}
	if b.Mutation != "" {
		v.Mutation, _ = ProofMutationNamed(b.Mutation)
	}
	return v
}

// ProofUnbroken maps each lemma that no protocol change can break to the reason.
var ProofUnbroken = map[string]string{
	"MessagesKeepWhatTheySay": "it concerns the environment, which has no rules or guards",
	"GroundedLogsMatch":       "it concerns only logs, and no action",
}

// ProofBreaks lists, for every other proof step, a change that breaks it.
var ProofBreaks = []ProofBreak{
	{Proof: "election-safety", Step: "StepStoresElection", Mutation: "vote-forgotten"},
	{Proof: "election-safety", Step: "VoteStays", Action: kraft.ActionHandleVoteRequest, Guard: kraft.NewerEpoch},
	{Proof: "election-safety", Step: "GrantIsVote", Action: kraft.ActionHandleVoteRequest, Guard: kraft.VoteAllowed},
	{Proof: "election-safety", Step: "CountedIsGrant", Mutation: "votes-counted-twice"},
	{Proof: "election-safety", Step: "LeaderWasElected", Action: kraft.ActionBecomeLeader, Guard: kraft.HasMajority},
	{Proof: "election-safety", Step: "MajoritiesMeet", Mutation: "majority-of-half"},
	{Proof: "election-safety", Step: "StoredIsElection", Mutation: "vote-forgotten"},
	{Proof: "election-safety", Step: "VotesArePast", Action: kraft.ActionHandleBeginQuorumEpochRequest, Guard: kraft.NotStale},
	{Proof: "election-safety", Step: "VoteKept", Action: kraft.ActionHandleVoteRequest, Guard: kraft.NewerEpoch},
	{Proof: "election-safety", Step: "VoteOnceEver", Mutation: "vote-taken-back"},
	{Proof: "election-safety", Step: "GrantsAreVotes", Action: kraft.ActionHandleVoteRequest, Guard: kraft.VoteAllowed},
	{Proof: "election-safety", Step: "GrantedWereGiven", Mutation: "votes-counted-twice"},
	{Proof: "election-safety", Step: "LeaderHasMajority", Mutation: "majority-of-one-less"},
	{Proof: "election-safety", Step: "ElectionSafety", Without: "VoteOnceEver"},

	{Proof: "log-matching", Step: "TakenFetchAgrees", Mutation: "fetch-states-own-epoch"},
	{Proof: "log-matching", Step: "NobodyVotesInEpochZero", Action: kraft.ActionSendVoteRequest, Guard: kraft.IsNominee},
	{Proof: "log-matching", Step: "CandidateStands", Mutation: "vote-before-leader"},
	{Proof: "log-matching", Step: "LeadershipStays", Mutation: "KAFKA-10661"},
	{Proof: "log-matching", Step: "EpochLogsGrounded", Mutation: "late-response"},
	{Proof: "log-matching", Step: "LeaderHoldsEpochLog", Mutation: "KAFKA-10527"},
	{Proof: "log-matching", Step: "LogsGrounded", Action: kraft.ActionHandleFetchResponse, Guard: kraft.AnswersFetch},
	{Proof: "log-matching", Step: "LogsArePast", Action: kraft.ActionHandleBeginQuorumEpochRequest, Guard: kraft.NotStale},
	{Proof: "log-matching", Step: "OneBranch", Mutation: "truncation-not-flushed"},
	{Proof: "log-matching", Step: "LeaderHasNoTail", Action: kraft.ActionAppendLeaderChange, Guard: kraft.TruncationFlushed},
	{Proof: "log-matching", Step: "FetchesGrounded", Mutation: "fetch-states-own-epoch"},
	{Proof: "log-matching", Step: "RecordsGrounded", Action: kraft.ActionHandleFetchRequest, Guard: kraft.ServesFetch},
	{Proof: "log-matching", Step: "LogMatching", Without: "LogsGrounded"},
	{Proof: "log-matching", Step: "UniqueEpochOffset", Without: "EpochLogsGrounded"},

	{Proof: "leader-completeness", Step: "TruncationKeepsAgreement", Mutation: "truncation-too-deep"},
	{Proof: "leader-completeness", Step: "GrantedHasMore", Action: kraft.ActionHandleVoteRequest, Guard: kraft.VoteAllowed},
	{Proof: "leader-completeness", Step: "MessagesArePast", Action: kraft.ActionSendVoteRequest, Guard: kraft.ToOtherVoter},
	{Proof: "leader-completeness", Step: "VotedForWasThere", Action: kraft.ActionHandleBeginQuorumEpochRequest, Guard: kraft.NotStale},
	{Proof: "leader-completeness", Step: "ClaimsAreDurable", Mutation: "candidate-claims-unflushed"},
	{Proof: "leader-completeness", Step: "VotedForIsDurable", Mutation: "late-response"},
	{Proof: "leader-completeness", Step: "DivergenceIsLeaders", Action: kraft.ActionHandleFetchRequest, Guard: kraft.ServesFetch},
	{Proof: "leader-completeness", Step: "ChoosableIsKept", Mutation: "truncation-too-deep"},
	{Proof: "leader-completeness", Step: "VotedForHasChoosable", Action: kraft.ActionHandleVoteRequest, Guard: kraft.VoteAllowed},
	{Proof: "leader-completeness", Step: "LaterLeadersHaveChoosable", Mutation: "majority-of-one-less"},
	{Proof: "leader-completeness", Step: "LeaderCompleteness", Without: "LaterLeadersHaveChoosable"},

	{Proof: "commit-safety", Step: "HighWatermarkIsMajoritys", Mutation: "figure-8"},
	{Proof: "commit-safety", Step: "FetchedIsKept", Mutation: "KAFKA-10533"},
	{Proof: "commit-safety", Step: "EndIsKept", Mutation: "KAFKA-13141"},
	{Proof: "commit-safety", Step: "ExposedIsChosen", Mutation: "KAFKA-12619"},
	{Proof: "commit-safety", Step: "ExposedIsChosen", Mutation: "figure-8"},
	{Proof: "commit-safety", Step: "ExposedIsChosen", Mutation: "leader-counts-unflushed"},
	{Proof: "commit-safety", Step: "AnsweredWasExposed", Action: kraft.ActionHandleFetchRequest, Guard: kraft.ServesFetch},
	{Proof: "commit-safety", Step: "HighWatermarkWasExposed", Action: kraft.ActionHandleFetchResponse, Guard: kraft.AnswersFetch},
	{Proof: "commit-safety", Step: "CommittedStable", Without: "HighWatermarkWasExposed"},
	{Proof: "commit-safety", Step: "StateMachineSafety", Without: "HighWatermarkWasExposed"},
	{Proof: "commit-safety", Step: "CommittedOnMajority", Without: "ExposedIsChosen"},
}
