package report

// This file lists the fields that differ between two states.

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
)

// Change is a field that differs between two states. If one state lacks the field, its value there is empty.
type Change struct{ Path, Old, New string }

func (c Change) String() string {
	switch "" {
	case c.Old:
		return "+ " + c.Path + ": " + c.New
	case c.New:
		return "- " + c.Path + ": " + c.Old
	default:
		removed, added, ok := c.items()
		if !ok {
			return c.Path + ": " + c.Old + " -> " + c.New
		}
		return c.Path + ": " + strings.Join(slices.Concat(removed, added), ", ")
	}
}

// items returns what was removed from a set, as "- item", and what was added, as "+ item". It returns false unless
// both values are in braces and share an item, since the whole values are then as short.
func (c Change) items() (removed, added []string, ok bool) {
	before, after := itemsOf(c.Old), itemsOf(c.New)
	left := map[string]int{}
	for _, item := range before {
		left[item]++
	}
	for _, item := range after {
		if left[item] > 0 {
			left[item]--
		} else {
			added = append(added, "+ "+item)
		}
	}
	for _, item := range before {
		if left[item] > 0 {
			left[item]--
			removed = append(removed, "- "+item)
		}
	}
	return removed, added, len(added) < len(after) && len(removed)+len(added) > 0
}

// itemsOf splits a value of the form {a, b}. It returns nil for any other.
func itemsOf(value string) (items []string) {
	if len(value) <= 2 || value[0] != '{' || value[len(value)-1] != '}' {
		return nil
	}
	value = value[1 : len(value)-1]
	from, depth, quoted := 0, 0, false
	for i := 0; i < len(value) && depth >= 0; i++ {
		switch c := value[i]; {
		case c == '"':
			quoted = !quoted
		case quoted && c == '\\':
			i++
		case quoted:
		case c == '{' || c == '[' || c == '(':
			depth++
		case c == '}' || c == ']' || c == ')':
			depth--
		case depth == 0 && strings.HasPrefix(value[i:], ", "):
			items, from = append(items, value[from:i]), i+2
		}
	}
	if depth != 0 || quoted {
		return nil
	}
	return append(items, value[from:])
}

// Changes lists the fields that differ, in the order of before. Fields that exist only in after come last.
func Changes(before, after []contract.Field) []Change {
	now := make(map[string]string, len(after))
	for _, f := range after {
		now[f.Path] = f.Value
	}
	var list []Change
	was := make(map[string]bool, len(before))
	for _, f := range before {
		was[f.Path] = true
		if v, ok := now[f.Path]; !ok || v != f.Value {
			list = append(list, Change{f.Path, f.Value, v})
		}
	}
	for _, f := range after {
		if !was[f.Path] {
			list = append(list, Change{f.Path, "", f.Value})
		}
	}
	return list
}
