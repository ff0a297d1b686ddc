package segments

import (
	"maps"
	"slices"
)

// Disks that return to older copies count their starts again. The files before and after then contradict each other as those
// of two runs do, and checking them separately would hide what the disks have lost. But tests that are cloned from one
// disk contradict each other too. This file tells the two apart, as far as the files can.

// inSequence returns two groups in their order, if they were recorded on the same disks, one after the other.
func inSequence(a, b *group) (earlier, later *group, ok bool) {
	if !intersect(a.nodes, b.nodes) || !intersect(a.known().disks, b.known().disks) {
		return nil, nil, false
	}
	if a.facts.time == noSpan || b.facts.time == noSpan || a.facts.time.overlaps(b.facts.time) || a.facts.rewrites(b.facts) {
		return nil, nil, false
	}
	if b.facts.time.last < a.facts.time.first {
		return b, a, true
	}
	return a, b, true
}

// resumesInPlace reports whether one group continues the other's recording in the same directory, after a gap. A disk that is in its
// first start may instead be a clone of one that had never run.
func resumesInPlace(a, b *group) bool {
	if !intersect(a.homes, b.homes) {
		return false
	}
	_, later, ok := inSequence(a, b)
	if !ok || later.beginsRecording() || a.conflict(b) != nil {
		return false
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(later.facts.lives)), func(l life) bool { return l.firstStart > 1 })
}

// mayHaveGoneBack reports whether two groups that were not joined may be one cluster before and after a rollback.
func mayHaveGoneBack(a, b *group) bool {
	if !intersect(a.nodes, b.nodes) || !intersect(a.known().disks, b.known().disks) || a.facts.rewrites(b.facts) {
		return false
	}
	same, different := a.facts.compare(b.facts)
	if same > 0 && different > 0 { // they have a common past, as if the recordings have gone back with the disks
		return true
	}
	earlier, later, ok := inSequence(a, b)
	if !ok {
		return false
	}
	if !later.beginsRecording() { // the gap may hide any loss
		return true
	}
	for disk, after := range later.facts.lives {
		before, isShared := earlier.facts.lives[disk]
		mayBeClone := after.firstStart == before.firstStart && earlier.beginsRecording()
		if isShared && !mayBeClone && (different > 0 || after.shortest < before.committed) {
			return true
		}
	}
	return false
}

// beginsRecording reports whether a group has the first file of each of its nodes.
func (g *group) beginsRecording() bool {
	begins := map[int32]bool{}
	for _, p := range g.parts {
		if p.header.Previous == 0 {
			begins[p.node] = true
		}
	}
	return len(begins) == len(g.nodes)
}
