package campaign

// This file parses ranges of seeds.

import (
	"fmt"
	"iter"
	"math"
	"strconv"
	"strings"
)

// ParseSeeds parses lists of ranges.
func ParseSeeds(text string) ([][2]uint64, error) {
	var list [][2]uint64
	for part := range strings.SplitSeq(text, ",") {
		first, last, isRange := strings.Cut(part, "-")
		if !isRange {
			last = first
		}
		a, err := strconv.ParseUint(first, 10, 64)
		b, err2 := strconv.ParseUint(last, 10, 64)
		if err != nil || err2 != nil || b < a {
			return nil, fmt.Errorf("-seeds %q: want numbers and ranges, such as 7, 1-20 or 1-5,9", text)
		}
		list = append(list, [2]uint64{a, b})
	}
	return list, nil
}

// SeedsOf yields the seeds in ranges, and then continues with higher seeds while more returns true.
func SeedsOf(ranges [][2]uint64, more func() bool) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for i, r := range ranges {
			for seed := r[0]; seed <= r[1] || i == len(ranges)-1 && more(); seed++ {
				if !yield(seed) {
					return
				}
				if seed == math.MaxUint64 {
					break
				}
			}
		}
	}
}
