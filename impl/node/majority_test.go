package node

import (
	"testing"

	"github.com/quorate/quorate/impl/core"
	"github.com/stretchr/testify/require"
)

// A removal or an addition is refused if half of the resulting voters are down.
func TestChangesNeedLiveMajority(t *testing.T) {
	t.Parallel()
	c := newDynamicCluster(t, 5)
	c.calm, c.trace = true, false
	for i := range 5 {
		if c.start(i); i > 0 {
			c.add(i)
		}
	}
	c.propose("x")
	leader := c.leader()
	c.kill(3)
	c.kill(4)
	err := leader.RemoveVoter(t.Context(), c.key(1))
	require.ErrorIs(t, err, ErrNoMajority)
	require.Equal(t, core.InvalidRequest, err.(*OpError).Code)

	// A node with another directory at the address of a voter does not stand in for it.
	c.disks[3]++
	c.start(3)
	require.ErrorIs(t, leader.RemoveVoter(t.Context(), c.key(1)), ErrNoMajority)
	require.Len(t, leader.State().VoterSet.Voters, 5)

	c.remove(c.key(4))
	c.remove(c.key(1))
	c.kill(2) // of the voters 1, 3 and 4, only the leader is left
	require.ErrorIs(t, leader.AddVoter(t.Context(), c.voter(1)), ErrNoMajority)
	require.Len(t, leader.State().VoterSet.Voters, 3)
}
