package report

// This file suggests the nearest known name for a misspelt one.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Unknown returns the error for an unknown name. It lists the known names and suggests the nearest.
func Unknown(kind, name string, known []string) error {
	if len(known) == 0 {
		return fmt.Errorf("unknown %s %q; there are none", kind, name)
	}
	hint := cmp.Or(NearestOf(name, known), ".")
	return fmt.Errorf("unknown %s %q%s Known: %s", kind, name, hint, strings.Join(known, ", "))
}

// Nearest returns the known name most similar to name, ignoring case, or "" if none is close.
func Nearest(name string, known []string) string {
	best, least := "", max(2, len(name)/3)+1
	for _, k := range known {
		if d := distance(strings.ToLower(name), strings.ToLower(k)); d < least {
			best, least = k, d
		}
	}
	return best
}

// NearestOf returns a "did you mean" suffix for the most similar known name, or "" if none is close.
func NearestOf(name string, known []string) string {
	nearest := slices.MinFunc(known, func(a, b string) int {
		return distance(name, a) - distance(name, b)
	})
	if distance(name, nearest) > max(2, len(name)/3) {
		return ""
	}
	return fmt.Sprintf(", did you mean %q?", nearest)
}

// distance returns the edit distance between a and b.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost++
			}
			diagonal = row[j+1]
			row[j+1] = min(cost, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
