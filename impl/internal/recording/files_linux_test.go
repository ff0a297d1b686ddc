package recording

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/traces/event"
)

func TestOneWriter(t *testing.T) {
	path := filepath.Join(t.TempDir(), "node-1.events")
	first, second := files{fsys: fs.OS{}, path: path}, files{fsys: fs.OS{}, path: path}
	require.NoError(t, first.open(1))
	require.ErrorContains(t, second.open(1), "another process")
	require.NoError(t, first.rotate())
	require.ErrorContains(t, second.open(1), "another process")
	first.close()
	require.NoError(t, second.open(1))
	second.close()
}

func TestRemaining(t *testing.T) {
	path := filepath.Join(t.TempDir(), "node-1.events")
	remaining := func() string {
		name, err := Remaining(fs.OS{}, path)
		require.NoError(t, err)
		return name
	}
	require.Empty(t, remaining())
	for _, name := range []string{event.RotatedName(path, 7), path} {
		require.NoError(t, os.WriteFile(name, nil, 0o600))
		require.Equal(t, name, remaining())
	}
}
