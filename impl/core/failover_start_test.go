package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// standingAtStart returns voter 1 of three, which has just started and asks for pre-votes.
func standingAtStart(t *testing.T) *rig {
	g := newRig(t, logOf(2, EpochStart{Epoch: 1}), func(c *Config) { c.AsksAllAtStart = true })
	g.untilStanding()
	return g
}

func (g *rig) preVote(from ReplicaID, granted bool) {
	g.reply(from, Message{Leader: NoReplica, PreVote: true, Granted: granted})
}

func TestStartingVoterWaitsForAllAnswers(t *testing.T) {
	for name, ends := range map[string]func(*rig){
		"a grant":              func(g *rig) { g.preVote(3, true) },
		"a refused connection": func(g *rig) { g.refuse(3) },
		"half a timeout":       func(g *rig) { g.tick(g.now + g.r.cfg.ElectionTimeout/2) },
	} {
		g := standingAtStart(t)
		g.preVote(2, true)
		require.Equal(t, Prospective, g.state().Role, name)
		ends(g)
		require.Equal(t, Candidate, g.state().Role, name)
	}
}

func TestStartingVoterGivesWayOnce(t *testing.T) {
	g := standingAtStart(t)
	g.preVote(2, true)
	g.preVote(3, false)
	require.Equal(t, Unattached, g.state().Role)
	require.Equal(t, g.r.cfg.ElectionTimeout+g.r.turn(), g.untilStanding())
	g.preVote(2, true)
	require.Equal(t, Candidate, g.state().Role, "a majority is enough the second time")
}

func TestRestartedVoterWithALongerLogStandsInItsTurn(t *testing.T) {
	for name, leader := range map[string]ReplicaID{"follower": 2, "leader": 1} {
		disk := file(1, leader, NoReplica)
		disk.LogEnd, disk.Epochs = 2, []EpochStart{{Epoch: 1}}
		g := newRig(t, disk, func(c *Config) { c.AsksAllAtStart = true })
		require.False(t, g.grantsPreVote(3, 1), name)
		turn := g.r.turn()
		g.tick(g.now + turn)
		require.NotContains(t, []Role{Follower, Resigned}, g.state().Role, name)
	}
}
