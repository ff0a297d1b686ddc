package kraftd

import (
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/shared/host"
)

// refusingFS fails to create files while it has an error.
type refusingFS struct {
	fs.FS
	err error
}

func (r *refusingFS) Create(name string) (fs.File, error) {
	if r.err != nil {
		return nil, r.err
	}
	return r.FS.Create(name)
}

func TestSavingAccessOutlastsAShortage(t *testing.T) {
	disk := &refusingFS{FS: fs.NewDouble(), err: syscall.ENOSPC}
	c, began := &config.Config{MetadataLogDir: "/", Host: &host.Host{FS: disk}}, time.Now()
	var s accessSaver
	saveAfter := func(d time.Duration) error { return s.attempt(c, config.Dynamic{}, began.Add(d)) }

	require.NoError(t, saveAfter(0))
	require.True(t, s.pending())
	disk.err = nil
	require.NoError(t, saveAfter(time.Second))
	require.False(t, s.pending())
	require.True(t, fs.Exists(disk, "/"+accessFile))

	disk.err = syscall.EMFILE
	require.NoError(t, saveAfter(time.Hour), "each shortage has its own time limit")
	require.ErrorIs(t, saveAfter(time.Hour+node.DefaultShortageTimeout), syscall.EMFILE)

	disk.err = syscall.EIO
	require.ErrorIs(t, new(accessSaver).attempt(c, config.Dynamic{}, began), syscall.EIO)
}
