package audit

import (
	"archive/zip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/timers"
)

// The archive has checkpoints that release f2d244ae wrote after a few levels. They include overlapping reads, a snapshot
// in progress, symmetry, and each specification that wraps a replica. A resumed search must count as a new one does,
// or as that release did if the rules have been corrected.
func TestReleasedCheckpoints(t *testing.T) {
	root := unpack(t, "testdata/checkpoints-f2d244ae.zip")
	saved, err := os.ReadDir(root)
	require.NoError(t, err)
	require.Len(t, saved, 11)
	for _, entry := range saved {
		t.Run(entry.Name(), func(t *testing.T) {
			model, err := gate.Find(Specifications, entry.Name())
			require.NoError(t, err)
			run := func(opt checker.Options) *checker.Result {
				subject, err := model.New(module.Variant{})
				require.NoError(t, err)
				opt.Workers, opt.Symmetry, opt.SkipValidation = 1, model.Name == "commit", true
				result, err := subject.Run(opt)
				require.NoError(t, err)
				return result
			}
			dir := filepath.Join(root, entry.Name())
			depth := run(checker.Options{Resume: dir, MaxDepth: 1}).Depth
			run(checker.Options{Resume: dir, Checkpoint: dir, MaxDepth: depth + 1})
			if pin, corrected := uncorrectedPins[model.Name]; corrected {
				assert.Equal(t, pin, run(checker.Options{Resume: dir}).Distinct)
				return
			}
			got, want := run(checker.Options{Resume: dir, MaxDepth: depth + 2}), run(checker.Options{MaxDepth: depth + 2})
			assert.Equal(t, want.Distinct, got.Distinct)
			assert.Equal(t, want.Generated, got.Generated)
		})
	}
}

// uncorrectedPins has the numbers of states in release b2690de0, of models whose rules have been corrected since.
var uncorrectedPins = map[string]uint64{
	"cluster-id-start": 3138, "cluster-id-booting-both": 44130, "pair-snapshot-cluster-id": 14936, "timers-failover": 14009,
}

func TestCheckpointKeepsItsRules(t *testing.T) {
	root := unpack(t, "testdata/checkpoints-b2690de0.zip")
	for _, name := range []string{"cluster-id-booting-both", "pair-snapshot-cluster-id"} {
		model, err := gate.Find(Specifications, name)
		require.NoError(t, err)
		run := func(opt checker.Options) *checker.Result {
			result, err := model.Run(module.Variant{}, opt, false)
			require.NoError(t, err)
			return result
		}
		dir := filepath.Join(root, name)
		run(checker.Options{Resume: dir, Checkpoint: dir, MaxDepth: 12})
		released := run(checker.Options{Resume: dir})
		assert.Equal(t, uncorrectedPins[name], released.Distinct)
		var summary strings.Builder
		require.NoError(t, released.WriteSummary(&summary))
		assert.Contains(t, summary.String(), "the rules that the checkpoint began with")
		verdict, _ := model.Judge(module.Variant{}, released)
		assert.Equal(t, gate.Holds, verdict)

		dir = t.TempDir()
		run(checker.Options{Checkpoint: dir, MaxDepth: 12})
		current := run(checker.Options{Resume: dir})
		assert.Equal(t, model.Distinct, current.Distinct)
		assert.Empty(t, current.Correction)
	}
}

func unpack(t *testing.T, name string) (dir string) {
	archive, err := zip.OpenReader(name)
	require.NoError(t, err)
	defer archive.Close()
	dir = t.TempDir()
	require.NoError(t, os.CopyFS(dir, archive))
	return dir
}

// The archive has checkpoints that 0.9 wrote after eight levels. The first four models then merged their flushes in spite of
// a crash. The fifth had other timers, and its specification has a new property and more history. The last forgot refusals.
func TestCheckpointKeepsItsFlushes(t *testing.T) {
	root := unpack(t, "testdata/checkpoints-c06fe51c.zip")
	for _, c := range []struct {
		model, set string
		// released is the count of 0.9 at the given depth, or at the end.
		depth      int
		released   uint64
		correction string
	}{
		{"five-concerns-crash-record", "", 22, 34_756, kraft.UnmergedFlushes},
		{"five-concerns", "crashes=1", 22, 42_864, kraft.UnmergedFlushes},
		{"users-repeat", "", 0, 13_832, kraft.UnmergedFlushes},
		{"timers-prevote", "", 0, 52_212, kraft.UnmergedFlushes + "; " + timers.Correction},
		{"timers-failover", "", 0, 14_009, timers.Correction},
		{"creation-reformatted", "", 0, 9_147, "a founder's refusal is now final"},
	} {
		t.Run(c.model, func(t *testing.T) {
			model, err := gate.Find(Specifications, c.model)
			require.NoError(t, err)
			if c.set != "" {
				model, err = model.With(module.Settings(c.set))
				require.NoError(t, err)
			}
			run := func(opt checker.Options) *checker.Result {
				opt.Workers, opt.SkipValidation = 1, true
				result, err := model.Run(module.Variant{}, opt, false)
				require.NoError(t, err)
				return result
			}
			dir := filepath.Join(root, c.model)
			run(checker.Options{Resume: dir, Checkpoint: dir, MaxDepth: 10})
			released := run(checker.Options{Resume: dir, MaxDepth: c.depth})
			assert.Equal(t, c.released, released.Distinct)
			assert.Equal(t, c.correction, released.Correction)

			dir = t.TempDir()
			run(checker.Options{Checkpoint: dir, MaxDepth: 10})
			assert.Empty(t, run(checker.Options{Resume: dir, MaxDepth: 11}).Correction)
		})
	}
}

// A crash that is followed by a restart can lose records, also if it was added to a model without one.
func TestCrashesLoseRecords(t *testing.T) {
	for _, m := range Specifications {
		runsReplicas := slices.Contains(m.Actions, kraft.ActionHandleFetchRequest.String())
		for i := range m.Models {
			model := &m.Models[i]
			if m.Name == "composed" {
				var err error
				model, err = model.Set(module.Settings("crashes=1"))
				require.NoError(t, err)
			}
			crashes := slices.ContainsFunc(model.Values(), func(v module.Value) bool { return v.Name == "crashes" && v.Value != "0" })
			if runsReplicas && crashes {
				assert.NotContains(t, model.Constants, "writes flushed at once", model.Name)
			}
		}
	}
	// In the model of all five subjects, the crash shows a follower that acknowledges unflushed records (KAFKA-10533).
	rules := composed.CleanRules()
	rules.Spec.MayAcknowledge = func(*kraft.Replica) bool { return true }
	model, _ := module.Named(composed.Models, func(m *composed.Model) bool { return m.Name == "five-concerns-crash-record" })
	result, err := module.Interned(composed.NewSystem(model, rules)).Run(checker.Options{Properties: []string{"CommittedByMajority"}, SkipValidation: true})
	require.NoError(t, err)
	assert.Equal(t, checker.Violated, result.Status)
}
