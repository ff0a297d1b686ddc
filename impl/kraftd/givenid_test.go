package kraftd

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

func TestDiscoveryComparesTheGivenClusterID(t *testing.T) {
	for given, joins := range map[string]bool{imageClusterID: true, "4L6g3nShT-eMCtK--X86sw": false, "prod-eu-1": true} {
		simulate(t, func(t *testing.T) {
			world := simhost.NewWorld(1, simhost.Hardware{Window: 1 << 20})
			voter, newcomer := world.NewComputer("a.test"), world.NewComputer("b.test")
			voters := "controller.quorum.voters=1@a.test:9093"
			require.NoError(t, fs.WriteFile(voter.Disk(), "/settings",
				[]byte(kraftdconfig.Controller(1, "a.test:9093", "/data").With(voters, "quorate.format=always",
					"quorate.format.release.version=4.5-IV0-quorate", "unstable.feature.versions.enable=true").String())))
			require.NoError(t, fs.WriteFile(newcomer.Disk(), "/settings", []byte("node.id=2\nprocess.roles=broker\nlog.dirs=/data\n"+
				"listeners=PLAINTEXT://b.test:9092\ncontroller.listener.names=CONTROLLER\n"+voters)))
			first, second := voter.Start("CLUSTER_ID="+imageClusterID), newcomer.Start("CLUSTER_ID="+given)
			defer killAll(first, second)
			runOnHost(first.Host, io.Discard)
			log := runOnHost(second.Host, io.Discard)
			time.Sleep(20 * time.Second)
			stored, err := metaprops.Read(newcomer.Disk(), "/data")
			require.NoError(t, err, log.String())
			if joins {
				require.Equal(t, imageClusterID, stored.ClusterID, log.String())
			} else {
				require.Empty(t, stored.ClusterID)
				require.Contains(t, log.String(), "correct the variable or the addresses")
			}
		})
	}
}

func TestUnformattedVotersCreateTheGivenCluster(t *testing.T) {
	for given, counts := range map[string]bool{"4L6g3nShT-eMCtK--X86sw": true, "prod-eu-1": false} {
		simulate(t, func(t *testing.T) {
			world := simhost.NewWorld(1, simhost.Hardware{Window: 1 << 20})
			var computers []*simhost.Computer
			for i, name := range []string{"a.test", "b.test", "c.test"} {
				c := world.NewComputer(name)
				settings := kraftdconfig.Controller(i+1, name+":9093", "/data").With(
					"controller.quorum.voters=1@a.test:9093,2@b.test:9093,3@c.test:9093", "quorate.unformatted.voters=true",
					"unstable.feature.versions.enable=true")
				require.NoError(t, fs.WriteFile(c.Disk(), "/settings", []byte(settings.String())))
				computers = append(computers, c)
			}
			for _, run := range []string{"first start", "restart"} {
				var processes []*simhost.Process
				var logs []*launch.Buffer
				for _, c := range computers {
					p := c.Start("CLUSTER_ID=" + given)
					processes, logs = append(processes, p), append(logs, runOnHost(p.Host, io.Discard))
				}
				time.Sleep(20 * time.Second)
				killAll(processes...)
				for i, c := range computers {
					stored, err := metaprops.Read(c.Disk(), "/data")
					require.NoError(t, err, logs[i].String())
					require.Equal(t, counts, stored.ClusterID == given, stored.ClusterID)
					require.Contains(t, logs[i].String(), "msg=registered", run)
				}
			}
		})
	}
}

func TestDiscoveryThroughAFollower(t *testing.T) {
	simulate(t, func(t *testing.T) {
		const idInLog = "\nunstable.feature.versions.enable=true\nquorate.format.release.version=4.5-IV0-quorate"
		q := newJoiningQuorum(t, idInLog)
		q.join(2, idInLog)
		q.start(3, idInLog+"\nquorate.format=never\ncontroller.quorum.bootstrap.servers=b.test:9093")
		time.Sleep(10 * time.Second)
		require.Len(t, q.voters(), 3)
	})
}
