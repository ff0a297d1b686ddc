//go:build unix

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/internal/shared/tlstest"
)

// A node that cannot reach a majority reports its own diagnosis.
func TestDoctorAsksNodes(t *testing.T) {
	addr := loopback.Addr(t)
	code, text, _ := quorate("doctor", "-bootstrap-controller", addr)
	assert.Equal(t, 3, code)
	assert.Contains(t, text, addr+": no answer")
	for want, voters := range map[string][]node.Voter{
		"are healthy: node 1 leads the quorum. This covers only this moment": {{ID: 1, Addr: addr}},
		"cannot reach a majority of the voters":                              {{ID: 1, Addr: addr}, {ID: 2, Addr: loopback.Addr(t)}, {ID: 3, Addr: loopback.Addr(t)}},
	} {
		n, err := node.Start(node.Config{ID: 1, Dir: t.TempDir(), Listen: addr, Voters: voters, ClusterID: "c", Core: core.Config{ElectionTimeout: 50, FetchTimeout: 100}})
		require.NoError(t, err)
		_, text, _ = quorate("doctor", "-bootstrap-controller", addr, "-timeout", "1m")
		assert.Contains(t, text, want)
		require.NoError(t, n.Close())
	}
}

func TestDoctorLogsIn(t *testing.T) {
	addr, ca := loopback.Addr(t), tlstest.NewAuthority(t, "ca")
	key, chain := ca.Issue("node", "127.0.0.1")
	keys, err := node.NewTLS(node.TLSConfig{Key: key, Chain: chain})
	require.NoError(t, err)
	n, err := node.Start(node.Config{
		ID: 1, Dir: t.TempDir(), Listen: addr, Voters: []node.Voter{{ID: 1, Addr: addr}}, ClusterID: "c",
		TLS: keys, SASL: &sasl.Server{Mechanisms: []string{sasl.Plain}, Passwords: map[string]string{"admin": "secret"}},
	})
	require.NoError(t, err)
	defer n.Close()
	files := map[string]string{}
	for password, want := range map[string]string{"secret": "are healthy", "wrong": "a login that the controllers accept"} {
		file := filepath.Join(t.TempDir(), "client.properties")
		require.NoError(t, os.WriteFile(file, fmt.Appendf(nil, "security.protocol=SASL_SSL\nssl.truststore.certificates=%s\nsasl.mechanism=PLAIN\n"+
			"sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=admin password=%s;", strings.ReplaceAll(ca.PEM, "\n", " "), password), 0o600))
		require.Eventually(t, func() bool {
			_, text, _ := quorate("doctor", "-bootstrap-controller", addr, "-command-config", file)
			return strings.Contains(text, want)
		}, time.Minute, 10*time.Millisecond, want)
		files[password] = file
	}
	_, text, _ := quorate("doctor", "-bootstrap-controller", addr, "-command-config", files["wrong"], "-controller-config", files["secret"])
	assert.Contains(t, text, "are healthy")
}
