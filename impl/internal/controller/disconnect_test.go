package controller

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/node"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A waiting request is dropped when its client disconnects. A client that stays gets all its responses, including
// those to requests that it sent while it waited.
func TestDisconnectedClient(t *testing.T) {
	c := New(Config{ClusterID: "A", Authorizer: true})
	n, err := node.Start(node.Config{ID: 1, Dir: t.TempDir(), Listen: "127.0.0.1:0", Voters: []node.Voter{{ID: 1, Addr: "127.0.0.1:9"}}, Machine: c, Service: c})
	require.NoError(t, err)
	defer n.Close()
	c.Use(n)
	require.Eventually(t, c.serves, time.Minute, time.Millisecond)
	send := func(conn net.Conn, topic string) {
		_, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, &kmsg.CreateACLsRequest{Version: 1, Creations: []kmsg.CreateACLsRequestCreation{{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: topic, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
			Principal: "User:a", Host: "*", Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
		}}}, 1))
		require.NoError(t, err)
	}
	awaitWaiting := func(want int) {
		require.Eventually(t, func() bool {
			c.queue.mu.Lock()
			defer c.queue.mu.Unlock()
			return c.queue.waiting[ordinary].Len() == want
		}, time.Minute, time.Millisecond)
	}
	require.NoError(t, c.queue.enter(context.Background(), ordinary))
	var conns [2]net.Conn
	for i, topic := range []string{"dropped", "kept"} {
		conns[i], err = net.Dial("tcp", n.Addr().String())
		require.NoError(t, err)
		defer conns[i].Close()
		send(conns[i], topic)
		awaitWaiting(i + 1)
		send(conns[i], topic+"-next")
	}
	conns[0].Close()
	awaitWaiting(1)
	c.queue.leave()
	for range 2 {
		var size int32
		require.NoError(t, binary.Read(conns[1], binary.BigEndian, &size))
		_, err := io.CopyN(io.Discard, conns[1], int64(size))
		require.NoError(t, err)
	}
	var names []string
	m := c.view()
	for a := range m.ACLs() {
		names = append(names, a.ResourceName)
	}
	require.ElementsMatch(t, []string{"kept", "kept-next"}, names)
}
