package fs_test

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
)

func TestIsInconclusive(t *testing.T) {
	failed := func(op string, err error) error {
		return fmt.Errorf("wrapped: %w", &os.PathError{Op: op, Path: "name", Err: err})
	}
	for err, want := range map[error]bool{
		failed("open", syscall.EIO):     true,
		failed("open", syscall.EMFILE):  true,
		failed("stat", syscall.ESTALE):  true,
		failed("read", syscall.EIO):     false, // it was repeated, and is damage
		failed("open", syscall.ENOENT):  false,
		failed("open", syscall.ENOTDIR): false,
		failed("open", syscall.EACCES):  false,
		errors.New("a wrong checksum"):  false,
		nil:                             false,
	} {
		require.Equal(t, want, fs.IsInconclusive(err), "%v", err)
	}
}

type unlistable struct{ fs.FS }

func (unlistable) List(string) ([]string, error) { return nil, syscall.EIO }

func TestHas(t *testing.T) {
	disk := fs.NewDouble()
	require.NoError(t, fs.WriteFile(disk, "file", nil))
	for name, want := range map[string]bool{"file": true, "other": false, "missing/file": false} {
		has, err := fs.Has(disk, name)
		require.NoError(t, err)
		require.Equal(t, want, has, name)
	}
	_, err := fs.Has(unlistable{disk}, "file")
	require.ErrorIs(t, err, syscall.EIO)
}
