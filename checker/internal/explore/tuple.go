package explore

// This file has the state of an interned System.

import "github.com/quorate/quorate/checker/contract"

// Tuple is a state of an interned System. It holds the numbers of the state's components in one cache line: the
// processes, the messages in flight (sorted and padded with 0), the ghost, and the budget counters. A seventh
// process reduces the maximum number of messages from six to five. With Info.AnyInFlight, the messages that do not fit
// are a numbered list (unlimited.go).
type Tuple [16]uint32

const (
	tupleNet     = 6 // the index of the first message, with up to six processes
	tupleGhost   = tupleNet + contract.MaxMessages
	tupleBudgets = tupleGhost + 1 // three words of four counters
)

func (t *Tuple) budget(b contract.Budget) uint8 {
	return uint8(t[tupleBudgets+b/4] >> (b % 4 * 8))
}

// spend counts one step of budget b. Its counter must be below its limit.
func (t *Tuple) spend(b contract.Budget) {
	t[tupleBudgets+b/4] += 1 << (b % 4 * 8)
}

func (t *Tuple) ghost() uint32 { return t[tupleGhost] }

// network returns the messages in flight.
func (e *tuples) network(t *Tuple) []uint32 {
	if first := t[e.net]; first&longNetwork != 0 {
		return *e.longNetworks.At(first &^ longNetwork)
	}
	x := e.net
	for x < tupleGhost && t[x] != 0 {
		x++
	}
	return t[e.net:x]
}

// slots is like network, but may add the number 0 for empty slots. A loop over it then has a constant length, which is faster.
func (e *tuples) slots(t *Tuple) []uint32 {
	if e.anyInFlight {
		return e.network(t)
	}
	return t[e.net : e.net+e.maxFlight]
}

// insert adds a message to the sorted list of n messages that starts at t[net].
func (t *Tuple) insert(net, n int, message uint32) {
	for x := net; x < net+n; x++ {
		other := t[x&15]
		t[x&15], message = min(other, message), max(other, message)
	}
	t[(net+n)&15] = message
}

// remove deletes message x from the list of n messages that starts at t[net].
func (t *Tuple) remove(net, n, x int) {
	for y := net + x; y+1 < net+n; y++ {
		t[y&15] = t[(y+1)&15]
	}
	t[(net+n-1)&15] = 0
}
