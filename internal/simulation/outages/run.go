package outages

// This file carries out one seed of a scenario: it starts a cluster, applies the fault, and measures.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
	"github.com/quorate/quorate/internal/simulation/simcluster/embedded"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

const (
	clusterID = "b3V0YWdlcy1jbHVzdGVyMA"
	// fetchTimeout is the default of a node.
	fetchTimeout = 2 * time.Second

	// These are round trips. Each packet takes between half and one and a half times its average, as does each flush.
	near, distant = 500 * time.Microsecond, 40 * time.Millisecond
	flush         = time.Millisecond
)

// member is a voter.
type member = simcluster.Node

// run is one seed of a scenario.
type run struct {
	Scenario
	*simcluster.Cluster
	// One of kraftd and library is nil.
	kraftd  *controllers.Driver
	library *embedded.Program
	callers simcluster.Callers
	// leader leads before the fault. followers are the others, by id.
	leader    *member
	followers []*member
	// began is the time of the first fault, and epoch the cluster's epoch then.
	began    time.Time
	epoch    int
	measures Measures
	// untimed lists the embedded nodes whose calls do not count for NoWrite and NoRead.
	untimed []*member
	// losesVotes is the node whose connections each fail once it has sent a Vote request on them.
	losesVotes atomic.Pointer[member]
}

// Run measures one seed, and writes the nodes' logs to log. It fails if the scenario could not be carried out, or if
// a node breaks any promise.
func (s Scenario) Run(seed uint64, log io.Writer) (Measures, error) {
	measures, c := s.perform(simcluster.Config{Seed: seed, Log: log})
	if c.Failure != nil {
		return measures, c.Failure
	}
	return measures, nil
}

func (s Scenario) perform(cfg simcluster.Config) (Measures, *simcluster.Cluster) {
	r := &run{Scenario: s, measures: Measures{}}
	cfg.Unit = fetchTimeout
	if cfg.Seed%2 == 1 { // as in random runs, so that a draft must keep the bounds too
		cfg.KIPs = core.Drafts()
	}
	cfg.FixedHardware = &simhost.Hardware{Latency: near / 2, Flush: flush, Window: 1 << 20, Bandwidth: s.bandwidth}
	return r.measures, simcluster.RunScript(cfg, r.serve, func(c *simcluster.Cluster) {
		r.Cluster, c.Network = c, s.network
		r.form()
		r.Sleep(s.idles)
		r.startSteadyClients()
		r.Sleep(period + r.Random.UpTo(period))
		s.fault(r)
		r.Sleep(r.remaining())
		r.measure()
	})
}

// form starts the voters, and waits until they have formed a cluster.
func (r *run) form() {
	r.callers = simcluster.Callers{Cluster: r.Cluster, Timeout: deadline, OneAtATime: r.oneAtATime}
	if r.isKraftd {
		r.kraftd, r.Environ = controllers.NewDriver(r.Cluster), []string{"CLUSTER_ID=" + clusterID}
		r.callers.Service = r.kraftd
	} else {
		settings := embedded.Settings{Timeouts: r.timeouts, Concurrent: r.hasReports, Drains: true, Transaction: r.transaction}
		storage := embedded.InMemory
		if r.transaction != nil {
			storage = embedded.InBatches
		}
		r.library = &embedded.Program{Workload: embedded.Checksums(storage), Settings: settings}
		r.library.Attach(r.Cluster)
		r.callers.Service = r.library
	}
	for id := range r.voters {
		r.AddUnsupervised(&member{ID: 1 + id, Voter: true, Founder: true})
	}
	for _, m := range r.Nodes {
		r.Launch(m)
		r.Sleep(r.Random.UpTo(5 * time.Millisecond))
	}
	for _, m := range r.Nodes {
		r.awaitReady(m)
	}
	if !r.isKraftd { // or else the founder would always lead
		r.Must(r.transfer(r.Nodes[0], simcluster.Pick(r.Random, r.Nodes...)))
	}
	simcluster.Everywhere(simcluster.FarAway(r.roundTrip))(r.Nodes[0], 0)
	r.await("the new cluster has a leader", func() bool {
		_, leader := r.election()
		r.leader = r.Node(leader)
		return r.leader != nil
	})
	r.followers = r.leader.Others()
}

// serve runs a node. Its error loses its type, since a full disk does not excuse an exit here.
func (r *run) serve(m *member, p *simhost.Process) (err error) {
	if r.watchesVotes {
		r.watchVotes(m, p)
	}
	if r.isKraftd {
		s := controllers.Settings{"quorate.format": config.FormatBootstrap, controllers.AutoJoinKey: r.isDynamic}
		r.kraftd.Configure(m, s.Controller(m).Quorum(r.isDynamic, r.Nodes...).Timeouts(r.timeouts).Record(r.TraceFile(m)).Drafts(r.DraftsOf(m)))
		err = r.kraftd.Start(m, p)
	} else {
		err = r.library.Start(m, p)
	}
	switch {
	case err == nil:
		return nil
	case r.mayExit && m == r.leader:
		return simcluster.Excused{Name: "directory-changed", Err: err}
	}
	return errors.New(err.Error())
}

// election returns the highest epoch on any disk, and its leader or -1.
func (r *run) election() (epoch, leader int) {
	leader = -1
	for _, m := range r.Nodes {
		e, l := m.Election()
		if e > epoch || e == epoch && l >= 0 {
			epoch, leader = e, l
		}
	}
	return epoch, leader
}

// awaitReady waits until a node has finished its start and has caught up.
func (r *run) awaitReady(m *member) {
	r.await(fmt.Sprintf("node %d is ready", m.ID), func() bool {
		if r.isKraftd {
			return r.kraftd.AreVoters(time.Now().Add(-period/2), m) == nil
		}
		return r.library.Call(m.ID, simcluster.Write, deadline) == nil
	})
}

func (r *run) await(what string, holds func() bool) {
	r.AwaitThat(what, 200*time.Millisecond, 2*time.Minute, holds)
}

// transfer asks an embedded node to make another one the leader.
func (r *run) transfer(at, to *member) error {
	return r.library.Manage(at, deadline, func(ctx context.Context, n *replicated.Node) error { return n.TransferLeadership(ctx, to.ID) })
}

// begin precedes each fault. It makes the clients busy, and the first call starts the measurement.
func (r *run) begin() {
	commit := r.roundTrip + 2*flush
	at := time.Now().Add(3*commit + r.Random.UpTo(commit))
	r.startBusyClients(at)
	r.Sleep(time.Until(at))
	if r.began.IsZero() {
		r.began = at
		r.epoch, _ = r.election()
	}
	r.Logf("a fault begins")
}

// remaining returns the time until the end of the measurement, which has begun.
func (r *run) remaining() time.Duration { return time.Until(r.began.Add(r.lasts)) }
