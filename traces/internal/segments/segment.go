package segments

import (
	"cmp"
	"hash/crc32"
	"io"
	"slices"
)

// This file decides which copy of each segment a node reads, and notices when that changes behind the reader.

// segment is a segment of a node's recording, and how far it was read.
type segment struct {
	place
	// offset orders the segments of one file. It is the lowest of any copy, since joining files adds to it.
	offset int64
	copies []*part
	best   *part // the longest copy, or nil if all are gone
	progress
	// gaps are those within it and at its end. They outlast a rewind, in case the segment is gone by then.
	gaps []Gap
}

type progress struct {
	begun bool
	// ended is set once the reader has taken the segment to be over.
	ended bool
	read  int64  // the bytes after the header
	sum   uint32 // their CRC
	from  *part  // the last copy that was seen to begin with them
}

func compareSegments(a, b *segment) int {
	return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.offset, b.offset), cmp.Compare(a.index, b.index))
}

// update takes the parts that a scan has found.
func (n *Node) update(copies []*part) {
	before := n.present
	for _, s := range before {
		s.copies, s.best = nil, nil
	}
	n.present, n.queue, n.conflicts = nil, nil, nil
	for _, p := range copies {
		s := n.known[p.place]
		if s == nil {
			s = &segment{place: p.place}
			n.known[p.place] = s
		}
		s.copies = append(s.copies, p)
		if len(s.copies) == 1 {
			n.present, s.offset = append(n.present, s), p.start
		}
		s.offset = min(s.offset, p.start)
	}
	for _, s := range before {
		n.all.Deleted = n.all.Deleted || s.begun && s.copies == nil
	}
	slices.SortStableFunc(n.present, compareSegments)
	for _, s := range n.present {
		n.choose(s)
		switch {
		case n.current == nil || !s.begun && compareSegments(s, n.current) > 0:
			n.queue = append(n.queue, s)
		case !s.begun, s.ended && s.best.size() > s.read:
			n.missed(s.best, "it arrived after later entries had been checked")
		case !s.continues():
			n.missed(s.best, errChanged.Error())
		}
	}
}

// choose sets a segment's best copy, and notes those that differ from it.
func (n *Node) choose(s *segment) {
	// A file that is gone may have been replaced for being wrong.
	slices.SortStableFunc(s.copies, func(a, b *part) int {
		return cmp.Or(prefer(a.source.listed, b.source.listed), cmp.Compare(b.size(), a.size()),
			prefer(a.source.problem == nil, b.source.problem == nil), prefer(a == s.from, b == s.from))
	})
	s.best = s.copies[0]
	for _, p := range s.copies[1:] {
		switch {
		case p.source.listed && !p.begins(s.copies[0]):
			why := "it has the same place in the recording as " + s.best.source.Name + ", but other entries"
			n.conflicts = append(n.conflicts, Omission{File: p.source.Name, Why: why, Unread: true})
		case !p.source.listed && p.size() > s.best.size() && s.best.begins(p):
			s.best = p
		}
	}
}

// prefer orders true before false.
func prefer(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// continues reports whether the best copy has the bytes that were read, or is still too short to tell.
func (s *segment) continues() bool {
	if s.best == s.from || s.best.size() < s.read {
		return true
	}
	sum, err := s.best.checksum(s.read)
	if err == nil && sum == s.sum {
		s.from = s.best
	}
	return err != nil || sum == s.sum
}

func (n *Node) missed(p *part, why string) {
	if o := (Omission{File: p.source.Name, Why: why, Unread: true}); !slices.Contains(n.late, o) {
		n.late = append(n.late, o)
	}
}

// needs reports whether the node has yet to read a part.
func (n *Node) needs(p *part) bool {
	s := n.known[p.place]
	return s.best == p && (n.current == nil || compareSegments(s, n.current) >= 0)
}

// currentBytes reads the current segment, from whichever copy is the best at the time. It can continue after io.EOF.
type currentBytes struct {
	n      *Node
	header []byte // what is left of its line
}

func (c *currentBytes) Read(b []byte) (int, error) {
	if n := copy(b, c.header); n > 0 {
		c.header = c.header[n:]
		return n, nil
	}
	n, s := c.n, c.n.current
	p := s.best
	if p == nil || p != s.from || s.ended {
		return 0, io.EOF
	}
	end := p.end
	if n.all.growing && len(n.queue) == 0 {
		end = p.whole
	}
	at := p.body + s.read
	if at >= end {
		return 0, io.EOF
	}
	b = b[:min(int64(len(b)), end-at)]
	if err := n.cursor.readAt(p.source, b, at); err == errChanged {
		n.missed(p, err.Error())
		s.ended = true
		return 0, io.EOF
	} else if err != nil {
		return 0, err
	}
	s.read, s.sum = s.read+int64(len(b)), crc32.Update(s.sum, crc32.IEEETable, b)
	// A reader cannot continue after a torn line, or after the end of a trace.
	s.ended = p.body+s.read == p.end && (p.whole < p.end || p.header == nil)
	return len(b), nil
}
