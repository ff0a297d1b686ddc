package node

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/impl/wire"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ended waits until the other end has closed a connection.
func ended(t testing.TB, conn net.Conn) {
	t.Helper()
	conn.SetDeadline(time.Now().Add(10 * time.Second))
	_, err := io.Copy(io.Discard, conn)
	require.False(t, isTimeout(err), "still open")
}

func isTimeout(err error) bool {
	timeout, ok := err.(net.Error)
	return ok && timeout.Timeout()
}

func open(t testing.TB, conn net.Conn) {
	t.Helper()
	conn.SetReadDeadline(time.Now().Add(30 * time.Millisecond))
	_, err := conn.Read(make([]byte, 1))
	require.True(t, isTimeout(err), "%v", err)
}

// A voter can connect even at the connection limit. Its connection starts in a trial slot and stays, while the
// oldest other trial connection is evicted.
func TestConnectionSlotsForVoters(t *testing.T) {
	n, _ := follower(t, 1) // this connection claims to come from voter 2
	const kept = server.TrialSlots + 2*3

	var clients []*testClient
	for range 1 + kept {
		a := dialTestClient(t, n)
		ask[*kmsg.ApiVersionsResponse](a, apiVersions()) // ApiVersions does not identify the sender
		clients = append(clients, a)
	}
	require.Zero(t, n.Network().Refused[RefusedConnection])

	voter := dialTestClient(t, n)
	fetch := fetchRequest(5)
	require.EqualValues(t, 6, ask[*kmsg.FetchResponse](voter, fetch).Topics[0].Partitions[0].ErrorCode)
	ended(t, clients[1].conn)
	require.EqualValues(t, 1, n.Network().Refused[RefusedConnection])
	open(t, clients[0].conn) // not in a trial slot
	require.Equal(t, 2, n.Network().VoterConnections)
	require.Eventually(t, func() bool { return n.Network().Connections == 2+kept }, time.Minute, time.Millisecond)

	// A flood evicts other trial connections, but not the voter or the established clients.
	for range 2 * kept {
		dialTestClient(t, n)
	}
	require.Eventually(t, func() bool { return n.Network().Refused[RefusedConnection] >= uint64(2*kept) }, time.Minute, time.Millisecond)
	ask[*kmsg.FetchResponse](voter, fetch)
	ask[*kmsg.ApiVersionsResponse](clients[0], apiVersions())

	// A voter cannot exceed its slots. A client that claims this node's id or a non-voter's id gets no voter slot.
	voters := []*testClient{voter}
	for range server.PerVoter {
		a := dialTestClient(t, n)
		ask[*kmsg.FetchResponse](a, fetch)
		voters = append(voters, a)
	}
	ended(t, voters[0].conn)
	require.Equal(t, 1+server.PerVoter, n.Network().VoterConnections)
	for _, id := range []int32{1, 9, -1} {
		a := dialTestClient(t, n)
		other := fetchRequest(5)
		other.ReplicaState.ID = id
		ask[*kmsg.FetchResponse](a, other)
		require.Equal(t, 1+server.PerVoter, n.Network().VoterConnections)
	}
	for _, a := range voters {
		a.conn.Close()
	}
	require.Eventually(t, func() bool { return n.Network().VoterConnections == 1 }, time.Minute, time.Millisecond)
}

// A voter whose idle connections were lost replaces them, and that is no refusal.
func TestIdleConnectionsOfAVoterAreReplaced(t *testing.T) {
	n, _ := follower(t, 100)
	var connections []*testClient
	for range 1 + server.PerVoter {
		require.Eventually(t, func() bool { return n.Network().Requests == 0 }, time.Minute, time.Millisecond)
		a := dialTestClient(t, n)
		ask[*kmsg.FetchResponse](a, fetchRequest(5))
		connections = append(connections, a)
	}
	ended(t, connections[0].conn)
	require.Zero(t, n.Network().Refused[RefusedConnection])
}

// The server closes a connection that idles in a trial slot, never finishes its request, or does not read its
// response.
func TestTimeLimits(t *testing.T) {
	captured := captureLogs(t)
	c := newCluster(t, 1, false, func(cfg *Config) {
		cfg.MaxConnections = 2
		cfg.limits = server.DefaultLimits
		cfg.limits.Trial, cfg.limits.Frame, cfg.limits.Write = 50*time.Millisecond, 50*time.Millisecond, 50*time.Millisecond
	})
	n := c.nodes[0]
	c.append(strings.Repeat("x", 1<<20))
	ordinary := []*testClient{dialTestClient(t, n), dialTestClient(t, n)}
	ask[*kmsg.ApiVersionsResponse](ordinary[0], apiVersions())
	ask[*kmsg.ApiVersionsResponse](ordinary[1], apiVersions())
	ended(t, dialTestClient(t, n).conn)
	require.EqualValues(t, 1, n.Network().Refused[RefusedConnection])

	ordinary[0].conn.Write([]byte{0, 0, 0, 20, 0, 1}) // send only the start of a request
	ended(t, ordinary[0].conn)
	require.EqualValues(t, 1, n.Network().Refused[RefusedSlowSender])

	// A client sends many requests and reads no response. The server builds only one response at a time.
	slow := ordinary[1]
	slow.conn.(*net.TCPConn).SetReadBuffer(4 << 10)
	fetch := fetchRequest(int32(n.State().Epoch))
	fetch.MaxBytes = 1 << 30
	from := &fetch.Topics[0].Partitions[0] // the large record, so that a few responses fill the socket's buffers
	from.FetchOffset, from.LastFetchedEpoch = int64(n.State().LogEnd)-1, from.CurrentLeaderEpoch
	require.Eventually(t, func() bool {
		slow.conn.SetWriteDeadline(time.Now().Add(time.Millisecond))
		slow.next++
		slow.conn.Write(slow.form.AppendRequest(nil, fetch, slow.next))
		return n.Network().Refused[RefusedSlowReader] == 1
	}, time.Minute, time.Millisecond)
	require.Eventually(t, func() bool { s := n.Network(); return s.Unsent == 0 && s.Requests == 0 && s.Connections == 0 }, time.Minute, time.Millisecond)
	for _, why := range []string{"too many connections", "did not arrive completely", "the response was not read in time"} {
		require.Contains(t, captured.String(), why)
	}
}

// The total size of unread responses is limited.
func TestUnsentLimit(t *testing.T) {
	c := newCluster(t, 1, false, func(cfg *Config) {
		cfg.limits = server.DefaultLimits
		cfg.limits.Unsent = 3 << 20
	})
	n := c.nodes[0]
	c.append(strings.Repeat("x", 1<<20))
	c.append(strings.Repeat("x", 4<<20)) // a batch cannot be split
	a := dialTestClient(t, n)
	fetch := fetchRequest(int32(n.State().Epoch))
	from := &fetch.Topics[0].Partitions[0]
	from.FetchOffset, from.LastFetchedEpoch = int64(n.State().LogEnd)-1, from.CurrentLeaderEpoch
	_, err := a.try(fetch)
	require.Error(t, err)
	require.EqualValues(t, 1, n.Network().Refused[RefusedMemory])
	require.Eventually(t, func() bool { return n.Network().Unsent == 0 }, time.Minute, time.Millisecond)
	from.FetchOffset--
	require.NotEmpty(t, ask[*kmsg.FetchResponse](dialTestClient(t, n), fetch).Topics[0].Partitions[0].RecordBatches)
	require.Eventually(t, func() bool { return n.Network().Unsent == 0 }, time.Minute, time.Millisecond)
}

// large is a service with large responses.
type large struct{}

func (large) APIs() map[wire.API]wire.Versions {
	return map[wire.API]wire.Versions{32: {Min: 1, Max: 4, OK: true}}
}

func (large) Handle(context.Context, kmsg.Request) kmsg.Response {
	r := kmsg.NewPtrDescribeConfigsResponse()
	r.Resources = slices.Repeat([]kmsg.DescribeConfigsResponseResource{{ErrorMessage: new(strings.Repeat("x", 1<<10))}}, dial.DirectBytes>>10)
	return r
}

// The limit on unread bytes also covers a service's responses, which bypass the core.
func TestUnsentLimitOfServices(t *testing.T) {
	c := newCluster(t, 1, false, func(cfg *Config) {
		cfg.Service, cfg.limits = large{}, server.DefaultLimits
		cfg.limits.Unsent = 10 << 10
	})
	n := c.nodes[0]
	q := kmsg.NewPtrDescribeConfigsRequest()
	q.Version = 4
	_, err := dialTestClient(t, n).try(q)
	require.Error(t, err)
	require.EqualValues(t, 1, n.Network().Refused[RefusedMemory])
	require.Eventually(t, func() bool { return n.Network().Unsent == 0 }, time.Minute, time.Millisecond)
	ask[*kmsg.ApiVersionsResponse](dialTestClient(t, n), apiVersions())
}

// Memory use grows with the bytes received, not with the announced length. An invalid frame closes the connection.
func TestInvalidFrameLengths(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // uncollected garbage counts too
	c := newCluster(t, 1, false, nil)
	n := c.nodes[0]
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	for i := range 50 {
		for _, b := range [][]byte{
			binary.BigEndian.AppendUint32(nil, 1<<31-1),                                                              // 2 GiB
			binary.BigEndian.AppendUint32(nil, 1<<31),                                                                // negative length
			append(framed(0, 52, 0, 2, 0, 0, 0, 1), 0xff),                                                            // no client id
			framed(0, 1, 0, 17, 0, 0, 0, 1, 0, 200, 'x'),                                                             // a client id that is longer than the frame
			framed(append([]byte{0, 52, 0, 2, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1}, 0xff, 0xff, 0xff, 0xff, 0x0f)...), // 2^32 topics
			framed(append([]byte{0, 52, 0, 2, 0, 0, 0, 1, 0, 0, 0}, bytes.Repeat([]byte{0xff}, 65<<10)...)...),       // larger than a replica's request
		} {
			conn, err := net.Dial("tcp", n.Addr().String())
			require.NoError(t, err)
			conn.Write(b)
			ended(t, conn)
			conn.Close()
		}
		if testing.Short() && i == 5 {
			break
		}
	}
	// Many clients announce a 1 MiB frame and send only a few bytes.
	var conns []net.Conn
	for range 100 {
		conn, err := net.Dial("tcp", n.Addr().String())
		require.NoError(t, err)
		defer conn.Close()
		conn.Write(append(binary.BigEndian.AppendUint32(nil, 1<<20), 0, 52))
		conns = append(conns, conn)
	}
	require.Eventually(t, func() bool { return n.Network().Connections == len(conns) }, time.Minute, time.Millisecond)
	runtime.ReadMemStats(&after)
	require.Less(t, int64(after.HeapAlloc)-int64(before.HeapAlloc), int64(32<<20))
	s := n.Network()
	require.Positive(t, s.Refused[RefusedFrame])
	require.Positive(t, s.Refused[RefusedRequest])
	c.append("still here")
}

// Parked fetches have no goroutine of their own beyond the two of their connection, and
// all of them are answered by one append.
func TestParkedFetches(t *testing.T) {
	const many = 100
	c := newCluster(t, 1, false, nil)
	c.append("a")
	n := c.nodes[0]
	s := n.State()
	before := runtime.NumGoroutine()
	var all []*testClient
	answers := make(chan error, many)
	for i := range many {
		a := dialTestClient(t, n)
		fetch := fetchRequest(int32(s.Epoch))
		fetch.MaxWaitMillis, fetch.ReplicaState.ID = 20_000, -1
		p := &fetch.Topics[0].Partitions[0]
		p.FetchOffset, p.LastFetchedEpoch = int64(s.LogEnd), int32(s.LastEpoch)
		a.next = int32(i)
		_, err := a.conn.Write(a.form.AppendRequest(nil, fetch, a.next))
		require.NoError(t, err)
		all = append(all, a)
	}
	require.Eventually(t, func() bool { return n.Network().Requests == many }, time.Minute, time.Millisecond)
	// The goroutines of Eventually exit slightly later.
	for deadline := time.Now().Add(10 * time.Second); runtime.NumGoroutine()-before > 2*many; time.Sleep(time.Millisecond) {
		require.True(t, time.Now().Before(deadline), "%d goroutines", runtime.NumGoroutine()-before)
	}
	all[0].conn.Close()
	require.Eventually(t, func() bool { return n.Network().Requests == many-1 }, time.Minute, time.Millisecond)
	c.append("b")
	for _, a := range all[1:] {
		go func() {
			a.conn.SetDeadline(time.Now().Add(10 * time.Second))
			var size [4]byte
			_, err := io.ReadFull(a.conn, size[:])
			answers <- err
		}()
	}
	for range all[1:] {
		require.NoError(t, <-answers)
	}
	require.Zero(t, n.Network().Requests)
}

// brokerAPIs accepts the requests that may be large, and answers none.
type brokerAPIs struct{ topicService }

func (b *brokerAPIs) APIs() map[wire.API]wire.Versions {
	apis := b.topicService.APIs()
	apis[73] = wire.Versions{OK: true}
	return apis
}

func TestRefusalsNameTheLimit(t *testing.T) {
	logged := captureLogs(t)
	c := newCluster(t, 1, false, func(cfg *Config) { cfg.Service, cfg.ClientListen = new(brokerAPIs), "127.0.0.1:0" })
	n := c.nodes[c.leader()]

	_, _, err := n.Propose(t.Context(), [][]byte{make([]byte, 8<<20+1)})
	require.ErrorContains(t, err, "8388609 bytes, and the limit of a batch is 8388608 bytes")
	_, _, err = n.Propose(t.Context(), slices.Repeat([][]byte{{1}}, 10_001))
	require.ErrorContains(t, err, "10001 records, and the limit of a batch is 10000 records")

	a := dialTestClient(t, n)
	assign := &kmsg.AssignReplicasToDirsRequest{Directories: make([]kmsg.AssignReplicasToDirsRequestDirectory, 200_001)}
	require.EqualValues(t, core.MessageTooLarge, ask[*kmsg.AssignReplicasToDirsResponse](a, assign).ErrorCode)
	require.Contains(t, logged.String(), "AssignReplicasToDirs request exceeds the limit of 200000")

	create := &kmsg.CreateTopicsRequest{Version: 7, Topics: make([]kmsg.CreateTopicsRequestTopic, 50_001)}
	envelope := &kmsg.EnvelopeRequest{RequestData: n.codec.AppendBodyRequest(nil, wire.Header{}, create)[4:], RequestPrincipal: new(kmsg.DefaultPrincipalData).AppendTo(nil)}
	require.EqualValues(t, core.MessageTooLarge, ask[*kmsg.EnvelopeResponse](a, envelope).ErrorCode)

	conn, err := net.Dial("tcp", n.Addr().String())
	require.NoError(t, err)
	defer conn.Close()
	conn.Write(append(binary.BigEndian.AppendUint32(nil, wire.MaxBrokerRequest+1), 0, 73, 0, 0))
	ended(t, conn)
	require.Contains(t, logged.String(), "at most 104857600 are allowed")

	conn, err = net.Dial("tcp", n.ClientAddr().String())
	require.NoError(t, err)
	defer conn.Close()
	conn.Write(append(make([]byte, maxLine), '\n'))
	answer, _ := io.ReadAll(conn)
	require.Contains(t, string(answer), "limit of 2097152 bytes")
}

// Writes are grouped into batches only as far as a batch's limits allow.
func TestSmallWritesAreNotRefusedTogether(t *testing.T) {
	c := newCluster(t, 1, false, func(cfg *Config) { cfg.Core.MaxBatchRecords, cfg.Core.MaxBatchBytes = 3, 25 })
	n := c.nodes[c.leader()]
	for _, size := range []int{1, 10} {
		writes := slices.Repeat([][][]byte{{make([]byte, size)}}, 100)
		require.NoError(t, n.ProposeAll(t.Context(), 0, slices.Values(writes)))
	}
}
