// Package controllers runs kraftd in a simulated cluster, from its configuration file on.
//
// The simulation sees a node as an operator does: through its exit code, Kafka's protocol and its HTTP probes. Clients
// use configurations as registers (registers.go). Scripted brokers and administrators send every other kind of
// request (scripts.go).
package controllers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/internal/shared/client"
	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/shared/differential"
	"github.com/quorate/quorate/internal/shared/host"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// Program implements [simcluster.Program]. The zero value is ready for a run.
type Program struct {
	// Discovery draws only setups that suit [Program.AddNewcomers].
	Discovery bool

	setup
	c      *simcluster.Cluster
	random simcluster.Random
	// dialer connects from the computer of the clients, which has no faults.
	dialer client.Dialer
	idle   map[string][]*client.Conn // by address
	// responseTime is that of the latest response. It excludes a new connection, whose login takes several round trips.
	responseTime time.Duration
	leader       int
	servedEra    int // the last in which a replica has run

	formatted  map[*simcluster.Node]bool // by kraftd format
	mustFormat map[*simcluster.Node]bool // start has refused to do it
	brokers    map[*simcluster.Node]bool
	newcomers  map[*simcluster.Node]newcomer
	history    operations
	writes     int                 // of registers
	topicNames map[[16]byte]string // of the topics that the mirror has had
	mirror     *mirror
	decisions  decisions
	// silentUntil holds the times until which scripted brokers send no heartbeats.
	silentUntil map[int32]time.Duration
	// quiet suspends the scripts during a step that they could undo.
	quiet bool
}

// Begin implements [simcluster.Program].
func (k *Program) Begin(c *simcluster.Cluster) []simcluster.Action {
	k.c, k.random, k.leader, k.idle = c, c.Random.Fork(), -1, map[string][]*client.Conn{}
	k.formatted, k.mustFormat, k.brokers = map[*simcluster.Node]bool{}, map[*simcluster.Node]bool{}, map[*simcluster.Node]bool{}
	c.Environ = []string{"CLUSTER_ID=" + differential.ClusterID}
	k.silentUntil, k.newcomers = map[int32]time.Duration{}, map[*simcluster.Node]newcomer{}
	k.decisions.begin(c)
	k.history.c, k.topicNames = c, map[[16]byte]string{}
	k.drawSetup()
	k.dialer = k.newDialer(c.Start(c.World.NewComputer("clients.test")).Host)
	for id := range registerClients {
		r := k.random.Fork()
		c.Go(func() { k.useRegisters(r, id) })
	}
	k.startScripts(k.random.Fork())
	if c.Large {
		r := k.random.Fork()
		c.Go(func() { k.writeLarge(r) })
	}
	return k.actions()
}

// Serve implements [simcluster.Program]. Like an entry point of a container, it formats the node first if needed.
func (k *Program) Serve(n *simcluster.Node, p *simhost.Process) error {
	if _, known := k.brokers[n]; !known {
		k.brokers[n] = !n.Voter && (!k.dynamic || k.random.OneIn(2))
	}
	n.Peers = simcluster.Addrs(k.c.VoterNodes())
	k.c.Must(fs.WriteFile(n.Computer.Disk(), configFile, k.properties(n)))
	if k.needsFormat(n) {
		if err := k.format(n, p); err != nil {
			return err
		}
	}
	if !k.brokers[n] {
		k.c.Go(func() { k.askForLeader(n, p) })
	}
	mayJoinOther := k.newcomers[n].listsOther
	if !mayJoinOther {
		k.decisions.started(p)
	}
	serving := writerFunc(func(line []byte) {
		if bytes.Contains(line, []byte(" serves ")) {
			k.c.Locked(func() {
				k.c.Serving(n, p)
				k.servedEra = k.c.Era
				if mayJoinOther && hasOurID(n) {
					k.decisions.started(p)
				}
			})
		}
	})
	err := k.c.CallIn(p, 0, func(context.Context) error { return start(p, serving, k.c.Output(p)) })
	switch {
	case err == nil || p.Dead():
		return nil
	case simcluster.CausedBy(err, simcluster.Equals(kraftd.ErrNotAdmitted)):
		return simcluster.Excused{Name: "registration-timed-out", Err: err}
	case simcluster.CausedBy(err, simcluster.Equals(kraftd.ErrStopTimeout)):
		return simcluster.Excused{Name: "stop-timed-out", Err: err}
	case !k.dynamic && simcluster.CausedBy(err, simcluster.Equals(kraftd.ErrNotFormatted)):
		k.mustFormat[n] = true // as the error advises for a new quorum
		return simcluster.Excused{Name: "static-voter-needs-format", Err: err}
	}
	return err
}

// start runs kraftd start, and returns the error with which it exits.
func start(p *simhost.Process, stdout, stderr io.Writer, flags ...string) (err error) {
	cmd := kraftd.StartCommand()
	cmd.SetContext(host.NewContext(context.Background(), p.Host))
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err = run(cmd, args)
		return err
	}
	code := cmdline.Run(cmd, append([]string{"--config", configFile}, flags...), stdout, stderr)
	if code == 0 {
		return nil
	}
	if exit := (cmdline.Exit{}); errors.As(err, &exit) {
		err = exit.Err
	}
	return fmt.Errorf("exit code %d: %w", code, err)
}

type writerFunc func(line []byte)

func (w writerFunc) Write(line []byte) (int, error) {
	w(line)
	return len(line), nil
}

// Trouble implements [simcluster.Program].
func (k *Program) Trouble(n *simcluster.Node) string {
	if page, err := k.get(n, "/readyz"); err != nil {
		return page
	}
	return ""
}

// Leader implements [simcluster.Program].
func (k *Program) Leader() int { return k.leader }

// Dynamic implements [simcluster.Program].
func (k *Program) Dynamic() bool { return k.dynamic }

// Goroutines counts an active controller's seven periodic tasks and two for its lease, and six of kraftd itself.
func (*Program) Goroutines() int { return 7 + 2 + 6 }

// ReadsMetrics is logged before the last check. The metrics describe the real process too, so from there on, the
// timing of two runs can differ even in an exact build.
const ReadsMetrics = "reading the metrics"

// Finish implements [simcluster.Program].
func (k *Program) Finish() {
	k.c.Burst(k.writeBound(), func() { k.write(registerClients, k.writes%registerCount) }) // the history has the outcome

	if k.c.Seed%4 == 0 { // it adds a third to the length of a run
		k.checkSession()
	}
	isOrdinaryRun, canReplaceLeader := !k.c.DamageTrial && !k.Discovery, len(k.c.VoterNodes()) >= 3
	if isOrdinaryRun && canReplaceLeader {
		k.deposeLeader()
	}
	if k.logHasClusterID() && len(k.c.Nodes) <= k.c.Voters { // the schedule may have added no unformatted node
		k.c.Await(k.c.Add(&simcluster.Node{}))
	}
	for register := range registerCount {
		k.c.Until("read a register", func() error { return k.read(registerClients, register) })
	}
	var committed int64
	k.c.Until("describe the quorum", func() error {
		q, err := k.describe()
		committed = q.HighWatermark
		return err
	})
	k.c.Logf(ReadsMetrics)
	for _, n := range k.c.Nodes {
		k.c.Until(fmt.Sprintf("apply the log on node %d", n.ID), func() error { return k.checkApplied(n, committed) })
	}
}
