package kraft

// Timers. A replica has one timer, whose meaning depends on its role: the fetch timer of a follower, the
// check-quorum timer of a leader, and the election timer otherwise. It is not part of the state.
// Actions report their effect on it in [Ctx.Timer], and models without time ignore that. Packages
// live and timers use it.

// TimerEffect is the effect of an action on its replica's timer.
type TimerEffect uint8

// Effects on the timer.
const (
	// TimerRuns leaves the timer running.
	TimerRuns TimerEffect = iota
	// TimerReset restarts the timer.
	TimerReset
	// TimerFetched counts the message's sender towards check-quorum. The timer restarts once [Rules.KeepsQuorum]
	// accepts the counted replicas.
	TimerFetched
)

func (c *Ctx) resetTimer() { c.Timer = TimerReset }

// heard resets a follower's timer on a fetch response from its leader. FollowerState.resetFetchTimeout.
//
// Rules:
//
//	Hears(e, _) = e == NoErrorCode
func (c *Ctx) heard(r *Replica, m *Msg) {
	if r.Role == Follower && m.Src == r.Election.Leader && m.Epoch == r.Election.Epoch && c.Rules.Hears(m.Error, m.Records.End()) {
		c.resetTimer()
	}
}

// fetchedBy counts a voter's request towards check-quorum. LeaderState.updateCheckQuorumForFollowingVoter.
func (c *Ctx) fetchedBy(r *Replica, m *Msg) {
	if c.VoterSet(r).Has(m.Src) {
		c.Timer = TimerFetched
	}
}
