package recovery

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/quorumstate"
)

// This file makes a repair by hand follow the action LoseRecords of the specification, as the automatic one does.

// planFloor gives the repaired node a floor if its new log may lack records that it has acknowledged. Where a floor cannot
// work, or the operator accepts the loss, it lists those records as lost instead.
func (p *planner) planFloor() {
	own, election, end := p.own, &p.contents.election, p.contents.history.end()
	epoch := own.epoch()
	if !own.hasElection {
		epoch = election.Epoch // the only bound on the lost one
	}
	usable := p.canUseFloor()
	knowsEnd := !own.lostEnd || !usable && p.replacesTail()
	floor := core.LoseRecords(core.Epoch(epoch), own.floor(), own.claimed.core(), knowsEnd)
	election.Floor = quorumstate.Floor{}
	switch {
	case end.core().Reaches(floor):
	case usable && !p.AcceptLoss:
		election.Floor = quorumstate.Floor{End: int64(floor.End), Epoch: int32(floor.Epoch)}
		p.Changes = append(p.Changes, fmt.Sprintf("store a floor, because the node may have had more records of epoch %d or before", floor.Epoch))
		p.Warnings = append(p.Warnings, "The node does not know where its log ended, and waits for a leader to refill it. "+
			"If the other voters cannot elect one, rebuild the quorum with -voters.")
	default:
		p.Losses = append(p.Losses, Loss{Copy: own.dir, From: end.end, To: end.end, Unreadable: true})
		p.Warnings = append(p.Warnings, unknownEndWarning("The node"))
	}
}

// canUseFloor reports whether the node would start with a floor, and has another voter that could refill its log.
func (p *planner) canUseFloor() bool {
	voters := p.staticVoters()
	if voters == nil {
		voters = p.oldVoters()
	}
	isOnlyVoter := slices.Equal(voters, []int32{int32(p.node.ID)})
	knowsFloors := p.own.hasFloor() || p.own.last != nil && p.own.last.KnowsFloors
	return knowsFloors && !isOnlyVoter
}

// replacesTail reports whether the new log has batches for all the damaged bytes that end the node's last segment. Two logs
// that end in one epoch have the same bytes, so the node's cannot have been longer.
func (p *planner) replacesTail() bool {
	own, h := p.own, p.contents.history
	if own.last == nil || own.last.LacksRecoveryPoint(own.claimed.end) || own.tailBytes == 0 {
		return false
	}
	if !own.hasElection || h.end().epoch != own.epoch() {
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

// warnOfUnknownEnds names the copies that may have had records which a rebuilt quorum lacks, although none can be listed.
func (p *planner) warnOfUnknownEnds() {
	for _, r := range p.replicas {
		switch {
		case !r.lostEnd || len(r.damage) == 0 && !r.damagedTail:
		case r == p.own:
			p.Warnings = append(p.Warnings, unknownEndWarning("The node"))
		default:
			p.Warnings = append(p.Warnings, unknownEndWarning("The node of "+r.dir))
		}
	}
}

func unknownEndWarning(node string) string {
	return node + " does not know where its log ended. " +
		"Records that it has acknowledged are lost, unless it is certain that one of the copies has them."
}
