package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/shared/tlstest"
)

// stores writes PKCS12 files for CN=name at 127.0.0.1, and returns their settings.
func stores(t *testing.T, ca *tlstest.Authority, name string) string {
	key, chain := ca.Issue(name, "127.0.0.1")
	pair, err := tls.X509KeyPair([]byte(chain), []byte(key))
	require.NoError(t, err)
	block, _ := pem.Decode([]byte(ca.PEM))
	root, err := x509.ParseCertificate(block.Bytes)
	require.NoError(t, err)
	keystore, err := pkcs12.Modern.Encode(pair.PrivateKey, pair.Leaf, nil, "storepass")
	require.NoError(t, err)
	truststore, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{root}, "storepass")
	require.NoError(t, err)
	return fmt.Sprintf("ssl.keystore.location=%s\nssl.keystore.password=storepass\nssl.truststore.location=%s\nssl.truststore.password=storepass\n",
		tempFile(t, string(keystore)), tempFile(t, string(truststore)))
}

func tempFile(t *testing.T, content string) string {
	name := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(name, []byte(content), 0o600))
	return name
}

// Two controllers use SASL_SSL with each other, and have a second listener for certificates.
func TestSecuredListeners(t *testing.T) {
	t.Parallel()
	ca := tlstest.NewAuthority(t, "ca")
	quorum, second, metrics := []string{loopback.Addr(t), loopback.Addr(t)}, []string{loopback.Addr(t), loopback.Addr(t)}, loopback.Addr(t)
	var files []string
	for i := range quorum {
		settings := kraftdconfig.Controller(i+1, quorum[i], t.TempDir()).Voters(quorum...).With(
			stores(t, ca, "node"),
			"controller.listener.names=C,TOOLS",
			"listeners=TOOLS://"+second[i]+",C://"+quorum[i],
			`listener.security.protocol.map=C:SASL_SSL,TOOLS:SSL
ssl.client.auth=required
ssl.cipher.suites=TLS_AES_256_GCM_SHA384
listener.name.c.ssl.client.auth=required
listener.name.tools.ssl.principal.mapping.rules=RULE:^CN=(Admin|Guest),.*$/$1/L
sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
sasl.mechanism.controller.protocol=PLAIN
listener.name.c.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
  username="node" password="secret" user_node="secret" user_guest="secret";
super.users=User:node;User:admin`)
		file := tempFile(t, settings.String())
		code, _, errs := command("format", "-c", file, "-t", "secured", "-S", "SCRAM-SHA-256=[name=admin,password=secret]", "-S", "SCRAM-SHA-512=[name=admin,password=other]")
		require.Zero(t, code, errs)
		startProcess(t, "start", "-config", file, "-metrics", []string{metrics, "127.0.0.1:0"}[i])
		files = append(files, file)
	}
	dialer := func(settings, mechanism, user, password string) client.Dialer {
		c, err := config.LoadClient(tempFile(t, "security.protocol=SSL\n"+settings))
		require.NoError(t, err)
		c.Login = sasl.Login{Mechanism: mechanism, Username: user, Password: password}
		d, err := client.NewDialer(c)
		require.NoError(t, err)
		return d
	}
	deadline := time.Now().Add(3 * time.Minute)
	admin := stores(t, ca, "Admin")
	for _, allowed := range []quorumClient{
		{quorum, dialer(admin, sasl.Plain, "node", "secret"), deadline},
		{quorum[:1], dialer(admin, sasl.Scram256, "admin", "secret"), deadline},
		{quorum[1:], dialer(admin, sasl.Scram512, "admin", "other"), deadline},
		{second[:1], dialer(admin, "", "", ""), deadline}, // the follower must report the leader's second listener
		{second[1:], dialer(admin, "", "", ""), deadline},
	} {
		require.Eventually(t, func() bool { _, err := allowed.describe(); return err == nil }, time.Minute, 50*time.Millisecond, allowed.dialer.Login)
	}
	require.Eventually(t, func() bool { code, _, _ := command("health", "-config", files[0]); return code == 0 }, time.Minute, 50*time.Millisecond)

	scrape := func() string {
		r, err := http.Get("http://" + metrics + "/metrics")
		require.NoError(t, err)
		defer r.Body.Close()
		text, err := io.ReadAll(r.Body)
		require.NoError(t, err)
		return string(text)
	}
	// A leader has answered a Fetch, and a follower a Vote.
	require.Regexp(t, `quorate_request_duration_seconds_count{request="(Fetch|Vote)"} [1-9]`, scrape())

	_, trustOnly, _ := strings.Cut(admin, "password=storepass\n")
	for _, c := range []struct {
		addr   string
		dialer client.Dialer
		want   string
	}{
		{quorum[0], dialer(admin, sasl.Plain, "node", "wrong"), "rejects the name or password"},
		{quorum[0], dialer(admin, sasl.Plain, "admin", "secret"), "rejects the name or password"},
		{quorum[0], dialer(admin, sasl.Scram512, "admin", "secret"), "rejects the name or password"},
		{quorum[0], dialer(admin, sasl.Scram256, "node", "secret"), "rejects the name or password"},
		{quorum[0], dialer(trustOnly, sasl.Plain, "node", "secret"), "did not respond to ApiVersions"},
		{quorum[0], dialer(admin+"ssl.enabled.protocols=TLSv1.2", sasl.Plain, "node", "secret"), "protocol version not supported"},
		{second[0], dialer(trustOnly, "", "", ""), "did not respond to ApiVersions"},
		{second[0], dialer(stores(t, ca, "node"), "", "", ""), "did not respond to ApiVersions"}, // no rule matches
		{second[0], dialer(admin, sasl.Plain, "node", "secret"), "does not use SASL"},
	} {
		_, err := c.dialer.Dial(c.addr, deadline)
		require.ErrorContains(t, err, c.want)
	}

	// Every API is refused before login, and after login as a user who is not in super.users.
	anonymous := dialer(admin, "", "", "")
	conn, err := anonymous.Dial(quorum[0], deadline)
	require.NoError(t, err)
	require.NoError(t, conn.Close())
	require.Greater(t, len(conn.Peer.Offered), 35)
	guests := map[string]client.Dialer{quorum[0]: dialer(admin, sasl.Plain, "guest", "secret"), second[0]: dialer(stores(t, ca, "Guest"), "", "", "")}
	for api := range conn.Peer.Offered {
		if api == wire.ApiVersions || api == sasl.Handshake {
			continue
		}
		_, err := askOnce(t, anonymous, quorum[0], api)
		require.Error(t, err, kmsg.NameForKey(int16(api)))
		for addr, guest := range guests {
			if r, err := askOnce(t, guest, addr, api); err == nil && wire.FirstError(r) != kerr.ClusterAuthorizationFailed.Code {
				// An empty request may have no entry for the error. The response must then be empty too.
				empty := kmsg.ResponseForKey(int16(api))
				empty.SetVersion(r.GetVersion())
				require.Equal(t, empty.AppendTo(nil), r.AppendTo(nil), kmsg.NameForKey(int16(api)))
			}
		}
	}

	require.Contains(t, scrape(), `quorate_request_errors_total{error="CLUSTER_AUTHORIZATION_FAILED",request="DescribeQuorum"} 2`+"\n")
	require.Regexp(t, `quorate_refused_total{reason="authentication"} [1-9]\d`, scrape())
}

// askOnce sends an empty request on a new connection.
func askOnce(t *testing.T, d client.Dialer, addr string, api wire.API) (kmsg.Response, error) {
	conn, err := d.Dial(addr, time.Now().Add(time.Minute))
	require.NoError(t, err)
	defer conn.Close()
	r, err := conn.Ask(kmsg.RequestForKey(int16(api)))
	var timeout net.Error
	require.False(t, errors.As(err, &timeout) && timeout.Timeout(), "the connection stays open")
	return r, err
}
