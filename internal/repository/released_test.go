package repository

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Programs written against released versions keep working. Those in testdata/released are unchanged since they were
// written for 2bf5c36.
func TestReleasedPrograms(t *testing.T) {
	t.Chdir(root)
	bin := t.TempDir()
	out, err := exec.Command("go", "build", "-o", bin, "./internal/repository/testdata/released/...").CombinedOutput()
	require.NoError(t, err, "%s", out)
	for _, c := range []struct {
		name, arg, want string
	}{
		{"counter", "", "[55 55 55]\n"},
		{"ring", "", "0 copies: holds, 6 states\n1 copies: violated, "},
		{"model", "", "as pinned: true\nKAFKA-10533 violated true\nlive-append holds\n"},
		{"validator", "traces/recorded/seed-11", "true true 0\n"},
	} {
		out, err := exec.Command(filepath.Join(bin, c.name), c.arg).CombinedOutput()
		require.NoError(t, err, "%s: %s", c.name, out)
		assert.Contains(t, string(out), c.want, c.name)
	}
}
