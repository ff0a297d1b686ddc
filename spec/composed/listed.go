package composed

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/kraft"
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

// Deprecated: use Module.
func Concern() *module.Module { return Module() }

// unused lists the actions that no composed model takes. The KRaft models cover them.
var unused = []string{
	"BecomeProspective", "AbandonPreVote", "CheckQuorumResign", "Resign", "LeaveResigned", "StartRead", "ServeRead", "LoseDisk",
	"HandleBeginQuorumEpochResponse", "Duplicate", "CloseConnection",
	"SendEndQuorumEpoch", "HandleEndQuorumEpochRequest", "HandleEndQuorumEpochResponse",
	"AddVoter", "RemoveVoter", "UpdateVoter", "UpgradeKRaftVersion",
}

var listing = module.Listing[Model, Rules]{
	Name: "composed", Doc: "election, commit, bootstrap, snapshot and cluster ids combined",
	Actions: actionNames, Mutants: unused, Properties: Properties,
	Models: Models, Mutations: Mutations, Pins: pins, Pinned: "spec/composed/pins.go", Clean: CleanRules,
	About: func(m *Model) module.Model {
		return module.Model{Name: m.Name, Why: m.Why, Constants: m.constants(), Deep: m.Deep, Unsafe: m.Unsafe, Of: m.Of, Meets: m.Meets}
	},
	Constants: []module.Constant[Model]{
		module.Number("epochs", 1, 6, func(m *Model) *kraft.Epoch { return &m.Epochs }),
		module.Number("records", 0, 9, func(m *Model) *uint8 { return &m.Records }),
		module.Number("crashes", 0, 9, func(m *Model) *uint8 { return &m.Crashes }),
		module.Number("snapshots", 0, maxHeld, func(m *Model) *uint8 { return &m.Snapshots }),
		module.Number("in-flight", 1, contract.MaxMessages, func(m *Model) *int { return &m.InFlight }),
		module.Switch("transactions", func(m *Model) *bool { return &m.Transactions }),
		module.Switch("lazy-standbys", func(m *Model) *bool { return &m.LazyStandbys }),
		module.Switch("no-election", func(m *Model) *bool { return &m.NoElection }),
		module.Switch("no-commit", func(m *Model) *bool { return &m.NoCommit }),
		module.Switch("no-bootstrap", func(m *Model) *bool { return &m.NoBootstrap }),
		module.Switch("no-snapshot", func(m *Model) *bool { return &m.NoSnapshot }),
		module.Switch("no-cluster-id", func(m *Model) *bool { return &m.NoClusterID }),
	},
	New: func(m *Model, r *Rules, _ module.Drop) module.Subject { return module.Interned(newSystem(m, r)) },
}
