package explore

// This file translates the numbers of components between the ranks of a search, each of which interns values in its
// own order.

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"math/bits"

	"github.com/quorate/quorate/checker/internal/store"
)

// translator converts states between this rank's component numbers and the numbers that all ranks share.
type translator interface {
	persistent
	// export converts the states that mask selects to shared numbers, for sending. Workers call it concurrently.
	export(states store.Array, mask uint64)
	// announce returns the components that were numbered since the last round.
	announce() []byte
	// learn processes one rank's announcement. It is called for every rank, including this one, in rank order.
	learn(from int, components []byte)
	// adopt converts states that a rank has exported in this round, and computes their fingerprints and tags.
	// Workers call it concurrently.
	adopt(from int, states store.Array, fps []uint64, tags []uint32)
}

// numbering is the translator of an interned System. All ranks learn the same announcements in the
// same order, so they give each value the same shared number without further messages. In the round
// in which a value is announced, states refer to it by its index in the announcement.
type numbering struct {
	*dictionary
	shared    [numKinds][]uint32       // by local number
	local     [numKinds][]localValue   // by shared number
	announced [][numKinds][]localValue // by rank and index
}

// localValue is the local number of a value, with its part of a state's fingerprint.
type localValue struct {
	id, tag uint32
	hash    uint64
}

// announcedBit marks an index into an announcement. It is larger than every component number.
const announcedBit = 1 << 24

func (s *interned) translator(ranks int) translator {
	n := &numbering{dictionary: s.dictionary, announced: make([][numKinds][]localValue, ranks)}
	for kind := range numKinds {
		n.shared[kind], n.local[kind] = []uint32{0}, []localValue{{}}
	}
	return n
}

func (n *numbering) export(array store.Array, mask uint64) {
	states := store.AsSlice[Tuple](array)
	convert := func(ids []uint32, shared []uint32) {
		for i, id := range ids {
			if int(id) < len(shared) {
				ids[i] = shared[id]
			} else {
				ids[i] = announcedBit | (id - uint32(len(shared)))
			}
		}
	}
	for ; mask != 0; mask &= mask - 1 {
		t := &states[bits.TrailingZeros64(mask)]
		convert(t[:n.size], n.shared[processKind])
		convert(t[n.net:n.net+n.maxFlight], n.shared[messageKind])
		convert(t[tupleGhost:tupleGhost+1], n.shared[ghostKind])
	}
}

func (n *numbering) adopt(from int, array store.Array, fps []uint64, tags []uint32) {
	states := store.AsSlice[Tuple](array)
	for i := range states {
		t := &states[i]
		sum, tag := n.sumOfBudgets(t), n.tagOfBudgets(t)
		convert := func(kind int, id uint32) uint32 {
			values := n.local[kind]
			if id >= announcedBit {
				values, id = n.announced[from][kind], id-announcedBit
			}
			v := &values[id]
			sum, tag = sum+v.hash, tag+v.tag
			return v.id
		}
		for p, id := range t[:n.size] {
			t[p] = convert(processKind, id)
		}
		for x := 0; x < n.maxFlight && t[n.net+x] != 0; x++ {
			t.insert(n.net, x, convert(messageKind, t[n.net+x]))
		}
		t[tupleGhost] = convert(ghostKind, t.ghost())
		fps[i], tags[i] = max(sum, 1), max(tag, 1)
	}
}

func (n *numbering) announce() []byte {
	var known [numKinds]uint32
	for kind := range known {
		known[kind] = uint32(len(n.shared[kind]) - 1)
	}
	var b bytes.Buffer
	_ = n.writeComponents(bufio.NewWriter(&b), known) // writing to a buffer cannot fail
	return b.Bytes()
}

func (n *numbering) learn(from int, components []byte) {
	n.announced[from] = [numKinds][]localValue{}
	err := n.readComponents(bytes.NewReader(components), func(c *component, _, id uint32) error {
		n.announced[from][c.kind] = append(n.announced[from][c.kind], n.share(c, id))
		return nil
	})
	if err != nil {
		panic(errMessage)
	}
}

// share assigns the next shared number to a value, unless it has one.
func (n *numbering) share(c *component, id uint32) localValue {
	shared, v := &n.shared[c.kind], localValue{id, *c.tags.At(id), *c.Hashes.At(id)}
	*shared = append(*shared, make([]uint32, int(c.N)+1-len(*shared))...)
	if (*shared)[id] == 0 {
		(*shared)[id], n.local[c.kind] = uint32(len(n.local[c.kind])), append(n.local[c.kind], v)
	}
	return v
}

// Save implements persistent. Between levels, every value has a shared number.
func (n *numbering) Save(w *bufio.Writer) error {
	for _, local := range n.local {
		for _, v := range local[1:] {
			w.Write(binary.LittleEndian.AppendUint32(w.AvailableBuffer(), v.id))
		}
	}
	return w.Flush() // returns the first error of any write
}

// Restore implements persistent. The dictionary must be restored first.
func (n *numbering) Restore(r *bufio.Reader) error {
	for _, c := range n.kinds() {
		ids := make([]uint32, c.N)
		if err := binary.Read(r, binary.LittleEndian, ids); err != nil {
			return err
		}
		for _, id := range ids {
			n.share(c, id)
		}
	}
	return nil
}
