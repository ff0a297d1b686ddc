package programs

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/internal/simulation/decisions"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/leadership"
)

// This file lists what the runs must reach, so that their checks are not vacuous. All results are keys of [Result].Counts.

// These keys show that the checks had something to compare.
const (
	commits      = "checked: equal batches"
	equalStates  = "checked: equal states"
	linearizable = "checked: operation, by porcupine"
)

// goals divides the Sometimes properties of a specification. Any few runs must reach those that it does not list.
type goals struct {
	module     string
	properties []contract.Property
	// rare are those that only a campaign must reach.
	rare []string
	// unreached has the names of those that no run must reach, by reason.
	unreached map[string]string
}

func (g *goals) key(name string) string { return "goal: " + g.module + "/" + name }

// count counts the goals that a run has reached.
func (g *goals) count(counts map[string]int, reached contract.Props) {
	for i, p := range g.properties {
		if reached>>i&1 == 1 {
			counts[g.key(p.Name)]++
		}
	}
}

func (g *goals) expected(campaign bool) (keys []string) {
	exempt := strings.Fields(strings.Join(slices.Collect(maps.Values(g.unreached)), " "))
	if !campaign {
		exempt = append(exempt, g.rare...)
	}
	for _, p := range g.properties {
		if p.Kind == contract.Sometimes && !slices.Contains(exempt, p.Name) {
			keys = append(keys, g.key(p.Name))
		}
	}
	return keys
}

// floorGoals need damage. All but the first are rare.
const floorGoals = "FloorReached FloorLowered VotedWithFloor"

var electionGoals = &goals{
	module: "election", properties: kraft.AllProperties,
	rare: []string{
		"CandidateRestarted", "ChangeTakenBack", "DivergenceFound", "ElectedFromOutside", "EpochLearnedFromResignation",
		"EpochLearnedFromVote", "LeaderReplaced", "LogTruncated", "OutsiderVoted", "SnapshotGone", "SnapshotInstalledOnDiverged",
		"TransferOvertaken", "TransferResumed", "VoteRefusedForStaleLog", "VotedForOutsider",
	},
	unreached: map[string]string{
		"damage trials must reach them instead":              floorGoals,
		"a follower that receives a snapshot sends no fetch": "TransferReplaced",
		"it needs a leader that loses its first record, and a snapshot just before its successor's; a test of impl/core has it": `
			SnapshotInstalledOverLaterEpoch`,
	},
}

// The goals of the other specifications need kraftd.
var (
	bootstrapGoals = &goals{
		module: "bootstrap", properties: bootstrap.Properties,
		rare: []string{"SnapshotInstalled", "StartedOnSnapshot", "ZeroDeleted", "OtherZeroIgnored"},
		unreached: map[string]string{
			"every node is formatted by this version, with a zero checkpoint": `FromLegacy FromDefault FromAncient WarnedOfTwo LegacyDeleted
				AncientIgnored AncientRefused SoftwareUpgraded`,
			"a simulated bootstrap fits into one batch": "OpenTransactionAborted RewrittenAfterAbort RewrittenAfterAbortOnly",
			"the events of setup do not show it": `OrdinaryCommitted UncommittedBootstrapLost FormatRedone ZeroBackAfterCrash ZeroLostByCrash
				EarlierZeroBack MetaLostByCrash LegacyBackAfterCrash`,
		},
	}
	clusterIDGoals = &goals{
		module: "clusterid", properties: clusterid.Properties,
		rare: []string{"AddedWithID", "BecameVoter", "LearnedByFetch", "LearnedFromSnapshot"},
		unreached: map[string]string{
			"it needs a crash or a fault during the adoption of an id, which few runs have": `LearnedAtStart CompletedAtStart
				DirectoryWentOffline WriteFailed`,
			"the simulated operator does not cause it": `LearnedAfterUpgrade EndedWithoutID EndedAtOther JoinedOther StartRefused
				StartedAfterFormat IDDroppedByDowngrade TransactionAborted LeaderDrewID DrawnIDLost`,
			"only an earlier release replicates without an id": "LogDiscarded AddedWithoutID",
			"the events of setup do not show it":               "RenameLost LogTruncated RejectedByOther VoterStands InitialVoterStands PeerErrorSurvived",
		},
	}
	leadershipGoals = &goals{
		module: "leadership", properties: leadership.Properties,
		rare: []string{"ElectedFromELR", "HandedOver", "LastKnownElected", "Moved", "PreferredLeads", "Recovered"},
		unreached: map[string]string{
			"the scripted brokers have no messages": `AckedWhileStopping AckedByISRChange TailTruncated AckedByFetch AckedAlone AckedAgain
				JoinedNewLeader BackAfterCleanStop CrashLosesAcked CrashKeepsAcked AckedUndisturbed SecondReplicated JoinedIdle
				ReadFromFollower StaleResponseDropped FollowerLearned`,
			"one record of the metadata log does not show it": `Rejoined AlterRefused LedAfterCleanStop AlteredWhileFenced Resized MovedAgain
				CutShort`,
		},
	}
)

// ExpectedOfDamage returns what a few damage trials reach, or a campaign of them.
func ExpectedOfDamage(campaign bool) []string {
	keys := []string{simcluster.TrialHealed, linearizable}
	for i, name := range strings.Fields(floorGoals) {
		if campaign || i == 0 {
			keys = append(keys, electionGoals.key(name))
		}
	}
	return keys
}

// ExpectedOfDiscovery returns what a few runs of [Discovery] reach.
func ExpectedOfDiscovery() []string {
	return []string{
		linearizable, clusterIDGoals.key("LearnedByFetch"), clusterIDGoals.key("LearnedFromSnapshot"), clusterIDGoals.key("EndedWithoutID"),
		controllers.NewcomerMisdirected, controllers.NewcomerRestarted, controllers.NewcomerAddedEarly,
		controllers.NewcomerFormatted, controllers.NewcomerDecided, controllers.NewcomerChecked,
	}
}

// Expected returns what a few runs of some programs reach, or a campaign of them.
func Expected(names []string, campaign bool) []string {
	keys := append(electionGoals.expected(campaign), commits, equalStates, linearizable)
	if slices.Contains(names, "kraftd") {
		keys = append(keys, "checked: "+decisions.Accepted, "checked: "+decisions.Refused)
		keys = slices.Concat(keys, bootstrapGoals.expected(campaign), clusterIDGoals.expected(campaign), leadershipGoals.expected(campaign))
	}
	return keys
}
