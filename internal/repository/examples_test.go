package repository

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestExamplesCanBeCopied checks that no example, nor any of its tests, imports a package that other modules cannot.
func TestExamplesCanBeCopied(t *testing.T) {
	t.Chdir(root)
	for _, folder := range []string{"examples", "checker/examples"} {
		files := 0
		require.NoError(t, filepath.WalkDir(folder, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(name) != ".go" {
				return err
			}
			f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
			if err != nil {
				return err
			}
			for _, imported := range (&source{file: f}).imports() {
				assert.False(t, slices.Contains(strings.Split(imported, "/"), "internal"), "%s imports the private package %s", name, imported)
			}
			files++
			return nil
		}))
		assert.NotZero(t, files, folder)
	}
}

func TestGuideQuotesTheExamples(t *testing.T) {
	t.Chdir(root)
	read := func(name string) string {
		b, err := os.ReadFile(name)
		require.NoError(t, err)
		return string(b)
	}
	blocks := strings.Split(read("docs/checker.md"), "```go\n")[1:]
	require.NotEmpty(t, blocks)
	// The guide shows the statements of a model without their function's indentation.
	models := read("checker/examples/jobs/jobs.go") + read("checker/examples/gallery/payment.go") + read("checker/examples/gallery/register.go")
	models += strings.ReplaceAll(models, "\n\t", "\n")
	for _, block := range blocks {
		code, _, _ := strings.Cut(block, "```")
		require.Contains(t, read("checker/examples/lock/main.go")+read("checker/examples/jobs/jobs_test.go")+models, code)
	}
}

// TestLowLevelGuideQuotesTheExamples checks the code in docs/low-level-api.md.
func TestLowLevelGuideQuotesTheExamples(t *testing.T) {
	t.Chdir(root)
	text, err := os.ReadFile("docs/low-level-api.md")
	require.NoError(t, err)
	source := ""
	for _, file := range []string{"checker/examples/lease/lease.go", "checker/example_system_test.go"} {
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
