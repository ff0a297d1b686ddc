package controllers

// This file has the faults and operator's steps that only kraftd gets, such as upgrades.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/simulation/differential"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// actions returns the faults and steps that only kraftd has.
func (k *Program) actions() []simcluster.Action {
	static := func(*simcluster.Node) bool { return !k.dynamic }
	votes := func(n *simcluster.Node) bool { return n.Voter }
	needsOthers := func(n *simcluster.Node) bool { return n.Voter && len(k.c.VoterNodes()) > 1 }
	firstCrowd := func(n *simcluster.Node) bool {
		leads := n.Voter && n.ID == k.leader // a broker, which has no listener, may have got a former leader's id
		return leads && k.plain() && k.c.Counts["action: crowd"] == 0
	}
	firstLeftover := func(*simcluster.Node) bool { return k.c.Counts["action: leftover-disk"] == 0 }
	faults := []simcluster.Action{k.c.Rush(k.rush)}
	if k.c.Hostile {
		faults = append(faults, []simcluster.Action{{Name: "silent-broker", Do: k.silenceBroker}, {Name: "burst", Do: k.burst}}...)
	}
	return append(faults, []simcluster.Action{
		{Name: "upgrade-quorum", Step: true, Allowed: static, Do: k.upgradeQuorum},
		{Name: "upgrade-metadata", Step: true, Do: k.upgradeMetadata},
		{Name: "misconfigure", Step: true, Do: k.misconfigure},
		{Name: "ask-isolated", Step: true, Allowed: needsOthers, Do: k.askIsolated},
		{Name: "other-cluster", Step: true, Allowed: votes, Do: k.sendForeign},
		{Name: "broker-ahead", Step: true, Do: k.brokerAhead},
		{Name: "crowd", Step: true, Allowed: firstCrowd, Do: k.crowd},
		{Name: "reload", Step: true, Allowed: (*simcluster.Node).Running, Do: func(_ simcluster.Random, n *simcluster.Node) {
			n.Process.Signal(syscall.SIGHUP)
		}},
		{Name: "ban", Step: true, Allowed: votes, Do: k.ban},
		{Name: "back-up", Step: true, Allowed: votes, Do: k.backUp},
		{Name: "recover", Step: true, Allowed: votes, Do: k.recover},
		{Name: "mistake", Step: true, Allowed: votes, Do: k.mistake},
		{Name: "leftover-disk", Step: true, OneRunIn: 4, Allowed: firstLeftover, Do: k.startOnLeftoverDisk},
		k.c.StartTwice(k.startAgain),
	}...)
}

// upgrade makes one attempt to raise a feature. If that is refused, it removes the scripted nodes, which may
// not support the level.
func (k *Program) upgrade(feature string, level int16) error {
	k.quiet = true
	defer func() { k.quiet = false }()
	update := RaiseFeature(feature, level, k.c.Unit)
	response, err := k.ask(update)
	if errors.Is(err, kerr.InvalidUpdateVersion) {
		for _, q := range differential.Departures() {
			k.ask(q) // the next attempt shows whether that has worked
		}
		response, err = k.ask(update)
	}
	if r, ok := response.(*kmsg.UpdateFeaturesResponse); ok && err != nil && r.ErrorMessage != nil {
		return fmt.Errorf("%w %s", err, *r.ErrorMessage)
	}
	return err
}

// upgradeQuorum follows "Upgrade a static quorum" in docs/voters.md.
func (k *Program) upgradeQuorum(simcluster.Random, *simcluster.Node) {
	c := k.c
	c.Until("upgrade kraft.version", func() error { return k.upgrade(metadata.KRaftVersionFeature, 1) })
	c.Settle()
	k.dynamic = true
	for _, n := range c.Nodes {
		c.Stop(n)
		c.Await(n)
	}
}

// ban excludes a computer by a dynamic configuration, which a node must apply while it runs.
func (k *Program) ban(_ simcluster.Random, n *simcluster.Node) {
	c, name := k.c, fmt.Sprintf("banned%d.test", len(k.c.Performed))
	banned := k.dialer
	banned.Host = c.Start(c.World.NewComputer(name)).Host
	ips, err := banned.Host.Lookup(context.Background(), name)
	c.Must(err)
	connect := func() error {
		return c.Call(0, func(context.Context) error {
			conn, err := banned.Dial(n.Addr(), time.Now().Add(c.Unit))
			if err == nil {
				conn.Close()
			}
			return err
		})
	}
	k.quiet = true // a script could replace the configuration
	defer func() { k.quiet = false }()
	c.Until("ban a computer", func() error {
		_, err := k.ask(SetConfig(kmsg.ConfigResourceTypeBroker, "", "max.connections.per.ip.overrides", ips[0].String()+":0"))
		if err == nil {
			err = c.Probe(n)
		}
		if err == nil && connect() == nil {
			err = fmt.Errorf("node %d still serves it", n.ID)
		}
		return err
	})
}

// crowdSize is the number of connections of a hundred brokers.
const crowdSize = 300

// crowd connects many clients at once. The node must then serve all of them.
func (k *Program) crowd(_ simcluster.Random, n *simcluster.Node) {
	c := k.c
	c.Until("serve many clients", func() error {
		if err := c.Probe(n); err != nil {
			return err
		}
		return c.Call(2*requestUnits, func(ctx context.Context) error { // its end closes the connections
			errs := make([]error, crowdSize)
			var clients sync.WaitGroup
			for i := range errs {
				clients.Go(func() {
					conn, err := k.dialer.DialContext(ctx, n.Addr())
					if err == nil {
						time.Sleep(c.Unit / 4)
						_, err = conn.Ask(wire.DescribeQuorumRequest())
					}
					errs[i] = err
				})
			}
			clients.Wait()
			return cmp.Or(errs...)
		})
	})
}
