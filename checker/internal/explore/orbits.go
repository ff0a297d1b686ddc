package explore

// This file computes the images of each component under the permutations of a symmetry.

import (
	"bytes"
	"fmt"
	"slices"
	"unsafe"

	"github.com/quorate/quorate/checker/internal/store"
)

// orbit holds the symmetry data of one component value: its image under each permutation, and a mark for each
// interchangeable number.
//
// All values of an orbit share the image table of the orbit's first value. row maps a permutation of this value to
// the permutation of the first value that gives the same image.
type orbit struct {
	images *image
	row    *uint16
	// mark[a] is a hash of how moved[a] occurs in the value. It does not depend on names:
	// permuting the value permutes the marks.
	mark [maxMoved]uint64
}

// image is the number and the hash of a permuted value.
type image struct {
	hash uint64
	id   uint32
}

// image returns the image under permutation k, which must exist.
func (o *orbit) image(k int) *image {
	at := *(*uint16)(unsafe.Add(unsafe.Pointer(o.row), 2*k))
	return (*image)(unsafe.Add(unsafe.Pointer(o.images), uintptr(at)*unsafe.Sizeof(image{})))
}

// internOrbit interns the new value x together with all its images, so that nothing depends on which of them was
// found first. It returns the number of x.
func (s *dictionary) internOrbit(c *component, position int, x value) uint32 {
	type member struct {
		value    value
		hash     uint64
		position int
		by       int // the permutation that maps x to this value
	}
	y, base := s.sym, c.N+1
	members, images := make([]member, 0, len(y.perms)), make([]image, len(y.perms))
	for k, p := range y.perms {
		v, to := c.newValue(), 0
		s.sys.permute[c.kind](v, p, x)
		if c.kind == processKind {
			to = int(p[position])
		}
		h := c.hash(to, c.cleared(v))
		j := slices.IndexFunc(members, func(m member) bool { return m.hash == h && bytes.Equal(c.raw(m.value), c.raw(v)) })
		if j < 0 {
			j, members = len(members), append(members, member{v, h, to, k})
		}
		images[k] = image{h, base + uint32(j)}
	}
	if !bytes.Equal(c.raw(members[0].value), c.raw(x)) {
		panic(fmt.Errorf("invalid symmetry: the identity permutation changes a %s", c.name))
	}
	var mark [maxMoved]uint64
	for a, i := range y.moved {
		for k, p := range y.perms {
			mark[a] += store.Mix(images[k].hash^store.HashK1, (uint64(p[i])+1)*store.Spread)
		}
	}
	c.CheckRoom(len(members))
	for j, m := range members {
		o := c.orbits.Grow(base + uint32(j))
		o.images, o.row = &images[0], &y.row(m.by)[0]
		for a, i := range y.moved {
			o.mark[bytes.IndexByte(y.moved, y.perms[m.by][i])] = mark[a]
		}
		s.enter(c, base+uint32(j), m.position, m.value, m.hash)
	}
	for _, m := range members {
		c.Put(m.hash, c.raw(m.value))
	}
	return base
}

// row returns a table that maps each permutation q to the index of the composition that applies perms[first] and
// then q. The caller holds the dictionary's lock.
func (y *symmetry) row(first int) []uint16 {
	if y.rows == nil {
		y.rows = make([][]uint16, len(y.perms))
	}
	if y.rows[first] == nil {
		for _, q := range y.perms {
			y.rows[first] = append(y.rows[first], uint16(y.index(q.After(y.perms[first]))))
		}
	}
	return y.rows[first]
}
