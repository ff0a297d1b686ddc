package command

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// A file is replaced atomically, keeps its mode, and leaves no temporary file.
func TestWriteWhole(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "x.html")
	require.NoError(t, os.WriteFile(file, []byte("before"), 0o600))
	require.NoError(t, writeWhole(file, []byte("now")))
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, "now", string(text))
	info, err := os.Stat(file)
	require.NoError(t, err)
	require.EqualValues(t, 0o600, info.Mode().Perm())

	// Writing to a symlink replaces the target and keeps the link.
	link := filepath.Join(dir, "link")
	require.NoError(t, os.Symlink("x.html", link))
	require.NoError(t, writeWhole(link, []byte("linked")))
	text, err = os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, "linked", string(text))

	// A failed write leaves no partial file.
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "link")))
	require.NoError(t, os.Mkdir(filepath.Join(dir, "full"), 0o700))
	inner := filepath.Join(dir, "full", "y.html")
	noSpace(t, func() {
		require.ErrorContains(t, writeWhole(inner, make([]byte, 1<<20)), "write "+inner+": ")
		left, err := os.ReadDir(filepath.Join(dir, "full"))
		require.NoError(t, err)
		require.Empty(t, left)
	})
}
