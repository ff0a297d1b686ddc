package timeline_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
	"github.com/quorate/quorate/internal/node/leaderless"
)

// TestLeaderlessTexts checks that the causes of package leaderless are read from a log's fields whatever the text,
// and that the text is quoted from the logs of releases that have no such fields.
func TestLeaderlessTexts(t *testing.T) {
	voter := func(id core.ReplicaID) leaderless.Voter {
		return leaderless.Voter{Key: core.ReplicaKey{ID: id, Directory: core.DirectoryID{byte(id)}}, Addr: fmt.Sprintf("h%d:9093", id)}
	}
	voters := []leaderless.Voter{voter(1), voter(2)}
	for name, c := range map[string]struct {
		change func(self *leaderless.Replica, peer *leaderless.Peer)
		cause  diagnosis.Cause
		peer   int32
	}{
		"silent":        {func(_ *leaderless.Replica, p *leaderless.Peer) { p.Trouble = leaderless.Silent }, diagnosis.LostMajority, -1},
		"unknown host":  {func(_ *leaderless.Replica, p *leaderless.Peer) { p.Trouble = leaderless.Nameless }, diagnosis.UnknownHost, -1},
		"no TLS":        {func(_ *leaderless.Replica, p *leaderless.Peer) { p.Trouble = leaderless.Insecure }, diagnosis.Authentication, 2},
		"other cluster": {func(_ *leaderless.Replica, p *leaderless.Peer) { p.Says.ClusterID = "b" }, diagnosis.ClusterID, 2},
		"replaced disk": {func(_ *leaderless.Replica, p *leaderless.Peer) { p.Says.Key.Directory[0]++ }, diagnosis.DirectoryID, 2},
		"other voters":  {func(_ *leaderless.Replica, p *leaderless.Peer) { p.Says.Voters = voters[1:] }, diagnosis.VotersDiffer, 2},
		"no voters":     {func(s *leaderless.Replica, p *leaderless.Peer) { s.Voters, p.Says.Voters = nil, nil }, diagnosis.NoVoters, -1},
		"refused": {func(_ *leaderless.Replica, p *leaderless.Peer) {
			p.Trouble, p.Reason = leaderless.Refuses, "CLUSTER_AUTHORIZATION_FAILED"
		}, diagnosis.Authorization, 2},
		"observer": {func(s *leaderless.Replica, p *leaderless.Peer) { s.Voters, p.Trouble = voters[1:], leaderless.Silent }, "", -1},
	} {
		t.Run(name, func(t *testing.T) {
			replica := func(v leaderless.Voter) leaderless.Replica {
				return leaderless.Replica{Key: v.Key, ClusterID: "a", Leader: core.NoReplica, Voters: voters}
			}
			view := leaderless.View{Self: replica(voters[0]), Peers: []leaderless.Peer{{Voter: voters[1], Says: replica(voters[1])}}}
			c.change(&view.Self, &view.Peers[0])
			cause := view.Cause()
			read := func(fields string) *timeline.Timeline {
				a, err := timeline.ReadTimeline(write(t, "kraftd.log", []string{`time=2026-01-02T03:00:05Z level=WARN msg="there is no leader" node=1 ` + fields}))
				require.NoError(t, err)
				require.Len(t, a.Signs, 1, fields)
				return a
			}
			typed := read(fmt.Sprintf(`why="no such host" cause=%q peer=%d`, cause.Name, cause.Peer)).Signs[0]
			assert.Equal(t, c.cause, typed.Cause)
			assert.Equal(t, c.peer, typed.Peer)
			if findings := read(fmt.Sprintf("why=%q", cause.Text)).Findings; c.cause == "" {
				assert.Empty(t, findings)
			} else if assert.Len(t, findings, 1) {
				assert.Contains(t, findings[0].Evidence[0].Text, cause.Text[:min(len(cause.Text), 150)])
			}
		})
	}
}

// An impairment of kraftd lasts until it logs the end, whoever leads meanwhile.
func TestImpairments(t *testing.T) {
	for _, cause := range []string{"damaged-file", "disk-full", "out-of-descriptors", "slow-disk", "metadata-differs", "duplicate-voter"} {
		lines := []string{
			`time=2026-01-02T03:00:05Z level=WARN msg="the node is impaired" node=1 cause=` + cause + ` why="the details"`,
			`time=2026-01-02T03:00:06Z level=INFO msg="is Follower" node=1 epoch=2 leader=2`,
			`time=2026-01-02T03:20:00Z level=INFO msg="is Follower" node=1 epoch=3 leader=3`,
			`time=2026-01-02T03:30:00Z level=INFO msg="the node has recovered" node=1 cause=` + cause,
		}
		for count, ongoing := range map[int]bool{3: true, 4: false} {
			a, err := timeline.ReadTimeline(write(t, "kraftd.log", lines[:count]))
			require.NoError(t, err)
			require.Len(t, a.Signs, 1)
			assert.Equal(t, diagnosis.Cause(cause), a.Signs[0].Cause)
			assert.Equal(t, ongoing, a.Signs[0].Ongoing, cause)
		}
	}
}
