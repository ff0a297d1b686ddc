package spec

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/overlay"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/internal/tables"
)

// Otherwise every program would derive the tables again when it starts.
func TestSourceHasAllThatIsDerivedFrom(t *testing.T) {
	update, err := tables.Derive(Source)
	require.NoError(t, err)
	assert.Contains(t, update.Files["digest_derived.go"], derivedFrom, "run make protocol, or embed each input of package tables")
}

func TestEachSystemTestsItsTables(t *testing.T) {
	for _, subject := range []string{"kraft", "bootstrap", "clusterid", "composed"} {
		out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "./"+subject+"/system").Output()
		require.NoError(t, err)
		assert.Contains(t, string(out), "github.com/quorate/quorate/spec\n", subject)
	}
}

func TestStaleTablesStopAProgram(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	draft := overlay.Files{"spec/kraft/kip0.go": "package kraft\n\nfunc (c *Ctx) Nap(r *Replica) bool { return true }\n"}
	path, err := draft.Write("..", t.TempDir())
	require.NoError(t, err)

	out, err := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-overlay", path, "./kraft/runner").CombinedOutput()
	require.Error(t, err)
	assert.Contains(t, string(out), "run go generate ./spec/kraft")
	assert.NotContains(t, string(out), "panic")
}
