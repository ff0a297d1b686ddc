package system

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/internal/former"
)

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
	bootstrap.Ctx
	checker.Sentences[bootstrap.State]
	model *Model
	info  *contract.Info
}

// newMachine returns the machine for model m with rules r, omitting the guard that d names.
func newMachine(m *Model, r *bootstrap.Rules, d module.Drop) *machine {
	x := &machine{Rules: r, Transactions: m.Transactions, Dynamic: m.Dynamic, Controllers: m.Controllers, Runs: m.Runs, Drop: d, model: m}
	x.Sentence = x.sentence
	x.info = &contract.Info{
		Name: m.Name, Actions: bootstrap.ActionNames(), Properties: bootstrap.Properties(), Bounds: boundNames, Former: former.Checkpoints(),
		RuledOut:   m.ruledOut() | unknownOfKafka.If(r.IsOfKafka),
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
	a, to := bootstrap.Action(i.Action), int(i.Args)
	switch a {
	case bootstrap.Elect:
		return fmt.Sprintf("%s(with the vote of %s)", a, name(to))
	case bootstrap.Truncate, bootstrap.Replicate, bootstrap.InstallSnapshot, bootstrap.InstallZero:
		return fmt.Sprintf("%s(from %s)", a, name(to))
	case bootstrap.Start:
		if to == 1 {
			return "Start(software before KIP-1170)"
		}
	case bootstrap.Crash:
		if to > 0 {
			return fmt.Sprintf("Crash(%s)", lost(to))
		}
	case bootstrap.Reformat:
		if to == 1 {
			return "Reformat(everything removed before)"
		}
		return "Reformat(meta.properties removed before)"
	}
	return a.String()
}

// lost describes the data that a power loss destroyed.
func lost(way int) string {
	loss := bootstrap.LossNumbered(way)
	what := []string{
		[]string{"", "the change of the zero checkpoint's name", "the bytes of the zero checkpoint"}[loss.Zero],
		[]string{"", "the change of meta.properties' name", "the bytes of meta.properties"}[loss.Meta],
		[]string{"", "the removal of bootstrap.checkpoint"}[loss.Legacy],
	}
	return strings.Join(slices.DeleteFunc(what, func(s string) bool { return s == "" }), " and ") + " lost"
}

// Info implements checker.Spec.
func (m *machine) Info() *contract.Info { return m.info }

// Init implements checker.Spec.
func (m *machine) Init(out *checker.Sink[bootstrap.State]) {
	for _, files := range m.model.Files {
		var s bootstrap.State
		for i := range m.model.Controllers {
			c := &s.C[i]
			f := Formatted(m.Rules, files[min(i, len(files)-1)])
			c.Legacy, c.Zero = f.Legacy, f.Zero
			c.HadLegacy, c.HadZero = bootstrap.FlagOf(f.Legacy != bootstrap.NoContent), bootstrap.FlagOf(f.Zero != bootstrap.NoZero)
			if m.model.Runs == 0 {
				c.Meta, c.FormatRun, c.ZeroRun = 1, 1, bootstrap.FlagOf(f.Zero != bootstrap.NoZero)
			}
			c.Old = bootstrap.FlagOf(m.model.OldSoftware)
		}
		*out.Slot() = s
		out.Commit(-1, contract.Instance{}, 0, 0)
	}
}

// Next implements checker.Spec.
func (m *machine) Next(s *bootstrap.State, out *checker.Sink[bootstrap.State]) {
	n := m.model.Controllers
	var t bootstrap.State
	give := func(i int, a bootstrap.Action, args int) {
		violated, reached := m.CheckStep(a, args, i, s, &t)
		*out.Slot() = t
		out.Commit(i, contract.Instance{Action: contract.ActionID(a), Args: uint32(args)}, violated, reached)
	}
	// by emits a step of one controller.
	by := func(i int, a bootstrap.Action, args int, step func(c *bootstrap.Controller) bool) bool {
		t.C[i] = s.C[i]
		if !step(&t.C[i]) {
			return false
		}
		give(i, a, args)
		t = *s
		return true
	}
	// budget emits a step of one controller that the model allows only limit times.
	budget := func(i int, a bootstrap.Action, args int, used *uint8, limit uint8, b contract.Bound, step func(c *bootstrap.Controller) bool) {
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
			if !by(i, bootstrap.BeginFormat, 0, func(c *bootstrap.Controller) bool { return m.BeginFormat(c, m.model.Runs) }) && c.FormatRun == m.model.Runs && c.Meta == bootstrap.NoRun {
				out.Bounded(boundRuns)
			}
			t.C[i] = *c
			if step, ok := m.FormatStep(&t.C[i]); ok {
				give(i, step, 0)
			}
			t = *s
		}
		if !m.model.OldSoftware || m.model.Upgrades {
			by(i, bootstrap.Start, int(bootstrap.No), func(c *bootstrap.Controller) bool { return m.Start(c, bootstrap.No) })
		}
		if m.model.OldSoftware && c.Old == bootstrap.Yes { // software is never downgraded
			by(i, bootstrap.Start, int(bootstrap.Yes), func(c *bootstrap.Controller) bool { return m.Start(c, bootstrap.Yes) })
		}
		known := min(s.HighWatermark, bootstrap.CommonPrefix(&c.Log, &s.Committed)) // a leader's high watermark applies only to its own log
		by(i, bootstrap.Claim, 0, func(c *bootstrap.Controller) bool { return m.Claim(c, known) })
		by(i, bootstrap.Activate, 0, m.Activate)
		full := c.Log.End() == bootstrap.MaxLog
		switch {
		case !full:
			by(i, bootstrap.AppendLeaderChange, 0, m.appendLeaderChange)
			by(i, bootstrap.AppendChunk, 0, m.AppendChunk)
			budget(i, bootstrap.AppendOrdinary, 0, &t.Others, m.model.Others, boundOthers, m.AppendOrdinary)
		case c.Leading == bootstrap.Yes && (c.Log.Last().Epoch() != c.Epoch || c.Phase == bootstrap.Writing):
			out.Bounded(boundLog)
		}
		if !m.model.LazyStandbys || c.Leading == bootstrap.Yes && m.model.Snapshots > 0 {
			by(i, bootstrap.Replay, 0, func(c *bootstrap.Controller) bool { return m.Replay(c, known) })
		}
		if m.model.Snapshots > 0 {
			budget(i, bootstrap.TakeSnapshot, 0, &t.Snapshots, m.model.Snapshots, boundSnapshots, m.TakeSnapshot)
			by(i, bootstrap.AdvanceLogStart, 0, m.AdvanceLogStart)
		}
		if m.model.Deletions {
			by(i, bootstrap.DeleteZero, 0, m.DeleteZero)
			by(i, bootstrap.DeleteLegacy, 0, m.DeleteLegacy)
		}
		if m.model.Crashes > 0 {
			for way := range bootstrap.Survivors {
				budget(i, bootstrap.Crash, way, &t.Crashes, m.model.Crashes, boundCrashes, func(c *bootstrap.Controller) bool { return m.Crash(c, way) })
			}
		}
		budget(i, bootstrap.Reformat, int(bootstrap.FlagOf(m.model.Wipes)), &t.Reformats, m.model.Reformats, boundReformats, func(c *bootstrap.Controller) bool { return m.Reformat(c, m.model.Wipes) })
		if m.commit(&t, &t.C[i]) {
			give(i, bootstrap.Commit, 0)
			t = *s
		}
		for j := range n {
			if (i == j) == (n > 1) {
				continue
			}
			m.stands(s, &t, i, j, give, out)
			l := &s.C[j]
			by(i, bootstrap.Truncate, j, func(c *bootstrap.Controller) bool { return m.truncate(c, l) })
			if !full {
				by(i, bootstrap.Replicate, j, func(c *bootstrap.Controller) bool { return m.replicate(c, l) })
			}
			by(i, bootstrap.InstallSnapshot, j, func(c *bootstrap.Controller) bool { return m.install(c, l) })
			by(i, bootstrap.InstallZero, j, func(c *bootstrap.Controller) bool { return m.installZero(c, l) })
		}
	}
}

// stands emits an election step if the model's bounds allow it.
func (m *machine) stands(s, t *bootstrap.State, i, j int, give func(int, bootstrap.Action, int), out *checker.Sink[bootstrap.State]) {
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
		give(i, bootstrap.Elect, j)
	}
	*t = *s
}

// Spec returns the model under the unchanged rules, for programs that visit its states.
func (m *Model) Spec() checker.Spec[bootstrap.State] {
	return newMachine(m, bootstrap.CleanRules(), module.Drop{})
}
