package modeltest

// This file runs one path on a fresh implementation, and reports where it fails.

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// failure is a path, cut after the step at which the implementation went wrong.
type failure struct {
	path
	err error
}

// progress is shared between the goroutine that runs a path and the one that waits for it.
type progress struct {
	sync.Mutex
	steps          []step // including the current one
	wrong, mistake error
	finished       bool
	sends          bool // the setup has called Sends
	abandoned      bool // the path has hung, and must no longer use the driver
}

func (p *progress) update(f func()) {
	p.Lock()
	defer p.Unlock()
	f()
}

// execute runs a fresh implementation along a path, in another goroutine so that it survives a hang or t.Fatal. It
// returns the steps that were taken.
func (v *driver) execute(start string, next planner) (path, *failure) {
	v.t.Helper()
	at, done := new(progress), make(chan struct{})
	go func() {
		defer close(done)
		if v.bubble == nil {
			v.walk(start, next, at, func() {})
		} else {
			v.walkInBubble(start, next, at)
		}
	}()
	hung := !v.await(at, done)
	at.Lock()
	defer at.Unlock()
	at.abandoned = true
	v.comparesSends = v.comparesSends || at.sends
	switch {
	case at.mistake != nil:
		v.t.Fatal(at.mistake)
	case v.t.Skipped():
		v.t.SkipNow()
	}
	taken, wrong := path{start, slices.Clone(at.steps)}, at.wrong
	if hung {
		v.hangs++
		if wrong == nil {
			wrong = fmt.Errorf("hang: the last step, or a cleanup after it, did not return within %s", v.timeout)
		}
		if v.hangs == 1 {
			v.timeout /= 10 // for shrinking
		}
	}
	if wrong != nil {
		return taken, &failure{taken, wrong}
	}
	return taken, nil
}

// await reports whether done is closed before any step exceeds the timeout.
func (v *driver) await(at *progress, done <-chan struct{}) bool {
	const checks = 4
	var tick <-chan time.Time
	if v.timeout >= checks {
		ticker := time.NewTicker(v.timeout / checks)
		defer ticker.Stop()
		tick = ticker.C
	}
	for steps, idle := 0, 0; idle < checks; {
		select {
		case <-done:
			return true
		case <-tick:
			at.update(func() {
				idle++
				if steps != len(at.steps) {
					steps, idle = len(at.steps), 0
				}
			})
		}
	}
	return false
}

func (v *driver) walkInBubble(start string, next planner, at *progress) {
	defer func() {
		// A bubble panics if goroutines stay blocked. That is normal after a path that ends with waiting callers.
		panicked := recover()
		if panicked != nil && !strings.HasPrefix(fmt.Sprint(panicked), "deadlock") {
			panic(panicked)
		}
		at.update(func() {
			if !at.finished && at.wrong == nil {
				at.wrong = errors.New("hang: the last step did not return, and all goroutines are blocked")
			}
		})
	}()
	synctest.Test(v.bubble, func(*testing.T) {
		done := make(chan struct{})
		go func() {
			defer close(done)
			v.walk(start, next, at, synctest.Wait)
		}()
		<-done
	})
}

// walk performs the steps of a path, and calls settle before each comparison.
func (v *driver) walk(start string, next planner, at *progress, settle func()) {
	r := &run{d: v.d, options: v.options, handlers: map[string]reflect.Value{}, results: map[string]reflect.Value{}}
	defer at.guard(func() error {
		for _, cleanup := range slices.Backward(r.cleanups) {
			cleanup()
		}
		at.update(func() { at.finished = true })
		return nil
	})
	at.guard(func() error {
		v.setup(r, v.d.Decode([]byte(start)))
		if err := r.checkSetup(); err != nil {
			at.update(func() { at.mistake = err })
			return nil
		}
		settle()
		at.update(func() { at.sends = len(r.sends) > 0 })
		if wrong := r.compare(start, nil); wrong != nil {
			return wrong
		}
		for from := start; ; {
			planned, more := step{}, false
			at.update(func() {
				if at.abandoned {
					return
				}
				planned, more = next(path{start, at.steps})
				if more {
					at.steps = append(at.steps, planned)
				}
			})
			if !more {
				return nil
			}
			taken, stays, err := r.perform(from, planned)
			at.update(func() {
				at.steps[len(at.steps)-1] = taken
				if err == nil && !at.abandoned && v.isChosen(taken) {
					v.observe(from, taken)
				}
			})
			if err != nil {
				return err
			}
			settle()
			if wrong := r.compare(from, &taken); wrong != nil || !stays {
				return wrong
			}
			from = taken.to
		}
	})
}

// guard calls f, and records its error, panic or exit unless something went wrong before.
func (p *progress) guard(f func() error) {
	wrong := errors.New("the last step ended the test with t.Fatal or t.FailNow; its message is above")
	defer func() {
		if panicked := recover(); panicked != nil {
			wrong = fmt.Errorf("panic: %v\n%s", panicked, userStack())
		}
		p.update(func() {
			if p.wrong == nil {
				p.wrong = wrong
			}
		})
	}()
	wrong = f()
}
