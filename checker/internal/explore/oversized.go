package explore

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"iter"
	"math/bits"
	"sync"

	"github.com/quorate/quorate/checker/internal/store"
)

// A state is oversized if its encoding does not fit the state type. The type then holds a hash in its first two
// words, and ends with the byte 1. The encoding is its attachment. A breadth-first search keeps the attachments of
// two levels in logs, and a queued state has the position of its attachment in its third word.

// Oversized is implemented by specifications with such states.
type Oversized interface {
	detached
	// Forget lets a fork keep only the attachments of the last few rings of states that it commits to a search.
	Forget()
	// Lend provides the attachment of a state until the next call with the same slot, which is 0 or 1.
	Lend(s State, attachment []byte, slot int)
	// Kept returns the attachments that the specification keeps for good, and their size in memory.
	Kept() (iter.Seq[string], uint64)
}

// IsOversized reports whether these bytes of a state of an [Oversized] specification are those of an oversized one.
func IsOversized(state []byte) bool { return state[len(state)-1] != 0 }

// isOversized reports whether the search keeps an attachment for s.
func (w *worker) isOversized(s State) bool { return w.oversized != nil && IsOversized(w.typ.Bytes(s)) }

func (w *worker) position(s State) *uint64 { return &w.typ.Words(s)[2] }

const (
	oversizedFile = "oversized"
	blockBytes    = 64 << 10
	recordHead    = 8 // the length and the checksum of an attachment
)

// attachmentLog is a sequence of attachments. With a file, only its last block is in memory.
type attachmentLog struct {
	mu     sync.RWMutex
	file   *store.SpillFile
	blocks [][]byte
	size   int64
}

// block returns the memory for the log's bytes from an offset to the end of their block.
func (l *attachmentLog) block(at int64) []byte {
	i := int(at / blockBytes)
	if l.file != nil {
		i = 0
	}
	if i == len(l.blocks) {
		l.blocks = append(l.blocks, make([]byte, blockBytes))
	}
	return l.blocks[i][at%blockBytes:]
}

func (l *attachmentLog) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0; {
		n := copy(l.block(l.size), rest)
		rest, l.size = rest[n:], l.size+int64(n)
		if l.file != nil && l.size%blockBytes == 0 {
			if err := l.file.Write(l.blocks[0]); err != nil {
				return 0, err
			}
		}
	}
	return len(b), nil
}

func (l *attachmentLog) ReadAt(b []byte, at int64) (n int, err error) {
	if at+int64(len(b)) > l.size {
		return 0, io.ErrUnexpectedEOF
	}
	if l.file != nil && at < l.file.Size {
		if n, err = l.file.F.ReadAt(b[:min(int64(len(b)), l.file.Size-at)], at); err != nil {
			return n, err
		}
	}
	for n < len(b) {
		n += copy(b[n:], l.block(at+int64(n)))
	}
	return n, nil
}

// add appends an attachment, and returns its position, which is not 0.
func (l *attachmentLog) add(attachment []byte) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	var head [recordHead]byte
	binary.LittleEndian.PutUint64(head[:], uint64(len(attachment))<<32|uint64(store.SumOf(attachment)))
	_, err := l.Write(head[:])
	at := l.size
	if err == nil {
		_, err = l.Write(attachment)
	}
	if err != nil {
		panic(&store.Fault{Cause: err})
	}
	return uint64(at)
}

// read returns the attachment at a position. It reuses b.
func (l *attachmentLog) read(b []byte, position uint64) []byte {
	l.mu.RLock()
	defer l.mu.RUnlock()
	b = append(b[:0], make([]byte, recordHead)...)
	_, err := l.ReadAt(b, int64(position)-recordHead)
	if head := binary.LittleEndian.Uint64(b); err == nil && position+head>>32 <= uint64(l.size) {
		b = append(b[:0], make([]byte, head>>32)...)
		if _, err = l.ReadAt(b, int64(position)); err == nil && store.SumOf(b) == uint32(head) {
			return b
		}
	}
	panic(&store.Fault{Cause: errors.Join(errors.New("a large state of the frontier is damaged"), err)})
}

// attachments holds the logs of the level that is being expanded, and of the next one.
type attachments struct{ current, next *attachmentLog }

// logAttachments moves the attachments from the specification to logs, if the search allows that.
func (s *search) logAttachments() (err error) {
	if _, ok := s.spec.Original.(Oversized); !ok || s.goal != nil || s.archive != nil {
		return nil
	}
	s.attachments = attachments{new(attachmentLog), new(attachmentLog)}
	for i, l := range []*attachmentLog{s.attachments.current, s.attachments.next} {
		if s.disk != nil && err == nil {
			l.file, err = s.dir.file("oversized-%d", i)
		}
	}
	for _, w := range s.workers {
		w.oversized = w.spec.Original.(Oversized)
		w.oversized.Forget()
	}
	return err
}

// promote makes the next level the current one.
func (a *attachments) promote() error {
	if a.next == nil {
		return nil
	}
	a.current, a.next = a.next, a.current
	a.next.size = 0
	if a.next.file != nil {
		return a.next.file.Reset()
	}
	return nil
}

// usage returns the bytes in memory and on disk.
func (a *attachments) usage() (memory, disk uint64) {
	for _, l := range []*attachmentLog{a.current, a.next} {
		if l == nil {
			break
		}
		memory += uint64(len(l.blocks)) * blockBytes
		if l.file != nil {
			disk += uint64(l.file.Size)
		}
	}
	return memory, disk
}

// logOversized logs the attachments of the states that mask selects, before those are queued or deferred.
func (w *worker) logOversized(states store.Array, mask uint64) {
	for ; mask != 0; mask &= mask - 1 {
		if s := states.At(bits.TrailingZeros64(mask)); w.isOversized(s) && *w.position(s) == 0 {
			*w.position(s) = w.run.attachments.next.add(w.oversized.Attachment(s))
		}
	}
}

// lend passes the attachment of a queued state to the specification, and restores the state's fingerprint.
func (w *worker) lend(s State, l *attachmentLog, slot int) {
	if at := w.position(s); *at != 0 {
		w.lent[slot], *at = l.read(w.lent[slot], *at), 0
		w.oversized.Lend(s, w.lent[slot], slot)
	}
}

// hasOversized reports whether a checkpoint needs the file of attachments.
func (s *search) hasOversized() bool {
	if o, ok := s.spec.Original.(Oversized); ok && s.archive != nil {
		_, size := o.Kept()
		return size > 0
	}
	return s.attachments.current != nil && s.attachments.current.size > 0
}

// saveOversized writes the attachments of the current level, or in an exact search those of all states.
func (s *search) saveOversized(w *bufio.Writer) error {
	if l := s.attachments.current; l != nil {
		_, err := io.Copy(w, io.NewSectionReader(l, 0, l.size))
		return err
	}
	all, _ := s.spec.Original.(Oversized).Kept()
	for attachment := range all {
		w.Write(binary.AppendUvarint(nil, uint64(len(attachment))))
		w.WriteString(attachment)
	}
	return w.Flush() // Flush returns the first error of any write
}

func (s *search) restoreOversized(r *bufio.Reader) error {
	if l := s.attachments.next; l != nil {
		_, err := io.Copy(l, r)
		return err
	}
	for {
		n, err := binary.ReadUvarint(r)
		if err == io.EOF {
			return nil
		}
		attachment := make([]byte, n)
		if err == nil {
			_, err = io.ReadFull(r, attachment)
		}
		if err != nil {
			return err
		}
		s.spec.Original.(Oversized).Attach(s.spec.Type.New(), attachment)
	}
}
