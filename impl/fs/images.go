package fs

import (
	"crypto/sha256"
	"encoding/binary"
	"iter"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// Fingerprint is a digest of all names and contents of a disk.
type Fingerprint [sha256.Size]byte

// fingerprint digests bytes to 128 bits. That is enough for inputs that nobody has chosen to collide, and SHA-256 would take a
// fifth of a sweep's time.
func fingerprint(b []byte) (f Fingerprint) {
	for half := range 2 {
		var d xxhash.Digest
		d.ResetWithSeed(uint64(half))
		d.Write(b) // cannot fail
		binary.BigEndian.PutUint64(f[8*half:], d.Sum64())
	}
	return f
}

// Crashes yields each distinct disk that a crash at this point can leave, with its fingerprint. The result is the
// same as calling [Double.Crash] with every possible Chooser. The number of disks grows exponentially, so use
// Crashes only if few operations are unflushed.
func (d *Double) Crashes() iter.Seq2[Fingerprint, func() *Double] {
	return func(yield func(Fingerprint, func() *Double) bool) {
		d.mu.Lock()
		root := d.root.clone(map[*node]*node{})
		d.mu.Unlock()
		e := images{contents: map[*node][]image{}}
		e.each(root, func(after image) bool {
			return yield(after.print, func() *Double { return &Double{root: after.n.clone(map[*node]*node{})} })
		})
	}
}

// Clone returns a copy of the disk, including its unflushed operations. Faults are not copied; counters
// are.
func (d *Double) Clone() *Double {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.cloned()
}

func (d *Double) cloned() *Double {
	return &Double{root: d.root.clone(map[*node]*node{}), ops: d.ops, reads: d.reads}
}

// Dead reports whether the process was stopped by the fault [Crash].
func (d *Double) Dead() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.dead
}

// clone copies a tree, including removed entries that a crash may restore.
func (n *node) clone(memo map[*node]*node) *node {
	if n == nil {
		return nil
	}
	if done := memo[n]; done != nil {
		return done
	}
	c := &node{dir: n.dir, data: slices.Clone(n.data), disk: slices.Clone(n.disk), pending: slices.Clone(n.pending)}
	memo[n] = c
	if !n.dir {
		return c
	}
	copied := func(names map[string]*node) map[string]*node {
		m := make(map[string]*node, len(names))
		for name, child := range names {
			m[name] = child.clone(memo)
		}
		return m
	}
	c.names, c.diskNames = copied(n.names), copied(n.diskNames)
	c.pendingNames = slices.Clone(n.pendingNames)
	for i := range c.pendingNames {
		c.pendingNames[i].node = c.pendingNames[i].node.clone(memo)
	}
	return c
}

// image is a directory tree after a crash.
type image struct {
	n     *node
	print Fingerprint
}

// images enumerates the trees that crashes can leave.
type images struct {
	contents map[*node][]image // of files
}

// each calls yield with each crash image of a tree, until yield returns false. An image is valid only during the
// call.
func (e *images) each(n *node, yield func(image) bool) bool {
	if !n.dir {
		for _, i := range e.of(n) {
			if !yield(i) {
				return false
			}
		}
		return true
	}
	for _, names := range nameSets(n) {
		p := product{e: e, names: names, chosen: map[*node]image{}, out: newDir(), yield: yield}
		if !p.next(slices.Sorted(maps.Keys(names)), make([]byte, 1, 1024)) {
			return false
		}
	}
	return true
}

// product enumerates all combinations of the crash images of a directory's entries.
type product struct {
	e     *images
	names map[string]*node
	// chosen holds the image picked for each node, since renames can leave one file with two names.
	chosen map[*node]image
	out    *node
	yield  func(image) bool
}

// next enumerates the images of the remaining names. The text holds the names and fingerprints chosen so far.
func (p *product) next(left []string, text []byte) bool {
	if len(left) == 0 {
		return p.yield(image{p.out, fingerprint(text)})
	}
	name, child := left[0], p.names[left[0]]
	set := func(i image) bool {
		p.out.names[name], p.out.diskNames[name] = i.n, i.n
		return p.next(left[1:], append(append(append(text, name...), 0), i.print[:]...))
	}
	if i, ok := p.chosen[child]; ok {
		return set(i)
	}
	defer delete(p.chosen, child)
	return p.e.each(child, func(i image) bool {
		p.chosen[child] = i
		return set(i)
	})
}

// of returns each distinct content that a crash may leave in a file.
func (e *images) of(n *node) []image {
	if all, ok := e.contents[n]; ok {
		return all
	}
	seen := map[Fingerprint]bool{}
	var all []image
	answers(func(keep Chooser) {
		data := n.crashData(keep)
		print := fingerprint(data)
		print[len(print)-1] = 1 // never that of a directory
		if !seen[print] {
			seen[print] = true
			all = append(all, image{&node{data: data, disk: data}, print})
		}
	})
	e.contents[n] = all
	return all
}

// nameSets returns the distinct sets of names that a crash may leave in a directory.
func nameSets(n *node) []map[string]*node {
	if len(n.pendingNames) == 0 {
		return []map[string]*node{n.diskNames}
	}
	number := map[*node]uint64{} // numbers the files, so that sets can be compared
	key := func(names map[string]*node) string {
		var b []byte
		for _, name := range slices.Sorted(maps.Keys(names)) {
			child := names[name]
			if _, ok := number[child]; !ok {
				number[child] = uint64(len(number))
			}
			b = binary.AppendUvarint(append(append(b, name...), 0), number[child])
		}
		return string(b)
	}
	all := []map[string]*node{maps.Clone(n.diskNames)}
	seen := map[string]bool{key(all[0]): true}
	for _, c := range n.pendingNames {
		for _, names := range all[:len(all):len(all)] {
			names = maps.Clone(names)
			c.apply(names)
			if k := key(names); !seen[k] {
				seen[k] = true
				all = append(all, names)
			}
		}
	}
	return all
}

// answers calls do once for every possible sequence of Chooser decisions.
func answers(do func(Chooser)) {
	var given []bool // the decisions, incremented like a binary counter
	for {
		asked := 0
		do(func(Op) bool {
			if asked == len(given) {
				given = append(given, false)
			}
			asked++
			return given[asked-1]
		})
		last := asked - 1
		for last >= 0 && given[last] {
			last--
		}
		if last < 0 {
			return
		}
		given[last] = true
		given = given[:last+1]
	}
}

// FlushAll makes all pending operations durable, as an operating system eventually does. It does not count as an
// operation.
func (d *Double) FlushAll() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.root.flushAll(map[*node]bool{})
}

func (n *node) flushAll(done map[*node]bool) {
	if n == nil || done[n] {
		return
	}
	done[n] = true
	n.disk, n.pending = slices.Clone(n.data), nil
	n.diskNames, n.pendingNames = maps.Clone(n.names), nil
	for _, child := range n.names {
		child.flushAll(done)
	}
}
