package value

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"math/rand/v2"
	"reflect"
	"unsafe"
)

// A numbered string is encoded as its number. A numbered collection or map is encoded like a plain one, with each
// item replaced by its number. A value without a number is encoded as 0, followed by its plain encoding.

// field is one goroutine's working memory for a field that has a dictionary.
type field struct {
	*numberer
	// For a collection:
	items unsafe.Pointer
	arena *numbering
	// For a map: room for some entries, the key and element of each entry of the dictionary, and the map of each role.
	copies  [16]entry
	entries []entry
	maps    [Roles]reusedMap
	hasElem bool // its elements take memory, unlike struct{}
}

// entry is a key and an element, which are the fields of a struct at an address.
type entry struct {
	key, elem reflect.Value
	address   unsafe.Pointer
}

func entryOf(v reflect.Value) entry { return entry{v.Field(0), v.Field(1), v.Addr().UnsafePointer()} }

// Roles is the number of decoded or copied values that may be in use at once with a codec of [Dictionaries].
const Roles = 5

// reusedMap is a map that is restored after each use, which is much faster than making a new one.
type reusedMap struct {
	reflect.Value
	entries entrySet
	intact  bool // entries is accurate
}

// entrySet is a set of numbers.
type entrySet [(maxNumbers + 1) / 64]uint64

func (e *entrySet) add(n byte) { e[n/64] |= 1 << (n % 64) }

// each calls f with the numbers that are in e but not in other.
func (e *entrySet) each(other *entrySet, f func(n byte)) {
	for i := range e {
		for w := e[i] &^ other[i]; w != 0; w &= w - 1 {
			f(byte(64*i + bits.TrailingZeros64(w)))
		}
	}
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
		o.kind, f.hasElem = opNumberedMap, o.elem.size > 0
		for i := range f.copies {
			f.copies[i] = entryOf(reflect.New(f.codec.typ).Elem())
		}
		for _, v := range reflect.SliceAt(f.codec.typ, f.values, len(f.known)+1).Seq2() {
			f.entries = append(f.entries, entryOf(v))
		}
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

// scan returns the numbers of a map's entries, and reports whether all have one.
func (f *field) scan(m reflect.Value) (entries entrySet, ok bool) {
	var it reflect.MapIter
	it.Reset(m)
	for left := m.Len(); left > 0; left -= len(f.copies) {
		// Reading an entry right after it was copied would make the processor wait.
		copies := f.copies[:min(left, len(f.copies))]
		for i := range copies {
			it.Next()
			copies[i].key.SetIterKey(&it)
			if f.hasElem {
				copies[i].elem.SetIterValue(&it)
			}
		}
		for i := range copies {
			entries.add(f.number(copies[i].address))
		}
	}
	return entries, entries[0]&1 == 0
}

// restore stores at p the map of a role, with the given entries.
func (f *field) restore(o *op, role int, entries *entrySet, p unsafe.Pointer) {
	m := &f.maps[role]
	if !m.IsValid() {
		m.Value = reflect.MakeMap(o.typ)
	}
	if !m.intact {
		m.entries, m.intact = f.scan(m.Value)
		if !m.intact {
			m.Clear()
			m.entries = entrySet{}
		}
	}
	m.entries.each(entries, func(n byte) { m.SetMapIndex(f.entries[n].key, reflect.Value{}) })
	entries.each(&m.entries, func(n byte) { m.SetMapIndex(f.entries[n].key, f.entries[n].elem) })
	m.entries, m.intact = *entries, role == 0
	*(*unsafe.Pointer)(p) = m.UnsafePointer()
}

// shuffle inserts the entries of a restored map again, in a random order.
func (f *field) shuffle(m *reusedMap) {
	numbers := make([]byte, 0, 16)
	m.entries.each(new(entrySet), func(n byte) { numbers = append(numbers, n) })
	rand.Shuffle(len(numbers), func(i, j int) { numbers[i], numbers[j] = numbers[j], numbers[i] })
	m.Clear()
	for _, n := range numbers {
		m.SetMapIndex(f.entries[n].key, f.entries[n].elem)
	}
}

func (m *reusedMap) isAt(p unsafe.Pointer) bool {
	return m.IsValid() && m.UnsafePointer() == *(*unsafe.Pointer)(p)
}

func (s *Scratch) appendNumberedMap(b []byte, o *op, p unsafe.Pointer) []byte {
	f := o.field
	own := &f.maps[s.Role]
	m := own.Value
	if !own.isAt(p) {
		m, own = reflect.NewAt(o.typ, p).Elem(), nil
	}
	if m.Len() == 0 {
		return append(b, 0)
	}
	entries, ok := f.scan(m)
	if !ok {
		return s.renumber(s.appendMap(b, o, m), len(b), f)
	}
	if own != nil { // Encoding is the last use of a value, so restore need not scan it again.
		own.entries, own.intact = entries, true
	}
	b = binary.AppendUvarint(append(b, 1), uint64(m.Len()))
	entries.each(new(entrySet), func(n byte) { b = append(b, n) })
	return b
}

func (s *Scratch) decodeNumberedMap(b []byte, o *op, p unsafe.Pointer) []byte {
	f := o.field
	count, b := header(b)
	if bytes.IndexByte(b[:count], 0) < 0 {
		var entries entrySet
		for _, n := range b[:count] {
			entries.add(n)
		}
		f.restore(o, s.Role, &entries, p)
		return b[count:]
	}
	m := reflect.MakeMapWithSize(o.typ, int(count))
	for range count {
		n := b[0]
		e := &f.entries[n]
		b = b[1:]
		if n == 0 {
			e = &f.copies[0]
			b = s.Decode(b, f.codec, e.address)
		}
		m.SetMapIndex(e.key, e.elem)
	}
	*(*unsafe.Pointer)(p) = m.UnsafePointer()
	return b
}

func (s *Scratch) detachNumberedMap(o *op, p unsafe.Pointer) {
	if original := &o.field.maps[0]; original.isAt(p) && !s.Reseed {
		o.field.restore(o, s.Role, &original.entries, p)
		if m := &o.field.maps[s.Role]; s.Shuffle && m.Len() > 1 {
			o.field.shuffle(m)
			s.Shuffled = true
		}
	} else {
		s.detachMap(o, reflect.NewAt(o.typ, p).Elem())
	}
}
