package kafkasqlc

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/internal/former"
)

// pad makes the size of a State a multiple of 8.
const pad = 8

// Action identifies an action.
type Action uint8

// Actions.
const (
	Append Action = iota
	Start
	ScanSnapshots
	Bootstrap
	Skip
	Apply
	BecomeReady
	Trigger
	Dump
	AppendSnapshotRecord
	WaiterTimeout
	Crash
	LoseDisk
	RetentionByTime
)

var actionNames = []string{
	"Append", "Start", "ScanSnapshots", "Bootstrap", "Skip", "Apply", "BecomeReady", "Trigger", "Dump", "AppendSnapshotRecord", "WaiterTimeout",
	"Crash", "LoseDisk", "RetentionByTime",
}

// String returns the name of the action.
func (a Action) String() string { return actionNames[a] }

// Bounds of a model.
const (
	boundJournal contract.Bound = iota
	boundSnapshots
	boundCrashes
	boundExpired
	boundDisks
)

var boundNames = []string{"journal", "snapshots", "crashes", "expired records", "lost disks"}

// Rules holds the decisions in which variant C has gaps. The zero value closes all gaps.
type Rules struct {
	// ExpiresByTime deletes old journal records. ExpiresUnread also deletes records that a running instance has not
	// read.
	ExpiresByTime, ExpiresUnread bool
	// TwoAtOnce lets an instance accept another snapshot request before it has completed the previous one.
	TwoAtOnce bool
	// TimesOut removes a snapshot request that waits too long.
	TimesOut bool
	// AnyBoot lets any instance's start marker make an instance ready.
	AnyBoot bool
	// BootsFirst makes an instance append its marker before it scans the snapshots.
	BootsFirst bool
}

// Model sets the bounds within which the protocol is explored exhaustively.
type Model struct {
	Name, Why string
	// Instances is the number of instances. All are initially ready.
	Instances int
	// Operations and Snapshots limit the client appends and the snapshot requests.
	Operations, Snapshots   uint8
	Crashes, Expired, Disks uint8
	Decides                 func(r *Rules)
	Unsafe                  string
}

// Models lists the models of this module.
var Models = []Model{
	{
		Name: "kafkasqlc", Why: "C with its gaps closed: nothing is deleted, a snapshot is asked for when the one before it is there, and waited for",
		Instances: 2, Operations: 1, Snapshots: 2, Crashes: 2, Expired: 3, Disks: 1,
	},
	{
		Name: "kafkasqlc-as-shipped", Why: "C as it was shipped: records may be deleted by age, there is one slot for who asks, and who waits gives up",
		Instances: 1, Operations: 2, Snapshots: 2, Crashes: 1, Expired: 3, Disks: 1, Unsafe: "NoHole",
		Decides: func(r *Rules) { r.ExpiresByTime, r.TwoAtOnce, r.TimesOut = true, true, true },
	},
}

func (m *Model) constants() string {
	return fmt.Sprintf("C: instances %d, operations %d, snapshots %d, crashes %d, expired records %d, lost disks %d", m.Instances, m.Operations, m.Snapshots, m.Crashes, m.Expired, m.Disks)
}

type machine struct {
	model *Model
	rules *Rules
	info  *contract.Info
}

func newMachine(model *Model, r *Rules) *machine {
	m := &machine{model: model, rules: r}
	m.info = &contract.Info{
		Name: model.Name, Actions: actionNames, Properties: Properties, Bounds: boundNames, Former: former.Checkpoints(),
		Constants:  []contract.Constant{{Name: "model", Value: model.constants()}},
		Legend:     "a database is the offsets of the operations in it; [| op snapshot 1 op] is a journal, deleted up to the bar",
		FormatStep: m.formatStep, Hides: []string{
			"times: any wait may time out",
			"rows: package kafkasql models the effect of an operation on them",
			"a file is written in one step; package kafkasql models partial files",
		},
	}
	for i := range model.Instances {
		m.info.Processes = append(m.info.Processes, instanceName(i))
	}
	m.info.Processes = append(m.info.Processes, "clients")
	return m
}

func instanceName(i int) string { return string(rune('A' + i)) }

// Info implements checker.Spec.
func (m *machine) Info() *contract.Info { return m.info }

// Init implements checker.Spec.
func (m *machine) Init(out *checker.Sink[State]) {
	var s State
	for i := range m.model.Instances {
		s.I[i].Phase = Ready
	}
	*out.Slot() = s
	out.Commit(-1, contract.Instance{}, 0, 0)
}

// Next implements checker.Spec.
func (m *machine) Next(s *State, out *checker.Sink[State]) {
	t := *s
	give := func(p int, a Action, arg uint8, ok bool) {
		if ok {
			bad, reached := m.checkStep(a, p, s, &t)
			*out.Slot() = t
			out.Commit(p, contract.Instance{Action: contract.ActionID(a), Args: uint32(arg)}, bad, reached)
		}
		t = *s
	}
	budget := func(p int, a Action, used *uint8, limit uint8, b contract.Bound, ok bool) {
		if ok && *used == limit {
			out.Bounded(b)
			ok = false
		}
		if ok {
			*used++
		}
		give(p, a, 0, ok)
	}
	for i := range m.model.Instances {
		n := &s.I[i]
		give(i, Start, 0, m.start(&t, i))
		give(i, ScanSnapshots, n.Files, m.scanSnapshots(&t, i))
		give(i, Bootstrap, 0, m.bootstrap(&t, i))
		at := max(n.Pos, s.LogStart)
		give(i, Skip, at, m.skip(&t, i))
		give(i, Apply, at, m.apply(&t, i))
		give(i, BecomeReady, at, m.becomeReady(&t, i))
		if s.Asked == m.model.Snapshots && n.Phase == Ready {
			out.Bounded(boundSnapshots)
		}
		give(i, Trigger, s.Asked+1, m.trigger(&t, i))
		give(i, Dump, at, m.dump(&t, i))
		for id := uint8(1); id <= s.Asked; id++ {
			give(i, AppendSnapshotRecord, id, m.appendSnapshotRecord(&t, i, id))
			give(i, WaiterTimeout, id, m.waiterTimeout(&t, i, id))
		}
		budget(i, Crash, &t.Crashes, m.model.Crashes, boundCrashes, m.crash(&t, i))
		budget(i, LoseDisk, &t.Disks, m.model.Disks, boundDisks, m.loseDisk(&t, i))
	}
	if s.N == MaxJournal {
		out.Bounded(boundJournal)
	}
	give(m.model.Instances, Append, s.N, m.write(&t))
	budget(-1, RetentionByTime, &t.Expired, m.model.Expired, boundExpired, m.retentionByTime(&t))
}

// write appends a client's operation.
func (m *machine) write(s *State) bool {
	if s.Ops == m.model.Operations || s.N == MaxJournal {
		return false
	}
	s.Ops++
	s.J[s.N] = Record{Operation, s.Ops}
	s.N++
	return true
}

func (m *machine) formatStep(_ int, i contract.Instance) string {
	a := Action(i.Action)
	switch a {
	case Append, Skip, Apply, BecomeReady, Dump:
		return fmt.Sprintf("%s(at offset %d)", a, i.Args)
	case Trigger, AppendSnapshotRecord, WaiterTimeout:
		return fmt.Sprintf("%s(snapshot %d)", a, i.Args)
	case ScanSnapshots:
		return fmt.Sprintf("%s(files %s)", a, bits(uint8(i.Args)))
	}
	return a.String()
}

func bits(b uint8) string {
	var list []string
	for n := range 8 {
		if b>>n&1 == 1 {
			list = append(list, fmt.Sprint(n))
		}
	}
	return "{" + strings.Join(list, " ") + "}"
}

// Describe implements checker.Spec.
func (m *machine) Describe(s *State) []contract.Field {
	var fields contract.Fields
	for i := range m.model.Instances {
		n, at := &s.I[i], instanceName(i)+"."
		fields.Add(at+"phase", n.Phase.String(), true)
		fields.Add(at+"database", bits(n.Has), n.Phase >= Scanned)
		fields.Add(at+"reads", fmt.Sprintf("from offset %d", max(n.Pos, s.LogStart)), n.Phase >= Booted)
		fields.Add(at+"skips", fmt.Sprintf("up to the marker of snapshot %d", n.Skip), n.Skip != 0)
		fields.Add(at+"files", bits(n.Files), n.Files != 0)
		fields.Add(at+"requests", "wait for "+bits(n.Waits), n.Waits != 0)
		fields.Add(at+"remembers", bits(n.Slot), n.Slot != 0)
	}
	var j []string
	for off := range s.N {
		r := s.J[off]
		text := fmt.Sprintf("%s %d", kindNames[r.Kind], r.Number)
		if r.Kind == Boot {
			text = "bootstrap of " + instanceName(int(r.Number&3)-1)
		}
		j = append(j, text)
	}
	fields.Add("journal", "["+strings.Join(j[:s.LogStart], ", ")+"| "+strings.Join(j[s.LogStart:], ", ")+"]", true)
	fields.Add("snapshots topic", fmt.Sprint(s.Topic[:s.NTopic]), true)
	for id := range s.Asked {
		fields.Add(fmt.Sprintf("snapshot %d", id+1), "operations "+bits(s.Image[id]), true)
	}
	return fields
}

// InstanceView is the view of an instance that predicates of `quorate find` use.
type InstanceView struct {
	ID    string `expr:"id"`
	Phase string `expr:"phase"`
	Reads int    `expr:"reads"`
	Skips int    `expr:"skips"`
}

// Env implements contract.Environment.
func (m *machine) Env(s *State) map[string]any {
	var instances []InstanceView
	for i := range m.model.Instances {
		n := &s.I[i]
		instances = append(instances, InstanceView{ID: instanceName(i), Phase: n.Phase.String(), Reads: int(n.Pos), Skips: int(n.Skip)})
	}
	return map[string]any{"instances": instances, "snapshots": int(s.NTopic), "logStart": int(s.LogStart), "logEnd": int(s.N)}
}
