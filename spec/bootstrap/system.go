package bootstrap

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/internal/former"
)

// pad makes the size of a State a multiple of 8.
const pad = 1

// Action identifies an action.
type Action uint8

// Actions.
const (
	BeginFormat Action = iota
	WriteZeroPart
	FlushZeroPart
	RenameZero
	FlushZeroDirectory
	WriteMetaTemp
	FlushMetaTemp
	RenameMeta
	FlushMetaDirectory
	Start
	Elect
	AppendLeaderChange
	Claim
	Activate
	AppendChunk
	AppendOrdinary
	Truncate
	Replicate
	InstallSnapshot
	InstallZero
	Commit
	Replay
	TakeSnapshot
	AdvanceLogStart
	DeleteZero
	DeleteLegacy
	Crash
	Reformat
	numActions
)

var actionNames = []string{
	"BeginFormat", "WriteZeroPart", "FlushZeroPart", "RenameZero", "FlushZeroDirectory", "WriteMetaTemp", "FlushMetaTemp", "RenameMeta",
	"FlushMetaDirectory", "Start", "Elect", "AppendLeaderChange", "Claim", "Activate", "AppendChunk", "AppendOrdinary", "Truncate",
	"Replicate", "InstallSnapshot", "InstallZero", "Commit", "Replay", "TakeSnapshot", "AdvanceLogStart", "DeleteZero", "DeleteLegacy",
	"Crash", "Reformat",
}

// String returns the name of the action.
func (a Action) String() string { return actionNames[a] }

// Bounds of a model.
const (
	boundEpochs contract.Bound = iota
	boundStand
	boundLog
	boundCrashes
	boundOthers
	boundSnapshots
	boundReformats
	boundRuns
)

var boundNames = []string{"epochs", "who may stand", "log length", "crashes", "ordinary records", "snapshots", "reformats", "runs of format"}

// machine implements the actions of a model under a set of rules.
type machine struct {
	Ctx
	checker.Sentences[State]
	model *Model
	info  *contract.Info
}

// newMachine returns the machine for model m with rules r, omitting the guard that d names.
func newMachine(m *Model, r *Rules, d module.Drop) *machine {
	x := &machine{Ctx: Ctx{Rules: r, Transactions: m.Transactions, Dynamic: m.Dynamic, Drop: d}, model: m}
	x.Sentence = x.sentence
	x.info = &contract.Info{
		Name: m.Name, Actions: actionNames, Properties: Properties, Bounds: boundNames, Former: former.Checkpoints(),
		RuledOut:   m.ruledOut() | unknownOfKafka.If(r.kafka != nil),
		Constants:  []contract.Constant{{Name: "model", Value: m.constants()}},
		Legend:     "[L1 begin1 version1(zero)] is a log: the LeaderChange of epoch 1, then records of that epoch, with the source of the bootstrap records; V is a LeaderChange with the voters; records before | are only in the snapshot",
		FormatStep: formatStep,
		Hides:      hides,
	}
	for i := range m.Controllers {
		x.info.Processes = append(x.info.Processes, name(i))
	}
	return x
}

var hides = []string{
	"the log is abstract: an election, a fetch with its response, and a commit are one step each, and appends are flushed at once; spec/kraft models messages and flushes",
	"a leader learns a commit only while a majority still follows it",
	"each record is its own batch, and a bootstrap has two records: its metadata.version and the rest; sizes are not modelled",
	"times: a timer may fire whenever its action is enabled",
}

func name(i int) string { return string(rune('A' + i)) }

// formatStep prints a step.
func formatStep(_ int, i contract.Instance) string {
	a, to := Action(i.Action), int(i.Args)
	switch a {
	case Elect:
		return fmt.Sprintf("%s(with the vote of %s)", a, name(to))
	case Truncate, Replicate, InstallSnapshot, InstallZero:
		return fmt.Sprintf("%s(from %s)", a, name(to))
	case Start:
		if to == 1 {
			return "Start(software before KIP-1170)"
		}
	case Crash:
		if to > 0 {
			return fmt.Sprintf("Crash(%s)", lost(to))
		}
	case Reformat:
		if to == 1 {
			return "Reformat(everything removed before)"
		}
		return "Reformat(meta.properties removed before)"
	}
	return a.String()
}

// lost describes the data that a power loss destroyed.
func lost(way int) string {
	loss := lossNumbered(way)
	what := []string{
		[]string{"", "the change of the zero checkpoint's name", "the bytes of the zero checkpoint"}[loss.zero],
		[]string{"", "the change of meta.properties' name", "the bytes of meta.properties"}[loss.meta],
		[]string{"", "the removal of bootstrap.checkpoint"}[loss.legacy],
	}
	return strings.Join(slices.DeleteFunc(what, func(s string) bool { return s == "" }), " and ") + " lost"
}

// Info implements checker.Spec.
func (m *machine) Info() *contract.Info { return m.info }

// Init implements checker.Spec.
func (m *machine) Init(out *checker.Sink[State]) {
	for _, files := range m.model.Files {
		var s State
		for i := range m.model.Controllers {
			c := &s.C[i]
			f := m.Rules.Formatted(files[min(i, len(files)-1)])
			c.Legacy, c.Zero = f.Legacy, f.Zero
			c.HadLegacy, c.HadZero = flagOf(f.Legacy != NoContent), flagOf(f.Zero != NoZero)
			if m.model.Runs == 0 {
				c.Meta, c.FormatRun, c.ZeroRun = 1, 1, flagOf(f.Zero != NoZero)
			}
			c.Old = flagOf(m.model.OldSoftware)
		}
		*out.Slot() = s
		out.Commit(-1, contract.Instance{}, 0, 0)
	}
}

// Next implements checker.Spec.
func (m *machine) Next(s *State, out *checker.Sink[State]) {
	n := m.model.Controllers
	var t State
	give := func(i int, a Action, args int) {
		violated, reached := m.checkStep(a, args, i, s, &t)
		*out.Slot() = t
		out.Commit(i, contract.Instance{Action: contract.ActionID(a), Args: uint32(args)}, violated, reached)
	}
	// by emits a step of one controller.
	by := func(i int, a Action, args int, step func(c *Controller) bool) bool {
		t.C[i] = s.C[i]
		if !step(&t.C[i]) {
			return false
		}
		give(i, a, args)
		t = *s
		return true
	}
	// budget emits a step of one controller that the model allows only limit times.
	budget := func(i int, a Action, args int, used *uint8, limit uint8, b contract.Bound, step func(c *Controller) bool) {
		if limit == 0 {
			return
		}
		t.C[i] = s.C[i]
		if !step(&t.C[i]) {
			t.C[i] = s.C[i]
			return
		}
		if *used == limit {
			out.Bounded(b)
		} else {
			*used++
			give(i, a, args)
		}
		t = *s
	}
	t = *s
	for i := range n {
		c := &s.C[i]
		if m.model.Runs > 0 {
			if !by(i, BeginFormat, 0, func(c *Controller) bool { return m.BeginFormat(c, m.model.Runs) }) && c.FormatRun == m.model.Runs && c.Meta == noRun {
				out.Bounded(boundRuns)
			}
			t.C[i] = *c
			if step, ok := m.FormatStep(&t.C[i]); ok {
				give(i, step, 0)
			}
			t = *s
		}
		if !m.model.OldSoftware || m.model.Upgrades {
			by(i, Start, int(No), func(c *Controller) bool { return m.Start(c, No) })
		}
		if m.model.OldSoftware && c.Old == Yes { // software is never downgraded
			by(i, Start, int(Yes), func(c *Controller) bool { return m.Start(c, Yes) })
		}
		known := min(s.HighWatermark, common(&c.Log, &s.Committed)) // a leader's high watermark applies only to its own log
		by(i, Claim, 0, func(c *Controller) bool { return m.Claim(c, known) })
		by(i, Activate, 0, m.Activate)
		full := c.Log.end() == MaxLog
		switch {
		case !full:
			by(i, AppendLeaderChange, 0, m.appendLeaderChange)
			by(i, AppendChunk, 0, m.AppendChunk)
			budget(i, AppendOrdinary, 0, &t.Others, m.model.Others, boundOthers, m.AppendOrdinary)
		case c.Leading == Yes && (c.lastEpoch() != c.Epoch || c.Phase == Writing):
			out.Bounded(boundLog)
		}
		if !m.model.LazyStandbys || c.Leading == Yes && m.model.Snapshots > 0 {
			by(i, Replay, 0, func(c *Controller) bool { return m.Replay(c, known) })
		}
		if m.model.Snapshots > 0 {
			budget(i, TakeSnapshot, 0, &t.Snapshots, m.model.Snapshots, boundSnapshots, m.TakeSnapshot)
			by(i, AdvanceLogStart, 0, m.AdvanceLogStart)
		}
		if m.model.Deletions {
			by(i, DeleteZero, 0, m.DeleteZero)
			by(i, DeleteLegacy, 0, m.DeleteLegacy)
		}
		if m.model.Crashes > 0 {
			for way := range Survivors {
				budget(i, Crash, way, &t.Crashes, m.model.Crashes, boundCrashes, func(c *Controller) bool { return m.Crash(c, way) })
			}
		}
		budget(i, Reformat, int(flagOf(m.model.Wipes)), &t.Reformats, m.model.Reformats, boundReformats, func(c *Controller) bool { return m.Reformat(c, m.model.Wipes) })
		if m.commit(&t, &t.C[i]) {
			give(i, Commit, 0)
			t = *s
		}
		for j := range n {
			if (i == j) == (n > 1) {
				continue
			}
			m.stands(s, &t, i, j, give, out)
			l := &s.C[j]
			by(i, Truncate, j, func(c *Controller) bool { return m.truncate(c, l) })
			if !full {
				by(i, Replicate, j, func(c *Controller) bool { return m.replicate(c, l) })
			}
			by(i, InstallSnapshot, j, func(c *Controller) bool { return m.install(c, l) })
			by(i, InstallZero, j, func(c *Controller) bool { return m.installZero(c, l) })
		}
	}
}

// stands emits an election step if the model's bounds allow it.
func (m *machine) stands(s, t *State, i, j int, give func(int, Action, int), out *checker.Sink[State]) {
	if !m.elect(t, i, j) {
		return
	}
	epoch := t.C[i].Epoch
	switch {
	case int(epoch) > m.model.Epochs:
		out.Bounded(boundEpochs)
	case !m.model.mayStand(i, epoch):
		out.Bounded(boundStand)
	default:
		give(i, Elect, j)
	}
	*t = *s
}

// Spec returns the model under the unchanged rules, for programs that visit its states.
func (m *Model) Spec() checker.Spec[State] { return newMachine(m, CleanRules(), module.Drop{}) }
