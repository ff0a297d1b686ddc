package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/internal/proof/kraftproof"
	"github.com/quorate/quorate/internal/proof/logic"
	"github.com/quorate/quorate/internal/proof/symbolic"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/internal/workcopy"
	"github.com/quorate/quorate/spec/audit"
)

// provedEdit returns the judgement of an edit that has passed everything.
func provedEdit(t *testing.T) *judgement {
	cmd := &cobra.Command{}
	cmd.SetContext(t.Context())
	return &judgement{
		cmd: cmd, gate: &gate.Gate{Out: new(strings.Builder)}, search: &audit.Search{InVain: []string{"some models"}},
		edit:  &workcopy.Edit{Changed: []workcopy.Unit{{File: "spec/kraft/commit.go"}}},
		proof: &proofOutcome{actions: actionsVerdict{proved: 1}},
	}
}

func TestAnyDoubtLeavesAnEditOpen(t *testing.T) {
	reason, _ := provedEdit(t).whyOpen()
	require.Empty(t, reason)

	stopped := func(r symbolic.Result) func(*judgement) {
		return func(j *judgement) { j.proof.verdict, j.proof.actions.stop = command.Limit, r }
	}
	for says, spoil := range map[string]func(*judgement){
		"needs z3":                      func(j *judgement) { j.proof = &proofOutcome{verdict: command.Limit, lacksSolver: true} },
		"has not passed":                func(j *judgement) { j.proof.actions.proved = 0 },
		"cannot read Flush":             stopped(symbolic.Result{Name: "Flush", Status: symbolic.Refused}),
		"a goal\n    before Role\nSear": stopped(symbolic.Result{Name: "Flush", Status: symbolic.Fails, Detail: "a goal\n  before Role\nAn advice."}),
		"a search stopped":              func(j *judgement) { j.search.Err = errors.New("a panic") },
		"do not show progress":          func(j *judgement) { j.gate.Fail("a goal is never reached") },
		"a limit ended":                 func(j *judgement) { j.gate.Cut = true },
		"trusts docs/proofs/model.fol":  func(j *judgement) { j.edit.Changed[0].File = "docs/proofs/model.fol" },
		"not cover spec/timers/a.go":    func(j *judgement) { j.edit.Changed[0].File = "spec/timers/a.go" },
	} {
		j := provedEdit(t)
		spoil(j)
		var out strings.Builder
		assert.Equal(t, command.Limit, j.write(&out), says)
		assert.Contains(t, out.String(), says)
		assert.Regexp(t, `(?s)OPEN: .*\nSearched in vain: some models.\nNext: `, out.String())
	}
}

func TestOpenVerdictSaysWhetherATheoremNeedsTheGuard(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	useInstalledZ3(t)
	solver, err := logic.FindSolver(t.Context(), "z3")
	require.NoError(t, err)
	solver.Seed, solver.Timeout, solver.Cache = 1, logic.DefaultTimeout, logic.DefaultCache()
	theory, err := kraftproof.WholeTheory()
	require.NoError(t, err)
	for guard, says := range map[string]string{"CastVote.FirstVote": "theorems fail: ElectionSafety", "GrantPreVote.UpToDate": "No theorem needs GrantPreVote.UpToDate"} {
		j := provedEdit(t)
		j.proof.plan, j.proof.solver = &proofPlan{unchanged: theory}, solver
		reason, _ := j.whyGuardIsOpen(symbolic.Result{Name: "HandleVoteRequest", Status: symbolic.Fails, Guard: guard})
		assert.Contains(t, reason, says)
	}
}

func TestSearchBeginsWithTheBugsOfTheGuard(t *testing.T) {
	theory, err := kraftproof.WholeTheory()
	require.NoError(t, err)
	j := provedEdit(t)
	j.proof.plan, j.proof.actions.stop.Guard = &proofPlan{unchanged: theory}, "AdvanceHighWatermark.PastEpochStart"
	assert.Subset(t, j.bugs(), []string{"KAFKA-12619", "figure-8"})
	assert.NotContains(t, j.bugs(), "vote-taken-back")
}

func TestBudgetThatIsNeverSpent(t *testing.T) {
	code, stdout, _ := quorate("check", "-model", "election", "-set", "epochs=1", "-set", "silent=Fetch", "-set", "removes=1")
	assert.Equal(t, exitViolated, code)
	assert.Contains(t, stdout, "RemoveVoter is never taken, although the budget of voters removed is 1")
}
