// Package shrink reduces the input of a failing test.
package shrink

import "slices"

// List leaves out ever smaller groups of elements, from the end backwards, as long as fails accepts the rest. It returns
// the last list that fails accepted, or the whole list. The last groups are single elements.
func List[L ~[]T, T any](list L, fails func(L) bool) L {
	for size := max(len(list)/2, 1); size > 0; size /= 2 {
		for end := len(list); end > 0; end -= size {
			if shorter := slices.Concat(list[:max(end-size, 0)], list[end:]); fails(shorter) {
				list = shorter
			}
		}
	}
	return list
}
