package command

// This file completes flags and arguments in the shell.

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
)

// Complete registers the completions of a flag. The flag must exist and have no completions yet.
func Complete(cmd *cobra.Command, flag string, values cobra.CompletionFunc) {
	_ = cmd.RegisterFlagCompletionFunc(flag, values)
}

// Fixed returns a completion function for a constant list of values.
func Fixed(values ...string) cobra.CompletionFunc {
	return cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp)
}

// of completes with values from the module of -model, or else from the first module.
func (p *Program) of(values func(*module.Module) []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		return values(p.selectedModule(cmd)), cobra.ShellCompDirectiveNoFileComp
	}
}

// selectedModule returns the module that the flags parsed so far select.
func (p *Program) selectedModule(cmd *cobra.Command) *module.Module {
	if names, err := cmd.Flags().GetStringSlice("model"); err == nil && len(names) > 0 {
		if c, err := gate.Find(p.Modules, names[0]); err == nil {
			return c.Module()
		}
	}
	return p.Modules[0]
}

func (p *Program) completeModels(*cobra.Command, []string, string) (list []string, _ cobra.ShellCompDirective) {
	models, families := gate.Cases(p.Modules)
	for _, c := range append(models, families...) {
		list = append(list, c.Name+"\t"+c.Doc())
	}
	return list, cobra.ShellCompDirectiveNoFileComp
}

func (p *Program) completeSettings(cmd *cobra.Command, _ []string, _ string) (list []string, _ cobra.ShellCompDirective) {
	for _, v := range p.selectedModule(cmd).Blank("").Values() {
		list = append(list, v.Name+"=\t"+v.Values)
	}
	return list, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
}

func (p *Program) completeMutations(*cobra.Command, []string, string) (list []string, _ cobra.ShellCompDirective) {
	for _, m := range p.Modules {
		for i := range m.Mutations {
			if mu := &m.Mutations[i]; !m.OnlyInTheEnd(mu) {
				list = append(list, mu.ID+"\t"+mu.Title)
			}
		}
	}
	return list, cobra.ShellCompDirectiveNoFileComp
}

func actionsOf(m *module.Module) []string { return m.Actions }

func guardsOf(m *module.Module) []string { return slices.Sorted(slices.Values(m.Guards)) }

func propertiesOf(m *module.Module) (list []string) {
	for _, p := range m.Properties {
		list = append(list, p.Name+"\t"+p.Doc)
	}
	return list
}
