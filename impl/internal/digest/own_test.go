package digest

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
)

// failingOpens fails the first attempts to open a file.
type failingOpens struct {
	fs.FS
	left int
}

func (f *failingOpens) Open(name string) (fs.File, error) {
	if f.left > 0 {
		f.left--
		return nil, &os.PathError{Op: "open", Path: name, Err: syscall.EIO}
	}
	return f.FS.Open(name)
}

func TestFailedOpensKeepTheStoredKey(t *testing.T) {
	disk := fs.NewDouble()
	require.NoError(t, disk.Mkdir("/d"))
	require.NoError(t, smallfile.Replace(disk, "/d/"+ownKeyFile, smallfile.Seal([]byte(key))))

	assert.Equal(t, key, string(KeyOrOwn(nil, &failingOpens{disk, 1}, "/d")))
	assert.NoError(t, KeepOwn(&failingOpens{disk, 1}, "/d"))
	assert.ErrorIs(t, KeepOwn(&failingOpens{disk, 2}, "/d"), syscall.EIO)
	assert.Equal(t, key, string(KeyOrOwn(nil, disk, "/d")))
}
