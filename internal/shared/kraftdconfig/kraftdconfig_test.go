package kraftdconfig

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChangesReplaceKeysInACopy(t *testing.T) {
	base := Controller(2, "b:1", "/a", "/b")
	changed := base.BootstrapServers("a:1", "b:1").With("x=1\nnode.id=3\n", "").WithMap(map[string]string{"y": "", "x": "2"})
	text, err := os.ReadFile(changed.Write(t, filepath.Join(t.TempDir(), "file")))
	require.NoError(t, err)
	require.Equal(t, `node.id=3
process.roles=controller
controller.listener.names=CONTROLLER
listeners=CONTROLLER://b:1
log.dirs=/a,/b
controller.quorum.bootstrap.servers=a:1,b:1
x=2
y=
`, string(text))
	require.Equal(t, Controller(2, "b:1", "/a", "/b"), base)
	require.Contains(t, changed.Voters("a:1", "b:1"), "controller.quorum.voters=1@a:1,2@b:1")
	require.NotContains(t, changed.Voters("a:1").String(), "bootstrap")
}
