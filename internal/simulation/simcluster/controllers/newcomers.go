package controllers

import (
	"context"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/simulation/differential"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// In a run with [Program.Discovery], a careless operator adds unformatted nodes, beside a second cluster.

const (
	otherHost = "other.test"
	// OtherTraceDir has the recording of the other cluster, below [simhost.SharedDir].
	OtherTraceDir = "traces-other"
	// newcomersPerRun keeps five founders and their newcomers within the replicas that the validator follows.
	newcomersPerRun = 3
)

// The counts of a run with [Program.Discovery].
const (
	NewcomerMisdirected = "action: newcomer-at-other-cluster"
	NewcomerRestarted   = "action: newcomer-restarted"
	NewcomerAddedEarly  = "action: newcomer-added-early"
	NewcomerFormatted   = "action: newcomer-formatted-late"
	NewcomerDecided     = "action: newcomer-holds-only-copy"
	NewcomerChecked     = "checked: log of a newcomer"
)

// otherClusterID differs between runs. Each has only one recording of that cluster, so with one id, two runs would look like two
// leaders of one cluster.
func otherClusterID(seed uint64) string { return fmt.Sprintf("A%020dw", seed) }

// newcomer is an unformatted node, with the clusters that its bootstrap servers belong to.
type newcomer struct{ listsOurs, listsOther bool }

// servers returns the node's bootstrap servers.
func (w newcomer) servers(ours []string) (addrs []string) {
	if w.listsOther {
		addrs = append(addrs, fmt.Sprint(otherHost, ":", simcluster.Port))
	}
	if w.listsOurs {
		addrs = append(addrs, ours...)
	}
	return addrs
}

// AddNewcomers is the operator of a run with [Program.Discovery].
func (k *Program) AddNewcomers() {
	r := k.random.Fork()
	other := k.startOtherCluster(r)
	for i := range newcomersPerRun {
		n := k.c.Add(&simcluster.Node{ID: k.c.Voters + 1 + i, LacksEnviron: true}) // with a recording of its own
		k.brokers[n] = r.OneIn(4)
		k.misdirect(r, n)
		for range 2 + r.IntN(4) {
			k.c.Sleep(r.UpTo(2 * k.c.Unit))
			k.mishandle(r, n, other)
		}
		admitted := k.admit(r, n)
		k.c.Demote(n)
		k.c.Retire(r, n)
		if !admitted {
			k.moveRecording(n)
		}
	}
}

// moveRecording puts a node's recording with that of the other cluster.
func (k *Program) moveRecording(n *simcluster.Node) {
	shared, from := k.c.World.Shared, path.Dir(k.c.TraceFile(n))
	names, err := shared.List(from)
	k.c.Must(err)
	for _, name := range names {
		if strings.HasPrefix(name, fmt.Sprintf("node-%d.", n.ID)) {
			content, err := fs.ReadFile(shared, path.Join(from, name))
			k.c.Must(err)
			k.c.Must(fs.WriteFile(shared, path.Join(simhost.SharedDir, OtherTraceDir, name), content))
			k.c.Must(shared.Remove(path.Join(from, name)))
		}
	}
}

// startOtherCluster runs a cluster of one voter, with this one's credentials and the node id of its leader.
func (k *Program) startOtherCluster(r simcluster.Random) *simhost.Computer {
	c, traces := k.c, path.Join(simhost.SharedDir, OtherTraceDir)
	c.Must(fs.MkdirAll(c.World.Shared, traces))
	computer := c.World.NewComputerInPool(otherHost)
	n := &simcluster.Node{ID: max(k.leader, 1), Name: otherHost, Computer: computer}
	s := maps.Clone(k.settings).Controller(n).Quorum(true, n).Record(path.Join(traces, "leader.events"))
	s["quorate.format"], s[UnstableKey] = config.FormatBootstrap, true
	s[ReleaseKey] = simcluster.Pick(r, "4.1", "4.1", metadata.ClusterIDVersion.String())
	k.Configure(n, s)
	c.Go(func() {
		for ; ; c.Sleep(c.Unit / 4) {
			if computer.IsOff() {
				continue
			}
			p := computer.Start("CLUSTER_ID=" + otherClusterID(k.c.Seed))
			err := c.CallIn(p, 0, func(ctx context.Context) error {
				defer context.AfterFunc(ctx, p.Kill)()
				return start(p, io.Discard, io.Discard, ConfigFlags())
			})
			if !p.Dead() {
				c.Failf("simulator", "the other cluster has stopped: %v", err)
			}
		}
	})
	c.Sleep(2 * c.Unit) // for it to create its cluster
	return computer
}

// misdirect draws the bootstrap servers of a node's next start.
func (k *Program) misdirect(r simcluster.Random, n *simcluster.Node) {
	k.newcomers[n] = simcluster.Pick(r, newcomer{listsOurs: true}, newcomer{listsOther: true}, newcomer{listsOurs: true, listsOther: true})
	k.c.Logf("node %d has the bootstrap servers %+v", n.ID, k.newcomers[n])
	if k.newcomers[n].listsOther {
		k.c.Counts[NewcomerMisdirected]++
	}
}

// mishandle takes one random step with a node that may have no cluster id yet.
func (k *Program) mishandle(r simcluster.Random, n *simcluster.Node, other *simhost.Computer) {
	c := k.c
	switch simcluster.Pick(r, "move", "power", "lose-other", "add", "add") {
	case "move":
		k.misdirect(r, n)
		c.Stop(n)
		c.Counts[NewcomerRestarted]++
	case "power":
		n.Computer.PowerOff(0)
		c.Counts[NewcomerRestarted]++
	case "lose-other":
		other.PowerOff(r.UpTo(4 * c.Unit))
	case "add":
		if k.brokers[n] || n.Voter {
			return
		}
		c.Counts[NewcomerAddedEarly]++
		if k.Promote(n) == nil {
			n.Voter, k.newcomers[n] = true, newcomer{listsOurs: true}
			k.leaveOnlyCopy(n)
		}
	}
}

// leaveOnlyCopy commits writes while the largest minority is down, and then lets that minority and the restarted newcomer
// elect a leader. The history shows whether the writes survive.
func (k *Program) leaveOnlyCopy(n *simcluster.Node) {
	c := k.c
	others := slices.DeleteFunc(c.VoterNodes(), func(v *simcluster.Node) bool { return v == n })
	behind, informed := others[:len(others)/2], others[len(others)/2:]
	hold := func(nodes []*simcluster.Node, held bool) {
		for _, v := range nodes {
			v.Held = held
			if held {
				v.Computer.PowerOff(0)
			}
		}
	}
	c.Sleep(c.Unit / 2) // for all to learn of the new voter
	hold(behind, true)
	c.Sleep(3 * c.Unit)
	k.write(registerClients, 0) // the history has the outcome
	hold(informed, true)
	n.Computer.PowerOff(0)
	hold(behind, false)
	c.Sleep(3 * c.Unit)
	k.read(registerClients, 0)
	hold(informed, false)
	c.Counts[NewcomerDecided]++
}

// admit points a node at this cluster, formats it as its message advises, and makes a voter of a controller. A node that
// has learned the other cluster's id belongs there.
func (k *Program) admit(r simcluster.Random, n *simcluster.Node) (admitted bool) {
	c := k.c
	n.Held = true
	c.Stop(n)
	dirs, err := metaprops.Load(n.Computer.Disk(), strings.Split(k.settings["log.dirs"].(string), ","))
	c.Must(err)
	if dirs.ClusterID() == otherClusterID(k.c.Seed) {
		k.checkUnmixed(n, c.Nodes[0].Name, differential.ClusterID)
		return false
	}
	k.newcomers[n] = newcomer{listsOurs: true}
	if dirs.ClusterID() == "" && (!k.logHasClusterID() || r.OneIn(3)) {
		k.mustFormat[n] = true
		c.Counts[NewcomerFormatted]++
		k.checkUnmixed(n, otherHost, otherClusterID(k.c.Seed)) // format keeps a log
	}
	n.Held, n.Voter = false, !k.brokers[n]
	c.Await(n)
	k.checkUnmixed(n, otherHost, otherClusterID(k.c.Seed))
	return true
}

// checkUnmixed fails the run if a node has stored records of a cluster. Its first batch and its snapshots all name its founder.
func (k *Program) checkUnmixed(n *simcluster.Node, founder, cluster string) {
	if name := fileWith(n, founder, func(string) bool { return true }); name != "" {
		k.c.Failf("mixed", "%s of node %d has records of cluster %s, which is not its own", name, n.ID, cluster)
	}
	k.c.Counts[NewcomerChecked]++
}

// hasOurID reports whether a node has stored the id of this cluster.
func hasOurID(n *simcluster.Node) bool {
	meta, err := metaprops.Read(n.Computer.Disk(), simcluster.DataDir)
	return err == nil && meta.ClusterID == differential.ClusterID
}
