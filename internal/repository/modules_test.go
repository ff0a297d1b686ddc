package repository

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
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
