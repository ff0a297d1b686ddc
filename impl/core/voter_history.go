package core

import "slices"

// A truncation may drop the current voter set, and a snapshot must hold the set that was in force at its end. So a replica
// keeps all sets from its log start on.
//
// Invariants: the offsets of the sets ascend. Two consecutive sets of the log differ by at most one voter, so that their
// majorities intersect. Only a recovery breaks that rule, while all voters are stopped (takeControls).

// voterHistory holds a log's voter sets in offset order (VoterSetHistory).
type voterHistory struct {
	static *VoterSet // the configured voters, which apply before the first set
	sets   []*VoterSet
}

func (h *voterHistory) last() *VoterSet {
	if n := len(h.sets); n > 0 {
		return h.sets[n-1]
	}
	return h.static
}

// at returns the last voter set before an offset.
func (h *voterHistory) at(end Offset) *VoterSet {
	for _, s := range slices.Backward(h.sets) {
		if s.Offset < end {
			return s
		}
	}
	return h.static
}

// mayFollow reports whether a set may be appended after the last one.
func (h *voterHistory) mayFollow(voters []Voter) bool {
	last := h.last()
	isFirstInLog := last.Offset < 0 // the configured voters or the zero checkpoint may differ between replicas
	return checkVoters(voters) == "" && (isFirstInLog || overlap(last.Voters, voters))
}

func (h *voterHistory) add(offset Offset, voters []Voter) {
	h.sets = append(h.sets, &VoterSet{Offset: offset, Voters: slices.Clone(voters)})
}

// cut removes the sets at or after an offset, and reports whether there were any (truncateNewEntries).
func (h *voterHistory) cut(to Offset) bool {
	n := len(h.sets)
	for n > 0 && h.sets[n-1].Offset >= to {
		n--
	}
	if n == len(h.sets) {
		return false
	}
	h.sets = slices.Clip(h.sets[:n])
	return true
}

// forget drops the sets that a log starting at the offset no longer needs (truncateOldEntries).
func (h *voterHistory) forget(start Offset) {
	for len(h.sets) > 1 && h.sets[1].Offset < start {
		h.sets = h.sets[1:]
	}
}

// overlap reports whether two sets differ by at most one added or removed voter, which guarantees that their
// majorities intersect. Kafka's VoterSet.hasOverlappingMajority also allows one addition together with one removal,
// which breaks that guarantee (docs/findings.md).
func overlap(a, b []Voter) bool {
	return differences(a, b) <= 1
}

// differences returns the number of voters that are in only one of two sets.
func differences(a, b []Voter) int { return outsiders(a, b) + outsiders(b, a) }

// outsiders returns the number of voters in a that are not in b.
func outsiders(a, b []Voter) (n int) {
	for _, v := range a {
		if !slices.ContainsFunc(b, func(w Voter) bool { return v.Key == w.Key }) {
			n++
		}
	}
	return n
}
