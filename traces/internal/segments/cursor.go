package segments

// This file reads at an offset of a file, which may be compressed.

import (
	"bytes"
	"hash/crc32"
	"io"
	"io/fs"

	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/event/ndjson"
)

// cursor reads files at their decoded offsets. It continues in a compressed file if the offsets ascend.
type cursor struct {
	info    fs.FileInfo // identifies the file and its version
	decoded *ndjson.Lines
	at      int64
}

// readAt fills b, or fails.
func (c *cursor) readAt(s *source, b []byte, offset int64) (err error) {
	if s.plain {
		_, err = s.handle.ReadAt(b, offset)
	} else if err = c.decode(s, b, offset); err != nil {
		c.close()
	}
	if err == io.EOF || err == io.ErrUnexpectedEOF || !s.sameHead() {
		return errChanged
	}
	return err
}

func (c *cursor) decode(s *source, b []byte, offset int64) (err error) {
	if c.decoded == nil || c.info != s.info || offset < c.at {
		c.close()
		if c.decoded, err = s.decoded(); err != nil {
			return err
		}
		c.info, c.at = s.info, 0
	}
	if _, err := io.CopyN(io.Discard, c.decoded, offset-c.at); err != nil {
		return err
	}
	c.at = offset + int64(len(b))
	_, err = io.ReadFull(c.decoded, b)
	return err
}

func (c *cursor) close() {
	if c.decoded != nil {
		c.decoded.Close()
		c.decoded = nil
	}
}

// body returns the first n bytes of a part's entries.
func (c *cursor) body(p *part, n int64) io.Reader {
	return io.NewSectionReader(sourceAt{c, p.source}, p.body, n)
}

type sourceAt struct {
	c *cursor
	s *source
}

func (r sourceAt) ReadAt(b []byte, offset int64) (int, error) {
	if err := r.c.readAt(r.s, b, offset); err != nil {
		return 0, err
	}
	return len(b), nil
}

// each calls take with the entries of a part, as far as they can be read, until it returns false.
func (c *cursor) each(p *part, take func(*event.Entry) bool) {
	r, err := event.NewReader(io.MultiReader(bytes.NewReader(p.line), c.body(p, p.size())), "")
	if err != nil {
		return
	}
	defer r.Close()
	var e event.Entry
	for r.ReadEntry(&e) == nil && take(&e) {
	}
}

// checksum returns the CRC of the first n bytes of a part's entries.
func (p *part) checksum(n int64) (uint32, error) {
	var c cursor
	defer c.close()
	sum := crc32.NewIEEE()
	_, err := io.Copy(sum, c.body(p, n))
	return sum.Sum32(), err
}

// agreement is the result of comparing a part with a longer one, while it had some size.
type agreement struct {
	size int64
	same bool
}

// begins reports whether a part is the beginning of a longer copy. A crash may have left zeros at its end, and the next
// process a newline.
func (p *part) begins(longer *part) bool {
	if known, ok := p.agrees[longer]; ok && known.size == p.size() {
		return known.same
	}
	var mine, other cursor
	defer mine.close()
	defer other.close()
	a, b := make([]byte, 1<<16), make([]byte, 1<<16)
	same, ended := true, false
	for at := int64(0); at < p.size() && same; at += int64(len(a)) {
		n := min(int64(len(a)), p.size()-at)
		if mine.readAt(p.source, a[:n], p.body+at) != nil || other.readAt(longer.source, b[:n], longer.body+at) != nil {
			return true // one of them is being overwritten, which its reader will notice
		}
		text := bytes.TrimRight(a[:n], "\x00\n")
		same = bytes.HasPrefix(b, text) && (!ended || len(text) == 0)
		ended = ended || !bytes.Equal(a[:n], b[:n])
	}
	p.agrees = map[*part]agreement{longer: {p.size(), same}}
	return same
}
