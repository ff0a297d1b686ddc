package cmdline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Width is the number of columns that help may use.
const Width = 100

// groupKey is the annotation of a flag in a group. It has the group's title, and the flag's rank among the flags
// of its command, as text that sorts like the number.
const groupKey = "group"

// unranked sorts after every rank.
const unranked = "last"

// Group calls define, and adds the flags that it creates to a command. Help lists them under the title.
func Group(cmd *cobra.Command, title string, define func(*pflag.FlagSet)) {
	flags := pflag.NewFlagSet(title, pflag.ContinueOnError)
	flags.SortFlags, cmd.Flags().SortFlags = false, false
	define(flags)
	flags.VisitAll(func(f *pflag.Flag) { f.Annotations = map[string][]string{groupKey: {title, unranked}} })
	cmd.Flags().AddFlagSet(flags)
}

// List makes help list flags of a command under a title, in this order and before all others. It panics if a flag is
// not defined.
func List(cmd *cobra.Command, title string, names ...string) {
	rank := 0
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Annotations[groupKey] != nil {
			rank++
		}
	})
	for i, name := range names {
		if err := cmd.Flags().SetAnnotation(name, groupKey, []string{title, fmt.Sprintf("%04d", rank+i)}); err != nil {
			panic(err)
		}
	}
}

// ShowGroups makes cobra's own help show the groups of flags, for a command and those below it. [Run] does not need it.
func ShowGroups(root *cobra.Command) {
	root.SetUsageTemplate(strings.NewReplacer(
		"\nFlags:\n{{.LocalFlags.FlagUsages ", "{{flagGroups .LocalFlags ",
		".InheritedFlags.FlagUsages ", "flagUsages .InheritedFlags ",
	).Replace(root.UsageTemplate()))
}

func init() {
	cobra.AddTemplateFunc("flagGroups", flagGroups)
	cobra.AddTemplateFunc("flagUsages", flagUsages)
}

// flagUsages formats flags. pflag would append [=true|false] to each switch, which pushes all texts to the right.
func flagUsages(flags *pflag.FlagSet) string {
	shown := pflag.NewFlagSet("", pflag.ContinueOnError)
	shown.SortFlags = false
	flags.VisitAll(func(f *pflag.Flag) {
		plain := *f
		if f.Value.Type() == "bool" {
			plain.Value = struct{ pflag.Value }{f.Value} // it lacks IsBoolFlag
		}
		shown.AddFlag(&plain)
	})
	return shown.FlagUsagesWrapped(Width)
}

// flagGroups formats flags. Each group comes at the place of its first flag.
func flagGroups(flags *pflag.FlagSet) string {
	var all []*pflag.Flag
	flags.VisitAll(func(f *pflag.Flag) { all = append(all, f) })
	place := func(f *pflag.Flag) (title, rank string) {
		if own := f.Annotations[groupKey]; own != nil {
			return own[0], own[1]
		}
		return "Flags", unranked
	}
	slices.SortStableFunc(all, func(f, g *pflag.Flag) int {
		_, a := place(f)
		_, b := place(g)
		return cmp.Compare(a, b)
	})
	var titles []string
	groups := map[string]*pflag.FlagSet{}
	for _, f := range all {
		title, _ := place(f)
		if groups[title] == nil {
			titles, groups[title] = append(titles, title), pflag.NewFlagSet(title, pflag.ContinueOnError)
			groups[title].SortFlags = false
		}
		groups[title].AddFlag(f)
	}
	var b strings.Builder
	for _, title := range titles {
		fmt.Fprintf(&b, "\n%s:\n%s", title, flagUsages(groups[title]))
	}
	return b.String()
}
