package controllers

import (
	"errors"
	"os"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// releaseUnits is the time within which a node with a failing disk must answer a request, or send it elsewhere.
const releaseUnits = 3

// WatchMinority implements [simcluster.Program].
func (k *Program) WatchMinority(victim *simcluster.Node, responds bool) (stop func()) {
	c, stopped := k.c, false
	var beat *kmsg.BrokerHeartbeatRequest
	c.Until("start a broker", func() (err error) {
		beat, err = k.startSteadyBroker()
		return err
	})
	beat.CurrentMetadataOffset = -1 // otherwise a heartbeat would undo a fencing, and hide it
	c.Go(func() { k.keepSession(beat, &stopped) })
	if responds {
		c.Go(func() { k.requireResponses(victim, &stopped) })
	}
	return func() {
		stopped = true
		c.Counts["checked: session beside a lasting fault"]++
	}
}

// keepSession sends heartbeats, and fails the run if the broker is fenced. Like Kafka's broker, it stays with a controller
// until a heartbeat fails or times out.
func (k *Program) keepSession(beat *kmsg.BrokerHeartbeatRequest, stopped *bool) {
	c, voters := k.c, k.c.VoterNodes()
	at := max(0, slices.Index(voters, c.Node(k.leader)))
	for !*stopped {
		fenced, err := k.isFenced(voters[at], beat)
		switch {
		case err != nil:
			at = (at + 1) % len(voters)
			c.Sleep(c.Unit / 20)
		case fenced:
			c.Failf("fenced", "node %d has fenced a healthy broker, although only one controller has a fault", voters[at].ID)
		default:
			c.Sleep(c.Unit)
		}
	}
}

// requireResponses keeps asking a node for something that needs its quorum, and fails the run if a request is not released.
func (k *Program) requireResponses(victim *simcluster.Node, stopped *bool) {
	c := k.c
	for ; !*stopped; c.Sleep(c.Unit / 2) {
		p := victim.Process
		_, err := k.sendWithin(releaseUnits, victim.Addr(), kmsg.NewPtrListPartitionReassignmentsRequest())
		if errors.Is(err, os.ErrDeadlineExceeded) && !errors.Is(err, errNotSent) && p != nil && !p.Dead() {
			c.Failf("stuck", "node %d has a failing disk, and holds a request for %d fetch timeouts", victim.ID, releaseUnits)
		}
	}
}
