package recovery

import (
	"fmt"
	"slices"
)

// A plan without changes is a success only if the operator has not asked for a restore. This file refuses the others, and
// says which flag does what was meant.

// leaveUnchanged ends a plan without changes. Apply must not succeed if that would pass for a restore. A dry run does, since it
// also serves to compare copies.
func (p *planner) leaveUnchanged(apply bool) (*Plan, error) {
	err := p.checkNothingToRestore()
	switch {
	case err == nil:
	case apply:
		return &Plan{Action: None, Copies: p.Copies}, err
	default:
		p.Steps = []string{err.Error() + "."}
	}
	return &p.Plan, nil
}

// checkNothingToRestore fails if the operator has passed a copy whose records the node will not get. A voter that merely lags is
// fine, since its leader has them.
func (p *planner) checkNothingToRestore() error {
	if waitsForRefill := len(p.own.damage) > 0; waitsForRefill {
		return nil
	}
	if p.own.history.end().end == 0 && p.chosen.history.end().end > 0 {
		return fmt.Errorf("%s has no records, and gets none from %s: to restore that copy, list the new voters with -voters. "+
			"If another voter is already recovered, pass its directory to -from", p.dir.path, p.chosen.dir)
	}
	own, chosen := p.own.history, p.chosen.history
	hasChosenLog := own.contains(chosen.end()) && chosen.contains(own.end())
	if p.Use != "" && !hasChosenLog && !p.isRecoveredFromChosen() {
		return fmt.Errorf("%s is intact, so it does not get the log of %s: to restore that copy, list the new voters with -voters",
			p.dir.path, p.chosen.dir)
	}
	losses := p.losses(p.own)
	i := slices.IndexFunc(losses, func(loss Loss) bool { return loss.Committed })
	switch {
	case i < 0 || p.AcceptLoss && p.isRecovered():
	case p.isRecovered():
		return fmt.Errorf("%s is already recovered, but lacks committed records of %s: to restore that copy, run -undo first. "+
			"To do without them, add -accept-loss", p.dir.path, losses[i].Copy)
	case p.isOnlyVoter():
		return fmt.Errorf("%s lacks committed records of %s, and has no other voter to get them from: to restore that copy, add -voters %d",
			p.dir.path, losses[i].Copy, p.node.ID)
	}
	return nil
}

// isRecovered reports whether the node's log ends with a recovery, after which no leader has been elected.
func (p *planner) isRecovered() bool {
	opened := p.own.history.last((*batch).opensEpoch)
	return opened != nil && opened.recovers()
}

// isRecoveredFromChosen reports whether the node already has the result of a recovery from the chosen copy.
func (p *planner) isRecoveredFromChosen() bool {
	return p.isRecovered() && p.own.history.endFor(p.chosen).compare(p.chosen.history.end()) == 0
}

func (p *planner) isOnlyVoter() bool {
	voters := p.contents.static
	if voters == nil {
		voters = p.oldVoters()
	}
	return slices.Equal(voters, []int32{int32(p.node.ID)})
}
