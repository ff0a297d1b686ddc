package main

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/checksteps"
)

func TestSelectSteps(t *testing.T) {
	steps, err := selectSteps([]checksteps.Step{
		{Title: "runs", Command: "bin/tracegen sim -out out/check"},
		{Title: "walk", Command: "TESTLEVEL=merge go test -run Walk ./walk"},
		{Title: "stored", Command: "bin/quorate trace check traces/recorded"},
	})
	require.NoError(t, err)
	assert.Equal(t, []step{{"", "runs", "bin/tracegen sim -out out/check"}, {"", "walk", "TESTLEVEL=merge go test -run Walk ./walk"}}, steps)

	_, err = selectSteps([]checksteps.Step{{Title: "real", Command: "bin/kraftd start"}})
	assert.ErrorContains(t, err, "cannot count", "a new kind of step must not be left out silently")
	_, err = selectSteps(nil)
	assert.ErrorContains(t, err, "no step")

	steps, err = stepsOfCheck("../..")
	require.NoError(t, err)
	for _, s := range steps {
		assert.NotContains(t, s.command, "$", "only make sets variables")
	}
}

// stored returns a workspace in which a step has passed.
func stored(t *testing.T, s step) *workspace {
	w := &workspace{dir: t.TempDir(), sources: map[string]string{"impl/core/a.go": "1", "impl/node/internal/loop/b.go": "2"}}
	require.NoError(t, os.MkdirAll(w.path(s, ""), 0o777))
	text, err := json.Marshal(receipt{Sources: w.sources})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(w.path(s, "receipt"), text, 0o666))
	require.NoError(t, os.WriteFile(w.path(s, "profile"), []byte("mode: set\n"+
		module+"impl/core/a.go:1.1,2.1 6 1\n"+
		module+"impl/core/a.go:3.1,5.1 2 0\n"+
		module+"impl/node/internal/loop/b.go:1.1,2.1 2 1\n"+
		module+"impl/internal/controller/topics.go:1.1,2.1 50 0\n"+
		module+"cmd/tracegen/main.go:1.1,2.1 50 0\n"), 0o666))
	all, err := readProfile(w.path(s, "profile"))
	require.NoError(t, err)
	w.blocks = slices.Collect(maps.Keys(all))
	return w
}

func TestFigureMayFallByOnePoint(t *testing.T) {
	s := step{"sim", "runs", "bin/tracegen sim"}
	w := stored(t, s)
	r, err := w.load(s)
	require.NoError(t, err)
	c := newCoverage(w.blocks, []*result{r})
	assert.Equal(t, "impl/core/a.go:3: to line 5, statements: 2\n", string(c.missing()))

	all := func(block) bool { return true }
	assert.NoError(t, check(c, []figure{{"all", all, 81}}))
	assert.ErrorContains(t, check(c, []figure{{"all", all, 81.1}}), "fallen from 81.1 % to 80.0 %")
}

func TestOutdatedResultsDoNotCount(t *testing.T) {
	s := step{"sim", "runs", "bin/tracegen sim"}
	w := stored(t, s)
	w.sources["impl/core/a.go"] = "edited"
	r, err := w.load(s)
	require.NoError(t, err)
	assert.Equal(t, []string{"impl/core/a.go"}, r.edited)
	assert.Equal(t, share{2, 10}, newCoverage(w.blocks, []*result{r}).count(func(block) bool { return true }))

	_, err = w.load(step{"sim", "runs", "bin/tracegen sim -members"})
	assert.ErrorContains(t, err, "has no result")
}

func TestOnlyAStepThatPassedWithCountersIsAdopted(t *testing.T) {
	s, dir := step{"walk", "the walk", "go test ./walk"}, t.TempDir()
	w := stored(t, s)
	write := func(kind, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "walk."+kind), []byte(text), 0o666))
	}
	write("status", "1\n")
	write("log", "")
	write("time", "0m0.000000s 0m0.000000s\n1m2.500000s 0m0.500000s\n")
	assert.ErrorContains(t, w.adopt(s, dir), "has not run with counters")
	write("profile", "mode: set\n"+module+"impl/core/a.go:3.1,5.1 2 1\n")
	assert.ErrorContains(t, w.adopt(s, dir), "has failed")
	write("status", "0\n")
	require.NoError(t, w.adopt(s, dir))

	r, err := w.load(s)
	require.NoError(t, err)
	assert.Equal(t, 63*time.Second, r.cpu)
	assert.Equal(t, share{2, 10}, newCoverage(w.blocks, []*result{r}).count(func(block) bool { return true }))
}
