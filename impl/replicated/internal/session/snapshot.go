package session

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"maps"
	"slices"
)

// Record types, stored in the first byte of a snapshot record. The records appear in this order, with each session
// followed by its results.
const (
	headerPart  = 'H' // the version, and Machine.evicted
	sessionPart = 'S'
	resultPart  = 'R'
	dataPart    = 'D' // bytes of the wrapped machine's snapshot
)

const (
	snapshotVersion   = 1
	checkpointVersion = 2 // the header also has table.last, and there are no data parts
	dataPartSize      = 256 << 10
)

// Snapshot captures the state. The returned function passes it to emit, record by record, and may run
// concurrently with Apply.
func (m *Machine) Snapshot() (func(emit func(record []byte) error) error, error) {
	m.guard.lock(inSnapshot)
	defer m.guard.unlock()
	write, err := m.user.Snapshot()
	if err != nil {
		return nil, err
	}
	parts := m.parts(appendNumbers([]byte{headerPart}, snapshotVersion, uint64(m.evicted)))
	return func(emit func([]byte) error) error {
		if err := emitAll(parts, emit); err != nil {
			return err
		}
		w := bufio.NewWriterSize(dataWriter(emit), dataPartSize)
		if err := write(w); err != nil {
			return err
		}
		return w.Flush()
	}, nil
}

// parts returns a header and the records of the sessions.
func (t *table) parts(header []byte) [][]byte {
	parts := [][]byte{header}
	for e := t.byUse.Front(); e != nil; e = e.Next() {
		s := e.Value.(*session)
		parts = append(parts, appendNumbers([]byte{sessionPart}, uint64(s.id.Offset), s.id.Nonce, s.floor, uint64(s.lastUsed)))
		for _, seq := range slices.Sorted(maps.Keys(s.results)) {
			parts = append(parts, append(appendNumbers([]byte{resultPart}, seq), s.results[seq]...))
		}
	}
	return parts
}

func emitAll(parts [][]byte, emit func([]byte) error) error {
	for _, part := range parts {
		if err := emit(part); err != nil {
			return err
		}
	}
	return nil
}

type dataWriter func(record []byte) error

func (emit dataWriter) Write(b []byte) (int, error) {
	for part := range slices.Chunk(b, dataPartSize) {
		if err := emit(append([]byte{dataPart}, part...)); err != nil {
			return 0, err
		}
	}
	return len(b), nil
}

var (
	errFormat     = errors.New("the snapshot was written by a newer version, or not by package replicated")
	errCheckpoint = errors.New("the snapshot was written for a DiskMachine, and lacks the state")
	errBroken     = errors.New("the state machine has failed")
)

// Load replaces the state by a snapshot. records calls its argument with each record.
func (m *Machine) Load(records func(yield func(record []byte) error) error) error {
	m.guard.lock(inRestore)
	defer m.guard.unlock()
	t := newTable()
	m.broken, t.evicted = true, -1
	err := m.restore(func(w io.Writer) error {
		return records(func(record []byte) error {
			if _, is := ParseCheckpoint(record); is {
				return errCheckpoint
			}
			return t.loadPart(record, w)
		})
	})
	if err == nil {
		err = m.useTable(t)
	}
	m.broken = err != nil
	return err
}

// restore restores the wrapped machine from the bytes that write produces. The caller holds the guard.
func (m *Machine) restore(write func(io.Writer) error) error {
	r, w := io.Pipe()
	read := make(chan error, 1)
	go func() {
		err := write(w)
		w.CloseWithError(err)
		read <- err
	}()
	defer r.Close() // ends the goroutine after a panic
	err := m.user.Restore(r)
	io.Copy(io.Discard, r) // read to the end, because corruption may only show there
	if err = cmp.Or(<-read, err); err == nil && m.disk != nil {
		err = m.readIndex()
	}
	return err
}

// useTable replaces the sessions by those that were loaded.
func (m *Machine) useTable(t *table) error {
	if t.evicted < 0 { // there was no header
		return errFormat
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.table = t
	return nil
}

func (t *table) loadPart(record []byte, data io.Writer) error {
	if len(record) == 0 || (record[0] == headerPart) != (t.evicted < 0) {
		return errFormat
	}
	var a, b, c, d uint64
	switch body := record[1:]; record[0] {
	case headerPart:
		last, isCheckpoint := ParseCheckpoint(record)
		if _, ok := readNumbers(body, &a, &b); ok && (a == snapshotVersion || isCheckpoint) {
			if t.evicted, t.last = int64(b), last; !isCheckpoint {
				t.last = -1
			}
			return nil
		}
	case sessionPart:
		if _, ok := readNumbers(body, &a, &b, &c, &d); ok {
			t.add(&session{id: ID{int64(a), b}, floor: c, lastUsed: int64(d)})
			return nil
		}
	case resultPart:
		if result, ok := readNumbers(body, &a); ok && len(result) > 0 && t.byUse.Len() > 0 {
			t.byUse.Back().Value.(*session).results[a] = bytes.Clone(result)
			return nil
		}
	case dataPart:
		_, err := data.Write(body)
		return err
	}
	return errFormat
}
