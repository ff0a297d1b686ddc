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

// A failed Open returns soon, even if its machine is still in a call. Its node then closes in the background, and the next
// Open must not use that machine before it has finished.

// abortTimeout is how long a failed Open waits for the node to close. It is shorter than machineTimeout, since the caller's
// context may have ended.
const abortTimeout = 1500 * time.Millisecond

// failedOpen is a call of Open whose machine cannot be used again yet.
type failedOpen struct {
	machine StateMachine
	dir     string
	// unusable is set if the machine keeps commands for good. The entry then stays.
	unusable error
}

// failedOpens has no channels, because its entries may belong to different bubbles of testing/synctest.
var failedOpens struct {
	sync.Mutex
	all []*failedOpen
}

// abortOpen closes the node of a failed Open, and makes its machine ready for the next.
func (n *Node) abortOpen(cfg *Config) error {
	f := &failedOpen{machine: cfg.Machine, dir: cfg.Dir}
	failedOpens.Lock()
	failedOpens.all = append(failedOpens.all, f)
	failedOpens.Unlock()

	finished := make(chan error, 1)
	go func() {
		n.Close() // its error is reported below
		n.node.Node().WaitForMachine()
		finished <- f.finish(n.rollback.restore())
	}()
	select {
	case err := <-finished:
		return errors.Join(n.Err(), err)
	case <-time.After(abortTimeout):
		return errors.Join(n.Err(), fmt.Errorf("the node is still closing: %w", context.DeadlineExceeded))
	}
}

// finish takes the error of the machine's rollback, and returns what Open reports of it.
func (f *failedOpen) finish(err error) error {
	if err != nil {
		err = fmt.Errorf("a failed Open has left commands in Config.Machine, so use a new one: %w", err)
	}
	failedOpens.Lock()
	defer failedOpens.Unlock()
	f.unusable = err
	if err == nil || !hasIdentity(f.machine) {
		failedOpens.all = slices.DeleteFunc(failedOpens.all, func(other *failedOpen) bool { return other == f })
	}
	return err
}

// awaitFailedOpen waits until no earlier Open uses the machine of a configuration.
func awaitFailedOpen(ctx context.Context, cfg *Config) error {
	const pollEvery = 5 * time.Millisecond
	for {
		isInUse, unusable := findFailedOpen(cfg)
		if !isInUse || unusable != nil {
			return unusable
		}
		select {
		case <-time.After(pollEvery):
		case <-ctx.Done():
			return fmt.Errorf("wait for the state machine to return from a call of an earlier Open: %w", ctx.Err())
		}
	}
}

func findFailedOpen(cfg *Config) (found bool, unusable error) {
	failedOpens.Lock()
	defer failedOpens.Unlock()
	for _, f := range failedOpens.all {
		if f.mayHaveMachineOf(cfg) {
			return true, f.unusable
		}
	}
	return false, nil
}

// mayHaveMachineOf compares the machines. If their values cannot tell, it takes an equal directory for a repeated call.
func (f *failedOpen) mayHaveMachineOf(cfg *Config) bool {
	a, b := reflect.ValueOf(f.machine), reflect.ValueOf(cfg.Machine)
	switch {
	case a.Type() != b.Type():
		return false
	case !hasIdentity(f.machine):
		return f.dir == cfg.Dir
	case a.Kind() == reflect.Map:
		return a.Pointer() == b.Pointer()
	}
	return b.Comparable() && a.Equal(b)
}

// hasIdentity reports whether a new machine can be told from this one: it is a map, a pointer to some state, or a comparable
// struct with one of those.
func hasIdentity(machine StateMachine) bool {
	v := reflect.ValueOf(machine)
	return v.Kind() == reflect.Map || v.Comparable() && pointsToState(v)
}

func pointsToState(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Pointer:
		return !v.IsNil() && v.Type().Elem().Size() > 0
	case reflect.Interface:
		return pointsToState(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			if pointsToState(v.Field(i)) {
				return true
			}
		}
	}
	return false
}
