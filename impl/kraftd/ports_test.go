package kraftd

import (
	"encoding/json"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/internal/porttest"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/shared/tlstest"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Every port of a node refuses a client that super.users does not list. Only the metrics listener
// has no authentication, by design (docs/security.md).
func TestEveryPortIsAuthorized(t *testing.T) {
	if file := os.Getenv("KRAFTD_TEST_CONFIG"); file != "" { // the child process
		os.Exit(Start("kraftd", []string{"-config", file}, os.Stdout, os.Stderr))
	}
	a := tlstest.NewAuthority(t, "us")
	fetch := func(addr, name string) int16 {
		key, chain := a.Issue(name, "127.0.0.1")
		keys, err := ssl.New(ssl.Config{Key: key, Chain: chain, Authorities: a.PEM})
		require.NoError(t, err)
		return porttest.Fetch(t, addr, keys.Client("127.0.0.1"))
	}
	dir, controller, metrics, client := t.TempDir(), loopback.Addr(t), loopback.Addr(t), loopback.Addr(t)
	key, chain := a.Issue("node", "127.0.0.1")
	require.NoError(t, os.Mkdir(filepath.Join(dir, "data"), 0o700))
	for name, text := range map[string]string{
		"node.pem": key + chain, "ca.pem": a.PEM,
		"data/meta.properties": "version=1\nnode.id=1\ncluster.id=ports\n",
		"node.properties": kraftdconfig.Controller(1, controller, dir+"/data").With(
			"listener.security.protocol.map=CONTROLLER:SSL",
			"ssl.keystore.type=PEM", "ssl.keystore.location="+dir+"/node.pem",
			"ssl.truststore.type=PEM", "ssl.truststore.location="+dir+"/ca.pem",
			"ssl.client.auth=requested", "super.users=User:CN=node,O=Quorate",
			"quorate.metrics.listener="+metrics, "quorate.client.listener="+client,
		).String(),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env, cmd.Stderr = append(os.Environ(), "KRAFTD_TEST_CONFIG="+filepath.Join(dir, "node.properties")), t.Output()
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	launch.StartTest(t, cmd)
	_, err = out.Read(make([]byte, 1)) // the child prints a line when all listeners are open
	require.NoError(t, err)

	require.ElementsMatch(t, []string{controller, metrics, client}, porttest.Listening(t, cmd.Process.Pid), "check the access rules of a new listener here")

	require.Zero(t, fetch(controller, "node"))
	require.Equal(t, kerr.ClusterAuthorizationFailed.Code, fetch(controller, "guest"))

	conn, err := net.Dial("tcp", client)
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	for _, op := range []string{"append", "read", "values", "state"} {
		var p node.Response
		require.NoError(t, json.NewEncoder(conn).Encode(node.Request{Op: op, Value: []byte("v")}))
		require.NoError(t, json.NewDecoder(conn).Decode(&p))
		require.Equal(t, kerr.ClusterAuthorizationFailed.Code, p.Code, op)
	}

	r, err := http.Get("http://" + metrics + "/metrics")
	require.NoError(t, err)
	require.NoError(t, r.Body.Close())
	require.Equal(t, http.StatusOK, r.StatusCode)
}
