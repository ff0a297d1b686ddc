package kraftd

import (
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/wire"
)

// A broker that has a log proves that the cluster is not new. A broker without a log proves nothing.
func TestEmptyNodeNoticesOldReplicas(t *testing.T) {
	e := &emptyNode{cfg: node.Config{ID: 1}}
	for _, offset := range []core.Offset{0, 7} {
		frame, code := new(wire.Codec).AppendRequest(nil, wire.Header{Version: 17}, &core.Message{Kind: core.Fetch, From: core.ReplicaKey{ID: 4}, Offset: offset})
		require.Zero(t, code)
		client, server := net.Pipe()
		go e.serve(server)
		_, err := client.Write(frame)
		require.NoError(t, err)
		response, _ := io.ReadAll(client)
		require.Empty(t, response)
		require.Equal(t, offset > 0, e.evidence() != nil)
	}
	require.ErrorContains(t, e.evidence(), "node 4")
}
