package store

// This file fills the table of fingerprints from a checkpoint.

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"iter"
)

// RestoreKeys iterates over the keys of a checkpoint, which are in ascending order. It stores a read error in
// *failure.
func RestoreKeys(r *bufio.Reader, failure *error) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		var b [8]byte
		for {
			_, err := io.ReadFull(r, b[:])
			if err != nil {
				if err != io.EOF {
					*failure = err
				}
				return
			}
			if !yield(binary.LittleEndian.Uint64(b[:])) {
				return
			}
		}
	}
}

// Restore inserts n keys. It grows the table first, because ascending keys would pile up at the start of a table
// that is still small.
func (t *Table) Restore(r *bufio.Reader, n uint64) error {
	t.MakeRoom(n)
	if t.wide {
		return t.restoreWide(r, n)
	}
	var failure error
	for key := range RestoreKeys(r, &failure) {
		if n == 0 || key == 0 || !t.Add(key) {
			return fmt.Errorf("key %x exceeds the recorded number of keys", key)
		}
		n--
	}
	if failure == nil && n > 0 {
		return fmt.Errorf("%d keys are missing", n)
	}
	return failure
}

// SaveWide writes each key of a wide table, followed by its tag.
func (t *Table) SaveWide(w *bufio.Writer) error {
	var b [12]byte
	for i, key := range t.Slots {
		if key == 0 {
			continue
		}
		binary.LittleEndian.PutUint64(b[:], key)
		binary.LittleEndian.PutUint32(b[8:], t.Tags[i])
		if _, err := w.Write(b[:]); err != nil {
			return err
		}
	}
	return nil
}

func (t *Table) restoreWide(r *bufio.Reader, n uint64) error {
	var b [12]byte
	for ; n > 0; n-- {
		if _, err := io.ReadFull(r, b[:]); err != nil {
			return fmt.Errorf("%d keys are missing: %w", n, err)
		}
		if key, tag := binary.LittleEndian.Uint64(b[:]), binary.LittleEndian.Uint32(b[8:]); key == 0 || tag == 0 || !t.AddWide(key, tag) {
			return fmt.Errorf("key %x exceeds the recorded number of keys", key)
		}
	}
	return nil
}

// MakeRoom makes an empty table large enough for n keys, and claims their slots.
func (t *Table) MakeRoom(n uint64) {
	for Capacity(len(t.Slots)) < int64(n)+int64(len(t.Handles)*quotaBlock) {
		t.extend(t.NextSize())
	}
	t.Claimed.Add(int64(n))
}
