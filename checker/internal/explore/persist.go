package explore

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/quorate/quorate/checker/internal/store"
)

// persistent is implemented by specifications whose states mean something only
// together with what the specification remembers, as the numbers of an interned
// System do. restore is called on a fresh one.
type persistent interface {
	Save(w *bufio.Writer) error
	Restore(r *bufio.Reader) error
}

// Save implements persistent: all components in the order of their numbers, and of
// a process state also its position, since its number goes with that.
func (s *dictionary[R, M, G]) Save(w *bufio.Writer) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := binary.Write(w, binary.LittleEndian, []uint32{s.procs.N, s.messages.N, s.ghosts.N}); err != nil {
		return err
	}
	for id := uint32(1); id <= s.procs.N; id++ {
		r := s.procs.Values.At(id)
		position := 0
		for position < s.processes && s.processHash(position, r) != s.persons.At(id).hash {
			position++
		}
		if position == s.processes {
			return fmt.Errorf("process state %d has no position", id)
		}
		w.WriteByte(byte(position))
		w.Write(store.BytesOf(r))
	}
	for id := range s.messages.N {
		w.Write(store.BytesOf(s.messages.Values.At(id + 1)))
	}
	for id := range s.ghosts.N {
		w.Write(store.BytesOf(s.ghosts.Values.At(id + 1)))
	}
	return w.Flush() // with the first error of any write
}

// Restore implements persistent.
func (s *dictionary[R, M, G]) Restore(r *bufio.Reader) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := make([]uint32, 3)
	if err := binary.Read(r, binary.LittleEndian, n); err != nil {
		return err
	}
	for id := range n[0] {
		position, err := r.ReadByte()
		if err != nil {
			return err
		}
		if int(position) >= s.processes {
			return fmt.Errorf("process state %d is of process %d of %d", id+1, position, s.processes)
		}
		if err := restoreOne(r, "process state", id+1, func(p *R) uint32 { return s.internProcess(int(position), p) }); err != nil {
			return err
		}
	}
	for id := range n[1] {
		if err := restoreOne(r, "message", id+1, s.internMessage); err != nil {
			return err
		}
	}
	for id := range n[2] {
		if err := restoreOne(r, "ghost", id+1, s.internGhostLocked); err != nil {
			return err
		}
	}
	return nil
}

func restoreOne[T any](r io.Reader, what string, id uint32, intern func(*T) uint32) error {
	x := new(T)
	if _, err := io.ReadFull(r, store.BytesOf(x)); err != nil {
		return err
	}
	if got := intern(x); got != id {
		return fmt.Errorf("%s %d has become number %d", what, id, got)
	}
	return nil
}
