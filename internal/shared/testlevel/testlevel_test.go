package testlevel

import (
	"flag"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLevelsIncludeLowerOnes(t *testing.T) {
	for name, want := range map[string][]Level{
		"":        {Quick},
		"quick":   {Quick},
		"merge":   {Quick, Merge},
		"release": {Quick, Merge, Release},
	} {
		t.Setenv(Variable, name)
		var ran []Level
		for l := range Release + 1 {
			t.Run(l.String(), func(t *testing.T) {
				Require(t, l)
				ran = append(ran, l)
			})
		}
		assert.Equal(t, want, ran, name)
		assert.Equal(t, len(want), Pick(1, 2, 3), name)
	}
}

func TestUnknownLevelIsRefused(t *testing.T) {
	t.Setenv(Variable, "deep")
	assert.PanicsWithValue(t, "TESTLEVEL=deep is not a level: use quick, merge or release", func() { Current() })
}

// outcome notes how a test would have ended.
type outcome struct {
	testing.TB
	skipped, failed bool
}

func (o *outcome) Skip(...any)           { o.skipped = true }
func (o *outcome) Skipf(string, ...any)  { o.skipped = true }
func (o *outcome) Fatalf(string, ...any) { o.failed = true }

func TestMissingProgramFailsOnlyARelease(t *testing.T) {
	for l := range Release + 1 {
		t.Setenv(Variable, l.String())
		o := &outcome{TB: t}
		Missing(o, exec.ErrNotFound)
		assert.Equal(t, l == Release, o.failed, l)
		assert.Equal(t, l != Release, o.skipped, l)
	}
}

var _, _ = flag.Int("given", 0, "a flag that a test sets"), flag.Int("omitted", 0, "a flag that no test sets")

func TestSettingRunsItsTest(t *testing.T) {
	t.Setenv(Variable, "quick")
	t.Setenv("GIVEN", "7")
	assert.NoError(t, flag.Set("given", "7"))
	for setting, skipped := range map[string]bool{"given": false, "GIVEN": false, "omitted": true} {
		o := &outcome{TB: t}
		RequireUnlessSet(o, Merge, setting)
		assert.Equal(t, skipped, o.skipped, setting)
	}
}
