package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
)

func (c *containers) awaitLog(id int, pattern string) {
	c.Helper()
	line := regexp.MustCompile(pattern)
	require.Eventually(c, func() bool { return line.MatchString(c.nodes[id].Err.String()) }, time.Minute, 20*time.Millisecond, pattern)
}

// admitted opens 40 connections to a node, and returns how many of them it then still serves.
func admitted(addr string) (n int) {
	var all []*client.Conn
	for range 40 {
		if conn, err := (client.Dialer{}).Dial(addr, time.Now().Add(time.Minute)); err == nil {
			defer conn.Close()
			all = append(all, conn)
		}
	}
	for _, conn := range all {
		if _, err := conn.Ask(wire.DescribeQuorumRequest()); err == nil {
			n++
		}
	}
	return n
}

func TestDynamicMaxConnections(t *testing.T) {
	c := newContainers(t, 1, false)
	c.start(1)
	await := func(limit int) {
		t.Helper()
		const onTrial = 18 // these get five seconds to prove that they are voters
		require.Eventually(t, func() bool {
			n := admitted(c.addrs[0]) - onTrial
			return n == limit || n == limit-1 // the node's own registration may hold a connection
		}, time.Minute, 20*time.Millisecond)
	}
	require.Empty(t, c.alter("", "max.connections", "6"))
	await(6)
	require.Empty(t, c.alter("1", "max.connections", "3"))
	await(3)
	c.stop(1)
	c.start(1)
	await(3)
	require.Empty(t, c.alter("1", "max.connections", ""))
	await(6)

	require.Empty(t, c.alter("1", "num.io.threads", "9"))
	c.awaitLog(1, `WARN .*have no effect on this controller.*keys=\[num.io.threads\]`)
	require.Empty(t, c.alter("", "max.connections.per.ip", "50"))
	c.awaitLog(1, `WARN .*have no effect on this controller.*keys=\[max.connections.per.ip\]`)
	require.Empty(t, c.alter("", "num.replica.fetchers", "2"))
	c.awaitLog(1, `INFO .*apply only to its brokers.*keys=\[num.replica.fetchers\]`)
}

// TestPreflightHidesSecrets puts a marker into each sensitive setting, of a file and of the metadata log.
func TestPreflightHidesSecrets(t *testing.T) {
	const marker = "Zq7x"
	table, err := os.ReadFile("../../impl/configdef/kafka.txt")
	require.NoError(t, err)
	keys := []string{"plugin.login", "listener.name.c.ssl.key.password", "listener.name.c.plain.sasl.jaas.config"}
	for _, m := range regexp.MustCompile(`\t(\S+)\tPASSWORD`).FindAllStringSubmatch(string(table), -1) {
		keys = append(keys, m[1])
	}
	c := newContainers(t, 1, false)
	c.start(1)
	for _, key := range keys {
		require.NotContains(t, c.alter("1", key, marker), marker)
	}
	c.stop(1)
	require.NotContains(t, c.nodes[1].Output(), marker)

	file := kraftdconfig.Controller(1, c.addrs[0], c.volume(1)).Listener("C", c.addrs[0]).
		With("sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.controller.protocol=PLAIN").String()
	values := []string{marker, `Module required password="` + marker, marker + " " + marker + "=" + marker + ";", `\u` + marker, "a\n" + marker + "/+"}
	for _, protocol := range []string{"PLAINTEXT", "SASL_SSL"} {
		for _, value := range values {
			settings := file + "listener.security.protocol.map=C:" + protocol + "\n" + strings.Join(keys, "="+value+"\n") + "=" + value
			for _, format := range []string{"-json=false", "-json"} {
				_, out, errs := command("preflight", format, "-config", tempFile(t, settings))
				require.NotEmpty(t, out+errs)
				require.NotContains(t, out+errs, marker, value)
			}
		}
	}
}
