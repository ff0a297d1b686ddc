package repair

import "github.com/quorate/quorate/checker/module"

const paper = "Alagappan et al., FAST 2018"

var mutations = []module.Mutated[Rules]{
	module.Bug("truncates-at-damage", "a voter truncates its log at the damage, and fetches the rest again", paper,
		"It votes before it has fetched, for a voter that never had the committed record.",
		"repair", "CommittedKept", 5, func(r *Rules) { r.TruncateAtDamage = true }),
	module.Bug("damaged-starts-empty", "a damaged voter deletes its files and starts empty", paper,
		"It forgets a committed record and its vote, and elects a voter that has seen neither.",
		"repair", "CommittedKept", 5, func(r *Rules) { r.StartEmpty = true }),
	module.Bug("damage-is-torn-tail", "damage above the recovery point is cut off as a torn write", paper,
		"The recovery point is stale, and the voter has acknowledged the record. It elects a voter without it.",
		"repair", "CommittedKept", 5, func(r *Rules) { r.CutAnyTail = true }),
	module.Bug("point-rebuilt-from-log", "a lost recovery point is set to the end of the readable log", "",
		"The end of the log is damaged too, and nothing shows any more that the voter had acknowledged it.",
		"repair-twice", "CommittedKept", 6, func(r *Rules) { r.RebuildPoint = true }),
	module.Bug("copy-by-offset", "a damaged record is replaced by any copy with its offset", "",
		"The copy is an uncommitted record of another epoch.",
		"repair-epochs", "CommittedKept", 7, func(r *Rules) { r.IgnoreEpochs = true }),
	module.Bug("deposed-leader-trusted", "a damaged voter takes the log of any leader", "",
		"That leader is deposed, and lacks a record that the voter has acknowledged to its successor.",
		"repair-epochs", "CommittedKept", 6, func(r *Rules) { r.TrustAnyLeader = true }),
	module.Bug("majority-settles", "the answers of a majority decide that a damaged record is not needed", "",
		"The only other voter with the committed record has not answered.",
		"repair", "CommittedKept", 7, func(r *Rules) { r.AskMajority = true }),
	module.Bug("asks-once", "a damaged voter asks each peer once", "",
		"A follower answers, and then lets the leader commit. The leader crashes before its flush, and answers without the record.",
		"repair-unflushed", "CommittedKept", 9, func(r *Rules) { r.AskOnce = true }),
	module.Bug("epoch-from-log", "a voter that has lost its election state continues in the last epoch of its log", "",
		"It has voted in a later epoch, and does so again.",
		"repair", "VotesOnce", 4, func(r *Rules) { r.EpochFromLog = true }),
	module.Bug("keeps-every-record", "a voter waits for a copy of every record that it had", "",
		"No other voter has fetched the damaged record, so it waits for ever.",
		"repair", "Recovers", 2, func(r *Rules) { r.KeepEveryRecord = true }),
}
