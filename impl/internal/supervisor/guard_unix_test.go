//go:build unix

package supervisor_test

import (
	"net"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/lock"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
)

// A restore fills a directory from one with other ids.
func TestRestoreIsNoLateVolume(t *testing.T) {
	source, link := t.TempDir(), t.TempDir()+"/link"
	require.NoError(t, openOnFiles(t, source, "").Close())
	require.NoError(t, os.Symlink(t.TempDir(), link))
	withVote := t.TempDir()
	require.NoError(t, os.WriteFile(withVote+"/"+voteFile, []byte(tree(t, fs.OS{}, source)[voteFile]), 0o600))
	for _, dir := range []string{t.TempDir() + "/missing", link, withVote} {
		n := openOnFiles(t, dir, source)
		require.NoError(t, os.Remove(dir+"/.lock")) // so that the mark is compared
		require.NoError(t, n.Close())
		require.NoError(t, openOnFiles(t, dir, "").Close())
	}
}

// On real files, a node's directory and its log may be links. The node stops when its link leads to the directory of
// another node, although the same process has locked that.
func TestLinkedDirectory(t *testing.T) {
	open := func(dir string) *replicated.Node { return openOnFiles(t, dir, "") }
	own, other, elsewhere := t.TempDir(), t.TempDir(), t.TempDir()
	link := elsewhere + "/link"
	require.NoError(t, open(other).Close())
	require.NoError(t, open(own).Close())
	require.NoError(t, os.Rename(own+"/__cluster_metadata-0", elsewhere+"/log"))
	require.NoError(t, os.Symlink(elsewhere+"/log", own+"/__cluster_metadata-0"))
	require.NoError(t, os.Symlink(own, link))
	n := open(link)

	unlock, err := lock.Dir(other)
	require.NoError(t, err)
	defer unlock()
	before := tree(t, fs.OS{}, other)
	require.NoError(t, os.Symlink(other, link+".new"))
	require.NoError(t, os.Rename(link+".new", link))
	require.ErrorContains(t, n.Close(), remedy)
	require.Equal(t, before, tree(t, fs.OS{}, other))
}

// openOnFiles opens an only voter, and commits a command.
func openOnFiles(t *testing.T, dir, restore string) *replicated.Node {
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	cfg := replicated.Config{ID: 1, Dir: dir, Addr: socket.Addr().String(), Machine: stateless{}}
	cfg.Bootstrap, cfg.Restore = restore == "", restore
	cfg.Tune = func(c *node.Config) { c.Listener = socket }
	n, err := replicated.Open(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { n.Close() })
	_, err = n.Apply(t.Context(), []byte("command"))
	require.NoError(t, err)
	return n
}
