package kraftd

import (
	"context"
	"io"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// joinOnce returns the settings of a node that joins the voters once. Node 1 is on a.test.
func joinOnce(id int, host, format string) string {
	return kraftdconfig.Controller(id, host+":9093", "/data").BootstrapServers("a.test:9093").
		With("controller.quorum.auto.join.enable=true", "quorate.auto.join.once=true", "quorate.format="+format).String()
}

// simulate is synctest.Test on one processor. On several, the timers of a whole program can crash the race detector
// (golang/go#78156).
func simulate(t *testing.T, test func(*testing.T)) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, test)
}

// startOn runs kraftd start in the background. stop kills it, and returns its log.
func startOn(t *testing.T, c *simhost.Computer, settings string) (p *simhost.Process, stop func() string) {
	require.NoError(t, fs.WriteFile(c.Disk(), "/settings", []byte(settings)))
	p, cmd := c.Start("CLUSTER_ID="+imageClusterID), StartCommand()
	cmd.SetContext(host.NewContext(context.Background(), p.Host))
	var log strings.Builder
	go cmdline.Run(cmd, []string{"--config", "/settings"}, io.Discard, &log)
	return p, sync.OnceValue(func() string {
		p.Kill()
		time.Sleep(time.Minute) // for its goroutines
		synctest.Wait()
		return log.String()
	})
}

// A registration that outlived its node could replace that of the node which a repair starts.
func TestRegistrationEndsWithTheNode(t *testing.T) {
	for delay, registered := 2*time.Second, false; !registered; delay += 300 * time.Millisecond {
		require.Less(t, delay, 30*time.Second)
		simulate(t, func(t *testing.T) {
			world := simhost.NewWorld(1, simhost.Hardware{Latency: 200 * time.Millisecond, Window: 1 << 20})
			_, stopLeader := startOn(t, world.NewComputer("a.test"), joinOnce(1, "a.test", "bootstrap"))
			defer stopLeader()
			p, stop := startOn(t, world.NewComputer("b.test"), joinOnce(2, "b.test", "auto"))
			time.Sleep(delay)
			p.Signal(syscall.SIGTERM)
			time.Sleep(20 * time.Second)
			running, stopped, _ := strings.Cut(stop(), "msg=stopped")
			require.NotContains(t, stopped, "msg=registered")
			registered = strings.Contains(running, "msg=registered")
		})
	}
}

func TestRegistrationHasThePortThatWasChosen(t *testing.T) {
	simulate(t, func(t *testing.T) {
		q := newJoiningQuorum(t, "")
		q.start(2, "\ncontroller.quorum.auto.join.enable=false\nquorate.auto.join.once=false\nlisteners=CONTROLLER://b.test:0")
		time.Sleep(5 * time.Second)
		nodes := q.ask(&kmsg.DescribeClusterRequest{EndpointType: 2}).(*kmsg.DescribeClusterResponse).Brokers
		require.Len(t, nodes, 2)
		for _, n := range nodes {
			require.NotZero(t, n.Port, "node %d", n.NodeID)
		}
	})
}
