package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/leaderless"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/node/internal/pending"
	"github.com/quorate/quorate/traces/event"
)

// Start starts a replica. It returns when the replica serves, which does not mean
// that there is a leader.
func Start(cfg Config) (*Node, error) {
	if err := cfg.check(); err != nil {
		return nil, err
	}
	cfg.defaults()
	n := &Node{
		cfg: cfg, codec: cfg.codec(), start: time.Now(), listener: cfg.Listener,
		loop: make(chan *loop, 1), wake: make(chan struct{}, 1), timer: time.NewTimer(time.Hour),
		inputs: make(chan input, queued), ops: make(chan *clientOp, queued), appends: make(chan *clientOp, min(max(1, cmp.Or(cfg.Core.MaxPendingAppends, core.PendingAppends)), 1<<16)), asks: make(chan func(*loop)), resign: make(chan struct{}, 1),
		ended: make(chan struct{}), done: make(chan struct{}), clean: make(chan struct{}, 1),
	}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.dialer = dial.Dialer{TLS: cfg.TLS, Codec: n.codec}
	n.server.init(n)
	n.minBackoff, n.maxBackoff = n.cfg.reconnectBackoff()
	n.codec.Told = n.addresses.answered
	n.codec.Known = n.whereIs
	if cfg.Machine == nil {
		n.values = new(Values)
		n.cfg.Machine = n.values
	}
	n.applier = newApplier(n, n.cfg.Machine)
	l := newLoop(n)
	if err := l.open(); err != nil {
		l.release()
		return nil, withRemedy(err)
	}
	l.warnAboutLog()
	l.useVoters()
	if _, votes := l.voterSet.Find(cfg.ID); votes {
		if even := leaderless.Even(len(l.voterSet.Voters)); even != "" {
			slog.Warn(even, "node", int(cfg.ID))
		}
	}
	l.publish()
	n.wg.Go(n.worker)
	n.wg.Go(n.applier.run)
	n.wg.Go(n.cleaner)
	n.wg.Go(func() { n.checkpointer.run(n) })
	n.wg.Go(n.joiner)
	n.wg.Go(n.announce)
	n.wg.Go(n.probeLoop)
	for i, addr := range n.cfg.Bootstrap {
		n.wg.Go(func() { n.bootstrap(addr, i) })
	}
	n.wg.Go(func() { n.server.accept(n.listener, 0, n.server.serveReplica) })
	if n.clients != nil {
		n.wg.Go(func() { n.server.accept(n.clients, 1024, n.serveClient) })
	}
	go l.run()
	return n, nil
}

// open opens files and listeners and makes the core, with the effects of its start.
func (l *loop) open() (err error) {
	n := l.n
	if err := n.validateDisk(); err != nil {
		return err
	}
	fsys, unlock, err := openDir(n.cfg.FS, n.cfg.Dir)
	if err != nil {
		return err
	}
	l.unlock, n.fsys = unlock, fsys
	var last event.Event
	var found bool
	if n.cfg.Trace != "" {
		last, found, err = event.Last(n.cfg.Trace)
		if err = l.without(err); err != nil {
			return err
		}
	}
	if n.incarnation, err = nextIncarnation(fsys, n.cfg.Dir, last.Inc); err != nil {
		return err
	}
	n.coreCfg = n.cfg.core(n.incarnation)
	l.driver, err = driver.Open(fsys, n.logDir(), driver.Config{
		Core: n.coreCfg, Log: n.cfg.Log, QuorumState: n.cfg.quorumState(), Incarnation: n.incarnation,
		Unwanted: func(id core.SnapshotID) bool {
			return found && last.Inc == n.incarnation-1 && pending.Unrecorded(id, &last)
		},
	})
	if err != nil {
		return err
	}
	n.storage, n.checkpointer.committed = l.driver, l.driver.Disk().Committed
	if cut := l.driver.Recovered(); cut.CutBytes > 0 {
		slog.Warn("cut a torn tail off the log", "node", n.cfg.ID, "file", cut.File, "byte", cut.Pos, "bytes", cut.CutBytes, "end", cut.End, "reason", cut.Reason)
	}
	if n.cfg.Trace != "" {
		if found {
			err = pending.Complete(n.cfg.Trace, n.cfg.Dir, &last, l.driver)
		}
		if err == nil {
			err = l.openTrace()
		}
		if err = l.without(err); err != nil {
			return err
		}
	}
	if n.listener == nil {
		if n.listener, err = net.Listen("tcp", cmp.Or(n.cfg.Listen, "127.0.0.1:0")); err != nil {
			return err
		}
	}
	if n.cfg.ClientListen != "" {
		if n.clients, err = net.Listen("tcp", n.cfg.ClientListen); err != nil {
			return err
		}
	}
	if n.coreCfg.Directory != (core.DirectoryID{}) {
		own, err := n.ownVoter()
		var unreachable *config.AddressError
		switch {
		case err == nil:
			n.coreCfg.Info = driver.Info(own)
		case !errors.As(err, &unreachable):
			return err
		case len(n.cfg.Voters) == 0: // the set keeps the address that it has
			slog.Warn("this node cannot announce its address: set advertised.listeners", "node", int(n.cfg.ID), "error", err)
		}
	}
	return l.guarded(func() error {
		if l.replica, err = core.New(n.coreCfg, l.driver.Disk(), n.now(), &l.effects); err != nil {
			return fmt.Errorf("%s: %w", n.cfg.Dir, err)
		}
		return nil
	})
}

func (l *loop) openTrace() (err error) {
	n := l.n
	if l.trace, err = event.OpenAppend(n.cfg.Trace, n.self()); err != nil {
		return err
	}
	n.tracing.begin(n.cfg.Trace)
	if have := l.trace.LastIncarnation(); have >= n.incarnation {
		return fmt.Errorf("%s: the trace is at incarnation %d, but this process is incarnation %d: move the trace away", n.cfg.Trace, have, n.incarnation)
	}
	if n.cfg.FS == nil { // else a crash is not of this process
		if l.pending, err = pending.Open(n.cfg.Dir, n.self(), n.incarnation); err != nil {
			return err
		}
	}
	disk := l.driver.Disk()
	n.coreCfg.Attach = !l.trace.Begun() && (n.incarnation > 1 || disk.HasElection || disk.LogEnd > 0)
	l.optional = n.cfg.TraceOptional
	return nil
}

// without goes on without a trace that cannot be written, if the node may.
func (l *loop) without(err error) error {
	n := l.n
	if err == nil || !n.cfg.TraceOptional {
		return err
	}
	slog.Error("running without a trace: the file cannot be continued", "node", n.cfg.ID, "file", n.cfg.Trace, "error", err)
	if l.trace != nil {
		l.endTrace()
	}
	n.cfg.Trace, n.coreCfg.Trace = "", false
	return nil
}

// release frees the resources that open acquired. The loop and all other goroutines have ended.
func (l *loop) release() {
	n := l.n
	n.cancel()
	if l.driver != nil {
		if !l.resigned || n.Err() != nil {
			l.driver.Abandon()
		} else {
			if err := errors.Join(n.checkpointer.saveCommitted(n), l.driver.Close()); err != nil {
				n.mu.Lock()
				n.err = fmt.Errorf("close the log: %w", err)
				n.mu.Unlock()
			}
		}
	}
	if l.trace != nil {
		l.trace.Close()
	}
	if l.pending != nil {
		l.pending.Close(n.Err() == nil)
	}
	for _, listener := range []net.Listener{n.listener, n.clients} {
		if listener != nil {
			listener.Close()
		}
	}
	l.unlock()
}
