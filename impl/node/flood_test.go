package node

import (
	"encoding/binary"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/impl/wire"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func limitedNode(t *testing.T, change func(*server.Limits)) *Node {
	return newCluster(t, 1, false, func(cfg *Config) {
		cfg.limits = server.DefaultLimits
		change(&cfg.limits)
	}).nodes[0]
}

func awaitConnections(t *testing.T, n *Node, want int) {
	t.Helper()
	require.Eventually(t, func() bool { return n.Network().Connections == want }, time.Minute, time.Millisecond)
}

// Connections that have sent no request have their own limit, and do not displace those that have.
func TestFreshConnections(t *testing.T) {
	const established, fresh = 300, 16
	n := limitedNode(t, func(l *server.Limits) { l.Fresh, l.Trial = fresh, time.Hour })
	var clients []*testClient
	for range established {
		clients = append(clients, dialTestClient(t, n))
		ask[*kmsg.ApiVersionsResponse](clients[len(clients)-1], apiVersions())
	}
	for range 3 * fresh {
		dialTestClient(t, n)
	}
	require.Eventually(t, func() bool { return n.Network().Refused[RefusedConnection] == 2*fresh }, time.Minute, time.Millisecond)
	awaitConnections(t, n, established+fresh)
	for _, a := range append(clients, dialTestClient(t, n)) {
		ask[*kmsg.ApiVersionsResponse](a, apiVersions())
	}

	n = limitedNode(t, func(l *server.Limits) { l.Fresh, l.Trial = fresh, 10*time.Millisecond })
	for range fresh {
		dialTestClient(t, n)
	}
	require.Eventually(t, func() bool { return n.Network().Refused[RefusedConnection] == fresh-fresh/8 }, time.Minute, time.Millisecond)
	awaitConnections(t, n, fresh/8)
}

// Unfinished requests hold a bounded amount of memory, and lose it to other requests.
func TestRequestBudget(t *testing.T) {
	const admitted, flood = 2, 10
	n := limitedNode(t, func(l *server.Limits) {
		l.Requests, l.Contended, l.Frame = admitted*wire.MaxRequest, 100*time.Millisecond, time.Hour
	})
	for range flood {
		conn, err := net.Dial("tcp", n.Addr().String())
		require.NoError(t, err)
		defer conn.Close()
		_, err = conn.Write(append(binary.BigEndian.AppendUint32(nil, wire.MaxRequest), 0, 18, 0, 3))
		require.NoError(t, err)
	}
	require.Eventually(t, func() bool { return n.Network().Refused[RefusedSlowSender] >= flood-admitted }, time.Minute, time.Millisecond)
	require.Eventually(t, func() bool { return n.Network().Connections <= admitted }, time.Minute, time.Millisecond)

	a, large := dialTestClient(t, n), apiVersions()
	large.ClientSoftwareName = strings.Repeat("x", 30_000)
	for range 100 { // more than the budget in all
		ask[*kmsg.ApiVersionsResponse](a, large)
	}
}
