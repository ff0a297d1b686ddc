package kraftd

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// noSpaceForProperties refuses to write meta.properties from when the node has a log, until some time.
type noSpaceForProperties struct {
	fs.FS
	until time.Time
}

func (f noSpaceForProperties) Create(name string) (fs.File, error) {
	hasLog := fs.Exists(f.FS, "/data/"+metadata.LogDir+"/quorum-state")
	if strings.HasSuffix(name, metaprops.FileName+".tmp") && hasLog && time.Now().Before(f.until) {
		return nil, syscall.ENOSPC
	}
	return f.FS.Create(name)
}

var unformattedVoter = kraftdconfig.Controller(1, "a.test:9093", "/data", "/more").
	With("quorate.unformatted.voters=true", "unstable.feature.versions.enable=true")

func TestLearningTheClusterIDOutlastsAShortage(t *testing.T) {
	simulate(t, func(t *testing.T) {
		c := computerWith(t, unformattedVoter)
		p := c.Start()
		defer p.Kill()
		time.AfterFunc(15*time.Second, p.Kill)
		h := *p.Host
		h.FS = noSpaceForProperties{h.FS, time.Now().Add(10 * time.Second)}
		cmd := StartCommand()
		cmd.SetContext(host.NewContext(context.Background(), &h))
		var log strings.Builder
		cmdline.Run(cmd, []string{"--config", "/settings"}, io.Discard, &log)
		time.Sleep(time.Minute) // for its other goroutines
		synctest.Wait()
		require.Contains(t, log.String(), "cause=disk-full")
		require.Contains(t, log.String(), "learned the cluster id")
		require.NotContains(t, log.String(), "offline")
	})
}

func TestRepairBeforeTheClusterIDIsStored(t *testing.T) {
	simulate(t, func(t *testing.T) {
		c := computerWith(t, unformattedVoter)
		run := func(wrap func(*simhost.Process) fs.FS) string {
			p := c.Start()
			time.AfterFunc(15*time.Second, p.Kill)
			h, cmd := *p.Host, StartCommand()
			h.FS = wrap(p)
			cmd.SetContext(host.NewContext(context.Background(), &h))
			var log strings.Builder
			cmdline.Run(cmd, []string{"--config", "/settings"}, io.Discard, &log)
			time.Sleep(time.Minute) // for its other goroutines
			synctest.Wait()
			return log.String()
		}
		run(func(p *simhost.Process) fs.FS { return slowProperties{p.Host.FS, p.Kill} }) // only /more gets the id
		require.NoError(t, fs.WriteFile(c.Disk(), "/data/"+metadata.LogDir+"/quorum-state", []byte("damaged")))
		log := run(func(p *simhost.Process) fs.FS { return p.Host.FS })
		require.Contains(t, log, "restored a damaged file")
		require.Contains(t, log, "incarnation=2")
	})
}

// slowProperties calls a function once, before a node replaces its meta.properties.
type slowProperties struct {
	fs.FS
	meanwhile func()
}

func (f slowProperties) Rename(from, to string) error {
	if to == "/data/"+metaprops.FileName && fs.Exists(f.FS, to) {
		f.meanwhile()
	}
	return f.FS.Rename(from, to)
}

func TestLeaderChangesWhileTheClusterIDIsWritten(t *testing.T) {
	addrs := []string{"n1.test:9093", "n2.test:9093", "n3.test:9093"}
	simulate(t, func(t *testing.T) {
		world := simhost.NewWorld(1, simhost.Hardware{Latency: time.Millisecond, Window: 1 << 20})
		var voters []*simhost.Computer
		pauseEachVoter := sync.OnceFunc(func() {
			for _, c := range voters {
				c.Inject(simhost.Paused, 8*time.Second)
				time.Sleep(10 * time.Second)
			}
		})
		var log strings.Builder // of node 4, which is an observer
		for id := 1; id <= 4; id++ {
			settings := kraftdconfig.Controller(id, fmt.Sprintf("n%d.test:9093", id), "/data").With("unstable.feature.versions.enable=true")
			if id < 4 {
				settings = settings.Voters(addrs...).With("quorate.unformatted.voters=true")
			} else {
				settings = settings.BootstrapServers(addrs...)
			}
			c := world.NewComputer(fmt.Sprintf("n%d.test", id))
			require.NoError(t, fs.WriteFile(c.Disk(), "/settings", []byte(settings.String())))
			p := c.Start()
			time.AfterFunc(45*time.Second, p.Kill)
			h, cmd := *p.Host, StartCommand()
			cmd.SetContext(host.NewContext(context.Background(), &h))
			if id < 4 {
				voters = append(voters, c)
				go cmdline.Run(cmd, []string{"--config", "/settings"}, io.Discard, io.Discard)
			} else {
				h.FS = slowProperties{h.FS, pauseEachVoter}
				cmdline.Run(cmd, []string{"--config", "/settings"}, io.Discard, &log)
			}
		}
		time.Sleep(time.Minute) // for their other goroutines
		synctest.Wait()
		require.Contains(t, log.String(), "msg=registered")
		require.Equal(t, 1, strings.Count(log.String(), "learned the cluster id"), log.String())
		require.NotContains(t, log.String(), "deleting the metadata log")
		require.NotContains(t, log.String(), "incarnation=2")
	})
}
