package starts

import (
	"bytes"
	"cmp"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/internal/simulation/simcluster"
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

const keyFile = simhost.SharedDir + "/trace.key"

// Trial is one run, in a world of its own.
type Trial struct {
	// Group names its subject, and Name its disk or its fault.
	Group, Name string
	World       *simhost.World
	// Failure is nil if the programs have done what the specification says.
	Failure error
	// Log has the output of all processes.
	Log output

	nodes  []*node
	client *simhost.Process
	// written has the settings whose change was acknowledged.
	written []int
	interruption
	mu sync.Mutex // guards Failure and interruption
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

// aborted is the panic that ends a failed script.
type aborted struct{}

func runTrial(seed uint64, group, name string, script func(*Trial)) *Trial {
	t := &Trial{Group: group, Name: name}
	slog.SetDefault(slog.New(slog.NewTextHandler(&t.Log, nil))) // controllers log there
	err := simhost.Run(func() {
		t.World = simhost.NewWorld(seed, simhost.Hardware{Latency: time.Millisecond, Flush: time.Millisecond, Window: 1 << 20})
		t.client = t.World.NewComputer("client.test").Start()
		defer t.end()
		t.must(fs.WriteFile(t.World.Shared, keyFile, []byte(simcluster.TraceKey)))
		t.must(fs.MkdirAll(t.World.Shared, RecordingDir))
		script(t)
	})
	t.Failure = cmp.Or(t.Failure, err)
	return t
}

// end stops all processes, also after a script has failed.
func (t *Trial) end() {
	if p := recover(); p != nil && p != (aborted{}) {
		panic(p)
	}
	t.disarm()
	for _, n := range t.nodes {
		n.stop()
	}
	t.client.Kill()
	time.Sleep(time.Minute) // for the timeouts of the last goroutines
}

// fail notes the first failure. Any goroutine may call it.
func (t *Trial) fail(format string, args ...any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.Failure == nil {
		t.Failure = fmt.Errorf(format, args...)
	}
}

// require ends the script unless a condition holds.
func (t *Trial) require(holds bool, format string, args ...any) {
	if !holds {
		t.fail(format, args...)
		panic(aborted{})
	}
}

func (t *Trial) must(err error) { t.require(err == nil, "%v", err) }

// await waits for a condition. Meanwhile it starts each node again that an interruption has ended.
func (t *Trial) await(what string, happened func() bool) {
	for end := time.Now().Add(patience); ; time.Sleep(poll) {
		t.restartVictim()
		if happened() {
			return
		}
		t.require(time.Now().Before(end), "this has not happened within %v: %s", patience, what)
	}
}

// awaitRegistered waits until the running process of each node has registered, which needs a committed bootstrap.
func (t *Trial) awaitRegistered(nodes ...*node) {
	for _, n := range nodes {
		t.await(fmt.Sprintf("node %d registers", n.id), func() bool { return n.runs() && n.said("msg=registered") })
	}
}

// leader returns the running node that has most recently become leader and still is, or nil.
func (t *Trial) leader() (leader *node) {
	var latest time.Time
	for _, n := range t.nodes {
		if since := n.leadsSince(); since.After(latest) {
			leader, latest = n, since
		}
	}
	return leader
}

// isolate holds back the packets between a node and all others for some time. The client still reaches it.
func (t *Trial) isolate(n *node, d time.Duration) {
	for _, other := range t.nodes {
		n.Cut(other.Computer, d)
		other.Cut(n.Computer, d)
	}
}
