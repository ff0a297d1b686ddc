package recovery

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/quorumstate"
)

// This file decides on the log and the floor of a damaged node (Repair in spec/designs/recovery). The other copies are what its peers
// have sent, or the directories that an operator has named.

// proven returns the log that the node had, if some copies prove all of it, or nil. Two logs that have the same epoch at an
// offset agree up to there. all begins with r.
func (r *replica) proven(all []*replica) *history {
	if !r.knowsEnd || r.election == nil {
		return nil
	}
	for _, source := range all {
		candidate := source.join(all)
		if !candidate.contains(r.end) || candidate.start.end > r.end.end {
			continue
		}
		candidate = candidate.endingAt(r.end.end).startingAt(r.last.Marks.Start)
		if candidate.start.end == 0 {
			candidate.zero = r.zero
		}
		if _, err := r.plan(candidate); err == nil {
			return candidate
		}
	}
	return nil
}

// remaining returns the part of the node's log before the damage.
func (r *replica) remaining() *history { return r.join([]*replica{r}).startingAt(r.last.Marks.Start) }

// electionFor returns the node's epoch and vote with a floor, or a later epoch if the node needs that.
func (r *replica) electionFor(epoch int32, floor core.Position) quorumstate.Election {
	election := noVote(max(epoch, int32(floor.Epoch)))
	if r.election != nil && r.election.Epoch >= election.Epoch {
		election = *r.election
	}
	election.Floor = quorumstate.Floor{End: int64(floor.End), Epoch: int32(floor.Epoch)}
	return election
}

// knowsFloors reports whether the program that ran last would start with a floor.
func (r *replica) knowsFloors() bool { return r.hasFloor() || r.last.KnowsFloors }

// covers reports whether the log of a copy can stand for all records that the node is known to have had.
func (p *planner) covers(r *replica) bool {
	own, end := p.own, r.history.end()
	continues := end.epoch > own.history.end().epoch || r.history.contains(own.history.end())
	reaches := end.core().Reaches(own.bound()) || end.covers(own.claimed)
	return continues && reaches && r.history.contains(own.committedEnd())
}

const waitsForLeader = "The node does not know where its log ended, and waits for a leader to refill it. If the other voters " +
	"cannot elect one, take the best copy with -accept-loss, or rebuild the quorum with -voters."

// repair takes the steps of Heal: it patches the log, or stores a floor and cuts it. A copy that reaches the floor takes the
// place of the leader, and refills the log at once.
func (p *planner) repair() (err error) {
	own, c := p.own, &p.contents
	if own.backup { // the result would no longer be marked as one
		return fmt.Errorf("%s is a backup, and lacks the node's later records and votes: pass it to -from, with a new directory", own.dir)
	}
	if p.Use == "" && (own.isComplete() || !p.covers(p.chosen)) {
		p.chosen, c.history = own, own.history
	}
	voters := c.static
	if voters == nil {
		voters = p.oldVoters()
	}
	canUseFloor := own.knowsFloors() && !slices.Equal(voters, []int32{int32(p.node.ID)})
	var floor core.Position
	switch whole := own.proven(p.replicas); {
	case whole != nil && p.Use == "" && !own.hasFloor():
		p.chosen, c.history, c.isOwn = own, whole, true
	case !p.covers(p.chosen):
		return fmt.Errorf("%s had records up to offset %d, and no copy covers them all: add a recent copy of the leader with -from. "+
			"If a majority of the voters is lost, rebuild the quorum with -voters", own.dir, own.claimed.end)
	case c.history.end().core().Reaches(own.bound()), !canUseFloor && p.replacesTail():
	case canUseFloor && !p.AcceptLoss && own.hasFloor() && len(own.damage) == 1: // nothing but the floor
		p.Steps = []string{waitsForLeader}
		return nil
	case canUseFloor && !p.AcceptLoss:
		c.history, c.isOwn, floor = own.remaining(), true, own.bound()
		p.Changes = append(p.Changes, fmt.Sprintf("store a floor, because the node may have had more records of epoch %d or before", floor.Epoch))
		p.Warnings = append(p.Warnings, waitsForLeader)
	default:
		p.Losses = []Loss{own.unknownLoss(c.history.end().end)}
	}
	p.Changes = append(p.Changes, "rewrite the log from intact data, "+c.history.String())
	epoch := c.history.end().epoch
	if own.election == nil {
		epoch, err = p.newEpoch()
		p.Changes = append(p.Changes, fmt.Sprintf("move to epoch %d, because the node's last vote is unknown", epoch))
		p.Warnings = append(p.Warnings, "The quorum will hold one election when this node starts. If the quorum's epoch is already higher, pass it to -seen-epoch.")
	}
	c.election, c.committed = own.electionFor(epoch, floor), own.committedEnd().end
	if c.isOwn {
		c.committed = min(own.committed, c.history.end().end)
	}
	p.Action, p.Steps = Repair, []string{"Start the node."}
	return err
}

// replacesTail reports whether the new log has batches for all the damaged bytes that end the node's last segment. Two logs
// that end in one epoch have the same bytes, so the node's cannot have been longer.
func (p *planner) replacesTail() bool {
	own, h := p.own, p.contents.history
	if own.hasFloor() || own.last.LacksRecoveryPoint(own.claimed.end) || own.tailBytes == 0 {
		return false
	}
	if own.election == nil || h.end().epoch != own.epoch() {
		return false
	}
	replaced := int64(0)
	for _, b := range h.batches {
		if b.base >= own.segmentsEnd {
			replaced += int64(b.size)
		}
	}
	return replaced >= own.tailBytes
}
