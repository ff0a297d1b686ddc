package main

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/tlstest"
)

// alter sets a broker configuration, or deletes it if the value is empty. It returns the leader's error message.
func (c *containers) alter(resource, key, value string) (message string) {
	c.Helper()
	op := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: &value}
	if value == "" {
		op.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	q := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: resource, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{op},
	}}}
	require.Eventually(c, func() bool {
		for _, addr := range c.addrs {
			conn, err := client.Dialer{}.Dial(addr, time.Now().Add(time.Minute))
			if err != nil {
				continue
			}
			resp, err := conn.Ask(q)
			if conn.Close(); err != nil {
				continue
			}
			switch r := resp.(*kmsg.IncrementalAlterConfigsResponse).Resources[0]; r.ErrorCode {
			case 0:
				return true
			case 40: // INVALID_CONFIG
				message = *r.ErrorMessage
				return true
			}
		}
		return false
	}, time.Minute, 20*time.Millisecond)
	return message
}

// withTLS gives each node a second listener, which trusts clients of both authorities. It returns the addresses, and
// a function for the variables of a node.
func (c *containers) withTLS(ca, old *tlstest.Authority) (addrs []string, environ func(id int) []string) {
	key, chain := ca.Issue("node", "127.0.0.1")
	c.shared = append(c.shared, "KAFKA_CONTROLLER_LISTENER_NAMES=C,T", "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=C:PLAINTEXT,T:SSL", "KAFKA_SSL_CLIENT_AUTH=required",
		"KAFKA_SSL_KEYSTORE_LOCATION="+tempFile(c.T, key+chain), "KAFKA_SSL_TRUSTSTORE_LOCATION="+tempFile(c.T, ca.PEM+old.PEM))
	for range c.addrs {
		addrs = append(addrs, loopback.Addr(c.T))
	}
	return addrs, func(id int) []string {
		return []string{fmt.Sprintf("KAFKA_LISTENERS=C://%s,T://%s", c.addrs[id-1], addrs[id-1])}
	}
}

// served returns the certificate of the node if it serves a client of the authority, or "".
func served(t *testing.T, addr string, trusted, issuer *tlstest.Authority) string {
	key, chain := issuer.Issue("client", "client")
	keys, err := ssl.New(ssl.Config{Key: key, Chain: chain, Authorities: trusted.PEM})
	require.NoError(t, err)
	conn, err := client.Dialer{TLS: keys}.Dial(addr, time.Now().Add(time.Minute))
	if err != nil {
		return ""
	}
	defer conn.Close()
	return conn.Conn.(*tls.Conn).ConnectionState().PeerCertificates[0].SerialNumber.String()
}

func TestDynamicStores(t *testing.T) {
	c := newContainers(t, 2, false)
	ca, old := tlstest.NewAuthority(t, "ca"), tlstest.NewAuthority(t, "old")
	addrs, environ := c.withTLS(ca, old)
	await := func(id int, issuer *tlstest.Authority, is bool) {
		t.Helper()
		require.Eventually(t, func() bool { return (served(t, addrs[id-1], ca, issuer) != "") == is }, time.Minute, 20*time.Millisecond)
	}
	for id := 1; id <= 2; id++ {
		c.nodes[id] = c.run(id, "start", environ(id)...)
	}
	const truststore = "listener.name.t.ssl.truststore.location"
	onlyNew := tempFile(t, ca.PEM)
	for id := 1; id <= 2; id++ { // the leader and the follower
		await(id, old, true)
		require.Empty(t, c.alter(fmt.Sprint(id), truststore, onlyNew))
		await(id, old, false)
		await(id, ca, true)
	}
	first := served(t, addrs[0], ca, ca)
	key, chain := ca.Issue("node", "127.0.0.1")
	require.Empty(t, c.alter("1", "listener.name.t.ssl.keystore.location", tempFile(t, key+chain)))
	require.Eventually(t, func() bool { return served(t, addrs[0], ca, ca) != first }, time.Minute, 20*time.Millisecond)

	// Without a leader, a restarted node does not read its log.
	c.stop(1, 2)
	c.nodes[1] = c.run(1, "start", environ(1)...)
	await(1, ca, true)
	require.Empty(t, served(t, addrs[0], ca, old))

	p := c.run(2, "preflight", environ(2)...)
	require.NoError(t, p.Wait(), p.Out.String())
	require.Contains(t, p.Out.String(), "the dynamic configurations "+truststore)
	require.NoError(t, os.Remove(onlyNew))
	p = c.run(2, "preflight", environ(2)...)
	require.Error(t, p.Wait())
	require.Contains(t, p.Out.String(), "a dynamic configuration cannot be applied: listener T")

	c.nodes[2] = c.run(2, "start", environ(2)...)
	require.Empty(t, c.alter("1", truststore, ""))
	await(1, old, true)
}

func TestDynamicRules(t *testing.T) {
	c := newContainers(t, 1, false)
	ca := tlstest.NewAuthority(t, "ca")
	addrs, environ := c.withTLS(ca, ca)
	c.nodes[1] = c.run(1, "start", environ(1)...)
	store := func(name, host string) string { key, chain := ca.Issue(name, host); return tempFile(t, key+chain) }
	for _, r := range []struct{ resource, key, value, refusal string }{
		{"1", "listener.name.t.ssl.keystore.location", store("other", "127.0.0.1"), "ssl.allow.dn.changes"},
		{"1", "listener.name.t.ssl.keystore.location", store("node", "other"), "lacks the name 127.0.0.1"},
		{"1", "listener.name.t.ssl.truststore.location", c.dir, "not a regular file"},
		{"1", "listener.name.t.ssl.truststore.location", c.dir + "/missing", "no such file"},
		{"1", "listener.name.t.ssl.truststore.location", "${env:HOME}", "see the controller's log"},
		{"1", "listener.name.t.ssl.truststore.certificates", strings.ReplaceAll(ca.PEM, "\n", " "), "set only one"},
		{"1", "listener.name.t.ssl.cipher.suites", "TLS_AES_256_GCM_SHA384", "has no effect"},
		{"1", "ssl.client.auth", "required", "has no effect"},
		{"1", "super.users", "User:admin", "has no effect"},
		{"", "listener.name.t.ssl.truststore.location", c.dir, "has no effect"},
		{"", "listener.name.brokers.ssl.truststore.location", c.dir, ""},
		{"1", "listener.name.c.ssl.truststore.location", c.dir, ""},
		{"1", "max.connections.per.ip.overrides", "127.0.0.1", "want host:count"},
	} {
		message := c.alter(r.resource, r.key, r.value)
		require.Equal(t, r.refusal == "", message == "", "%v: %s", r, message)
		require.Contains(t, message, r.refusal)
	}
	await := func(is bool) {
		t.Helper()
		require.Eventually(t, func() bool { return (served(t, addrs[0], ca, ca) != "") == is }, time.Minute, 20*time.Millisecond)
	}
	await(true)
	require.Empty(t, c.alter("1", "listener.name.t.max.connections", "0"))
	await(false)
	require.Empty(t, c.alter("1", "listener.name.t.max.connections", ""))
	await(true)

	host, _, _ := net.SplitHostPort(addrs[0])
	require.Empty(t, c.alter("", "max.connections.per.ip.overrides", host+":0"))
	await(false)
	// The operator has locked everyone out, and waives the ban.
	c.stop(1)
	c.nodes[1] = c.run(1, "start", append(environ(1), "KAFKA_QUORATE_UNENFORCED_KEYS=max.connections.per.ip.overrides")...)
	await(true)
}
