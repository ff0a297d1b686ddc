package simcluster

// This file fails a run in which a process keeps more than its bounds allow.

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// A process may exceed each bound for a while, such as during a burst or on a disk that hangs. It has a leak if it does so
// for leakUnits without a break, or at rest after the faults.
const leakUnits = 15

// These bound what a node needs for itself, for each other node, and for each connection.
const (
	spareFiles               = 6
	ownDialed, dialedPerNode = 6, 4
	// pooledConns is the number of idle connections that a node keeps for a while, for forwarded calls.
	pooledConns = 32
	// nodeGoroutines counts those of package node and its supervisor, the recorder's, and the program's first.
	nodeGoroutines = 18
	// A listener has one for the supervisor and one for the server. A connection has a reader and a writer.
	goroutinesPerSocket = 2
	// A node without a leader keeps dialing the others, and each attempt has a goroutine and timers.
	attemptsPerNode = 5
)

// excess describes the first bound that a node exceeds, or returns nil.
func (c *Cluster) excess(n *Node, programGoroutines, attempts int) error {
	if !n.Running() {
		return nil
	}
	u := n.Process.Usage()
	names := deletableFiles(n)
	segments := countFunc(names, isSegment)
	parts := countFunc(names, isPartlyReceived)
	conns, nodes := u.Dialed+u.Accepted, max(len(c.Nodes), len(n.Peers))
	ownGoroutines := nodeGoroutines + programGoroutines
	mostDialed := c.mostDialed(n)
	if c.hasHadTraffic(n) { // [Cluster.CheckResourcesAtRest] requires them to expire
		mostDialed += pooledConns
	}
	for _, r := range []struct {
		what      string
		has, most int
	}{
		{"open files", len(u.Files), segments + spareFiles},
		{"connections that it has opened", u.Dialed, mostDialed},
		{"connections that their clients have closed", u.HalfClosed, 0},
		{"goroutines", u.Goroutines, ownGoroutines + attempts*nodes + goroutinesPerSocket*(conns+u.Listeners)},
		{"timers", u.Timers, u.Goroutines + conns + attempts*nodes},
		{"snapshots that are partly received", parts, 1},
	} {
		if r.has > r.most {
			return fmt.Errorf("node %d has %d %s, and needs at most %d: %.600s", n.ID, r.has, r.what, r.most, fmt.Sprintf("%+v", u))
		}
	}
	return nil
}

func (c *Cluster) mostDialed(n *Node) int {
	return ownDialed + dialedPerNode*max(len(c.Nodes), len(n.Peers))
}

func isPartlyReceived(name string) bool { return strings.Contains(name, "-from-") }

// deletableFiles lists a node's log directory, without the other files than segments that it has failed to delete.
func deletableFiles(n *Node) []string {
	names, _ := n.Computer.Disk().List(logDir)
	undeleted := n.Process.Usage().Undeleted
	return slices.DeleteFunc(names, func(name string) bool { return !isSegment(name) && slices.Contains(undeleted, path.Join(logDir, name)) })
}

func countFunc[T any](all []T, matches func(T) bool) (n int) {
	for _, x := range all {
		if matches(x) {
			n++
		}
	}
	return n
}

// AcknowledgedWrites is a key of [Cluster].Counts.
const AcknowledgedWrites = "checked: acknowledged write"

// watchResources fails the run if a process exceeds a bound for too long. Only times with commits count, since requests
// may wait for one.
func (c *Cluster) watchResources() {
	exceeded := map[*simhost.Process]int{} // in units
	for writes := 0; ; c.Sleep(c.Unit) {
		commits := c.Counts[AcknowledgedWrites] > writes
		writes = c.Counts[AcknowledgedWrites]
		for _, n := range c.Nodes {
			err := c.excess(n, c.program.Goroutines(), attemptsPerNode)
			if err == nil || n.Computer.Blocks() {
				delete(exceeded, n.Process)
			} else if commits {
				exceeded[n.Process]++
			}
			if exceeded[n.Process] >= leakUnits {
				c.Failf("leak", "for %v, %v", leakUnits*c.Unit, err)
			}
		}
	}
}

// CheckResourcesAtRest requires each node to come within the bounds, and to delete the files that it does not need. The
// argument is the result of [Program.Goroutines].
func (c *Cluster) CheckResourcesAtRest(programGoroutines int) {
	deadline := c.Now() + leakUnits*c.Unit
	for _, n := range c.Nodes {
		for {
			err := errors.Join(c.excess(n, programGoroutines, 1), leftovers(n))
			if n.Running() && n.Process.Usage().Dialed > c.mostDialed(n) {
				err = errors.Join(err, fmt.Errorf("node %d keeps the connections that it has opened for steady callers", n.ID))
			}
			if err == nil {
				break
			}
			if c.Now() > deadline {
				c.Failf("leak", "at rest, %v", err)
			}
			c.Sleep(c.Unit / 2)
		}
		c.Counts["checked: resources of a node"]++
	}
}

// leftovers reports unfinished snapshots, snapshots from which the log cannot continue, and indexes without a segment. A
// file that the disk has refused to delete may stay until the next start.
func leftovers(n *Node) error {
	names := deletableFiles(n)
	var start int64
	if i := slices.IndexFunc(names, isSegment); i >= 0 {
		start, _ = strconv.ParseInt(strings.TrimSuffix(names[i], ".log"), 10, 64)
	}
	left := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		switch ext := path.Ext(name); ext {
		case ".part", ".deleted":
			return false
		case ".index", ".timeindex":
			return slices.Contains(names, strings.TrimSuffix(name, ext)+".log")
		}
		id, isSnapshot := snapshot.ParseFileName(name)
		return !isSnapshot || id.End == 0 || id.End >= start
	})
	if len(left) > 0 {
		return fmt.Errorf("node %d has left the files %v", n.ID, left)
	}
	return nil
}

// checkReleased requires a program that has stopped cleanly to release everything. A node may be a small part of a process
// that lives on.
func (c *Cluster) checkReleased(n *Node, p *simhost.Process) {
	if n.serves.IsZero() {
		return
	}
	// What it has cancelled ends at once, unless it is delayed or waits for a disk.
	for tries := 0; !p.Dead(); c.Sleep(c.Unit / 10) {
		u := p.Usage()
		if len(u.Files)+u.Dialed+u.Accepted+u.Listeners == 0 {
			c.Counts["checked: resources after a stop"]++
			return
		}
		tries++
		if tries > 10*leakUnits {
			c.Failf("leak", "node %d has stopped, and still holds %+v", n.ID, u)
		}
	}
}
