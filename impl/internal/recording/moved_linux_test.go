package recording_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Opening a named pipe blocks, so the search for a renamed file must pass over the files of other programs.
func TestRenamedBesideAPipe(t *testing.T) {
	c := newCluster(t, 1, ".events", 0)
	require.NoError(t, syscall.Mkfifo(filepath.Join(c.dir, "console"), 0o600))
	isFilled := func() bool {
		info, err := os.Stat(c.file(0))
		return err == nil && info.Size() > 2000
	}
	c.write(1, isFilled)
	require.NoError(t, os.Rename(c.file(0), c.file(0)+".1"))
	c.write(1, isFilled)
	c.close(0)
	assert.Zero(t, c.members[0].recorder.Status().Gaps)
}
