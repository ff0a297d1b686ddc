package scenarios

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/spec/clusterid"
	recorded "github.com/quorate/quorate/traces/event/setup"
	"github.com/quorate/quorate/traces/judge"
)

// TestFiveConcerns covers election, commit, bootstrap, snapshots and cluster-id discovery in one run. Three
// controllers are formatted, bootstrap their cluster, take snapshots and advance the log start. Two unformatted
// observers learn the cluster id, one by Fetch and one by FetchSnapshot. Nodes of both kinds are killed at random,
// and an observer is restarted against another cluster. All traces are then validated. Elections, commits and
// snapshots are checked against package spec, and bootstrap and cluster ids against spec/bootstrap and spec/clusterid.
func TestFiveConcerns(t *testing.T) {
	const kills = 12
	q := newQuorum(t, 3, "", nil, "metadata.log.max.record.bytes.between.snapshots=4000", "metadata.max.retention.bytes=4000",
		"unstable.feature.versions.enable=true")
	for _, p := range q.places {
		p.formatted("-t", "A", "-r", "4.5-IV0-quorate")
	}
	other := newQuorum(t, 3, "B", bootstrapOf("B")) // its voters have the same ids
	other.start()
	for _, p := range other.places {
		p.waitData(inTransaction(bootstrapOf("B")...)...)
	}

	nodes := q.start()
	places := slices.Clone(q.places)
	watch := func(id int) *nodeDirs {
		p := newNodeDirs(t, observerConfig(q.voters, fmt.Sprintf("node.id=%d", id))...)
		places, nodes = append(places, p), append(nodes, p.launch())
		return p
	}
	random := rand.New(rand.NewPCG(1, 2))
	value := 0
	write := func(n int) {
		for range n {
			value++
			q.set("a", fmt.Sprint(value))
		}
	}
	write(5)
	byFetch := watch(4)
	byFetch.knows("A", nodes[3])
	for gone := 0; gone < 3; {
		write(10)
		gone = 0
		for _, p := range q.places {
			if _, err := os.Stat(p.path(zeroName)); os.IsNotExist(err) {
				gone++
			}
		}
	}
	bySnapshot := watch(5)
	bySnapshot.knows("A", nodes[4])
	require.Eventually(t, func() bool {
		return strings.Contains(bySnapshot.read(traceFile), `"action":"InstallSnapshot"`)
	}, time.Minute, 10*time.Millisecond)
	for range kills {
		i := random.IntN(len(nodes))
		time.Sleep(time.Duration(random.IntN(150)) * time.Millisecond)
		nodes[i].Kill()
		write(1 + random.IntN(10))
		nodes[i] = places[i].launch()
	}
	write(1)
	last := text(setting("a", fmt.Sprint(value)))[0]
	for _, p := range places {
		eventually(t, "all have the last record", func() bool {
			d := p.data()
			return slices.Contains(d, last) || len(p.snapshots()) > 0 && len(d) == 0
		})
	}

	// An observer that is started against another cluster exits without changing its files.
	nodes[3].stop()
	metas := []string{byFetch.read("d0/meta.properties"), byFetch.read("d1/meta.properties")}
	byFetch.configure(observerConfig(other.voters, "node.id=4", late)...)
	byFetch.launch().fails("INCONSISTENT_CLUSTER_ID")
	require.Equal(t, metas, []string{byFetch.read("d0/meta.properties"), byFetch.read("d1/meta.properties")})
	for _, p := range other.places {
		require.Equal(t, inTransaction(bootstrapOf("B")...), p.data())
	}
	for i, s := range nodes {
		if i != 3 {
			s.stop()
		}
	}

	for _, p := range places[:3] {
		require.Contains(t, p.read(traceFile), `"action":"TakeSnapshot"`)
		require.Equal(t, text(mv(idVersion), idRecord("A")), p.beginning())
	}
	t.Logf("%d kills, %d records", kills, value)

	dir := t.TempDir()
	for i, p := range places {
		require.NoError(t, os.Rename(p.path(traceFile), filepath.Join(dir, fmt.Sprintf("node-%d.ndjson", i+1))))
	}
	report, err := judge.Recording(dir)
	require.NoError(t, err)
	require.NoError(t, report.Broken())
	res, beside := report.Traces, report.Setup
	require.Positive(t, beside.Tied)
	require.Positive(t, report.Calls.State.LoadsCompared)
	adopted := beside.Events[recorded.ClusterID]["Adopt"]
	require.GreaterOrEqual(t, adopted, 2, "once by Fetch, once by FetchSnapshot")
	require.NotZero(t, beside.Reached.ClusterID&clusterid.LearnedByFetch)
	require.NotZero(t, beside.Reached.ClusterID&clusterid.LearnedFromSnapshot)
	require.Positive(t, beside.Events[recorded.Bootstrap]["InstallSnapshot"])
	require.Equal(t, 1, beside.Events[recorded.ClusterID]["Timeout"], "at the other cluster")
	counts := map[string]int{}
	for action, times := range res.Stats.Actions {
		counts[concernOf(action)] += times
	}
	t.Logf("accepted: election %d events, commit %d, snapshot %d, bootstrap %d, cluster id %d; %d crashes, hidden steps %v",
		counts["election"], counts["commit"], counts["snapshot"], beside.Of(recorded.Bootstrap), beside.Of(recorded.ClusterID), res.Stats.Crashes, res.Stats.Hidden)
	t.Logf("beside the traces: %s", beside.Text())
}

// concernOf returns which of the five concerns a replica's action belongs to.
func concernOf(action string) string {
	for _, of := range []struct{ concern, words string }{
		{"snapshot", "Snapshot AdvanceLogStart"},
		{"commit", "LeaderChange"},
		{"election", "Vote Quorum Prospective Candidate BecomeLeader Resign"},
	} {
		for word := range strings.FieldsSeq(of.words) {
			if strings.Contains(action, word) {
				return of.concern
			}
		}
	}
	return "commit"
}

// beginning returns the bootstrap records in the latest snapshot.
func (p *nodeDirs) beginning() (list []string) {
	for _, r := range p.snapshot() {
		if strings.Contains(r, `"`+metadata.VersionFeature+`"`) || strings.Contains(r, "CLUSTER_ID") {
			list = append(list, r)
		}
	}
	return list
}
