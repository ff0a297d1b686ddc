package node

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/log"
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

// Observers that fetch the same records share them, so that together they may have more unread than the limit. A
// response that would use much of the limit is made smaller.
func TestManyObservers(t *testing.T) {
	const observers, batches, size = 12, 3, 4 << 20
	n := limitedNode(t, func(l *server.Limits) { l.Unsent = 2 * size })
	var first int64
	for i := range batches {
		require.Eventually(t, func() bool {
			offset, err := propose(t.Context(), n, bytes.Repeat([]byte{byte(i)}, size-1000))
			first = cmp.Or(first, offset)
			return err == nil
		}, time.Minute, time.Millisecond)
	}
	fetch := fetchRequest(int32(n.State().Epoch))
	fetch.MaxBytes = wire.MaxRecords
	from := &fetch.Topics[0].Partitions[0]
	from.LastFetchedEpoch = from.CurrentLeaderEpoch
	var all []*testClient
	for range observers {
		all = append(all, dialTestClient(t, n))
	}
	for from.FetchOffset = first; from.FetchOffset < first+batches; from.FetchOffset++ {
		var want log.Span
		require.NoError(t, n.storage.Log().Read(&want, from.FetchOffset, 0, first+batches))
		for _, a := range all {
			_, err := a.conn.Write(a.form.AppendRequest(nil, fetch, 1))
			require.NoError(t, err)
		}
		for _, a := range all { // wait for all responses before reading any
			_, err := a.r.Peek(1)
			require.NoError(t, err)
		}
		for _, a := range all {
			frame, err := wire.ReadFrame(a.r, wire.MaxResponse, nil)
			require.NoError(t, err)
			resp := fetch.ResponseKind().(*kmsg.FetchResponse)
			require.NoError(t, resp.ReadFrom(frame[5:]))
			require.True(t, bytes.Equal(want.Bytes, resp.Topics[0].Partitions[0].RecordBatches))
			require.EqualValues(t, n.State().Leader, resp.Topics[0].Partitions[0].CurrentLeader.LeaderID)
		}
		require.Eventually(t, func() bool { return n.Network().Unsent == 0 }, time.Minute, time.Millisecond)
	}
	require.Zero(t, n.Network().Refused[RefusedMemory])
}
