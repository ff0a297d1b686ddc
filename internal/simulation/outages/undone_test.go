package outages

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// The subject of each undone fix or planted regression is a row that CI runs.
func TestUndoneFixesExceedTheirBounds(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // each compiles the programs again
	root, err := filepath.Abs("../../..")
	require.NoError(t, err)
	for _, fix := range append(planted.Read(t, "testdata/undone-fixes.json"), planted.Read(t, "testdata/planted-faults.json")...) {
		t.Run(fix.Name, func(t *testing.T) {
			if fix.Missed != "" {
				t.Skip("missed: " + fix.Missed)
			}
			require.Regexp(t, mergeRows, fix.Subject)
			overlay, err := fix.Sources(t).Write(root, t.TempDir())
			require.NoError(t, err)
			test := exec.Command("go", "test", "-vet=off", "-overlay", overlay, "-run", "^TestTable$", ".", "-rows", fix.Subject+"$")
			output, err := test.CombinedOutput()
			require.Error(t, err)
			require.Contains(t, string(output), "above the bound")
		})
	}
}
