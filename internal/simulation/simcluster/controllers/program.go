// Package controllers runs kraftd in a simulated cluster, from its configuration file on.
//
// The simulation sees a node as an operator does: through its exit code, its log, Kafka's protocol and its HTTP probes.
// [Driver] starts the nodes of every schedule, and is their client. [Program] adds what a random run needs. Its clients
// use configurations as registers (registers.go). Scripted brokers and administrators send every other kind of
// request (scripts.go).
package controllers

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/internal/simulation/differential"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// Program implements [simcluster.Program]. The zero value is ready for a run.
type Program struct {
	// Discovery draws only setups that suit [Program.AddNewcomers].
	Discovery bool

	*Driver
	setup
	random    simcluster.Random
	leader    int
	servedEra int // the last in which a replica has run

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
	k.Driver, k.random, k.leader = NewDriver(c), c.Random.Fork(), -1
	k.OnServing, k.OnRequest = k.noteServing, k.noteRequest
	k.formatted, k.mustFormat, k.brokers = map[*simcluster.Node]bool{}, map[*simcluster.Node]bool{}, map[*simcluster.Node]bool{}
	c.Environ = []string{"CLUSTER_ID=" + differential.ClusterID}
	k.clusterID = differential.ClusterID
	k.silentUntil, k.newcomers = map[int32]time.Duration{}, map[*simcluster.Node]newcomer{}
	k.decisions.begin(c)
	k.history.c, k.topicNames = c, map[[16]byte]string{}
	k.drawSetup()
	k.dialer = k.newDialer(k.dialer.Host)
	for id := range registerClients {
		r := k.random.Fork()
		c.Go(func() { k.useRegisters(r, id) })
	}
	k.startScripts(k.random.Fork())
	c.Go(func() { k.writeBesideLimits(c.Source("sizes beside limits")) })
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
	k.Configure(n, k.properties(n))
	if k.needsFormat(n) {
		if err := k.format(n, p); err != nil {
			return err
		}
	}
	if !k.brokers[n] {
		k.c.Go(func() { k.askForLeader(n, p) })
	}
	if !k.newcomers[n].listsOther {
		k.decisions.started(p)
	}
	err := k.Start(n, p)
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

func (k *Program) noteServing(n *simcluster.Node, p *simhost.Process) {
	k.servedEra = k.c.Era
	if k.decisions.applying[p] == nil && hasOurID(n) { // it might have joined the other cluster
		k.decisions.started(p)
	}
}

// noteRequest keeps a request for the judge of decisions, and for the history.
func (k *Program) noteRequest(addr string, q kmsg.Request) func(kmsg.Response, error) {
	decided, topicsReturned := k.decisions.called(addr, q), k.recordTopics(q)
	return func(response kmsg.Response, err error) {
		decided(response, err)
		topicsReturned(response, err)
	}
}

// Trouble implements [simcluster.Program].
func (k *Program) Trouble(n *simcluster.Node) string {
	if page, err := k.get(n, "/readyz"); err != nil {
		return page
	}
	return ""
}

// CommandTime implements [simcluster.Program]. In virtual time, a controller takes none.
func (*Program) CommandTime() time.Duration { return 0 }

// IsSlow implements [simcluster.Program].
func (*Program) IsSlow() bool { return false }

// Leader implements [simcluster.Program].
func (k *Program) Leader() int { return k.leader }

// Dynamic implements [simcluster.Program].
func (k *Program) Dynamic() bool { return k.dynamic }

// Goroutines counts an active controller's seven periodic tasks and two for its lease, and six of kraftd itself.
func (*Program) Goroutines() int { return 7 + 2 + 6 }

const idleKey = "metadata.max.idle.interval.ms"

// IdleWrites implements [simcluster.Program].
func (k *Program) IdleWrites() time.Duration {
	return time.Duration(k.settings[idleKey].(int)) * time.Millisecond
}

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
		k.checkListeners(q)
		return err
	})
	k.c.Logf(ReadsMetrics)
	for _, n := range k.c.Nodes {
		k.c.Until(fmt.Sprintf("apply the log on node %d", n.ID), func() error { return k.checkApplied(n, committed) })
	}
}
