package node

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

const sweptLog = "/d/" + logDir + "/"

func sweptConfig(disk fs.FS, machine Machine) Config {
	return Config{
		ID: 1, Dir: "/d", FS: disk, ClusterID: "4L6g3nShT-eMCtK--X86sw", Voters: []Voter{{ID: 1, Addr: "127.0.0.1:1"}}, Machine: machine,
		Core: core.Config{MaxPendingAppends: 10}, Log: log.Config{SegmentBytes: 600, PadBytes: 512},
	}
}

// readAll returns the files of the swept directory.
func readAll(t *testing.T, disk fs.FS) map[string][]byte {
	all := map[string][]byte{}
	for _, dir := range []string{"/d", sweptLog} {
		names, err := disk.List(dir)
		require.NoError(t, err)
		for _, name := range names {
			if name != logDir {
				all[path.Join(dir, name)], err = fs.ReadFile(disk, path.Join(dir, name))
				require.NoError(t, err)
			}
		}
	}
	return all
}

// sweptDirectories returns two copies of a directory with a snapshot, several segments and two epochs: one after a
// crash and one after a clean stop. The last two values were acknowledged within a second of the crash.
func sweptDirectories(t *testing.T) (crashed, stopped map[string][]byte, acknowledged []string) {
	disk := fs.NewDouble()
	require.NoError(t, disk.Mkdir("/d"))
	require.NoError(t, metaprops.Write(disk, "/d", metaprops.Properties{Version: 1, NodeID: 1, ClusterID: sweptConfig(nil, nil).ClusterID}))
	var n *Node
	var values *Values
	start := func() {
		var err error
		values = new(Values)
		n, err = Start(sweptConfig(disk, values))
		require.NoError(t, err)
		t.Cleanup(n.Kill)
		require.Eventually(t, func() bool { return n.State().Applied > int64(n.State().EpochStart) && n.Leader() == 1 }, time.Minute, time.Millisecond)
	}
	add := func(count int) {
		for range count {
			acknowledged = append(acknowledged, fmt.Sprint("value ", len(acknowledged)))
			_, err := propose(context.Background(), n, []byte(acknowledged[len(acknowledged)-1]))
			require.NoError(t, err)
		}
	}
	start()
	add(2)
	write, err := values.Snapshot()
	require.NoError(t, err)
	_, err = n.TrimTo(context.Background(), n.State().Applied, write)
	require.NoError(t, err)
	add(4) // they fill the first segment
	require.NoError(t, n.Close())
	start()
	add(2) // in the second segment
	var saved map[string][]byte
	require.Eventually(t, func() bool {
		saved = readAll(t, disk.Clone().Crash(fs.KeepNone))
		end := int64(n.State().LogEnd)
		return bytes.Equal(saved[sweptLog+"committed"], smallfile.Number(end)) &&
			strings.HasPrefix(string(saved[sweptLog+log.PointFile]), fmt.Sprintf("%020d", end))
	}, time.Minute, 10*time.Millisecond, "an idle node saves its offsets")
	add(2)
	crashed = readAll(t, disk.Clone().Crash(fs.KeepNone))
	second := crashed[sweptLog+"00000000000000000007.log"]
	require.Len(t, second, 512, "the second segment is padded")
	for _, name := range []string{sweptLog + "committed", sweptLog + log.PointFile} {
		crashed[name] = saved[name] // restore the earlier file, so the result does not depend on timing
	}
	require.NoError(t, n.Close())
	return crashed, readAll(t, disk), acknowledged
}

// recoverFrom starts a node on the files, and returns its values or the startup error.
func recoverFrom(t *testing.T, files map[string][]byte) ([]string, error) {
	disk := fs.NewDouble()
	require.NoError(t, fs.MkdirAll(disk, sweptLog))
	for name, b := range files {
		require.NoError(t, fs.WriteFile(disk, name, b))
	}
	machine := new(journal)
	n, err := Start(sweptConfig(disk, machine))
	if err != nil {
		after := readAll(t, disk)
		after["/d/"+incarnationFile] = files["/d/"+incarnationFile]
		require.True(t, maps.EqualFunc(files, after, slices.Equal), "files changed despite: %v", err)
		return nil, err
	}
	defer n.Kill()
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Microsecond) {
		if _, err := n.Read(context.Background()); err == nil {
			return machine.texts(), nil
		}
		require.NoError(t, n.Err(), "it started, and then failed")
		require.True(t, time.Now().Before(end), "it does not lead")
	}
}

// TestDamageSweep flips a bit in each byte of each file, and cuts each file at each length. The node
// must have all acknowledged values, or refuse to start and name the file.
func TestDamageSweep(t *testing.T) {
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.DiscardHandler))
	crashed, stopped, acknowledged := sweptDirectories(t)
	step := 13
	if testlevel.AtLeast(testlevel.Release) {
		step = 1
	}
	for state, files := range map[string]map[string][]byte{"crash": crashed, "clean stop": stopped} {
		var present, refused, lastSecond, unchecked, size int
		try := func(name, damage string, content []byte) {
			damaged := maps.Clone(files)
			damaged[name] = content
			got, err := recoverFrom(t, damaged)
			base, what := path.Base(name), fmt.Sprintf("%s, %s, %s", state, name, damage)
			switch {
			case err != nil:
				require.ErrorContains(t, err, base, what)
				refused++
			case len(got) < len(acknowledged):
				require.True(t, state == "crash" && strings.HasSuffix(name, ".log"), what)
				require.GreaterOrEqual(t, len(got), len(acknowledged)-2, what)
				require.Equal(t, acknowledged[:len(got)], got, what)
				lastSecond++
			case base == quorumstate.FileName || base == metaprops.FileName: // Kafka's formats have no checksum
				require.Equal(t, acknowledged, got, what)
				unchecked++
			default:
				require.Equal(t, acknowledged, got, what)
				present++
			}
		}
		for _, name := range slices.Sorted(maps.Keys(files)) {
			content := files[name]
			size += len(content)
			for at := 0; at < len(content); at += step {
				flipped := slices.Clone(content)
				flipped[at] ^= 1 << (at % 8)
				try(name, "bit flipped at "+strconv.Itoa(at), flipped)
				try(name, "cut at "+strconv.Itoa(at), content[:at])
			}
		}
		t.Logf("after a %s (%d files, %d bytes): %d all acknowledged data present, %d refused naming the file, %d undetectable (%d in the last second's writes, %d in files without a checksum)",
			state, len(files), size, present, refused, lastSecond+unchecked, lastSecond, unchecked)
		require.Positive(t, present)
		require.Positive(t, refused)
	}
}

// A follower may never learn that the records it has acknowledged are committed.
func TestFlushedRecordsAreProtectedWithoutTheCommittedFile(t *testing.T) {
	t.Parallel()
	files, _, _ := sweptDirectories(t)
	delete(files, sweptLog+"committed")
	segments := slices.DeleteFunc(slices.Sorted(maps.Keys(files)), func(name string) bool { return !strings.HasSuffix(name, ".log") })
	last := segments[len(segments)-1]
	files[last] = files[last][:strings.Index(string(files[last]), "value 7")]
	_, err := recoverFrom(t, files)
	require.ErrorContains(t, err, last)
	require.ErrorContains(t, err, "docs/recovery.md")
}

func TestFilesAreClosedToOtherUsers(t *testing.T) {
	c := newCluster(t, 1, true, func(cfg *Config) { cfg.Snapshots = snapshot.Policy{MaxBytes: 1} })
	c.append("password")
	require.Eventually(t, func() bool { return c.nodes[0].State().Snapshot != core.NoSnapshot }, time.Minute, time.Millisecond)
	c.kill(0)
	require.NoError(t, filepath.Walk(c.config(0).Dir, func(name string, info os.FileInfo, err error) error {
		require.NoError(t, err)
		require.Zero(t, info.Mode().Perm()&0o007, "%s has mode %v", name, info.Mode())
		return nil
	}))
}
