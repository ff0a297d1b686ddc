package node

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/internal/shared/tlstest"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type authority struct{ *tlstest.Authority }

func newAuthority(t testing.TB, name string) authority {
	return authority{tlstest.NewAuthority(t, name)}
}

func (a authority) tls(name, host string, auth ClientAuth) *TLS {
	key, chain := a.Issue(name, host)
	t, err := NewTLS(TLSConfig{Key: key, Chain: chain, Authorities: a.PEM, ClientAuth: auth})
	if err != nil {
		panic(err)
	}
	return t
}

func principal(name string) string { return "User:CN=" + name + ",O=Quorate" }

// logs collects what is logged in a test.
type logs struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *logs) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(b)
}

func (l *logs) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// captureLogs replaces the default logger, so its test cannot be parallel.
func captureLogs(t testing.TB) *logs {
	l, before := new(logs), slog.Default()
	slog.SetDefault(slog.New(slog.NewTextHandler(l, nil)))
	t.Cleanup(func() { slog.SetDefault(before) })
	return l
}

func tlsCluster(t testing.TB, a authority, size int, auth ClientAuth) *cluster {
	return newSteadyCluster(t, size, false, func(cfg *Config) {
		cfg.TLS = a.tls("node", "127.0.0.1", auth)
		// The election timeout must exceed a handshake, even on a busy machine.
		cfg.Core.ElectionTimeout = 500
		if auth != ClientAuthNone {
			cfg.SuperUsers = []string{principal("node"), principal("admin")}
		}
	})
}

func dialTLS(t testing.TB, n *Node, secure *TLS) (*testClient, error) {
	conn, err := tls.Dial("tcp", n.Addr().String(), secure.Client("127.0.0.1"))
	if err != nil {
		return nil, err
	}
	return newTestClient(t, conn), nil
}

func apiVersions() *kmsg.ApiVersionsRequest {
	r := kmsg.NewPtrApiVersionsRequest()
	r.Version, r.ClientSoftwareName, r.ClientSoftwareVersion = 4, "test", "1.0"
	return r
}

// Three nodes authenticate each other by certificate. A client without a certificate is rejected, an unauthorized
// client may send only ApiVersions, and an administrator may send anything.
func TestMutualTLS(t *testing.T) {
	captured := captureLogs(t)
	a := newAuthority(t, "ca")
	c := tlsCluster(t, a, 3, ClientAuthRequired)
	c.append("a")
	n := c.nodes[c.leader()]

	foreignNode, err := dialTLS(t, n, a.tls("stranger", "127.0.0.1", ClientAuthNone))
	require.NoError(t, err)
	require.NotEmpty(t, ask[*kmsg.ApiVersionsResponse](foreignNode, apiVersions()).ApiKeys)
	vote := voteRequest()
	vote.Topics = nil // the principal is checked first
	require.EqualValues(t, 31, ask[*kmsg.VoteResponse](foreignNode, vote).ErrorCode)
	require.EqualValues(t, 31, ask[*kmsg.BeginQuorumEpochResponse](foreignNode, beginRequest()).ErrorCode)
	require.EqualValues(t, 31, ask[*kmsg.EndQuorumEpochResponse](foreignNode, endRequest()).ErrorCode)
	require.EqualValues(t, 31, ask[*kmsg.FetchResponse](foreignNode, fetchRequest(1)).ErrorCode)
	require.EqualValues(t, 31, ask[*kmsg.FetchSnapshotResponse](foreignNode, snapshotRequest(1, 1, 1)).ErrorCode)
	require.EqualValues(t, 31, ask[*kmsg.DescribeQuorumResponse](foreignNode, kmsg.NewPtrDescribeQuorumRequest()).ErrorCode)
	require.EqualValues(t, 31, ask[*kmsg.DescribeClusterResponse](foreignNode, kmsg.NewPtrDescribeClusterRequest()).ErrorCode)
	require.Contains(t, captured.String(), principal("stranger"))
	require.EqualValues(t, 7, n.Network().Refused[RefusedPrincipal])

	admin, err := dialTLS(t, n, a.tls("admin", "127.0.0.1", ClientAuthNone))
	require.NoError(t, err)
	describe := kmsg.NewPtrDescribeQuorumRequest()
	describe.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: metadataTopic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	require.Len(t, ask[*kmsg.DescribeQuorumResponse](admin, describe).Topics[0].Partitions[0].CurrentVoters, 3)

	none, err := NewTLS(TLSConfig{Authorities: a.PEM})
	require.NoError(t, err)
	other := newAuthority(t, "other")
	key, chain := other.Issue("node", "127.0.0.1")
	forged, err := NewTLS(TLSConfig{Key: key, Chain: chain, Authorities: a.PEM})
	require.NoError(t, err)
	before := n.Network().Refused[RefusedHandshake] // on a busy machine, another node's handshake may have timed out
	for _, secure := range []*TLS{none, forged} {
		// In TLS 1.3, a client sees the rejection only when it reads.
		conn, err := dialTLS(t, n, secure)
		if err == nil {
			_, err = conn.try(apiVersions())
		}
		require.Error(t, err)
	}
	_, err = dialTLS(t, n, other.tls("admin", "127.0.0.1", ClientAuthNone))
	require.ErrorContains(t, err, "unknown authority", "nor is a node believed that others vouch for")
	require.Eventually(t, func() bool { return n.Network().Refused[RefusedHandshake] >= before+3 }, time.Minute, time.Millisecond)
	c.append("b")
}

// Without client certificates, all clients are anonymous and may send any request.
func TestTLSWithoutClientCertificates(t *testing.T) {
	t.Parallel()
	a := newAuthority(t, "ca")
	c := tlsCluster(t, a, 2, ClientAuthNone)
	c.append("a")
	none, err := NewTLS(TLSConfig{Authorities: a.PEM})
	require.NoError(t, err)
	conn, err := dialTLS(t, c.nodes[0], none)
	require.NoError(t, err)
	require.Zero(t, ask[*kmsg.DescribeQuorumResponse](conn, kmsg.NewPtrDescribeQuorumRequest()).ErrorCode)
}

// If certificates are requested but optional, a client without one is anonymous.
func TestTLSRequested(t *testing.T) {
	a := newAuthority(t, "ca")
	c := tlsCluster(t, a, 1, ClientAuthRequested)
	none, err := NewTLS(TLSConfig{Authorities: a.PEM})
	require.NoError(t, err)
	for secure, want := range map[*TLS]int16{none: 31, a.tls("admin", "x", ClientAuthNone): 0} {
		conn, err := dialTLS(t, c.nodes[0], secure)
		require.NoError(t, err)
		require.Equal(t, want, ask[*kmsg.DescribeQuorumResponse](conn, kmsg.NewPtrDescribeQuorumRequest()).ErrorCode)
	}
}

// A plaintext client on a TLS listener, or a TLS client on a plaintext listener, is disconnected, and the reason is
// logged.
func TestPlainTextAndTLS(t *testing.T) {
	captured := captureLogs(t)
	a := newAuthority(t, "ca")
	secure := tlsCluster(t, a, 1, ClientAuthNone).nodes[0]
	_, err := dialTestClient(t, secure).try(apiVersions())
	require.Error(t, err)
	var timeout net.Error
	require.False(t, errors.As(err, &timeout) && timeout.Timeout(), "it is closed: %v", err)
	require.Eventually(t, func() bool { return strings.Contains(captured.String(), "the listener requires TLS") }, time.Minute, time.Millisecond)

	plain := newCluster(t, 1, false, nil).nodes[0]
	none, err := NewTLS(TLSConfig{Authorities: a.PEM})
	require.NoError(t, err)
	_, err = dialTLS(t, plain, none)
	require.Error(t, err)
	require.Contains(t, captured.String(), "not in Kafka's protocol")
	require.EqualValues(t, 1, plain.Network().Refused[RefusedFrame])

	// A peer with a different security protocol counts as unreachable.
	c := newCluster(t, 2, false, func(cfg *Config) {
		if cfg.ID == 2 {
			cfg.TLS = a.tls("node", "127.0.0.1", ClientAuthNone)
		}
	})
	require.Eventually(t, func() bool { return strings.Contains(captured.String(), `msg="cannot connect" node=2 peer=1`) }, time.Minute, time.Millisecond)
	for _, n := range c.nodes {
		require.NotEqual(t, core.Leader, n.State().Role)
	}
}

// A stalled handshake times out.
func TestStalledHandshake(t *testing.T) {
	a := newAuthority(t, "ca")
	c := newCluster(t, 1, false, func(cfg *Config) {
		cfg.TLS = a.tls("node", "127.0.0.1", ClientAuthNone)
		cfg.limits = server.DefaultLimits
		cfg.limits.Handshake = 20 * time.Millisecond
	})
	conn, err := net.Dial("tcp", c.nodes[0].Addr().String())
	require.NoError(t, err)
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(10 * time.Second))
	_, err = io.ReadAll(conn)
	require.NoError(t, err)
	require.Eventually(t, func() bool { return c.nodes[0].Network().Refused[RefusedHandshake] >= 1 }, time.Minute, time.Millisecond)
}

// Replaced key files apply from the next handshake, in both directions, and existing connections stay open. Invalid
// files are ignored.
func TestTLSReload(t *testing.T) {
	captured := captureLogs(t)
	first, second := newAuthority(t, "first"), newAuthority(t, "second")
	dir := t.TempDir()
	stores := TLSConfig{Keystore: filepath.Join(dir, "keystore.pem"), Truststore: filepath.Join(dir, "truststore.pem"), ClientAuth: ClientAuthRequired}
	write := func(file, content string) {
		require.NoError(t, os.WriteFile(file+".new", []byte(content), 0o600))
		require.NoError(t, os.Rename(file+".new", file))
	}
	key, chain := first.Issue("node", "127.0.0.1")
	write(stores.Keystore, key+chain)
	write(stores.Truststore, first.PEM)
	secure, err := NewTLS(stores)
	require.NoError(t, err)
	c := newCluster(t, 1, false, func(cfg *Config) { cfg.TLS = secure })
	n := c.nodes[0]
	old, err := dialTLS(t, n, first.tls("admin", "x", ClientAuthNone))
	require.NoError(t, err)
	ask[*kmsg.ApiVersionsResponse](old, apiVersions())

	// Simulate a partial update: the keystore is incomplete.
	write(stores.Keystore, key)
	again, err := dialTLS(t, n, first.tls("admin", "x", ClientAuthNone))
	require.NoError(t, err)
	ask[*kmsg.ApiVersionsResponse](again, apiVersions())
	require.Contains(t, captured.String(), "keeping the old ones")
	require.ErrorContains(t, secure.Reload(), "no certificate in PEM form")

	key, chain = second.Issue("node", "127.0.0.1")
	write(stores.Keystore, key+chain)
	write(stores.Truststore, second.PEM)
	_, err = dialTLS(t, n, first.tls("admin", "x", ClientAuthNone))
	require.ErrorContains(t, err, "unknown authority", "the node shows its new certificate")
	conn, err := dialTLS(t, n, second.tls("admin", "x", ClientAuthNone))
	require.NoError(t, err)
	ask[*kmsg.ApiVersionsResponse](conn, apiVersions())
	forged, err := NewTLS(TLSConfig{Key: key, Chain: chain, Authorities: second.PEM})
	require.NoError(t, err)
	_, err = dialTLS(t, n, forged)
	require.NoError(t, err)
	ask[*kmsg.ApiVersionsResponse](old, apiVersions())

	// Outgoing connections use the reloaded files too.
	trusted := x509.NewCertPool()
	require.True(t, trusted.AppendCertsFromPEM([]byte(second.PEM)))
	require.True(t, secure.Client("h").RootCAs.Equal(trusted))
	shown, err := secure.Client("h").GetClientCertificate(nil)
	require.NoError(t, err)
	leaf, _ := pem.Decode([]byte(chain))
	require.Equal(t, leaf.Bytes, shown.Leaf.Raw)
	require.NoError(t, secure.Reload())
}

// A peer's certificate must match its host, unless host verification is disabled.
func TestTLSHost(t *testing.T) {
	a := newAuthority(t, "ca")
	c := newCluster(t, 1, false, func(cfg *Config) { cfg.TLS = a.tls("node", "elsewhere.example", ClientAuthNone) })
	for anyHost, authorities := range map[bool]string{true: a.PEM, false: a.PEM} {
		secure, err := NewTLS(TLSConfig{Authorities: authorities, AnyHost: anyHost})
		require.NoError(t, err)
		_, err = dialTLS(t, c.nodes[0], secure)
		require.Equal(t, anyHost, err == nil, "%v", err)
	}
	secure, err := NewTLS(TLSConfig{Authorities: newAuthority(t, "other").PEM, AnyHost: true})
	require.NoError(t, err)
	_, err = dialTLS(t, c.nodes[0], secure)
	require.ErrorContains(t, err, "unknown authority", "any host, but not any authority")
}
