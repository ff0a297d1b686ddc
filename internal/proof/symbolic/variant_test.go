package symbolic

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/proof/meaning"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/models"
	"github.com/quorate/quorate/spec/kraft/runner"
	"github.com/quorate/quorate/spec/kraft/system"
)

// proveVariant returns the first line of the outcome for all parts. The one that is likely to fail comes first.
func proveVariant(t *testing.T, v Variant, first kraft.ActionID) string {
	t.Helper()
	parts := append(runner.ActionNames()[:kraft.NumReplicaActions:kraft.NumReplicaActions], Initially)
	opt := Options{Solver: z3(t), Only: StartingWith([]string{first.String()}, parts), Workers: 1, hidesExample: true}
	line, _, _ := strings.Cut(outcome(prove(t, os.DirFS(root(t)), v, opt)), "\n")
	t.Log(line)
	assert.NotContains(t, line, "no literal has that ID")
	return line
}

// followFromTheorems lists the properties of models that a theorem of the proof implies.
var followFromTheorems = []string{
	"ElectionSafety", "LogMatching", "UniqueEpochOffset", "LeaderCompleteness", "CommittedStable", "StateMachineSafety", "HighWatermarkExposed",
	"SnapshotCovers", "SnapshotWhole", "SnapshotCommitted", "LogContiguity", "OneChange", "QuorumOverlap", "LinearizableRead",
}

// needLostStaticDisk lists the mutations that do harm only if a static voter loses its disk, which the theorems exclude.
var needLostStaticDisk = []string{"new-voter-without-floor", "new-voter-adopts-epoch"}

func TestUnsafeMutationsFail(t *testing.T) {
	unsafe := slices.DeleteFunc(slices.Clone(models.Mutations), func(mu kraft.Mutation) bool {
		return !slices.Contains(followFromTheorems, mu.Property) || slices.Contains(needLostStaticDisk, mu.ID)
	})
	require.GreaterOrEqual(t, len(unsafe), 50)
	for _, mu := range slices.Concat(unsafe, meaning.Mutations) {
		if mu.ID == "KAFKA-10533" || testlevel.AtLeast(testlevel.Release) {
			t.Run(mu.ID, func(t *testing.T) {
				assert.Regexp(t, `^\S+ (fails|is refused): `, proveVariant(t, Variant{Mutation: mu.ID}, mu.Action))
			})
		}
	}
}

func TestDroppedGuards(t *testing.T) {
	opt := Options{Solver: z3(t), Only: []string{"SendFetch", "SendVoteRequest"}, Workers: 1, hidesExample: true}
	without := func(guard string) string {
		return outcome(prove(t, os.DirFS(root(t)), Variant{DropAction: "SendVoteRequest", DropGuard: guard}, opt))
	}
	assert.Regexp(t, "^SendVoteRequest fails: .*RequestVote without its guard LogFlushed", without("LogFlushed"))
	assert.Equal(t, string(Proved), without("NotGranted"))
}

// These tests support the section "Kafka as released" of docs/proofs/README.md.

func TestReleasesFail(t *testing.T) {
	for _, release := range testlevel.Pick([]string{}, []string{"4.4"}, []string{"3.9", "4.0", "4.1", "4.2", "4.3", "4.4"}) {
		d, err := system.SelectDifferences(release, "")
		require.NoError(t, err)
		rules, _ := RulesOf(d)
		assert.Contains(t, proveVariant(t, Variant{Differences: rules}, kraft.ActionSendFetch), "Fetch without its guard LogFlushed", release)
	}
}

// Each difference of docs/findings.md, "What Kafka needs to be safe", fails the proof by itself. The exception is
// stale-voter-set, whose rule acts only together with truncation-not-flushed.
func TestNeededFixesFail(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	for id, action := range map[string]kraft.ActionID{
		"empty-voter-set": kraft.ActionHandleFetchResponse,
		"late-snapshot":   kraft.ActionFinishSnapshot, "lost-candidate-restarts": kraft.ActionRestart,
		"truncation-not-flushed": kraft.ActionSendFetch, "broker-does-not-flush": kraft.ActionSendFetch,
		"resigned-forgets-high-watermark": kraft.ActionResign,
	} {
		t.Run(id, func(t *testing.T) {
			assert.Regexp(t, "^"+action.String()+" (fails|is undecided)", proveVariant(t, Variant{Differences: []string{id}}, action))
		})
	}
}
