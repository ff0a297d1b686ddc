//go:build !race

package store

import "syscall"

// advise requests huge pages, which reduce the TLB misses of random lookups.
func advise(b []byte) {
	const hugePage = 2 << 20
	if len(b) >= hugePage {
		_ = syscall.Madvise(b, syscall.MADV_HUGEPAGE)
	}
}
