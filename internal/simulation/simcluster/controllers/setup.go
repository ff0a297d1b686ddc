package controllers

// This file chooses one of the documented ways to create a quorum, and configures each node for it.

import (
	"maps"
	"strings"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/simulation/differential"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

const lingerKey = "controller.quorum.append.linger.ms"

// These are the ports of a second listener, and of the metrics.
const adminPort, httpPort = ":9094", ":9404"

// creation is a documented way to create a quorum.
type creation string

const (
	byFormat     creation = "format"     // kraftd format, with static voters or -initial-controllers
	byStandalone creation = "standalone" // kraftd format -standalone, after which the other voters are added
	byBootstrap  creation = "bootstrap"  // quorate.format=bootstrap
)

// setup is how the operator configures the cluster.
type setup struct {
	creation               creation
	dynamic, autoJoin      bool
	release                string
	twoListeners, unstable bool
	initialVoters          string   // the flag -initial-controllers
	settings               Settings // of all nodes
}

func (k *Program) drawSetup() {
	r := k.random
	k.creation, k.autoJoin, k.twoListeners = simcluster.Pick(r, byFormat, byStandalone, byBootstrap), r.OneIn(2), r.OneIn(4)
	k.dynamic = k.creation == byStandalone || r.OneIn(2)
	// Seeds take the releases in turn, four at a time, so that a few consecutive ones always reach the last.
	releases := []string{"3.9", "4.1", "4.4", metadata.ClusterIDVersion.String()}
	k.release = releases[k.c.Seed/4%uint64(len(releases))]
	if k.Discovery {
		k.creation, k.dynamic, k.autoJoin = simcluster.Pick(r, byFormat, byStandalone), true, false
		k.release = releases[len(releases)-1-int(k.c.Seed%2)] // with and without an id in the log
	}
	k.unstable = !r.OneIn(3) || k.logHasClusterID()
	logBytes := k.c.DrawLimit(r, 2<<10, 8<<10, 1<<20)
	k.settings = Settings{
		"log.dirs": simcluster.Pick(r, simcluster.DataDir, simcluster.DataDir+",/more"),
		lingerKey:  simcluster.Pick(r, 0, 0, 25),
		"controller.quorum.fetch.snapshot.max.bytes": k.c.DrawLimit(r, 1<<10, 1<<20),
		idleKey: simcluster.Pick(r, 0, 500),
		"leader.imbalance.check.interval.seconds":   10,
		"unclean.leader.election.enable":            r.OneIn(4),
		"delegation.token.secret.key":               differential.TokenSecret,
		"delegation.token.expiry.check.interval.ms": 10_000,
		"unstable.feature.versions.enable":          k.unstable,
		"quorate.bootstrap.checkpoint.delete":       r.OneIn(2),
		"quorate.trace.calls":                       r.OneIn(3),
		"quorate.trace.max.bytes":                   simcluster.Pick(r, 1<<20, 64<<20), // the first rotates, but deletes nothing in a minute
		"quorate.format.release.version":            k.release,
	}.LogBytes(logBytes).Timeouts(simcluster.Timeouts{Fetch: k.c.Unit, Request: k.c.Unit, Election: k.c.Unit / 2})
	if k.c.Hostile {
		k.drawSizes(r)
	}
	k.c.Logf("%+v", k.setup)
	k.drawSecurity()
	k.initialVoters = InitialVoters(k.c.Nodes)
}

// properties returns a node's configuration, with the current addresses of the voters.
func (k *Program) properties(n *simcluster.Node) Settings {
	voters := k.c.VoterNodes()
	s := maps.Clone(k.settings).Controller(n).Quorum(k.dynamic, voters...).Record(k.c.TraceFile(n)).Drafts(k.c.DraftsOf(n))
	s["quorate.metrics.listener"] = n.Name + httpPort
	if k.brokers[n] {
		s.Broker(n)
	} else if k.twoListeners {
		s["controller.listener.names"], s["listeners"] = ListenerName+",ADMIN", ListenerName+"://"+n.Addr()+",ADMIN://"+adminPort
	}
	if w, ok := k.newcomers[n]; ok {
		s[ServersKey], s[JoinKey] = strings.Join(w.servers(simcluster.Addrs(voters)), ","), 3*k.c.Unit.Milliseconds()
	}
	if k.dynamic {
		s[AutoJoinKey], s["quorate.auto.join.once"] = k.autoJoin && n.Voter, true
	}
	if k.creation == byBootstrap {
		s["quorate.format"] = config.FormatAuto
		if n.Founder {
			s["quorate.format"] = config.FormatBootstrap
		}
	}
	return s
}

// logHasClusterID reports whether new nodes learn their cluster id from the log (KIP-1262).
func (k *Program) logHasClusterID() bool { return k.release == metadata.ClusterIDVersion.String() }

// needsFormat reports whether the operator formats a node before it starts.
func (k *Program) needsFormat(n *simcluster.Node) bool {
	if k.formatted[n] {
		return false
	}
	discoversID := !n.Founder && (k.logHasClusterID() || k.Discovery)
	return k.mustFormat[n] || k.creation != byBootstrap && !discoversID
}

func (k *Program) format(n *simcluster.Node, p *simhost.Process) error {
	quorum := NoInitialVoters
	switch {
	case !k.dynamic || !n.Founder || k.brokers[n]:
	case k.creation == byStandalone && n.ID == 1:
		quorum = Standalone
	case k.creation == byFormat:
		quorum = k.initialVoters
	}
	err := k.Format(p, differential.ClusterID, quorum)
	if err == nil && !p.Dead() {
		k.formatted[n] = true
	}
	return err
}
