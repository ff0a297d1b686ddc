package starts

// This file has one trial, which runs in a simulated world of its own.

import (
	"bytes"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// The timeouts are short, since each tick of a node's timers costs real time.
const (
	fetchTimeout = 200 * time.Millisecond
	// deadline is how long a node tries to join a cluster.
	deadline = 400 * time.Millisecond
	// patience is how long a trial waits for something that must happen.
	patience = 30 * time.Second
	poll     = 20 * time.Millisecond
)

// RecordingDir has the recordings of a trial, on [simhost.World].Shared.
const RecordingDir = simhost.SharedDir + "/run"

// Trial is one run, in a world of its own.
type Trial struct {
	// Cluster has the trial's world, and its failure unless the programs have done what the specification says.
	*simcluster.Cluster
	// Group names its subject, and Name its disk or its fault.
	Group, Name string
	// Log has the output of all processes.
	Log output

	driver *controllers.Driver
	nodes  []*node
	// written has the settings whose change was acknowledged.
	written []int
	interruption
}

// output collects the lines of several goroutines.
type output struct {
	mu   sync.Mutex
	text []byte
}

func (o *output) Write(line []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.text = append(o.text, line...)
	return len(line), nil
}

// Bytes returns the output so far.
func (o *output) Bytes() []byte {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text
}

func (o *output) has(text string) bool { return bytes.Contains(o.Bytes(), []byte(text)) }

func runTrial(seed uint64, kips []string, group, name string, script func(*Trial)) *Trial {
	t := &Trial{Group: group, Name: name}
	hardware := simhost.Hardware{Latency: time.Millisecond, Flush: time.Millisecond, Window: 1 << 20}
	cfg := simcluster.Config{Seed: seed, KIPs: kips, Unit: fetchTimeout, FixedHardware: &hardware, Log: &t.Log}
	simcluster.RunScript(cfg, t.serve, func(c *simcluster.Cluster) {
		c.TakeDefaultLogger()
		t.Cluster, t.driver = c, controllers.NewDriver(c)
		t.driver.OnLog = func(n *simcluster.Node, p *simhost.Process, line []byte) {
			if p == n.Process {
				t.nodeOf(n).output = append(t.nodeOf(n).output, line...)
			}
		}
		t.must(fs.MkdirAll(t.World.Shared, RecordingDir))
		script(t)
		t.disarm()
		for _, n := range t.nodes {
			n.stop()
		}
	})
	return t
}

// require ends the script unless a condition holds.
func (t *Trial) require(holds bool, format string, args ...any) {
	if !holds {
		t.Failf(differs, format, args...)
		runtime.Goexit()
	}
}

// differs is the kind of a trial's own failures.
const differs = "differs"

func (t *Trial) must(err error) { t.require(err == nil, "%v", err) }

// await waits for a condition. Meanwhile it starts each node again that an interruption has ended.
func (t *Trial) await(what string, happened func() bool) {
	t.AwaitThat(what, poll, patience, func() bool {
		t.restartVictim()
		return happened()
	})
}

// awaitRegistered waits until the running process of each node has registered, which needs a committed bootstrap.
func (t *Trial) awaitRegistered(nodes ...*node) {
	for _, n := range nodes {
		t.await(fmt.Sprintf("node %d registers", n.id), func() bool { return n.Running() && n.said("msg=registered") })
	}
}

// leader returns the running node that has most recently become leader and still is, or nil.
func (t *Trial) leader() *node { return t.nodeOf(t.driver.LoggedLeader()) }

func (t *Trial) nodeOf(member *simcluster.Node) *node {
	if i := slices.Index(t.Nodes, member); i >= 0 {
		return t.nodes[i]
	}
	return nil
}
