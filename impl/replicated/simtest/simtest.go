// Package simtest tests a [replicated.StateMachine] on a simulated cluster, in memory and on a virtual
// clock. Nodes crash, pause, lose unflushed writes and install snapshots, and the network loses, delays and
// partitions. Everything follows from a seed.
//
// The replica core, the log and the sessions are the production code. Clients send their operations to
// random nodes and retry them; simulated messages replace the forwarding over TCP. [Run] checks that all
// replicas return the same results and have the same states, and that the history is linearizable.
//
// [Operate] makes the same checks on real nodes, under an operator's actions and a failing machine.
package simtest

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/impl/replicated/internal/session"
	"github.com/quorate/quorate/impl/sim"
)

// Op is an operation of a client: a command or a query.
type Op struct {
	Query bool
	Input []byte
}

// Config configures a run. New, Next and Model are required.
type Config struct {
	Seed uint64
	// New returns an empty machine. It is called for each start of a node. A [replicated.DiskMachine] is
	// tested through ApplyAt, Snapshot and Restore, but does not resume from its storage.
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
	// Duration is the time during which faults are injected. The default is 5 seconds.
	Duration time.Duration
}

// Report describes a run.
type Report struct {
	// History has the completed operations, with times in virtual microseconds.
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
	cfg.New, cfg.State = withApply(cfg.New), unwrapping(cfg.State)
	cfg.Nodes, cfg.Clients, cfg.Duration = cmp.Or(cfg.Nodes, 3), cmp.Or(cfg.Clients, 4), cmp.Or(cfg.Duration, 5*time.Second)
	return nil
}

// Run runs one simulation. The error names the seed and the failure.
func Run(cfg Config) (Report, error) {
	if err := cfg.complete(); err != nil {
		return Report{}, err
	}
	a := &application{
		cfg: cfg, random: rand.New(rand.NewPCG(cfg.Seed, 0)), states: states{encode: cfg.State},
		machines: map[int]*session.Machine{}, users: map[int]replicated.StateMachine{}, results: map[int64][]byte{},
	}
	stats, err := sim.Run(sim.Config{
		Seed: cfg.Seed, Voters: cfg.Nodes, Observers: -1, Clients: 1, PreVote: sim.On, Duration: sim.Time(cfg.Duration.Microseconds()),
		Snapshots: true, Pauses: true, Pipeline: true, Application: a,
	}, sim.Sinks{})
	a.Crashes, a.Partitions, a.StatesCompared = int(stats.Crashes), int(stats.Partitions), a.states.compared
	if err != nil {
		return a.Report, err
	}
	return a.Report, checkHistory(cfg, a.History)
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

func differentResults(command, first, again []byte) error {
	return fmt.Errorf("the command %.200q returned %.200q and, when applied again, %.200q: Apply is not deterministic, or Snapshot and Restore lose state", command, first, again)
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
