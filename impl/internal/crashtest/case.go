package crashtest

import (
	"fmt"
	"runtime/debug"
	"testing"

	"github.com/quorate/quorate/impl/fs"
)

// Case is a sequence of disk operations. S describes the states that are allowed after a crash.
//
// Each function reports a problem by returning an error or by failing its testing.TB, which is separate from the
// test's own. All functions must be deterministic.
type Case[S any] struct {
	Name string
	// Before prepares an empty disk. Everything that it writes is made durable before Do begins.
	Before func(t testing.TB, d *fs.Double) (S, error)
	// Do performs the operations and returns the states that are allowed afterwards. The returned states are valid
	// even with an error, which means that Do could not continue.
	Do func(t testing.TB, d *fs.Double, s S) (S, error)
	// Recover acts as a new process. It returns an error if s does not allow the state that it finds. Otherwise it
	// returns that state as the only one allowed from now on.
	Recover func(t testing.TB, d *fs.Double, s S) (S, error)
	// Live, if not nil, uses the recovered state.
	Live func(t testing.TB, d *fs.Double, s S) error
	// Key identifies the states that s allows: equivalent values have the same key.
	Key func(s S) string
}

// try calls f with its own testing.TB, and returns a test failure or panic as an error.
func try(t testing.TB, f func(testing.TB) error) (err error) {
	p := &probe{TB: t}
	defer func() {
		switch r := recover(); r {
		case nil, any(stopped{}):
			if p.failed != nil {
				err = p.failed
			}
		default:
			err = fmt.Errorf("panic: %v\n%s", r, debug.Stack())
		}
	}()
	return f(p)
}

// probe is a testing.TB that records failures instead of failing the test.
type probe struct {
	testing.TB
	failed error
}

type stopped struct{}

func (p *probe) Errorf(format string, args ...any) {
	if p.failed == nil {
		p.failed = fmt.Errorf(format, args...)
	}
}
func (p *probe) Error(args ...any)                 { p.Errorf("%s", fmt.Sprint(args...)) }
func (p *probe) Fatal(args ...any)                 { p.Error(args...); p.FailNow() }
func (p *probe) Fatalf(format string, args ...any) { p.Errorf(format, args...); p.FailNow() }
func (p *probe) Fail()                             { p.Errorf("failed") }
func (p *probe) FailNow()                          { p.Fail(); panic(stopped{}) }
func (p *probe) Failed() bool                      { return p.failed != nil }
func (p *probe) Helper()                           {}

// begin returns a disk on which Before has run and been made durable.
func (c *Case[S]) begin(t testing.TB) (d *fs.Double, s S, err error) {
	d = fs.NewDouble()
	err = try(t, func(t testing.TB) (err error) {
		s, err = c.Before(t, d)
		return err
	})
	d.FlushAll()
	if err != nil {
		err = fmt.Errorf("%s: before: %w", c.Name, err)
	}
	return d, s, err
}

func (c *Case[S]) do(t testing.TB, d *fs.Double, s S) (S, error) {
	err := try(t, func(t testing.TB) (err error) {
		s, err = c.Do(t, d, s)
		return err
	})
	return s, err
}

func (c *Case[S]) recover(t testing.TB, d *fs.Double, s S) (after S, err error) {
	err = try(t, func(t testing.TB) (err error) {
		after, err = c.Recover(t, d, s)
		return err
	})
	return after, err
}
