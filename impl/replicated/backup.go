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

// Backup writes a verified copy of the state to a new or empty directory, for [Config].Restore. It holds
// every command that completed before the call. After an error, the directory is empty again. The backup of a
// [DiskMachine] fails with ErrStopped if the node stops meanwhile.
func (n *Node) Backup(ctx context.Context, dir string) error {
	ctx, giveBack := borrow(ctx)
	defer giveBack()
	if err := n.awaitLog(ctx); err != nil {
		return err
	}
	cfg, fsys := n.cfg, fileSystem(&n.cfg)
	before, err := listDir(fsys, dir)
	if err != nil {
		return err
	}
	callsMachine := n.machine.OnDisk() && len(before) == 0
	if callsMachine { // Close waits for the machine's view
		var cancel context.CancelFunc
		ctx, cancel = n.untilDone(ctx)
		defer cancel()
	}
	cfg.FS = cancelableFS{fsys, ctx}
	if callsMachine {
		err = n.backupOnDisk(ctx, cfg, dir)
	} else {
		_, err = recovery.Backup(cfg, dir)
	}
	if err == nil || len(before) > 0 {
		return err
	}
	if cause := ctx.Err(); cause != nil { // a failed read looks like damage
		if context.Cause(ctx) == ErrStopped {
			cause = ErrStopped
		}
		err = fmt.Errorf("back up to %s: %w", dir, cause)
	}
	return errors.Join(err, empty(fsys, dir))
}

// backupOnDisk copies the log and then the state of a DiskMachine, which it captures first.
func (n *Node) backupOnDisk(ctx context.Context, cfg node.Config, dir string) error {
	defer n.checkpoints.hold()()
	if err := n.barrier(ctx); err != nil { // the machine must have reached the latest checkpoint
		return err
	}
	state, err := n.capture(ctx)
	if err != nil {
		return err
	}
	defer state.release()
	if _, err := recovery.Backup(cfg, dir); err != nil {
		return err
	}
	if n.resultsFrom() > state.applied {
		return errors.New("this node fell behind the leader during the backup: try again")
	}
	if state.index == 0 {
		return nil
	}
	return stage(cfg.FS, path.Join(dir, stateDir), state.index, state.resultsFrom, state.writeTo)
}

// untilDone returns a context that also ends when the node has stopped, with ErrStopped as its cause.
func (n *Node) untilDone(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		select {
		case <-n.node.Done():
			cancel(ErrStopped)
		case <-ctx.Done():
		}
	}()
	return ctx, func() { cancel(nil) }
}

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
	end int64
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
	if index > 0 {
		plan, err := recovery.NewPlan(cfg, options)
		if err == nil {
			err = source{c.Restore, plan.Copies[1].End}.check(index)
		} else if plan != nil { // Apply refuses too
			err = nil
		}
		if err != nil {
			return source{}, err
		}
	}
	if err := (source{dir: c.Restore}).save(cfg.FS, c.Dir); err != nil {
		return source{}, err
	}
	if err := copyStaged(cfg.FS, c.Restore, c.Dir); err != nil {
		return source{}, fmt.Errorf("restore %s: %w", c.Restore, err)
	}
	plan, err := recovery.Apply(cfg, options)
	switch {
	case err == nil:
		from := source{c.Restore, plan.Copies[1].End}
		return from, from.save(cfg.FS, c.Dir)
	case ctx.Err() != nil:
		err = ctx.Err()
	case errors.Is(err, recovery.ErrLoss):
		err = fmt.Errorf("%w (%v): use another backup or another node's directory, or set Config.AcceptLoss", ErrLoss, plan.Losses[0])
	case errors.Is(err, recovery.ErrNoRecords):
		err = fmt.Errorf("%w: use another backup, or another node's directory", recovery.ErrNoRecords)
	case plan != nil && plan.Action == recovery.None:
		problem, _, _ := strings.Cut(err.Error(), ": ")
		err = fmt.Errorf("%s: use another backup, or another node's directory", problem)
	}
	return source{}, fmt.Errorf("restore %s: %w", c.Restore, err)
}

// empty removes the contents of a directory, which may be missing.
func empty(fsys fs.FS, dir string) error {
	names, err := listDir(fsys, dir)
	for _, name := range names {
		err = errors.Join(err, fs.RemoveAll(fsys, path.Join(dir, name)))
	}
	return err
}

// cancelableFS is a file system whose files fail to read and write once a context has ended.
type cancelableFS struct {
	fs.FS
	ctx context.Context
}

func (c cancelableFS) Create(name string) (fs.File, error) { return c.wrap(c.FS.Create(name)) }

func (c cancelableFS) Open(name string) (fs.File, error) { return c.wrap(c.FS.Open(name)) }

func (c cancelableFS) OpenRead(name string) (fs.File, error) { return c.wrap(fs.OpenRead(c.FS, name)) }

func (c cancelableFS) OpenUncached(name string) (fs.File, error) {
	return c.wrap(fs.OpenUncached(c.FS, name))
}

func (c cancelableFS) wrap(f fs.File, err error) (fs.File, error) {
	if err != nil {
		return nil, err
	}
	return cancelableFile{f, c.ctx}, nil
}

type cancelableFile struct {
	fs.File
	ctx context.Context
}

func (f cancelableFile) ReadAt(b []byte, at int64) (int, error) {
	if err := f.ctx.Err(); err != nil {
		return 0, err
	}
	return f.File.ReadAt(b, at)
}

func (f cancelableFile) WriteAt(b []byte, at int64) (int, error) {
	if err := f.ctx.Err(); err != nil {
		return 0, err
	}
	return f.File.WriteAt(b, at)
}
