// Package cli implements the registry command. Callers supply the image stores other than directories, as
// impl/registry/cloud does for buckets.
package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/impl/registry/internal/checkpoint"
	"github.com/quorate/quorate/impl/registry/internal/journal"
	"github.com/quorate/quorate/impl/registry/internal/objects"
	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/shared/version"
)

// Opener opens the image store that a URL names.
type Opener func(ctx context.Context, u *url.URL) (objects.Store, error)

// Exit codes.
const (
	exitFailed  = 1
	exitUsage   = 2
	exitMissing = 3 // no checkpoint is usable, and the journal is trimmed
	exitForeign = 4 // the checkpoints belong to another journal, or the journal lost its tail
)

// Main runs the command and returns the exit code. openers is keyed by URL scheme. Main changes the umask of the
// process, so that files are not world-readable.
func Main(openers map[string]Opener, args []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	hideNewFiles()
	root := (&command{openers: openers}).root()
	root.SetArgs(cmdline.Normalize(root, args))
	out := &cmdline.Output{Writer: os.Stdout}
	root.SetOut(out)
	return code(cmp.Or(root.ExecuteContext(ctx), out.Err()))
}

func (c *command) root() *cobra.Command {
	root := &cobra.Command{
		Use:   "registry",
		Short: "A journal-backed schema registry that starts from checkpoints",
		Long: `A journal-backed schema registry that starts from checkpoints.
Flags may be given with one dash or with two.

Exit codes: 0 success, 1 failure, 2 usage, 3 no checkpoint is usable and the journal has
been trimmed, 4 the journal does not match the checkpoints.`,
		Version:      version.Number(),
		SilenceUsage: true, SilenceErrors: true,
		Args: subcommand, RunE: needsSubcommand,
	}
	root.PersistentFlags().StringVar(&c.tls, "tls", "", "properties file with security.protocol=SSL and ssl.* keys, as for kraftd; enables TLS for the API and the quorum")
	root.AddCommand(c.run(), c.checkpoint(), c.restore(), c.trim(), c.judge(), versionCommand())
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return usageError{err} })
	return root
}

func versionCommand() *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Print the version", Args: noArgs,
		Run: func(cmd *cobra.Command, _ []string) { cmd.Println("registry version", version.Number()) },
	}
}

// subcommand refuses an unknown subcommand.
func subcommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	text := fmt.Sprintf("unknown command %q for %q", args[0], cmd.CommandPath())
	cmd.SuggestionsMinimumDistance = 2
	if like := cmd.SuggestionsFor(args[0]); len(like) > 0 {
		text += ", did you mean " + strings.Join(like, " or ") + "?"
	}
	return usageError{errors.New(text)}
}

func needsSubcommand(cmd *cobra.Command, _ []string) error {
	return errors.Join(cmd.Help(), usageError{fmt.Errorf("%s: a subcommand is required", cmd.CommandPath())})
}

// noArgs refuses positional arguments.
func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usageError{fmt.Errorf("%s takes no arguments, but got %q", cmd.CommandPath(), args[0])}
	}
	return nil
}

// usageError is a mistake in the arguments.
type usageError struct{ error }

func code(err error) int {
	if err == nil {
		return 0
	}
	fmt.Fprintln(os.Stderr, "registry:", err)
	var missing *checkpoint.MissingError
	var hole *journal.HoleError
	switch {
	case errors.As(err, new(usageError)):
		return exitUsage
	case errors.As(err, &missing), errors.As(err, &hole):
		return exitMissing
	case errors.Is(err, checkpoint.ErrForeign), errors.Is(err, checkpoint.ErrLost):
		return exitForeign
	}
	return exitFailed
}

type command struct {
	openers map[string]Opener
	tls     string // file
}

// store opens an image store: a directory, or a URL with a known scheme.
func (c *command) store(ctx context.Context, where string) (objects.Store, error) {
	if where == "" {
		return nil, nil
	}
	if scheme, _, ok := strings.Cut(where, "://"); ok {
		u, err := url.Parse(where)
		if err != nil {
			return nil, usageError{err}
		}
		open := c.openers[scheme]
		if open == nil {
			return nil, usageError{fmt.Errorf("--objects %s: this command supports only directories; use the one in impl/registry/cloud for buckets", where)}
		}
		return open(ctx, u)
	}
	return objects.NewDir(where)
}

// needStore is like store, but the store must exist and have images.
func (c *command) needStore(ctx context.Context, where string) (objects.Store, error) {
	if where == "" {
		return nil, usageError{errors.New("--objects is required")}
	}
	if !strings.Contains(where, "://") {
		if info, err := os.Stat(where); err != nil {
			return nil, fmt.Errorf("--objects: %w", err)
		} else if !info.IsDir() {
			return nil, fmt.Errorf("--objects %s: not a directory", where)
		}
	}
	return c.store(ctx, where)
}
