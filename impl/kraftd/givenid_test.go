package kraftd

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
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
