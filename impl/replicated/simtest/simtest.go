// Package simtest tests a [replicated.StateMachine] on a simulated cluster. The nodes are the production code, from
// [replicated.Open] on. The clock, the network and the disks are simulated, so no socket or file is opened. Nodes
// crash, pause and lose unflushed writes, disks fail and fill up, and the network is slow and partitioned.
//
// [Run] checks that all replicas execute each command once, return the same results and have the same states, that
// the history is linearizable, and that every node recovers after the faults. [Operate] adds an operator's actions
// and a failing machine.
//
// A seed determines the faults and the clients' choices. Go schedules the nodes' goroutines, so two runs of a seed
// can differ, and an error lists what happened. All functions of a [Config], and the machines, are called one at a
// time on the caller's goroutine, where they see the real clock. The exception serves databases whose writes wait for their open
// views: if a call takes a second, the functions that Snapshot has returned are called beside it, as a real node would.
// Once that has happened, 5 ms suffice. A call that has not returned after ten seconds is logged with its stack.
package simtest

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/embedded"
)

// Op is an operation of a client: a command or a query.
type Op struct {
	Query bool
	Input []byte
}

// Config configures a run. New, Next and Model are required.
type Config struct {
	Seed uint64
	// New returns an empty machine. A [replicated.DiskMachine] needs new storage for each call. It outlives a
	// crash of its node, and resumes from its index. After a power failure, a new one repeats its calls up to the last
	// Sync and some after that. Any other machine is new at each start of a node.
	New func() replicated.StateMachine
	// Next returns a client's next operation. It must take all randomness from r.
	Next func(r *rand.Rand) Op
	// Model specifies the machine. Its Step gets an [Op] as input, and the result as a []byte.
	Model porcupine.Model
	// State, if not nil, returns a machine's state, with equal bytes for equal states. By default, replicas must
	// write snapshots that have the same bytes in some order, unless one machine's snapshots already vary.
	State func(replicated.StateMachine) []byte
	// Nodes is the number of voters, 1 to 9. The default is 3.
	Nodes int
	// Clients is the number of concurrent clients. The default is 4.
	Clients int
	// Duration is the virtual time during which faults are injected. The default is 5 seconds.
	Duration time.Duration
}

// Report describes a run.
type Report struct {
	// History has the operations that took effect, with times in virtual microseconds.
	History []porcupine.Operation
	// Retries counts repeated attempts, and Restores the snapshots that machines loaded.
	Retries, Restores   int
	Crashes, Partitions int
	// StatesCompared counts the comparisons of two replicas' states. If it is 0, set [Config].State.
	StatesCompared int
	// Actions lists the operator's actions, and SnapshotErrors counts the injected failures. Only [Operate] sets them.
	Actions        []string
	SnapshotErrors int
}

// checkTimeout bounds porcupine's search.
const checkTimeout = 5 * time.Minute

// complete validates the configuration and fills in its defaults.
func (cfg *Config) complete() error {
	if cfg.New == nil || cfg.Next == nil || cfg.Model.Init == nil || cfg.Model.Step == nil && cfg.Model.StepContext == nil {
		return errors.New("simtest: Config needs New, Next, and a Model with Init and Step")
	}
	if cfg.Clients < 0 || cfg.Duration < 0 {
		return errors.New("simtest: Config.Clients and Config.Duration must not be negative")
	}
	if cfg.Nodes < 0 || cfg.Nodes > 9 {
		return fmt.Errorf("simtest: Config.Nodes is %d: want 1 to 9", cfg.Nodes)
	}
	cfg.Nodes, cfg.Clients, cfg.Duration = cmp.Or(cfg.Nodes, 3), cmp.Or(cfg.Clients, 4), cmp.Or(cfg.Duration, 5*time.Second)
	return nil
}

// Run runs one simulation. The error names the seed and the failure. It must not be called inside synctest.Test.
func Run(cfg Config) (Report, error) { return simulate(cfg, false) }

// Operate is [Run] with an operator, who restarts, adds, removes, replaces and moves nodes, moves the leadership, and
// restores the cluster from a backup or a survivor. Machines also stall, and snapshots fail. The history leaves out
// what a restore may lose.
func Operate(cfg Config) (Report, error) { return simulate(cfg, true) }

const (
	// fetchTimeout is short, so that a few seconds have several elections.
	fetchTimeout = 200 * time.Millisecond
	// clientPause is the longest time between two operations of a client.
	clientPause = 40 * time.Millisecond
)

func simulate(cfg Config, operator bool) (Report, error) {
	if err := cfg.complete(); err != nil {
		return Report{}, err
	}
	program := &embedded.Program{
		New: cfg.New, State: cfg.State, Clients: cfg.Clients, Pause: clientPause,
		Next: func(r *rand.Rand) embedded.Op { return embedded.Op(cfg.Next(r)) }}
	run := runBeside(program, simcluster.Config{
		Seed: cfg.Seed, Voters: cfg.Nodes, Unit: fetchTimeout, Duration: cfg.Duration, Operator: operator,
	})
	report := Report{
		History: program.History(), Retries: program.Retries, Restores: program.Restores,
		StatesCompared: program.StatesCompared(), SnapshotErrors: program.SnapshotErrors,
	}
	for i, op := range report.History {
		report.History[i].Input = Op(op.Input.(embedded.Op))
	}
	var events []string
	for _, e := range run.Performed {
		events = append(events, e.String())
		switch e.Name {
		case "kill", "power", "power-all", "crash-soon", "crash-next-starts":
			report.Crashes++
		case "one-way", "isolate", "partition":
			report.Partitions++
		}
	}
	if operator {
		report.Actions = events
	}
	var err error
	if run.Failure != nil {
		err = fmt.Errorf("simtest: seed %d: %s", cfg.Seed, run.Failure.Message)
	} else {
		err = checkHistory(cfg, report.History)
	}
	if err != nil && len(events) > 0 {
		err = fmt.Errorf("%w. The actions were: %s", err, strings.Join(events, "; "))
	}
	return report, err
}

// runBeside simulates in another goroutine, and makes the workload's calls in this one. A machine may then use real
// sockets and start goroutines, which would stop the virtual clock. That clock stands still during a call.
func runBeside(program *embedded.Program, cfg simcluster.Config) (run *simcluster.Cluster) {
	calls, returned := make(chan func()), make(chan struct{})
	program.Invoke = func(call func()) {
		calls <- call
		<-returned
	}
	go func() {
		defer close(calls)
		run = simcluster.Run(cfg, program)
	}()
	w := newWatchdog(program.ReleaseViews)
	for call := range calls {
		w.watch(call)
		returned <- struct{}{}
	}
	program.ReleaseViews() // a database may wait for them when it is closed
	return run
}

func checkHistory(cfg Config, history []porcupine.Operation) error {
	switch porcupine.CheckOperationsTimeout(cfg.Model, history, checkTimeout) {
	case porcupine.Illegal:
		return fmt.Errorf("simtest: seed %d: the history is not linearizable: no order of the operations explains %s", cfg.Seed, firstIllegal(cfg.Model, history))
	case porcupine.Unknown:
		return fmt.Errorf("simtest: seed %d: no verdict on %d operations within %v: use fewer clients, or give the model a Partition", cfg.Seed, len(history), checkTimeout)
	}
	return nil
}

// firstIllegal describes the earliest-returning operation that is not part of any longest linearizable prefix.
func firstIllegal(model porcupine.Model, history []porcupine.Operation) string {
	_, info := porcupine.CheckOperationsVerbose(model, history, checkTimeout)
	explained := map[[2]int64]bool{}
	for _, partition := range info.PartialLinearizationsOperations() {
		for _, prefix := range partition {
			for _, op := range prefix {
				explained[[2]int64{int64(op.ClientId), op.Call}] = true
			}
		}
	}
	for _, op := range history {
		if !explained[[2]int64{int64(op.ClientId), op.Call}] {
			return fmt.Sprintf("the result %.200q of %.200q, which client %d got at %d us", op.Output, op.Input.(Op).Input, op.ClientId, op.Return)
		}
	}
	return "all results together"
}
