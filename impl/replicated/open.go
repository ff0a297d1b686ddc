package replicated

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/metrics"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated/internal/flow"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

const (
	// machineTimeout is how long Close waits for a call of the machine.
	machineTimeout = 2 * time.Second
	// abortTimeout is how long a failed Open waits for the node to close. It is shorter, since the caller's
	// context may have ended.
	abortTimeout = 1500 * time.Millisecond
)

// Open starts a node, and restores its machine from the latest snapshot. If the node joins a cluster, Open returns
// when it has caught up and become a voter. A restart does not wait for other nodes, unless it needs them to repair
// a damaged file. ctx limits only the call.
func Open(ctx context.Context, cfg Config) (*Node, error) {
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
	n := &Node{cfg: cfg.node(), observer: cfg.Observer, machine: session.New(cfg.Machine), started: make(chan struct{}), done: make(chan struct{})}
	n.session.opening, n.window = make(chan struct{}, 1), flow.NewWindow()
	n.reads.call, n.writes.call = n.callWithCost, n.callWithCost
	n.leadership, n.endLeadership = context.WithCancel(context.Background())
	n.cfg.Machine, n.cfg.OnCall, n.cfg.PrepareSnapshot = machine{n}, n.onCall, n.prepareSnapshot
	if err := n.cfg.Core.CheckTimes(); err != nil {
		return nil, err
	}
	if err := n.useMachine(cfg.Machine); err != nil {
		return nil, err
	}
	repaired := false
	if n.cfg.Repair && cfg.Restore == "" {
		var err error
		if repaired, err = n.heal(ctx, n.cfg, nil); err != nil {
			return nil, err
		}
	}
	d, unlock, err := cfg.lockDir(&n.cfg)
	if err != nil {
		return nil, err
	}
	n.cleanups = append(n.cleanups, unlock)
	if err := n.start(ctx, &cfg, &d); err != nil {
		n.cleanUp()
		return nil, err
	}
	if repaired {
		n.tracker.Repaired()
	}
	go func() {
		n.supervise()
		n.mu.Lock()
		n.endLeadership()
		n.mu.Unlock()
		n.cleanUp()
		close(n.done)
	}()
	go n.watch()
	if trouble := n.observerTrouble(); trouble != "" {
		n.log().Warn(trouble)
	}
	if err := n.awaitReady(ctx, &cfg, d); err != nil {
		closing, cancel := context.WithTimeout(context.Background(), abortTimeout)
		defer cancel()
		return nil, errors.Join(err, n.closeWithin(closing))
	}
	return n, nil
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
	case d.joining && d.isNew:
		return n.barrier(ctx)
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
	}
	return nil
}

// start starts the underlying node. It writes to a new directory only after every other step that may fail.
func (n *Node) start(ctx context.Context, cfg *Config, d *directory) error {
	if d.isNew {
		if err := cfg.checkMachine(&n.cfg, n.machine.Index()); err != nil {
			return err
		}
		if err := n.identify(ctx, cfg, d); err != nil {
			return err
		}
	}
	n.cfg.ClusterID, n.cfg.Directory, n.cfg.Properties = d.meta.ClusterID, core.DirectoryID(d.meta.Directory), path.Join(cfg.Dir, metaprops.FileName)
	if err := n.listen(); err != nil {
		return err
	}
	tracker := metrics.NewTracker(n.key(), nil)
	n.tracker = tracker
	if cfg.Metrics != nil {
		if err := cfg.Metrics.Register(tracker); err != nil {
			return err
		}
		n.cfg.Observer, n.cleanups = tracker, append(n.cleanups, func() { cfg.Metrics.Unregister(tracker) })
	}
	if d.isNew {
		var err error
		if n.source, err = cfg.create(ctx, n.cfg, *d, n.machine.Index()); err != nil {
			return err
		}
	}
	if err := dropPartialStates(&n.cfg); err != nil {
		return err
	}
	committed, err := driver.ReadCommitted(fileSystem(&n.cfg), path.Join(cfg.Dir, metadata.LogDir))
	if err != nil {
		return err
	}
	first, err := node.Start(n.cfg)
	if err != nil {
		return err
	}
	n.node = newReplica(first)
	n.replayTo = max(int64(committed), 1)
	if s := n.node.State(); n.isOnlyVoter(s) {
		n.replayTo = max(n.replayTo, int64(s.LogEnd)) // the only voter commits its whole log at once
	}
	tracker.Watch(n.node.Network)
	close(n.started)
	return nil
}

// identify chooses the ids of a new directory. A bootstrapped or restored cluster has a new id, so that it never
// mixes with an earlier one.
func (n *Node) identify(ctx context.Context, cfg *Config, d *directory) (err error) {
	cluster := ""
	if cfg.Bootstrap && len(cfg.Join) > 0 {
		if err := n.listen(); err != nil {
			return err
		}
		stop, err := cfg.answerEmpty(&n.cfg)
		if err != nil {
			return err
		}
		defer stop()
	}
	if len(cfg.Join) > 0 {
		cluster, err = cfg.findCluster(ctx, &n.cfg)
	}
	d.joining = cluster != ""
	d.meta = metaprops.Properties{
		Version: 1, NodeID: int32(cfg.ID), Directory: metaprops.NewDirectoryID(), ClusterID: cmp.Or(cluster, metaprops.NewDirectoryID().String()),
	}
	return err
}

// listen opens the listener, unless there is one.
func (n *Node) listen() error {
	if n.cfg.Listener != nil {
		return nil
	}
	listener, err := n.cfg.System().Listen(n.cfg.Listen)
	if err == nil {
		n.cfg.Listener, n.cleanups = listener, append(n.cleanups, func() { listener.Close() })
	}
	return err
}

func (n *Node) cleanUp() {
	for _, f := range n.cleanups {
		f()
	}
}
