// Package kraftd implements kraftd start: the process around a node.
//
// Begin with [Start]. flags.go parses the command line, and config.go maps a configuration onto a node.
// autoformat.go and directories.go prepare the log directories. clusterid.go and register.go join the
// cluster. voting.go reports whether the node votes, and access.go applies dynamic stores and limits.
// certificates.go warns of certificates that expire.
// repair.go repairs a damaged directory, before the node starts and whenever it stops for that.
package kraftd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/impl/controller"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/metrics"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/internal/shared/cmdline"
)

// stopTimeout bounds a clean stop. A leader waits one second for the other voters to notice its resignation. The
// remaining time is for disk I/O.
const stopTimeout = 10 * time.Second

// ErrStopTimeout is wrapped by the error of a node that has not finished a clean stop.
var ErrStopTimeout = fmt.Errorf("timed out %v after the signal", stopTimeout)

// Start runs a node from the flags of kraftd start, until it fails or the process receives SIGINT or SIGTERM. A
// leader resigns first, unless another SIGINT follows. Messages use name as the program's name. Start returns an
// exit code.
func Start(name string, args []string, stdout, stderr io.Writer) int {
	cmd := StartCommand()
	cmd.Annotations = map[string]string{cobra.CommandDisplayNameAnnotation: name}
	cmd.CompletionOptions.DisableDefaultCmd = true
	return cmdline.Run(cmd, args, stdout, stderr)
}

// start sets up logging and signals, and runs the node.
func (o *options) start(stdout, stderr io.Writer) error {
	all := slog.New(o.logs(stderr))
	o.node.Logger = all
	if o.node.Host == nil { // simulated nodes share their process
		slog.SetDefault(all)
		fs.InheritOwners()
		stopped := make(chan struct{})
		defer close(stopped)
		go limitGarbage(largeHeap, time.Second, stopped)
	}
	log := all.With("node", int(o.node.ID))
	for _, w := range o.warnings {
		log.Warn(w)
	}
	signals := make(chan os.Signal, 2)
	defer o.host().Notify(signals, os.Interrupt, syscall.SIGTERM)()
	hangups := make(chan os.Signal, 1)
	defer close(hangups)
	defer o.host().Notify(hangups, syscall.SIGHUP)()
	go reload(o.keys(), hangups, log)
	if watch := (&certificateWatch{keys: o.keys(), log: log}); len(watch.keys) > 0 {
		ended := make(chan struct{})
		defer close(ended)
		go watch.run(ended)
	}
	err := o.run(log, signals, stdout, nil)
	for errors.Is(err, node.ErrDamaged) || errors.Is(err, errAdopting) {
		damage := err
		if errors.Is(err, errAdopting) {
			damage = nil
		}
		err = o.run(log, signals, stdout, damage)
	}
	if err == nil || errors.Is(err, errInterrupted) {
		return nil
	}
	described := fmt.Errorf("node %d: %w", o.node.ID, o.advise(err))
	if refused(err) {
		return cmdline.Exit{Code: cmdline.Usage, Err: described}
	}
	return described
}

// run runs the node. It returns nil after a clean stop by a signal. stopped is the damage that ended the previous call, or
// nil.
func (o *options) run(log *slog.Logger, signals <-chan os.Signal, stdout io.Writer, stopped error) error {
	if o.access != nil {
		if restored, err := o.access.load(log); err != nil {
			return err
		} else if restored {
			o.repairs++
		}
		o.node.Admit, o.node.MaxConnections = o.access.admit, o.access.maxConnections
	}
	if err := o.heal(log, signals, stopped); err != nil {
		return err
	}
	if o.file != nil {
		if err := o.autoFormat(log, signals, stdout); err != nil {
			return err
		}
	}
	if err := o.node.CheckDisk(); err != nil {
		return err
	}
	record := &recorder{cfg: &o.node}
	if o.file != nil {
		record.dir = o.file.Quorate.TraceDir
	}
	if err := record.resume(); err != nil {
		return err
	}
	if o.file != nil {
		if err := o.openRecorder(); err != nil {
			return err
		}
		defer o.node.Recorder.Stop()
		release, err := o.claim(log)
		if err != nil {
			return err
		}
		defer release()
	}
	o.adoptFiles(log)
	tracker := o.newTracker(core.ReplicaKey{ID: o.node.ID, Directory: o.node.Directory}, o.node.Voters)
	o.node.Observer = &observer{tracker: tracker, log: log, zero: o.zeroDeleted(), voter: o.becomesVoter()}
	var endpoint net.Addr
	if o.metrics != "" {
		addr, stop, err := o.serveHTTP(record.handler(o.runningHandler(tracker, &o.membership)))
		if err != nil {
			return err
		}
		defer stop()
		endpoint, o.node.Answered = addr, tracker.Answered
	}
	deadline := time.Now().Add(time.Hour)
	if o.observes() {
		deadline = time.Now().Add(o.file.Quorum.Registration)
	}
	for {
		err := o.serve(log, tracker, record, endpoint, signals, stdout, deadline)
		if !errors.Is(err, node.ErrOtherLeader) {
			return err
		}
		log.Warn("restarting with an empty log", "why", err)
		if err := dropLog(o.host().FS, o.node.Dir); err != nil {
			return err
		}
		o.recordNewLeader()
	}
}

// observes reports whether the node is not a static voter. It may still be a voter of a dynamic quorum.
func (o *options) observes() bool { return o.file != nil && !o.file.IsVoter() }

// serve runs the node once.
func (o *options) serve(log *slog.Logger, tracker *metrics.Tracker, record *recorder, endpoint net.Addr, signals <-chan os.Signal, stdout io.Writer, deadline time.Time) error {
	d := &discovery{log: log, o: o, begun: make(chan struct{})}
	// With the provisional client protocol, the node replicates plain values. Otherwise it runs a controller.
	var configs *controller.Controller
	if o.node.ClientListen == "" {
		configs = d.controller(tracker.Decided)
		d.controllers = configs
		o.node.Machine, o.node.Service = configs, configs
		o.node.SASL = withCredentials(o.node.SASL, configs)
		for i := range o.node.Listeners {
			l := &o.node.Listeners[i]
			l.SASL = withCredentials(l.SASL, configs)
		}
	}
	if o.file != nil {
		o.node.Properties = filepath.Join(o.node.Dir, metaprops.FileName)
	}
	o.node.Discover = o.observes() && o.node.ClusterID == ""
	n, err := node.Start(o.node)
	if err != nil {
		return err
	}
	d.node = n
	close(d.begun)
	if configs != nil {
		configs.Use(n)
		tracker.WatchController(configs.Figures)
	}
	// These tasks must end with the node, since a repair starts another one in this process.
	var tasks sync.WaitGroup
	ctx, cancel := context.WithCancel(context.Background())
	defer func() {
		cancel()
		select {
		case <-n.Done():
			tasks.Wait()
		default: // the node did not stop in time
		}
	}()
	if configs != nil && o.access != nil {
		tasks.Go(func() { o.access.follow(n, configs, log, tracker.Repaired) })
	}
	record.node.Store(n)
	tracker.Watch(n.Network)
	m := &membership{node: n, cfg: o.node, file: o.file, tracker: tracker, stuck: o.stuck()}
	o.membership.Store(m)
	if o.file != nil && o.file.Controller {
		go m.watch(log)
	}
	serves := fmt.Sprintf("node %d incarnation %d serves %s", o.node.ID, n.State().Incarnation, n.Addr())
	if addr := n.ClientAddr(); addr != nil {
		serves += fmt.Sprintf(", clients %s", addr)
	}
	if endpoint != nil {
		serves += fmt.Sprintf(", metrics %s", endpoint)
	}
	fmt.Fprintln(stdout, serves)
	o.logStart(log, n)
	if o.file != nil {
		tasks.Go(func() {
			voter, err := !o.observes(), error(nil)
			if !voter {
				voter, err = d.awaitLeader(deadline)
			}
			if err == nil && configs != nil && (voter || n.ClusterID() != "") { // otherwise the node has stopped
				err = d.register(ctx, deadline, voter)
			}
			if errors.Is(err, ErrNotAdmitted) {
				o.recordTimeout(err)
			}
			if err != nil {
				n.Fail(err)
			}
		})
	}
	select {
	case s := <-signals:
		log.Info("stops", "signal", s.String(), "role", n.State().Role.String())
		if err = stop(n, signals); errors.Is(err, node.ErrDamaged) {
			err = nil // the next start repairs the directory
		}
	case <-n.Done():
		if err = n.Err(); errors.Is(err, node.ErrOtherLeader) && d.adopting.Load() {
			log.Warn("restarting with the cluster id of the directories", "why", err)
			return errAdopting
		}
	}
	if errors.Is(err, node.ErrDamaged) {
		log.Warn("restarting for a repair", "error", err)
		o.hasVoted = o.hasVoted || m.voted.Load()
		return err
	}
	if err != nil {
		log.Error("stopped", "error", err)
		return fmt.Errorf("stopped: %w", err)
	}
	log.Info("stopped", "logEnd", n.State().LogEnd)
	return nil
}

// logStart logs that the node serves. It names static voters, which no other line does.
func (o *options) logStart(log *slog.Logger, n *node.Node) {
	s := n.State()
	fields := []any{"incarnation", s.Incarnation, "dir", o.node.Dir, "listen", n.Addr().String(), "logEnd", s.LogEnd}
	if _, dynamic := n.Voters(); !dynamic && len(o.node.Voters) > 0 {
		var voters []string
		for _, v := range o.node.Voters {
			voters = append(voters, fmt.Sprintf("%d@%s", v.ID, v.Addr))
		}
		fields = append(fields, "voters", strings.Join(voters, ","))
	}
	log.Info("started", fields...)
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

// stop stops a node within stopTimeout; a leader resigns. A further SIGINT ends the wait. A further
// SIGTERM does not, since timeout(1) and process managers send it to both the process and its group.
func stop(n *node.Node, signals <-chan os.Signal) error {
	closed := make(chan error, 1)
	go func() { closed <- n.Close() }()
	late := time.After(stopTimeout)
	for {
		select {
		case err := <-closed:
			return err
		case s := <-signals:
			if s == os.Interrupt {
				return fmt.Errorf("forced by a second signal (%s)", s)
			}
		case <-late:
			return ErrStopTimeout
		}
	}
}

// stuck returns how long a step may take before the node counts as hung. That is longer than
// [node.StepsWithin], and longer than its peers would wait.
func (o *options) stuck() time.Duration {
	ticks := 2*max(o.node.Core.ElectionTimeout, 1000) + max(o.node.Core.FetchTimeout, 2000)
	return 3 * time.Duration(ticks) * time.Millisecond
}

// reload reads keys and certificates again on each signal, until the channel is closed. Changed files
// are also reloaded without a signal.
func reload(keys map[string]*node.TLS, signals <-chan os.Signal, log *slog.Logger) {
	for range signals {
		if len(keys) == 0 {
			log.Info("nothing to reload: no listener uses TLS")
		}
		for _, t := range keys {
			if err := t.Reload(); err != nil {
				log.Error("cannot use the new keys and certificates; keeping the old ones", "error", err)
			}
		}
	}
}

// refused reports whether an error means that the configuration contradicts the data on disk.
func refused(err error) bool {
	var voters *node.VotersError
	var owner *node.OwnerError
	return errors.As(err, &voters) || errors.As(err, &owner)
}

// advise adds the setting and the remedy to an error about the voters.
func (o *options) advise(err error) error {
	var voters *node.VotersError
	if !errors.As(err, &voters) {
		return err
	}
	where := "-voters"
	if o.file != nil {
		where = o.file.File + ": controller.quorum.voters"
	}
	return fmt.Errorf("%w. Nothing was changed. Restore the previous value of %s. To change the voters, you "+
		"need a dynamic quorum, where kraftd quorum add-controller adds one voter at a time (docs/recovery.md)", err, where)
}

// observer passes states to the metrics, and logs changes of the replica's role.
type observer struct {
	tracker *metrics.Tracker
	log     *slog.Logger
	last    node.State
	// zero and voter, if not nil, record that the zero checkpoint is gone and that the node has become
	// a voter.
	zero  func()
	voter func(node.State)
	// zeroChecked is the log start at the last call of zero.
	zeroChecked core.Offset
}

// Stepped implements [node.Observer].
func (o *observer) Stepped(began, ended time.Time, s node.State) {
	o.tracker.Stepped(began, ended, s)
	if s.Role != o.last.Role || s.Epoch != o.last.Epoch || s.Leader != o.last.Leader {
		leader := any("none")
		if s.Leader != core.NoReplica {
			leader = int(s.Leader)
		}
		o.log.Info("is "+s.Role.String(), "epoch", int(s.Epoch), "leader", leader, "logEnd", int64(s.LogEnd), "highWatermark", int64(s.HighWatermark))
	}
	// The recording must first show the start of the state machine, which happens in another goroutine.
	if o.zero != nil && s.LogStart != o.zeroChecked && s.Applied > 0 {
		o.zeroChecked = s.LogStart
		o.zero()
	}
	if o.voter != nil {
		o.voter(s)
	}
	o.last = s
}
