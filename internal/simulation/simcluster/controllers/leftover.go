package controllers

import (
	"bytes"
	"context"
	"io"
	"maps"
	"path"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/internal/simulation/differential"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// A team has given up a first installation, and has created its cluster again with the same id. One disk was not wiped.
// Here that is a broker's, which cannot harm the quorum. Package volumes gives such disks to voters.

const (
	earlierHost, leftoverHost = "earlier.test", "leftover.test"
	leftoverID                = 14
)

// startOnLeftoverDisk points such a broker at the cluster. It may stop, or replace its log, but must not append to it.
func (k *Program) startOnLeftoverDisk(r simcluster.Random, _ *simcluster.Node) {
	const marker, patienceUnits = "after-the-leftover", 3
	c, broker := k.c, k.runEarlierCluster()
	k.Configure(broker, maps.Clone(k.settings).Controller(broker).Broker(broker).Quorum(k.dynamic, c.VoterNodes()...))
	p := k.startOutsider(broker)
	defer p.Kill()
	k.ask(WriteRegister(marker, "1234")) // without a leader, there is nothing to append
	for limit := c.Now() + patienceUnits*c.Unit; c.Now() < limit && !p.Dead() && !hasInLog(broker, marker); {
		c.Sleep(r.UpTo(c.Unit / 2))
	}
	if hasInLog(broker, marker) && hasInLog(broker, earlierHost) {
		c.Failf("mixed", "a broker has appended records to the log of an earlier cluster with the same id")
	}
	c.Counts["checked: leftover disk"]++
}

// runEarlierCluster lets a broker replicate the log of a cluster with one voter, and returns that broker.
func (k *Program) runEarlierCluster() *simcluster.Node {
	c := k.c
	voter := &simcluster.Node{ID: max(k.leader, 1), Name: earlierHost, Computer: c.World.NewComputer(earlierHost)}
	broker := &simcluster.Node{ID: leftoverID, Name: leftoverHost, Computer: c.World.NewComputer(leftoverHost)}
	k.Configure(voter, maps.Clone(k.settings).Controller(voter).Quorum(false, voter))
	k.Configure(broker, maps.Clone(k.settings).Controller(broker).Broker(broker).Quorum(false, voter))
	for _, n := range []*simcluster.Node{voter, broker} {
		defer k.startOutsider(n).Kill()
	}
	// The voter's registration has its name.
	c.AwaitThat("the earlier cluster has records", c.Unit/4, 30*c.Unit, func() bool { return hasInLog(broker, earlierHost) })
	return broker
}

// startOutsider formats and starts a node that is no member, and whose exit is not checked.
func (k *Program) startOutsider(n *simcluster.Node) *simhost.Process {
	p := k.c.Start(n.Computer)
	k.c.Go(func() {
		defer p.Kill()
		if k.Format(p, differential.ClusterID) == nil {
			k.c.Call(0, func(context.Context) error {
				return start(p, io.Discard, k.c.Output(p), ConfigFlags())
			})
		}
	})
	return p
}

// hasInLog reports whether a segment of a node has some text.
func hasInLog(n *simcluster.Node, text string) bool {
	return fileWith(n, text, func(name string) bool { return path.Ext(name) == ".log" }) != ""
}

// fileWith returns the first of some files in a node's log directory that has a text, or "".
func fileWith(n *simcluster.Node, text string, selected func(name string) bool) string {
	disk := n.Computer.Disk()
	names, _ := disk.List(logDir) // it may have no log yet
	for _, name := range names {
		content, _ := fs.ReadFile(disk, path.Join(logDir, name)) // the node may just have deleted it
		if selected(name) && bytes.Contains(content, []byte(text)) {
			return name
		}
	}
	return ""
}
