package controllers

// This file checks the rules for the sessions of brokers once the faults have ended, and has the fault that silences a broker.

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/simulation/differential"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

const (
	// steadyBrokerID is the id of the broker whose session is checked. No script uses it.
	steadyBrokerID = 16
	// sessionTimeout is the default of broker.session.timeout.ms.
	sessionTimeout = 9 * time.Second
)

// checkSession checks the rules for sessions in impl/brokers/README.md. Faults of a majority may rightly get
// any broker fenced, so it runs after they have ended.
func (k *Program) checkSession() {
	c := k.c
	c.Until("keep a broker's session", func() error {
		beat, err := k.startSteadyBroker()
		if err != nil {
			return err
		}
		leader := c.Node(k.leader)
		if len(c.VoterNodes()) > 1 {
			if err := k.beatWhileWriteWaits(leader, beat); err != nil {
				return err
			}
		}
		beat.CurrentMetadataOffset = -1 // otherwise a heartbeat would undo a fencing, and hide it
		for end := c.Now() + sessionTimeout + c.Unit; c.Now() < end; c.Sleep(heartbeatInterval) {
			fenced, err := k.isFenced(leader, beat)
			if err != nil {
				return err
			}
			if fenced {
				c.Failf("rejected", "node %d has fenced a broker although it has answered each of its heartbeats", leader.ID)
			}
		}
		c.Sleep(sessionTimeout + c.Unit)
		fenced, err := k.isFenced(leader, beat)
		if err == nil && !fenced {
			return fmt.Errorf("node %d has not fenced the broker after its heartbeats stopped", leader.ID)
		}
		return err
	})
	c.Counts["checked: session of a broker"]++
}

// startSteadyBroker registers and unfences a broker, and returns its heartbeat.
func (k *Program) startSteadyBroker() (*kmsg.BrokerHeartbeatRequest, error) {
	return StartBroker(differential.ClusterID, k.ask)
}

// beatWhileWriteWaits cuts the leader off for less than a fetch timeout, and sends it a write and then a heartbeat. The
// heartbeat changes nothing, so its response must not wait for the write's commit.
func (k *Program) beatWhileWriteWaits(leader *simcluster.Node, beat *kmsg.BrokerHeartbeatRequest) error {
	c := k.c
	outage := min(c.Unit, heartbeatInterval) / 2
	healed := c.Now() + outage
	simcluster.Isolate(leader, outage)
	c.Go(func() { k.write(registerClients, 0) }) // the history has the outcome
	c.Sleep(outage / 2)
	_, err := k.isFenced(leader, beat)
	if err == nil && c.Now() >= healed {
		return fmt.Errorf("node %d answers a heartbeat only after an earlier write has committed", leader.ID)
	}
	return err
}

// isFenced sends a heartbeat, and reports whether the broker is fenced.
func (k *Program) isFenced(leader *simcluster.Node, beat *kmsg.BrokerHeartbeatRequest) (bool, error) {
	response, err := k.Send(leader.Addr(), beat)
	if err != nil {
		return false, err
	}
	return response.(*kmsg.BrokerHeartbeatResponse).IsFenced, nil
}

// silenceBroker stops a scripted broker's heartbeats for longer than a session. Half of the time, the node dies with it.
func (k *Program) silenceBroker(r simcluster.Random, n *simcluster.Node) {
	if ids := slices.Sorted(maps.Keys(k.mirror.image.Brokers)); len(ids) > 0 {
		k.silentUntil[simcluster.Pick(r, ids...)] = k.c.Now() + sessionTimeout + r.UpTo(2*sessionTimeout)
	}
	if n.Running() && r.OneIn(2) {
		simcluster.Kill(n, 0)
	}
}
