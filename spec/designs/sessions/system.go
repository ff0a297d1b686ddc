package sessions

import (
	"fmt"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/internal/former"
)

// The properties, bit i for Properties[i].
const (
	AtMostOnce contract.Props = 1 << iota
	DoneOnce
	NoLiveRefusal
	FreshRead
	Deduplicated
	Renewed
	ReadServed
	Ordered
	LocalRead
	OwnEpoch
)

// Properties lists the safety properties, followed by the reachability properties.
var Properties = []contract.Property{
	{Name: "AtMostOnce", Subject: "Commit", Doc: "no replica executes a command twice"},
	{Name: "DoneOnce", Subject: "Commit", Doc: "a command whose result the client has received was executed"},
	{Name: "NoLiveRefusal", Kind: contract.Always, Subject: "Commit", Doc: "a command that its client still awaits is never refused as stale"},
	{Name: "FreshRead", Kind: contract.Always, Subject: "ServeRead", Doc: "a read at the follower sees everything that was committed before it began"},
	{Name: "Deduplicated", Kind: contract.Sometimes, Doc: "a retry gets the result of an earlier attempt"},
	{Name: "Renewed", Kind: contract.Sometimes, Doc: "a command is executed in the client's second session"},
	{Name: "ReadServed", Kind: contract.Sometimes, Doc: "the follower serves a read"},
	{Name: "Ordered", Kind: contract.Always, Added: true, Subject: "Commit", Doc: "no command of a stream is executed after a later one"},
	{Name: "LocalRead", Added: true, Subject: "Return", Doc: "the follower needs no other node to read a command whose result it has returned"},
	{Name: "OwnEpoch", Kind: contract.Always, Added: true, Subject: "Execute", Doc: "a command for one epoch is never executed after one of a later leader"},
}

const (
	actionOpen contract.ActionID = iota
	actionEvict
	actionSend
	actionAbandon
	actionCommit
	actionApply
	actionInstall
	actionBeginRead
	actionAskIndex
	actionAnswerIndex
	actionReceiveIndex
	actionServeRead
	actionCheckpoint
	actionRestart
	actionTakeBatch
	actionCall
	actionTimeOut
	actionFence
	actionApplyAlone
	actionLearnCommit
	actionReturn
	actionElect
	actionFollow
	actionDecide
	actionAdmit
	actionPropose
	actionExecute
)

var actionNames = []string{
	"Open", "Evict", "Send", "Abandon", "Commit", "Apply", "Install", "BeginRead", "AskIndex", "AnswerIndex", "ReceiveIndex", "ServeRead", "Checkpoint", "Restart",
	"TakeBatch", "Call", "TimeOut", "Fence", "ApplyAlone", "LearnCommit", "Return",
	"Elect", "Follow", "Decide", "Admit", "Propose", "Execute",
}

const leader, follower = 0, 1

// Model holds the constants of a model.
type Model struct {
	Name, Why string
	// Sends bounds the attempts of each command.
	Sends, Evictions, Reads uint8
	// Restarts bounds the restarts of the follower. If it is not 0, the follower's machine is on disk.
	Restarts uint8
	// Stream makes the commands those of one stream, which must keep their order.
	Stream bool
	// order selects the system of order.go, in which Sends bounds all calls together.
	order bool
	// epochs selects the system of epoch.go, which has none of the other constants.
	epochs bool
}

func (m *Model) constants() string {
	if m.epochs {
		return fmt.Sprintf("%d nodes, %d epochs, %d commands", numNodes, lastEpoch, numDecisions)
	}
	text := fmt.Sprintf("sends %d, evictions %d, reads %d, restarts %d", m.Sends, m.Evictions, m.Reads, m.Restarts)
	if m.Stream {
		text += ", stream"
	}
	if m.order {
		text += ", three submissions and an Apply"
	}
	return text
}

type machine struct {
	model *Model
	rules *Rules
}

// New returns the specification of a model, for tests that drive an implementation along its behaviours.
func New(m *Model, r *Rules) checker.Spec[State] { return &machine{m, r} }

// Info implements checker.Spec.
func (m *machine) Info() *contract.Info {
	return &contract.Info{
		Name: m.model.Name, Actions: actionNames, Properties: Properties, FormatStep: formatStep, Former: former.Checkpoints(),
		RuledOut:  Ordered.If(!m.model.Stream && !m.model.order) | OwnEpoch.If(!m.model.epochs),
		Processes: []string{"leader", "follower"},
		Constants: []contract.Constant{{Name: "model", Value: m.model.constants()}},
		Hides:     []string{"elections and replication: a record commits in one step", "other clients, except that they evict the session"},
	}
}

// Init implements checker.Spec.
func (m *machine) Init(out *checker.Sink[State]) {
	*out.Slot() = State{}
	out.Commit(-1, contract.Instance{}, 0, 0)
}

// Next implements checker.Spec.
func (m *machine) Next(s *State, out *checker.Sink[State]) {
	t, rules := *s, m.rules
	var violated, reached contract.Props
	step := func(process int, action contract.ActionID, args int, enabled bool) {
		if enabled {
			*out.Slot() = t
			out.Commit(process, contract.Instance{Action: action, Args: uint32(args)}, violated, reached)
		}
		t, violated, reached = *s, 0, 0
	}
	step(leader, actionOpen, 0, rules.open(&t))
	if s.Evictions < m.model.Evictions && s.Leader.Session != 0 {
		t.Evictions++
		rules.commit(&t, Record{})
		step(leader, actionEvict, 0, true)
	}
	for i, c := range s.Commands {
		if m.model.Stream {
			step(follower, actionSend, i, rules.sendBatch(&t, i, m.model.Sends))
		} else {
			step(follower, actionSend, i, rules.send(&t, i, m.model.Sends))
		}
		t.Commands[i].Phase, t.Commands[i].Waiting = Abandoned, 0
		step(follower, actionAbandon, i, c.Phase == Pending)
		for attempt, record := range c.InFlight {
			awaited := int(c.Waiting) == attempt+1
			for responds := range 2 {
				if record.Seq == 0 || responds == 1 && !awaited || m.model.Stream && rules.followsInBatch(s, i, attempt) {
					continue
				}
				t.Commands[i].InFlight[attempt] = Record{}
				o := rules.commit(&t, record)
				if responds == 1 {
					rules.respond(&t, &t.Commands[i], o)
				}
				violated = NoLiveRefusal.If(o == stale && c.Phase == Pending)
				violated |= Ordered.If(m.model.Stream && o == executed && i == 0 && s.Leader.Runs[1] > 0)
				reached = Deduplicated.If(o == duplicate && responds == 1) | Renewed.If(o == executed && record.Session == 2)
				step(leader, actionCommit, i|attempt<<2|responds<<4, true)
			}
		}
	}
	if s.Follower.Applied < s.Leader.Applied {
		if m.model.Restarts > 0 {
			rules.applyOnDisk(&t)
		} else {
			rules.apply(&t.Follower, s.Log[s.Follower.Applied])
		}
		step(follower, actionApply, 0, true)
	}
	installs := rules.install(&t)
	if m.model.Restarts > 0 {
		t.Checkpoint, t.Stored = t.Follower, t.Follower.Applied
	}
	step(follower, actionInstall, 0, installs)
	if s.Restarts < m.model.Restarts {
		t.Checkpoint = s.Follower
		step(follower, actionCheckpoint, 0, s.Checkpoint != s.Follower)
		restart(&t)
		step(follower, actionRestart, 0, s.Follower.Applied > s.Checkpoint.Applied)
	}

	for i, r := range s.Reads[:m.model.Reads] {
		step(follower, actionBeginRead, i, rules.beginRead(&t, i))
		t.Reads[i], violated, reached = Read{Phase: Done}, FreshRead.If(s.Follower.Applied < r.Needs), ReadServed
		step(follower, actionServeRead, i, r.Phase == Indexed && (s.Follower.Applied >= r.Index || rules.ReadSkipsWait))
	}
	t.Asking = true
	step(follower, actionAskIndex, 0, !s.Asking && moveReads(&t, Pending, Asked, 0))
	t.Answered, t.Index = true, s.Leader.Applied // the leader's linearizable read, as in package kraft
	step(leader, actionAnswerIndex, 0, s.Asking && !s.Answered)
	t.Asking, t.Answered, t.Index = false, false, 0
	step(follower, actionReceiveIndex, 0, s.Answered && moveReads(&t, Asked, Indexed, s.Index))
}

// Check implements checker.Spec.
func (m *machine) Check(s *State) (violated, reached contract.Props) {
	for i, c := range s.Commands {
		violated |= AtMostOnce.If(s.Leader.Runs[i] > 1 || s.Follower.Runs[i] > 1) | DoneOnce.If(c.Phase == Done && s.Leader.Runs[i] == 0)
	}
	return violated, 0
}

func formatStep(_ int, i contract.Instance) string {
	switch action := actionNames[i.Action]; i.Action {
	case actionSend, actionAbandon, actionTakeBatch, actionDecide, actionAdmit, actionPropose:
		return fmt.Sprintf("%s(command %d)", action, i.Args+1)
	case actionBeginRead, actionServeRead:
		return fmt.Sprintf("%s(read %d)", action, i.Args+1)
	case actionCommit:
		return fmt.Sprintf("%s(command %d, attempt %d, %s)", action, i.Args&3+1, i.Args>>2&3+1, [...]string{"response lost", "response received"}[i.Args>>4])
	default:
		return action
	}
}

var phaseNames = [...]string{"idle", "pending", "asked", "indexed", "done", "abandoned"}

// Describe implements checker.Spec.
func (m *machine) Describe(s *State) []contract.Field {
	var fields contract.Fields
	fields.Add("log", fmt.Sprintf("%+v", s.Log[:s.Leader.Applied]), true)
	fields.Add("leader", fmt.Sprintf("%+v", s.Leader), true)
	fields.Add("follower", fmt.Sprintf("%+v", s.Follower), true)
	fields.Add("disk", fmt.Sprintf("index %d, checkpoint %+v", s.Stored, s.Checkpoint), m.model.Restarts > 0)
	fields.Add("session", fmt.Sprint(s.Session), true)
	for i, c := range s.Commands {
		fields.Add(fmt.Sprint("command ", i+1), fmt.Sprintf("%s, awaits attempt %d, in doubt %t, in flight %v", phaseNames[c.Phase], c.Waiting, c.Doubt, c.InFlight[:c.Sends]), c.Sends > 0)
	}
	for i, r := range s.Reads {
		fields.Add(fmt.Sprint("read ", i+1), fmt.Sprintf("%s, needs %d, index %d", phaseNames[r.Phase], r.Needs, r.Index), r.Phase != Idle)
	}
	fields.Add("read index", fmt.Sprintf("answered %t, index %d", s.Answered, s.Index), s.Asking)
	return fields
}

// Env implements contract.Environment.
func (m *machine) Env(s *State) map[string]any {
	return map[string]any{"committed": int(s.Leader.Applied), "applied": int(s.Follower.Applied), "session": int(s.Session)}
}
