package kraftd

import (
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/stretchr/testify/require"
)

// A node that listens on all interfaces advertises the machine's host name.
func TestWildcardListenerAdvertisesHostName(t *testing.T) {
	require.Equal(t, "n1:9093", Reached("n1:9093"))
	require.Equal(t, "0.0.0.0:9093", Reached("0.0.0.0:9093"), "which is refused where it matters")
	host, port, err := net.SplitHostPort(Reached(":9093"))
	require.NoError(t, err)
	require.Equal(t, "9093", port)
	require.NotEmpty(t, host)

	for _, key := range []string{"listeners", "advertised.listeners"} {
		file, _ := setup(t, "controller.quorum.voters=\ncontroller.quorum.bootstrap.servers=n1:1\n"+key+"=C://:9093\n")
		o, err := parse("-config", file)
		require.NoError(t, err)
		require.Equal(t, net.JoinHostPort(host, "9093"), o.node.Advertised)
	}
}

// If the voters are stored in the log, controller.quorum.voters does not override advertised.listeners.
func TestAdvertisedBesideVoters(t *testing.T) {
	file, dir := setup(t, "listeners=C://[::]:9093\nadvertised.listeners=C://n1:9094\n")
	dir = filepath.Join(dir, "m", metadata.LogDir)
	require.NoError(t, os.Mkdir(dir, 0o755))
	voters := []log.Voter{{ID: 1, Directory: [16]byte{1}, MaxVersion: 1, Endpoints: []log.VoterEndpoint{{Name: "C", Host: "old", Port: 1}}}}
	w, err := snapshot.Create(fs.OS{}, dir, snapshot.ID{}, 0, log.KRaftVersionControl(1), log.KRaftVotersControl(voters))
	require.NoError(t, err)
	require.NoError(t, w.Freeze())
	o, err := parse("-config", file)
	require.NoError(t, err)
	require.NotEmpty(t, o.node.Voters)
	require.Equal(t, "n1:9094", o.node.Advertised)
}

// A node that never formats compares CLUSTER_ID too, unless other software must have set it.
func TestClusterIDBesideAFile(t *testing.T) {
	file, _ := setup(t, "")
	for id, want := range map[string]string{"4L6g3nShT-eMCtK--X86sw": "4L6g3nShT-eMCtK--X86sw", "prod-eu-1": ""} {
		t.Setenv("CLUSTER_ID", id)
		o, err := parse("-config", file)
		require.NoError(t, err)
		require.Equal(t, want, o.node.ClusterID)
	}
}
