package node_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/traces/calls"
)

// Three nodes take writes and snapshots, and each is killed or closed once. Their recorded calls are accepted.
func TestTraceCalls(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	var voters []node.Voter
	for id := range 3 {
		voters = append(voters, node.Voter{ID: core.ReplicaID(id + 1), Addr: loopback.Addr(t)})
	}
	nodes := make([]*node.Node, 3)
	start := func(i int) {
		l, err := net.Listen("tcp", voters[i].Addr)
		require.NoError(t, err)
		nodes[i], err = node.Start(node.Config{
			ID: voters[i].ID, Dir: filepath.Join(dir, fmt.Sprint(i+1)), Voters: voters, ClusterID: "calls", Listener: l,
			Trace: filepath.Join(dir, fmt.Sprintf("node-%d.ndjson", i+1)), TraceCalls: true, Snapshots: snapshot.Policy{MaxBytes: 200},
			Core: core.Config{ElectionTimeout: 150, FetchTimeout: 300, ElectionBackoffMax: 100, RequestTimeout: 1000},
		})
		require.NoError(t, err)
		t.Cleanup(nodes[i].Kill)
	}
	for i := range nodes {
		start(i)
	}
	written := 0
	write := func() { // to every node, so that followers refuse it
		written++
		require.Eventually(t, func() (committed bool) {
			for _, n := range nodes {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				_, _, err := n.Propose(ctx, [][]byte{fmt.Append(nil, written), []byte("same")})
				cancel()
				committed = committed || err == nil
			}
			return committed
		}, 2*time.Minute, time.Millisecond)
	}
	for i, n := range nodes {
		require.Eventually(t, func() bool {
			files, _ := filepath.Glob(filepath.Join(dir, fmt.Sprint(i+1), "*", "*.checkpoint"))
			if len(files) == 0 {
				write()
			}
			return len(files) > 0
		}, 2*time.Minute, time.Millisecond)
		if i == 1 {
			require.NoError(t, n.Close())
		} else {
			n.Kill()
		}
		start(i)
		write()
	}
	for _, n := range nodes {
		require.NoError(t, n.Close())
	}
	paths, err := calls.Find(dir)
	require.NoError(t, err)
	require.Len(t, paths, 3)
	result, err := calls.Validate(paths)
	require.NoError(t, err)
	assert.Nil(t, result.Violation, result.Text())
	var all string
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		all += string(text)
	}
	for _, action := range []string{"Apply", "Snapshot", "Lead", "Committed", "Failed", "Close"} {
		assert.Contains(t, all, `"`+action+`"`)
	}
}
