package controllers

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/format"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/differential"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

const lingerKey = "controller.quorum.append.linger.ms"

const (
	configFile   = "/node.properties"
	keyFile      = simhost.SharedDir + "/trace.key"
	listenerName = "CONTROLLER"
	// These are the ports of a second listener, and of the metrics.
	adminPort, httpPort = ":9094", ":9404"
)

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
	initialVoters          string         // for -initial-controllers
	settings               map[string]any // of all nodes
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
	logBytes, unit := simcluster.Pick(r, 2<<10, 8<<10, 1<<20), k.c.Unit.Milliseconds()
	k.settings = map[string]any{
		"log.dirs":                           simcluster.Pick(r, simcluster.DataDir, simcluster.DataDir+",/more"),
		"controller.quorum.fetch.timeout.ms": unit, "controller.quorum.request.timeout.ms": unit,
		"controller.quorum.election.timeout.ms":           unit / 2,
		lingerKey:                                         simcluster.Pick(r, 0, 0, 25),
		"controller.quorum.fetch.snapshot.max.bytes":      simcluster.Pick(r, 1<<10, 1<<20),
		"metadata.max.idle.interval.ms":                   simcluster.Pick(r, 0, 500),
		"metadata.log.max.record.bytes.between.snapshots": logBytes,
		"internal.metadata.log.segment.bytes":             logBytes,
		"metadata.max.retention.bytes":                    2 * logBytes,
		"leader.imbalance.check.interval.seconds":         10,
		"unclean.leader.election.enable":                  r.OneIn(4),
		"delegation.token.secret.key":                     differential.TokenSecret,
		"delegation.token.expiry.check.interval.ms":       10_000,
		"unstable.feature.versions.enable":                k.unstable,
		"quorate.bootstrap.checkpoint.delete":             r.OneIn(2),
		"quorate.trace.calls":                             r.OneIn(3),
		"quorate.trace.max.bytes":                         simcluster.Pick(r, 1<<20, 64<<20), // the first rotates, but deletes nothing in a minute
		"quorate.format.release.version":                  k.release,
	}
	if k.c.Hostile {
		k.drawSizes(r)
	}
	k.c.Logf("%+v", k.setup)
	k.drawSecurity()
	k.c.Must(fs.WriteFile(k.c.World.Shared, keyFile, []byte(simcluster.TraceKey)))
	var voters []string
	for _, n := range k.c.Nodes {
		voters = append(voters, fmt.Sprintf("%d@%s:%s", n.ID, n.Addr(), metaprops.NewDirectoryID()))
	}
	k.initialVoters = strings.Join(voters, ",")
}

// properties returns a node's configuration file, with the current addresses of the voters.
func (k *Program) properties(n *simcluster.Node) []byte {
	s := maps.Clone(k.settings)
	s["node.id"], s["process.roles"], s["quorate.metrics.listener"] = n.ID, "controller", n.Name+httpPort
	s["controller.listener.names"], s["listeners"] = listenerName, listenerName+"://"+n.Addr()
	if k.brokers[n] {
		s["process.roles"], s["listeners"] = "broker", "PLAINTEXT://"+n.Name+":9092"
	} else if k.twoListeners {
		s["controller.listener.names"], s["listeners"] = listenerName+",ADMIN", listenerName+"://"+n.Addr()+",ADMIN://"+adminPort
	}
	s["quorate.trace.file"], s["quorate.trace.key.file"] = k.c.TraceFile(n), keyFile
	voters := k.c.VoterNodes()
	if k.dynamic {
		servers := simcluster.Addrs(voters)
		if w, ok := k.newcomers[n]; ok {
			servers = w.servers(servers)
			s["initial.broker.registration.timeout.ms"] = 3 * k.c.Unit.Milliseconds()
		}
		s["controller.quorum.bootstrap.servers"] = strings.Join(servers, ",")
		s["controller.quorum.auto.join.enable"], s["quorate.auto.join.once"] = k.autoJoin && n.Voter, true
	} else {
		var static []string
		for _, v := range voters {
			static = append(static, fmt.Sprintf("%d@%s", v.ID, v.Addr()))
		}
		s["controller.quorum.voters"] = strings.Join(static, ",")
	}
	if k.creation == byBootstrap {
		s["quorate.format"] = config.FormatAuto
		if n.Founder {
			s["quorate.format"] = config.FormatBootstrap
		}
	}
	return render(s)
}

func render(settings map[string]any) (file []byte) {
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		file = fmt.Appendf(file, "%s=%s\n", key, strings.ReplaceAll(fmt.Sprint(settings[key]), "\n", `\n`))
	}
	return file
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

// format does what kraftd format -ignore-formatted does.
func (k *Program) format(n *simcluster.Node, p *simhost.Process) error {
	standalone := k.creation == byStandalone && n.Founder && n.ID == 1
	initial, dynamic := k.creation == byFormat && n.Founder, k.dynamic
	err := k.c.CallIn(p, 0, func(context.Context) error {
		file, err := config.LoadOn(p.Host, configFile, nil, nil)
		if err != nil {
			return err
		}
		o, err := kraftd.FormatOptions(file, differential.ClusterID, standalone)
		o.IgnoreFormatted = true
		switch {
		case !dynamic || standalone || !file.Controller:
		case initial:
			o.Initial, err = format.ParseVoters(k.initialVoters, listenerName)
		default:
			o.NoInitial = true
		}
		if err != nil {
			return err
		}
		return kraftd.Format(file, o, io.Discard, func(string) {})
	})
	if err == nil && !p.Dead() {
		k.formatted[n] = true
	}
	return err
}
