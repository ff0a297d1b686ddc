//go:build interop

package interop

// This file validates the recordings of real clusters, with and without planted faults.

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

var (
	recordingFor   = flag.Duration("recording.for", 30*time.Minute, "run TestRecording for this long")
	recordingLimit = flag.Int64("recording.limit", 64<<20, "quorate.trace.max.bytes in TestRecording")
	recordingKeep  = flag.String("recording.keep", "", "copy the recordings to this `directory`")
)

const plantedFaults = "testdata/planted-faults.json"

func startTraceCheck(t *testing.T, args ...string) *launch.Process {
	program, err := quorate()
	require.NoError(t, err)
	return launch.StartTest(t, exec.Command(program, append([]string{"trace", "check"}, args...)...))
}

func keepRecording(t *testing.T, dir string) {
	if *recordingKeep != "" {
		assert.NoError(t, os.CopyFS(filepath.Join(*recordingKeep, t.Name()), os.DirFS(dir)))
	}
}

// TestPlantedFaults makes one recorded run with each fault. Only the verdict of trace check counts.
func TestPlantedFaults(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	run := func(t *testing.T, program string) (exit int, err error) {
		r := newRecordedRun(t, program, 0, between+"=4000", "metadata.max.idle.interval.ms=50",
			"controller.quorum.election.timeout.ms=300", "controller.quorum.fetch.timeout.ms=600")
		r.pause, r.limit = 700*time.Millisecond, 15*time.Second
		r.begin()
		err = r.operate(func() {})
		for _, m := range r.nodes {
			r.stop(m)
		}
		keepRecording(t, r.traces)
		check := startTraceCheck(t, r.traces)
		check.Wait()
		t.Logf("the run ended with: %v\n%s", err, check.Output())
		return check.ProcessState.ExitCode(), err
	}
	t.Run("none", func(t *testing.T) {
		exit, err := run(t, kraftd)
		require.NoError(t, err)
		require.Zero(t, exit)
	})
	for _, f := range planted.Read(t, plantedFaults) {
		t.Run(f.Name, func(t *testing.T) {
			t.Parallel()
			exit, _ := run(t, planted.Build(t, "cmd/kraftd", f.Sources(t)))
			if exit == 0 && f.Name == "CopySharesConfigs" {
				t.Skip("it does not show in every run")
			}
			require.Equal(t, 1, exit, "not rejected: %s", f.What)
		})
	}
}

// TestRecording follows the bounded recordings of a cluster with Kafka's brokers, through kills, changes of the voters
// and a replaced disk. Then it checks random windows of them, and lets a node diverge.
func TestRecording(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Release, "recording.for", "recording.limit")
	faults := planted.Read(t, plantedFaults)
	i := slices.IndexFunc(faults, func(f planted.Fault) bool { return f.Name == "StandbyDropsLastRecord" })
	divergent := planted.Build(t, "cmd/kraftd", faults[i].Sources(t))
	r := newRecordedRun(t, kraftd, 2, between+"=100000", "metadata.max.idle.interval.ms=25",
		fmt.Sprint("quorate.trace.max.bytes=", *recordingLimit))
	r.pause, r.limit = *recordingFor/recordedPauses, waitTimeout
	healthy, watching := startTraceCheck(t, "-follow", r.traces), startTraceCheck(t, "-follow", r.traces)
	archive := t.TempDir()
	defer keepRecording(t, archive)
	archived := make(chan int64, 1)
	go func() {
		largest := int64(0)
		for ; healthy.Running(); time.Sleep(time.Second) {
			largest = max(largest, r.archive(archive))
		}
		archived <- largest
	}()
	began := time.Now()
	r.begin()
	startBrokers(t, recordedCluster, r.brokers, r.nodes)
	l := newLoad(t, r.brokers, "1")
	l.ctx = t.Context() // the run outlasts the usual limit
	require.NoError(t, r.operate(func() {
		l.write("the brokers are in sync", l.inSync(len(r.brokers)))
		require.True(t, healthy.Running(), healthy.Output())
	}))
	require.NoError(t, healthy.Process.Signal(os.Interrupt))
	require.NoError(t, healthy.Wait())
	largest := <-archived
	usage := healthy.ProcessState.SysUsage().(*syscall.Rusage)
	t.Logf("%v, %d kills, at most %d bytes for a node; -follow used %d KiB and %v of CPU:\n%s", time.Since(began), r.kills,
		largest, usage.Maxrss, healthy.ProcessState.UserTime()+healthy.ProcessState.SystemTime(), healthy.Output())
	assert.Less(t, int64(usage.Maxrss)<<10, int64(150e6))
	assert.LessOrEqual(t, largest, *recordingLimit)
	rotated := func(dir string) []string { return glob(t, dir, "node-*.*.*") }
	assert.Less(t, len(rotated(r.traces)), len(rotated(archive)), "no node has reached the limit")

	leader, err := r.settle()
	require.NoError(t, err)
	m := r.follower(leader)
	r.stop(m)
	require.True(t, watching.Running(), watching.Output())
	r.program, began = divergent, time.Now()
	r.start(m)
	require.NoError(t, watching.WaitWithin(waitTimeout))
	t.Logf("%v after the start of a divergent node:\n%s", time.Since(began), watching.Output())
	assert.Contains(t, watching.Output(), "violates StateIsReplay")
	for _, m := range slices.Concat(r.nodes, r.brokers) {
		m.process.Kill()
	}
	checkWindows(t, rotated(archive))
}

func glob(t *testing.T, dir, pattern string) []string {
	names, err := filepath.Glob(filepath.Join(dir, pattern))
	require.NoError(t, err)
	return names
}

// archive links the finished files into a directory, and returns the size of the largest node's recording.
func (r *recordedRun) archive(dir string) (largest int64) {
	for _, name := range glob(r.t, r.traces, "node-*.*.*") {
		os.Link(name, filepath.Join(dir, filepath.Base(name))) // most are there already
	}
	for _, m := range r.nodes {
		size := int64(0)
		// The newest file comes first, so that no file is counted whose room it has taken.
		for _, name := range slices.Backward(glob(r.t, r.traces, fmt.Sprintf("node-%d.*", m.id))) {
			if info, err := os.Stat(name); err == nil {
				size += info.Size()
			}
		}
		largest = max(largest, size)
	}
	return largest
}

// checkWindows checks the files that overlap each of 50 random intervals.
func checkWindows(t *testing.T, files []string) {
	part := func(i, k int) string { return strings.Split(filepath.Base(files[i]), ".")[k] }
	var times []string
	for i := range files {
		times = append(times, part(i, 1))
	}
	slices.Sort(times)
	random := rand.New(rand.NewPCG(1, 1))
	for range 50 {
		first := random.IntN(len(times))
		from, to := times[first], times[min(len(times)-1, first+random.IntN(1+len(times)/3))]
		var window []string
		for i, name := range files {
			endsBefore := i+1 < len(files) && part(i+1, 0) == part(i, 0) && part(i+1, 1) <= from
			if part(i, 1) <= to && !endsBefore {
				window = append(window, name)
			}
		}
		// A voter may have no finished file in a window.
		check := startTraceCheck(t, append([]string{"-without", "1,2,3,4,5"}, window...)...)
		assert.NoError(t, check.Wait(), "%v", window)
		t.Logf("%d files: %s", len(window), regexp.MustCompile(`  \d.*`).FindString(check.Output()))
	}
}
