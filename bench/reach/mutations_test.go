package main

import (
	"go/parser"
	"go/token"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const example = `package p

func f(a, b int, ok bool) {
	if a < b && ok {
		a++
	}
	if a > 0 {
		slog.Info("only logs", "a", a > b)
	}
}
`

func TestMutationsOfAFile(t *testing.T) {
	all, err := mutationsOf("p.go", example)
	require.NoError(t, err)
	all = sample(all, 1, len(all))
	var listed []string
	for _, m := range all {
		listed = append(listed, m.String())
	}
	assert.Equal(t, []string{
		"p.go:4: condition made false: a < b && ok", "p.go:4: condition made true: a < b && ok", "p.go:4: boundary shifted: a < b",
		"p.go:4: operand dropped: a < b", "p.go:4: operand dropped: ok", "p.go:5: statement removed: a++",
	}, listed)

	edited := instrument("p.go", example, all)
	_, err = parser.ParseFile(token.NewFileSet(), "p.go", edited, 0)
	require.NoError(t, err)
	lines := strings.Split(strings.ReplaceAll(edited, "mutated_.", ""), "\n")
	assert.Equal(t, "\tif ((((((Less(2, a , b)) || On(3)) && ((ok) || On(4))) || On(1))) && !On(0)) {", lines[3])
	assert.Equal(t, "\t\tif !On(5) { a++ }", lines[4])
}

func TestSampleOutlastsOtherEdits(t *testing.T) {
	keys := func(source string, seed uint64) (keys []string) {
		all, err := mutationsOf("p.go", source)
		require.NoError(t, err)
		for _, m := range sample(all, seed, 3) {
			keys = append(keys, m.key)
		}
		return keys
	}
	assert.Equal(t, keys(example, 1), keys(strings.Replace(example, "func f", "func g() {}\n\nfunc f", 1), 1))
	assert.NotEqual(t, keys(example, 1), keys(example, 2))
}

// Mutation 3 fails only the slow run, and 1 and 4 fail only together. No run reaches 6.
func TestOnlyASingleMutationIsCaught(t *testing.T) {
	affected := map[int]bool{0: true, 1: true, 2: true, 3: true, 4: true, 5: true}
	slow, quick := &run{title: "slow", cpu: time.Minute, affected: affected}, &run{title: "quick", affected: affected}
	c := &campaign{runs: []*run{slow, quick}, caught: map[int]string{}, try: func(r *run, on []int) (o outcome, _ error) {
		if slices.Contains(on, 0) || r == slow && (slices.Contains(on, 3) || slices.Contains(on, 1) && slices.Contains(on, 4)) {
			o.failure = "fails"
		}
		return o, nil
	}}
	require.NoError(t, c.search(7, io.Discard))
	assert.Equal(t, map[int]string{0: "quick: fails", 3: "slow: fails"}, c.caught)
	assert.Equal(t, "survives 2 runs", c.verdict(1))
	assert.Equal(t, "affects no run", c.verdict(6))
}

func TestScope(t *testing.T) {
	files, err := measuredFiles()
	require.NoError(t, err)
	assert.Subset(t, files, []string{"impl/format/run.go", "impl/config/config.go", "impl/metadata/version.go", "impl/internal/controller/bootstrap.go"})
	for dir, names := range partial {
		for _, name := range names {
			assert.Contains(t, files, dir+"/"+name)
		}
	}
	for dir := range unrelated {
		assert.DirExists(t, "../../"+dir)
	}
}

// A test that has not begun, or only waits for its turn, is neither passed nor suspected, so the next process runs it.
func TestReadTests(t *testing.T) {
	passed, suspects := readTests([]byte(`=== RUN   TestWaits
=== PAUSE TestWaits
=== RUN   TestPasses
=== RUN   TestPasses/part
--- PASS: TestPasses (0.00s)
    --- PASS: TestPasses/part (0.00s)
=== RUN   TestFails
--- FAIL: TestFails (0.10s)
=== RUN   TestHangs
=== PAUSE TestHangs
=== CONT  TestHangs
panic: test timed out after 1m30s
`))
	require.Equal(t, []string{"TestPasses"}, passed)
	require.Equal(t, []string{"TestFails", "TestHangs"}, suspects)
}
