package proofs

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/proof"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/models"
)

// proofNamed returns a proof under a variant.
func proofNamed(t *testing.T, name string, v kraft.Variant) *contract.Proof[ProofState] {
	t.Helper()
	for _, p := range Proofs(v) {
		if p.Name == name {
			return &p
		}
	}
	t.Fatalf("no proof %s", name)
	return nil
}

// results caches proved, by the name of the proof.
var results = map[string]*proof.Result{}

// proved tests a proof of the unchanged protocol, once for all tests.
func proved(t *testing.T, p *contract.Proof[ProofState]) *proof.Result {
	if results[p.Name] == nil {
		r, err := proof.Prove(p, proof.Options{Samples: 50_000})
		require.NoError(t, err)
		results[p.Name] = r
	}
	return results[p.Name]
}

// Every step of every proof holds, every action and branch is taken, and every conjunct is necessary.
func TestProofsHold(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	for _, p := range Proofs(kraft.Variant{}) {
		t.Run(p.Name, func(t *testing.T) {
			r := proved(t, &p)
			for i := range r.Steps {
				s := &r.Steps[i]
				assert.Nil(t, s.Failure, "%s: %+v", s.Name, s.Failure)
				assert.NotZero(t, s.Checks, s.Name)
				if s.Kind == proof.StepInvariant {
					assert.Equal(t, proof.UseNeeded, s.Use, "%s alone failed in %d states", s.Name, s.Alone)
				}
			}
			assert.Empty(t, r.Vacuous)
			assert.Equal(t, 0, r.ExitCode())
			t.Logf("%d of %d states, %.1f s", r.Satisfy, r.Drawn, r.Seconds)
		})
	}
}

// Each proof step fails under the change that ProofBreaks lists for it.
func TestProofsBreak(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	broken := map[string]bool{}
	for i := range ProofBreaks {
		b := &ProofBreaks[i]
		broken[b.Proof+" "+b.Step] = true
		if b.Without != "" {
			continue // TestTheoremsNeedTheInvariant
		}
		t.Run(b.Step+" "+b.String(), func(t *testing.T) {
			if b.Mutation != "" {
				_, ok := ProofMutationNamed(b.Mutation)
				require.True(t, ok, "no mutation %s", b.Mutation)
			}
			r, err := proof.Prove(proofNamed(t, b.Proof, b.Variant()), proof.Options{Only: b.Step})
			require.NoError(t, err)
			assert.Contains(t, r.Failed(), b.Step, "it holds under %s", b)
			assert.Equal(t, 1, r.ExitCode())
			t.Logf("%d states", r.Drawn)
		})
	}
	for _, p := range Proofs(kraft.Variant{}) {
		for _, name := range p.StepNames() {
			if _, none := ProofUnbroken[name]; !none {
				assert.True(t, broken[p.Name+" "+name], "nothing is named that breaks %s of %s", name, p.Name)
			}
		}
	}
}

// A theorem follows from the invariant by logic alone, and fails without the conjunct that is listed for it.
func TestTheoremsNeedTheInvariant(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	for _, p := range Proofs(kraft.Variant{}) {
		for i := range ProofBreaks {
			b := &ProofBreaks[i]
			if b.Proof != p.Name || b.Without == "" {
				continue
			}
			assert.Contains(t, proved(t, &p).Step(b.Step).Without, b.Without, b.Step)
		}
	}
}

// The invariants also hold along behaviours from the initial state.
func TestInvariantsHoldWhereReachable(t *testing.T) {
	var facts []Conjunct
	for _, p := range Proofs(kraft.Variant{}) {
		facts = append(append(facts, p.Invariant...), p.Theorem...)
	}
	d := rand.New(rand.NewPCG(1, 2))
	domain := ProofDomain(kraft.Variant{})
	var reached contract.Props
	exposed := 0
	walk := func(s *ProofState) {
		for range 120 {
			var next ProofState
			weight := 0
			var by contract.Props
			domain.Steps(s, func(m contract.Move, to *ProofState) {
				w := 4
				switch kraft.ActionID(m.Action) {
				case kraft.ActionCrash, kraft.ActionDrop, kraft.ActionDuplicate, kraft.ActionCloseConnection, kraft.ActionResign, kraft.ActionCheckQuorumResign:
					w = 1 // otherwise little progress is made
				case kraft.ActionBecomeLeader, kraft.ActionAppendLeaderChange, kraft.ActionFlush, kraft.ActionHandleFetchRequest, kraft.ActionHandleFetchResponse:
					w = 12
				}
				weight += w
				if d.IntN(weight) < w {
					next, by = *to, m.Reached
				}
			})
			if weight == 0 {
				break // the bounds allow no step
			}
			*s = next
			reached |= by
			for i := range facts {
				if !facts[i].Holds(s) {
					require.Fail(t, facts[i].Name, "%v", domain.Describe(s))
				}
			}
		}
		for _, e := range s.Exposed {
			exposed += int(e)
		}
	}
	for range 60 {
		var starts []ProofState
		domain.Init(func(s *ProofState) { starts = append(starts, *s) })
		for i := range starts {
			walk(&starts[i])
		}
	}
	assert.NotZero(t, exposed, "nothing was ever committed")
	for _, p := range []contract.Props{kraft.ClientRecordCommitted, kraft.UnflushedTailLost, kraft.LeaderReplaced} {
		assert.NotZero(t, reached&p, "%x was not reached", p)
	}
}

func bug(t *testing.T, id string) kraft.Variant {
	mu, ok := models.MutationNamed(id)
	require.True(t, ok, id)
	return kraft.Variant{Mutation: mu}
}

func without(a kraft.ActionID, g kraft.Guard) kraft.Variant {
	return kraft.Variant{DropAction: a, DropGuard: g}
}

// Each step fact fails without the rule or guard that the proof lists as necessary.
func TestStepFactsNeedTheirRules(t *testing.T) {
	for _, c := range []struct {
		fact string
		in   kraft.ActionID
		v    kraft.Variant
	}{
		{"StepStoresElection", kraft.ActionHandleVoteRequest, bug(t, "vote-forgotten")},
		{"StepStoresElection", kraft.ActionBecomeCandidate, bug(t, "epoch-not-persisted")},
		{"StepStoresElection", kraft.ActionRestart, bug(t, "KAFKA-10661")},
		{"VoteStays", kraft.ActionRestart, bug(t, "KAFKA-10661")},
		{"VoteStays", kraft.ActionHandleVoteRequest, without(kraft.ActionHandleVoteRequest, kraft.NewerEpoch)},
		{"VoteStays", kraft.ActionHandleVoteResponse, without(kraft.ActionHandleVoteResponse, kraft.NotStale)},
		{"VoteStays", kraft.ActionHandleVoteResponse, without(kraft.ActionHandleVoteResponse, kraft.NewerEpoch)},
		{"VoteStays", kraft.ActionHandleBeginQuorumEpochRequest, without(kraft.ActionHandleBeginQuorumEpochRequest, kraft.NotStale)},
		{"VoteStays", kraft.ActionHandleBeginQuorumEpochResponse, without(kraft.ActionHandleBeginQuorumEpochResponse, kraft.NotStale)},
		{"VoteStays", kraft.ActionHandleEndQuorumEpochRequest, without(kraft.ActionHandleEndQuorumEpochRequest, kraft.NotStale)},
		{"VoteStays", kraft.ActionHandleBeginQuorumEpochResponse, without(kraft.ActionHandleBeginQuorumEpochResponse, kraft.NewerEpoch)},
		{"VoteStays", kraft.ActionHandleEndQuorumEpochResponse, without(kraft.ActionHandleEndQuorumEpochResponse, kraft.NotStale)},
		{"VoteStays", kraft.ActionHandleEndQuorumEpochResponse, without(kraft.ActionHandleEndQuorumEpochResponse, kraft.NewerEpoch)},
		{"VoteStays", kraft.ActionHandleFetchResponse, without(kraft.ActionHandleFetchResponse, kraft.NotStale)},
		{"VoteStays", kraft.ActionHandleFetchResponse, without(kraft.ActionHandleFetchResponse, kraft.NewerEpoch)},
		{"VoteStays", kraft.ActionLoseDisk, kraft.Variant{}},
		{"GrantIsVote", kraft.ActionHandleVoteRequest, without(kraft.ActionHandleVoteRequest, kraft.VoteAllowed)},
		{"CountedIsGrant", kraft.ActionHandleVoteResponse, bug(t, "votes-counted-twice")},
		{"CountedIsGrant", kraft.ActionHandleVoteResponse, without(kraft.ActionHandleVoteResponse, kraft.Tallying)},
		{"CountedIsGrant", kraft.ActionHandleVoteResponse, without(kraft.ActionHandleVoteResponse, kraft.WasGranted)},
		{"CountedIsGrant", kraft.ActionHandleVoteResponse, without(kraft.ActionHandleVoteResponse, kraft.NotStale)},
		{"LeaderWasElected", kraft.ActionBecomeLeader, bug(t, "majority-of-one-less")},
		{"LeaderWasElected", kraft.ActionBecomeLeader, without(kraft.ActionBecomeLeader, kraft.IsCandidate)},
		{"LeaderWasElected", kraft.ActionBecomeLeader, without(kraft.ActionBecomeLeader, kraft.HasMajority)},
		{"LeaderWasElected", kraft.ActionRestart, bug(t, "KAFKA-10527")},
	} {
		i := slices.IndexFunc(stepFacts, func(f stepFact) bool { return f.name == c.fact })
		require.GreaterOrEqual(t, i, 0, c.fact)
		broken := false
		takeEveryStep([]kraft.ActionID{c.in}, c.v, func(s *localStep) bool {
			broken = !stepFacts[i].holds(s)
			return broken
		})
		assert.True(t, broken, "%s holds of %s under %+v", c.fact, c.in, c.v)
	}
}
