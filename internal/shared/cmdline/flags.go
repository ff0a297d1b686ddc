package cmdline

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var flagSyntax = regexp.MustCompile(`^--?([A-Za-z][\w.-]*)(=|$)`)

// Normalize returns the arguments for root.SetArgs, in which any flag may have one dash or two, as in Go's own tools.
// Values are left alone, even if they start with a dash, as a cluster id may.
func Normalize(root *cobra.Command, args []string) []string {
	args = append([]string{}, args...) // must not be nil, or cobra reads os.Args
	cmd, end := root, len(args)
	if end > 1 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) && strings.HasPrefix(args[end-1], "--") {
		end-- // the shell is completing this word, so its one letter may begin a longer name
	}
	for i := 0; i < end && args[i] != "--"; i++ {
		m := flagSyntax.FindStringSubmatch(args[i])
		if m == nil {
			isNamed := func(sub *cobra.Command) bool { return sub.Name() == args[i] || sub.HasAlias(args[i]) }
			if at := slices.IndexFunc(cmd.Commands(), isNamed); at >= 0 {
				cmd = cmd.Commands()[at]
			}
			continue
		}
		name, hasValue := m[1], m[2] != ""
		f, dashes := cmd.Flag(name), "--"
		if f == nil && len(name) == 1 {
			f, dashes = cmd.Flags().ShorthandLookup(name), "-"
		}
		isEmpty := hasValue && args[i] == m[0]
		args[i] = dashes + strings.TrimLeft(args[i], "-")
		if f != nil && isEmpty { // pflag would read -t= as the value "="
			args[i] = "--" + f.Name + "="
		}
		if f != nil && f.NoOptDefVal == "" && !hasValue {
			i++
		}
	}
	return args
}

// Alias adds a hidden second name for a flag.
func Alias(flags *pflag.FlagSet, alias, name string) {
	f := *flags.Lookup(name)
	f.Name, f.Shorthand, f.Hidden = alias, "", true
	flags.AddFlag(&f)
}
