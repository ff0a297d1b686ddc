package leadership_test

// This file has what brokers, operators and faults may do in the specification of disks_test.go, and its properties.

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/spec/designs/leadership"
)

// diskWorld bounds a model. Every world has controlled shutdowns, expired sessions, controller failovers, moves between
// directories and retired directories. These are no faults. Only broker 1 has two directories.
type diskWorld struct {
	brokers       int
	stops, faults uint8 // 0 means any number

	isNew        bool // the partition's directories are not recorded yet
	noFailures   bool // no directory fails while its broker runs
	uncontrolled bool // a broker stops cleanly without telling the controller
	byHand       bool // the operator moves a replica while its broker is stopped
	unreported   bool // the directory of a replica is lost while the metadata names another
	lateBeats    bool // a heartbeat arrives after a request of the next process
}

// spend counts an event, and reports whether its bound allows it.
func spend(used *uint8, limit uint8) bool {
	if limit == 0 {
		return true
	}
	*used++
	return *used <= limit
}

func (d *diskSpec) fault(s *diskState) bool { return spend(&s.Faults, d.faults) }

// end ends a process. The controller still decides an assignment that a heartbeat has confirmed.
func (d *diskSpec) end(s *diskState, n *diskBroker, isClean bool) bool {
	if n.Process == down {
		return false
	}
	n.LateBeat = d.lateBeats && n.Process == registered
	n.Process, n.Clean = down, isClean
	if !n.Confirmed {
		n.Waiting = 0
	}
	if !isClean {
		n.doubt()
	}
	return spend(&s.Stops, d.stops)
}

// mayLose reports whether the world lets a directory fail or disappear, and raises the doubt that follows.
func (d *diskSpec) mayLose(n *diskBroker, dir dirs) bool {
	if (n.Dir|n.Record|n.Waiting)&dir != 0 || n.Record == unassigned {
		n.doubt()
	}
	named := n.Record
	if n.Confirmed {
		named |= n.Waiting
	}
	isUnreported := n.Dir == dir && named&^dir != 0
	return !isUnreported || d.unreported
}

type diskStep = func(s *diskState, n *diskBroker, b int) bool

func (d *diskSpec) action(m *model.Model[diskState], name string, step diskStep) {
	model.Action(m, name, model.Range[int](d.brokers), func(s *diskState, b int) bool {
		was := *s
		if !step(s, &s.B[b], b) {
			return false
		}
		d.observe(s)
		return *s != was
	})
}

func (d *diskSpec) addReplication(m *model.Model[diskState]) {
	d.action(m, "Produce", func(s *diskState, _ *diskBroker, l int) bool {
		ok := !s.Acked && s.P.Leader == int8(l) && s.P.ISR.Len() >= diskMinISR
		for b := range d.brokers {
			if n := &s.B[b]; s.P.ISR.Has(int8(b)) || n.CaughtUp {
				ok, n.Has = ok && n.serves(), true
			}
		}
		s.Acked = true
		return ok
	})
	d.action(m, "CatchUp", func(s *diskState, n *diskBroker, b int) bool {
		l := s.leader()
		if l == nil || !n.serves() || n.Fenced || s.P.ISR.Has(int8(b)) {
			return false
		}
		n.Has, n.Cut, n.CaughtUp = l.Has, l.Cut, true
		return true
	})
	d.action(m, "JoinISR", func(s *diskState, n *diskBroker, b int) bool {
		if !n.CaughtUp || n.Fenced {
			return false
		}
		t := s.P.Same()
		t.ISR |= 1 << b
		d.change(s, t, 0)
		return true
	})
}

func (d *diskSpec) addRoutine(m *model.Model[diskState]) {
	d.action(m, "Heartbeat", func(s *diskState, n *diskBroker, b int) bool {
		if n.Process != registered {
			return false
		}
		d.heartbeat(s, b)
		n.Fenced = false
		d.elect(s)
		return true
	})
	d.action(m, "Expire", func(s *diskState, _ *diskBroker, b int) bool {
		d.fence(s, b)
		return true
	})
	d.action(m, "ShutDown", func(s *diskState, n *diskBroker, b int) bool {
		if n.Process != registered {
			return false
		}
		d.heartbeat(s, b)
		n.Confirmed = n.Confirmed && d.shutdownConfirms
		d.fence(s, b)
		return d.end(s, n, true)
	})
	d.action(m, "Start", func(_ *diskState, n *diskBroker, _ int) bool {
		ok := n.Process == down
		n.Process = started
		if n.Dir&n.Dirs == 0 {
			n.Dir = n.Dirs // only one is left, in which it creates the replica again
		}
		return ok
	})
	d.action(m, "Register", func(s *diskState, _ *diskBroker, b int) bool { return d.register(s, b) })
	d.action(m, "Assign", func(s *diskState, n *diskBroker, b int) bool {
		return n.Process != down && d.ask(s, b, n.Dir)
	})
	d.action(m, "Move", func(s *diskState, n *diskBroker, b int) bool {
		return n.serves() && n.Record == n.Dir && d.ask(s, b, n.working()&^n.Dir)
	})
	if d.candidates == nil {
		return
	}
	d.action(m, "Decide", func(s *diskState, n *diskBroker, b int) bool {
		if !n.Confirmed {
			return false
		}
		d.assign(s, b, n.Waiting)
		n.Waiting, n.Confirmed = 0, false
		return true
	})
	d.action(m, "Forget", func(_ *diskState, n *diskBroker, _ int) bool { // by a timeout or a failover
		n.Waiting, n.Confirmed = 0, false
		return true
	})
}

func (d *diskSpec) addFaults(m *model.Model[diskState]) {
	d.action(m, "Crash", func(s *diskState, n *diskBroker, _ int) bool { return d.end(s, n, false) && d.fault(s) })
	d.action(m, "PowerLoss", func(s *diskState, n *diskBroker, _ int) bool {
		n.Has, n.Cut = false, n.Cut || n.Has
		return d.end(s, n, false) && d.fault(s)
	})
	d.action(m, "ReplaceDisk", func(s *diskState, n *diskBroker, b int) bool {
		if b == 1 || n.Dirs != first || n.Process != down && !d.end(s, n, false) {
			return false
		}
		n.doubt()
		n.Dirs, n.Clean, n.Has, n.Cut = newDisk, false, false, false
		return d.fault(s)
	})
	if d.uncontrolled {
		d.action(m, "StopUncontrolled", func(s *diskState, n *diskBroker, _ int) bool {
			return n.Process == registered && d.end(s, n, true) && d.fault(s)
		})
	}
	if d.byHand {
		d.action(m, "MoveByHand", func(s *diskState, n *diskBroker, _ int) bool {
			n.Dir ^= first | second
			return n.Process == down && n.working() == first|second && d.fault(s)
		})
	}
	if d.lateBeats {
		d.action(m, "LateHeartbeat", func(s *diskState, n *diskBroker, _ int) bool {
			ok := n.LateBeat
			n.LateBeat, n.Confirmed = false, n.Waiting != 0
			return ok && d.fault(s)
		})
	}
}

// addDirectory adds what may happen to one of two directories. One that has failed keeps its files until it is removed.
func (d *diskSpec) addDirectory(m *model.Model[diskState], dir dirs) {
	d.action(m, fmt.Sprint("RemoveDir", dir), func(s *diskState, n *diskBroker, _ int) bool {
		if n.Process != down || n.Dirs != first|second || n.Failed&^dir != 0 || !d.mayLose(n, dir) {
			return false
		}
		isFault := n.Dir == dir && n.Failed == 0
		if n.Dir == dir {
			n.Has, n.Cut = false, false
		}
		n.Dirs, n.Failed = n.Dirs&^dir, 0
		return !isFault || d.fault(s)
	})
	if d.noFailures {
		return
	}
	d.action(m, fmt.Sprint("FailDir", dir), func(s *diskState, n *diskBroker, _ int) bool {
		ok := n.Process == registered && n.working() == first|second && d.mayLose(n, dir)
		n.Failed = dir
		return ok && d.fault(s)
	})
	d.action(m, fmt.Sprint("RepairDir", dir), func(_ *diskState, n *diskBroker, _ int) bool {
		ok := n.Process == down && n.Failed == dir
		n.Failed, n.Clean = 0, false // it has no mark of the last stop
		n.doubt()
		return ok
	})
}

// losesTo reports whether the leader lacks the message although such a replica has it.
func (s *diskState) losesTo(such func(n *diskBroker) bool) bool {
	l := s.leader()
	return l != nil && !l.Has && slices.ContainsFunc(s.B[:], func(n diskBroker) bool { return n.Has && such(&n) })
}

func diskModel(r diskRules, w diskWorld) *model.Model[diskState] {
	d := &diskSpec{r, w}
	all := leadership.Set(1<<w.brokers - 1)
	init := diskState{P: leadership.Partition{Replicas: all, ISR: all, Last: leadership.None}}
	for b := range w.brokers {
		init.B[b] = diskBroker{Process: registered, Dirs: first, Listed: first, Dir: first, Record: first, Sure: true}
	}
	init.B[1].Dirs, init.B[1].Listed = first|second, first|second
	if w.isNew {
		init.B[1].Record = unassigned
	}
	m := model.New("disks", init)
	d.addReplication(m)
	d.addRoutine(m)
	d.addFaults(m)
	d.addDirectory(m, first)
	d.addDirectory(m, second)

	// If a complete replica exists, and the controller could have known, no replica without the message leads.
	m.Invariant("KnownCopyWins", func(s *diskState) bool {
		return !s.losesTo(func(n *diskBroker) bool { return n.Sure })
	})
	// While any replica has the message, none leads that is empty or has never had it.
	m.Invariant("AnyCopyBeatsEmpty", func(s *diskState) bool {
		return !s.losesTo(func(*diskBroker) bool { return !s.leader().Cut })
	})
	// Until a broker gives up a directory, some replica may lead without an operator's unclean election.
	m.Invariant("StaysElectable", func(s *diskState) bool {
		isStuck := s.P.Leader == leadership.None && s.P.CouldLead() == 0
		isWhole := s.B[0].Dirs == first && s.B[1].Dirs == first|second && s.B[2].Dirs != newDisk
		return !isStuck || !isWhole || s.B[1].Strayed || w.isNew
	})
	// The replica was moved, its former directory is retired, and it alone has the message.
	m.Reachable("LeadsAfterRetiring", func(s *diskState) bool {
		n, other := &s.B[1], &s.B[0]
		return s.leader() == n && n.Has && n.Dirs == second && other.Dirs == newDisk && !other.Has
	})
	return m
}
