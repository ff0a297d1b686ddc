package kraftd

import (
	"context"
	"io"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/shared/host"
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

func TestLearningTheClusterIDOutlastsAShortage(t *testing.T) {
	const settings = `node.id=1
process.roles=controller
controller.listener.names=CONTROLLER
listeners=CONTROLLER://a.test:9093
controller.quorum.voters=1@a.test:9093
log.dirs=/data,/more
quorate.unformatted.voters=true
unstable.feature.versions.enable=true`
	simulate(t, func(t *testing.T) {
		c := simhost.NewWorld(1, simhost.Hardware{Window: 1 << 20}).NewComputer("a.test")
		require.NoError(t, fs.WriteFile(c.Disk(), "/settings", []byte(settings)))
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
