package replicated

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
)

// Config.Restore starts a new cluster from a backup, or from a stopped node's directory. Package recovery copies the log, and
// makes this node its only voter. The source is only read.
//
// Invariant: restoringFile exists from the first write until Open has succeeded. No command is acknowledged before that, so a
// directory with this file may be discarded and restored again.

// ShortSourceError means that the log in [Config].Restore lacks commands that the [DiskMachine] has executed, or that are
// in the state of the source's snapshot.
type ShortSourceError struct {
	Dir        string
	End, Index int64
}

func (e *ShortSourceError) Error() string {
	return fmt.Sprintf("the state machine has index %d, but the log in %s ends at %d: restore from another node, or from a backup", e.Index, e.Dir, e.End)
}

// source is the directory from which a node is restored, and the end of its log. It is zero for any other node.
type source struct {
	dir string
	end int64 // 0 until the log has been copied
}

// ErrLoss means that the directory in [Config].Restore has lost commands, or cannot tell where its log ended.
var ErrLoss = errors.New("it is damaged and lacks committed commands, or may lack them")

// restoringFile holds the source of a restore, from its first write until Open succeeds. Until then it can be repeated.
const restoringFile = "restoring"

func (s source) save(fsys fs.FS, dir string) error {
	return smallfile.Replace(fsys, path.Join(dir, restoringFile), fmt.Appendf(nil, "%q %d\n", s.dir, s.end))
}

func readSource(fsys fs.FS, dir string) (s source, err error) {
	text, err := smallfile.ReadIfIntact(fsys, path.Join(dir, restoringFile))
	fmt.Sscanf(string(text), "%q %d", &s.dir, &s.end) // without the file, there is no source
	return s, err
}

// discardRestore removes what an interrupted restore has written. No node has run on it.
func discardRestore(fsys fs.FS, dir string) error {
	names, err := listDir(fsys, dir)
	for _, name := range names {
		isSmallFile := slices.Contains([]string{metaprops.FileName, lastrun.IncarnationFile, smallfile.StateFile}, name)
		switch {
		case name == metadata.LogDir: // it may be a mount or a link
			err = errors.Join(err, empty(fsys, path.Join(dir, name)))
		case isSmallFile || strings.HasPrefix(name, metadata.LogDir):
			err = errors.Join(err, fs.RemoveAll(fsys, path.Join(dir, name)))
		}
	}
	return err
}

// endRestore records that the restored node has opened, and may acknowledge commands.
func endRestore(fsys fs.FS, dir string) error {
	if err := fsys.Remove(path.Join(dir, restoringFile)); err != nil {
		return err
	}
	return fsys.SyncDir(dir)
}

// check refuses a machine that is ahead of the log. It would skip the new cluster's commands.
func (s source) check(index int64) error {
	if s.dir != "" && index > 0 && index >= s.end {
		return &ShortSourceError{Dir: s.dir, End: s.end, Index: index}
	}
	return nil
}

// restore fills a new directory from Config.Restore. Its errors leave out the advice of package recovery, which
// names the flags of a command.
func (c *Config) restore(ctx context.Context, cfg node.Config, index int64) (source, error) {
	cfg.FS, cfg.ClusterID = cancelableFS{fileSystem(&cfg), ctx}, "" // with a file system, Apply does not lock again
	options := recovery.Options{From: []string{c.Restore}, Voters: []node.Voter{{ID: cfg.ID, Addr: c.Addr}}, AcceptLoss: c.AcceptLoss}
	if err := c.checkNotAhead(cfg, options, index); err != nil {
		return source{}, err
	}
	// The file must exist before the first write. It is saved again with the end that Apply reports.
	if err := (source{dir: c.Restore}).save(cfg.FS, c.Dir); err != nil {
		return source{}, err
	}
	// The state of a machine on disk lies beside the log, so package recovery does not copy it.
	if err := copyStaged(cfg.FS, c.Restore, c.Dir); err != nil {
		return source{}, fmt.Errorf("restore %s: %w", c.Restore, err)
	}
	plan, err := recovery.Apply(cfg, options)
	switch {
	case err == nil:
		from := source{c.Restore, sourceEnd(plan)}
		return from, from.save(cfg.FS, c.Dir)
	case ctx.Err() != nil:
		err = ctx.Err()
	case errors.Is(err, recovery.ErrLoss):
		err = fmt.Errorf("%w (%v): use another backup or another node's directory, or set Config.AcceptLoss", ErrLoss, plan.Losses[0])
	case errors.Is(err, recovery.ErrNoRecords):
		err = fmt.Errorf("%w: use another backup, or another node's directory", recovery.ErrNoRecords)
	case plan != nil && plan.Action == recovery.None:
		problem, _, _ := strings.Cut(err.Error(), ": ") // the rest names flags
		err = fmt.Errorf("%s: use another backup, or another node's directory", problem)
	}
	return source{}, fmt.Errorf("restore %s: %w", c.Restore, err)
}

// checkNotAhead refuses a machine that is ahead of the source, before anything is written.
func (c *Config) checkNotAhead(cfg node.Config, options recovery.Options, index int64) error {
	if index <= 0 {
		return nil
	}
	plan, err := recovery.NewPlan(cfg, options)
	switch {
	case err == nil:
		return source{c.Restore, sourceEnd(plan)}.check(index)
	case plan != nil: // recovery.Apply will refuse for the same reason, and restore rewords that error
		return nil
	}
	return err
}

// sourceEnd returns where the log of Config.Restore ends. A plan lists the node's own copy first.
func sourceEnd(plan *recovery.Plan) int64 { return plan.Copies[1].End }
