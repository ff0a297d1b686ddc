package timers

import "github.com/quorate/quorate/spec/kraft"

// This file has the timers of the releases up to 0.10, by which their checkpoints resume.

// Correction describes how the rules have changed since those releases.
const Correction = "check-quorum now counts only valid fetches, and a follower that becomes unattached restarts its timer"

func (r *Rules) uncorrect() { r.isUncorrected = true }

// formerEffect returns the effect that an action had on the timer in those releases. The action has led from old to now, has sent
// some messages, and has the given effect today.
func formerEffect(a kraft.ActionID, old, now *Node, sent []kraft.Msg, effect kraft.TimerEffect) kraft.TimerEffect {
	hasLostLeader := old.Role == kraft.Follower && now.Role == kraft.Unattached
	switch {
	case hasLostLeader && now.Election.Voted == kraft.Nobody: // a vote has always restarted the timer
		return kraft.TimerRuns
	case a == kraft.ActionInstallSnapshot:
		return kraft.TimerRuns
	case a == kraft.ActionHandleFetchRequest && len(sent) > 0 && sent[0].Error == kraft.NoErrorCode:
		return kraft.TimerFetched
	}
	return effect
}
