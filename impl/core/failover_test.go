package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// caughtUp returns a replica with two records that has fetched from leader 2 in epoch 2.
func caughtUp(t *testing.T, change func(*Config)) *rig {
	g := newRig(t, logOf(2, EpochStart{Epoch: 1}), change).follow(2)
	g.reply(2, Message{Leader: 2, HighWatermark: UnknownOffset})
	return g
}

func withID(id ReplicaID) func(*Config) { return func(c *Config) { c.ID = id } }

// reply answers the request in flight to a peer, in the replica's epoch.
func (g *rig) reply(from ReplicaID, m Message) {
	p := g.r.peer(from)
	require.True(g.t, p.busy, "no request to %d", from)
	m.Epoch = g.r.epoch
	g.answer(&Op{Peer: from, Correlation: p.correlation, Message: Message{Kind: p.kind}}, m)
}

func (g *rig) refuse(by ReplicaID) *rig {
	g.step(Input{Kind: InputRequestFailed, Peer: by, Correlation: g.r.peer(by).correlation, Error: BrokerNotAvailable, Refused: true})
	return g
}

// grantsPreVote reports the answer to a rival with a log of some length.
func (g *rig) grantsPreVote(rival ReplicaID, end Offset) bool {
	return g.ask(rival, Message{Kind: Vote, Epoch: g.r.epoch, PreVote: true, Offset: end, LastEpoch: 1}).Granted
}

// untilStanding lets time pass until the replica asks for pre-votes, and returns how long that has taken.
func (g *rig) untilStanding() Ticks {
	began := g.now
	for g.state().Role != Prospective {
		require.Less(g.t, g.now, began+10_000)
		g.tick(g.now + 1)
	}
	return g.now - began
}

func TestLeaderRefuses(t *testing.T) {
	for id, turn := range map[ReplicaID]Ticks{1: 10, 3: 20} {
		g := caughtUp(t, withID(id))
		require.False(t, g.grantsPreVote(4-id, 2))
		g.refuse(2)
		require.Equal(t, []string{actBecomeProspective, actAbandonPreVote}, g.actions())
		require.Nil(t, g.has(OpPersist))
		require.Equal(t, turn, g.untilStanding())
		require.Equal(t, Epoch(2), g.state().Epoch)

		g = caughtUp(t, withID(id)).refuse(2)
		require.True(t, g.grantsPreVote(4-id, 2))
		require.Equal(t, 100+turn, g.untilStanding())
	}
}

func TestLeaderAcceptsConnectionsAgain(t *testing.T) {
	g := caughtUp(t, nil).refuse(2)
	g.untilStanding()
	g.reply(2, Message{Leader: 2})
	require.Zero(t, g.request(2, Fetch).Message.MaxWait, "an answer is wanted at once")
	g.reply(2, Message{Leader: 2, HighWatermark: UnknownOffset})
	require.Positive(t, g.request(2, Fetch).Message.MaxWait)
	require.False(t, g.grantsPreVote(3, 2))
	require.Equal(t, g.r.cfg.FetchTimeout, g.untilStanding())
}

func TestDelayAfterResignation(t *testing.T) {
	for name, c := range map[string]struct {
		change    func(*Config)
		preferred []ReplicaKey
		delay     Ticks
	}{
		"second successor":      {nil, voters(3, 1), 10},
		"restarted leader":      {nil, nil, 10},
		"transfer to another":   {nil, voters(3), 1000},
		"GrantPreVoteAfterEnd":  {func(c *Config) { c.GrantPreVoteAfterEnd = true }, voters(3, 1), 10},
		"without Pre-Vote":      {func(c *Config) { c.PreVote = false }, voters(3, 1), 500},
		"never after the timer": {func(c *Config) { c.ElectionBackoffMax = 9000 }, voters(3), 2000},
	} {
		g := caughtUp(t, c.change)
		g.ask(2, Message{Kind: EndQuorumEpoch, Epoch: 2, Preferred: c.preferred})
		require.Equal(t, g.now+c.delay, g.r.follow.deadline, name)
		require.Equal(t, g.r.cfg.PreVote, g.grantsPreVote(3, 2), name)
	}
}

func TestOneOfTwoRivalsGivesWay(t *testing.T) {
	for name, c := range map[string]struct {
		id              ReplicaID
		rivalEnd        Offset
		rejectedEarlier bool
		standsAfter     Ticks
	}{
		"rival with a lower id":    {id: 3, rivalEnd: 2, standsAfter: 120},
		"rival with a higher id":   {id: 1, rivalEnd: 2},
		"rival with a longer log":  {id: 1, rivalEnd: 3, standsAfter: 110},
		"rival with a shorter log": {id: 3, rivalEnd: 1},
		// Kafka's voters never give way, so asking again would split the vote.
		"late rival":                    {id: 1, rivalEnd: 2, rejectedEarlier: true, standsAfter: 110},
		"late rival with a shorter log": {id: 1, rivalEnd: 1, rejectedEarlier: true, standsAfter: 10},
	} {
		g, rival := caughtUp(t, withID(c.id)), 4-c.id
		g.untilStanding()
		if c.rejectedEarlier {
			g.reply(rival, Message{Leader: 2})
		}
		g.grantsPreVote(rival, c.rivalEnd)
		require.Equal(t, c.standsAfter, g.untilStanding(), name)
	}
}

func TestFollowerAmongFiveKeepsItsTurnBesideANearbyRival(t *testing.T) {
	for roundTrip, delay := range map[Ticks]Ticks{1: 20, 40: 120} {
		g := caughtUp(t, func(c *Config) { c.ID, c.Voters = 3, voters(1, 2, 3, 4, 5) })
		g.tick(g.now + roundTrip)
		require.True(t, g.refuse(2).grantsPreVote(1, 2))
		require.Equal(t, delay, g.untilStanding())
	}
}

func TestGivingWayIsLimited(t *testing.T) {
	g := caughtUp(t, withID(3)).refuse(2)
	for _, delay := range []Ticks{120, 120, 0} {
		require.True(t, g.grantsPreVote(1, 2))
		require.Equal(t, delay, g.untilStanding())
	}
	g.tick(g.now + g.r.cfg.ElectionTimeout)
	require.True(t, g.grantsPreVote(1, 2))
	require.Equal(t, Ticks(120), g.untilStanding(), "an election timeout after the last time")
}

func TestVoterThatACandidateHasMissedStandsAgainTwice(t *testing.T) {
	g := caughtUp(t, nil)
	g.untilStanding()
	delayAfterEpoch := func(epoch Epoch) Ticks {
		g.answer(g.request(3, Vote), Message{Epoch: epoch, Leader: NoReplica, Error: FencedLeaderEpoch})
		return g.untilStanding()
	}
	require.Equal(t, Ticks(110), delayAfterEpoch(3))
	require.Equal(t, Ticks(110), delayAfterEpoch(4))
	require.GreaterOrEqual(t, delayAfterEpoch(5), g.r.cfg.ElectionTimeout)
}

func TestVoterWithTheLongerLogStandsSoon(t *testing.T) {
	g := caughtUp(t, nil)
	g.untilStanding()
	g.reply(2, Message{Leader: 2})
	g.reply(3, Message{Leader: 2})
	require.False(t, g.grantsPreVote(3, 1))
	require.Equal(t, Ticks(10), g.untilStanding(), "after its own pre-vote was too early")

	g = caughtUp(t, nil)
	require.False(t, g.ask(3, Message{Kind: Vote, Epoch: 3, Offset: 1, LastEpoch: 1}).Granted)
	require.False(t, g.grantsPreVote(3, 1))
	require.Equal(t, Ticks(10), g.untilStanding(), "after the rival has lost an election")

	g.follow(4)
	require.False(t, g.grantsPreVote(3, 1))
	require.Equal(t, g.r.cfg.FetchTimeout, g.untilStanding(), "not against a new leader")
}

func TestSplitVoteIsRetriedEarlyTwice(t *testing.T) {
	const roundTrip = 40
	g := caughtUp(t, nil)
	split := func() Ticks {
		g.untilStanding()
		g.reply(3, Message{Leader: NoReplica, Granted: true})
		g.tick(g.now + roundTrip)
		g.reply(3, Message{Leader: NoReplica})
		require.Equal(t, Candidate, g.state().Role)
		return g.untilStanding()
	}
	require.Equal(t, Ticks(100+2*roundTrip), split())
	require.Equal(t, Ticks(100+2*roundTrip), split())
	require.GreaterOrEqual(t, split(), g.r.cfg.ElectionTimeout-roundTrip)
	g.follow(9)
	g.r.earlyRetries = maxRetries // its first pre-votes against that leader were rejected
	require.Equal(t, Ticks(100+2*roundTrip), split(), "after the next leader")
}

func TestCandidatesOfASplitVoteRetryAtDifferentTimes(t *testing.T) {
	const roundTrip = 40
	for name, c := range map[string]struct {
		id         ReplicaID
		lostQuorum bool
		delay      Ticks
	}{
		"first voter":                      {id: 1, delay: 100 + 2*roundTrip},
		"third voter":                      {id: 3, delay: 100 + 6*roundTrip},
		"former leader without a majority": {id: 1, lostQuorum: true, delay: 600 + 2*roundTrip},
	} {
		g, other := caughtUp(t, withID(c.id)), 4-c.id
		g.untilStanding()
		g.reply(other, Message{Leader: NoReplica, Granted: true})
		g.r.lostQuorum = c.lostQuorum
		g.tick(g.now + roundTrip)
		g.reply(other, Message{Leader: NoReplica})
		require.Equal(t, c.delay, g.untilStanding(), name)
	}
}

func TestLeaderDeniesLeading(t *testing.T) {
	denied := func() *rig {
		g := caughtUp(t, nil)
		g.reply(2, Message{Leader: 2, Error: NotLeaderOrFollower})
		return g
	}
	require.True(t, denied().grantsPreVote(3, 2))
	require.Equal(t, Ticks(260), denied().untilStanding())

	g := denied()
	g.tick(g.now + g.r.cfg.RetryBackoff)
	require.Equal(t, Ticks(10), g.refuse(2).untilStanding(), "the leader has exited")

	g = denied()
	g.ask(2, Message{Kind: EndQuorumEpoch, Epoch: 2, Preferred: voters(3)})
	require.Equal(t, g.r.cfg.ElectionBackoffMax, g.untilStanding(), "it is a transfer")
}

func TestLeaderWithoutFetchesResignsEarly(t *testing.T) {
	g := newRig(t, DiskState{}, nil).lead()
	g.flush()
	require.Equal(t, g.now+3000, g.r.LeadsUntil(), "the voters may need long to store the epoch")
	g.reply(2, Message{Leader: 1})
	g.tick(g.now + 1999)
	require.Equal(t, Leader, g.state().Role)
	g.tick(g.now + 1)
	require.Equal(t, Resigned, g.state().Role)
}

func TestLeaderWithoutAMajorityStandsLast(t *testing.T) {
	for name, c := range map[string]struct {
		leads, delay Ticks
		deposedBy    MessageKind
	}{
		"resigned":               {3000, 500, Vote},
		"deposed by a leader":    {1500, 500, BeginQuorumEpoch},
		"deposed by a candidate": {1500, 500, Vote},
		"deposed early":          {900, 0, Vote},
	} {
		t.Run(name, func(t *testing.T) {
			g := newRig(t, DiskState{}, nil).lead()
			g.flush()
			g.reply(2, Message{Leader: 1})
			g.tick(g.now + c.leads)
			g.ask(2, Message{Kind: c.deposedBy, Epoch: 4})
			require.Equal(t, Epoch(4), g.state().Epoch)
			delayAsSuccessor := func(epoch Epoch, highWatermark Offset) Ticks {
				g.follow(epoch).reply(2, Message{Leader: 2, HighWatermark: highWatermark})
				g.ask(2, Message{Kind: EndQuorumEpoch, Epoch: epoch, Preferred: voters(1, 3)})
				return g.untilStanding()
			}
			require.Equal(t, c.delay, delayAsSuccessor(5, UnknownOffset))
			require.Zero(t, delayAsSuccessor(6, 1), "after a leader that has committed")
		})
	}
}

func TestLeaderThatNobodyReachesResignsSooner(t *testing.T) {
	const election = 30
	// elected returns a leader of epoch 3, of which voter 3 knows.
	elected := func(lastEpoch Epoch) *rig {
		g := newRig(t, logOf(2, EpochStart{Epoch: lastEpoch}), nil).follow(2)
		g.ask(2, Message{Kind: EndQuorumEpoch, Epoch: 2})
		g.untilStanding()
		g.reply(3, Message{Leader: 2, Granted: true})
		g.tick(g.now + election)
		g.reply(3, Message{Leader: NoReplica, Granted: true})
		g.flush()
		g.reply(3, Message{Leader: 1})
		return g
	}
	g := elected(2)
	require.Equal(t, g.now+2000, g.r.LeadsUntil(), "one voter cannot elect another leader")
	g.reply(2, Message{Leader: 1})
	require.Equal(t, g.now+250+2*election, g.out.Wake)
	g.tick(g.out.Wake)
	require.Equal(t, Resigned, g.state().Role)

	g = elected(1)
	g.reply(2, Message{Leader: 1})
	require.Equal(t, g.now+2000, g.r.LeadsUntil(), "the previous leader may have resigned too soon")

	g = elected(2)
	g.reply(2, Message{Leader: 1})
	g.ask(2, Message{Kind: Fetch, Epoch: 3, Offset: 9, LastEpoch: 2})
	require.Equal(t, g.now+2000, g.r.LeadsUntil(), "a diverging voter has connected")
}

func TestOneRefusalDeposesNoLeader(t *testing.T) {
	granted := func() *rig {
		g := caughtUp(t, nil).refuse(2)
		g.untilStanding()
		g.reply(3, Message{Leader: 2, Granted: true})
		require.Equal(t, Prospective, g.state().Role)
		return g
	}
	require.Equal(t, Candidate, granted().refuse(2).state().Role)

	g := granted()
	g.reply(2, Message{Leader: 2})
	require.Equal(t, Follower, g.state().Role)

	g = granted()
	require.Equal(t, g.now+100, g.out.Wake)
	g.tick(g.out.Wake)
	require.Equal(t, Candidate, g.state().Role, "the leader's address has become silent")
}

// The rival's pre-vote overtakes its rejection of this replica's, and the leader stays silent.
func TestCrossingPreVotes(t *testing.T) {
	g := caughtUp(t, nil)
	g.untilStanding()
	require.False(t, g.grantsPreVote(3, 1))
	g.reply(3, Message{Leader: 2})
	g.tick(g.now + 111)
	require.NotNil(t, g.request(3, Vote))
}

func TestRejectedPreVoteIsRetriedEarlyTwice(t *testing.T) {
	g := caughtUp(t, nil)
	for range 2 { // a served fetch allows new retries
		g.ask(2, Message{Kind: EndQuorumEpoch, Epoch: 2})
		g.untilStanding()
		for _, delay := range []Ticks{110, 110, 2000} {
			g.reply(2, Message{Leader: 2})
			g.reply(3, Message{Leader: 2})
			require.Equal(t, delay, g.untilStanding())
		}
		g.follow(2).reply(2, Message{Leader: 2, HighWatermark: UnknownOffset})
	}
}

func TestNoEarlyRetryAfterATimeoutWithoutARival(t *testing.T) {
	g := caughtUp(t, nil)
	require.False(t, g.grantsPreVote(3, 2), "a request before its own round does not count")
	g.untilStanding()
	g.reply(2, Message{Leader: 2})
	g.reply(3, Message{Leader: 2})
	require.Equal(t, g.r.cfg.FetchTimeout, g.untilStanding())
}

func TestPreVoteThatCanStillBeWonIsNotRepeated(t *testing.T) {
	rejectedOnce := func() *rig {
		g := caughtUp(t, func(c *Config) { c.Voters = voters(1, 2, 3, 4, 5) }).refuse(2)
		g.untilStanding()
		g.refuse(2).reply(3, Message{Leader: 2})
		return g
	}
	const roundTrip = 300
	g := rejectedOnce()
	g.tick(g.now + roundTrip)
	g.reply(4, Message{Leader: 2, Granted: true})
	g.reply(5, Message{Leader: 2, Granted: true})
	require.Equal(t, Candidate, g.state().Role)

	g = rejectedOnce()
	g.tick(g.now + roundTrip)
	g.reply(4, Message{Leader: 2})
	require.Equal(t, g.now+110+roundTrip, g.r.electionDeadline, "after the second rejection, it cannot win")
}

func TestTurnGrowsOnASlowDisk(t *testing.T) {
	for flush, turn := range map[Ticks]Ticks{1: 10, 8: 32, 300: 100} {
		g := newRig(t, DiskState{}, nil).lead()
		g.r.flushTime.latest = flush // it becomes the previous one
		g.now = g.r.flushTime.began + flush
		g.flush()
		g.follow(5).reply(2, Message{Leader: 2, HighWatermark: UnknownOffset})
		require.Equal(t, turn, g.refuse(2).untilStanding())

		g.reply(3, Message{Leader: 2})
		require.False(t, g.grantsPreVote(3, 0))
		require.Equal(t, Ticks(10), g.untilStanding(), "the only voter that can win asks again soon")
	}
}

func TestOneSlowFlushDoesNotLengthenTheTurn(t *testing.T) {
	g := newRig(t, DiskState{}, nil).lead()
	g.r.flushTime.latest = 1
	g.now = g.r.flushTime.began + 300
	g.flush()
	g.follow(5).reply(2, Message{Leader: 2, HighWatermark: UnknownOffset})
	require.Equal(t, Ticks(10), g.refuse(2).untilStanding())
}

func TestElectionTimerAllowsForStoringAVote(t *testing.T) {
	// extension returns the time that the timer gains if the latest step's store takes some time.
	extension := func(g *rig, store Ticks) Ticks {
		require.NotNil(t, g.has(OpPersist))
		before := g.r.electionDeadline
		g.now += store
		g.step(Input{Kind: InputVoteStored})
		return g.r.electionDeadline - before
	}
	asked := func(candidateEnd Offset) *rig {
		g := caughtUp(t, nil)
		g.ask(3, Message{Kind: Vote, Epoch: 3, Offset: candidateEnd, LastEpoch: 1})
		return g
	}
	require.Equal(t, Ticks(1800), extension(asked(2), 600), "a voter")
	require.Equal(t, Ticks(3000), extension(asked(2), 2500), "at most three election timeouts")
	require.Zero(t, extension(asked(1), 600), "a new epoch without a vote")

	g := caughtUp(t, nil)
	g.untilStanding()
	g.reply(3, Message{Leader: 2, Granted: true})
	require.Equal(t, Ticks(1800), extension(g, 600), "a candidate")
	require.Equal(t, Candidate, g.state().Role)

	g = asked(1)
	g.untilStanding()
	g.ask(2, Message{Kind: Vote, Epoch: 3, Offset: 2, LastEpoch: 1})
	require.Equal(t, Ticks(1800), extension(g, 600), "a voter that stands")
	require.Equal(t, Unattached, g.state().Role)
}
