// Package supervisor runs the node of kraftd and of package replicated, from the first look at its directory until it stops
// for good:
//
//	   ┌──────────────────────────── damage ────────────────────────────────────┐
//	   ▼                                                                        │
//	repairing ──► empty ──► discovering ──► starting ──► running ──► stopping ──┴──► stopped
//
// Each start takes the same steps, and skips the phases that it does not need. A start that meets a shortage of space or
// descriptors is repeated.
//
// Invariants:
//
//   - At most one node runs, and its successor starts only once it is done. So no repair changes the files of a running node.
//   - The sockets and the locks stay open from the phase that first opens them until finish (holdings.go). So no other process
//     takes the port or the directory between two nodes, unless the lock file is lost.
//   - The sockets are lent to one user at a time: the node, a repair that serves its intact data, or else a [node.Standby],
//     which has the same access rules.
//
// creation.go has the phase empty, and discovery.go the next.
// founder.go refuses to start a second first voter, and files.go lists the files that decide a start.
// In every phase, guard.go stops a node whose path has come to lead to another formatted directory. If that is an old copy,
// oldcopy.go keeps the process from exiting.
package supervisor

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
)

// Program is the part of a start that differs between the programs. One goroutine calls its methods, in this order, for
// each start. Report may come in between.
type Program interface {
	// Configure returns the configuration as far as it is known before a repair. previous is the node that has stopped, or
	// nil at the first start.
	Configure(previous *node.Node) (node.Config, recovery.HealOptions, error)
	// Prepare checks and locks the directory, fills it if it is empty, and returns the complete configuration.
	Prepare(ctx context.Context) (node.Config, error)
	// Started is called with each node, which is then [Supervisor.Node].
	Started(*node.Node)
	// Ended undoes Prepare and Started. n is nil if the start has failed, and otherwise done. It returns the error with
	// which the start or the node has ended.
	Ended(n *node.Node, err error) error
	// Report is called whenever the status changes.
	Report(Status)
}

// Status is the state of a supervisor.
type Status struct {
	// Why says why no replica runs, after "node 1". It is empty while one runs.
	Why string
	// Impairment is set during a repair or a shortage, and Empty while the directory is empty.
	Impairment node.Impairment
	Empty      bool
}

// shortageRetry is the delay before a start is repeated after a shortage.
const shortageRetry = time.Second

// Supervisor runs one node after the other. Its exported methods are safe for concurrent use.
type Supervisor struct {
	program  Program
	log      *slog.Logger
	held     *holdings
	guards   guards
	watchers []*watcher

	// abandoned ends when the user stops the node, closing also when a guard does, and done when no further node will start.
	abandoned context.Context
	abandon   context.CancelCauseFunc
	closing   context.Context
	close     context.CancelCauseFunc
	done      chan struct{}
	err       error // set before done is closed
	current   atomic.Pointer[incarnation]
	status    atomic.Pointer[Status]
	repairs   atomic.Uint64

	// These fields belong to the goroutine that starts the nodes.
	cfg     node.Config // of the current start
	standby *node.Standby
	// lastDirectory is the directory id of the latest node.
	lastDirectory metaprops.DirectoryID
	// wasRefused keeps a founder's refusal through a shortage, which may prevent its [RefusedFile].
	wasRefused bool
}

// incarnation is one node.
type incarnation struct {
	*node.Node
	replaced chan struct{}
}

// New returns a supervisor that has opened nothing yet. It replaces the host and the listener in cfg by a host through
// which the program must open the node's files, sockets and locks. dirs are its directories besides cfg.Dir.
func New(cfg *node.Config, p Program, dirs ...string) *Supervisor {
	s := &Supervisor{program: p, log: cmp.Or(cfg.Logger, slog.Default()).With("node", int(cfg.ID)), done: make(chan struct{})}
	s.abandoned, s.abandon = context.WithCancelCause(context.Background())
	s.closing, s.close = context.WithCancelCause(s.abandoned)
	s.status.Store(&Status{Why: "starts"})
	s.held = hold(cfg, append(dirs, cfg.Dir), s.closeStandby)
	s.guards = guardDirs(cfg, s.held.dirs, s.close)
	return s
}

// Start starts the first node, and then supervises it. ctx limits only the call. After an error, the supervisor is done.
func (s *Supervisor) Start(ctx context.Context) error {
	if err := s.cfg.CheckAccess(); err != nil { // the listeners also serve while no replica runs
		s.finish(err)
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.closing, cancel)()
	for _, g := range s.guards {
		s.watchers = append(s.watchers, watch(g)) // one each, since a disk may hang
	}
	n, err := s.start(ctx, nil)
	if err != nil {
		s.finish(err)
		return cmp.Or(s.guards.failure(), err)
	}
	go func() {
		err := s.supervise(n)
		s.outlastOldCopy()
		s.finish(err)
	}()
	return nil
}

// supervise starts a successor for each node that needs one, and returns the error of the last.
func (s *Supervisor) supervise(n *node.Node) error {
	var restarts recovery.Restarts
	for {
		err := s.run(n)
		if !needsRestart(err) {
			return err
		}
		s.impair(node.CauseDamage, err.Error())
		restarts.Wait(s.closing) // fails only if that has ended
		if s.closing.Err() != nil {
			return err
		}
		if n, err = s.start(s.closing, n); err != nil {
			return err
		}
	}
}

func needsRestart(err error) bool {
	return errors.Is(err, node.ErrDamaged)
}

// run waits until a node is done, and returns its error.
func (s *Supervisor) run(n *node.Node) error {
	defer context.AfterFunc(s.closing, func() {
		if cause := context.Cause(s.closing); cause != node.ErrStopped {
			n.Fail(cause)
		} else {
			n.Close()
		}
	})()
	s.held.awaitSockets()                // a node closes its sockets when it begins to stop
	s.report(Status{Why: "is stopping"}) // that may take long, as for a last snapshot before a repair
	<-n.Done()
	return s.program.Ended(n, n.Err())
}

// start starts a node. It waits out a shortage, as a running node does for each operation.
func (s *Supervisor) start(ctx context.Context, previous *node.Node) (*node.Node, error) {
	repaired := previous != nil && errors.Is(previous.Err(), node.ErrDamaged)
	var shortage string
	for waited := time.Duration(0); ; waited += shortageRetry {
		n, err := s.attempt(ctx, previous, &repaired)
		if err == nil {
			if shortage != "" {
				s.log.Info("the node has recovered", "cause", shortage)
			}
			s.use(n, repaired)
			return n, nil
		}
		err = s.program.Ended(nil, err)
		cause := node.ShortageCause(err)
		if cause == "" || waited >= s.cfg.ShortageTimeout {
			return nil, err
		}
		if shortage == "" {
			shortage = cause
			s.log.Warn("the node is impaired", "cause", cause, "why", err)
		}
		s.impair(cause, err.Error())
		select {
		case <-time.After(shortageRetry):
		case <-ctx.Done():
			return nil, errors.Join(err, ctx.Err())
		}
	}
}

// attempt takes the steps of a start once. It sets repaired if it has repaired a file.
func (s *Supervisor) attempt(ctx context.Context, previous *node.Node, repaired *bool) (*node.Node, error) {
	cfg, options, err := s.program.Configure(previous)
	if err != nil {
		return nil, err
	}
	s.cfg = cfg
	for _, g := range s.guards {
		if err := g.beginStart(); err != nil {
			return nil, err
		}
	}
	addrs := cfg.ListenAddrs()
	for i, addr := range addrs {
		if err := s.CheckPort(addr, addrs[:i]); err != nil {
			return nil, err
		}
	}
	if cfg.Repair {
		options.Trouble = func(text string) { s.impair(node.CauseDamage, text) }
		options.Restored = func(string) { *repaired = true }
		if previous != nil {
			options.KnownVoters, _ = previous.Voters()
		}
		cfg.ShortageTimeout = 0 // the supervisor waits for every step of a start alike
		healed, err := recovery.Heal(ctx, cfg, options)
		*repaired = *repaired || healed
		if err != nil {
			return nil, err
		}
	}
	if s.held.listens() {
		s.closeStandby() // its limits may have changed
		s.report(Status{Why: "starts"})
	}
	if cfg, err = s.program.Prepare(ctx); err != nil {
		return nil, err
	}
	s.cfg = cfg
	if err := s.checkFounder(ctx, &cfg); err != nil {
		return nil, err
	}
	return node.Start(cfg)
}

// use makes a node the current one.
func (s *Supervisor) use(n *node.Node, repaired bool) {
	if repaired {
		s.CountRepair()
	}
	for _, g := range s.guards {
		g.started()
	}
	s.lastDirectory = metaprops.DirectoryID(s.cfg.Directory)
	before := s.current.Swap(&incarnation{n, make(chan struct{})})
	s.report(Status{})
	s.program.Started(n)
	if before != nil {
		close(before.replaced)
	}
}

// unlessClosed returns the reason for closing in place of an error that merely shows that closing has interrupted a start or a
// repair. The next process repairs the directory. That reason is nil after an orderly stop.
func (s *Supervisor) unlessClosed(err error) error {
	cause := context.Cause(s.closing)
	wasInterrupted := errors.Is(err, context.Canceled) || needsRestart(err)
	switch {
	case cause == nil || !wasInterrupted:
		return err
	case cause == node.ErrStopped:
		return nil
	}
	return cause
}

// finish frees the sockets and the locks, and publishes the final error.
func (s *Supervisor) finish(err error) {
	err = s.unlessClosed(err)
	s.closeStandby()
	s.held.release()
	for _, w := range s.watchers {
		w.stop()
	}
	s.err = cmp.Or(s.guards.failure(), err) // any other error is then a consequence
	close(s.done)
}

func (s *Supervisor) impair(cause, text string) {
	why := "is damaged: "
	if cause != node.CauseDamage {
		why = "cannot start yet: "
	}
	s.report(Status{Why: why + text, Impairment: node.Impairment{Cause: cause, Text: text}})
}

// report publishes a status. If no replica runs, a standby answers for it, unless a repair serves its intact data.
func (s *Supervisor) report(status Status) {
	s.status.Store(&status)
	s.program.Report(status)
	if status.Why != "" && !s.held.lent() {
		s.Listen() // if a port is in use, the start will say so
	}
}

// standBy replaces the standby.
func (s *Supervisor) standBy(a node.Absence) (err error) {
	s.closeStandby()
	a.Trouble = func() node.Impairment {
		status := s.status.Load()
		return node.Impairment{Cause: status.Impairment.Cause, Text: cmp.Or(status.Impairment.Text, "it "+status.Why)}
	}
	cfg := s.cfg
	if a.OnCall != nil {
		cfg.ClusterID = "" // an empty node has none, and must hear the replicas of any cluster
	}
	s.standby, err = node.StandByFor(cfg, a)
	return err
}

func (s *Supervisor) closeStandby() {
	if s.standby != nil {
		s.standby.Close()
		s.standby = nil
	}
}

// Listen opens the node's sockets now, so that Prepare can fail for a port in use before it writes anything.
func (s *Supervisor) Listen() error {
	if s.standby != nil {
		return nil
	}
	// The directory may be empty, so other empty nodes must not take this one for a member of a cluster.
	return s.standBy(node.Absence{Features: stage(stageUnknown)})
}
