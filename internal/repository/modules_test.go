package repository

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A nested module is always built with the code beside it, which is what the tests cover. With a replace directive,
// `go install PACKAGE@VERSION` refuses to build it. With a workspace, it would silently link an older commit.
func TestModulesUseThisTree(t *testing.T) {
	t.Chdir(root)
	required := regexp.MustCompile(`(github.com/quorate/quorate\S*) v\d`)
	checked := 0
	require.NoError(t, filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if path == "out" {
			return fs.SkipDir
		}
		if err != nil || d.Name() != "go.mod" {
			return err
		}
		text, err := os.ReadFile(path)
		for _, module := range required.FindAllStringSubmatch(string(text), -1) {
			assert.Contains(t, string(text), module[1]+" => ..", path)
			checked++
		}
		return err
	}))
	require.NotZero(t, checked)
}

// DEPENDENCIES.md names each library of the main module and of the registry, and calls only those indirect that are.
func TestListOfDependencies(t *testing.T) {
	t.Chdir(root)
	page, err := os.ReadFile("DEPENDENCIES.md")
	require.NoError(t, err)
	required := regexp.MustCompile(`(?m)^\t(\S+?)(?:/v\d+)? v\S+( // indirect)?$`)
	var indirect []string
	for _, file := range []string{"go.mod", "impl/registry/go.mod"} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, m := range required.FindAllStringSubmatch(string(text), -1) {
			assert.True(t, m[1] == module || strings.Contains(string(page), filepath.Base(m[1])), "DEPENDENCIES.md lacks %s", m[1])
			if m[2] != "" {
				indirect = append(indirect, "/"+m[1])
			}
		}
	}
	_, section, _ := strings.Cut(string(page), "\n## Indirect dependencies\n")
	listed := regexp.MustCompile("`(\\S+?)(?:/v\\d+)?`").FindAllStringSubmatch(section, -1)
	require.NotEmpty(t, listed)
	for _, m := range listed {
		isIndirect := slices.ContainsFunc(indirect, func(name string) bool { return strings.HasSuffix(name, "/"+m[1]) })
		assert.True(t, isIndirect, "%s is no indirect dependency", m[1])
	}
}
