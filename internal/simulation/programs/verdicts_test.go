package programs

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/internal/simulation/starts"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/judge"
)

var (
	firstRun = flag.Uint64("verdicts.first", 1, "the first seed")
	runCount = flag.Int("verdicts.runs", 0, "the number of runs (default by the level)")
	keepRuns = flag.String("verdicts.keep", "", "a directory in which to leave the recordings and logs")
)

func TestLostWritesAreRejected(t *testing.T) {
	runs := cmp.Or(*runCount, testlevel.Pick(4, 8, 200))
	counts := judgeReplacements(t, runs, traces.Rejected)
	assert.GreaterOrEqual(t, counts["reuse an epoch"], runs/10)
}

func TestReplacedDisksAreAccepted(t *testing.T) {
	judgeReplacements(t, cmp.Or(*runCount, testlevel.Pick(2, 4, 500)), traces.Accepted)
}

func TestFormerVoterSuspendsNothing(t *testing.T) {
	r := starts.RetireVoter(1)
	require.Nil(t, r.Failure)
	for _, without := range []string{"none", starts.EarlyPrefix + "*"} {
		report := judgeWithout(t, r, t.TempDir(), without)
		assert.Equal(t, "accepted", report.VerdictText(), without)
		stats := &report.Traces.Stats
		assert.Greater(t, stats.Stream.WithHistory, stats.Events*9/10, without)
	}
}

// While a voter does not record, the validator checks several replicas together less and less often. That pause must
// not outlast the voter.
func TestChecksResumeWhenUnrecordedVoterLeaves(t *testing.T) {
	for seed := range uint64(3) {
		r, dir := starts.RetireUnrecordedVoter(seed+1), t.TempDir()
		require.Nil(t, r.Failure)
		require.NoError(t, export(dir, r.World.Shared, starts.RecordingDir))
		stream := traces.Stream{Paths: []string{dir}}
		whole, err := stream.Validate(t.Context(), traces.Options{})
		require.NoError(t, err)

		complete := false
		stream.Observe = func(it *traces.Item) (goOn bool) {
			if it.Event == nil || len(it.Event.State.Voters) == 0 {
				return true
			}
			all := len(it.Event.State.Voters) == r.Voters
			complete = complete || all
			return all || !complete
		}
		before, err := stream.Validate(t.Context(), traces.Options{})
		require.NoError(t, err)
		events := whole.Stats.Events - before.Stats.Events
		checked := whole.Stats.Stream.WithHistory - before.Stats.Stream.WithHistory
		t.Log(checked, events)
		assert.Greater(t, checked, events*9/10, "seed %d", seed+1)
	}
}

// judgeReplacements requires a verdict on each run: whole, with late starts, and with one node's late start.
func judgeReplacements(t *testing.T, runs int, want traces.Verdict) map[string]int {
	counts, loses := map[string]int{}, want == traces.Rejected
	for i := range uint64(runs) {
		seed := *firstRun + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := starts.ReplaceDisks(seed, loses)
			dir := filepath.Join(cmp.Or(*keepRuns, t.TempDir()), t.Name())
			require.NoError(t, os.MkdirAll(dir, 0o755))
			require.NoError(t, os.WriteFile(filepath.Join(dir, "log"), r.Log.Bytes(), 0o644))
			require.Nil(t, r.Failure, r.Name)
			require.Equal(t, loses, r.Lost > 0, "whether the client has lost writes: %s", r.Name)
			counts[r.Name]++
			if r.ReusesEpoch {
				counts["reuse an epoch"]++
			}
			one := fmt.Sprintf("%snode-%d.*", starts.EarlyPrefix, 1+int(seed)%r.Voters)
			for form, without := range map[string]string{"whole": "none", "all-late": starts.EarlyPrefix + "*", "one-late": one} {
				report := judgeWithout(t, r, filepath.Join(dir, form), without)
				verdict := report.Verdict()
				assert.Equal(t, want.String(), verdict.String(), "%s, %s: %s", r.Name, form, report.Broken())
				counts[fmt.Sprintf("%v: %s, shared key %v", verdict, form, r.SharesKey)]++
			}
		})
	}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%4d %s", counts[name], name)
	}
	return counts
}

// judgeWithout does what quorate trace check does, on the files of a run that do not match a pattern.
func judgeWithout(t *testing.T, r *starts.Replacement, dir, pattern string) *judge.Report {
	require.NoError(t, export(dir, r.World.Shared, starts.RecordingDir))
	omitted, err := filepath.Glob(filepath.Join(dir, pattern))
	require.NoError(t, err)
	for _, name := range omitted {
		require.NoError(t, os.Remove(name))
	}
	found, err := traces.Find(dir)
	require.NoError(t, err)
	defer found.Close()
	require.Equal(t, 1, len(found.Runs), "the number of runs in %s: %s", dir, r.Name)
	var options judge.Options
	if !r.SharesKey {
		options.Traces.Without = []string{traces.SharedKey}
	}
	report, err := judge.Judge(judge.Run{Traces: found.Runs[0].Inputs}, options)
	require.NoError(t, err)
	return report
}
