package modelbased_test

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/spec/kraft"
)

// This file compares timers. After each step, a core must have restarted the timer of its role if the specification has, and
// must have left it alone otherwise.
//
// The specification has no failover. One rule allows for that: a replica without a working leader may choose another length for
// its timer. It may shorten it in any step, and a restart may be short, or add up to half an election timeout.
// Otherwise it may postpone a short timer only when it answers a pre-vote, to give way to its sender.
//
// A timer is of no use unless the core also asks its driver to be woken by then.

// timer follows a replica's timer from one comparison to the next.
type timer struct {
	// deadline is the core's at the last comparison. fields has the values of all its timers then, since those of the other
	// roles keep their last value.
	deadline core.Ticks
	which    int // the timer that has that deadline
	fields   [numTimers]core.Ticks
	// isReset is set if the specification has restarted the timer since then, and resetBy is the last action that did.
	isReset bool
	resetBy kraft.ActionID
	// mayGiveWay is set if the replica has answered a pre-vote since then.
	mayGiveWay bool
	wake       core.Ticks // of the core's last step
	fetchers   kraft.Set  // the voters that have counted for check-quorum since the last restart
}

// apply notes the effect of the action that ctx has just taken.
func (t *timer) apply(ctx *kraft.Ctx, a kraft.ActionID, r *kraft.Replica, m *kraft.Msg) {
	t.mayGiveWay = t.mayGiveWay || a == kraft.ActionHandleVoteRequest && m.PreVote
	switch ctx.Timer {
	case kraft.TimerReset:
		t.restart(a)
	case kraft.TimerFetched:
		t.fetchers = t.fetchers.With(m.Src)
		if ctx.Rules.KeepsQuorum(ctx, r, t.fetchers) {
			t.restart(a)
		}
	}
}

func (t *timer) restart(by kraft.ActionID) {
	t.isReset, t.resetBy, t.fetchers = true, by, 0
}

// fullLength returns the range of a timer's length after a restart, as in Kafka.
func fullLength(role kraft.Role) (least, most core.Ticks) {
	switch role {
	case kraft.Follower:
		return longTimeout, longTimeout
	case kraft.Leader:
		return longTimeout * 3 / 2, longTimeout * 3 / 2
	}
	return longTimeout, 2*longTimeout - 1
}

const (
	// shortPercent is the largest share of its full length that a short timer has. The clock hardly moves between two steps, so a
	// timer that has missed its restart has more left, and does not pass for a short one.
	shortPercent = 90
	// longestHandicap is what the failover may add to a restart.
	longestHandicap = longTimeout / 2
)

// hasWorkingLeader reports whether a replica leads and has committed a record, or has fetched from a replica that still leads.
func (c *cluster) hasWorkingLeader(r *kraft.Replica) bool {
	switch r.Role {
	case kraft.Leader:
		return r.HighWatermark != kraft.Unknown
	case kraft.Follower:
		leader := &c.members[r.Election.Leader.Index()].spec
		return r.HasFetched && leader.Role == kraft.Leader && leader.Election.Epoch == r.Election.Epoch
	}
	return false
}

// needsTimer reports whether a replica's timer may have any effect.
func (c *cluster) needsTimer(r *kraft.Replica) bool {
	switch r.Role {
	case kraft.Leader:
		return c.ctx.VoterSet(r) != kraft.SetOf(r.ID)
	case kraft.Unattached:
		return c.ctx.Rules.Electable(&c.ctx, r)
	}
	return true
}

// compareTimer checks a core's timer after a step.
func (c *cluster) compareTimer(n *member) error {
	t, r := &n.timer, &n.spec
	deadline := n.deadline()
	left := deadline - n.now
	least, most := fullLength(r.Role)
	which := n.roleTimer()
	isRestarted := t.isReset && *n.timerField(which) != t.fields[which] && left >= least
	mayChoose := !c.hasWorkingLeader(r)
	beginsBackoff := which == backoffTimer && t.which != backoffTimer // the specification has no separate timer for it
	isShortened := left <= least*shortPercent/100 && (t.isReset || beginsBackoff || t.mayGiveWay || deadline <= t.deadline)
	switch {
	case deadline == core.Never && !c.needsTimer(r):
	case deadline != core.Never && deadline == t.deadline && !t.isReset:
	case isRestarted && left <= most:
		c.coverage.fullTimers[t.resetBy] = true
	case mayChoose && (isShortened || isRestarted && left <= most+longestHandicap):
		c.coverage.otherTimers[t.resetBy] = c.coverage.otherTimers[t.resetBy] || t.isReset
	case t.isReset:
		return fmt.Errorf("%v: timer: %s restarts it with %d to %d ticks, but it goes from %d to %d as %s",
			n.id, t.resetBy, least, most, t.deadline-n.now, left, text(r))
	default:
		return fmt.Errorf("%v: timer: the specification leaves it running, but it goes from %d to %d ticks as %s",
			n.id, t.deadline-n.now, left, text(r))
	}
	// ageTimer may have taken a tick off since the last step. A verification pauses a follower's timer.
	if isRunning := left > 0 && !verifyingOf(n.unwrapped).Bool(); isRunning && t.wake-1 > deadline {
		return fmt.Errorf("%v: timer: it expires in %d ticks, but the core sleeps for %d as %s", n.id, left, t.wake-n.now, text(r))
	}
	n.ageTimer()
	t.deadline, t.which = n.deadline(), which
	t.isReset, t.mayGiveWay = false, false
	for which := range t.fields {
		t.fields[which] = *n.timerField(which)
	}
	return nil
}

// checkTimers requires that each action which restarts the timer has been seen to give it its full length. Otherwise a timer that
// is always wrong could pass for one of the failover's.
func (v *coverage) checkTimers(t *testing.T) {
	for a, hasOther := range v.otherTimers {
		assert.True(t, v.fullTimers[a] || !hasOther, "%v never restarts the timer with its full length", kraft.ActionID(a))
	}
}

// The timers of a core.
const (
	checkQuorumTimer = iota
	fetchTimer
	electionTimer
	backoffTimer // of a candidate without Pre-Vote that has lost
	numTimers
)

var (
	timerFields = [numTimers]func(*core.Replica) reflect.Value{
		checkQuorumTimer: coreField("lead", "checkQuorum"),
		fetchTimer:       coreField("follow", "deadline"),
		electionTimer:    coreField("electionDeadline"),
		backoffTimer:     coreField("nominee", "backoffUntil"),
	}
	backingOffOf = coreField("nominee", "backingOff")
)

func (n *member) timerField(which int) *core.Ticks {
	return (*core.Ticks)(timerFields[which](n.unwrapped).Addr().UnsafePointer())
}

// roleTimer returns the timer that runs in a core's role.
func (n *member) roleTimer() int {
	switch role := n.spec.Role; {
	case role == kraft.Leader:
		return checkQuorumTimer
	case role == kraft.Follower:
		return fetchTimer
	case role == kraft.Candidate && backingOffOf(n.unwrapped).Bool():
		return backoffTimer
	}
	return electionTimer
}

// deadline returns the time at which a core's timer fires.
func (n *member) deadline() core.Ticks {
	if n.spec.Role == kraft.Leader {
		return n.unwrapped.LeadsUntil() // includes a new leader's wait for its first fetch
	}
	return *n.timerField(n.roleTimer())
}

// ageTimer takes one tick off a fresh timer, so that its next restart shows although the clock has not moved. Moving the clock
// instead would end the core's other waits, in steps where the graph does not.
func (n *member) ageTimer() {
	at := n.timerField(n.roleTimer())
	if least, _ := fullLength(n.spec.Role); *at != core.Never && *at >= n.now+least {
		*at--
	}
}
