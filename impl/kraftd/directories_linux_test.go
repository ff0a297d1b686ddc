package kraftd

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// dropLog must flush the removal of the log. The test detects the flush by using a directory in /proc, where
// flushing fails.
func TestDropLog(t *testing.T) {
	require.NoError(t, dropLog(t.TempDir()))
	require.Error(t, dropLog("/proc/self/task"))
}
