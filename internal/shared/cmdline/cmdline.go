// Package cmdline has what the programs add to cobra: the flag syntax of Go's package flag, groups of flags in
// help, and the detection of lost output. [Run] combines them with the exit codes of kraftd.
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

// Run executes a command, prints its error, and returns the exit code. A command whose output was lost has failed.
func Run(root *cobra.Command, args []string, stdout, stderr io.Writer) int {
	root.SilenceErrors, root.SilenceUsage = true, true
	out := &Output{Writer: stdout}
	root.SetOut(out)
	root.SetErr(stderr)
	if root.HasSubCommands() {
		root.InitDefaultHelpCmd()
		root.InitDefaultCompletionCmd() // it keeps the writer that it is created with
	}
	root.SetUsageTemplate(usageTemplate)
	root.SetFlagErrorFunc(flagError)
	root.SetArgs(Normalize(root, args))
	cmd, err := root.ExecuteC()
	if err == nil {
		err = out.Err()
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

// flagError turns an error of the flag parser into one of usage.
func flagError(cmd *cobra.Command, err error) error {
	if words := cmd.Flags().Args(); cmd.HasSubCommands() && cmd.RunE != nil && len(words) > 0 {
		return cmd.RunE(cmd, words) // the flags belong to a misspelled subcommand, which its parent reports
	}
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		return Usagef("flag provided but not defined: -%s", unknown.GetSpecifiedName())
	}
	text, _, _ := strings.Cut(err.Error(), ": strconv.")
	return Usagef("%s", text)
}

// asDefined makes flags keep the order of their definition.
func asDefined(flags *pflag.FlagSet) *pflag.FlagSet {
	flags.SortFlags = false
	return flags
}

func init() { cobra.AddTemplateFunc("asDefined", asDefined) }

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
{{end}}{{end}}{{flagGroups (asDefined .Flags)}}`
