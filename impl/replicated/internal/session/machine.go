// Package session wraps a state machine so that each command is executed at most once, however often it
// is in the log. spec/sessions specifies it.
//
// A client opens a session with a record, and numbers its commands. The machine keeps their results until
// the client has moved on, and includes them in its snapshots. It depends on nothing but the log.
package session

import (
	"bytes"
	"container/list"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"sync"
)

// These limits are constants because they must be the same on all nodes.
const (
	// MaxSessions is how many sessions are kept. Opening another evicts the least recently used.
	MaxSessions = 10_000
	// MaxCommand and MaxResult are sizes in bytes.
	MaxCommand = 4 << 20
	MaxResult  = 4 << 20
)

// User is the wrapped machine. See replicated.StateMachine.
type User interface {
	Apply(command []byte) (result []byte)
	Query(query []byte) (result []byte)
	Snapshot() (write func(io.Writer) error, err error)
	Restore(r io.Reader) error
}

// ID identifies a session by the offset of the record that opened it, and by a nonce in that record. The nonce
// distinguishes it from a session at the same offset of a restored log.
type ID struct {
	Offset int64
	Nonce  uint64
}

// Header identifies a command.
type Header struct {
	ID
	Seq uint64
	// Floor is the lowest Seq whose result the client still needs.
	Floor uint64
}

// Record types, stored in the first byte of a log record.
const (
	openRecord    = 1
	commandRecord = 2
)

// OpenRecord returns the record that opens a session.
func OpenRecord(nonce uint64) []byte { return binary.BigEndian.AppendUint64([]byte{openRecord}, nonce) }

// CommandRecord returns the record of a command.
func CommandRecord(h Header, command []byte) []byte {
	return append(appendNumbers(append(make([]byte, 0, 41+len(command)), commandRecord), uint64(h.Offset), h.Nonce, h.Seq, h.Floor), command...)
}

// ParseCommand is the inverse of CommandRecord.
func ParseCommand(record []byte) (h Header, command []byte, ok bool) {
	if len(record) == 0 || record[0] != commandRecord {
		return h, nil, false
	}
	var offset uint64
	command, ok = readNumbers(record[1:], &offset, &h.Nonce, &h.Seq, &h.Floor)
	h.Offset = int64(offset)
	return h, command, ok
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

func readNumbers(b []byte, numbers ...*uint64) (rest []byte, ok bool) {
	for _, n := range numbers {
		size := 0
		if *n, size = binary.Uvarint(b); size <= 0 {
			return nil, false
		}
		b = b[size:]
	}
	return b, true
}

// Outcome is the result of applying a command's record.
type Outcome uint8

// Outcomes.
const (
	// Executed means that this record or an earlier copy executed the command.
	Executed Outcome = iota
	// Oversized means that the command was executed, but its result exceeds MaxResult and is not kept.
	Oversized
	// Stale means that the session has moved past the command, so its outcome is no longer known.
	Stale
	// Expired means that the session was unknown, so this record was not executed.
	Expired
	// Forgotten means that the session is unknown now, but may have been open when the record was applied.
	Forgotten
)

type session struct {
	id       ID
	floor    uint64
	lastUsed int64
	results  map[uint64][]byte // each value is an Outcome byte followed by the result
}

// Machine is a User with its sessions. It is safe for concurrent use.
type Machine struct {
	mu       sync.RWMutex
	user     User
	sessions map[ID]*list.Element
	byUse    list.List // of *session, least recently used first
	evicted  int64     // lastUsed of the last session that was evicted
	broken   bool      // an update of the wrapped machine failed partway
}

// New returns a machine without sessions.
func New(user User) *Machine { return &Machine{user: user, sessions: map[ID]*list.Element{}} }

// Apply applies a record.
func (m *Machine) Apply(offset int64, record []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(record) == 9 && record[0] == openRecord {
		if len(m.sessions) == MaxSessions {
			oldest := m.byUse.Remove(m.byUse.Front()).(*session)
			delete(m.sessions, oldest.id)
			m.evicted = oldest.lastUsed
		}
		m.add(&session{id: ID{offset, binary.BigEndian.Uint64(record[1:])}, lastUsed: offset})
		return nil
	}
	h, command, ok := ParseCommand(record)
	if !ok {
		return fmt.Errorf("the record at offset %d is not a command: the log was written by a newer version, or not by package replicated", offset)
	}
	e := m.sessions[h.ID]
	if e == nil {
		return nil
	}
	m.byUse.MoveToBack(e)
	s := e.Value.(*session)
	s.lastUsed = offset
	s.raiseFloor(h.Floor)
	if h.Seq < s.floor || s.results[h.Seq] != nil {
		return nil
	}
	m.broken = true // stays set if the call panics
	result := m.user.Apply(bytes.Clone(command))
	m.broken = false
	if len(result) > MaxResult {
		s.results[h.Seq] = []byte{byte(Oversized)}
	} else {
		s.results[h.Seq] = append([]byte{byte(Executed)}, result...)
	}
	return nil
}

func (m *Machine) add(s *session) {
	s.results = map[uint64][]byte{}
	m.sessions[s.id] = m.byUse.PushBack(s)
}

// raiseFloor discards the results below floor.
func (s *session) raiseFloor(floor uint64) {
	if floor > s.floor && floor-s.floor > uint64(len(s.results)) {
		maps.DeleteFunc(s.results, func(seq uint64, _ []byte) bool { return seq < floor })
		s.floor = floor
	}
	for ; s.floor < floor; s.floor++ {
		delete(s.results, s.floor)
	}
}

// Result returns the result and outcome of a command. Its record, at the given offset, must have been applied.
func (m *Machine) Result(h Header, offset int64) ([]byte, Outcome) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	e := m.sessions[h.ID]
	switch {
	case e == nil && m.evicted >= offset:
		return nil, Forgotten
	case e == nil:
		return nil, Expired
	}
	result := e.Value.(*session).results[h.Seq]
	if result == nil {
		return nil, Stale
	}
	return bytes.Clone(result[1:]), Outcome(result[0])
}

// Query queries the wrapped machine. ok is false if that machine has failed and its state is invalid.
func (m *Machine) Query(query []byte) (result []byte, ok bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.broken {
		return nil, false
	}
	return bytes.Clone(m.user.Query(query)), true
}
