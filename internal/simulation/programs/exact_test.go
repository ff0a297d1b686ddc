package programs

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOverlayNamesAnUnfitGo(t *testing.T) {
	source := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(source, "runtime"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(source, "runtime", "rand.go"), []byte("package runtime"), 0o644))
	_, err := writeOverlay("go1.99", source, t.TempDir())
	require.ErrorContains(t, err, "does not fit go1.99: use that version, or omit -exact")
}
