package supervisor_test

import (
	"maps"
	"path"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

const (
	// volume is the place of a directory while it is not mounted.
	volume = "/volume"
	// ended begins the last line of a process, and remedy ends the error of a guard.
	ended, remedy = "ended:", "Check that the right volume is mounted, and start the node again"
)

func eachProgram(t *testing.T, name string, test func(t *testing.T, w *world, start program)) {
	for program, start := range programs {
		t.Run(program+"/"+name, func(t *testing.T) {
			simulate(t, func(t *testing.T, w *world) { test(t, w, start) })
		})
	}
}

// alone starts the first member as the only voter.
func alone(t *testing.T, w *world, start program) *member {
	m := w.members[0]
	m.list = m.list[:1]
	start(t, m)
	time.Sleep(5 * time.Second)
	return m
}

// tree returns the contents of the files below a directory, by their relative names.
func tree(t *testing.T, disk fs.FS, dir string) map[string]string {
	names, notDir := disk.List(dir)
	if notDir != nil {
		content, err := fs.ReadFile(disk, dir)
		require.NoError(t, err)
		return map[string]string{"": string(content)}
	}
	all := map[string]string{"": "a directory"}
	for _, name := range names {
		for below, content := range tree(t, disk, path.Join(dir, name)) {
			all[path.Join(name, below)] = content
		}
	}
	return all
}

// formatVolume creates another directory of the same node, with a log.
func formatVolume(t *testing.T, m *member) {
	disk := m.computer.Disk()
	meta := metaprops.Properties{Version: 1, ClusterID: m.cluster, NodeID: int32(m.id), Directory: metaprops.NewDirectoryID()}
	require.NoError(t, fs.MkdirAll(disk, volume+"/__cluster_metadata-0"))
	require.NoError(t, fs.WriteFile(disk, volume+"/__cluster_metadata-0/00000000000000000000.log", []byte("records")))
	require.NoError(t, metaprops.Write(disk, volume, meta))
}

// mountLate mounts the volume. The node must stop, and change nothing.
func mountLate(t *testing.T, m *member, dir string) {
	disk := m.computer.Disk()
	before, logged := tree(t, disk, volume), len(m.output())
	require.NoError(t, m.computer.Exchange(dir, volume))
	time.Sleep(30 * time.Second)
	assert.True(t, maps.Equal(before, tree(t, disk, dir)), "the volume has changed")
	lines := strings.Split(strings.TrimSpace(m.output()[logged:]), "\n")
	last := strings.Join(lines[max(0, len(lines)-2):], "\n")
	assert.Contains(t, last, ended)
	assert.Regexp(t, dir+" now holds another directory.*"+remedy, last)
}

func TestLateVolumeInEachPhase(t *testing.T) {
	for _, name := range []string{"empty", "repairing", "starting", "running"} {
		eachProgram(t, name, func(t *testing.T, w *world, start program) {
			phases[name].enter(t, w, start)
			time.Sleep(2 * time.Second)
			formatVolume(t, w.members[0])
			mountLate(t, w.members[0], dataDir)
		})
	}
	eachProgram(t, "stopping", func(t *testing.T, w *world, start program) {
		m := alone(t, w, start)
		m.computer.SlowFlushes(time.Second, time.Second)
		m.process.Signal(syscall.SIGTERM)
		time.Sleep(500 * time.Millisecond)
		formatVolume(t, m)
		mountLate(t, m, dataDir)
	})
	t.Run("kraftd/discovering", func(t *testing.T) {
		simulate(t, func(t *testing.T, w *world) {
			m := w.members[0]
			m.cluster, m.settings = "", []string{"quorate.format=never"}
			startKraftd(t, m)
			time.Sleep(2 * time.Second)
			require.Contains(t, get(t, w, m.name+httpPort, "/readyz"), "cluster id")
			m.cluster = "one"
			formatVolume(t, m)
			mountLate(t, m, dataDir)
		})
	})
}

func TestKindsOfLateVolumes(t *testing.T) {
	eachProgram(t, "locked by another process", func(t *testing.T, w *world, start program) {
		m := alone(t, w, start)
		formatVolume(t, m)
		_, err := m.computer.Start().Host.Lock(volume)
		require.NoError(t, err)
		mountLate(t, m, dataDir)
	})
	eachProgram(t, "with only the second copy of its ids", func(t *testing.T, w *world, start program) {
		m := alone(t, w, start)
		formatVolume(t, m)
		_, err := metaprops.SaveCopy(m.computer.Disk(), volume, m.cluster)
		require.NoError(t, err)
		require.NoError(t, m.computer.Disk().Remove(path.Join(volume, metaprops.FileName)))
		mountLate(t, m, dataDir)
	})
}

// An empty node has not locked its other directories yet.
func TestLateVolumeOnAnotherLogDirectory(t *testing.T) {
	for _, name := range []string{"empty", "running"} {
		simulate(t, func(t *testing.T, w *world) {
			m := w.members[0]
			m.settings = []string{"log.dirs=" + dataDir + ",/data2"}
			phases[name].enter(t, w, startKraftd)
			time.Sleep(2 * time.Second)
			formatVolume(t, m)
			mountLate(t, m, "/data2")
		})
	}
}

// Controllers whose volumes are detached must not exit, since their next processes would create a cluster. They exit when the
// volumes return, and then serve from them.
func TestDetachedVolumes(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		form(t, w, startKraftd)
		for _, m := range w.members {
			require.NoError(t, m.computer.Exchange(dataDir, volume))
		}
		time.Sleep(30 * time.Second)
		for _, m := range w.members {
			require.NotContains(t, m.output(), ended)
			mountLate(t, m, dataDir)
			m.process.Kill()
		}
		form(t, w, startKraftd)
		for _, m := range w.members {
			checkProbes(t, w, m.name+httpPort, phases["running"])
		}
	})
}

func TestOwnDirectoryIsNoLateVolume(t *testing.T) {
	for name, change := range map[string]func(*testing.T, *simhost.Computer){
		"an older copy, whose missing records only this process has": func(t *testing.T, c *simhost.Computer) {
			require.NoError(t, simhost.Copy(c.Disk(), volume, c.Disk(), dataDir))
			time.Sleep(2 * time.Second)
			require.NoError(t, c.Exchange(dataDir, volume))
		},
		"such a copy without its dot files": func(t *testing.T, c *simhost.Computer) {
			require.NoError(t, simhost.Copy(c.Disk(), volume, c.Disk(), dataDir))
			names, err := c.Disk().List(volume)
			require.NoError(t, err)
			for _, name := range names {
				if name[0] == '.' {
					require.NoError(t, c.Disk().Remove(path.Join(volume, name)))
				}
			}
			time.Sleep(2 * time.Second)
			require.NoError(t, c.Exchange(dataDir, volume))
		},
		"a deleted lock and meta.properties": func(t *testing.T, c *simhost.Computer) {
			require.NoError(t, c.Disk().Remove(dataDir+"/.lock"))
			require.NoError(t, c.Disk().Remove(path.Join(dataDir, metaprops.FileName)))
		},
		"a deleted lock and mark": func(t *testing.T, c *simhost.Computer) {
			require.NoError(t, c.Disk().Remove(dataDir+"/.lock"))
			require.NoError(t, c.Disk().Remove(dataDir+"/process-mark"))
		},
		"a lock that a script has replaced": func(t *testing.T, c *simhost.Computer) {
			require.NoError(t, fs.WriteFile(c.Disk(), dataDir+"/.lock", nil))
		},
		"an edited id": func(t *testing.T, c *simhost.Computer) {
			meta, err := metaprops.Read(c.Disk(), dataDir)
			require.NoError(t, err)
			meta.Directory = metaprops.NewDirectoryID()
			require.NoError(t, metaprops.Write(c.Disk(), dataDir, meta))
		},
	} {
		eachProgram(t, name, func(t *testing.T, w *world, start program) {
			m := alone(t, w, start)
			change(t, m.computer)
			time.Sleep(30 * time.Second)
			assert.NotContains(t, m.output(), ended)
		})
	}
	eachProgram(t, "formatted after its lock was deleted", func(t *testing.T, w *world, start program) {
		m := w.members[0]
		start(t, m)
		time.Sleep(2 * time.Second)
		require.NoError(t, m.computer.Disk().Remove(dataDir+"/.lock"))
		form(t, &world{members: w.members[1:]}, start)
		assert.True(t, fs.Exists(m.computer.Disk(), path.Join(dataDir, metaprops.FileName)))
		assert.NotContains(t, m.output(), ended)
	})
}
