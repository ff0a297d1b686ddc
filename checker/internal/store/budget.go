package store

import "fmt"

// Budget divides a search's memory limit among its parts. It excludes the model's caches, whose size is not known
// in advance.
type Budget struct {
	Slots    int // of each of the two tables
	Filter   int // words
	Chunks   int // bytes of frontier in memory
	Suspects int // bytes of states put aside, for each worker
}

// The shares, in percent. The filter matters most, since each false positive costs a lookup on disk. With a quarter
// of the memory that a search would need, it has about ten bits per state.
const (
	tablesShare   = 45
	filterShare   = 30
	chunksShare   = 10
	suspectsShare = 15
	leastSuspects = 64 << 10
	leastForTable = 8 * quotaBlock * 8 // bytes for each worker in each table
)

// NewBudget shares out mem bytes.
func NewBudget(mem uint64, workers, chunkRoom int) (Budget, error) {
	part := func(share int) int { return int(mem / 100 * uint64(share)) }
	b := Budget{
		Slots: part(tablesShare) / 2 / 8, Filter: part(filterShare) / 8,
		Chunks: part(chunksShare), Suspects: part(suspectsShare) / workers,
	}
	least := max(
		uint64(workers*leastForTable+LeastSlots*8)*2*100/tablesShare,
		uint64(workers*leastSuspects)*100/suspectsShare,
		uint64((workers+1)*4*chunkRoom)*100/chunksShare,
	)
	if mem < least {
		return Budget{}, fmt.Errorf("a memory budget of %d bytes is too small: %d workers need %d at least", mem, workers, least)
	}
	return b, nil
}
