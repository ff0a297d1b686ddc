package starts

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"syscall"
	"unicode"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// A script runs once without a fault, which lists its points. It then runs once for each point and fault.

// script is a procedure that must end well wherever it is interrupted, between [Trial.arm] and [Trial.disarm].
type script struct {
	name   string
	run    func(*Trial)
	faults []fault
	// long leaves its interruptions out of the short form.
	long bool
}

// point is the moment before a change of a disk. It is named so that it recurs although goroutines are reordered.
type point struct {
	verb string
	// file is the path without its digits.
	file string
	// nth counts such changes on all armed nodes, from 1.
	nth int
}

// fault is what happens at a point.
type fault string

const (
	kill       fault = "a kill"
	powerLoss  fault = "a power failure"
	tornWrites fault = "a power failure that keeps some unflushed data"
	ioError    fault = "an I/O error"
	deposal    fault = "the isolation of the leader"
)

var (
	crashes           = []fault{kill, powerLoss, tornWrites}
	crashesAndErrors  = []fault{kill, powerLoss, tornWrites, ioError}
	crashesAndDeposal = []fault{kill, powerLoss, tornWrites, deposal}
)

// isDistinctive reports whether the short form tries a fault at a point: those where it leaves a state of its own.
func (f fault) isDistinctive(at point) bool {
	const firstFew = 6
	switch {
	case at.nth > firstFew && path.Ext(at.file) != "": // the flushes of a directory concern different files
		return false
	case f == powerLoss:
		return at.verb == "sync"
	case f == kill:
		return at.verb == "remove"
	case f == ioError:
		return at.verb == "rename" && strings.Contains(at.file, metaprops.FileName)
	}
	return f == deposal && at.verb == "write" && path.Ext(at.file) == ".log"
}

// interruption is the state of a trial's one fault.
type interruption struct {
	fault fault
	at    point
	seed  uint64
	// armed has the nodes whose changes count, and passed their points so far.
	armed  []*node
	passed []point
	// victim is the node whose process the fault may have ended, until that was started again.
	victim *node
	// Interrupted is set once the fault has happened.
	Interrupted bool
}

func (e *enumeration) interruptEach(scripts []script) {
	for _, s := range scripts {
		var whole *Trial
		e.run(s.name, "without a fault", func(t *Trial) {
			whole = t
			s.run(t)
		})
		if e.stopped || s.long && !e.complete {
			continue
		}
		for i, at := range whole.passed {
			for _, f := range s.faults {
				if !e.complete && !f.isDistinctive(at) {
					continue
				}
				e.run(s.name, fmt.Sprintf("%s before %s %d of %s", f, at.verb, at.nth, at.file), func(t *Trial) {
					t.fault, t.at, t.seed = f, at, e.seed<<32|uint64(i)
					s.run(t)
				})
			}
		}
	}
}

// Missed reports whether the point of the trial's fault did not recur.
func (t *Trial) Missed() bool { return t.fault != "" && !t.Interrupted }

// arm makes the disk changes of some nodes count as points.
func (t *Trial) arm(nodes ...*node) { t.armed = nodes }

func (t *Trial) disarm() { t.arm() }

// reaches counts a change of a node's disk, and reports whether the fault is due.
func (t *Trial) reaches(n *node, verb, name string) bool {
	if !slices.Contains(t.armed, n) || t.Interrupted {
		return false
	}
	at := point{verb: verb, file: strings.Join(strings.FieldsFunc(name, unicode.IsDigit), ""), nth: 1}
	for slices.Contains(t.passed, at) {
		at.nth++
	}
	t.passed = append(t.passed, at)
	t.Interrupted = at == t.at
	if t.Interrupted && t.fault != deposal {
		t.victim = n
	}
	return t.Interrupted
}

// beforeChange performs the fault at its point.
func (t *Trial) beforeChange(n *node, verb, name string) error {
	if !t.reaches(n, verb, name) {
		return nil
	}
	t.Logf("%s, as node %d is about to %s %s", t.fault, n.id, verb, name)
	switch t.fault {
	case kill:
		n.Process.Kill()
	case powerLoss:
		n.Reboot(fs.KeepNone)
	case tornWrites:
		n.Reboot(fs.KeepRandom(t.seed))
	case ioError:
		return syscall.EIO
	case deposal:
		if leader := t.leader(); leader != nil {
			simcluster.Isolate(leader.Node, 5*fetchTimeout)
		}
	}
	return nil
}

// takeVictim returns the node whose process the fault has ended, once, or else nil.
func (t *Trial) takeVictim() *node {
	n := t.victim
	if n == nil || n.Running() {
		return nil
	}
	t.victim = nil
	n.stop()
	t.Sleep(fetchTimeout / 2) // its recorder writes the last entries
	return n
}

func (t *Trial) restartVictim() {
	if n := t.takeVictim(); n != nil {
		n.start()
	}
}
