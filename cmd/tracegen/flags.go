package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const groupKey = "group"

// addGroup adds flags that the help text lists under a title. Groups are listed in the order of their first use.
func addGroup(cmd *cobra.Command, title string, register func(*pflag.FlagSet)) {
	flags := pflag.NewFlagSet(title, pflag.ContinueOnError)
	flags.SortFlags, cmd.Flags().SortFlags = false, false
	register(flags)
	flags.VisitAll(func(f *pflag.Flag) { f.Annotations = map[string][]string{groupKey: {title}} })
	cmd.Flags().AddFlagSet(flags)
}

// groupedUsage prints the usage of a command whose flags were added by addGroup.
func groupedUsage(cmd *cobra.Command) error {
	var groups []*pflag.FlagSet
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		for _, title := range f.Annotations[groupKey] {
			i := slices.IndexFunc(groups, func(g *pflag.FlagSet) bool { return g.Name() == title })
			if i < 0 {
				i, groups = len(groups), append(groups, pflag.NewFlagSet(title, pflag.ContinueOnError))
				groups[i].SortFlags = false
			}
			groups[i].AddFlag(f)
		}
	})
	text := fmt.Sprintf("Usage:\n  %s\n\nExamples:\n%s\n", cmd.UseLine(), cmd.Example)
	for _, g := range groups {
		text += fmt.Sprintf("\n%s:\n%s", g.Name(), g.FlagUsagesWrapped(100))
	}
	_, err := fmt.Fprint(cmd.OutOrStderr(), text)
	return err
}

// completeFrom completes the value of a flag from a list.
func completeFrom(cmd *cobra.Command, flag string, values ...string) {
	_ = cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
}

// doubleDashes rewrites single-dash flags, the style of Go's own tools, to double-dash flags. It does not change
// flag values.
func doubleDashes(root *cobra.Command, args []string) []string {
	args = append([]string{}, args...) // for nil, cobra would read os.Args
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		name, _, hasValue := strings.Cut(strings.TrimLeft(args[i], "-"), "=")
		if !strings.HasPrefix(args[i], "-") || len(name) < 2 {
			continue
		}
		args[i] = "--" + strings.TrimLeft(args[i], "-")
		if f := root.Flags().Lookup(name); f != nil && f.NoOptDefVal == "" && !hasValue {
			i++
		}
	}
	return args
}
