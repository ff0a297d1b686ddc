//go:build interop

package kafkatest_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/doctor"
	"github.com/quorate/quorate/internal/kafkatest"
	"github.com/quorate/quorate/internal/kafkatest/judge"
	"github.com/quorate/quorate/internal/kafkatest/kafkajars"
	"github.com/quorate/quorate/internal/shared/bundle"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/kraft/released"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/kafkalog"
)

var (
	importerBuilds = flag.String("importer.builds", "latest", "the Kafka releases or directories of jars that TestImporter runs, separated by commas")
	importerFrom   = flag.Int("importer.from", 1, "the first seed of TestImporter")
	importerRuns   = flag.Int("importer.runs", 8, "the number of seeds of TestImporter for each build")
	importerKeep   = flag.String("importer.keep", "", "a directory in which TestImporter keeps the logs and findings of its runs, and reuses them")
)

// stepViolations lists the known bugs that are steps outside the specification. Exceptions, busy loops and stalls
// are not.
var stepViolations = []string{
	released.StaleVoterSet.ID, released.EmptyVoterSet.ID, released.LostCandidateRestarts.ID, judge.SplitBrain, judge.LostCommit, judge.CommitBeforeFlush,
	judge.ChangesOverlap, judge.MisjudgedFetch,
}

// nativeViolations returns the findings for which a run's logs must be rejected.
func nativeViolations(findings []kafkatest.Finding) (kinds []string) {
	for _, f := range findings {
		symptom := f.Exception != "" || strings.HasPrefix(f.Kind, "busy loop") || strings.HasPrefix(f.Kind, "quorum ") || strings.Contains(f.Kind, " is stuck")
		if slices.Contains(stepViolations, f.Kind) || !f.Known && !symptom {
			kinds = append(kinds, f.Kind)
		}
	}
	return kinds
}

// TestImporter compares the verdict on the TRACE logs of random runs with the verdict on their native state.
func TestImporter(t *testing.T) {
	for build := range strings.SplitSeq(*importerBuilds, ",") {
		t.Run(filepath.Base(build), func(t *testing.T) {
			software, err := kafkatest.Prepare(t.Context(), build, t.Output())
			if _, missing := errors.AsType[*kafkajars.MissingError](err); missing {
				testlevel.Missing(t, err)
			}
			require.NoError(t, err)
			env := kafkatest.Environment{Software: []*kafkatest.Software{software}, JavaOptions: []string{"-XX:TieredStopAtLevel=1"}}
			shared, end, err := env.Open(t.Context())
			require.NoError(t, err)
			defer end()
			root := filepath.Join(cmp.Or(*importerKeep, t.TempDir()), shared.Releases())

			const labs = 8 // share the JVM, so that their calls form batches
			results := make([]string, *importerRuns)
			var wg sync.WaitGroup
			for w := range labs {
				wg.Go(func() {
					for i := w; i < len(results); i += labs {
						seed := *importerFrom + i
						lab := &kafkatest.Lab{NoCrashes: true, Builds: shared.Builds, Dir: shared.Dir + strconv.Itoa(w), Logs: filepath.Join(root, strconv.Itoa(seed))}
						results[i] = compareVerdicts(t, lab, seed)
					}
				})
			}
			wg.Wait()

			counts := map[string]int{}
			for _, result := range results {
				counts[result]++
			}
			for _, result := range slices.Sorted(maps.Keys(counts)) {
				t.Logf("%5d  %s", counts[result], result)
			}
		})
	}
}

// compareVerdicts runs a seed, and describes both verdicts. Only a run without a verdict may differ, or one whose
// log cannot show the violation.
func compareVerdicts(t *testing.T, lab *kafkatest.Lab, seed int) string {
	findings, err := findingsOf(lab, seed)
	if err != nil {
		t.Errorf("seed %d: %v", seed, err)
		return "not run"
	}
	if *importerKeep == "" {
		defer os.RemoveAll(lab.Logs)
	}
	native, violations := traces.Accepted, nativeViolations(findings)
	if len(violations) > 0 {
		native = traces.Rejected
	}
	var res *traces.Result
	log, err := kafkalog.Read(lab.Logs)
	if err == nil {
		res, err = traces.Validate(log.Inputs(), traces.Options{Run: &log.Run})
	}
	if err != nil {
		t.Errorf("seed %d: native %v %v, importer: %v", seed, native, violations, err)
		return fmt.Sprintf("native %v, importer error", native)
	}
	for kind := range log.Unknown {
		t.Logf("seed %d: unknown line %q", seed, kind)
	}
	result, why := fmt.Sprintf("native %v, importer %v", native, res.Verdict), ""
	if r := res.Rejection; r != nil {
		if why = r.Text(); r.KnownBug != "" {
			result += " as " + r.KnownBug
		}
	}
	if slices.Contains(violations, released.EmptyVoterSet.ID) { // the logs may show only a skipped record that follows it
		violations = append(violations, released.StaleVoterSet.ID)
	}
	switch {
	case res.Verdict == traces.Undecided:
		t.Logf("seed %d: %s: %s", seed, result, why)
	case res.Verdict == traces.Accepted && len(violations) == 1 && endsAtUnflushedCommit(log, findings):
		result += ", since a sole log ends at the lost commit"
		t.Logf("seed %d: %s", seed, result)
	case res.Verdict != native, res.Rejection != nil && res.Rejection.KnownBug != "" && !slices.Contains(violations, res.Rejection.KnownBug):
		t.Errorf("seed %d: %s %v\n%s", seed, result, violations, why)
	case native == traces.Rejected && res.Rejection.KnownBug == "":
		t.Logf("seed %d: %v is not named: %s", seed, violations, why)
	case len(log.LeftOut) > 0:
		result += ", with events left out"
	}
	return result
}

// endsAtUnflushedCommit reports whether the only log of a run ends with the commit that its node has lost in a power failure. An
// idle voter's log ends in the same way, so the importer must accept it (docs/test-kafka.md).
func endsAtUnflushedCommit(log *kafkalog.Log, findings []kafkatest.Finding) bool {
	logs := slices.Collect(maps.Values(log.Events))
	if len(logs) != 1 || len(logs[0]) == 0 {
		return false
	}
	last := logs[0][len(logs[0])-1].State
	commit := fmt.Sprintf("has committed the records below offset %d ", last.HighWatermark)
	return last.Role == "Leader" && slices.ContainsFunc(findings, func(f kafkatest.Finding) bool {
		return f.Kind == judge.CommitBeforeFlush && strings.Contains(f.Text, commit)
	})
}

// findingsOf runs a seed, unless its logs and findings have been kept.
func findingsOf(lab *kafkatest.Lab, seed int) (findings []kafkatest.Finding, err error) {
	file := lab.Logs + ".json"
	if text, err := os.ReadFile(file); err == nil {
		err = json.Unmarshal(text, &findings)
		return findings, err
	}
	if err := os.MkdirAll(lab.Logs, 0o755); err != nil {
		return nil, err
	}
	outcome, err := lab.Random(seed)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(outcome.Findings)
	if err != nil {
		return nil, err
	}
	return outcome.Findings, os.WriteFile(file, text, 0o644)
}

// From the logs of each bug's script, the doctor names that bug or none.
func TestDoctorOnScripts(t *testing.T) {
	for build := range strings.SplitSeq(*importerBuilds, ",") {
		software, err := kafkatest.Prepare(t.Context(), build, t.Output())
		if _, missing := errors.AsType[*kafkajars.MissingError](err); missing {
			testlevel.Missing(t, err)
		}
		require.NoError(t, err)
		env := kafkatest.Environment{Software: []*kafkatest.Software{software}, JavaOptions: []string{"-XX:TieredStopAtLevel=1"}}
		lab, end, err := env.Open(t.Context())
		require.NoError(t, err)
		defer end()
		for _, bug := range kafkatest.Bugs {
			script, err := kafkatest.ParseScript(bug.Script())
			require.NoError(t, err)
			if !lab.CanPlay(script) {
				continue
			}
			lab.Logs, script.Setup["crashpoints"] = t.TempDir(), 0 // those crashes write no log
			outcome, err := lab.Play(script)
			require.NoError(t, err)
			files, err := bundle.Open([]string{lab.Logs}, nil)
			require.NoError(t, err)
			var named []string
			for _, f := range doctor.Examine(t.Context(), files, nil).Findings {
				if f.Cause.IsKafkaBug() {
					named = append(named, string(f.Cause))
					assert.Equal(t, bug.Name, string(f.Cause), build)
					assert.NotNil(t, outcome.Shows(string(f.Cause)), "%s on %s: %s", bug.Name, build, f.Summary)
				}
			}
			t.Logf("%s %s (shown: %t): the doctor names %v", build, bug.Name, outcome.Shows(bug.Name) != nil, named)
		}
	}
}
