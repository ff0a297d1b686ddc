package system

import (
	"errors"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
	kraftsystem "github.com/quorate/quorate/spec/kraft/system"
)

// The five concerns.
const (
	Election  = "election"
	Commit    = "commit"
	Bootstrap = "bootstrap"
	Snapshot  = "snapshot"
	ClusterID = "cluster-id"
)

// Five lists all five concerns.
var Five = []string{Election, Commit, Bootstrap, Snapshot, ClusterID}

// Module lists the models and mutations of the composition.
func Module() *module.Module { return module.Of(&listing) }

// unused lists the actions that no composed model takes. The KRaft models cover them.
var unused = withKIPs(
	"CheckQuorumResign", "LeaveResigned", "StartRead", "ServeRead", "LoseDisk",
	"HandleBeginQuorumEpochResponse", "Duplicate", "CloseConnection",
	"HandleEndQuorumEpochResponse",
	"UpdateVoter", "UpgradeKRaftVersion",
	"SkipEpochs", "QueueAppend", "WriteQueued", "BeginSnapshot", "FinishSnapshot", "RestoreOldDisk",
)

func withKIPs(actions ...string) []string {
	for _, a := range runner.ActionsOfKIPs() {
		actions = append(actions, a.String())
	}
	return actions
}

var listing = module.Listing[Model, composed.Rules]{
	Name: "composed", Doc: "election, commit, bootstrap, snapshot and cluster ids combined",
	Actions: actionNames, Mutants: unused, Properties: AllProperties,
	Guards: composed.GuardNames(), GuardsOf: func(a uint8) []module.Guard { return composed.GuardsOf(composed.Action(a)) }, Example: "AppendChunk.InClaimedEpoch",
	Models: Models, Mutations: Mutations, Pins: pins, Pinned: "spec/composed/system/pins.go", Clean: composed.CleanRules,
	Lives: lives, LivePinned: "spec/composed/system/live.go",
	About: func(m *Model) module.Model {
		return module.Model{Name: m.Name, Why: m.Why, Constants: m.constants(), Deep: m.Deep, Unsafe: m.Unsafe, Of: m.Of, Meets: m.Meets}
	},
	Constants: []module.Constant[Model]{
		module.Number("epochs", 1, 6, func(m *Model) *kraft.Epoch { return &m.Epochs }),
		module.Number("records", 0, 9, func(m *Model) *uint8 { return &m.Records }),
		module.Number("crashes", 0, 9, func(m *Model) *uint8 { return &m.Crashes }),
		module.Number("snapshots", 0, composed.MaxHeld, func(m *Model) *uint8 { return &m.Snapshots }),
		module.Number("in-flight", 1, contract.MaxMessages, func(m *Model) *int { return &m.InFlight }),
		module.Switch("transactions", func(m *Model) *bool { return &m.Transactions }),
		module.Switch("lazy-standbys", func(m *Model) *bool { return &m.LazyStandbys }),
		module.Switch("no-election", func(m *Model) *bool { return &m.NoElection }),
		module.Switch("no-commit", func(m *Model) *bool { return &m.NoCommit }),
		module.Switch("no-bootstrap", func(m *Model) *bool { return &m.NoBootstrap }),
		module.Switch("no-snapshot", func(m *Model) *bool { return &m.NoSnapshot }),
		module.Switch("no-cluster-id", func(m *Model) *bool { return &m.NoClusterID }),
		module.Number("removes", 0, 2, func(m *Model) *uint8 { return &m.Removes }),
		replicas("changing", func(m *Model) *kraft.Set { return &m.Changing }),
		replicas("crashing", func(m *Model) *kraft.Set { return &m.Crashing }),
		replicas("snapshotting", func(m *Model) *kraft.Set { return &m.Snapshotting }),
		replicas("timing-out", func(m *Model) *kraft.Set { return &m.TimingOut }),
		module.Switch("whole-fetches", func(m *Model) *bool { return &m.WholeFetches }),
		module.Switch("late-observers", func(m *Model) *bool { return &m.LateObservers }),
		module.Number("adds", 0, 2, func(m *Model) *uint8 { return &m.Adds }),
		module.Switch("other-cluster", func(m *Model) *bool { return &m.OtherCluster }),
		module.Switch("operator", func(m *Model) *bool { return &m.Operator }),
		module.Switch("earlier", func(m *Model) *bool { return &m.Earlier }),
		module.Switch("r2", func(m *Model) *bool { return &m.R2 }),
		module.Switch("any-in-flight", func(m *Model) *bool { return &m.AnyInFlight }),
		module.Switch("downgrades", func(m *Model) *bool { return &m.Downgrades }),
		module.Switch("sets", func(m *Model) *bool { return &m.Sets }),
		module.Switch("merge-flush", func(m *Model) *bool { return &m.MergeFlush }),
		ofReplicas("stand"), ofReplicas("immediate"), ofReplicas("silent"),
	},
	Check: (*Model).check, Release: asReleased,
	Swarm: &swarm,
	New: func(m *Model, r *composed.Rules, d module.Drop) module.Subject {
		r.Drop = d
		return module.Interned(NewSystem(m, r))
	},
}

// Without makes some rules treat a guard as true. It is named as Action.Guard.
func Without(r *composed.Rules, guard string) (err error) {
	r.Drop, err = listing.GuardNamed(guard)
	return err
}

// ofReplicas returns a constant of package kraft.
func ofReplicas(name string) module.Constant[Model] {
	c, _ := module.Named(kraftsystem.Constants, func(c *kraftsystem.Constant) bool { return c.Name == name })
	get := func(m *Model) string { return c.Get(&m.Model) }
	return module.Text(name, c.Values, get, func(m *Model, text string) error { return c.Set(&m.Model, text) })
}

// replicas returns a constant that restricts something to some replicas.
func replicas(name string, of func(*Model) *kraft.Set) module.Constant[Model] {
	get := func(m *Model) string {
		if *of(m) == 0 {
			return "all"
		}
		return strings.Join(strings.Split(strings.Trim(of(m).String(), "{}"), ""), ",")
	}
	return module.Text(name, "replicas, as A,B or all", get, func(m *Model, text string) error {
		set, err := m.ReplicaSet(text)
		switch {
		case err == nil && set == 0:
			return errors.New("name at least one replica")
		case set == kraft.All(m.Size()):
			set = 0
		}
		*of(m) = set
		return err
	})
}

// swarm walks through the deep model of all five concerns, mostly without its restrictions.
var swarm = module.Swarm{
	Base: "kafka4-five-concerns", Models: 16, Behaviours: 24, Depth: 100,
	Weights: map[string]float64{"BecomeProspective": 0.3, "Crash": 0.2},
	Features: [][]string{
		{"transactions=0", "transactions=1"},
		{"lazy-standbys=1", "lazy-standbys=0"},
		{"records=1", "records=2"},
		{"snapshots=1", "snapshots=2"},
		{"snapshotting=C", "snapshotting=all"},
		{"crashes=1", "crashes=2"},
		{"crashing=A", "crashing=all"},
		{"timing-out=C", "timing-out=all"},
		{"whole-fetches=1", "whole-fetches=0"},
		{"late-observers=1", "late-observers=0"},
		{"removes=1 changing=B", "removes=1 changing=all"},
		{"other-cluster=0", "other-cluster=1"},
		{"operator=0", "operator=1"},
		{"earlier=0", "earlier=1"},
	},
}
