package supervisor_test

import (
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

func copyDir(t *testing.T, m *member, to, from string) {
	require.NoError(t, simhost.Copy(m.computer.Disk(), to, m.computer.Disk(), from))
}

func remove(t *testing.T, m *member, names ...string) {
	for _, name := range names {
		require.NoError(t, fs.RemoveAll(m.computer.Disk(), name))
	}
}

// onHiddenCopy moves an only voter to a volume, and then starts it on the files that are left under the mount point.
func onHiddenCopy(t *testing.T, w *world, start program) *member {
	m := alone(t, w, start)
	copyDir(t, m, volume, dataDir)
	for range 2 {
		m.process.Kill()
		require.NoError(t, m.computer.Exchange(dataDir, volume))
		startBriefly(t, start, m)
	}
	return m
}

func TestVolumeWithTheSameIDs(t *testing.T) {
	for name, missing := range map[string][]string{
		"of this release":  nil,
		"of 0.9":           {volume + "/process-mark"},
		"without its lock": {volume + "/.lock"},
		"without both":     {volume + "/process-mark", volume + "/.lock"},
	} {
		eachProgram(t, name, func(t *testing.T, w *world, start program) {
			m := onHiddenCopy(t, w, start)
			remove(t, m, missing...)
			mountLate(t, m, dataDir)
		})
	}
}

// The directory stays the locked one, so its inode alone does not show the change.
func TestFilesMovedIntoTheDirectory(t *testing.T) {
	for _, missing := range []string{".lock", "process-mark"} {
		eachProgram(t, "without "+missing, func(t *testing.T, w *world, start program) {
			m := onHiddenCopy(t, w, start)
			time.Sleep(time.Microsecond) // no timer of the node is due at this instant
			emptyExcept(t, m, "")
			remove(t, m, dataDir+"/.lock", volume+"/"+missing)
			copyDir(t, m, dataDir, volume)
			time.Sleep(30 * time.Second)
			assert.Contains(t, m.output(), remedy)
			assert.Equal(t, tree(t, m.computer.Disk(), volume), tree(t, m.computer.Disk(), dataDir))
		})
	}
}

// The copy has the mark of this process, but of its time as another replica.
func TestCopyFromBeforeAFormat(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		form(t, w, startKraftd)
		m := w.members[2]
		copyDir(t, m, volume, dataDir)
		emptyExcept(t, m, "process-mark")
		time.Sleep(30 * time.Second)
		assertVote(t, w, m)
		mountLate(t, m, dataDir)
	})
}

// The lock on the directory must not refuse its own holder, which locks again for the repair.
func TestRepairWithoutLockFile(t *testing.T) {
	eachProgram(t, "only voter", func(t *testing.T, w *world, start program) {
		m := alone(t, w, start)
		remove(t, m, dataDir+"/.lock", firstSegment)
		time.Sleep(30 * time.Second)
		assert.Contains(t, m.output(), "repaired the log")
		assert.NotContains(t, m.output(), ended)
		assert.True(t, fs.Exists(m.computer.Disk(), dataDir+"/.lock"))
	})
}

// The second directory is replaced after the last periodic check, while the node stops for a repair.
func TestRepairBesideEmptiedLogDirectory(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		const second = "/data2"
		m := w.members[0]
		m.settings = []string{"log.dirs=" + dataDir + "," + second}
		alone(t, w, startKraftd)
		m.computer.SlowFlushes(100*time.Millisecond, 100*time.Millisecond)
		remove(t, m, firstSegment)
		awaitLine(t, m, "the node is impaired")
		time.Sleep(50 * time.Millisecond)
		require.NoError(t, m.computer.Exchange(second, volume))
		time.Sleep(30 * time.Second)
		assertVote(t, w, m)
		assert.True(t, fs.Exists(m.computer.Disk(), second+"/"+metaprops.FileName))
	})
}

// A process that exited would be restarted on the copy.
func TestDetachedVolumeRevealsOldCopy(t *testing.T) {
	for name, end := range map[string]func(*testing.T, *member){
		"the volume returns":  func(t *testing.T, m *member) { require.NoError(t, m.computer.Exchange(dataDir, volume)) },
		"the node is stopped": func(_ *testing.T, m *member) { m.process.Signal(syscall.SIGTERM) },
	} {
		eachProgram(t, name, func(t *testing.T, w *world, start program) {
			m := alone(t, w, start)
			m.process.Kill()
			copyDir(t, m, volume, dataDir)
			startBriefly(t, start, m)
			before, logged := tree(t, m.computer.Disk(), volume), len(m.output())
			require.NoError(t, m.computer.Exchange(dataDir, volume))
			time.Sleep(time.Minute)
			assert.Contains(t, m.output()[logged:], "waits for the volume")
			assert.NotContains(t, m.output()[logged:], ended)
			assert.Equal(t, before, tree(t, m.computer.Disk(), dataDir))
			if strings.Contains(t.Name(), "embedded") {
				assert.EqualValues(t, -1, m.leader.Load())
			}
			end(t, m)
			time.Sleep(3 * time.Second)
			assert.Contains(t, m.output()[logged:], ended)
		})
	}
}
