package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

func TestRootKeepsOwner(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	const user = 1234
	c := newContainers(t, 1, false)
	dir := c.volume(1)
	require.NoError(t, os.Mkdir(dir, 0o750))
	if err := os.Chown(dir, user, user); err != nil || os.Geteuid() != 0 {
		t.Skip("only root can act for another user")
	}
	owner := func(name string) int {
		info, err := os.Lstat(name)
		require.NoError(t, err)
		return int(info.Sys().(*syscall.Stat_t).Uid)
	}
	each := func(f func(name string)) {
		require.NoError(t, filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error { f(name); return err }))
	}
	runOnce := func() {
		c.start(1)
		c.awaitVoters(1, "")
		// A kill could come between the creation of a file and the change of its owner.
		require.NoError(t, c.nodes[1].Process.Signal(syscall.SIGTERM))
		require.NoError(t, c.nodes[1].Wait())
	}
	runOnce()
	each(func(name string) { require.Equal(t, user, owner(name), name) })

	// An earlier release left its files to root. Links lead to other files of root.
	each(func(name string) { require.NoError(t, os.Chown(name, 0, 0)) })
	require.NoError(t, os.Chown(dir, user, user))
	soft, hard, log := tempFile(t, "soft"), tempFile(t, "hard"), filepath.Join(dir, "__cluster_metadata-0")
	require.NoError(t, os.Symlink(soft, log+"/soft"))
	require.NoError(t, os.Link(hard, log+"/hard"))
	require.NoError(t, os.WriteFile(dir+"/key.pem", nil, 0o600))
	runOnce()
	require.Equal(t, []int{0, 0, 0}, []int{owner(soft), owner(hard), owner(dir + "/key.pem")})
	for _, name := range []string{log + "/soft", log + "/hard", dir + "/key.pem"} {
		require.NoError(t, os.Remove(name))
	}
	each(func(name string) { require.Equal(t, user, owner(name), name) })

	require.NoError(t, os.Symlink(soft, dir+"/incarnation.tmp"))
	c.refuses(1, "root does not write through it")
	text, err := os.ReadFile(soft)
	require.NoError(t, err)
	require.Equal(t, "soft", string(text))
}
