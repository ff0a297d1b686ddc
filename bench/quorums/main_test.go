package main

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/bench/internal/workload"
)

func TestMain(m *testing.M) {
	serveIfNode()
	os.Exit(m.Run())
}

// repeated returns the first measurement that succeeds. A measurement fails if the leader changes, which can happen
// at any time on a busy machine.
func repeated[T any](t *testing.T, measure func() (T, error)) T {
	t.Helper()
	for end := time.Now().Add(2 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
		value, err := measure()
		if err == nil {
			return value
		}
		require.True(t, time.Now().Before(end), "no measurement succeeded; the last error: %v", err)
	}
}

// Every quorum commits, and all except the baseline elect a new leader after the leader is killed.
func TestQuorums(t *testing.T) {
	for _, q := range quorums {
		t.Run(q.name, func(t *testing.T) {
			if q.name == plain || q.name == embedded || q.name == again {
				t.Skip("TestDelay or TestObservers runs it")
			}
			t.Parallel()
			o := options{dir: t.TempDir(), timeout: quickTimeout}
			w := workload.Workload{Clients: 4, Size: 100}
			if q.has&slowDisk != 0 {
				w.Flush = time.Millisecond
			}
			started, err := o.start(q.name, w)
			require.NoError(t, err)
			defer started.end()
			r := repeated(t, func() (result, error) { return started.measure(w, 30*time.Millisecond) })
			require.Positive(t, r.Commits)
			require.Positive(t, r.CPU)
			require.GreaterOrEqual(t, r.P50, float64(w.Flush.Microseconds()), "a commit waits for a flush")
			if q.name == "baseline" {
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

// Each library hands over on a clean stop, and replaces a frozen leader.
func TestFailovers(t *testing.T) {
	t.Parallel()
	o := options{dir: t.TempDir(), times: 1, timeout: 3 * quickTimeout, faults: []syscall.Signal{syscall.SIGTERM, syscall.SIGSTOP}}
	require.NoError(t, o.choose("", "1"))
	var out strings.Builder
	require.NoError(t, o.failovers(&out))
	const rows = `\| quorate \| [1-9].*\| etcd \| [1-9].*\| hashicorp \| [1-9].*`
	require.Regexp(t, "(?s)clean stop.*"+rows+"freeze.*"+rows, out.String())
}

// The reports of different nodes can arrive out of order.
func TestLongestGap(t *testing.T) {
	at := time.UnixMilli
	require.Equal(t, 30*time.Millisecond, longestGap([]time.Time{at(0), at(40), at(10), at(41)}))
}

// No commit can be quicker than a round trip through the proxies.
func TestDelay(t *testing.T) {
	t.Parallel()
	o := options{dir: t.TempDir(), voters: 5}
	w := workload.Workload{Clients: 4, Size: 100, Pause: 20 * time.Millisecond, Delay: 5 * time.Millisecond}
	started, err := o.start(plain, w)
	require.NoError(t, err)
	defer started.end()
	r := repeated(t, func() (result, error) { return started.measure(w, 100*time.Millisecond) })
	require.GreaterOrEqual(t, r.P50, float64(2*w.Delay.Microseconds()))
}

// A quorum that cannot run a workload has no figure.
func TestObservers(t *testing.T) {
	t.Parallel()
	o := options{dir: t.TempDir(), pattern: "observers", times: 1, lasts: 30 * time.Millisecond}
	require.NoError(t, o.choose("replicated,etcd", ""))
	o.workloads[0].Observers = 3
	var out strings.Builder
	require.NoError(t, o.commits(&out))
	require.Regexp(t, `without observers \| \d[^|]+\|  \|`, out.String())
}

func TestFigures(t *testing.T) {
	turn := func(scale float64) result {
		return result{workload.Result{Rate: 10 * scale, P50: 6000 * scale, P99: 9000 / scale}, workload.Cost{FlushTime: 4000}}
	}
	column := series{turns: []result{turn(1), turn(4), turn(2)}, alone: []result{turn(10), turn(10), turn(10)}}
	ours := []result{turn(1), turn(1), turn(1)}
	for kind, want := range map[workload.Figure]string{
		workload.InFlushes:    "3.00 (1.50 to 6.00)",
		workload.InRoundTrips: "6.00 (3.00 to 12.00)",
		workload.RateToPeer:   "0.50 (0.25 to 1.00)",
		workload.P99ToPeer:    "2.00 (1.00 to 4.00)",
		workload.RateToAlone:  "0.20 (0.10 to 0.40)",
	} {
		require.Equal(t, want, figure(workload.Workload{Figure: kind, Delay: time.Millisecond}, column, ours), kind)
	}
}

func TestSummaryComparesWithEachPeer(t *testing.T) {
	of := func(name string, rate float64) series {
		return series{name: name, turns: []result{{Rate: rate}}}
	}
	var out strings.Builder
	all := []series{of(embedded, 9), of(again, 10), of(etcd, 3)}
	printFigures(&out, workload.Workload{Figure: workload.RateToPeer}, []string{embedded, again, peer, etcd}, all)
	require.Contains(t, out.String(), "|  | 0.90 (0.90 to 0.90) |  | 3.00 (3.00 to 3.00) |\n")
}

func TestChoose(t *testing.T) {
	var o options
	require.NoError(t, o.choose("", "1,16"))
	require.Len(t, o.workloads, 2)
	require.Equal(t, 16, o.workloads[1].Clients)
	require.Equal(t, []string{"quorate", "etcd", "hashicorp", "baseline"}, o.names)
	require.NoError(t, o.choose("etcd,baseline", "1"))
	require.Equal(t, []string{"etcd", "baseline"}, o.names)
	table := options{pattern: "table", against: "old"}
	require.NoError(t, table.choose("", ""))
	require.Subset(t, table.names, []string{embedded, embedded + other, etcdSync, bare})
	require.NotContains(t, table.names, bare+other)
	require.ErrorContains(t, o.choose("zookeeper", "1"), `unknown quorum "zookeeper"; known: quorate, quorate-plain, etcd, etcd-sync, hashicorp, baseline`)
	require.ErrorContains(t, (&options{pattern: "writer=1"}).choose("", ""), `no workload matches "writer=1"`)
	require.ErrorContains(t, o.choose("", "0"), `number of writers "0"`)
	require.Equal(t, 2.5, median([]float64{4, 1, 3, 2}, func(v float64) float64 { return v }))
}
