package kraftd

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// runOnHost runs kraftd start in the background, with the file /settings. It returns the standard error.
func runOnHost(h *host.Host, stdout io.Writer) *launch.Buffer {
	cmd, stderr := StartCommand(), new(launch.Buffer)
	cmd.SetContext(host.NewContext(context.Background(), h))
	go cmdline.Run(cmd, []string{"--config", "/settings"}, stdout, stderr)
	return stderr
}

func computerWith(t *testing.T, settings kraftdconfig.Config) *simhost.Computer {
	c := simhost.NewWorld(1, simhost.Hardware{Window: 1 << 20}).NewComputer("a.test")
	require.NoError(t, fs.WriteFile(c.Disk(), "/settings", []byte(settings.String())))
	return c
}

// killAll kills processes, and waits for their goroutines.
func killAll(processes ...*simhost.Process) {
	for _, p := range processes {
		p.Kill()
	}
	time.Sleep(2 * time.Minute)
}

var startOrRole = regexp.MustCompile(`msg=started|is [A-Z]\w+`)

// slowWriter is an output that is read late.
type slowWriter struct{}

func (slowWriter) Write(b []byte) (int, error) {
	time.Sleep(10 * time.Second)
	return len(b), nil
}

func TestStartIsLoggedBeforeAnyRole(t *testing.T) {
	simulate(t, func(t *testing.T) {
		c := computerWith(t, kraftdconfig.Controller(1, "a.test:9093", "/data").With("quorate.format=always"))
		p := c.Start("CLUSTER_ID=" + imageClusterID)
		defer killAll(p)
		log := runOnHost(p.Host, slowWriter{})
		time.Sleep(20 * time.Second)
		lines := startOrRole.FindAllString(log.String(), -1)
		require.Contains(t, lines, "is Leader")
		require.Equal(t, "msg=started", lines[0])
	})
}

func TestEarlyRolesAreLoggedInOrder(t *testing.T) {
	var log strings.Builder
	roles := &roleLog{log: slog.New(slog.NewTextHandler(&log, nil))}
	become := func(role core.Role) { roles.add(node.State{Role: role}) }
	become(core.Resigned)
	become(core.Candidate)
	require.Empty(t, log.String())
	roles.release()
	become(core.Leader)
	require.Equal(t, []string{"is Resigned", "is Candidate", "is Leader"}, startOrRole.FindAllString(log.String(), -1))
}

// pausingFS pauses a process after one of its listings of a directory.
type pausingFS struct {
	fs.FS
	listings   atomic.Int64
	pauseAfter int
}

func (f *pausingFS) List(dir string) ([]string, error) {
	names, err := f.FS.List(dir)
	if int(f.listings.Add(1)) == f.pauseAfter {
		time.Sleep(2 * time.Second)
	}
	return names, err
}

// emptyObserver formats its directories, and then waits for a voter that does not run.
var emptyObserver = kraftdconfig.Controller(4, "", "/d0", "/d1").Broker("a.test:9092").Voters("a.test:9093")

// Two processes start on the same empty directories, and one is overtaken after each of its first looks at them.
func TestSecondProcessIsNoLateVolume(t *testing.T) {
	for pauseAfter := 1; pauseAfter <= 12; pauseAfter++ {
		t.Run(fmt.Sprint(pauseAfter), func(t *testing.T) {
			simulate(t, func(t *testing.T) {
				c := computerWith(t, emptyObserver)
				first, second := c.Start(), c.Start()
				defer killAll(first, second)
				paused := *first.Host
				paused.FS = &pausingFS{FS: paused.FS, pauseAfter: pauseAfter}
				firstLog := runOnHost(&paused, io.Discard)
				time.Sleep(time.Second)
				secondLog := runOnHost(second.Host, io.Discard)
				time.Sleep(5 * time.Second)
				both := firstLog.String() + secondLog.String()
				require.Contains(t, both, "another process is using it")
				require.Contains(t, both, "is waiting for its cluster id")
				require.NotContains(t, both, "mounted late")
			})
		})
	}
}

// A volume that is mounted just before the node takes its lock is in use, but by no other process.
func TestOwnLockIsNoSecondProcess(t *testing.T) {
	simulate(t, func(t *testing.T) {
		c := computerWith(t, emptyObserver)
		require.NoError(t, fs.MkdirAll(c.Disk(), "/volume"))
		meta := metaprops.Properties{Version: 1, ClusterID: "c", NodeID: 4, Directory: metaprops.NewDirectoryID()}
		require.NoError(t, metaprops.Write(c.Disk(), "/volume", meta))
		p := c.Start()
		defer killAll(p)
		mounting := *p.Host
		mounting.Lock = func(dir string) (func(), error) {
			if err := c.Exchange(dir, "/volume"); err != nil {
				return nil, err
			}
			return p.Host.Lock(dir)
		}
		log := runOnHost(&mounting, io.Discard)
		time.Sleep(5 * time.Second)
		require.Contains(t, log.String(), "a volume may have been mounted late")
	})
}
