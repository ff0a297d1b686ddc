//go:build unix

package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/node/loopback"
)

// TestDoctorAsksNodes: a node without a majority gives its own diagnosis.
func TestDoctorAsksNodes(t *testing.T) {
	addr := loopback.Addr(t)
	code, text, _ := quorate("doctor", "-bootstrap-controller", addr)
	assert.Equal(t, 3, code)
	assert.Contains(t, text, addr+": no answer")
	for want, voters := range map[string][]node.Voter{
		"Nothing is wrong: node 1 leads the quorum.": {{ID: 1, Addr: addr}},
		"cannot reach a majority of the voters":      {{ID: 1, Addr: addr}, {ID: 2, Addr: loopback.Addr(t)}, {ID: 3, Addr: loopback.Addr(t)}},
	} {
		n, err := node.Start(node.Config{ID: 1, Dir: t.TempDir(), Listen: addr, Voters: voters, ClusterID: "c", Core: core.Config{ElectionTimeout: 50, FetchTimeout: 100}})
		require.NoError(t, err)
		_, text, _ = quorate("doctor", "-bootstrap-controller", addr, "-timeout", "1m")
		assert.Contains(t, text, want)
		require.NoError(t, n.Close())
	}
}
