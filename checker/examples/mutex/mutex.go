// Package mutex specifies mutual exclusion with a lock, as an example of liveness: the results depend on the
// fairness of the scheduler.
//
// Read [Spec.Liveness] first.
package mutex

import (
	"fmt"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
)

// MaxProcesses bounds the number of processes.
const MaxProcesses = 6

// State holds the program counter of each process.
type State struct {
	At [MaxProcesses]uint8
	//lint:ignore U1000 a state is a multiple of 8 bytes
	spare [2]uint8
}

// Values of a process's program counter.
const (
	Idle uint8 = iota
	Waiting
	Critical
)

// Actions.
const (
	Ask checker.ActionID = iota
	Enter
	Leave
)

// Spec specifies processes that share a lock. A process may stay idle forever, but must eventually leave the
// critical section.
type Spec struct {
	Processes int
	// Strong selects strong fairness, as with a fair lock: a process that can enter infinitely often eventually
	// enters. Otherwise a process must enter only if it can do so continuously, which the other processes can
	// prevent.
	Strong bool
}

// New validates the constant and returns a Spec.
func New(processes int) (*Spec, error) {
	if processes < 1 || processes > MaxProcesses {
		return nil, fmt.Errorf("mutex: %d processes; want 1 to %d", processes, MaxProcesses)
	}
	return &Spec{Processes: processes}, nil
}

// Info implements [checker.Spec].
func (m *Spec) Info() *checker.Info {
	info := &checker.Info{
		Name: fmt.Sprintf("mutex%d", m.Processes), Actions: []string{"Ask", "Enter", "Leave"},
		Properties: []checker.Property{{Name: "Exclusion", Doc: "no two processes are critical at once"}},
	}
	info.FormatStep = func(_ int, i checker.Instance) string { return info.Actions[i.Action] }
	for i := range m.Processes {
		info.Processes = append(info.Processes, fmt.Sprint("p", i+1))
	}
	return info
}

// Init implements [checker.Spec].
func (m *Spec) Init(out *checker.Sink[State]) {
	*out.Slot() = State{}
	out.Commit(-1, checker.Instance{}, 0, 0)
}

// Next implements [checker.Spec].
func (m *Spec) Next(s *State, out *checker.Sink[State]) {
	free := true
	for _, at := range s.At {
		free = free && at != Critical
	}
	for i := range m.Processes {
		move := func(a checker.ActionID, to uint8) {
			t := out.Slot()
			*t = *s
			t.At[i] = to
			out.Commit(i, checker.Instance{Action: a}, 0, 0)
		}
		switch {
		case s.At[i] == Idle:
			move(Ask, Waiting)
		case s.At[i] == Waiting && free:
			move(Enter, Critical)
		case s.At[i] == Critical:
			move(Leave, Idle)
		}
	}
}

// Check implements [checker.Spec].
func (m *Spec) Check(s *State) (violated, reached checker.Props) {
	critical := 0
	for _, at := range s.At {
		if at == Critical {
			critical++
		}
	}
	if critical > 1 {
		return 1, 0
	}
	return 0, 0
}

// Describe implements [checker.Spec].
func (m *Spec) Describe(s *State) []checker.Field {
	var list []checker.Field
	for i := range m.Processes {
		list = append(list, checker.Field{
			Path: fmt.Sprintf("p%d.at", i+1), Value: []string{"idle", "waiting", "critical"}[s.At[i]],
		})
	}
	return list
}

// Atoms implements [liveness.Spec]. The atoms report whether each process is waiting or critical, and whether any
// process is critical.
func (m *Spec) Atoms(s *State) contract.Atoms {
	var set contract.Atoms
	for i := range m.Processes {
		switch s.At[i] {
		case Waiting:
			set |= m.waits(i)
		case Critical:
			set |= m.critical(i) | 1
		}
	}
	return set
}

func (m *Spec) waits(i int) contract.Atoms    { return 1 << (1 + i) }
func (m *Spec) critical(i int) contract.Atoms { return 1 << (1 + m.Processes + i) }

// Liveness implements [liveness.Spec].
func (m *Spec) Liveness() *contract.Liveness {
	l := &contract.Liveness{Atoms: []string{"busy"}}
	for _, what := range []string{"waits", "critical"} {
		for i := range m.Processes {
			l.Atoms = append(l.Atoms, fmt.Sprintf("p%d %s", i+1, what))
		}
	}
	for i := range m.Processes {
		of := func(a checker.ActionID) []contract.StepSet {
			return []contract.StepSet{{Actions: []checker.ActionID{a}, Processes: []int{i}}}
		}
		l.Fair = append(l.Fair,
			contract.Fairness{Name: fmt.Sprintf("p%d leaves", i+1), Steps: of(Leave)},
			contract.Fairness{Name: fmt.Sprintf("p%d enters", i+1), Strong: m.Strong, Steps: of(Enter)},
		)
	}
	l.Properties = []contract.LivenessProperty{
		{
			Name: "EveryoneEnters", Form: contract.LeadsTo, P: m.waits(0), Q: m.critical(0),
			Doc: "p1, like any other, enters in the end once it waits",
		},
		{
			Name: "SomebodyEnters", Form: contract.LeadsTo, P: m.waits(0), Q: 1,
			Doc: "once p1 waits, somebody enters in the end",
		},
	}
	l.Assumes = "a process that is critical leaves, and one that can enter all the time does"
	if m.Strong {
		l.Assumes = "a process that is critical leaves, and one that can enter again and again does"
	}
	return l
}
