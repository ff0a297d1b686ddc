package composedproof

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/internal/proof/composedwalks"
	"github.com/quorate/quorate/internal/proof/kraftproof"
	"github.com/quorate/quorate/internal/proof/logic"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	composedsystem "github.com/quorate/quorate/spec/composed/system"
	"github.com/quorate/quorate/spec/kraft"
)

// edited returns the theory with the first occurrence of some text replaced.
func edited(t *testing.T, old, replacement string) *logic.Theory {
	t.Helper()
	sources, err := kraftproof.Sources()
	require.NoError(t, err)
	i := slices.IndexFunc(sources, func(s logic.Source) bool { return strings.Contains(s.Text, old) })
	require.GreaterOrEqual(t, i, 0, old)
	sources[i].Text = strings.Replace(sources[i].Text, old, replacement, 1)
	th, err := logic.Parse(sources...)
	require.NoError(t, err)
	return th
}

func theory(t *testing.T) *logic.Theory { return edited(t, "", "") }

// failure returns the first failure of a default check. It begins with the walks, which find most faults at once.
func failure(t *testing.T, th *logic.Theory, override func(*composed.Rules)) string {
	t.Helper()
	targets, limits := kraftproof.Default(Targets(th, override)), kraftproof.Quick
	slices.Reverse(targets)
	require.Equal(t, composedwalks.Name, targets[0].Name)
	limits.Workers = 1
	results, err := kraftproof.RefineEach(t.Context(), targets, limits)
	require.NoError(t, err)
	return results[len(results)-1].Failure
}

// otherNames has the properties that a theorem of another name implies.
var otherNames = []string{
	"ZeroDeletedSafe", "LegacyDeletedSafe", "TransactionClosed", "CommittedByMajority", "SnapshotCommitted", "VoterExists",
	"NoForget", "Reject", "UpgradeKeeps",
}

// outsideProof has the mutations that violate a theorem's property only where the theorem does not apply.
var outsideProof = map[string]string{
	"source-kept":        "it needs a second format with other records",
	"zero-over-snapshot": "the same",
	"old-log-kept":       "NoCrossing assumes that no earlier release has replicated without an id",
	"old-log-formatted":  "the same",

	"joins-as-static-voter": "the proof assumes that no two nodes have the id of a static voter",
}

// withoutMessage has the mutations that need a message which spec/composed omits, with the change to its receiver.
var withoutMessage = map[string]func(p *composed.Process){
	"zero-sent": func(p *composed.Process) {
		p.Controller.Image = bootstrap.Image{Version: bootstrap.OfZero, Rest: bootstrap.OfZero}
	},
	"mismatch-wipes": func(p *composed.Process) { p.Node = clusterid.Node{Stage: clusterid.Exited} },
}

// The solver must refute each mutation of the proof's model, which quorate prove checks.
func TestUnsafeMutationsFailTheProofAndRefinement(t *testing.T) {
	th, unsafe := theory(t), 0
	for _, mu := range Mutations() {
		breaksTheorem := th.Fact(mu.Property) != nil || slices.Contains(otherNames, mu.Property)
		if !breaksTheorem || outsideProof[mu.ID] != "" {
			continue
		}
		unsafe++
		assert.NotNil(t, th.Mutation(mu.ID), "mutations.fol lacks %s", mu.ID)
		if change := withoutMessage[mu.ID]; change != nil {
			assert.NotEmpty(t, refusal(t, th, 0, change), mu.ID)
		} else if testlevel.AtLeast(testlevel.Merge) || unsafe%8 == 0 {
			assert.NotEmpty(t, failure(t, th, mu.Override), mu.ID)
		}
	}
	assert.GreaterOrEqual(t, unsafe, 60)
	t.Logf("%d mutations break a theorem", unsafe)
}

// firstState returns the checker of the model five-concerns, and its initial processes: two voters and a broker.
func firstState(t *testing.T, th *logic.Theory) (c *stepChecker, processes []composed.Process) {
	m := &composedsystem.Models[slices.IndexFunc(composedsystem.Models, func(m composedsystem.Model) bool { return m.Name == "five-concerns" })]
	c = newStepChecker(th, m, composed.CleanRules(), &kraftproof.Refinement{Taken: map[string]int{}})
	require.Empty(t, c.result.Failure)
	c.sys.Init(func(all []composed.Process, _ []composed.Msg, _ kraft.Ghost) { processes = all })
	return c, processes
}

// refusal returns the failure of a step that changes an initial process.
func refusal(t *testing.T, th *logic.Theory, process int, change func(*composed.Process)) string {
	c, all := firstState(t, th)
	s := step{Next: all[process], Instance: contract.Instance{Action: contract.ActionID(composed.Adopt)}}
	change(&s.Next)
	c.check(&all[process], nil, &s)
	return c.result.Failure
}

func TestANodeCannotFormatItselfWithAnID(t *testing.T) {
	const broker = 2
	assert.Contains(t, refusal(t, theory(t), broker, func(p *composed.Process) {
		for d := range clusterid.MaxDirs {
			p.Node.Meta[d].ID, p.Node.Disk[d].ID = clusterid.OfA, clusterid.OfA
		}
	}), "Only an operator")
}

func TestWrongInitialStatesAreRefused(t *testing.T) {
	c, all := firstState(t, theory(t))
	c.files = c.formatted[0]
	require.Empty(t, c.initial(&all[0], false))
	for want, change := range map[string]func(p *composed.Process){
		"Node.phase":    func(p *composed.Process) { p.Controller.Phase = bootstrap.Active },
		"IsPersisted":   func(p *composed.Process) { p.Node.Mem = clusterid.OfB },
		"initial state": func(p *composed.Process) { p.Election.Epoch = 1 },
	} {
		p := all[0]
		change(&p)
		assert.Contains(t, c.initial(&p, false), want)
	}
}

// The model takes for granted that a snapshot holds the result of its records.
func TestWrongSnapshotsAreRefused(t *testing.T) {
	withoutID := func(r *composed.Rules) {
		r.ClusterID.SnapshotID = func(clusterid.Image) clusterid.ID { return clusterid.NoID }
	}
	assert.Contains(t, failure(t, theory(t), withoutID), "does not hold the result of the records")
}

// Each edit leaves a behaviour out of the proof, so the check must notice that the specification has it.
func TestStricterModelsAreNotRefined(t *testing.T) {
	for behaviour, guard := range map[string]string{
		"an upgrade":      "k.last = Ordinary -> k.setsId = noId",
		"a downgrade":     "not k.dropsId",
		"a drawn id":      "k.setsId != noId -> n.id != noId",
		"an abort":        "k.last != Abort",
		"an earlier loss": "n.losses = number0",
	} {
		th := edited(t, "require FirstId:", "require Stricter: "+guard+" require FirstId:")
		assert.Contains(t, failure(t, th, nil), "Append.Stricter", behaviour)
	}
}

func TestAxioms(t *testing.T) {
	assert.NoError(t, CheckAxioms(theory(t), AxiomRecords))
	for _, edit := range []struct{ axiom, old, replacement string }{
		{"InsideTransaction", " and y.last != End and y.last != Abort)", " and y.last != End)"},
		{"RecordsSetSources", "follows(x, y) and y.last != Abort\n", "follows(x, y)\n"},
		{"RecordsSetIds", "y.last = Abort -> y.ids.nextId = x.ids.id", "y.last = Abort -> y.ids.nextId = x.ids.nextId"},
		{"IdsTakeEffect", "y.last != Begin -> y.ids.id = x.ids.id", "y.last != Begin -> y.ids.id = y.ids.nextId"},
		{"ReplayContinues", "replayed(x.ids, m, y.end)", "replayed(x.ids, m, z.end)"},
		{"BatchesKeepCluster", "x.isOf(j) and b.isOf(j)", "x.isOf(j)"},
	} {
		assert.ErrorContains(t, CheckAxioms(edited(t, edit.old, edit.replacement), AxiomRecords), edit.axiom)
	}
}

func TestUntakenActionsAreReported(t *testing.T) {
	untaken := Untaken(theory(t), []*kraftproof.Refinement{{Taken: map[string]int{"Claim": 1}}})
	assert.Subset(t, untaken, []string{"AdoptScanned", "CastVote"})
	assert.NotContains(t, untaken, "Claim")
}

// make check tries only the first states of each model.
func TestDefaultModelsRefineInAllStates(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	for _, target := range kraftproof.Default(Targets(theory(t), nil)) {
		if target.OutOfScope != nil || target.Name == composedwalks.Name {
			continue
		}
		r, err := target.Refine(t.Context(), kraftproof.Deep)
		require.NoError(t, err)
		assert.Empty(t, r.Failure, target.Name)
		assert.True(t, r.Complete, target.Name)
	}
}
