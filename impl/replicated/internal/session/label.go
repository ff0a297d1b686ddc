package session

import (
	"errors"
	"fmt"
)

// This file calls the label methods of a machine on disk. Each may overlap with any other method.

// Label returns the label.
func (m *Machine) Label() (label string, err error) {
	defer m.exclude(inLabel)()
	err = Recovering(func() (err error) {
		label, err = m.disk.Label()
		return err
	})
	if err != nil {
		return "", fmt.Errorf("read the label of the state machine: %w", err)
	}
	return label, nil
}

// SetLabel replaces the label, and makes the machine durable.
func (m *Machine) SetLabel(label string) error {
	return m.relabel(func() error { return m.disk.SetLabel(label) })
}

// SetLabelChecked is SetLabel for a machine with a valid state, which isEmpty describes. It fails if the label changes
// the machine's digest or counts as data, since healthy nodes would then differ. It then puts the former label back, so
// that a repetition fails too.
func (m *Machine) SetLabelChecked(label string, isEmpty bool) error {
	return m.relabel(func() error {
		former, err := m.disk.Label()
		if err != nil {
			return err
		}
		hash, hadDigest := m.ownDigest()
		if err := m.disk.SetLabel(label); err != nil {
			return err
		}
		if after, hasDigest := m.ownDigest(); hadDigest && hasDigest && after != hash {
			return errors.Join(errors.New("that has changed its StateDigest, which must leave the label out"), m.disk.SetLabel(former))
		}
		if !isEmpty {
			return nil
		}
		if isStillEmpty, err := m.disk.IsEmpty(); err != nil || isStillEmpty {
			return err
		}
		return errors.Join(errors.New("that has changed its IsEmpty, which must leave the label out"), m.disk.SetLabel(former))
	})
}

func (m *Machine) relabel(set func() error) error {
	defer m.exclude(inSetLabel)()
	err := Recovering(func() error {
		if err := set(); err != nil {
			return err
		}
		return m.disk.Sync(0)
	})
	if err != nil {
		return fmt.Errorf("label the state machine: %w", err)
	}
	return nil
}

// ownDigest returns the digest of the wrapped machine, if it has one. The caller holds the guard.
func (m *Machine) ownDigest() (hash uint64, ok bool) {
	user, ok := m.user.(digester)
	if !ok {
		return 0, false
	}
	hash, size := user.StateDigest()
	return hash, size >= 0
}
