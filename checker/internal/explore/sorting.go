package explore

import "sort"

// SortStable is slices.SortStableFunc for rarely used code. The compiler makes a copy of that function, of about
// 10 KB, for every element type, whereas package sort is compiled once.
func SortStable[T any](list []T, compare func(a, b T) int) {
	sort.SliceStable(list, func(i, j int) bool { return compare(list[i], list[j]) < 0 })
}
