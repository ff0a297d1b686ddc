package catalogue

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/live"
	"github.com/quorate/quorate/spec/kraft/models"
	"github.com/quorate/quorate/spec/kraft/released"
	"github.com/quorate/quorate/spec/kraft/system"
)

// Kafka's late snapshot lets two replicas apply different records. The counterexample begins with the steps to its start.
func TestLateSnapshotDiverges(t *testing.T) {
	m, _ := models.ModelNamed("slow-snapshot")
	run := func(bugs ...*released.Switch) *checker.Result {
		released := &kraft.Mutation{Override: func(r *kraft.Rules) { *r = *released.ReleasedRules(404, bugs...) }}
		r, err := Subject(system.NewSystem(m, system.Variant{Mutation: released})).Run(checker.Options{Workers: 1, Properties: []string{"StateMachineSafety"}})
		require.NoError(t, err)
		return r
	}
	assert.Equal(t, checker.Holds, run().Status)
	var text strings.Builder
	require.NoError(t, run(released.LateSnapshot).WriteBrief(&text))
	assert.Regexp(t, `(?s)-  C deletes its log below offset 2.*A begins a snapshot.*A replaces its log.*A finishes its snapshot.*violates StateMachineSafety`, text.String())
}

// These mistakes stop progress only after a long history.
func TestStartsShowLackOfProgress(t *testing.T) {
	clean := kraft.CleanRules()
	for model, mistake := range map[string]func(*kraft.Rules){
		"settle-diverged": func(r *kraft.Rules) { // a voter refuses every shorter log, even of a later epoch
			r.MayGrant = func(c *kraft.Ctx, r *kraft.Replica, m *kraft.Msg) bool {
				return clean.MayGrant(c, r, m) && m.Offset >= r.Log.End()
			}
		},
		"settle-observer-ahead": func(r *kraft.Rules) { // a leader never skips to an observer's epoch
			r.SkipsFor = func(*kraft.Replica, *kraft.Msg, int) bool { return false }
		},
		"settle-missed-removal": func(r *kraft.Rules) { // a voter that follows a leader asks nobody else
			r.MayAsk = func(c *kraft.Ctx, r *kraft.Replica, dst kraft.ID) bool {
				return r.Role == kraft.Unattached || !c.IsVoter(r) || dst == r.Election.Leader
			}
		},
	} {
		m, _ := models.ModelNamed(model)
		variant := system.Variant{Mutation: &kraft.Mutation{Override: mistake}}
		r, err := Subject(live.WithSettling(system.NewSystem(m, variant))).Run(checker.Options{})
		require.NoError(t, err)
		require.NotEmpty(t, r.Violations, model)
		assert.Equal(t, "Settles", r.Violations[0].Property, model)
	}
}

// Each exemption has a model that the catalogue lists, and that fails only because it withdraws the exemption.
func TestExemptions(t *testing.T) {
	manual, err := os.ReadFile("../../audit/README.md")
	require.NoError(t, err)
	for _, e := range system.Exemptions {
		listed, ok := models.ModelNamed("exempt-" + string(e))
		require.True(t, ok, e)
		assert.True(t, strings.Contains(string(manual), "`"+listed.Name+"`"), "the catalogue lacks %s", listed.Name)
		for unexcused, violations := range map[system.Exemption]int{e: 1, "": 0} {
			m := *listed
			m.Unexcused = unexcused
			opt := checker.Options{Workers: 1, MaxDistinct: 3000, Properties: []string{m.Unsafe}}
			r, err := Subject(live.WithSettling(system.NewSystem(&m, system.Variant{}))).Run(opt)
			require.NoError(t, err)
			assert.Len(t, r.Violations, violations, "%s with unexcused=%s", m.Name, unexcused)
		}
	}
}

// A removed leader is no voter in its own log either, but that log does not end in a later epoch.
func TestNewerNonVoterWithdrawsNoOtherExemption(t *testing.T) {
	for _, name := range []string{"exempt-uncommitted-voters", "exempt-former-voters"} {
		listed, _ := models.ModelNamed(name)
		m := *listed
		m.Unexcused = system.ExemptNewerNonVoter
		opt := checker.Options{Workers: 1, MaxDistinct: 3000, Properties: []string{"Settles"}}
		r, err := Subject(live.WithSettling(system.NewSystem(&m, system.Variant{}))).Run(opt)
		require.NoError(t, err)
		assert.Zero(t, len(r.Violations), name)
	}
}
