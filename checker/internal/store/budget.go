package store

// This file divides the memory limit of a search.

import "fmt"

// Budget divides a search's memory limit among its parts. It excludes the model's caches, whose size is not known
// in advance.
type Budget struct {
	Slots    int // slots in each of the two tables
	Filter   int // words in the filter
	Chunks   int // bytes of frontier in memory
	Deferred int // bytes of deferred states, for each worker
}

// These are the shares of the budget, in percent. The filter matters most, since each false positive costs a lookup
// on disk. If the budget is a quarter of the memory that the search would need, the filter has about ten bits per
// state.
const (
	tablesShare      = 45
	filterShare      = 30
	chunksShare      = 10
	deferredShare    = 15
	minDeferredBytes = 64 << 10
	minTableBytes    = 8 * quotaBlock * 8 // bytes for each worker in each table
)

// NewBudget divides mem bytes among the parts of a search.
func NewBudget(mem uint64, workers, chunkRoom int) (Budget, error) {
	part := func(share int) int { return int(mem / 100 * uint64(share)) }
	b := Budget{
		Slots: part(tablesShare) / 2 / 8, Filter: part(filterShare) / 8,
		Chunks: part(chunksShare), Deferred: part(deferredShare) / workers,
	}
	least := max(
		uint64(workers*minTableBytes+MinSlots*8)*2*100/tablesShare,
		uint64(workers*minDeferredBytes)*100/deferredShare,
		uint64((workers+1)*4*chunkRoom)*100/chunksShare,
	)
	if mem < least {
		return Budget{}, fmt.Errorf("a memory budget of %d bytes is too small: %d workers need at least %d", mem, workers, least)
	}
	return b, nil
}
