package value

// This file looks values up in a dictionary by their memory, without encoding them.

import (
	"math/bits"
	"slices"
	"unsafe"
)

const (
	slotBits = 11
	spread   = 0x9e3779b97f4a7c15
	// maxRemembered is the number of values after which a numberer starts again.
	maxRemembered = 512
)

// numberer finds the numbers of a dictionary's values for one goroutine. It remembers values by their memory, in
// which a string is an address and a length, so it seldom reads a string.
type numberer struct {
	*dictionary
	small      uintptr // a copy, which saves a load
	memory     []word  // at least as many as first, padded with empty ones
	first      [8]word // a copy, for number
	words      int     // the number of words that are not empty
	slots      [1 << slotBits]numbererSlot
	remembered []uint64 // the words of each value
	texts      []string // keeps the remembered addresses from being reused
	key        []byte
	// recent is a faster cache for a dictionary of strings.
	recent [64]struct {
		text   string
		number byte
	}
}

// numbererSlot is one entry of a numberer's table.
type numbererSlot struct {
	start  uint16 // of a value in remembered
	used   bool
	number byte
}

func newNumberer(d *dictionary) *numberer {
	words := slices.Clone(d.words)
	for _, offset := range d.strings {
		for at := uintptr(0); at < unsafe.Sizeof(""); at += 8 {
			words = append(words, word{offset + at, 1<<64 - 1})
		}
	}
	n := &numberer{dictionary: d, small: d.small, words: len(words)}
	n.memory = append(words, n.first[copy(n.first[:], words):]...)
	return n
}

// number returns the number of a value, or 0. Loops over the first words would be slower.
func (n *numberer) number(p unsafe.Pointer) byte {
	var padded, e, f, g, h uint64
	if n.small > 0 {
		padded = n.loadSmall(p)
		p = unsafe.Pointer(&padded)
	}
	a, b, c, d := n.first[0].load(p), n.first[1].load(p), n.first[2].load(p), n.first[3].load(p)
	sum := a + bits.RotateLeft64(b, 13) + bits.RotateLeft64(c, 26) + bits.RotateLeft64(d, 39)
	if n.words > 4 {
		e, f, g, h = n.first[4].load(p), n.first[5].load(p), n.first[6].load(p), n.first[7].load(p)
		sum += bits.RotateLeft64(e, 52) + bits.RotateLeft64(f, 7) + bits.RotateLeft64(g, 20) + bits.RotateLeft64(h, 46)
	}
	if found := &n.slots[firstSlot(sum)]; found.used && n.words <= 8 {
		k := (*[8]uint64)(unsafe.Add(unsafe.Pointer(unsafe.SliceData(n.remembered)), 8*uintptr(found.start)))
		if (a^k[0])|(b^k[1])|(c^k[2])|(d^k[3])|(e^k[4])|(f^k[5])|(g^k[6])|(h^k[7]) == 0 {
			return found.number
		}
	}
	return n.search(p, sum)
}

func firstSlot(sum uint64) uint64 { return (sum ^ sum>>32) * spread >> (64 - slotBits) }

// search is number for any value, given the sum of its first words.
func (n *numberer) search(p unsafe.Pointer, sum uint64) byte {
	for _, w := range n.memory[len(n.first):] {
		sum = bits.RotateLeft64(sum, 13) + w.load(p)
	}
	slot := firstSlot(sum)
	for ; n.slots[slot].used; slot = (slot + 1) % (1 << slotBits) {
		known, differ := n.remembered[n.slots[slot].start:], uint64(0)
		for i, w := range n.memory {
			differ |= w.load(p) ^ known[i]
		}
		if differ == 0 {
			return n.slots[slot].number
		}
	}
	return n.remember(p, slot)
}

// numberStrings writes the numbers of strings in the value at p to their positions, and reports whether all have one.
func (n *numberer) numberStrings(to, p unsafe.Pointer, places []place) bool {
	for _, at := range places {
		text := (*string)(unsafe.Add(p, at.offset))
		address := unsafe.StringData(*text)
		known := &n.recent[uint64(uintptr(unsafe.Pointer(address)))*spread>>(64-6)]
		if unsafe.StringData(known.text) != address || len(known.text) != len(*text) || known.number == 0 {
			known.text, known.number = *text, n.number(unsafe.Pointer(text))
			if known.number == 0 {
				return false
			}
		}
		*(*byte)(unsafe.Add(to, at.position)) = known.number
	}
	return true
}

func (n *numberer) remember(p unsafe.Pointer, slot uint64) byte {
	n.key = n.appendKey(n.key[:0], p)
	number := n.numbers[string(n.key)]
	if len(n.remembered) == maxRemembered*len(n.memory) {
		clear(n.slots[:])
		n.remembered, n.texts = n.remembered[:0], n.texts[:0]
		return number
	}
	n.slots[slot] = numbererSlot{uint16(len(n.remembered)), true, number}
	for _, w := range n.memory {
		n.remembered = append(n.remembered, w.load(p))
	}
	for _, offset := range n.strings {
		n.texts = append(n.texts, *(*string)(unsafe.Add(p, offset)))
	}
	return number
}
