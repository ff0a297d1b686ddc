package programs

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/overlay"
)

func TestOverlayNamesAnUnfitGo(t *testing.T) {
	source := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(source, "runtime"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(source, "runtime", "rand.go"), []byte("package runtime"), 0o644))
	_, err := writeOverlay("go1.99", source, t.TempDir())
	require.ErrorContains(t, err, "does not fit go1.99: use that version, or omit -exact")
}

// Go refuses an overlay in its module cache, which is where a downloaded toolchain lies.
func TestToolchainInModuleCache(t *testing.T) {
	installed, err := findGo(t.TempDir())
	require.NoError(t, err)
	root, err := filepath.EvalSymlinks(installed.root)
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	t.Setenv("GOROOT", root)
	t.Setenv("GOMODCACHE", root)
	dir := t.TempDir()
	tool, err := findGo(dir)
	require.NoError(t, err)
	list := func(tool goTool) (string, error) {
		file, err := overlay.Files{"errors/added.go": "package errors"}.Write(filepath.Join(tool.root, "src"), dir)
		require.NoError(t, err)
		return tool.run("list", "-overlay", file, "-f", "{{.GoFiles}}", "errors")
	}
	_, err = list(goTool{program: filepath.Join(root, "bin", "go"), root: root})
	require.ErrorContains(t, err, "GOMODCACHE")
	files, err := list(tool)
	require.NoError(t, err)
	require.Contains(t, files, "added.go")
}
