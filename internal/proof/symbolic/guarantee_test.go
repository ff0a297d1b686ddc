package symbolic

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/proof/kraftproof"
	"github.com/quorate/quorate/internal/proof/logic"
	"github.com/quorate/quorate/internal/proof/meaning"
	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/kraft/models"
)

// guarantees returns a line for each formula. The induction has only some actions, unless that text is empty.
func guarantees(t *testing.T, s logic.Solver, v Variant, actions string, edits ...planted.Edit) (text string, spent time.Duration, err error) {
	p, err := Load(root(t), edited(t, edits...), v)
	require.NoError(t, err)
	theory, err := kraftproof.WholeTheory()
	require.NoError(t, err)
	list, spent, err := p.proveGuarantees(t.Context(), theory, Options{Solver: s, Workers: 1}, strings.Fields(actions))
	for _, g := range list {
		text += fmt.Sprintf("%s %s: %s%s\n", g.Name, g.Status, g.Reason, strings.Repeat(" (lost)", logic.Truth(g.IsLost)))
	}
	return text, spent, err
}

// make prove does this with one seed.
func TestPinnedGuaranteesAreProved(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	solver := z3(t)
	for seed := range uint64(5) {
		solver.Seed = seed + 1
		got, spent, err := guarantees(t, solver, Variant{}, "")
		require.NoError(t, err)
		t.Logf("seed %d: %v", solver.Seed, spent)
		assert.NotRegexp(t, "lost|not proved", got, "seed %d", solver.Seed)
		assert.GreaterOrEqual(t, strings.Count(got, " proved: "), len(meaning.PinnedGuarantees()))
	}
}

func TestFalseInvariantIsNotProved(t *testing.T) {
	calm := add("invariants.go", "//spec:invariant Crash\nfunc calm(r *Replica) bool { return r.Role != Candidate }")
	got, _, err := guarantees(t, z3(t), Variant{}, "BecomeCandidate", calm)
	require.NoError(t, err)
	assert.Contains(t, got, "calm not proved: BecomeCandidate may break it\n")
	assert.NotContains(t, got, "(lost)")
}

func TestAuthorsGuarantees(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	edits := []planted.Edit{
		sub("helpers.go", "//spec:helper\nfunc helpOfRedirects", "func helpOfRedirects"),
		sub("invariants.go", "//spec:part VoteOnce\n", ""),
		sub("election.go", stands, stands+"r.HasFetched = r.Election.Epoch == 99\n"),
	}
	want := []string{
		`helpOfTransfers not proved: HandleFetchResponse may break it\n`, `monotonicLogStart not proved: InstallSnapshot may break it \(lost\)`,
		`grantsStoredVote not proved: .* no such guarantee \(lost\)`, `roleFieldsClear not proved: BecomeCandidate may break it \(lost\)`,
		`voteOnce proved: by induction\n`, `logMatching proved: from the theorems`, `hwSound only checked in models: it reads all replicas\n`,
		`leaderCompleteness only checked in models: it reads g.Chosen`, `oneChange only checked in models: it calls VoterChangesFrom`,
		`quorumOverlap only checked in models: .*a loop`,
	}
	for i, row := range [][3]string{
		{"r *Replica", "r.Role != Candidate", "not proved: BecomeCandidate may break it"},
		{"r *Replica", "r.HighWatermark != Unknown", "not proved: it may be false of a new replica"},
		{"r *Replica", "r.Role != Candidate || r.Election.Voted == r.ID", "proved: "},
		{"r *Replica, q Quorum", "q.Dynamic || r.Voters == 0", "proved: from the theorems"},
		{"r *Replica", "r.End[r.Election.Leader.Index()] == r.End[r.Election.Leader.Index()]", "not proved"}, // which panics
		{"m *Msg", "m.Kind != FetchSnapshot", "not proved: SendFetchSnapshot may break it"},
		{"a, b *Replica", "a.Role != Leader || b.Role != Leader", "only checked in models: it was not found to follow"},
		{"a, b *Replica", "a.Role != Leader || b.Role != Leader || a.Election.Epoch != b.Election.Epoch", "proved: from the theorems"},
	} {
		verb := "invariant"
		if row[0] == "m *Msg" {
			verb = "always"
		}
		edits = append(edits, add("invariants.go", fmt.Sprintf("//spec:%s Crash\nfunc own%d(%s) bool { return %s }", verb, i, row[0], row[1])))
		want = append(want, fmt.Sprintf("own%d %s[^(]*\n", i, row[2]))
	}
	solver := z3(t)
	for again := range 2 {
		got, spent, err := guarantees(t, solver, Variant{}, "BecomeCandidate SendFetchSnapshot InstallSnapshot HandleFetchResponse", edits...)
		require.NoError(t, err)
		for _, line := range want {
			assert.Regexp(t, line, got)
		}
		assert.True(t, again == 0 || spent == 0 || solver.Cache == "", "the cache has each answer")
	}
}

// The proof of the guarantees assumes that of the actions, so one of them must fail.
func TestViolatedGuaranteesAreNotProved(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	tried := 0
	for _, mu := range models.Mutations {
		isPinned := slices.ContainsFunc(meaning.PinnedGuarantees(), func(name string) bool { return strings.EqualFold(name, mu.Property) })
		if !isPinned || slices.Contains(followFromTheorems, mu.Property) { // TestUnsafeMutationsFail has those
			continue
		}
		tried++
		if v := (Variant{Mutation: mu.ID}); proveVariant(t, v, mu.Action) == string(Proved) {
			got, _, err := guarantees(t, z3(t), v, "")
			require.NoError(t, err)
			assert.Contains(t, got, "(lost)", mu.ID)
		}
	}
	assert.Positive(t, tried)
}

func TestBrokenSolversProveNoGuarantee(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	t.Setenv(fakeAnswer, "exit")
	solver := logic.Solver{Name: "z3", Path: self, Timeout: time.Hour, Cache: t.TempDir()}
	_, _, err = guarantees(t, solver, Variant{}, "Resign")
	assert.ErrorContains(t, err, "z3 has exited")
}

// See theoremsOfCommits.
func TestModelKeepsWhatIsExposed(t *testing.T) {
	text, err := os.ReadFile(root(t) + "/docs/proofs/model.fol")
	require.NoError(t, err)
	updates := regexp.MustCompile(`set exposed\(.*`).FindAllString(string(text), -1)
	require.Greater(t, len(updates), 1)
	for _, update := range updates[1:] { // the first is that of the initial state
		assert.Contains(t, update, ":= true")
	}
}
