package typecheck

import (
	"os"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/overlay"
)

func TestCheckChanged(t *testing.T) {
	root := t.TempDir()
	require.NoError(t, os.CopyFS(root, fstest.MapFS{
		"go.mod":   {Data: []byte("module example.com/m\n")},
		"a/a.go":   {Data: []byte("package a\nconst One = 1\n")},
		"b/b.go":   {Data: []byte("package b\nimport \"example.com/m/a\"\nvar two = a.One + one\n")},
		"b/one.go": {Data: []byte("package b\nconst one = 1\n")},
	}))
	packages, err := Load(root, "./...")
	require.NoError(t, err)
	require.Equal(t, []string{"a", "b"}, packages.Dirs())

	for want, changed := range map[string]overlay.Files{
		"b/b.go:3:19: undefined: one":  {"b/one.go": "package b\nconst renamed = 1\n"},
		"one redeclared":               {"b/added.go": "package b\nconst one = 2\n"},
		"expected 'package'":           {"a/a.go": "nonsense"},
		"no loaded package depends on": {"a/a.go": "package a\nimport _ \"os\"\n"},
		"c is not among":               {"c/c.go": "package c\n"},
	} {
		assert.ErrorContains(t, packages.CheckChanged(changed), want)
	}
	assert.NoError(t, packages.CheckChanged(overlay.Files{"b/added.go": "package b\nvar three = two + one\n"}), "no earlier change remains")

	_, err = Load(root, "./absent")
	assert.ErrorContains(t, err, "absent")
}
