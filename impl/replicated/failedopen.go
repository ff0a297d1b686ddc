package replicated

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"time"
)

// A failed Open returns soon, even if its machine is still in a call. Its node then closes in the background. The next Open
// with that machine waits for that, and does the rollback. A rollback never begins outside a call of Open, since the user may
// by then have passed the machine's storage to another node.

// abortTimeout is how long a failed Open waits for the node to close. It is shorter than machineTimeout, since the caller's
// context may have ended.
const abortTimeout = 1500 * time.Millisecond

// failedOpen is a call of Open whose machine cannot be used again yet. failedOpens guards it.
type failedOpen struct {
	dir      string
	rollback *rollback
	// isBusy is set while the node closes, or the rollback runs.
	isBusy bool
	// failure is that of the last rollback, until an Open has reported it.
	failure error
}

// failedOpens has no channels, because its entries may belong to different bubbles of testing/synctest.
var failedOpens struct {
	sync.Mutex
	all []*failedOpen
}

// abortOpen closes the node of a failed Open, and makes its machine ready for the next.
func (n *Node) abortOpen() error {
	f := &failedOpen{dir: n.cfg.Dir, rollback: n.rollback, isBusy: true}
	failedOpens.Lock()
	failedOpens.all = append(failedOpens.all, f)
	failedOpens.Unlock()
	go func() {
		n.Close() // its error is reported below
		n.node.Node().WaitForMachine()
		f.pause(n.rollback.isNeeded() && n.machine.HasBegunCommand(), nil)
	}()
	ctx, cancel := context.WithTimeout(context.Background(), abortTimeout)
	defer cancel()
	err := f.await(ctx, "the node is still closing")
	return errors.Join(n.Err(), err)
}

// awaitFailedOpen waits until the machine of a configuration is as an earlier Open has found it.
func awaitFailedOpen(ctx context.Context, cfg *Config) error {
	failedOpens.Lock()
	earlier := slices.DeleteFunc(slices.Clone(failedOpens.all), func(f *failedOpen) bool { return !f.hasMachineOf(cfg) })
	failedOpens.Unlock()
	for _, f := range earlier {
		if err := f.await(ctx, "the state machine has not returned from a call of an earlier Open"); err != nil {
			return err
		}
	}
	return nil
}

func (f *failedOpen) await(ctx context.Context, waiting string) error {
	const pollEvery = 2 * time.Millisecond
	for {
		if isOver, err := f.advance(); isOver {
			return err
		}
		select {
		case <-time.After(pollEvery):
		case <-ctx.Done():
			return fmt.Errorf("%s: %w", waiting, ctx.Err())
		}
	}
}

// advance begins the rollback if that is due. It reports whether the machine is ready, or the rollback has failed.
func (f *failedOpen) advance() (isOver bool, err error) {
	failedOpens.Lock()
	defer failedOpens.Unlock()
	switch {
	case f.isBusy:
		return false, nil
	case f.failure != nil:
		err, f.failure = f.failure, nil // the next Open tries again
		return true, fmt.Errorf("a failed Open has left commands in Config.Machine, so use a new one: %w", err)
	case !slices.Contains(failedOpens.all, f):
		return true, nil
	}
	f.isBusy = true
	go func() {
		err := f.rollback.restore()
		f.pause(err != nil, err)
	}()
	return false, nil
}

// pause ends a use of the machine. The entry stays while the machine has commands. But it must not refuse a new machine that
// looks the same.
func (f *failedOpen) pause(hasCommands bool, failure error) {
	failedOpens.Lock()
	defer failedOpens.Unlock()
	f.isBusy, f.failure = false, failure
	if !hasCommands || failure != nil && !refersToState(reflect.ValueOf(f.rollback.user)) {
		failedOpens.all = slices.DeleteFunc(failedOpens.all, func(other *failedOpen) bool { return other == f })
	}
}

// hasMachineOf compares the machines. If their values cannot tell, it takes an equal directory for a repeated call.
func (f *failedOpen) hasMachineOf(cfg *Config) bool {
	earlier := reflect.ValueOf(f.rollback.user)
	return isCopy(earlier, reflect.ValueOf(cfg.Machine)) && (refersToState(earlier) || f.dir == cfg.Dir)
}

// isCopy is == for values of any type. It compares maps, slices and functions by their addresses.
func isCopy(a, b reflect.Value) bool {
	if !a.IsValid() || !b.IsValid() || a.Type() != b.Type() {
		return !a.IsValid() && !b.IsValid()
	}
	switch a.Kind() {
	case reflect.Map, reflect.Slice, reflect.Func:
		return a.Pointer() == b.Pointer()
	case reflect.Interface:
		return isCopy(a.Elem(), b.Elem())
	case reflect.Struct:
		for i := range a.NumField() {
			if !isCopy(a.Field(i), b.Field(i)) {
				return false
			}
		}
		return true
	}
	return !a.Comparable() || !b.Comparable() || a.Equal(b)
}

// refersToState reports whether a new machine would differ from this one, since it points to memory of its own.
func refersToState(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Pointer:
		return !v.IsNil() && v.Type().Elem().Size() > 0
	case reflect.Map, reflect.Chan:
		return !v.IsNil()
	case reflect.Slice:
		return v.Cap() > 0
	case reflect.Interface:
		return refersToState(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			if refersToState(v.Field(i)) {
				return true
			}
		}
	}
	return false
}
