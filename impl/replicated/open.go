package replicated

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"time"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/supervisor"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated/internal/flow"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// machineTimeout is how long Close waits for a call of the machine.
const machineTimeout = 2 * time.Second

// Open starts a node, and restores its machine from the latest snapshot. If the node joins a cluster, Open returns
// when it has caught up and become a voter. A restart does not wait for other nodes, unless it needs them to repair
// a damaged file. ctx limits only the call.
//
// After an error, Open may be repeated with the same Config. A machine in memory is restored to its first state for that,
// if it has executed commands, and ctx does not limit that Restore. If the error says that the node is still closing, another
// method may still run. The next Open with that machine waits for it, but do not give its storage to a new machine.
func Open(ctx context.Context, cfg Config) (*Node, error) {
	ctx, giveBack := borrow(ctx)
	defer giveBack()
	n, err := open(ctx, cfg)
	if err != nil {
		return nil, fmt.Errorf("open node %d: %w", cfg.ID, err)
	}
	return n, nil
}

func open(ctx context.Context, cfg Config) (*Node, error) {
	if err := cmp.Or(cfg.check(), ctx.Err()); err != nil {
		return nil, err
	}
	if err := awaitFailedOpen(ctx, &cfg); err != nil {
		return nil, err
	}
	n := &Node{cfg: cfg.node(), observer: cfg.Observer, machine: session.New(cfg.Machine), started: make(chan struct{}), done: make(chan struct{})}
	n.window, n.rollback = flow.NewWindow(), newRollback(cfg.Machine)
	n.stream.n, n.groups.n = n, n
	n.reads.call, n.writes.call = n.callInLeadership, n.callInLeadership
	n.leadership, n.endLeadership = context.WithCancel(context.Background())
	n.cfg.Machine, n.cfg.OnCall, n.cfg.PrepareSnapshot = machine{n}, n.onCall, n.prepareSnapshot
	// Every version skips a command of an unknown session, and no session is opened at offset 0.
	n.cfg.NoOp = session.AppendCommandRecord(nil, session.Header{}, nil)
	if err := n.cfg.Core.CheckTimes(); err != nil {
		return nil, err
	}
	if err := n.useMachine(cfg.Machine); err != nil {
		return nil, err
	}
	n.cfg.Properties = path.Join(cfg.Dir, metaprops.FileName)
	if cfg.OpenListener != nil && n.cfg.Listener == nil {
		listener, err := cfg.OpenListener(ctx, "tcp", n.cfg.Listen)
		if err != nil {
			return nil, fmt.Errorf("Config.OpenListener: %w", err)
		}
		n.cfg.Listener = listener // the supervisor closes it, also if its start fails
	}
	p := &program{n: n, cfg: cfg}
	n.node = replica{supervisor.New(&n.cfg, p)}
	if err := n.node.Start(ctx); err != nil {
		return nil, err
	}
	d := *p.found
	go func() {
		<-n.node.Done()
		if err := n.node.Err(); err != nil && p.previous == n.node.Node() { // the restart has failed
			n.log().Error("stopped", "error", err)
		}
		n.mu.Lock()
		n.endLeadership()
		n.mu.Unlock()
		p.unregister()
		close(n.done)
		n.node.Node().WaitForMachine()
		n.machineHasReturned.Store(true)
	}()
	go n.watch()
	if trouble := n.observerTrouble(); trouble != "" {
		n.log().Warn(trouble)
	}
	err := n.awaitReady(ctx, &cfg, d)
	if err == nil && n.source.dir != "" {
		err = endRestore(fileSystem(&n.cfg), cfg.Dir)
	}
	if err != nil {
		return nil, errors.Join(err, n.abortOpen())
	}
	n.rollback.forget()
	return n, nil
}

// catchUp waits until the machine has executed the cluster's commands, for Open.
func (n *Node) catchUp(ctx context.Context) error {
	n.rollback.admitCommands()
	return n.barrier(ctx)
}

// catchUpOnce is catchUp for an observer, until that has succeeded once in its directory. Later starts need no leader.
func (n *Node) catchUpOnce(ctx context.Context) error {
	fsys, name := fileSystem(&n.cfg), path.Join(n.cfg.Dir, joiningFile)
	if text, err := fs.ReadFile(fsys, name); err == nil && string(text) != neverCaughtUp {
		return nil
	}
	if err := n.catchUp(ctx); err != nil {
		return err
	}
	return fs.WriteFile(fsys, name, nil)
}

// awaitReady waits until the machine is restored, and a new node has joined its cluster.
func (n *Node) awaitReady(ctx context.Context, cfg *Config, d directory) error {
	if err := n.node.WaitApplied(ctx, 0); err != nil {
		return fmt.Errorf("restore the state machine: %w", err)
	}
	if err := n.checkIndex(); err != nil {
		return err
	}
	rejoins, err := n.removeFormerSelf(ctx)
	switch {
	case err != nil:
		return err
	case (d.joining || rejoins) && !cfg.Observer:
		return n.join(ctx)
	case d.joining:
		return n.catchUpOnce(ctx)
	case d.isNew && cfg.Bootstrap && len(cfg.sortedJoin()) > 1:
		// If the only voter acknowledged a command and lost its disk, all nodes would be empty again.
		return n.await(ctx, "another node to join", func(s node.State) bool { return len(s.VoterSet.Voters) > 1 })
	}
	return nil
}

// useMachine adapts the node to the kind of the user's machine.
func (n *Node) useMachine(m StateMachine) (err error) {
	if disk, ok := m.(DiskMachine); ok {
		if n.machine, err = session.NewOnDisk(disk); err != nil {
			return err
		}
		n.cfg.CompleteSnapshot = n.completeCheckpoint
		if err := n.readResultsFrom(); err != nil {
			return err
		}
	}
	if user, ok := m.(BatchMachine); ok {
		n.cfg.Machine = groupMachine{machine{n}, user}
		n.meter.HasFixedTime = true
	}
	return nil
}
