package avro

import (
	"fmt"
	"slices"
	"strings"
)

// promotions lists, for each reader type, the other writer types that it can read.
var promotions = map[string][]string{
	"long": {"int"}, "float": {"int", "long"}, "double": {"int", "long", "float"}, "bytes": {"string"}, "string": {"bytes"},
}

// mismatch is a reason why a reader cannot read a writer's data.
type mismatch struct {
	problem string
	// field and cause replace problem if the mismatch is within a field of a record.
	field string
	cause *mismatch
}

func mismatchf(format string, args ...any) *mismatch {
	return &mismatch{problem: fmt.Sprintf(format, args...)}
}

func (m *mismatch) String() string {
	var path []string
	for ; m.cause != nil; m = m.cause {
		path = append(path, m.field)
	}
	if path == nil {
		return m.problem
	}
	return "field " + strings.Join(path, ".") + ": " + m.problem
}

// resolution applies Avro's schema resolution to a reader's and a writer's types.
type resolution struct {
	results map[[2]*node]*mismatch // cached results for named types; also nil while a pair is being compared
	steps   int
}

var tooLarge = &mismatch{}

// compare returns nil if r reads all values of w.
func (c *resolution) compare(r, w *node) *mismatch {
	c.steps++
	if c.steps > maxSteps {
		return tooLarge
	}
	switch {
	case w.kind == "union":
		for _, b := range w.branches {
			if m := c.compare(r, b); m != nil {
				return m
			}
		}
		return nil
	case r.kind == "union":
		return c.anyBranch(r, w)
	case !matches(r, w):
		return mismatchf("the reader's %s cannot read the writer's %s", r.label(), w.label())
	case r.element != nil:
		return c.compare(r.element, w.element)
	case r.name == "":
		return nil
	}
	pair := [2]*node{r, w}
	m, ok := c.results[pair]
	if !ok {
		c.steps += 20 * (1 + len(r.fields) + len(w.symbols))
		c.results[pair] = nil
		m = c.named(r, w)
		c.results[pair] = m
	}
	return m
}

// matches reports whether the kinds and names of two types agree. Namespaces count only in aliases.
func matches(r, w *node) bool {
	if r.kind != w.kind {
		return slices.Contains(promotions[r.kind], w.kind)
	}
	_, reader := split(r.name)
	_, writer := split(w.name)
	return reader == writer || slices.Contains(r.aliases, w.name)
}

// anyBranch returns nil if a branch of the union r reads w.
func (c *resolution) anyBranch(r, w *node) (m *mismatch) {
	if b := r.byLabel[w.label()]; b != nil {
		m = c.compare(b, w)
		if m == nil {
			return nil
		}
	}
	for _, b := range r.branches {
		c.steps += 1 + len(b.aliases)
		if b.label() != w.label() && matches(b, w) && c.compare(b, w) == nil {
			return nil
		}
	}
	if m == nil {
		m = mismatchf("the reader's union has no branch that reads the writer's %s", w.label())
	}
	return m
}

// named compares two records, enums or fixed types whose names match.
func (c *resolution) named(r, w *node) *mismatch {
	if r.size != w.size {
		return mismatchf("fixed %s has size %d in the reader and %d in the writer", r.name, r.size, w.size)
	}
	var missing []string
	for symbol := range w.symbols {
		if !r.symbols[symbol] && !r.hasDefault {
			missing = append(missing, symbol)
		}
	}
	if missing != nil {
		return mismatchf("the reader's enum %s has neither the symbol %s nor a default", r.name, slices.Min(missing))
	}
	for _, f := range r.fields {
		if m := c.field(f, w); m != nil {
			return &mismatch{field: f.name, cause: m}
		}
	}
	return nil
}

// field returns nil if a reader's field gets a value from the writer's record or from its default.
func (c *resolution) field(f *field, w *node) *mismatch {
	from := w.byName[f.name]
	for _, alias := range f.aliases {
		c.steps++
		if other := w.byName[alias]; other != nil && from != nil && other != from {
			return mismatchf("it matches both %s and %s of the writer", from.name, other.name)
		} else if other != nil {
			from = other
		}
	}
	switch {
	case from != nil:
		return c.compare(f.typ, from.typ)
	case !f.hasDefault:
		return mismatchf("the writer lacks it, and the reader has no default for it")
	}
	return nil
}
