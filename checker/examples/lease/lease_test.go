package lease_test

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/examples/lease"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

func TestFencing(t *testing.T) {
	for _, workers := range []int{1, 8} {
		m, err := lease.New(3, 5)
		require.NoError(t, err)
		r, err := checker.Run(m, checker.Options{Workers: workers})
		require.NoError(t, err)
		assert.Equal(t, checker.Holds, r.Status)
		assert.Empty(t, r.Never(), "two clients think that they have the lock, and it does no harm")
		m.NoFencing = true
		r, err = checker.Run(m, checker.Options{Workers: workers})
		require.NoError(t, err)
		assert.Equal(t, checker.Violated, r.Status)
		assert.Len(t, r.Violations[0].Trace, 6)
	}
	_, err := lease.New(5, 1)
	assert.Error(t, err)
}

// TestDocument checks that the code quoted in docs/low-level-api.md matches this package.
func TestDocument(t *testing.T) {
	testlevel.Require(t, testlevel.Merge) // it reads the source of another package
	text, err := os.ReadFile("../../../docs/low-level-api.md")
	require.NoError(t, err)
	source := ""
	for _, file := range []string{"lease.go", "../../example_system_test.go"} {
		code, err := os.ReadFile(file)
		require.NoError(t, err)
		source += string(code)
	}
	blocks := strings.Split(string(text), "```go\n")[1:]
	require.NotEmpty(t, blocks)
	shown := 0
	for _, block := range blocks {
		code, _, ok := strings.Cut(block, "```")
		require.True(t, ok, "a block without an end")
		for part := range strings.SplitSeq(code, "\n…\n") { // an ellipsis marks omitted code
			part = strings.Trim(part, "\n…")
			shown++
			assert.Contains(t, source, part, "docs/low-level-api.md shows what is not in checker/examples")
		}
	}
	assert.Equal(t, 2, shown)
}
