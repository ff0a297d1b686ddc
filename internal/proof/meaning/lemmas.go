package meaning

// This file is not trusted. The part "axioms" proves its statement from the contracts, and only the other parts assume it.

// KeepsPrefix spares the solver a long search for why an append leaves the older records alone.
func KeepsPrefix(x, y Log, end Offset) bool {
	return !begins(x, y) || end > x.End() || new(upTo(x, end)).SameAs(new(upTo(y, end)))
}
