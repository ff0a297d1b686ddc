// Command kraftd runs a KRaft controller, and maintains its directories and its quorum.
//
//	kraftd random-uuid
//	kraftd format --config node1.properties --cluster-id ID
//	kraftd start --config node1.properties
//	kraftd quorum describe --status --bootstrap-controller 127.0.0.1:9091
//
// kraftd COMMAND --help describes a command, and docs/kraftd.md shows how to run three nodes.
// Exit codes: 0 success, 1 failure, 2 invalid usage or configuration.
package main

import (
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/shared/version"
)

func main() { os.Exit(run(os.Args[1:], os.Stdout, os.Stderr)) }

func run(args []string, stdout, stderr io.Writer) int {
	return cmdline.Run(newRoot(), subcommandFirst(args), stdout, stderr)
}

var usagef = cmdline.Usagef

func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use: "kraftd",
		Long: `kraftd is a KRaft controller that uses Apache Kafka's configuration, files and protocol.

Flags may have one dash or two. Exit codes: 0 success, 1 failure, 2 invalid usage or configuration.`,
		Example: `  kraftd format --config node1.properties --cluster-id $(kraftd random-uuid)
  kraftd start --config node1.properties
  kraftd quorum describe --status --bootstrap-controller 127.0.0.1:9091`,
		Args: cobra.ArbitraryArgs, SuggestionsMinimumDistance: 2,
	}
	showVersion := root.Flags().Bool("version", false, "print the version")
	printVersion := func(cmd *cobra.Command, _ []string) { fmt.Fprintln(cmd.OutOrStdout(), "kraftd", version.OfProgram()) }
	root.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) > 0:
			return unknownCommand(cmd, args[0])
		case *showVersion:
			printVersion(cmd, nil)
			return nil
		}
		cmd.PrintErr(cmd.UsageString())
		return cmdline.Exit{Code: cmdline.Usage}
	}
	group := func(title string, commands ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: title, Title: title})
		for _, cmd := range commands {
			cmd.GroupID = title
		}
		root.AddCommand(commands...)
	}
	const other = "Other commands:"
	group("Running a node:", kraftd.StartCommand(), kraftd.FormatCommand(), newPreflight(), newHealth())
	rebuild := newRecover()
	rebuild.PersistentPreRun = func(*cobra.Command, []string) { fs.InheritOwners() }
	group("Operating a quorum:", newQuorum(), newDump(), newBackup(), rebuild)
	group(other, newRandomUUID(), &cobra.Command{Use: "version", Short: "Print the version", Run: printVersion})
	root.SetHelpCommandGroupID(other)
	root.SetCompletionCommandGroupID(other)
	return root
}

func unknownCommand(parent *cobra.Command, name string) error {
	if similar := parent.SuggestionsFor(name); len(similar) > 0 {
		return usagef("unknown command %q: did you mean %s?", name, strings.Join(similar, " or "))
	}
	return usagef("unknown command %q", name)
}

func newRandomUUID() *cobra.Command {
	return &cobra.Command{
		Use: "random-uuid", Short: "Print a random id for a cluster or a directory", Args: cmdline.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprintln(cmd.OutOrStdout(), metaprops.NewDirectoryID())
			return err
		},
	}
}
