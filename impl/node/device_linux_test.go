package node

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// device is a file system on a loop device. A change of its image does not reach the cache of the files.
type device struct {
	image *os.File
	dir   string
}

// blockBytes is the size of a block of the test's file systems.
const blockBytes = 4096

// mountDevice ends the test if it lacks the tools or the rights.
func mountDevice(t *testing.T, mkfs []string) device {
	const imageBytes = 320 << 20 // XFS needs 300 MB
	image, err := os.Create(filepath.Join(t.TempDir(), "image"))
	require.NoError(t, err)
	t.Cleanup(func() { image.Close() })
	require.NoError(t, image.Truncate(imageBytes))
	dir := t.TempDir()
	for _, command := range [][]string{append(mkfs, image.Name()), {"mount", "-o", "loop", image.Name(), dir}} {
		if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
			testlevel.Missing(t, fmt.Errorf("%s: %w: %s", command[0], err, out))
		}
	}
	t.Cleanup(func() { require.NoError(t, exec.Command("umount", dir).Run()) })
	return device{image, dir}
}

// locate returns the position in the image of a byte of a file.
func (d device) locate(t *testing.T, name string, at int64) int64 {
	const fibmap = 1 // the request of ioctl(2) that maps a block of a file to one of its device
	f, err := os.Open(name)
	require.NoError(t, err)
	defer f.Close()
	block := int32(at / blockBytes)
	_, _, errno := syscall.Syscall(syscall.SYS_IOCTL, f.Fd(), fibmap, uintptr(unsafe.Pointer(&block)))
	require.Zero(t, errno)
	require.NotZero(t, block, "%s has no block at byte %d", name, at)
	return int64(block)*blockBytes + at%blockBytes
}

// flip changes a random bit of a file on the device, while the whole file is in the cache. The result undoes that.
func (d device) flip(t *testing.T, random *rand.Rand, name string) (undo func()) {
	cached, err := os.ReadFile(name)
	require.NoError(t, err)
	at := random.Int64N(int64(len(cached)))
	position, stored := d.locate(t, name, at), make([]byte, 1)
	_, err = d.image.ReadAt(stored, position)
	require.NoError(t, err)
	require.Equal(t, cached[at], stored[0], "the device has the file's content")
	write := func(b byte) {
		_, err := d.image.WriteAt([]byte{b}, position)
		require.NoError(t, err)
	}
	t.Logf("flips byte %d of %s", at, filepath.Base(name))
	write(stored[0] ^ 1<<random.IntN(8))
	return func() { write(stored[0]) }
}

// start starts an only voter that checks its files almost without a pause.
func (d device) start(t *testing.T, repair bool) *Node {
	cfg := sweptConfig(nil, new(Values))
	cfg.Dir, cfg.Repair, cfg.CheckEvery = d.dir, repair, time.Millisecond
	cfg.Log = log.Config{PadBytes: -1}
	n, err := Start(cfg)
	require.NoError(t, err)
	t.Cleanup(n.Kill)
	leads := func() bool { return n.State().Applied > int64(n.State().EpochStart) && n.Leader() == 1 }
	require.Eventually(t, leads, time.Minute, time.Millisecond)
	return n
}

// fill writes a snapshot and a segment, in writes that are large enough for the kernel to cache them in large pieces.
func fill(t *testing.T, n *Node) {
	add := func() {
		_, err := propose(context.Background(), n, bytes.Repeat([]byte("x"), 300<<10))
		require.NoError(t, err)
	}
	add()
	_, err := n.Snapshot(context.Background())
	require.NoError(t, err)
	add()
}

// awaitFinding waits until a damaged node has found the damage. Only the pass that was under way may have missed it.
func awaitFinding(t *testing.T, n *Node, isFound func() bool) {
	passes := n.checks.Load()
	missed := func() bool { return n.checks.Load() >= passes+2 }
	require.Eventually(t, func() bool { return isFound() || missed() }, time.Minute, time.Millisecond)
	require.True(t, isFound(), "two passes have missed the damage")
}

func TestFlipsBelowTheFileSystem(t *testing.T) {
	testlevel.Require(t, testlevel.Merge) // it mounts loop devices
	for name, mkfs := range map[string][]string{
		"ext4": {"mkfs.ext4", "-q", "-b", fmt.Sprint(blockBytes)},
		"XFS":  {"mkfs.xfs", "-q", "-b", fmt.Sprint("size=", blockBytes), "-m", "reflink=0"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testFlips(t, mountDevice(t, mkfs), rand.New(rand.NewPCG(1, uint64(len(name)))))
		})
	}
}

func testFlips(t *testing.T, d device, random *rand.Rand) {
	require.NoError(t, metaprops.Write(fs.OS{}, d.dir, metaprops.Properties{Version: 1, NodeID: 1, ClusterID: sweptConfig(nil, nil).ClusterID}))
	n := d.start(t, false) // it reports damage, and keeps running
	fill(t, n)
	large, err := filepath.Glob(filepath.Join(d.dir, logDir, "0*.[lc][oh]*")) // the segment and the snapshot
	require.NoError(t, err)
	require.Len(t, large, 2)
	isImpaired := func() bool {
		return slices.ContainsFunc(n.Impairments(), func(i Impairment) bool { return i.Cause == CauseDamage })
	}
	flips := testlevel.Pick(0, 3, 100)
	inSmallFiles := flips / 3
	for i := range flips - inSmallFiles {
		undo := d.flip(t, random, large[i%len(large)])
		awaitFinding(t, n, isImpaired)
		undo()
		require.Eventually(t, func() bool { return !isImpaired() }, time.Minute, time.Millisecond)
	}
	require.NoError(t, n.Close())

	n = d.start(t, true) // only a node with repairs checks its small files
	small := []string{filepath.Join(logDir, quorumstate.FileName), smallfile.StateFile, incarnationFile}
	for i := range inSmallFiles {
		restored := n.restored.Load()
		d.flip(t, random, filepath.Join(d.dir, small[i%len(small)]))
		awaitFinding(t, n, func() bool { return n.restored.Load() > restored })
	}
	t.Logf("found %d of %d flips within two passes", flips, flips)
}
