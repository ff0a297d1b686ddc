package embedded

// This file checks that all replicas have the same state at the same position of the log.

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/quorate/quorate/impl/replicated"
)

const (
	// compareEvery is the number of commands between comparisons of the states.
	compareEvery = 16
	// stabilityTries is how often a machine repeats a snapshot that differs from another machine's.
	stabilityTries = 32
)

// states compares the states of the replicas at equal positions of the log.
type states struct {
	encode func(replicated.StateMachine) []byte // Workload.State

	first map[int64][]byte
	// label is that of the first DiskMachine that was compared.
	label    string
	compared int
	unstable bool // one state has several snapshots, so they cannot be compared
}

// of returns the state of a machine. That may include the label of a DiskMachine, which differs between healthy nodes. So
// all machines have the same label for that moment.
func (s *states) of(m replicated.StateMachine) ([]byte, error) {
	disk, ok := m.(replicated.DiskMachine)
	if !ok {
		return s.capture(m)
	}
	own, err := disk.Label()
	if err != nil {
		return nil, err
	}
	if len(s.first) == 0 {
		s.label = own
	}
	if own == s.label {
		return s.capture(m)
	}
	if err := disk.SetLabel(s.label); err != nil {
		return nil, err
	}
	state, err := s.capture(m)
	return state, errors.Join(err, disk.SetLabel(own))
}

func (s *states) capture(m replicated.StateMachine) ([]byte, error) {
	if s.encode != nil {
		return bytes.Clone(s.encode(m)), nil
	}
	var b bytes.Buffer
	write, err := m.Snapshot()
	if err == nil {
		err = write(&b)
	}
	return b.Bytes(), err
}

// equal compares two states. Snapshots may have their bytes in any order, since many are written from a map.
func (s *states) equal(a, b []byte) bool {
	if s.encode != nil || len(a) != len(b) {
		return bytes.Equal(a, b)
	}
	var counts [256]int
	for i := range a {
		counts[a[i]]++
		counts[b[i]]--
	}
	return counts == [256]int{}
}

// check compares a machine with the first that reached the same position.
func (s *states) check(position int64, m replicated.StateMachine) error {
	if s.unstable {
		return nil
	}
	state, err := s.of(m)
	if err != nil {
		return nil // a node would retry the snapshot
	}
	first, seen := s.first[position]
	if !seen {
		if s.first == nil {
			s.first = map[int64][]byte{}
		}
		s.first[position] = state
		return nil
	}
	if s.equal(first, state) {
		s.compared++
		return nil
	}
	for i := 0; i < stabilityTries && s.encode == nil; i++ {
		if again, err := s.of(m); err == nil && !s.equal(state, again) {
			s.unstable, s.compared = true, 0
			return nil
		}
	}
	at := 0
	for at < min(len(first), len(state)) && first[at] == state[at] {
		at++
	}
	at = max(0, at-40)
	return fmt.Errorf("two replicas have different states after the same commands, from byte %d: %.120q and %.120q: "+
		"Apply is not deterministic, or Snapshot and Restore lose state. If equal states may have different snapshots, set Config.State", at, first[at:], state[at:])
}
