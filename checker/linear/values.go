package linear

// window is the part of the order that must be searched: the contents of its holes are unknown, and digests depend
// on them.
type window struct {
	start    State // the log at the first hole
	from, to int   // places[from:to]
	bound    int64 // earliest return of the operations after the window
}

const wrongRecord = "a read that does not match the log"

// values walks the log forward and checks that every read saw the records below its end offset. If a digest depends
// on holes that appends with an unknown outcome may fill, it leaves that window to the search.
func (c *check) values() *Violation {
	lastView := -1 // the last position whose view of the log depends on the contents of holes
	if len(c.holes) > 0 && len(c.free) > 0 && !(c.opt.Gaps && c.byReads) {
		for n, p := range c.order {
			if c.sawDigest(p) || c.opt.Gaps && c.ops[p.op].Kind == Read && c.ops[p.op].Saw != 0 {
				lastView = n
			}
		}
	}
	s := c.opt.Start
	lastKnown, digestKnown := true, true
	digestAt := -1          // the read that made the digest known again
	h, last := 0, int32(-1) // last is the append that wrote s.Last
	for n, p := range c.order {
		op := &c.ops[p.op]
		if h < len(c.holes) && c.holes[h].before == n {
			if n <= lastView {
				if c.window == nil {
					c.window = &window{start: s, from: n}
					c.window.start.End = c.holes[h].from
				}
				if c.opt.Gaps {
					return c.closeWindow(len(c.order)) // each gap may or may not hold a client record
				}
			}
			// Without gaps, a hole holds a client record. No read saw that record as the last one, or it would have
			// been placed.
			lastKnown = lastKnown && c.opt.Gaps
			digestKnown = digestKnown && c.opt.Gaps
			h++
		}
		s.End = p.offset()
		if p.append() {
			s, last, lastKnown = s.append(op.Value), p.op, true
			continue
		}
		switch {
		case op.Saw&SawLast == 0 || lastKnown && op.Value == s.Last:
		case !lastKnown:
			return c.violation(wrongRecord, -1, p.op, "%s: no append of that value can be at offset %d", c.describe(p.op), s.End-1)
		case last < 0:
			return c.violation(wrongRecord, -1, p.op, "%s: the last value below offset %d is %s", c.describe(p.op), s.End, c.opt.name(s.Last))
		default:
			return c.violation(wrongRecord, last, p.op, "%s: the last value below offset %d was written by %s", c.describe(p.op), s.End, c.describe(last))
		}
		if !c.sawDigest(p) {
			continue
		}
		if digestKnown && op.Digest != s.Digest {
			return c.violation(wrongRecord, last, p.op, "%s: the digest is %016x, but the records below the end offset have the digest %016x", c.describe(p.op), op.Digest, s.Digest)
		}
		if !digestKnown {
			s.Digest, digestKnown, digestAt = op.Digest, true, n
		}
	}
	if c.window == nil {
		return nil
	}
	// The window ends at the read whose digest covers the last of these holes. Later holes can be filled
	// independently of the choices here, since an append that fits a hole fits every later one.
	return c.closeWindow(digestAt + 1)
}

func (c *check) sawDigest(p place) bool {
	op := &c.ops[p.op]
	return op.Kind == Read && op.Saw&SawDigest != 0
}

func (c *check) closeWindow(to int) *Violation {
	c.window.to, c.window.bound = to, never
	for _, p := range c.order[to:] {
		c.window.bound = min(c.window.bound, c.ops[p.op].returned())
	}
	return nil
}
