package node

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"net"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/wire"
	"github.com/stretchr/testify/require"
)

// rawSend connects to a listener and sends bytes.
func rawSend(t testing.TB, addr net.Addr, b []byte) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", addr.String())
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(time.Minute))
	conn.Write(b) // the listener may close the connection first
	return conn
}

// rawRequest sends bytes to a listener, and returns the response frame with its length.
func rawRequest(t testing.TB, addr net.Addr, b []byte) []byte {
	t.Helper()
	conn := rawSend(t, addr, b)
	var size uint32
	require.NoError(t, binary.Read(conn, binary.BigEndian, &size))
	body := make([]byte, size)
	_, err := io.ReadFull(conn, body)
	require.NoError(t, err)
	return framed(body...)
}

func framed(b ...byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...)
}

func TestMalformedRequests(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, true, nil)
	c.append("a")
	n := c.nodes[0]
	vote, _ := n.codec.AppendRequest(nil, wire.Header{Version: 2, ClientID: "x"}, &core.Message{
		Kind: core.Vote, From: core.ReplicaKey{ID: 7}, To: core.ReplicaKey{ID: 1}, Epoch: 1 << 30,
	})
	closing := map[string][]byte{
		"negative length":   {0xff, 0xff, 0xff, 0xff, 0},
		"huge length":       {0x7f, 0xff, 0xff, 0xff, 0},
		"no header":         framed(0, 1),
		"lying client id":   framed(0, 52, 0, 2, 0, 0, 0, 1, 0x7f, 0xff),
		"unknown API":       framed(0, 99, 0, 0, 0, 0, 0, 1, 0, 0),
		"unknown version":   framed(0, 1, 0, 99, 0, 0, 0, 1, 0, 0),
		"lying array":       framed(0, 52, 0, 2, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1, 0xff, 0xff, 0xff, 0xff, 7),
		"truncated vote":    framed(vote[4 : len(vote)-20]...),
		"plain garbage":     []byte("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"),
		"bytes after a tag": framed(0, 18, 0, 3, 0, 0, 0, 1, 0, 0, 9, 9, 9, 9),
	}
	for name, b := range closing {
		answer, err := io.ReadAll(rawSend(t, n.Addr(), b))
		require.False(t, isTimeout(err), name)
		require.Empty(t, answer, name)
	}
	// The server keeps waiting for the rest of an incomplete frame, and does not respond.
	open(t, rawSend(t, n.Addr(), vote[:len(vote)-1]))

	// A wrong cluster id and an unknown ApiVersions version get error responses.
	other := n.cfg.codec()
	other.ClusterID = "another"
	b, _ := other.AppendRequest(nil, wire.Header{Version: 2}, &core.Message{Kind: core.Vote, From: core.ReplicaKey{ID: 7}, To: core.NoKey})
	answer := rawRequest(t, n.Addr(), b)
	require.Equal(t, wire.InconsistentClusterID, core.ErrorCode(binary.BigEndian.Uint16(answer[9:])))
	answer = rawRequest(t, n.Addr(), framed(0, 18, 0, 77, 0, 0, 0, 1, 0, 0, 0))
	require.Equal(t, core.UnsupportedVersion, core.ErrorCode(binary.BigEndian.Uint16(answer[8:])))

	random := rand.New(rand.NewPCG(1, 2))
	for range 30 {
		b := make([]byte, random.IntN(200))
		for i := range b {
			b[i] = byte(random.Uint32())
		}
		rawExchangeBriefly(t, n.Addr(), framed(b...))
		mutated := append([]byte{}, vote...)
		mutated[4+random.IntN(len(vote)-4)] ^= byte(1 + random.IntN(255))
		rawExchangeBriefly(t, n.Addr(), mutated)
	}
	require.NoError(t, n.Err())
	c.append("b")
}

func rawExchangeBriefly(t testing.TB, addr net.Addr, b []byte) {
	conn, err := net.Dial("tcp", addr.String())
	require.NoError(t, err)
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(10 * time.Millisecond))
	conn.Write(b)
	io.Copy(io.Discard, conn)
}

// TestUnexpectedRequests sends well-formed requests that no correct replica would send.
func TestUnexpectedRequests(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, true, nil)
	c.append("a")
	big := core.Offset(1) << 62
	for _, id := range []core.ReplicaID{-1, 1, 2, 77, 1<<31 - 1} {
		key := core.ReplicaKey{ID: id, Directory: core.DirectoryID{1}}
		for _, m := range []core.Message{
			{Kind: core.Fetch, From: key, To: core.NoKey, Epoch: 0, MaxWait: 0},
			{Kind: core.Fetch, From: key, To: core.NoKey, Epoch: 1<<31 - 1, Offset: big, LastEpoch: 1<<31 - 1, MaxWait: 1 << 30},
			{Kind: core.Fetch, From: key, To: core.NoKey, Epoch: 1, Offset: big, LastEpoch: 1, MaxBytes: -5},
			{Kind: core.Fetch, From: key, To: core.NoKey, Epoch: 1, MaxWait: 1 << 30, MaxBytes: 1<<31 - 1, HighWatermark: -9},
			{Kind: core.BeginQuorumEpoch, From: key, To: key, Epoch: 0},
			{Kind: core.EndQuorumEpoch, From: key, To: core.NoKey, Epoch: 0, Preferred: []core.ReplicaKey{key, key, core.NoKey}},
			{Kind: core.Vote, From: key, To: core.ReplicaKey{ID: 99}, Epoch: 3, Offset: big, LastEpoch: 7, PreVote: true},
			{Kind: core.Vote, From: key, To: core.NoKey, Epoch: 0, Offset: big, LastEpoch: 0, PreVote: false},
			{Kind: core.Vote, From: key, To: core.NoKey, Epoch: 1<<31 - 1},
			{Kind: core.Vote, From: key, To: core.NoKey, Epoch: 1<<31 - 1, PreVote: true},
			{Kind: core.BeginQuorumEpoch, From: key, To: core.NoKey, Epoch: 1<<31 - 1},
			{Kind: core.EndQuorumEpoch, From: key, To: core.NoKey, Epoch: 1<<31 - 1},
		} {
			for _, n := range c.nodes {
				version := n.codec.Supported(map[core.MessageKind]wire.API{
					core.Fetch: wire.Fetch, core.Vote: wire.Vote,
					core.BeginQuorumEpoch: wire.BeginQuorumEpoch, core.EndQuorumEpoch: wire.EndQuorumEpoch,
				}[m.Kind]).Max
				b, code := n.codec.AppendRequest(nil, wire.Header{Version: version, ClientID: "strange"}, &m)
				require.Equal(t, core.None, code)
				rawExchangeBriefly(t, n.Addr(), b)
			}
		}
	}
	for i, n := range c.nodes {
		require.NoError(t, n.Err(), "node %d", i+1)
	}
	c.append("b")
}

// A follower whose log ends inside one of the leader's batches, in the same epoch, has diverged. The leader reports
// the divergence and remains the leader.
func TestFetchInsideBatch(t *testing.T) {
	c := newCluster(t, 1, false, nil)
	c.append("a")
	n := c.nodes[0]
	base, in, err := n.Propose(t.Context(), [][]byte{{1}, {2}, {3}})
	require.NoError(t, err)
	offset, epoch := core.Offset(base), core.Epoch(in)
	m := core.Message{Kind: core.Fetch, From: core.ReplicaKey{ID: 7}, To: core.NoKey, Epoch: epoch, Offset: offset + 1, LastEpoch: epoch, MaxBytes: 1000}
	h := wire.Header{Version: n.codec.Supported(wire.Fetch).Max, ClientID: "x"}
	b, code := n.codec.AppendRequest(nil, h, &m)
	require.Equal(t, core.None, code)
	b = rawRequest(t, n.Addr(), b)
	var answer core.Message
	code, err = n.codec.ReadResponse(b[4:], wire.ExpectFor(h, &m), &answer)
	require.NoError(t, err)
	require.Equal(t, core.None, code)
	require.Equal(t, core.EpochEnd{Epoch: epoch, End: offset}, answer.Diverging)
	c.append("b")
}

// A malformed response only fails its request.
func TestMalformedResponses(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	answers := [][]byte{
		{0xff, 0xff, 0xff, 0xff}, {0, 0, 0, 0}, framed(1, 2, 3), framed(0xff, 0xff, 0xff, 0xff, 0, 0),
		[]byte("HTTP/1.1 400 Bad Request\r\n\r\n"), {}, {0x01, 0xff, 0xff, 0xff, 1, 2, 3},
	}
	inboundRequest := make(chan struct{}, 1000)
	go func() {
		for i := 0; ; i++ {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			bufio.NewReader(conn).ReadByte()
			conn.Write(answers[i%len(answers)])
			conn.Close()
			inboundRequest <- struct{}{}
		}
	}()
	c := newCluster(t, 2, false, func(cfg *Config) {
		cfg.Voters = append(append([]Voter{}, cfg.Voters...), Voter{ID: 9, Addr: l.Addr().String()})
	})
	c.append("a") // two of three voters are a majority
	for range 2 * len(answers) {
		select {
		case <-inboundRequest:
		case <-time.After(10 * time.Second):
			t.Fatal("the peer is not asked any more")
		}
	}
	c.append("b")
}

func TestClientProtocol(t *testing.T) {
	c := newCluster(t, 1, false, func(cfg *Config) { cfg.ClientListen = "127.0.0.1:0" })
	c.leader()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	client, err := DialClient(ctx, c.nodes[0].ClientAddr().String())
	require.NoError(t, err)
	defer client.Close()
	do := func(q Request) *Response {
		p, err := client.Do(ctx, &q)
		require.NoError(t, err)
		return p
	}
	p := do(Request{Op: "read"})
	require.NoError(t, p.Err())
	require.Equal(t, int64(-1), p.Offset)
	require.Equal(t, int64(1), p.End)
	p = do(Request{Op: "append", Value: []byte("hello")})
	require.NoError(t, p.Err())
	require.Equal(t, int64(1), p.Offset)
	p = do(Request{Op: "read"})
	require.Equal(t, Response{Offset: 1, End: 2, Value: []byte("hello")}, *p)
	p = do(Request{Op: "values"})
	require.Equal(t, []ClientValue{{Offset: 1, Value: []byte("hello")}}, p.Values)
	p = do(Request{Op: "state"})
	require.Equal(t, "Leader", p.State.Role)
	require.Equal(t, int64(2), p.State.Applied)
	p = do(Request{Op: "append"})
	require.Error(t, p.Err())
	require.Equal(t, int16(core.InvalidRequest), p.Code)
	require.False(t, p.Unknown)
	require.Error(t, do(Request{Op: "dance"}).Err())

	answer, err := bufio.NewReader(rawSend(t, c.nodes[0].ClientAddr(), []byte("garbage\n{\"op\":\"read\",\"what\":1}\n"))).ReadString('\n')
	require.NoError(t, err)
	require.Contains(t, answer, "INVALID_REQUEST")
}
