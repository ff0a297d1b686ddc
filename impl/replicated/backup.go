package replicated

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
)

// Backup writes a verified copy of the state to a new or empty directory, for [Config].Restore. It holds
// every command that completed before the call. After an error, the directory is empty again.
func (n *Node) Backup(ctx context.Context, dir string) error {
	if err := n.awaitLog(ctx); err != nil {
		return err
	}
	cfg, fsys := n.cfg, fileSystem(&n.cfg)
	before, err := listDir(fsys, dir)
	if err != nil {
		return err
	}
	cfg.FS = cancelableFS{fsys, ctx}
	if n.machine.OnDisk() && len(before) == 0 {
		err = n.backupOnDisk(ctx, cfg, dir)
	} else {
		_, err = recovery.Backup(cfg, dir)
	}
	if err == nil || len(before) > 0 {
		return err
	}
	if ctx.Err() != nil { // a failed read looks like damage
		err = fmt.Errorf("back up to %s: %w", dir, ctx.Err())
	}
	return errors.Join(err, empty(fsys, dir))
}

// backupOnDisk copies the log and then the state of a DiskMachine, which it captures first.
func (n *Node) backupOnDisk(ctx context.Context, cfg node.Config, dir string) error {
	defer n.checkpoints.hold()()
	if err := n.barrier(ctx); err != nil { // the machine must have reached the latest checkpoint
		return err
	}
	type capture struct {
		index, applied, resultsFrom int64
		write                       func(io.Writer) error
		err                         error
	}
	captured := make(chan capture)
	go func() {
		c := capture{applied: n.node.State().Applied}
		c.index, c.write, c.err = n.machine.Export()
		c.resultsFrom = n.resultsFrom()
		select {
		case captured <- c:
		case <-ctx.Done():
			if c.err == nil {
				c.write(writerFunc(func([]byte) error { return ctx.Err() })) // so that the machine releases its view
			}
		}
	}()
	var c capture
	select {
	case c = <-captured:
	case <-ctx.Done():
		c.err = ctx.Err()
	}
	if c.err != nil {
		return c.err
	}
	_, err := recovery.Backup(cfg, dir)
	if err == nil && n.resultsFrom() > c.applied {
		err = errors.New("this node fell behind the leader during the backup: try again")
	}
	if err != nil || c.index == 0 {
		c.write(writerFunc(func([]byte) error { return ErrStopped })) // as above
		return err
	}
	return stage(cfg.FS, path.Join(dir, stateDir), c.index, c.resultsFrom, c.write)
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
	options := recovery.Options{From: []string{c.Restore}, Voters: []node.Voter{{ID: cfg.ID, Addr: c.Addr}}}
	if index > 0 {
		if plan, err := recovery.NewPlan(cfg, options); err == nil {
			if err := (source{c.Restore, plan.Copies[1].End}).check(index); err != nil {
				return source{}, err
			}
		}
	}
	if err := copyStaged(cfg.FS, c.Restore, c.Dir); err != nil {
		return source{}, fmt.Errorf("restore %s: %w", c.Restore, err)
	}
	plan, err := recovery.Apply(cfg, options)
	switch {
	case err == nil:
		return source{c.Restore, plan.Copies[1].End}, nil
	case ctx.Err() != nil:
		err = ctx.Err()
	case errors.Is(err, recovery.ErrLoss):
		err = errors.New("it is damaged and lacks committed commands: use another backup, or another node's directory")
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
