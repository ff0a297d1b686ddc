package simcluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/simulation/simhost"
)

// A node that repeats a step too often still gives the right answers, so no other check notices a fetch that is never parked, a
// periodic task that is always due, or a retry without a pause. These checks count its calls to the operating system.

const (
	// restPeriod is the time to which the bounds at rest apply. A node must keep them in one of restPeriods, since it may first
	// have to take a snapshot, or to end a session.
	restPeriod, restPeriods = 10 * time.Second, 6

	// A follower sends 20 fetches in a period and compares its state twice. Each record takes up to three more messages.
	sendsPerPartner, sendsPerRecord, dialsPerPartner = 50, 3, 4
	// A node tries a configured address twice a second until that has answered, even if no member has it any more.
	dialsPerAbsent = 24
	// A record is written and flushed, and so is the committed offset. Some records also begin a segment or a snapshot.
	spareChanges, changesPerRecord = 10, 5
	// A node checks its files once in a period, and some programs poll one.
	spareReads, readsPerFile = 200, 10
)

// checkWorkAtRest requires that nodes without clients and faults do only what their timers ask for, and warn of nothing.
func (c *Cluster) checkWorkAtRest() {
	restless := slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return !n.Running() })
	c.Counts["checked: work of a node at rest"] += len(restless)
	for period := 1; len(restless) > 0; period++ {
		began, before := c.Now(), map[*simhost.Process]simhost.Work{}
		for _, n := range restless {
			before[n.Process] = n.Process.Work()
		}
		c.Sleep(restPeriod)
		restless = slices.DeleteFunc(restless, func(n *Node) bool {
			err := c.needlessWork(n, before[n.Process], began)
			if err != nil && period == restPeriods {
				c.Failf("busy", "after %v at rest, %v", restPeriods*restPeriod, err)
			} else if err != nil {
				c.Logf("not yet at rest: %v", err) // the last period may fail for another reason
			}
			return err == nil
		})
	}
}

// needlessWork describes the first bound that a node has exceeded in a period, or returns nil.
func (c *Cluster) needlessWork(n *Node, before simhost.Work, began time.Duration) error {
	partners, records := 1, 0
	if _, leader := n.Election(); leader == n.ID {
		partners = len(c.Nodes)
	}
	absent := countFunc(n.Peers, func(addr string) bool { return !slices.Contains(Addrs(c.Nodes), addr) })
	if interval := c.program.IdleWrites(); interval > 0 {
		records = int(restPeriod / interval)
	}
	now := n.Process.Work()
	for _, w := range []struct {
		what      string
		has, most int
	}{
		{"writes to sockets", now.Sends - before.Sends, (partners + absent) * (sendsPerPartner + sendsPerRecord*records)},
		{"attempts to connect", now.Dials - before.Dials, partners*dialsPerPartner + absent*dialsPerAbsent},
		{"changes of its disk", now.DiskChanges - before.DiskChanges, spareChanges + changesPerRecord*records},
		{"reads of its disk", now.DiskReads - before.DiskReads, spareReads + readsPerFile*len(deletableFiles(n))},
	} {
		if w.has > w.most {
			return fmt.Errorf("node %d makes %d %s in %v, and needs at most %d", n.ID, w.has, w.what, restPeriod, w.most)
		}
	}
	if text := c.warningsSince(n.Process, began); text != "" {
		return fmt.Errorf("node %d warns: %.600s", n.ID, text)
	}
	return nil
}

// leastDialPause is half of the shortest pause that a node makes before it tries a peer again, the core's RetryBackoff.
const leastDialPause = 10 * time.Millisecond

// watchDials fails the run if a process tries to connect without a pause for two units, whatever the faults. One unit may have a
// burst of forwarded calls.
func (c *Cluster) watchDials() {
	dials, exceeded := map[*simhost.Process]int{}, map[*simhost.Process]bool{}
	for ; ; c.Sleep(c.Unit) {
		for _, n := range c.Nodes {
			if !n.Running() {
				continue
			}
			p, total := n.Process, n.Process.Work().Dials
			has, most := total-dials[p], int(c.Unit/leastDialPause)*max(len(c.Nodes), len(n.Peers))
			if has > most && exceeded[p] {
				c.Failf("busy", "node %d makes %d attempts to connect in %v, and needs at most %d", n.ID, has, c.Unit, most)
			}
			dials[p], exceeded[p] = total, has > most
		}
	}
}
