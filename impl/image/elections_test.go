package image

import (
	"testing"

	"github.com/quorate/quorate/kafka/records"
	"github.com/stretchr/testify/require"
)

func TestElections(t *testing.T) {
	for name, c := range map[string]struct {
		leader int32
		state  int8
		want   Elections
	}{
		"none":                  {NoChange, -1, Elections{}},
		"offline":               {NoLeader, -1, Elections{}},
		"from the ISR":          {2, -1, Elections{}},
		"from the ELR":          {3, -1, Elections{FromELR: 1}},
		"unclean":               {4, recovering, Elections{Unclean: 1}},
		"end of a reassignment": {4, -1, Elections{}},
	} {
		m, id := New(), records.UUID{1}
		for _, r := range []records.Record{
			&records.TopicRecord{Name: "t", TopicID: id},
			&records.PartitionRecord{TopicID: id, Leader: 1, Replicas: []int32{1, 2, 3, 4}, Isr: []int32{1, 2}, EligibleLeaderReplicas: []int32{3}},
			&records.PartitionChangeRecord{TopicID: id, Leader: c.leader, Isr: []int32{max(1, c.leader)}, LeaderRecoveryState: c.state},
		} {
			require.NoError(t, m.Replay(r, 0))
		}
		require.Equal(t, c.want, m.Elections, name)
	}
}
