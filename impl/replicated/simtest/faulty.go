package simtest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/quorate/quorate/impl/replicated"
)

// errInjected is the error of a snapshot that the operator has made fail.
var errInjected = errors.New("simtest: injected failure of a snapshot")

// faulty wraps a user's machine for Operate. It stalls and fails snapshots on demand, and compares the machine with
// the other replicas.
type faulty struct {
	replicated.StateMachine
	o        *operator
	commands int64 // in the state; its snapshots begin with this number

	stall        atomic.Pointer[chan struct{}] // if not nil, Apply waits until it is closed
	failSnapshot atomic.Bool
	failWrite    atomic.Bool
}

func (f *faulty) Apply(command []byte) []byte {
	if stall := f.stall.Load(); stall != nil {
		<-*stall
	}
	text := bytes.Clone(command)
	result := f.StateMachine.Apply(command)
	f.commands++
	if first, seen := f.o.results.LoadOrStore(f.commands, string(result)); seen && first != string(result) {
		f.o.fail(differentResults(text, []byte(first.(string)), result))
	}
	if f.commands%compareEvery == 0 {
		f.o.fail(f.o.states.check(f.commands, f.StateMachine))
	}
	return result
}

func (f *faulty) Snapshot() (func(io.Writer) error, error) {
	if f.failSnapshot.Swap(false) {
		f.o.snapshotErrors.Add(1)
		return nil, errInjected
	}
	write, err := f.StateMachine.Snapshot()
	commands := f.commands
	return func(w io.Writer) error {
		if err := binary.Write(w, binary.BigEndian, commands); err != nil {
			return err
		}
		if f.failWrite.Swap(false) {
			f.o.snapshotErrors.Add(1)
			return errInjected
		}
		return write(w)
	}, err
}

func (f *faulty) Restore(r io.Reader) error {
	f.o.restores.Add(1)
	if err := binary.Read(r, binary.BigEndian, &f.commands); err != nil {
		return fmt.Errorf("read the number of commands: %w", err)
	}
	return f.StateMachine.Restore(r)
}

// resume ends a stall.
func (f *faulty) resume() {
	if stall := f.stall.Swap(nil); stall != nil {
		close(*stall)
	}
}
