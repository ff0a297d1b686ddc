// Package cmdline runs the cobra commands of kraftd. It adds the flag syntax of Go's package flag, groups
// of flags in help, and exit codes.
package cmdline

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Exit codes.
const (
	OK     = 0
	Failed = 1
	Usage  = 2
)

// Width is the number of columns that help may use.
const Width = 100

// Exit is an error with an exit code. If Err is nil, the command has already reported the cause.
type Exit struct {
	Code int
	Err  error
}

func (e Exit) Error() string { return fmt.Sprint(e.Err) }

type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// Usagef returns an error about the command line or the configuration.
func Usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// NoArgs refuses positional arguments.
func NoArgs(_ *cobra.Command, args []string) error {
	if len(args) > 0 {
		return Usagef("unexpected argument %q", args[0])
	}
	return nil
}

// Run executes a command, prints its error, and returns the exit code.
func Run(root *cobra.Command, args []string, stdout, stderr io.Writer) int {
	root.SilenceErrors, root.SilenceUsage = true, true
	root.SetOut(stdout)
	root.SetErr(stderr)
	root.SetUsageTemplate(usageTemplate)
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error {
		text, _, _ := strings.Cut(err.Error(), ": strconv.")
		return Usagef("%s", text)
	})
	cmd, args, err := normalize(root, args)
	if err == nil {
		root.SetArgs(args)
		cmd, err = root.ExecuteC()
	}
	for cmd != root && cmd.Parent() != root {
		cmd = cmd.Parent()
	}
	exit := Exit{Failed, err}
	switch {
	case err == nil:
		return OK
	case errors.As(err, new(usageError)):
		exit = Exit{Usage, fmt.Errorf("%w (see -help)", err)}
	default:
		errors.As(err, &exit)
	}
	if exit.Err != nil {
		fmt.Fprintf(stderr, "%s: %v\n", cmd.CommandPath(), exit.Err)
	}
	return exit.Code
}

// normalize finds the command, and rewrites its flags as --name. Any flag may have one dash or two. Values
// are left alone, even if they start with a dash, as a cluster id may.
func normalize(root *cobra.Command, args []string) (*cobra.Command, []string, error) {
	args = append([]string{}, args...) // must not be nil, or cobra reads os.Args
	if len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) {
		return root, args, nil
	}
	cmd, i := root, 0
	for ; i < len(args) && !strings.HasPrefix(args[i], "-"); i++ {
		cmd, _, _ = root.Find(args[:i+1]) // an unknown command is reported on execution
	}
	if i > 0 && cmd.HasSubCommands() && cmd.Name() != args[i-1] {
		return cmd, args[:i], nil // the flags belong to a misspelled command
	}
	cmd.InitDefaultHelpFlag()
	for ; i < len(args) && args[i] != "--"; i++ {
		if len(args[i]) < 2 || args[i][0] != '-' {
			continue
		}
		name, value, hasValue := strings.Cut(strings.TrimPrefix(args[i][1:], "-"), "=")
		f := cmd.Flag(name)
		if f == nil && len(name) == 1 {
			f = cmd.Flags().ShorthandLookup(name)
		}
		switch {
		case f == nil:
			return cmd, nil, Usagef("flag provided but not defined: -%s", name)
		case hasValue:
			args[i] = "--" + f.Name + "=" + value
		default:
			args[i] = "--" + f.Name
			if f.NoOptDefVal == "" {
				i++
			}
		}
	}
	return cmd, args, nil
}

// Alias adds a hidden second name for a flag.
func Alias(flags *pflag.FlagSet, alias, name string) {
	f := *flags.Lookup(name)
	f.Name, f.Shorthand, f.Hidden = alias, "", true
	flags.AddFlag(&f)
}

const groupKey = "group"

// Group calls define, and adds the flags that it creates to a command. Help lists them under the title.
func Group(cmd *cobra.Command, title string, define func(*pflag.FlagSet)) {
	flags := pflag.NewFlagSet(title, pflag.ContinueOnError)
	flags.SortFlags, cmd.Flags().SortFlags = false, false
	define(flags)
	flags.VisitAll(func(f *pflag.Flag) { f.Annotations = map[string][]string{groupKey: {title}} })
	cmd.Flags().AddFlagSet(flags)
}

// flagGroups formats the flags of a command, in the order of their definition.
func flagGroups(cmd *cobra.Command) string {
	var titles []string
	groups := map[string]*pflag.FlagSet{}
	cmd.Flags().SortFlags = false
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		title := "Flags"
		if own := f.Annotations[groupKey]; own != nil {
			title = own[0]
		}
		if groups[title] == nil {
			titles, groups[title] = append(titles, title), pflag.NewFlagSet(title, pflag.ContinueOnError)
			groups[title].SortFlags = false
		}
		groups[title].AddFlag(f)
	})
	var b strings.Builder
	for _, title := range titles {
		fmt.Fprintf(&b, "\n%s:\n%s", title, groups[title].FlagUsagesWrapped(Width))
	}
	return b.String()
}

func init() { cobra.AddTemplateFunc("flagGroups", flagGroups) }

const usageTemplate = `Usage:
  {{if .HasAvailableSubCommands}}{{.CommandPath}} COMMAND [flags]{{else}}{{.UseLine}}{{end}}
{{if .HasExample}}
Examples:
{{.Example}}
{{end}}{{range $group := .Groups}}
{{.Title}}
{{range $.Commands}}{{if eq .GroupID $group.ID}}  {{rpad .Name .NamePadding}}  {{.Short}}
{{end}}{{end}}{{end}}{{if and .HasAvailableSubCommands (not .Groups)}}
Commands:
{{range .Commands}}  {{rpad .Name .NamePadding}}  {{.Short}}
{{end}}{{end}}{{flagGroups .}}`
