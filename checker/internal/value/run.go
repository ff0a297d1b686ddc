package value

// This file is the fast path for fields that each take one byte.

import (
	"slices"
	"unsafe"
)

// run handles consecutive operations in a few loops, provided that each integer and string is encoded in one byte.
type run struct {
	bytes, ints, strings []place
	numberer             *numberer // of the strings
	size                 int
	general              Codec // for other values
}

// place relates an offset in memory to a position in a run's encoding.
type place struct{ offset, position uint32 }

func fitsRun(o op) bool {
	const longRaw = 4
	return o.kind == opInt64 || o.kind == opNumberedString || o.kind == opRaw && o.n < longRaw
}

// withRuns returns the operations, with runs in place of those that have enough neighbours.
func withRuns(ops []op) (plan []op) {
	const shortest = 3
	for len(ops) > 0 {
		n := slices.IndexFunc(ops, func(o op) bool { return !fitsRun(o) })
		if n < 0 {
			n = len(ops)
		}
		if n < shortest {
			plan, ops = append(plan, ops[0]), ops[1:]
		} else {
			plan, ops = append(plan, op{kind: opRun, run: newRun(ops[:n])}), ops[n:]
		}
	}
	return plan
}

func newRun(ops []op) *run {
	r := &run{general: Codec{plan: ops}}
	add := func(list *[]place, offset uintptr) {
		*list = append(*list, place{uint32(offset), uint32(r.size)})
		r.size++
	}
	for _, o := range ops {
		switch o.kind {
		case opInt64:
			add(&r.ints, o.offset)
		case opNumberedString:
			add(&r.strings, o.offset)
			r.numberer = o.field.numberer
		default:
			for i := range uintptr(o.n) {
				add(&r.bytes, o.offset+i)
			}
		}
	}
	return r
}

// encode writes size bytes at to, and reports whether they are the encoding of the value at p.
func (r *run) encode(to, p unsafe.Pointer) bool {
	for _, at := range r.bytes {
		*(*byte)(unsafe.Add(to, at.position)) = *(*byte)(unsafe.Add(p, at.offset))
	}
	var all uint64
	for _, at := range r.ints {
		n := *(*int64)(unsafe.Add(p, at.offset))
		u := uint64(n<<1 ^ n>>63)
		*(*byte)(unsafe.Add(to, at.position)) = byte(u)
		all |= u
	}
	return all < 0x80 && (r.strings == nil || r.numberer.numberStrings(to, p, r.strings))
}

// decode reads size bytes at from, and reports whether they were the whole encoding.
func (r *run) decode(from, p unsafe.Pointer) bool {
	for _, at := range r.bytes {
		*(*byte)(unsafe.Add(p, at.offset)) = *(*byte)(unsafe.Add(from, at.position))
	}
	var all byte
	for _, at := range r.ints {
		u := *(*byte)(unsafe.Add(from, at.position))
		*(*int64)(unsafe.Add(p, at.offset)) = int64(u>>1) ^ -int64(u&1)
		all |= u
	}
	for _, at := range r.strings {
		number := *(*byte)(unsafe.Add(from, at.position))
		if number == 0 {
			return false
		}
		*(*string)(unsafe.Add(p, at.offset)) = (*[maxNumbers + 1]string)(r.numberer.values)[number]
	}
	return all < 0x80
}
