package simcluster

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Steady callers begin their calls whether or not earlier ones have returned, also while their node restarts. Without a
// fault, all their calls succeed. So they must again a while after the faults, at each node, whatever trouble it reports.

const (
	// Nine in ten calls must succeed for windowUnits, within recoveryUnits after each node has made progress.
	windowUnits, recoveryUnits = 2, 15
)

// traffic is that of a service, whose handlers all have the same short deadline.
type traffic struct {
	Callers
	entrance int
}

// startTraffic gives one entrance steady callers in some runs, from the last third of the faults on, and restarts its node
// meanwhile. Their calls overlap where that takes no more than 25 of them a second, since each costs real time.
func (c *Cluster) startTraffic() {
	if !c.hasFastLinks() || !c.Has("steady traffic", 4) {
		return
	}
	r, unit, command := c.Source("traffic"), c.hardwareUnit(), c.program.CommandTime()
	entrance, period := Pick(r, c.program.Entrances()...), unit/8
	if trip := 2 * c.Hardware.Latency; entrance != WholeQuorum && trip >= unit/50 {
		period = trip
	}
	c.Go(func() {
		c.Sleep(c.Duration * 2 / 3)
		c.traffic = &traffic{Callers{Cluster: c, Service: c.program, Timeout: unit/4 + 4*command}, entrance}
		c.traffic.StartSteady(entrance, Write, max(period, 3*command))
		c.Sleep(r.UpTo(c.untilCalm()))
		if n := c.Node(entrance); n != nil {
			Kill(n, c.Outage(r))
		}
	})
}

func (c *Cluster) hasHadTraffic(n *Node) bool { return c.traffic != nil && c.traffic.entrance == n.ID }

// AvoidTraffic returns a node, or another one if steady callers keep that busy. One patient call can hide that a node serves
// no impatient one.
func (c *Cluster) AvoidTraffic(r Random, n *Node) *Node {
	if !c.hasHadTraffic(n) || c.traffic.Stopped || len(n.Others()) == 0 {
		return n
	}
	return Pick(r, n.Others()...)
}

// checkCallers requires the steady callers of each entrance to succeed. It starts some where there are none.
func (c *Cluster) checkCallers() {
	added := &Callers{Cluster: c, Service: c.program, Timeout: c.Unit * 3}
	callersAt := map[int]*Callers{}
	for _, entrance := range c.program.Entrances() {
		if c.traffic != nil && c.traffic.entrance == entrance {
			callersAt[entrance] = &c.traffic.Callers
			continue
		}
		callersAt[entrance] = added
		added.StartSteady(entrance, Write, c.Unit/2)
	}
	limit := c.Now() + recoveryUnits*c.Unit
	c.Sleep(windowUnits * c.Unit)
	for _, entrance := range c.program.Entrances() {
		for err := c.starvation(callersAt[entrance], entrance); err != nil; err = c.starvation(callersAt[entrance], entrance) {
			if c.Now() > limit {
				c.Failf("starved", "after the faults, %v", err)
				break
			}
			c.Sleep(c.Unit)
		}
		c.Counts["checked: steady callers of a node"]++
	}
	added.Stopped = true
	if c.traffic != nil {
		c.traffic.Stopped = true
	}
}

// starvation returns an error unless nine in ten of the calls at an entrance that have ended in the last window have succeeded.
func (c *Cluster) starvation(callers *Callers, entrance int) error {
	n, window := c.Node(entrance), time.Now().Add(-windowUnits*c.Unit)
	var ended, failed int
	var lastSuccess time.Time
	var lastErr error
	for _, call := range callers.Calls {
		if call.Entrance != entrance {
			continue
		}
		if call.Succeeded() {
			lastSuccess = call.Ended
		}
		if call.Ended.After(window) {
			ended++
			if call.Err != nil {
				failed, lastErr = failed+1, call.Err
			}
		}
	}
	if ended > 0 && 10*failed <= ended {
		return nil
	}
	err := fmt.Errorf("%d of %d steady calls at entrance %d fail (%v)", failed, ended, entrance, lastErr)
	isTraffic := n != nil && c.hasHadTraffic(n)
	if isTraffic && lastSuccess.Before(n.serves) && errors.Is(lastErr, context.DeadlineExceeded) {
		err = fmt.Errorf("%w, and each has timed out since its start; it reports %q", err, c.program.Trouble(n))
	}
	return err
}
