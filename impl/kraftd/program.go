package kraftd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/controller"
	"github.com/quorate/quorate/impl/internal/supervisor"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/metrics"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/impl/sasl"
)

// program implements [supervisor.Program].
type program struct {
	*options
	log        *slog.Logger
	stdout     io.Writer
	supervisor *supervisor.Supervisor
	http       httpServer
	// configured is the configuration before any start has completed it.
	configured node.Config

	// These fields belong to one start.
	tracker   *metrics.Tracker
	roles     *roleLog
	record    *recorder
	discovery *discovery
	member    *membership
	tasks     sync.WaitGroup
	endTasks  context.CancelFunc
}

// reset discards what earlier starts have read from the directories, which may have been emptied or replaced since. The
// process still knows in which cluster it has run, and whether it has voted or was removed.
func (p *program) reset(previous *node.Node) {
	fresh := p.configured
	if previous != nil {
		fresh.ClusterID = previous.ClusterID()
	}
	fresh.SASL, fresh.Listeners = p.node.SASL, p.node.Listeners // the peers' SCRAM users must be able to log in during a repair
	fresh.Creation = p.node.Creation                            // of an attempt that has formatted the directory, and then met a shortage
	p.node, p.dirs, p.found, p.setup = fresh, nil, nil, nil
	if p.file != nil && previous != nil {
		p.useBootstrap(p.file)
	}
}

// Configure begins with a fresh configuration, and applies the access settings, which hold in every phase.
func (p *program) Configure(previous *node.Node) (cfg node.Config, heal recovery.HealOptions, err error) {
	if previous != nil {
		p.restoreBeforeRestart(previous)
	}
	p.reset(previous)
	if p.metrics != "" && p.http.listener == nil {
		if err := p.supervisor.CheckPort(p.metrics, p.node.ListenAddrs()); err != nil {
			return p.node, heal, fmt.Errorf("metrics: %w", err)
		}
	}
	if p.access != nil {
		if restores, err := p.access.load(p.log); err != nil {
			return cfg, heal, err
		} else if restores {
			p.supervisor.CountRepair()
		}
		p.node.Admit, p.node.MaxConnections = p.access.admit, max(1, p.access.maxConnections) // 0 would mean the default
	}
	if p.file != nil {
		p.node.Properties = filepath.Join(p.node.Dir, metaprops.FileName)
		heal.ClusterID = func() string {
			d, _ := p.decide(Directories(p.file)) // claim reports any error that outlasts the repair
			return d.ClusterID
		}
	}
	return p.node, heal, nil
}

// renewAutoJoin lets a former voter join with a new directory id, which no voter set has, unless it knew of its removal.
func (p *program) renewAutoJoin() {
	if p.hasVoted && p.node.Directory != p.member.cfg.Directory {
		p.hasVoted = p.wasRemoved
		p.useBootstrap(p.file)
	}
}

// Prepare formats and claims the directories, finds a missing cluster id, and creates the state machine.
func (p *program) Prepare(ctx context.Context) (cfg node.Config, err error) {
	p.record = &recorder{cfg: &p.node}
	if p.file != nil {
		p.record.dir = p.file.Quorate.TraceDir
		p.useBootstrap(p.file) // damage may have hidden that the quorum is dynamic
		if err := p.autoFormat(ctx); err != nil {
			return cfg, err
		}
	}
	if err := p.checkUnformattedVoter(); err != nil {
		return cfg, err
	}
	if err := p.node.CheckDisk(); err != nil {
		return cfg, err
	}
	if err := p.record.resume(); err != nil {
		return cfg, err
	}
	if p.file != nil {
		if err := p.openRecorder(); err != nil {
			return cfg, err
		}
		if err := p.claim(p.log); err != nil {
			return cfg, err
		}
		p.renewAutoJoin()
	}
	p.adoptFiles(p.log)
	if p.observes() && p.node.ClusterID == "" {
		if err := p.discover(ctx); err != nil {
			return cfg, err
		}
	}
	p.tracker = p.newTracker(core.ReplicaKey{ID: p.node.ID, Directory: p.node.Directory}, p.node.Voters)
	p.roles = &roleLog{log: p.log}
	p.node.Observer = &observer{tracker: p.tracker, roles: p.roles, zero: p.zeroDeleted(), voter: p.becomesVoter()}
	if p.metrics != "" {
		p.node.Answered = p.tracker.Answered
	}
	p.discovery = &discovery{log: p.log, o: p.options, begun: make(chan struct{})}
	// With the provisional client protocol, the node replicates plain values. Otherwise it runs a controller.
	if p.node.ClientListen == "" {
		legacy, err := p.legacy()
		if err != nil {
			return p.node, err
		}
		c := p.discovery.controller(legacy, p.tracker.Decided)
		p.discovery.controllers, p.node.Machine, p.node.Service = c, c, c
		p.node.Core.ReturnReads = true // the controller then confirms them itself
		p.node.SASL = withCredentials(p.node.SASL, c)
		for i := range p.node.Listeners {
			l := &p.node.Listeners[i]
			l.SASL = withCredentials(l.SASL, c)
		}
	}
	return p.node, p.showAbsence(supervisor.Status{Why: "starts"})
}

// withCredentials returns a copy of s, which may be nil, that finds SCRAM users in the controller's metadata.
func withCredentials(s *sasl.Server, c *controller.Controller) *sasl.Server {
	if s == nil {
		return nil
	}
	with := *s
	with.Credentials = c.Credential
	return &with
}

// Started connects the node to its state machine and its probes, and starts the tasks that end with it.
func (p *program) Started(n *node.Node) {
	d := p.discovery
	d.node, p.node.Creation = n, nil
	close(d.begun)
	if c := d.controllers; c != nil {
		c.Use(n)
		p.tracker.WatchController(c.Figures)
		if p.access != nil {
			p.tasks.Go(func() { p.access.follow(n, c, p.log, p.supervisor.CountRepair) })
		}
	}
	p.record.node.Store(n)
	p.tracker.Watch(n.Network)
	p.member = &membership{node: n, cfg: p.node, file: p.file, tracker: p.tracker, stuck: p.stuck()}
	p.showNode()
	p.announce(n)
	var ctx context.Context
	ctx, p.endTasks = context.WithCancel(context.Background())
	if p.file == nil {
		return
	}
	if p.file.Controller {
		go p.member.watch(p.log)
	}
	if len(p.directories()) > 1 && p.node.CheckEvery > 0 {
		p.tasks.Go(func() { p.keepDataDirs(ctx, n) })
	}
	p.tasks.Go(func() { d.join(ctx, time.Now().Add(p.file.Quorum.Registration)) })
}

// announce logs and prints that the node serves. The log names static voters, which no other line does. It comes first,
// so that a slow reader of the standard output does not delay the roles.
func (p *program) announce(n *node.Node) {
	s := n.State()
	serves := fmt.Sprintf("node %d incarnation %d serves %s", p.node.ID, s.Incarnation, n.Addr())
	if addr := n.ClientAddr(); addr != nil {
		serves += fmt.Sprintf(", clients %s", addr)
	}
	if p.http.listener != nil {
		serves += fmt.Sprintf(", metrics %s", p.http.listener.Addr())
	}
	fields := []any{"incarnation", s.Incarnation, "dir", p.node.Dir, "listen", n.Addr().String(), "logEnd", s.LogEnd}
	if _, dynamic := n.Voters(); !dynamic && len(p.node.Voters) > 0 {
		var voters []string
		for _, v := range p.node.Voters {
			voters = append(voters, fmt.Sprintf("%d@%s", v.ID, v.Addr))
		}
		fields = append(fields, "voters", strings.Join(voters, ","))
	}
	p.log.Info("started", fields...)
	p.roles.release()
	fmt.Fprintln(p.stdout, serves)
}

// Ended ends the tasks and the recording, and logs why the node has stopped.
func (p *program) Ended(n *node.Node, err error) error {
	if recorder := p.node.Recorder; recorder != nil {
		defer recorder.Stop()
		p.node.Recorder = nil
	}
	defer p.recordExit(err)
	if n == nil {
		return err
	}
	p.endTasks()
	p.tasks.Wait()
	p.discovery.noteRejection()
	if p.member.hasVoted() {
		p.hasVoted, p.wasRemoved = true, n.Removed()
	}
	switch {
	case err == nil:
		p.log.Info("stopped", "logEnd", n.State().LogEnd)
	case errors.Is(err, node.ErrDamaged):
		p.log.Warn("restarting for a repair", "error", err)
	default:
		p.log.Error("stopped", "error", err)
		return fmt.Errorf("stopped: %w", err)
	}
	return err
}

// Report shows in the probes why no replica runs.
func (p *program) Report(s supervisor.Status) {
	if s.Why == "" {
		return
	}
	if err := p.showAbsence(s); err != nil && p.http.failures == 1 {
		p.log.Warn("cannot serve metrics and probes yet", "error", err)
	}
}
