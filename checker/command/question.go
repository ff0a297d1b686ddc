package command

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// This file has the command find without a model.

// flagsOfQuestions lists the flags that apply to it. The others set up the search of one model.
var flagsOfQuestions = strings.Fields("model module workers json format output details hide profile mutate drop-guard on release fixed progress")

// modulesToAsk returns the modules in which find chooses the models itself, or nil if one model is selected. onlyWalks is set if
// -model names a module's long walks.
func (p *Program) modulesToAsk(cmd *cobra.Command, m *modelFlags, name string) (modules []*module.Module, onlyWalks bool, err error) {
	all, _ := gate.Cases(p.Modules)
	walked := slices.IndexFunc(p.Modules, func(x *module.Module) bool {
		return x.Walks != nil && x.Walks.Names != nil && slices.Equal(m.names, []string{x.Walks.Name}) && m.files == nil
	})
	var known []string
	for _, x := range p.Modules {
		if known = append(known, x.Name); name == "" || x.Name == name {
			modules = append(modules, x)
		}
	}
	switch {
	case name != "" && m.named():
		return nil, false, errors.New("-module selects the models itself, so it cannot be used with -model or -file")
	case modules == nil:
		return nil, false, report.Unknown("module", name, known)
	case walked >= 0:
		modules = p.Modules[walked : walked+1]
	case m.named() || len(all) == 1:
		return nil, false, nil
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if !slices.Contains(flagsOfQuestions, f.Name) {
			err = fmt.Errorf("-%s applies to the search of one model: select it with -model NAME", f.Name)
		}
	})
	return modules, walked >= 0, err
}

// ask answers a question in some modules.
func (f *runFlags) ask(cmd *cobra.Command, modules []*module.Module, question string, onlyWalks bool) error {
	a, err := gate.Ask(modules, question, f.variant(), onlyWalks, f.options(cmd))
	if err != nil {
		return err
	}
	out := &f.output
	if a.Module != modules[0] && !out.quiet() { // the answer is about something else than the user may think
		note := fmt.Sprintf("the module %s cannot evaluate the question, so this is the answer of %s", modules[0].Name, a.Module.Name)
		fmt.Fprintln(cmd.OutOrStdout(), wrapped(note+report.Prefixed(": ", a.Module.Doc)))
	}
	switch {
	case a.Status != report.Found:
		answer := struct {
			Module   string `json:"module"`
			Question string `json:"question"`
			*gate.Answer
		}{a.Module.Name, question, a}
		err = out.show(answer, nil, func(w io.Writer) error { return f.writeNotFound(w, a) })
	case !a.IsOfWalk:
		return f.writeAnswer(a.Case, a.Result)
	default:
		text := func(brief bool) func(io.Writer) error {
			return func(w io.Writer) error { return f.writeWalk(&report.Printer{W: w, Brief: brief}, a) }
		}
		answer, title := namedResult{nameOf(a.Case, f.variant()), a.Result}, titleOf(a.Case.Name, f.variant())
		err = out.show(answer, a.Result.Behaviours(title), func(w io.Writer) error { return out.writeText(w, text(false), text(true), true) })
	}
	if err != nil {
		return err
	}
	return out.End(Verdict(a.Status.ExitCode()))
}

func (f *runFlags) writeWalk(p *report.Printer, a *gate.Answer) error {
	p.Line("%s: found", titleOf("a long walk", f.variant()))
	p.Line("\n  a behaviour of %s, of which none can be left out", report.StepsText(len(a.Result.Witness)-1))
	p.Way(a.Result.Witness)
	p.Line("\n  before it, %s had no match", report.Plural(len(a.Exhausted), "small model"))
	return p.Err
}

// writeNotFound says what was exhausted, and what was only sampled.
func (f *runFlags) writeNotFound(w io.Writer, a *gate.Answer) error {
	p := &report.Printer{W: w}
	line := func(format string, args ...any) {
		p.Line("  %s", strings.Join(report.Fold(fmt.Sprintf(format, args...), 110), "\n    "))
	}
	p.Line("%s: %s, which does not prove that it cannot happen", titleOf("module "+a.Module.Name, f.variant()), a.Status)
	if sizes := sizesOf(a); len(a.Exhausted) == 0 {
		line("exhausted no model")
	} else if sizes != "" && !f.output.Details {
		line("exhausted %s with %s states, each within further bounds (-details lists them): %s",
			report.Plural(len(a.Exhausted), "small model"), gate.Count(a.States), sizes)
	} else {
		line("exhausted %s with %s states:", report.Plural(len(a.Exhausted), "small model"), gate.Count(a.States))
		for _, name := range a.Exhausted {
			model, _ := a.Module.ModelNamed(name)
			line("  %s%s", name, report.Prefixed(": ", boundsOf(gate.Of(model))))
		}
	}
	if a.Unfinished != nil {
		line("searched only a part of %s", strings.Join(a.Unfinished, ", "))
	}
	if a.Walks > 0 {
		line("only sampled %s of %s steps in all: %s", report.Plural(a.Walks, "long walk"), gate.Count(uint64(a.Steps)), a.Module.Walks.Scope)
	}
	if a.Refused > 0 {
		reason, _, _ := strings.Cut(a.Refusal.Error(), "\n")
		line("left out %d models or walks in which the question cannot be evaluated, such as: %s", a.Refused, reason)
	}
	return p.Err
}

// sizesOf returns, for each value of the module's first size, the largest value of the second in the exhausted models.
func sizesOf(a *gate.Answer) string {
	names, largest := a.Module.Sizes, map[int]int{}
	if names[0] == "" {
		return ""
	}
	for _, name := range a.Exhausted {
		model, _ := a.Module.ModelNamed(name)
		sizes := map[string]int{}
		for _, v := range model.Values() {
			sizes[v.Name], _ = strconv.Atoi(v.Value) // the two sizes are numbers
		}
		largest[sizes[names[0]]] = max(largest[sizes[names[0]]], sizes[names[1]])
	}
	counted := func(n int, plural string) string { return report.Plural(n, strings.TrimSuffix(plural, "s")) }
	var texts []string
	for _, first := range slices.Sorted(maps.Keys(largest)) {
		texts = append(texts, counted(first, names[0])+" in up to "+counted(largest[first], names[1]))
	}
	return strings.Join(texts, ", ")
}
