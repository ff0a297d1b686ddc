package value

import (
	"bytes"
	"encoding/binary"
	"unsafe"
)

// A numbered string is encoded as its number. A numbered collection or map is encoded like a plain one, with each
// item replaced by its number. A value without a number is encoded as 0, followed by its plain encoding.

// field is one goroutine's working memory for a field that has a dictionary.
type field struct {
	*numberer
	// For a collection:
	items     unsafe.Pointer
	arena     *numbering
	*mapField // nil unless it is a map
}

func (f *field) prepare(o *op, s *Scratch) {
	switch o.kind {
	case opString:
		o.kind = opNumberedString
	case opCollection:
		o.kind = opNumberedCollection
		f.items, f.arena = o.items.newArena()
		f.arena.numberer, s.arenas = f.numberer, append(s.arenas, f.arena)
	case opMap:
		o.kind = opNumberedMap
		f.prepareMap(o)
	}
}

// Mark protects the collections that exist so far from Release.
func (s *Scratch) Mark() {
	for _, a := range s.arenas {
		a.mark = a.used
	}
}

// Release frees the memory of the collections that were decoded or changed since Mark.
func (s *Scratch) Release() {
	for _, a := range s.arenas {
		a.used, a.sorted = a.mark, min(a.sorted, a.mark)
	}
}

// AppendImage appends the memory of a value that is not Deep, and the numbers of the items that were added since Mark. If ok is
// set, two values with the same image are equal, provided that the garbage collector has not reused the first one's memory.
// That is faster than comparing their encodings, but equal values may have different images.
func (s *Scratch) AppendImage(b []byte, c *Codec, p unsafe.Pointer) (_ []byte, ok bool) {
	b = append(b, unsafe.Slice((*byte)(p), c.size)...)
	for _, a := range s.arenas {
		if a.used > a.mark {
			added := a.numbers[a.mark:a.used]
			if bytes.IndexByte(added, 0) >= 0 {
				return b, false
			}
			b = append(b, added...)
		}
		b = append(b, 0)
	}
	return b, true
}

func (s *Scratch) appendNumberedCollection(b []byte, o *op, list *collection) []byte {
	if list.len == 0 {
		s.Normalized = true
		return append(b, 0)
	}
	f, start := o.field, len(b)
	b = binary.AppendUvarint(append(b, 1+byte(list.order)), uint64(list.len))
	first, sorted := len(b), 1
	if list.cap > list.len { // The items may lie in the arena of another field, which has the same dictionary.
		a, at := (*numbering)(unsafe.Add(list.data, uintptr(list.cap)*o.elem.size)), arenaItems-list.cap
		b = append(b, a.numbers[at:at+list.len]...)
		if a.order == list.order {
			sorted = min(max(a.sorted-at, 1), list.len)
		}
	} else {
		for i := range uintptr(list.len) {
			b = append(b, f.number(unsafe.Add(list.data, i*o.elem.size)))
		}
	}
	// Items without a number sort first, so they are easy to notice.
	numbers, rank, distinct := b[first:], &f.rank[list.order], true
	for i, highest := sorted, rank[numbers[sorted-1]]; i < len(numbers); i++ {
		n, j := numbers[i], i
		if rank[n] > highest {
			highest = rank[n]
			continue
		}
		s.Normalized = true
		for ; j > 0 && rank[numbers[j-1]] > rank[n]; j-- {
			numbers[j] = numbers[j-1]
		}
		numbers[j], distinct = n, distinct && (j == 0 || numbers[j-1] != n)
	}
	if numbers[0] != 0 && (distinct || list.order != Set) {
		return b
	}
	return s.renumber(s.appendCollection(truncate(b, start), o, list), start, f)
}

// truncate shortens b and clears the rest. A caller may encode into zeroed memory, and rely on the zeros that follow.
func truncate(b []byte, n int) []byte {
	clear(b[n:])
	return b[:n]
}

// renumber replaces the items of the plain collection or map at the end of b by their numbers.
func (s *Scratch) renumber(b []byte, start int, f *field) []byte {
	count, rest := header(b[start:])
	first := len(b) - len(rest)
	s.sorted = s.sorted[:0]
	for range count {
		after := skip(rest, f.codec.ops)
		n := f.byEncoding[string(rest[:len(rest)-len(after)])]
		s.sorted = append(s.sorted, n)
		if n == 0 {
			s.sorted = append(s.sorted, rest[:len(rest)-len(after)]...)
		}
		rest = after
	}
	return append(truncate(b, first), s.sorted...)
}

func (s *Scratch) decodeNumberedCollection(b []byte, o *op, list *collection) []byte {
	if b[0] == 0 {
		*list = collection{}
		return b[1:]
	}
	list.order = Order(b[0] - 1)
	count, b := uvarint(b[1:])
	f, a, n := o.field, o.field.arena, int(count)
	var numbers []byte
	if at := a.used; at+n < arenaItems && !s.Lasting {
		list.slice, numbers = slice{unsafe.Add(f.items, uintptr(at)*o.elem.size), n, arenaItems - at}, a.numbers[at:]
		numbered := o.items.gather(f.items, f.values, b[:n])
		a.used += n
		if numbered {
			if at == 0 {
				a.sorted, a.order = n, list.order
			}
			return b[n:]
		}
	} else {
		list.slice = s.allocate(o, n)
	}
	for i := range n {
		if numbers != nil {
			numbers[i] = b[0]
		}
		if item := unsafe.Add(list.data, uintptr(i)*o.elem.size); b[0] == 0 {
			b = s.Decode(b[1:], o.elem, item)
		} else {
			o.items.assign(item, f.value(b[0]))
			b = b[1:]
		}
	}
	return b
}
