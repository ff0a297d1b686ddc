package programs

import (
	"flag"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/conformance/defects"
	"github.com/quorate/quorate/internal/simulation/starts"
)

var (
	lastSeed   = flag.Uint64("judge.seeds", 1, "the last seed")
	moreTrials = flag.Uint64("judge.more", 0, "number of trials after the first finding, for the check that has found nothing")
	reportFile = flag.String("judge.out", "", "file to write the report to, as JSON; findings then do not fail the test")
)

// TestBootstrapSeeds reports to quorate defects what the trials and their validation each find.
func TestBootstrapSeeds(t *testing.T) {
	const shortSeeds = 4
	var r defects.Report
	dir, left, reason := t.TempDir(), *moreTrials, regexp.MustCompile(`why: .*`)
	for len(r.Found) == 0 && r.Seeds < min(*lastSeed, shortSeeds) {
		r.Seeds++
		for trial := range starts.Trials(r.Seeds) {
			rejection, err := validateTrial(trial, dir, map[string]int{})
			require.NoError(t, err)
			if trial.Failure != nil {
				r.Note(defects.Simulation, r.Seeds, trial.Group)
			}
			if rejection != nil {
				r.Note(defects.Trace, r.Seeds, reason.FindString(rejection.Message))
			}
			if len(r.Found) > 0 && left == 0 {
				break
			} else if len(r.Found) > 0 {
				left--
			}
		}
	}
	require.NoError(t, r.Write(*reportFile))
	if *reportFile == "" {
		require.Empty(t, r.Found)
	}
}
