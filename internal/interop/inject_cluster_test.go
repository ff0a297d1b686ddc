//go:build interop

package interop

// This file builds the clusters that TestInject and TestDoctorOnOperations break, with links that can be cut.

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/proxy"
)

// archiveClasses returns a class-data archive of a Kafka node, which halves the time that a node takes to start.
func archiveClasses(t *testing.T) string {
	name := filepath.Join(*doctorDir, "kafka-"+kafka.version+".jsa")
	if _, err := os.Stat(name); err != nil {
		require.NoError(t, os.MkdirAll(*doctorDir, 0o755))
		c := newTarget(t, t.TempDir(), 0, "-XX:ArchiveClassesAtExit="+name)
		c.build(1, 0, false)
		c.run(c.members...)
		newWorkload(c).close()
		stop(t, c.members[0].process)
	}
	return name
}

// target is a cluster of Kafka's controllers and brokers.
type target struct {
	*incident
	description string
	// controllers and brokers are the addresses that an operator knows.
	controllers, brokers []string
	// links are the connections of each node that can be cut, by description.
	links map[int]map[string]*link
}

// cheapJVM are flags that save CPU time while a node starts.
var cheapJVM = []string{"-Xlog:disable", "-Xss512k", "-Xms256m", "-XX:-UsePerfData", "-XX:MetaspaceSize=128m"}

func newTarget(t *testing.T, dir string, seed int, javaFlag string) *target {
	require.NoError(t, os.RemoveAll(dir))
	for _, sub := range []string{"files", "console"} {
		require.NoError(t, os.MkdirAll(filepath.Join(dir, sub), 0o755))
	}
	return &target{
		incident: &incident{T: t, Rand: rand.New(rand.NewPCG(uint64(seed), 45)), dir: dir, java: true, console: append([]string{javaFlag}, cheapJVM...)},
		links:    map[int]map[string]*link{},
	}
}

// liveInput and savedInput return the doctor's arguments for the running nodes, and for their files and logs.
func (c *target) liveInput() []string {
	return []string{
		"-timeout", "5s", "-bootstrap-controller", strings.Join(c.controllers, ","), "-bootstrap-server", strings.Join(c.brokers, ","),
	}
}

func (c *target) savedInput() []string {
	return []string{filepath.Join(c.dir, "files"), filepath.Join(c.dir, "console")}
}

// start starts a cluster of a random shape.
func (c *target) start() {
	shape := [][2]int{{3, 0}, {3, 0}, {3, 0}, {1, 0}, {1, 2}, {1, 2}, {1, 2}, {1, 3}, {3, 2}}[c.IntN(9)]
	c.startAs(shape[0], shape[1], c.IntN(3) == 0)
}

func (c *target) startAs(controllers, brokers int, dynamic bool) {
	c.build(controllers, brokers, dynamic)
	for _, m := range c.members {
		c.launch(m)
	}
	c.await(c.members...)
}

// build formats the nodes. Without separate brokers, the controllers are brokers too.
func (c *target) build(controllers, brokers int, dynamic bool) {
	c.description = fmt.Sprintf("%d controllers, %d separate brokers, dynamic quorum %t", controllers, brokers, dynamic)
	var voters []*member
	if dynamic {
		var initial string
		voters, initial = c.dynamic(controllers)
		c.format(voters, "-initial-controllers", initial)
	} else {
		voters = c.static(controllers)
		c.format(voters)
	}
	serving := voters
	for _, m := range voters {
		c.controllers = append(c.controllers, m.addr)
	}
	if brokers > 0 {
		serving = nil
	}
	for i := range brokers {
		m := c.broker(4+i, fmt.Sprint("node", 4+i), voters)
		if serving = append(serving, m); dynamic {
			m.voters, m.settings["controller.quorum.bootstrap.servers"] = "", strings.Join(c.controllers, ",")
			continue
		}
		var through []string
		for _, v := range voters {
			through = append(through, fmt.Sprintf("%d@%s", v.id, c.link(m, "to the controllers", v.addr)))
		}
		m.voters = strings.Join(through, ",")
	}
	for _, m := range serving {
		listen := loopback.Addr(c.T)
		advertised := c.link(m, "to its broker listener", listen)
		c.brokers = append(c.brokers, advertised)
		m.settings["listeners"], m.settings["advertised.listeners"] = "PLAINTEXT://"+listen, "PLAINTEXT://"+advertised
		if brokers == 0 {
			m.settings["process.roles"] = "broker,controller"
			m.settings["listeners"] += ",CONTROLLER://" + m.addr
			m.settings["advertised.listeners"] += ",CONTROLLER://" + m.addr
		}
		if c.IntN(3) == 0 {
			second := m.dir + "-b"
			require.NoError(c, os.MkdirAll(second, 0o755))
			require.NoError(c, os.WriteFile(filepath.Join(second, "meta.properties"), fmt.Appendf(nil, "version=1\nnode.id=%d\ncluster.id=%s\n", m.id, incidentCluster), 0o644))
			m.settings["log.dirs"] = m.dir + "," + second
		}
	}
	for _, m := range c.members {
		maps.Copy(m.settings, map[string]string{
			"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT", "num.network.threads": "1", "num.io.threads": "2",
			"log.cleaner.dedupe.buffer.size": "4194304", "log.index.size.max.bytes": "4096", "group.initial.rebalance.delay.ms": "0",
			"offsets.topic.num.partitions": "2", "offsets.topic.replication.factor": fmt.Sprint(len(serving)),
			"broker.heartbeat.interval.ms": "1000", "broker.session.timeout.ms": "6000", "replica.lag.time.max.ms": "6000",
			"controller.quorum.fetch.timeout.ms": "4000", "initial.broker.registration.timeout.ms": "120000",
		})
	}
}

// link is the state of some connections of a node.
type link struct {
	// A link that is cut either closes its connections, or delays their traffic until it is restored.
	cut, stalls atomic.Bool
}

// link returns an address that forwards to another one, unless the injector has cut the node's link of that name.
func (c *target) link(m *member, name, to string) string {
	if c.links[m.id] == nil {
		c.links[m.id] = map[string]*link{}
	}
	l := cmp.Or(c.links[m.id][name], new(link))
	c.links[m.id][name] = l
	pipe := proxy.Frames(func([]byte) proxy.Verdict {
		for l.cut.Load() {
			if !l.stalls.Load() || c.Context().Err() != nil {
				return proxy.Disconnect
			}
			time.Sleep(100 * time.Millisecond)
		}
		return proxy.Pass
	})
	return proxy.StartTest(c.T, to, proxy.Pipes(pipe, pipe)).Addr
}
