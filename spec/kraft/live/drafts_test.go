package live

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/liveness"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
	"github.com/quorate/quorate/spec/kraft/system"
)

// These names of the protocol stand in for those of a draft.
const (
	draftSwitch    = kraft.PreVote
	draftAction    = kraft.ActionServeRead
	draftGuarantee = kraft.HighWatermarkExposed
)

func declareDraft(t *testing.T) {
	table, drafts, formulas := runner.ActionTable, runner.Drafts, runner.OfAllReplicas
	t.Cleanup(func() { runner.ActionTable, runner.Drafts, runner.OfAllReplicas = table, drafts, formulas })
	runner.Drafts = []runner.Draft{{Switches: draftSwitch, Actions: []kraft.ActionID{draftAction}, Properties: contract.PropSet{More: draftGuarantee}}}
}

// deferFlushes declares a draft whose leaders flush only up to an offset that its action has chosen, once a follower has all.
func deferFlushes(t *testing.T) {
	declareDraft(t)
	flush := runner.ActionTable[kraft.ActionFlush].Local
	runner.ActionTable[kraft.ActionFlush].Local = func(c *kraft.Ctx, r *kraft.Replica, a kraft.Args, out *kraft.Outbox) bool {
		return (r.Role != kraft.Leader || a.UpTo <= r.ReadOffset) && flush(c, r, a, out)
	}
	runner.ActionTable[draftAction].Choices = []runner.Choice{{Field: "UpTo", Type: "Offset"}}
	runner.ActionTable[draftAction].Local = func(_ *kraft.Ctx, r *kraft.Replica, a kraft.Args, _ *kraft.Outbox) bool {
		enabled := r.Role == kraft.Leader && a.UpTo > r.ReadOffset && slices.Contains(r.End[:], a.UpTo)
		if enabled {
			r.ReadOffset = a.UpTo
		}
		return enabled
	}
}

func twoVoters(switches kraft.Set) *system.System {
	m := &system.Model{Voters: 2, Epochs: 1, InFlight: 1, Records: 1, Formed: true, Immediate: system.AllKinds, PreVote: switches}
	return system.NewSystem(m, system.Variant{})
}

func initialReplicas(sys *system.System) (list []*kraft.Replica) {
	sys.Init(func(all []kraft.Replica, _ []kraft.Msg, _ kraft.Ghost) {
		for _, r := range all {
			list = append(list, &r)
		}
	})
	return list
}

func TestScriptsAndSchedulesTakeTheStepsOfADraft(t *testing.T) {
	deferFlushes(t)
	sys := twoVoters(kraft.All(2))
	formed := initialReplicas(sys)
	for _, r := range formed {
		assert.True(t, r.Flushed() && r.HighWatermark == 1, r.ID)
	}
	assert.Empty(t, Settle(sys, formed, 0).Problem)

	sys.Drafted.Timed, sys.Drafted.Due = sys.Drafted.Due, nil // a leader with a follower never times out
	assert.Contains(t, Settle(sys, formed, 0).Problem, "does not commit")
	assert.Panics(t, func() { initialReplicas(twoVoters(0)) }, "no step of a draft that is off enables the flush")
}

func TestLiveModelsTakeTheStepsOfADraft(t *testing.T) {
	deferFlushes(t)
	m := &LiveModel{
		Voters: 2, Epochs: 4, InFlight: 1, Immediate: allKinds, PreVote: kraft.All(2), Prefix: 1, First: system.ReplicaA, Claims: []string{"AppendEnds"},
	}
	violations := func(takesDraft bool) int {
		sys := NewLiveSystem(m, system.Variant{})
		if !takesDraft {
			sys.inner.Drafted.Due = nil
		}
		r, err := liveness.Run(liveness.Interned(sys), checker.Options{Workers: 1, SkipValidation: true})
		require.NoError(t, err)
		return len(r.Violations)
	}
	assert.Zero(t, violations(true))
	assert.NotZero(t, violations(false))
}

func TestGuaranteeOfAllReplicas(t *testing.T) {
	declareDraft(t)
	guarantee := contract.PropSet{More: draftGuarantee}
	check := func(switches kraft.Set, isViolated func(a, b *kraft.Replica) bool) *checker.Result {
		runner.OfAllReplicas.Properties = guarantee
		runner.OfAllReplicas.InState = func(_ kraft.Quorum, all []*kraft.Replica, _ *kraft.Ghost) contract.PropSet {
			return contract.PropSet{More: draftGuarantee.If(isViolated(all[0], all[1]))}
		}
		r, err := module.Interned(twoVoters(switches)).Run(checker.Options{Workers: 1})
		require.NoError(t, err)
		return r
	}
	// No step that the history concerns changes these variables.
	bothAreAhead := func(a, b *kraft.Replica) bool { return a.Log.End() == 2 && b.Role == kraft.Prospective }
	r := check(kraft.All(2), bothAreAhead)
	require.Len(t, r.Violations, 1)
	assert.Len(t, r.Violations[0].Trace, 1+2)

	r = check(kraft.All(2), func(a, b *kraft.Replica) bool { return a.Log.End() == 1 && b.Role == kraft.Follower })
	require.Len(t, r.Violations, 1)
	assert.Len(t, r.Violations[0].Trace, 1, "the initial state")

	r = check(0, func(_, _ *kraft.Replica) bool { return true })
	assert.Empty(t, r.Violations)
	assert.Contains(t, r.Untested(), "HighWatermarkExposed")

	for version, want := range map[kraft.Version]bool{0: false, draftSwitch: true} {
		a, b := runner.NewLargeReplica(1, 0), runner.NewLargeReplica(2, version)
		old, monitor := a, runner.NewMonitor()
		a.Role = kraft.Prospective
		move := runner.Move{Action: kraft.ActionBecomeProspective, Old: &old, Now: &a}
		assert.Equal(t, want, monitor.Step(&move, &runner.Cut{Replicas: []*kraft.Replica{&a, &b}}).And(guarantee).Any())
	}
}

// A question about the protocol's own messages would otherwise be answered for a draft that also sends them.
func TestWordsThatNameADraft(t *testing.T) {
	declareDraft(t)
	runner.ActionTable[draftAction] = runner.ActionTable[kraft.ActionSendVoteRequest]
	assert.True(t, system.MentionsDraft([]string{draftAction.String()}))
	assert.False(t, system.MentionsDraft([]string{"Vote"}))

	runner.Drafts[0].Actions = []kraft.ActionID{kraft.ActionSendVoteRequest}
	assert.True(t, system.MentionsDraft([]string{"Vote"}))
}
