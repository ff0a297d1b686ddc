package kraftd

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/format"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// A node that creates a quorum becomes its leader, wherever a crash has interrupted its first start.
func TestFirstStartInterrupted(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	settings := kraftdconfig.Controller(1, "a.test:9093", "/data", "/more").BootstrapServers("a.test:9093").With("quorate.format=bootstrap").String()
	// start returns the log of a process that runs for some seconds.
	start := func(c *simhost.Computer, crash simhost.Crash) string {
		p := c.Start("CLUSTER_ID=" + imageClusterID)
		p.Schedule(crash)
		defer p.Kill()
		defer time.AfterFunc(3*time.Second, p.Kill).Stop()
		cmd := StartCommand()
		cmd.SetContext(host.NewContext(context.Background(), p.Host))
		var log strings.Builder
		cmdline.Run(cmd, []string{"--config", "/settings"}, io.Discard, &log)
		time.Sleep(time.Minute) // for its other goroutines
		synctest.Wait()
		return log.String()
	}
	for _, power := range []bool{false, true} {
		for after, led := 1, false; !led; after++ {
			simulate(t, func(t *testing.T) {
				c := simhost.NewWorld(uint64(after), simhost.Hardware{Window: 1 << 20}).NewComputer("a.test")
				require.NoError(t, fs.WriteFile(c.Disk(), "/settings", []byte(settings)))
				led = strings.Contains(start(c, simhost.Crash{After: after, Power: power, Before: time.Now().Add(time.Hour)}), "is Leader")
				require.Contains(t, start(c, simhost.Crash{}), "is Leader", "after operation %d, power failure: %t", after, power)
			})
		}
	}
}

func TestDropLogSurvivesPowerFailure(t *testing.T) {
	const log = "/data/" + metadata.LogDir
	disk := fs.NewDouble()
	require.NoError(t, errors.Join(fs.MkdirAll(disk, log), fs.WriteFile(disk, log+"/a", nil)))
	require.NoError(t, dropLog(disk, "/data"))
	require.False(t, fs.Exists(disk.Crash(fs.KeepNone), log+"/a"))
}

// Until the new name is durable, a crash could bring back a part of the log.
func TestDropLogDeletesNothingAfterAFailedFlush(t *testing.T) {
	const log = "/data/" + metadata.LogDir
	disk := fs.NewDouble()
	require.NoError(t, errors.Join(fs.MkdirAll(disk, log), fs.WriteFile(disk, log+"/a", nil)))
	var previous fs.Op
	disk.Fail(func(op fs.Op) fs.Fault {
		defer func() { previous = op }()
		if op.Kind == fs.OpSyncDir && previous.Kind == fs.OpRename && strings.HasSuffix(previous.Path, ".dropped-stray") {
			return fs.Error
		}
		return fs.None
	})
	require.ErrorIs(t, dropLog(disk, "/data"), fs.ErrInjected)
	require.True(t, fs.Exists(disk, log+".dropped-stray/a"))
}

func TestOnlyAMarkedFormatIsResumed(t *testing.T) {
	const log = "/data/" + metadata.LogDir
	disk := fs.NewDouble()
	require.NoError(t, errors.Join(fs.MkdirAll(disk, log), fs.WriteFile(disk, log+"/"+metadata.ZeroID.FileName(), nil)))
	resumes, err := formatInterrupted(disk, "/data")
	require.NoError(t, err)
	require.False(t, resumes)

	require.NoError(t, fs.WriteFile(disk, "/data/"+formattingFile, nil))
	resumes, err = formatInterrupted(disk, "/data")
	require.NoError(t, err)
	require.True(t, resumes)
}

// Only a meta.properties without a cluster id shows that the log was fetched without one.
func TestFormatKeepsALogThatHasLostItsProperties(t *testing.T) {
	const log = "/data/" + metadata.LogDir
	disk, segment := fs.NewDouble(), log+"/00000000000000000000.log"
	require.NoError(t, errors.Join(fs.MkdirAll(disk, log), fs.WriteFile(disk, segment, nil)))
	require.NoError(t, handleLogWithoutID(disk, format.Options{Dirs: []string{"/data"}, ClusterID: imageClusterID}, func(string) {}))
	require.True(t, fs.Exists(disk, segment))
}

// A crash while an observer drops its log leaves all of the files or none.
func TestDropLogInterrupted(t *testing.T) {
	simulate(t, func(t *testing.T) {
		const log = "/data/" + metadata.LogDir
		for after, done := 1, false; !done; after++ {
			c := simhost.NewWorld(1, simhost.Hardware{}).NewComputer("a.test")
			disk, p := c.Disk(), c.Start()
			require.NoError(t, errors.Join(fs.MkdirAll(disk, log), fs.WriteFile(disk, log+"/a", nil), fs.WriteFile(disk, log+"/b", nil)))
			p.Schedule(simhost.Crash{After: after, Before: time.Now().Add(time.Hour)})
			done = dropLog(p.Host.FS, "/data") == nil
			require.Equal(t, fs.Exists(disk, log+"/a"), fs.Exists(disk, log+"/b"), "after operation %d", after)
			require.NoError(t, dropLog(c.Start().Host.FS, "/data"))
			left, _ := disk.List("/data")
			require.Equal(t, []string{"replica-state"}, left)
		}
	})
}
