package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/shared/tlstest"
	"github.com/stretchr/testify/require"
)

// A node that uses TLS describes the quorum only to authorized clients, and reloads its certificates while running.
func TestQuorumTLS(t *testing.T) {
	dir := t.TempDir()
	addr := loopback.Addr(t)
	write := func(name, content string) string {
		file := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(file+".new", []byte(content), 0o600))
		require.NoError(t, os.Rename(file+".new", file))
		return file
	}
	// inline escapes PEM text for a properties file.
	inline := func(s string) string { return strings.ReplaceAll(strings.TrimSpace(s), "\n", "\\n") }
	first, second := tlstest.NewAuthority(t, "first"), tlstest.NewAuthority(t, "second")
	stores := func(a *tlstest.Authority) {
		key, chain := a.Issue("node", "127.0.0.1")
		write("node.pem", key+chain)
		write("ca.pem", a.PEM)
	}
	client := func(a *tlstest.Authority, name string) string {
		key, chain := a.Issue(name, "127.0.0.1")
		return write(name+".properties", fmt.Sprintf("security.protocol=SSL\nssl.keystore.type=PEM\nssl.keystore.key=%s\nssl.keystore.certificate.chain=%s\n"+
			"ssl.truststore.type=PEM\nssl.truststore.certificates=%s\n", inline(key), inline(chain), inline(a.PEM)))
	}
	stores(first)
	file := kraftdconfig.Controller(1, addr, dir+"/data").With(
		"listener.security.protocol.map=CONTROLLER:SSL",
		"ssl.keystore.type=PEM", "ssl.keystore.location="+dir+"/node.pem",
		"ssl.truststore.type=PEM", "ssl.truststore.location="+dir+"/ca.pem",
		"ssl.client.auth=required", "super.users=User:CN=node,O=Quorate;User:CN=admin,O=Quorate",
	).Write(t, filepath.Join(dir, "node.properties"))
	code, _, errs := command("format", "-config", file, "-cluster-id", "secret")
	require.Equal(t, 0, code, errs)
	p := startProcess(t, "start", "-config", file)
	describe := func(args ...string) (int, string, string) {
		return command(append([]string{"quorum", "describe", "-status", "-bootstrap-controller", addr, "-timeout", "10s"}, args...)...)
	}
	admin := client(first, "admin")
	require.Eventually(t, func() bool {
		code, out, _ := describe("-command-config", admin)
		return code == 0 && strings.Contains(out, "ClusterId:              secret")
	}, time.Minute, 20*time.Millisecond)
	code, _, errs = describe("-command-config", client(first, "stranger"))
	require.Equal(t, 1, code)
	require.Contains(t, errs, "returned error 31")
	code, _, errs = describe()
	require.Equal(t, 1, code)
	require.Contains(t, errs, "did not respond to ApiVersions")
	code, _, errs = describe("-command-config", client(second, "other"))
	require.Equal(t, 1, code)
	require.Contains(t, errs, "cannot be reached by TLS: tls: failed to verify certificate")

	stores(second)
	require.NoError(t, p.Process.Signal(syscall.SIGHUP))
	code, _, errs = describe("-command-config", client(second, "admin"))
	require.Equal(t, 0, code, errs)
	code, _, errs = describe("-command-config", write("bad.properties", "security.protocol=SASL_SSL\n"))
	require.NotEqual(t, 0, code)
	require.Contains(t, errs, "GSSAPI (Kerberos")
	require.NoError(t, p.Process.Signal(syscall.SIGTERM))
	require.NoError(t, p.Wait())
	for _, text := range []string{`msg="TLS: new certificate" subject="CN=node,O=Quorate"`, "the listener requires TLS"} {
		require.Eventually(t, func() bool { return strings.Contains(p.Err.String(), text) }, time.Minute, time.Millisecond, text)
	}
}
