package ask

// This file resolves the label of a trace's step to an action and a process.

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/value"
	"github.com/quorate/quorate/checker/report"
)

// namedStep is a trace's label for a step, resolved to an action and a process of the model.
type namedStep struct {
	report.ITFStep
	// action is the number of the named action, -1 if the trace names none of the model's.
	action int
	// process is the number of the named process; nil if the trace names none of the model's.
	process *int
}

// splitStep splits "Take(2)" into its leading name and its arguments.
func splitStep(text string) (name, args string) {
	if i := strings.IndexByte(text, '('); i >= 0 {
		text, args = text[:i], text[i:]
	}
	name, _, _ = strings.Cut(strings.TrimSpace(text), " ")
	return name[strings.LastIndexByte(name, ':')+1:], strings.ReplaceAll(args, " ", "")
}

// resolveStep looks up the names of a step. Other tools spell TakeJob as takeJob or take_job.
func resolveStep(info *contract.Info, step report.ITFStep) namedStep {
	n := namedStep{ITFStep: step}
	name, _ := splitStep(step.Step)
	whole, _, _ := strings.Cut(step.Step, "(") // the name of an action may have spaces
	plain := strings.NewReplacer("_", "", "-", "", " ", "").Replace
	for _, same := range []func(string) bool{
		func(a string) bool { return a == whole },
		func(a string) bool { return a == name },
		func(a string) bool { return strings.EqualFold(plain(a), plain(name)) },
	} {
		n.action = slices.IndexFunc(info.Actions, same)
		if n.action >= 0 {
			break
		}
	}
	if step.Step == "" || step.Step == stuttering {
		return namedStep{action: -1}
	}
	for p := -1; p < len(info.Processes); p++ {
		if info.ProcessName(p) == step.Actor {
			n.process = &p
		}
	}
	return n
}

// stuttering is the name of a step that changes nothing and has no action.
const stuttering = "stuttering"

// mismatches returns how a step of the model differs from the named one.
func (n *namedStep) mismatches(info *contract.Info, process int, i contract.Instance) (list []Mismatch) {
	if n.action >= 0 {
		text := info.StepText(process, i)
		_, want := splitStep(n.Step)
		_, got := splitStep(text)
		if text != n.Step && (int(i.Action) != n.action || want != "" && got != "" && !slices.Contains(value.Spellings(got), want)) {
			list = append(list, Mismatch{"action", n.Step, text})
		}
	}
	if n.process != nil && *n.process != process {
		list = append(list, Mismatch{"actor", n.Actor, info.ProcessName(process)})
	}
	return list
}
