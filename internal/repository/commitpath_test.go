package repository

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Each function that docs/replica.md names on the path of a commit must be in the file to which it links.
func TestCommitPathNamesItsFunctions(t *testing.T) {
	const docs = "../../docs"
	page, err := os.ReadFile(filepath.Join(docs, "replica.md"))
	require.NoError(t, err)
	links := regexp.MustCompile("\\[`(\\w+)`\\]\\((\\.\\./impl/[^)]+\\.go)\\)").FindAllStringSubmatch(string(page), -1)
	require.NotEmpty(t, links)
	for _, link := range links {
		name, file := link[1], link[2]
		source, err := os.ReadFile(filepath.Join(docs, file))
		require.NoError(t, err)
		declaration := regexp.MustCompile(`(?m)^func (\([^)]+\) )?` + name + `\(`)
		assert.True(t, declaration.Match(source), "%s has no function %s", file, name)
	}
}
