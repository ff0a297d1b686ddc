package doctor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestVoterAddresses(t *testing.T) {
	const now = 100_000
	answers, unknownHost := Response{answered: true}, Response{unreached: true}
	refuses := Response{unreached: true, silent: true}
	for name, c := range map[string]struct {
		leader, follower Response // at their addresses in the voter set
		lastFetch        int64
		want             Status
	}{
		"both answer":               {answers, answers, now, Holds},
		"the follower's refuses":    {answers, refuses, now, Fails},
		"the leader's refuses":      {refuses, answers, now, Fails},
		"both refuse":               {refuses, refuses, now, Fails},
		"one name is unknown":       {answers, unknownHost, now, Fails},
		"no name is known here":     {unknownHost, unknownHost, now, Unknown},
		"the follower just stopped": {answers, refuses, now - 2000, Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			given := Response{Address: "given:1", answered: true, voters: map[int32]string{1: "a:1", 2: "b:1"}}
			given.quorum = &kmsg.DescribeQuorumResponseTopicPartition{LeaderID: 1, CurrentVoters: []replicaState{
				{ReplicaID: 1, LastFetchTimestamp: now}, {ReplicaID: 2, LastFetchTimestamp: c.lastFetch},
			}}
			c.leader.Address, c.follower.Address = "a:1", "b:1"
			live := []Response{given, c.leader, c.follower}
			require.Equal(t, c.want == Holds, isSettled(live, time.Second), "a silence needs time to show")
			k := &checker{
				report: &Report{}, current: &Property{}, failing: map[int32]bool{}, unsure: map[int32]bool{},
				cluster: &cluster{asked: true, leader: 1, live: live, nodes: map[int32]*node{}},
			}
			k.voterAddresses()
			require.Equal(t, c.want, k.current.Status)
			require.Equal(t, c.want == Fails, len(k.report.Findings) > 0)
		})
	}
}
