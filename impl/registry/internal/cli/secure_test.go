package cli

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/tlstest"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
)

// keysOf writes a TLS properties file in the format of Kafka's tools, with a certificate signed by a.
func keysOf(t *testing.T, a *tlstest.Authority, name string) string {
	t.Helper()
	dir := t.TempDir()
	key, chain := a.Issue(name, "127.0.0.1")
	for file, text := range map[string]string{
		"node.pem": key + chain, "ca.pem": a.PEM,
		"tls": fmt.Sprintf("security.protocol=SSL\nssl.keystore.type=PEM\nssl.keystore.location=%s/node.pem\nssl.truststore.type=PEM\nssl.truststore.location=%[1]s/ca.pem\nssl.client.auth=required\n", dir),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600))
	}
	return filepath.Join(dir, "tls")
}

// Three registries use TLS with clients and with each other, and serve only authorized clients.
func TestTLS(t *testing.T) {
	a := tlstest.NewAuthority(t, "us")
	var addrs []string
	for range 6 {
		addrs = append(addrs, loopback.Addr(t))
	}
	voters, peers := []string{}, []string{}
	for i := range 3 {
		voters = append(voters, fmt.Sprintf("%d@%s", i+1, addrs[i]))
		peers = append(peers, fmt.Sprintf("%d=https://%s", i+1, addrs[3+i]))
	}
	super := []string{}
	for _, name := range []string{"1", "2", "3", "admin"} {
		super = append(super, "--super-user", "User:CN="+name+",O=Quorate")
	}
	for i := range 3 {
		cmd := process(t, append([]string{"run", "--dir", t.TempDir(), "--tls", keysOf(t, a, fmt.Sprint(i+1)), "--id", fmt.Sprint(i + 1),
			"--listen", addrs[3+i], "--voters", strings.Join(voters, ","), "--peers", strings.Join(peers, ",")}, super...)...)
		cmd.Stderr = io.Discard
		require.NoError(t, cmd.Start())
		t.Cleanup(func() {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		})
	}
	client := func(name string) *http.Client {
		keys, err := loadTLS(keysOf(t, a, name))
		require.NoError(t, err)
		return clientOf(keys)
	}
	admin, other := client("admin"), client("other")
	for i := range 3 {
		url := "https://" + addrs[3+i]
		require.Eventually(t, func() bool {
			r, err := other.Get(url + "/health/ready")
			if err != nil {
				return false
			}
			r.Body.Close()
			return r.StatusCode == 200
		}, time.Minute, 10*time.Millisecond)
		for c, status := range map[*http.Client]int{admin: 200, other: 403} {
			r, err := c.Post(fmt.Sprintf("%s/subjects/s%d/versions", url, i), "", strings.NewReader(`{"schema":"\"int\""}`))
			require.NoError(t, err)
			b, err := io.ReadAll(r.Body)
			require.NoError(t, err)
			require.NoError(t, r.Body.Close())
			require.Equal(t, status, r.StatusCode, "%s", b)
		}
		_, err := http.Get(url + "/subjects")
		require.Error(t, err, "without a certificate")
	}
	require.Contains(t, do(t, 0, "checkpoint", "list", "--tls", keysOf(t, a, "admin"), "--url", "https://"+addrs[3]), "CHECKPOINT")
}

func TestTLSNeedsAChoiceOfClients(t *testing.T) {
	file := keysOf(t, tlstest.NewAuthority(t, "us"), "1")
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(string(text), "ssl.client.auth=required", "")), 0o600))
	require.Contains(t, do(t, 2, "run", "--dir", t.TempDir(), "--tls", file), "full access to clients without a certificate")
}

// The registry authenticates to brokers.
func TestSASL(t *testing.T) {
	c, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-256", "registry", "secret"))
	require.NoError(t, err)
	t.Cleanup(c.Close)
	password := filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(password, []byte("secret\n"), 0o600))
	_, url := serve(t, "--dir", t.TempDir(), "--brokers", c.ListenAddrs()[0], "--sasl-mechanism", "scram-sha-256", "--sasl-user", "registry", "--sasl-password-file", password)
	require.Contains(t, do(t, 0, "checkpoint", "list", "--url", url), "CHECKPOINT")
}

func TestTLSNeedsHTTPS(t *testing.T) {
	keys := keysOf(t, tlstest.NewAuthority(t, "us"), "1")
	require.Contains(t, do(t, exitUsage, "trim", "--tls", keys), "use https://")
	require.Contains(t, do(t, exitUsage, "run", "--dir", t.TempDir(), "--tls", keys, "--super-user", "User:CN=1", "--peers", "1=http://localhost:1"), "use https://")
}
