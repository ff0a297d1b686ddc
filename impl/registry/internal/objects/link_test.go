package objects

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// WithoutLinks returns a Dir that behaves as on a file system without hard links.
func WithoutLinks(t *testing.T) *Dir {
	d, err := NewDir(t.TempDir())
	require.NoError(t, err)
	d.link = func(string, string) error { return &os.LinkError{Op: "link", Err: os.ErrPermission} }
	return d
}
