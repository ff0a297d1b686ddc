package controllers

// This file builds the configuration files of kraftd.

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// ListenerName is that of the quorum's listener.
const ListenerName = "CONTROLLER"

// These keys of [Settings] are used by several schedules.
const (
	VotersKey   = "controller.quorum.voters"
	ServersKey  = "controller.quorum.bootstrap.servers"
	TraceKey    = "quorate.trace.file"
	AutoJoinKey = "controller.quorum.auto.join.enable"
	ReleaseKey  = "quorate.format.release.version"
	UnstableKey = "unstable.feature.versions.enable"
	JoinKey     = "initial.broker.registration.timeout.ms"
)

const (
	configFile = "/node.properties"
	keyFile    = simhost.SharedDir + "/trace.key"
)

// Settings are the keys and values of kraftd's configuration file. The methods add some, and return their receiver.
type Settings map[string]any

// Controller makes a node a controller. Its directory is [simcluster.DataDir], unless the settings name others.
func (s Settings) Controller(n *simcluster.Node) Settings {
	s["node.id"], s["process.roles"] = n.ID, "controller"
	s["controller.listener.names"], s["listeners"] = ListenerName, ListenerName+"://"+n.Addr()
	if s["log.dirs"] == nil {
		s["log.dirs"] = simcluster.DataDir
	}
	return s
}

// Broker turns a controller into a node with the role of a broker.
func (s Settings) Broker(n *simcluster.Node) Settings {
	s["process.roles"], s["listeners"] = "broker", "PLAINTEXT://"+n.Name+":9092"
	return s
}

// Quorum lists some nodes as static voters, or as the bootstrap servers of a dynamic quorum.
func (s Settings) Quorum(dynamic bool, nodes ...*simcluster.Node) Settings {
	if dynamic {
		delete(s, VotersKey)
		s[ServersKey] = strings.Join(simcluster.Addrs(nodes), ",")
		return s
	}
	var voters []string
	for _, n := range nodes {
		voters = append(voters, fmt.Sprintf("%d@%s", n.ID, n.Addr()))
	}
	s[VotersKey] = strings.Join(voters, ",")
	return s
}

// Timeouts sets those of the quorum that are not 0.
func (s Settings) Timeouts(t simcluster.Timeouts) Settings {
	for name, timeout := range map[string]time.Duration{
		"fetch.timeout": t.Fetch, "request.timeout": t.Request, "election.timeout": t.Election, "election.backoff.max": t.BackoffMax,
	} {
		if timeout > 0 {
			s["controller.quorum."+name+".ms"] = timeout.Milliseconds()
		}
	}
	return s
}

// LogBytes sets the size of a segment and the distance between snapshots, and keeps twice as much log.
func (s Settings) LogBytes(size int) Settings {
	s["metadata.log.max.record.bytes.between.snapshots"], s["internal.metadata.log.segment.bytes"] = size, size
	s["metadata.max.retention.bytes"] = 2 * size
	return s
}

// Record makes the node record its run in a file, unless that is "".
func (s Settings) Record(file string) Settings {
	s[TraceKey], s["quorate.trace.key.file"] = file, keyFile
	return s
}

// Drafts makes the node enable some drafts, if there are any.
func (s Settings) Drafts(kips []string) Settings {
	if len(kips) > 0 {
		s["quorate.kips"] = strings.Join(kips, ",")
	}
	return s
}

func (s Settings) render() (file []byte) {
	for _, key := range slices.Sorted(maps.Keys(s)) {
		file = fmt.Appendf(file, "%s=%s\n", key, strings.ReplaceAll(fmt.Sprint(s[key]), "\n", `\n`))
	}
	return file
}

// These flags of kraftd format choose the voters of a dynamic quorum. With static voters, NoInitialVoters has no effect.
const Standalone, NoInitialVoters = "--standalone", "--no-initial-controllers"

// InitialVoters returns the third such flag, with new directory ids.
func InitialVoters(nodes []*simcluster.Node) string {
	var voters []string
	for _, n := range nodes {
		voters = append(voters, fmt.Sprintf("%d@%s:%s", n.ID, n.Addr(), metaprops.NewDirectoryID()))
	}
	return "--initial-controllers=" + strings.Join(voters, ",")
}
