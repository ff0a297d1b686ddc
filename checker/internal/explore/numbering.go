package explore

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"math/bits"
)

// translator converts states between this rank's component numbers and the numbers that all ranks share.
type translator[S any] interface {
	persistent
	// export converts the states that mask selects to shared numbers, for sending. Workers call it concurrently.
	export(states []S, mask uint64)
	// announce returns the components that were numbered since the last round.
	announce() []byte
	// learn processes one rank's announcement. It is called for every rank, including this one, in rank order.
	learn(from int, components []byte)
	// adopt converts states that a rank has exported in this round. Workers call it concurrently.
	adopt(from int, states []S)
}

// numbering is the translator of an interned System. All ranks learn the same announcements in the
// same order, so they give each value the same shared number without further messages. In the round
// in which a value is announced, states refer to it by its index in the announcement.
type numbering struct {
	*dictionary
	shared, local [numKinds][]uint32   // shared is indexed by local number, and local by shared number
	announced     [][numKinds][]uint32 // local numbers, by rank and index
}

// announcedBit marks an index into an announcement. It is larger than every component number.
const announcedBit = 1 << 24

func (s *interned) translator(ranks int) translator[Tuple] {
	n := &numbering{dictionary: s.dictionary, announced: make([][numKinds][]uint32, ranks)}
	for kind := range numKinds {
		n.shared[kind], n.local[kind] = []uint32{0}, []uint32{0}
	}
	return n
}

func (n *numbering) export(states []Tuple, mask uint64) {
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

func (n *numbering) adopt(from int, states []Tuple) {
	convert := func(kind int, id uint32) uint32 {
		if local := n.local[kind]; int(id) < len(local) {
			return local[id]
		}
		return n.announced[from][kind][id-announcedBit]
	}
	for i := range states {
		t := &states[i]
		for p, id := range t[:n.size] {
			t[p] = convert(processKind, id)
		}
		for x := 0; x < n.maxFlight && t[n.net+x] != 0; x++ {
			t.insert(n.net, x, convert(messageKind, t[n.net+x]))
		}
		t[tupleGhost] = convert(ghostKind, t.ghost())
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
	n.announced[from] = [numKinds][]uint32{}
	err := n.readComponents(bytes.NewReader(components), func(c *component, _, id uint32) error {
		n.announced[from][c.kind] = append(n.announced[from][c.kind], id)
		n.share(c, id)
		return nil
	})
	if err != nil {
		panic(errMessage)
	}
}

// share assigns the next shared number to a value, unless it has one.
func (n *numbering) share(c *component, id uint32) {
	shared := &n.shared[c.kind]
	*shared = append(*shared, make([]uint32, int(c.N)+1-len(*shared))...)
	if (*shared)[id] == 0 {
		(*shared)[id], n.local[c.kind] = uint32(len(n.local[c.kind])), append(n.local[c.kind], id)
	}
}

// Save implements persistent. Between levels, every value has a shared number.
func (n *numbering) Save(w *bufio.Writer) error {
	for _, local := range n.local {
		if err := binary.Write(w, binary.LittleEndian, local[1:]); err != nil {
			return err
		}
	}
	return nil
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
