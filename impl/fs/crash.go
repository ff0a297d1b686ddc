package fs

import (
	"maps"
	"slices"
)

// Chooser decides whether a crash keeps an unflushed operation. It is called in a fixed order. The operation is one
// of
//
//   - OpCreate, OpRename, OpRemove, OpMkdir: a change to a directory; a rename counts
//     as a single change;
//   - OpWrite: Off and Len are the part of a write within one sector. Once one
//     write to a sector is lost, later writes to it are lost too, since a disk
//     holds a sector as it was at some moment;
//   - OpExtend: the file grows to Off, although the data written there may be
//     lost and then reads as zeros;
//   - OpTruncate.
//
// The operations that it keeps are applied in their original order.
type Chooser func(Op) bool

// KeepAll keeps all unflushed operations.
func KeepAll(Op) bool { return true }

// KeepNone loses all unflushed operations.
func KeepNone(Op) bool { return false }

// KeepBelow keeps the operations numbered below n, as if operations had become durable in order.
func KeepBelow(n int) Chooser {
	return func(op Op) bool { return op.N < n }
}

// LoseOnly keeps all operations except number n.
func LoseOnly(n int) Chooser {
	return func(op Op) bool { return op.N != n }
}

// KeepOnly loses all operations except number n.
func KeepOnly(n int) Chooser {
	return func(op Op) bool { return op.N == n }
}

// KeepRandom keeps each operation with probability 1/2, using a splitmix64 generator with the given seed. Use a new
// Chooser for each crash.
func KeepRandom(seed uint64) Chooser {
	return func(Op) bool {
		seed += 0x9e3779b97f4a7c15
		z := seed
		z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
		z = (z ^ z>>27) * 0x94d049bb133111eb
		return (z^z>>31)&1 == 0
	}
}

// Crash returns the disk as it would be after a power loss now. The result has all flushed operations and the
// unflushed ones that keep selects, and is fully durable. Its faults and counters are reset. The receiver does not
// change, so one run can be crashed in many ways.
func (d *Double) Crash(keep Chooser) *Double {
	d.mu.Lock()
	defer d.mu.Unlock()
	return &Double{root: d.root.crash(keep, map[*node]*node{})}
}

// Restart hands the disk to a new process after the previous one died (see [Crash]) without a power loss. All data
// is still visible, and unflushed data is still unflushed. Faults are cleared; counters continue.
func (d *Double) Restart() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.dead, d.full = false, false
	d.fault, d.rfault, d.watch = nil, nil, nil
}

// crash copies the surviving tree: first the names, in the order of their changes, then their targets, sorted. The
// memo map is needed because an unflushed rename may leave two names for one file.
func (n *node) crash(keep Chooser, memo map[*node]*node) *node {
	if done := memo[n]; done != nil {
		return done
	}
	if !n.dir {
		data := n.crashData(keep)
		out := &node{data: data, disk: slices.Clone(data)}
		memo[n] = out
		return out
	}
	out := newDir()
	memo[n] = out
	names := maps.Clone(n.diskNames)
	for _, c := range n.pendingNames {
		if keep(c.op) {
			c.apply(names)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		child := names[name].crash(keep, memo)
		out.names[name] = child
		out.diskNames[name] = child
	}
	return out
}

func (n *node) crashData(keep Chooser) []byte {
	data := slices.Clone(n.disk)
	refused := map[int64]bool{} // sectors
	for _, c := range n.pending {
		if c.op.Kind != OpWrite {
			if keep(c.op) {
				data = c.apply(data)
			}
			continue
		}
		for off := c.op.Off; off < c.op.Off+int64(len(c.data)); {
			sector := off / SectorSize
			end := min((sector+1)*SectorSize, c.op.Off+int64(len(c.data)))
			part := c.op
			part.Off, part.Len = off, end-off
			if !refused[sector] && keep(part) {
				data = overwrite(data, c.data[off-c.op.Off:end-c.op.Off], off)
			} else {
				refused[sector] = true
			}
			off = end
		}
		extend := c.op
		extend.Kind, extend.Off, extend.Len = OpExtend, c.op.Off+int64(len(c.data)), 0
		if extend.Off > int64(len(data)) && keep(extend) {
			data = resize(data, extend.Off)
		}
	}
	return data
}

func (c dataOp) apply(data []byte) []byte {
	if c.op.Kind == OpWrite {
		return overwrite(data, c.data, c.op.Off)
	}
	return resize(data, c.op.Off)
}

func (n *node) write(op Op, p []byte, off int64) {
	if len(p) == 0 {
		return
	}
	n.data = overwrite(n.data, p, off)
	n.pending = append(n.pending, dataOp{op: op, data: slices.Clone(p)})
}

// truncate sets a file's size. Create also uses it to empty a file.
func (n *node) truncate(op Op, size int64) {
	op.Kind, op.Off = OpTruncate, size
	n.data = resize(n.data, size)
	n.pending = append(n.pending, dataOp{op: op})
}

// loseWrites drops the writes since the last flush, as Linux does when writeback fails: the pages are marked clean
// and the process still sees them, but no later flush writes them. The file's length is kept.
func (n *node) loseWrites() {
	kept := n.pending[:0]
	for _, c := range n.pending {
		if c.op.Kind == OpWrite {
			if end := c.op.Off + int64(len(c.data)); end > int64(len(n.disk)) {
				n.disk = resize(n.disk, end)
			}
			continue
		}
		kept = append(kept, c)
	}
	n.pending = kept
}

func overwrite(data, p []byte, off int64) []byte {
	if end := off + int64(len(p)); end > int64(len(data)) {
		data = resize(data, end)
	}
	copy(data[off:], p)
	return data
}

func resize(data []byte, size int64) []byte {
	if size <= int64(len(data)) {
		return data[:size:size]
	}
	more := int(size) - len(data)
	if int(size) > cap(data) { // append would grow a large file by only a quarter at a time
		data = slices.Grow(data, max(more, len(data)))
	}
	return append(data, make([]byte, more)...)
}
