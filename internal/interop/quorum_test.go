//go:build interop

package interop

// This file runs quorums in which kraftd and Kafka's controller vote together.

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// between is the setting for the number of record bytes between snapshots.
const between = "metadata.log.max.record.bytes.between.snapshots"

// mixed is a quorum of two kraftd nodes and one Kafka controller, with ids 1, 2 and 3.
type mixed struct {
	members []*member
	kills   map[string]int
}

func (q *mixed) start(t *testing.T, m *member) {
	t.Helper()
	if m.id == 3 {
		m.startKafka(t)
	} else {
		m.startKraftd(t)
	}
}

// kill sends SIGKILL to a member and later restarts it. The other members must make progress in between.
func (q *mixed) kill(t *testing.T, m *member) {
	t.Helper()
	q.kills[m.kind()]++
	m.process.Kill()
	next, s := awaitLeader(t, q.members)
	require.NotEqual(t, m.id, s.leader)
	t.Logf("killed %s %d; %s %d leads epoch %d", m.kind(), m.id, next.kind(), next.id, s.epoch)
	next.setConfigs(t, 5)
	q.start(t, m)
	m.awaitRegistered(t)
}

// killUntilLedBy kills leaders until a node of the given kind leads.
func (q *mixed) killUntilLedBy(t *testing.T, java bool) (*member, status) {
	t.Helper()
	for range 8 {
		leader, s := awaitLeader(t, q.members)
		if leader.java == java {
			t.Logf("%s %d leads epoch %d", leader.kind(), leader.id, s.epoch)
			return leader, s
		}
		q.kill(t, leader)
	}
	t.Fatal("no node of this kind was elected")
	return nil, status{}
}

// loseLog deletes a follower's log, so that the follower must fetch the leader's existing snapshot.
func (q *mixed) loseLog(t *testing.T, leader, m *member) {
	t.Helper()
	taken := func(m *member) (all []string) {
		return slices.DeleteFunc(files(t, m, "*.checkpoint"), func(name string) bool { return strings.HasPrefix(filepath.Base(name), strings.Repeat("0", 20)) })
	}
	eventually(t, leader.kind()+" has taken a snapshot", func() bool { return len(taken(leader)) > 0 })
	m.process.Kill()
	m.damaged = true
	require.NoError(t, os.RemoveAll(filepath.Join(m.dir, metadataLogDir)))
	q.start(t, m)
	m.awaitRegistered(t)
	var got string
	eventually(t, m.kind()+" has got a snapshot", func() bool {
		all := taken(m)
		if len(all) > 0 {
			got = all[0]
		}
		return len(all) > 0
	})
	want, err := os.ReadFile(filepath.Join(leader.dir, metadataLogDir, filepath.Base(got)))
	require.NoError(t, err)
	have, err := os.ReadFile(got)
	require.NoError(t, err)
	require.True(t, bytes.Equal(want, have), "%s is not the leader's", got)
	t.Logf("%s %d lost its log, and got %s, %d bytes, from %s %d", m.kind(), m.id, filepath.Base(got), len(have), leader.kind(), leader.id)
	leader.setConfigs(t, 3) // the snapshot may cover the whole log, and logs are compared only after it
}

// formatBesideKafka formats a kraftd with a metadata.version that this release of Kafka knows.
func formatBesideKafka(t *testing.T, m *member, cluster string) {
	release := kafka.version[:strings.LastIndex(kafka.version, ".")]
	kraftdRun(t, "format", "-config", m.config(t), "-cluster-id", cluster, "-release-version", release)
}

// replaceDisk gives a kraftd that follows an empty disk. It takes a floor, and the leader must refill its log before it votes again.
func (q *mixed) replaceDisk(t *testing.T, leader, m *member, cluster string) {
	t.Helper()
	m.process.Kill()
	m.damaged = true
	require.NoError(t, os.RemoveAll(m.dir))
	formatBesideKafka(t, m, cluster)
	q.start(t, m)
	m.awaitRegistered(t)
	leader.setConfigs(t, 3)
}

// TestMixedQuorum checks that two kraftd nodes and a Kafka controller elect leaders of both kinds, replicate,
// survive SIGKILL of either kind, send each other snapshots, refill a new disk, and keep identical logs. Kafka must log no error.
func TestMixedQuorum(t *testing.T) {
	// The timeouts make Kafka win most elections, except the one after it was killed. Kafka's short election
	// timeout makes it stand first when there is no leader. Its long fetch timeout makes it stand last after a
	// leader fails, when the other voter grants pre-votes again.
	last := func() map[string]string {
		return map[string]string{"controller.quorum.election.timeout.ms": "2000", "controller.quorum.fetch.timeout.ms": "1000", between: "2000"}
	}
	q := &mixed{kills: map[string]int{}, members: cluster(t, 3, last(), last(),
		map[string]string{"controller.quorum.election.timeout.ms": "500", "controller.quorum.fetch.timeout.ms": "2500", between: "2000"})}
	cluster := "interop-mixed-quorum-0"
	for _, m := range q.members[:2] {
		formatBesideKafka(t, m, cluster)
	}
	q.members[2].formatKafka(t, cluster)
	for _, id := range []int{3, 1, 2} {
		q.start(t, q.members[id-1])
	}

	q.members[2].awaitRegistered(t) // before any leader is killed
	kafka, _ := q.killUntilLedBy(t, true)
	kafka.setConfigs(t, 50)
	q.loseLog(t, kafka, q.members[0])
	q.replaceDisk(t, kafka, q.members[1], cluster)
	_, s := awaitLeader(t, q.members)
	requireSameLogs(t, q.members, s.highWatermark)
	q.kill(t, kafka)

	leader, _ := q.killUntilLedBy(t, false)
	before := s.highWatermark
	leader.setConfigs(t, 50)
	_, s = awaitLeader(t, q.members)
	require.GreaterOrEqual(t, s.highWatermark, before+50)
	q.loseLog(t, leader, kafka)
	_, s = awaitLeader(t, q.members)
	requireSameLogs(t, q.members, s.highWatermark)
	q.kill(t, leader)

	kafka, _ = q.killUntilLedBy(t, true)
	kafka.setConfigs(t, 5)
	_, s = awaitLeader(t, q.members)
	requireSameLogs(t, q.members, s.highWatermark)
	require.Positive(t, q.kills["kafka"])
	require.Positive(t, q.kills["kraftd"])
	t.Logf("killed with -9: %v", q.kills)
}
