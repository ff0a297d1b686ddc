package crashtest

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/quorate/quorate/impl/fs"
)

// Result counts the cases tried.
type Result struct {
	// Points counts the operations of Do at which a crash was injected.
	Points int
	// Disks counts the distinct pairs of a crashed disk and its S.
	Disks int
	// Recoveries counts the operations of Recover at which a crash was injected, over all disks.
	Recoveries int
	// Outcomes counts the distinct recovered states.
	Outcomes int
}

func (r *Result) add(o Result) {
	r.Points += o.Points
	r.Disks += o.Disks
	r.Recoveries += o.Recoveries
	r.Outcomes += o.Outcomes
}

// String returns the numbers on one line.
func (r Result) String() string {
	return fmt.Sprintf("%d crash points, %d disks, %d crash points of recoveries, %d outcomes", r.Points, r.Disks, r.Recoveries, r.Outcomes)
}

// Sweep crashes each case at every operation, and recovers every disk that the crash can leave. Each recovery is
// crashed in the same way, until no new disk appears. At every operation of Do, Sweep also kills the process
// without a power loss and restarts it, and crashes that restart at every operation. Unless the test is short, it
// also kills the restart at every operation, and crashes the next restart. The first violation fails the test.
func Sweep[S any](t *testing.T, cases []Case[S]) (total Result) {
	t.Helper()
	for i := range cases {
		t.Run(cases[i].Name, func(t *testing.T) {
			s := sweep[S]{t: t, c: &cases[i]}
			if !testing.Short() {
				s.kills = 1
			}
			if err := s.run(); err != nil {
				t.Fatal(err)
			}
			t.Log(s.Result)
			total.add(s.Result)
		})
	}
	t.Logf("TOTAL %d cases: %s", len(cases), total)
	return total
}

type sweep[S any] struct {
	t testing.TB
	c *Case[S]
	Result
	left     *site // the omitted flush, if any
	kills    int   // the number of consecutive restarts to kill after the first kill
	seen     map[string]bool
	outcomes map[string]bool
	todo     []found[S]
}

// found is a disk left by a crash.
type found[S any] struct {
	disk *fs.Double
	s    S
	how  *how
}

// how describes the history of a disk: the last step, its operation number if any, and the previous step.
type how struct {
	what   string
	op     fs.Op
	before *how
}

func (h *how) String() string {
	step := h.what
	if h.op.N > 0 {
		step += fmt.Sprintf(" (%v)", h.op)
	}
	if h.before == nil {
		return step
	}
	return h.before.String() + "; " + step
}

func (s *sweep[S]) run() error {
	s.seen, s.outcomes = map[string]bool{}, map[string]bool{}
	for k := 1; ; k++ {
		crashed, err := s.point(k)
		if err != nil {
			return err
		}
		if err := s.rest(); err != nil {
			return err
		}
		if !crashed {
			s.Outcomes = len(s.outcomes)
			return nil
		}
		s.Points++
	}
}

// point crashes Do at operation k. The result crashed is false if Do has fewer than k operations.
func (s *sweep[S]) point(k int) (crashed bool, err error) {
	d, known, err := s.c.begin(s.t)
	if err != nil {
		return false, err
	}
	h := &how{what: fmt.Sprintf("crash in operation %d", k)}
	s.arm(d, k, &h.op)
	known, err = s.c.do(s.t, d, known)
	d.Fail(nil)
	crashed = d.Dead()
	if err != nil && !crashed {
		return false, fmt.Errorf("do: %w", err)
	}
	if !crashed {
		h = &how{what: "crash at the end"}
	}
	s.crash(d, known, s.key(known), h)
	d.Restart()
	return crashed, s.recover(d, known, &how{what: "kill instead of " + h.String()}, s.kills)
}

// arm makes the disk crash at its k-th next operation. If k is 0, the disk does not crash.
func (s *sweep[S]) arm(d *fs.Double, k int, last *fs.Op) {
	at := d.Ops() + k
	d.Fail(func(op fs.Op) fs.Fault {
		if last != nil {
			*last = op
		}
		switch {
		case op.N == at:
			return fs.Crash
		case s.left != nil && s.left.is(op):
			return fs.Unflushed
		}
		return fs.None
	})
}

func (s *sweep[S]) key(known S) [sha256.Size]byte { return sha256.Sum256([]byte(s.c.Key(known))) }

// crash records every disk that a crash at this point can leave.
func (s *sweep[S]) crash(d *fs.Double, known S, key [sha256.Size]byte, h *how) {
	for print, after := range d.Crashes() {
		id := string(key[:]) + string(print[:])
		if !s.seen[id] {
			s.seen[id] = true
			s.Disks++
			s.todo = append(s.todo, found[S]{after(), known, h})
		}
	}
}

// rest recovers all recorded disks, including those left by crashes during recovery.
func (s *sweep[S]) rest() error {
	for len(s.todo) > 0 {
		f := s.todo[len(s.todo)-1]
		s.todo = s.todo[:len(s.todo)-1]
		if err := s.live(f); err != nil {
			return err
		}
		if err := s.recover(f.disk, f.s, f.how, 0); err != nil {
			return err
		}
	}
	return nil
}

// recover runs Recover on a disk, and records every disk that a crash during or after the recovery can leave.
// Crashing just before each flush is enough: such a crash may lose any suffix of the operations since the previous
// flush, so it covers the crashes in those operations. If kills is not 0, the recovery is also killed at each
// operation, and so are the following recoveries, up to kills times.
func (s *sweep[S]) recover(d *fs.Double, known S, h *how, kills int) error {
	var killed []found[S]
	key := s.key(known)
	s.arm(d, 0, nil)
	d.Watch(func(op fs.Op, now func() *fs.Double) {
		s.Recoveries++
		if kills > 0 {
			killed = append(killed, found[S]{now(), known, &how{"kill during the restart", op, h}})
		}
		if op.Kind == fs.OpSync || op.Kind == fs.OpSyncDir {
			s.crash(now(), known, key, &how{"crash during the restart", op, h})
		}
	})
	after, err := s.c.recover(s.t, d, known)
	d.Fail(nil)
	d.Watch(nil)
	if err != nil {
		return fmt.Errorf("%s: %w", h, err)
	}
	s.outcomes[s.c.Key(after)] = true
	s.crash(d, after, s.key(after), &how{what: "crash after the restart", before: h})
	for _, f := range killed {
		if err := s.recover(f.disk, f.s, f.how, kills-1); err != nil {
			return err
		}
	}
	return nil
}

// live runs Case.Live on a recovered disk.
func (s *sweep[S]) live(f found[S]) error {
	if s.c.Live == nil {
		return nil
	}
	d := f.disk.Clone()
	s.arm(d, 0, nil)
	after, err := s.c.recover(s.t, d, f.s)
	if err == nil {
		err = try(s.t, func(t testing.TB) error { return s.c.Live(t, d, after) })
	}
	if err != nil {
		return fmt.Errorf("%s; start: %w", f.how, err)
	}
	return nil
}
