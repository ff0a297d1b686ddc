package recovery

import "github.com/quorate/quorate/checker/contract"

// The properties, bit i for Properties[i].
const (
	MajorityLosesNothing contract.Props = 1 << iota
	KnownCommitsKept
	LossAnnounced
	OneHistory
	LogMatching
	NoCommittedCut
	OneLeaderPerEpoch

	AnnouncedLoss
	UnseenLoss
	SavedByBroker
	OlderEpochChosen
	BrokerFollows

	PartitionsKept
	PartitionLossAnnounced
	OnlyPartitionsShowLoss
	DemotedNodeServes
	RunningVoterTolerated

	SurvivorLeads
	MessageLossAnnounced
	MessagesPromised
	AnnouncedMessageLoss

	VoterKeepsAcknowledged
	RebuildKeepsAcknowledged
	StartKeepsRecords
	FloorByHand
	CutOffSaved
	DamageAnnounced
)

// Properties lists the safety and reachability properties.
var Properties = []contract.Property{
	{Name: "MajorityLosesNothing", Kind: contract.Always, Subject: "Plan", Doc: "with complete copies of a majority of the old voters, the result has every committed record"},
	{Name: "KnownCommitsKept", Kind: contract.Always, Subject: "Plan", Doc: "the result has every record that a copy knows to be committed"},
	{Name: "LossAnnounced", Kind: contract.Always, Subject: "Plan", Doc: "if the result lacks a committed record that a copy has, the plan announces a loss"},
	{Name: "OneHistory", Kind: contract.Always, Subject: "Commit", Doc: "every commit after the plan extends the chosen log and all later commits"},
	{Name: "LogMatching", Subject: "Fetch", Doc: "two running nodes that have the same epoch at an offset agree up to that offset"},
	{Name: "NoCommittedCut", Kind: contract.Always, Subject: "Fetch", Doc: "no node of the new cluster must truncate below its snapshot or high watermark"},
	{Name: "OneLeaderPerEpoch", Kind: contract.Always, Subject: "Fetch", Doc: "no node hears of two leaders of one epoch"},

	{Name: "AnnouncedLoss", Kind: contract.Sometimes, Doc: "the result lacks a committed record that a copy has"},
	{Name: "UnseenLoss", Kind: contract.Sometimes, Doc: "a committed record is lost, and no copy shows it"},
	{Name: "SavedByBroker", Kind: contract.Sometimes, Doc: "all voters are lost, and the broker's copy has every committed record"},
	{Name: "OlderEpochChosen", Kind: contract.Sometimes, Doc: "the most up-to-date copy lacks a committed record, and another is chosen"},
	{Name: "BrokerFollows", Kind: contract.Sometimes, Doc: "the broker learns of a commit of the new quorum"},

	{Name: "PartitionsKept", Kind: contract.Always, Subject: "Demote", Doc: "no step removes a partition of a topic that the result has"},
	{Name: "PartitionLossAnnounced", Kind: contract.Always, Subject: "Plan", Doc: "if a node has a partition of a topic that the result lacks, the plan announces a loss"},
	{Name: "OnlyPartitionsShowLoss", Kind: contract.Sometimes, Doc: "a topic is lost that no copy of the log has, and its partitions show it"},
	{Name: "DemotedNodeServes", Kind: contract.Sometimes, Doc: "a combined node that is no longer a voter follows the new quorum, with its partitions"},
	{Name: "RunningVoterTolerated", Kind: contract.Sometimes, Doc: "the plan goes ahead while one old voter runs without leading"},

	{Name: "SurvivorLeads", Kind: contract.Always, Subject: "Restart", Doc: "a broker that lost its disk does not lead a partition that has a surviving replica"},
	{Name: "MessageLossAnnounced", Kind: contract.Always, Subject: "Restart", Doc: "if the leader lacks an acknowledged message, the plan has announced a loss"},
	{Name: "MessagesPromised", Kind: contract.Sometimes, Doc: "disks are lost, and the plan announces no loss of messages"},
	{Name: "AnnouncedMessageLoss", Kind: contract.Sometimes, Doc: "an acknowledged message is lost, as the plan has announced"},

	{Name: "VoterKeepsAcknowledged", Subject: "Damage", Doc: "a voter that runs has the commits that it has acknowledged, or a floor that reaches them"},
	{Name: "RebuildKeepsAcknowledged", Kind: contract.Always, Subject: "Damage", Doc: "if the result lacks a commit that the voter of a copy has acknowledged, the plan announces a loss"},
	{Name: "StartKeepsRecords", Kind: contract.Always, Subject: "Damage", Doc: "starting a damaged voter does not reduce what any copies can restore of its log"},
	{Name: "FloorByHand", Kind: contract.Sometimes, Doc: "a repair leaves a voter with a floor"},
	{Name: "CutOffSaved", Kind: contract.Sometimes, Doc: "a repair restores a log from records that a start has cut off"},
	{Name: "DamageAnnounced", Kind: contract.Sometimes, Doc: "the plan announces the loss of records that no copy can read"},
}

// Check implements checker.Spec.
func (m *machine) Check(s *State) (violated, reached contract.Props) {
	for i := range numNodes {
		for j := range i {
			a, b := &s.Nodes[i], &s.Nodes[j]
			for at := a.Log.common(b.Log); a.running() && b.running() && at < min(a.Log.End, b.Log.End); at++ {
				violated |= LogMatching.If(a.Log.Records[at].Epoch() == b.Log.Records[at].Epoch())
			}
		}
	}
	return violated, 0
}
