package kraftd

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
)

// dropLog must flush the removal of the log. The test detects the flush by using a directory in /proc, where
// flushing fails.
func TestDropLog(t *testing.T) {
	require.NoError(t, dropLog(fs.OS{}, t.TempDir()))
	require.Error(t, dropLog(fs.OS{}, "/proc/self/task"))
}
