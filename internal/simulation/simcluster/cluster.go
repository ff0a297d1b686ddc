package simcluster

// This file has a run of a whole program: the cluster of simulated computers, and what it needs of the program under
// test.

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/internal/simulation/exchange"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// Config selects a run.
type Config struct {
	Seed uint64
	// Voters is the initial number of voters. 0 lets the seed choose.
	Voters int
	// Unit is the nodes' fetch timeout. The other times of a run are proportional to it, but see [Cluster.hardwareUnit].
	Unit time.Duration
	// FixedHardware, if not nil, replaces the hardware that the seed would draw.
	FixedHardware *simhost.Hardware
	// Duration is the time during which there are faults and clients.
	Duration time.Duration
	// Operator adds an operator's steps to the faults.
	Operator bool
	// Script, if not nil, is an operator of the caller's. It runs once the cluster has formed, beside the faults.
	Script func()
	// DamageTrial replaces all faults and steps by damage to the disks of one to three nodes.
	DamageTrial bool
	// FailingCalls lets a share of the calls to the disks and the machines fail once, beside the other faults.
	FailingCalls bool
	// Hostile adds ageing machines, delays of goroutines, large data, a lasting fault of a minority, and the checks of
	// resources. It needs a Unit of at least two seconds, since nodes notice a failing disk no sooner.
	Hostile bool
	// Production lets the seed draw circumstances (circumstances.go), and adds the checks of resources and availability. Those
	// need a Unit of at least two seconds.
	Production bool
	// KIPs names the drafts that the nodes enable. See [Config.DraftsOf].
	KIPs []string
	// Schedule selects one of the orders of goroutines that a seed has.
	Schedule uint64
	// BoundLatency fails a run whose commits are slow without a fault. It suits only small records.
	BoundLatency bool
	// Omit, if not nil, reports whether to leave out an event of the schedule.
	Omit func(Event) bool
	// Record makes the nodes record their runs, in [TraceDir].
	Record bool
	// Log receives the logs of the nodes and the events. It may be nil.
	Log io.Writer
}

// DraftsOf returns the drafts that a node enables. In one seed of four, which is every other odd one, only every other node has them,
// as during an upgrade.
func (c *Config) DraftsOf(n *Node) []string {
	if c.Seed%4 == 3 && n.ID%2 == 0 {
		return nil
	}
	return c.KIPs
}

// Program is what the nodes of a cluster run, with its clients.
type Program interface {
	Service
	// Begin is called before the nodes start. It starts the clients, and returns the program's own actions.
	Begin(c *Cluster) []Action
	// Serve runs a node in a process until it exits. It stops cleanly on SIGTERM or SIGINT.
	Serve(n *Node, p *simhost.Process) error
	// Probe returns nil if a node has caught up with a new commit, and votes at its address exactly if it should.
	Probe(n *Node) error
	// Trouble returns what a running node reports as its obstacle, or "".
	Trouble(n *Node) string
	// CommandTime returns how long a healthy machine may need for a command. IsSlow reports whether any is much slower now.
	CommandTime() time.Duration
	IsSlow() bool
	// Leader returns the id of a node that has led recently, or -1.
	Leader() int
	// Dynamic reports whether the voters can change.
	Dynamic() bool
	// Goroutines returns how many goroutines the program needs at rest, apart from those of its node and its sockets.
	Goroutines() int
	// IdleWrites returns the interval at which a leader without clients writes a record, or 0 if it writes none.
	IdleWrites() time.Duration
	// Promote and Demote make one attempt to add a node to the voters, or to remove it.
	Promote(n *Node) error
	Demote(n *Node) error
	// WatchMinority starts the clients that a lasting fault of one voter must not harm, and returns the function that stops
	// them. If responds is set, the fault leaves the victim able to answer requests.
	WatchMinority(victim *Node, responds bool) (stop func())
	// Recover follows docs/recovery.md after the damage of a trial has stopped the quorum. It returns the trial's outcome.
	Recover(r Random) string
	// PrepareCopy configures n, which has a copy of the disk of a running voter. It knows only the other copies.
	PrepareCopy(n, original *Node, copies []*Node) Copy
	// Finish is called after every node has made progress, for the last checks.
	Finish()
}

// Failure is a violated property.
type Failure struct {
	// Kind is one word, such as lost, repeated, diverged, rejected or stuck.
	Kind    string `json:"kind"`
	Message string `json:"message"`
}

func (f *Failure) Error() string { return f.Kind + ": " + f.Message }

// Cluster is a run, and afterwards its result.
type Cluster struct {
	Config
	Random   Random
	Hardware simhost.Hardware
	World    *simhost.World
	// Network is that of each node that is added.
	Network simhost.Network
	// Large is set if the clients write large values. See [Cluster.LargeSize].
	Large bool
	// DelaysGoroutines is set if the nodes' goroutines are delayed until the faults end.
	DelaysGoroutines bool
	// Environ holds the variables of each process.
	Environ []string
	// Nodes are the current members.
	Nodes []*Node
	// Era counts the recoveries. Each begins a new cluster, with a recording of its own.
	Era int

	// Performed lists the events that have begun.
	Performed []Event
	// Counts has the number of actions, excuses and checks by name.
	Counts map[string]int
	// Shortages lists the faults that have limited file descriptors.
	Shortages []exchange.Shortage
	// Elapsed is the simulated time.
	Elapsed time.Duration
	// Failure is nil if the run has passed.
	Failure *Failure
	// Refused is set if a damage trial has ended early, because the quorum need not recover. DeletedSnapshot is set
	// if a fault has deleted a snapshot or a log start that the node may not miss, because its log has the same records.
	Refused, DeletedSnapshot bool
	// EmptiedVoters has the voters that a script has given an empty disk under their old identity.
	EmptiedVoters []int32

	mu      sync.Mutex
	logMu   sync.Mutex
	ctx     context.Context // ends with the run
	end     func()
	program Program
	serve   func(*Node, *simhost.Process) error
	began   time.Time
	names   int
	crashes []simhost.Crash // for the next processes that start

	failedCalls     atomic.Int64
	restartsAtOnce  bool
	reusesAddresses bool
	setbacks        int      // see [situation]
	step            *step    // or nil
	traffic         *traffic // or nil
	latencies       latencies
	limits          limits
	largeBytes      int                            // written so far
	warnings        map[*simhost.Process][]warning // guarded by logMu
	trial           *trial                         // set once a trial has done its damage
	absent          []*Node                        // the static voters that a trial has given up
}

// patience is the number of units after the last fault within which each wait for the cluster must end.
const patience = 90

// Run performs one run.
func Run(cfg Config, program Program) *Cluster {
	return RunScript(cfg, program.Serve, func(c *Cluster) {
		c.program = program
		c.run()
	})
}

// RunScript performs a run without a schedule. The script adds the nodes, which are supervised as in [Run], and makes
// its own checks. It must not use the methods that need a [Program], such as [Cluster.Settle].
func RunScript(cfg Config, serve func(*Node, *simhost.Process) error, script func(*Cluster)) *Cluster {
	c := &Cluster{Config: cfg, Random: NewRandom(cfg.Seed), Counts: map[string]int{}, serve: serve}
	c.Log = cmp.Or(c.Log, io.Discard)
	c.warnings = map[*simhost.Process][]warning{}
	leak := simhost.Run(func() {
		c.began = time.Now()
		c.ctx, c.end = context.WithCancel(context.Background())
		c.Go(func() {
			c.drawWorld()
			script(c)
			for _, n := range c.Nodes {
				if n.Running() {
					c.checkOwnDamage(n, n.Process)
				}
			}
			c.end()
		})
		<-c.ctx.Done()
		c.Elapsed = time.Since(c.began)
		time.Sleep(10 * time.Minute) // for the killed processes to return
	})
	if failed := c.failedCalls.Load(); failed > 0 {
		c.Counts["action: a call of a disk fails"] = int(failed)
	}
	if leak != nil && c.Failure == nil {
		c.Failure = &Failure{"leak", "goroutines outlive their nodes: " + leak.Error()}
	}
	return c
}

func (c *Cluster) drawWorld() {
	r, unit := c.Random, c.hardwareUnit()
	c.Hardware = simhost.Hardware{
		Latency: unit / Pick[time.Duration](r, 10_000, 1000, 100), Flush: unit / Pick[time.Duration](r, 4000, 400),
		Window: Pick(r, 16<<10, 1<<20),
	}
	if r.OneIn(6) {
		c.Hardware.Bandwidth = int(80_000 / unit.Seconds())
	}
	c.drawSizes()
	if c.FixedHardware != nil {
		c.Hardware = *c.FixedHardware
	}
	c.World = simhost.NewWorld(c.Seed, c.Hardware)
	c.drawDelays()
	c.drawCircumstances()
	if c.FailingCalls {
		c.failDiskCalls()
	}
}

func (c *Cluster) run() {
	c.Voters = cmp.Or(c.Voters, Pick(c.Random, 1, 2, 3, 3, 3, 3, 3, 5))
	c.Logf("%d voters on %+v", c.Voters, c.Hardware)
	for range c.Voters {
		c.Add(&Node{Voter: true, Founder: true})
	}
	actions := slices.Concat(c.faults(), c.steps(), c.ageing(), c.program.Begin(c), []Action{c.stallTransfer()}, c.productionFaults())
	faults, steps := c.schedule(actions)
	if c.DamageTrial {
		faults, steps = nil, nil
	}
	c.Go(func() { c.perform(faults) })
	// Nodes need more than a short unit to notice a fault or to delete a file, and damage leaves files behind.
	isOrdinary := (c.Hostile || c.Production) && !c.DamageTrial && c.Unit >= 2*time.Second
	checksService := isOrdinary && c.Production
	if isOrdinary {
		c.Go(c.watchResources)
		c.Go(c.watchDials)
	}
	if checksService {
		c.startTraffic()
	}
	c.Settle()
	if c.DamageTrial {
		c.damageTrial()
	}
	if c.Script != nil {
		c.Script()
	}
	var isFinishing bool
	if checksService && c.hasFastLinks() {
		c.Go(func() { c.watchOutages(&isFinishing) })
	}
	c.perform(steps)
	c.Sleep(c.untilCalm())
	c.Logf("the faults have ended")
	c.Settle()
	c.Counts["checked: progress of a node"] += len(c.Nodes)
	if checksService {
		c.checkCallers()
	}
	if !c.DamageTrial && c.Has("copies are started", 3) {
		c.startCopies()
	}
	if c.Hostile {
		c.outlastMinority()
	}
	// A script has an operator of its own, whose cluster may take no node without further steps.
	if isOrdinary && c.Script == nil && c.hasFastLinks() && len(c.VoterNodes()) >= 3 && c.Has("a node comes back beside a fault", 2) {
		c.comeBackBesideFault()
	}
	isFinishing = true
	c.program.Finish()
	if isOrdinary {
		c.CheckResourcesAtRest(c.program.Goroutines())
		c.checkWorkAtRest()
	}
	if c.Hostile {
		c.Counts["action: delay of a goroutine"] += c.World.Delayed()
	}
	if c.DamageTrial {
		c.Counts[c.trial.outcome]++
	}
}

// hardwareUnit scales the speed of links, disks and goroutines. A fetch timeout above the default does not slow them further,
// since probes and heartbeats have time limits of their own.
func (c *Cluster) hardwareUnit() time.Duration { return min(c.Unit, 2*time.Second) }

// Now returns the time since the start.
func (c *Cluster) Now() time.Duration { return time.Since(c.began) }

func (c *Cluster) untilCalm() time.Duration { return max(0, c.Duration-c.Now()) }

// Calm reports whether the faults have ended.
func (c *Cluster) Calm() bool { return c.untilCalm() == 0 }

// TraceDir returns the directory of an era's recording, below [simhost.SharedDir].
func TraceDir(era int) string { return fmt.Sprint("traces-", era) }

// TraceKey is the key of the digests in the recordings, which hold no secrets.
const TraceKey = "the key of all nodes in a simulated cluster"

// TraceFile returns the file to which a node records, or "".
func (c *Cluster) TraceFile(n *Node) string {
	if !c.Record {
		return ""
	}
	dir := path.Join(simhost.SharedDir, TraceDir(c.Era))
	c.Must(fs.MkdirAll(c.World.Shared, dir))
	return fmt.Sprintf("%s/node-%d.events", dir, n.ID)
}

// Go runs f in a new goroutine, with the lock.
func (c *Cluster) Go(f func()) { go c.Locked(f) }

// Locked runs f with the lock, for a goroutine of the program under test.
func (c *Cluster) Locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	simhost.Outside(f)
}

// CallIn is [Cluster.Call] for code that is a part of a process.
func (c *Cluster) CallIn(p *simhost.Process, units int, f func(context.Context) error) error {
	return c.Call(units, func(ctx context.Context) (err error) {
		p.Run(func() { err = f(ctx) })
		return err
	})
}

// Call runs f without the lock. Its context ends after some units, or with the run if units is 0.
func (c *Cluster) Call(units int, f func(context.Context) error) error {
	ctx := c.ctx
	if units > 0 {
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, time.Duration(units)*c.Unit)
		defer cancel()
	}
	err := func() error {
		c.mu.Unlock()
		defer c.mu.Lock()
		return f(ctx)
	}()
	if c.ctx.Err() != nil {
		runtime.Goexit()
	}
	return err
}

// Sleep releases the lock for d.
func (c *Cluster) Sleep(d time.Duration) {
	c.Call(0, func(ctx context.Context) error {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
		return nil
	})
}

// All runs functions at once, and waits for them.
func (c *Cluster) All(count int, f func(i int)) {
	var running sync.WaitGroup
	for i := range count {
		running.Go(func() { c.Locked(func() { f(i) }) })
	}
	c.Call(0, func(context.Context) error {
		running.Wait()
		return nil
	})
}

// AwaitThat polls a condition. The run fails unless that holds within some time.
func (c *Cluster) AwaitThat(what string, every, patience time.Duration, holds func() bool) {
	for limit := c.Now() + patience; !holds(); c.Sleep(every) {
		if c.Now() > limit {
			c.Failf("stuck", "this has not happened within %v: %s", patience, what)
		}
	}
}

// Until repeats an attempt until it succeeds. The run fails if that takes too long after the faults have ended.
func (c *Cluster) Until(goal string, attempt func() error) {
	deadline := max(c.Now(), c.Duration) + patience*c.Unit
	for err := attempt(); err != nil; err = attempt() {
		if c.Now() > deadline {
			c.Failf("stuck", "cannot %s: %v", goal, err)
		}
		c.Sleep(c.Random.UpTo(c.Unit))
	}
}

// Failf ends the run with a failure, unless it has ended.
func (c *Cluster) Failf(kind, format string, args ...any) {
	if c.ctx.Err() == nil {
		c.Failure = &Failure{kind, fmt.Sprintf(format, args...)}
		c.Logf("%v", c.Failure)
		c.end()
	}
}

// Must fails the run after an error of the simulation's own work, such as copying files.
func (c *Cluster) Must(err error) {
	if err != nil {
		c.Failf("simulator", "%v", err)
	}
}

// Excuse counts a documented reason for which a node has stopped or made no progress.
func (c *Cluster) Excuse(name string) {
	c.Counts["excuse: "+name]++
	c.Logf("excuse: %s", name)
}
