package main

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMain(m *testing.M) {
	serveIfNode()
	os.Exit(m.Run())
}

// Every quorum commits, and all except the floor elect a new leader after the leader is killed.
func TestQuorums(t *testing.T) {
	for _, q := range quorums {
		t.Run(q.name, func(t *testing.T) {
			if q.name == plain {
				t.Skip("TestDelay runs it")
			}
			t.Parallel()
			o := options{dir: t.TempDir(), quick: true}
			started, err := o.start(q.name)
			require.NoError(t, err)
			defer started.end()
			r, err := started.measure(request{Clients: 4, Size: 100, Lasts: 30 * time.Millisecond})
			require.NoError(t, err)
			require.Positive(t, r.Commits)
			require.Positive(t, r.CPU)
			if q.name == "floor" {
				return
			}
			took, err := started.failover(syscall.SIGKILL)
			require.NoError(t, err)
			require.Positive(t, took)
			left, err := filepath.Glob(filepath.Join(o.dir, "*"))
			require.NoError(t, err)
			require.Len(t, left, 1)
		})
	}
}

// No commit can be quicker than a round trip through the proxies.
func TestDelay(t *testing.T) {
	t.Parallel()
	o := options{dir: t.TempDir(), delay: 5 * time.Millisecond, voters: 5}
	started, err := o.start(plain)
	require.NoError(t, err)
	defer started.end()
	r, err := started.measure(request{Clients: 4, Size: 100, Lasts: 100 * time.Millisecond, Pause: 20 * time.Millisecond})
	require.NoError(t, err)
	require.GreaterOrEqual(t, r.P50, float64(2*o.delay.Microseconds()))
}

func TestChoose(t *testing.T) {
	var o options
	require.NoError(t, o.choose("", "1,16"))
	require.Equal(t, []int{1, 16}, o.clients)
	require.Len(t, o.names, len(quorums)-1)
	require.EqualError(t, o.choose("zookeeper", "1"), `unknown quorum "zookeeper"; known: quorate, quorate-plain, etcd, hashicorp, floor`)
	require.ErrorContains(t, o.choose("", "0"), `number of writers "0"`)
	require.Equal(t, 2.5, median([]float64{4, 1, 3, 2}, func(v float64) float64 { return v }))
}
