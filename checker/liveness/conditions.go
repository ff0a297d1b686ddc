package liveness

// maxConditions is the capacity of a conditionSet.
const maxConditions = 256

// conditionSet is a set of fairness conditions, by their index in Liveness.Fair. It is a struct because the compiler
// keeps four fields in registers, but not an array.
type conditionSet struct{ w0, w1, w2, w3 uint64 }

var allConditions = conditionSet{^uint64(0), ^uint64(0), ^uint64(0), ^uint64(0)}

func condition(i int) conditionSet {
	var words [maxConditions / 64]uint64
	words[i/64] = 1 << (i % 64)
	return conditionSet{words[0], words[1], words[2], words[3]}
}

func (a conditionSet) any() bool { return a.w0|a.w1|a.w2|a.w3 != 0 }

func (a conditionSet) or(b conditionSet) conditionSet {
	return conditionSet{a.w0 | b.w0, a.w1 | b.w1, a.w2 | b.w2, a.w3 | b.w3}
}

func (a conditionSet) and(b conditionSet) conditionSet {
	return conditionSet{a.w0 & b.w0, a.w1 & b.w1, a.w2 & b.w2, a.w3 & b.w3}
}

func (a conditionSet) without(b conditionSet) conditionSet {
	return conditionSet{a.w0 &^ b.w0, a.w1 &^ b.w1, a.w2 &^ b.w2, a.w3 &^ b.w3}
}

// conditionSets is a list of sets. Most models have at most 64 conditions, and then need one word for each set.
type conditionSets struct {
	isWide bool
	narrow []uint64
	wide   []conditionSet
}

func (c *conditionSets) at(i uint32) conditionSet {
	if c.isWide {
		return c.wide[i]
	}
	return conditionSet{w0: c.narrow[i]}
}

func (c *conditionSets) add(set conditionSet) {
	if c.isWide {
		c.wide = append(c.wide, set)
	} else {
		c.narrow = append(c.narrow, set.w0)
	}
}

// unmet returns the conditions that make a cycle unfair, given those that are enabled in all of its states, those that
// are enabled in some, and those that it takes.
func (g *liveGraph) unmet(always, ever, taken conditionSet) conditionSet {
	return always.and(g.weak).or(ever.and(g.strong)).without(taken)
}
