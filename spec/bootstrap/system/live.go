package system

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/bootstrap"
)

// This file has the liveness properties.

// Atomic propositions for the liveness properties.
const (
	bootstrapped contract.Atoms = 1 << iota // a bootstrap has taken effect
	served                                  // a controller is active, with a metadata.version
	usable                                  // no controller has only an unusable file
	led                                     // all controllers are up, and one leads the latest epoch
)

var atomNames = []string{"bootstrapped", "served", "usable", "led"}

// Liveness implements liveness.Spec. It returns nil, since each of [Lives] has its own.
func (m *machine) Liveness() *contract.Liveness { return nil }

// Atoms implements liveness.Spec.
func (m *machine) Atoms(s *bootstrap.State) (set contract.Atoms) {
	took := bootstrap.EffectOf(&s.Committed, s.HighWatermark)
	if stable := took.Stable(); stable.Version != bootstrap.NoContent && stable.Version == stable.Rest {
		set |= bootstrapped
	}
	newest, up, leader := uint8(0), true, -1
	set |= usable
	for i := range m.model.Controllers {
		c := &s.C[i]
		if c.Legacy == bootstrap.Ancient && c.Zero.Content() == bootstrap.NoContent {
			set &^= usable
		}
		newest, up = max(newest, c.Epoch), up && c.Up == bootstrap.Yes
		if c.Up == bootstrap.Yes && c.Leading == bootstrap.Yes && (leader < 0 || c.Epoch > s.C[leader].Epoch) {
			leader = i
		}
		if at := c.ImageAt(c.Log.End()); c.Phase == bootstrap.Active && at.Tx == bootstrap.No && at.Version != bootstrap.NoContent {
			set |= served
		}
	}
	set |= led.If(up && leader >= 0 && s.C[leader].Epoch == newest)
	return set
}

var liveProperties = []contract.LivenessProperty{
	{Name: "BootstrapWritten", Form: contract.LeadsTo, P: usable, Q: bootstrapped, Doc: "a bootstrap takes effect in the end, if there is one that can be used"},
	{Name: "LeaderServes", Form: contract.LeadsTo, P: usable, Q: served, Doc: "some controller always becomes active again, with a metadata.version"},
}

// Lives lists the liveness models.
var Lives = []module.Live{
	{
		Name: "live-bootstrap", Why: "one controller, whatever files it has, and power that is lost at any point, twice",
		Model: "bootstrap-cases", Set: []module.Setting{{Name: "crashes", Value: "2"}, {Name: "epochs", Value: "3"}, {Name: "records", Value: "0"}},
		Pin: module.LivePin{Distinct: 24310, Suffix: 24059, Fair: 350},
		Liveness: &contract.Liveness{
			Atoms: atomNames, Properties: liveProperties,
			Fair:    module.Fair(1, bootstrap.Start, bootstrap.Elect, bootstrap.AppendLeaderChange, bootstrap.Claim, bootstrap.Activate, bootstrap.AppendChunk, bootstrap.Commit, bootstrap.Replay),
			Finally: contract.Finally{Always: usable, Never: []contract.StepSet{module.Steps(bootstrap.Crash)}},
			Limits:  []contract.StepLimit{{Bound: boundNames[boundCrashes], Steps: module.Steps(bootstrap.Crash)}},
			Assumes: "each controller has a usable bootstrap; in the end no power is lost; each step that stays possible is taken",
		},
		Mutations: []module.LiveMutation{
			{ID: "zero-as-committed", Property: "BootstrapWritten", Stem: 6},
			{ID: "control-records-count", Property: "BootstrapWritten", Stem: 6},
			{ID: "begin-counts", Property: "BootstrapWritten", Stem: 17},
			{ID: "version-inside-counts", Property: "BootstrapWritten", Stem: 18},
			{ID: "abort-only", Property: "BootstrapWritten", Stem: 17},
			{ID: "end-not-written", Property: "BootstrapWritten", Stem: 11},
		},
	},
	{
		Name: "live-bootstrap-failover", Why: "three controllers: A leads, then C, from any point of a bootstrap transaction on",
		Model: "bootstrap-failover", Set: []module.Setting{{Name: "epochs", Value: "2"}},
		Pin: module.LivePin{Distinct: 6406, Suffix: 5976, Fair: 8},
		Liveness: &contract.Liveness{
			Atoms: atomNames, Properties: liveProperties,
			Fair:    module.Fair(3, bootstrap.Start, bootstrap.AppendLeaderChange, bootstrap.Claim, bootstrap.Activate, bootstrap.AppendChunk, bootstrap.Commit, bootstrap.Truncate, bootstrap.Replicate),
			Finally: contract.Finally{Always: led, Never: []contract.StepSet{module.Steps(bootstrap.Elect)}},
			Limits:  []contract.StepLimit{{Bound: boundNames[boundEpochs], Steps: module.Steps(bootstrap.Elect)}, {Bound: boundNames[boundStand], Steps: module.Steps(bootstrap.Elect)}},
			Assumes: "in the end the leader of the latest epoch stays; each step that stays possible is taken",
		},
		Mutations: []module.LiveMutation{
			{ID: "abort-only", Property: "BootstrapWritten", Stem: 24},
		},
	},
}
