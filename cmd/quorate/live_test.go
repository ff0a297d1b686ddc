package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/audit"
)

// TestLiveByName checks individual live models and liveness bugs, of the core specification and of the other
// modules.
func TestLiveByName(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	for _, c := range []struct {
		args string
		code int
		says []string
	}{
		{"live -model live-kafkasql-t", exitHolds, []string{"live-kafkasql-t: holds", "CheckpointCompletes", "RecoveryEnds"}},
		{"live -model live-kafkasql-t,live-cluster-id-wrong", exitHolds, []string{"live-kafkasql-t", "live-cluster-id-wrong", "StrangerEnds"}},
		{"live -mutate damaged-counts-as-recent", exitViolated, []string{
			"damaged-counts-as-recent: a commit counts as recent", "The only image is damaged", "with mutation damaged-counts-as-recent", "CheckpointCompletes", "DamageObject(image 1",
		}},
		{"live -mutate etcd-8243 -property CatchesUp", exitViolated, []string{"A asks around whether it would be elected", "more: -details"}},
		{"live -mutate no-deadline", exitViolated, []string{"UnknownEnds", "StrangerEnds"}}, // checked in both models that should catch it
		{"live -mutate no-deadline -model live-cluster-id-wrong -format json", exitViolated, []string{`{"model":"live-cluster-id-wrong","module":"clusterid","mutation":"no-deadline"`}},
		{"live -mutate wall-clock -model live-kafkasql-t", exitHolds, []string{"wall-clock: rows have the time", "CheckpointCompletes"}},
		{"live -mutate wall-clock", exitUsage, []string{"wall-clock is a safety bug: use -model to name the live model"}},
		{"live -mutate no-deadline -model live-kafkasql-t", exitUsage, []string{"mutation no-deadline belongs to module clusterid, but live model live-kafkasql-t belongs to module kafkasql"}},
		{"live -model live-kafkasql-writer -set crashes=0", exitHolds, []string{"RecoveryEnds"}},
		{"live -model live-append -set records=0", exitHolds, []string{"live-append: holds", "CatchesUp"}},
		{"live -model live-append -set recordz=0", exitUsage, []string{`live-append has no constant "recordz"`}},
		{"live -set records=0", exitUsage, []string{"-set requires -model or -mutate"}},
		{"live -mutate no-deadlin", exitUsage, []string{`unknown mutation "no-deadlin", did you mean "no-deadline"`}},
		{"live -model live-kafkasql", exitUsage, []string{`unknown live model "live-kafkasql", did you mean "live-kafkasql-t"`}},
		{"live -help", exitHolds, []string{"live-kafkasql-writer", "live-bootstrap", "damaged-counts-as-recent", "etcd-8243"}},
		{"__complete live -model live-c", exitHolds, []string{"live-cluster-id-booting\ta node without an id"}},
		{"__complete live -mutate mov", exitHolds, []string{"moving-target\tan instance is ready only when"}},
		{"check -mutate moving-target", exitUsage, []string{"moving-target breaks only a liveness property; check it with: quorate live -mutate moving-target"}},
		{"check -mutate moving-target -model kafkasql-t-endless", exitHolds, []string{"kafkasql-t-endless"}}, // no safety property detects it
		{"bugs show moving-target", exitHolds, []string{"Other instances write continuously", "RecoveryEnds"}},
	} {
		code, stdout, stderr := quorate(strings.Fields(c.args)...)
		assert.Equal(t, c.code, code, "%s\n%s%s", c.args, stdout, stderr)
		for _, s := range c.says {
			assert.Contains(t, stdout+stderr, s, c.args)
		}
		if c.code == exitUsage {
			assert.Empty(t, stdout, c.args)
		}
	}
}

// TestLiveDrawn draws a lasso from a module other than the core specification.
func TestLiveDrawn(t *testing.T) {
	for format, says := range map[string]string{"html": "<html", "svg": "<svg"} {
		file := filepath.Join(t.TempDir(), "bug")
		code, stdout, stderr := quorate("live", "-mutate", "moving-target", "-format", format, "-o", file)
		require.Equal(t, exitViolated, code, stdout+stderr)
		setPicture, err := os.ReadFile(file)
		require.NoError(t, err)
		assert.Contains(t, string(setPicture), says, format)
		assert.Contains(t, string(setPicture), "Apply", format)
	}
}

// Every mutation that a live model claims to catch is a mutation of that model's module.
func TestLiveMutationsAreKnown(t *testing.T) {
	for _, m := range audit.Modules {
		for _, l := range m.Lives {
			for _, caught := range l.Mutations {
				mu, ok := m.MutationNamed(caught.ID)
				require.True(t, ok, caught.ID)
				assert.NotEmpty(t, mu.Title, mu.ID)
				assert.NotEmpty(t, mu.Story, mu.ID)
			}
		}
	}
}

// If a live model's counts differ from its pins, the report explains the difference and the next step.
func TestLiveNotAsPinned(t *testing.T) {
	m := *audit.Modules[2]
	m.Lives = slices.Clone(m.Lives)
	m.Lives[0].Pin.Distinct = 1234
	var out strings.Builder
	p := &command.Program{Name: "p", Modules: []*module.Module{&m}}
	assert.Equal(t, exitViolated, p.Run(t.Context(), []string{"live", "-model", m.Lives[0].Name}, &out, &out))
	assert.Regexp(t, `(?s)expected 1,234 states.*check -module `+m.Name, out.String())
}
