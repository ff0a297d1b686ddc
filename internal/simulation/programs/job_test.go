package programs

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// A signal for the whole process group may reach a child before it ignores signals. That is no failure of the run.
func TestChildInterruptedAtItsStart(t *testing.T) {
	const script = `#!/bin/sh
[ -e "$0.started" ] || { : >"$0.started"; kill -TERM $$; }
echo '{"Simulated": 7}' >"${0%/*}/result.json"
`
	dir := t.TempDir()
	child := filepath.Join(dir, "child")
	require.NoError(t, os.WriteFile(child, []byte(script), 0o755))
	result, err := Runner{Executable: child}.Run(Job{Dir: dir})
	require.NoError(t, err)
	require.Nil(t, result.Failure)
	require.EqualValues(t, 7, result.Simulated)
}
