package programs

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/internal/simulation/decisions"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/spec/kraft"
)

// This file lists what the runs must reach, so that their checks are not vacuous. All results are keys of [Result].Counts.

// These keys show that the checks had something to compare.
const (
	commits      = "checked: equal batches"
	bootstraps   = "checked: bootstrap written"
	adoptions    = "checked: cluster id adopted"
	equalStates  = "checked: equal states"
	linearizable = "checked: operation, by porcupine"
)

func goalKey(name string) string { return "goal: " + name }

// All goals of the specification are expected of any few runs, unless they are listed here.
var (
	// floorGoals need damage. All but the first are rare.
	floorGoals = []string{"FloorReached", "FloorLowered", "VotedWithFloor"}
	// rareGoals are those that only a campaign must reach.
	rareGoals = []string{
		"CandidateRestarted", "ChangeTakenBack", "DivergenceFound", "ElectedFromOutside", "EpochLearnedFromResignation",
		"EpochLearnedFromVote", "LeaderReplaced", "LogTruncated", "OutsiderVoted", "SnapshotGone", "SnapshotInstalledOnDiverged",
		"SnapshotInstalledOverLaterEpoch", "TransferOvertaken", "TransferReplaced", "TransferResumed", "VoteRefusedForStaleLog",
		"VotedForOutsider",
	}
	// unreachedGoals has the reasons why even a campaign may not reach a goal.
	unreachedGoals = map[string]string{}
)

// ExpectedOfDamage returns what a few damage trials reach, or a campaign of them.
func ExpectedOfDamage(campaign bool) []string {
	keys := []string{simcluster.TrialHealed, linearizable}
	for i, name := range floorGoals {
		if campaign || i == 0 {
			keys = append(keys, goalKey(name))
		}
	}
	return keys
}

// Expected returns what a few runs of some programs reach, or a campaign of them.
func Expected(names []string, campaign bool) []string {
	keys := []string{commits, equalStates, linearizable}
	for _, p := range kraft.AllProperties {
		isExempt := slices.Contains(floorGoals, p.Name) || unreachedGoals[p.Name] != "" || !campaign && slices.Contains(rareGoals, p.Name)
		if p.Kind == contract.Sometimes && !isExempt {
			keys = append(keys, goalKey(p.Name))
		}
	}
	if slices.Contains(names, "kraftd") {
		keys = append(keys, bootstraps, adoptions, "checked: "+decisions.Accepted, "checked: "+decisions.Refused)
	}
	return keys
}
