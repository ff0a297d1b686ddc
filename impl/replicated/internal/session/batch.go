package session

import (
	"bytes"
	"fmt"
)

// Batch applies records to a machine on disk, and executes their commands in one call. The outcome is that of
// [Machine.Apply] for each record. Until Execute has returned, it counts as a call of Apply.
type Batch struct {
	m        *Machine
	indexes  []int64
	commands [][]byte
	senders  []sender
}

// sender identifies the place of a command's result.
type sender struct {
	session *session
	seq     uint64
}

// awaited stands for the result of a command in a batch, so that a second copy of the command is skipped.
var awaited = []byte{byte(Stale)}

// NewBatch returns an empty batch.
func (m *Machine) NewBatch() *Batch { return &Batch{m: m} }

// Add applies a record to the sessions, and keeps its command for Execute.
func (b *Batch) Add(offset int64, record []byte) error {
	m := b.m
	if offset <= m.Index() { // the machine has the result
		return m.Apply(offset, record)
	}
	s, seq, command, err := m.admit(offset, record)
	if s == nil {
		return err
	}
	b.indexes = append(b.indexes, offset)
	b.commands = append(b.commands, bytes.Clone(command))
	b.senders = append(b.senders, sender{s, seq})
	m.mu.Lock()
	defer m.mu.Unlock()
	s.results.set(seq, awaited)
	return nil
}

// Execute passes the commands to apply, if there are any, and stores their results.
func (b *Batch) Execute(apply func(indexes []int64, commands [][]byte) ([][]byte, error)) error {
	if len(b.indexes) == 0 {
		return nil
	}
	m, last := b.m, b.indexes[len(b.indexes)-1]
	var results [][]byte
	err := m.update(func() (err error) {
		if err := m.checkReplayed(); err != nil {
			return err
		}
		if results, err = apply(b.indexes, b.commands); err != nil {
			return err
		}
		if len(results) != len(b.commands) {
			return fmt.Errorf("ApplyBatch returned %d results for %d commands", len(results), len(b.commands))
		}
		m.index.Store(last)
		return nil
	})
	if err != nil {
		return err
	}
	m.executed += len(results)

	m.mu.Lock()
	defer m.mu.Unlock()
	m.last = last
	for i, to := range b.senders {
		if to.seq >= to.session.floor { // otherwise a later record of the batch has discarded it
			to.session.results.set(to.seq, withOutcome(results[i]))
		}
	}
	return nil
}
