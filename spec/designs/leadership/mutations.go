package leadership

import "github.com/quorate/quorate/checker/module"

var bug = module.Bug[Rules]

// Mutations lists past bugs of Kafka. Each breaks one rule, and is caught by its consequences.
var Mutations = []module.Mutated[Rules]{
	bug("KAFKA-13173", "two sessions that expire together are each handled as if the other broker were alive", "KAFKA-13173",
		"A and B die together. Handling A's expiry makes B the leader, and handling B's expiry leaves A in the ISR. The second change undoes the first, so a dead broker whose session has already expired is the leader.",
		"leadership-sessions", "LeaderHasSession", 1, func(r *Rules) { r.Together = true }),
	bug("KAFKA-13916", "a fenced replica may join the ISR", "KAFKA-13916, KIP-841",
		"C has caught up, the leader requests its addition to the ISR, and C crashes. C is fenced and then joins the ISR. Its return changes nothing, because fencing should already have removed it. C has lost its log, and is elected.",
		"leadership-sessions", "AckedSurvives", 11, func(r *Rules) {
			r.MayJoin = func(c *Controller, b int, life Life) bool { return c.Registered>>b&1 == 1 && life != EarlierLife }
			r.Removes = func(c *Controller, b int) bool { return c.Fenced>>b&1 == 0 }
		}),
	bug("KAFKA-14617", "a replica may join the ISR on the basis of its previous incarnation's log", "KAFKA-14617, KIP-903",
		"B has caught up, and the leader requests its addition to the ISR. B crashes, loses its log, and registers again before the request arrives. B is then in the ISR without a message that the ISR has acknowledged.",
		"leadership", "AckedSurvives", 11, func(r *Rules) {
			r.MayJoin = func(c *Controller, b int, _ Life) bool { return c.active().Has(int8(b)) }
		}),
	bug("KAFKA-15221", "the progress of a replica's previous incarnation counts for the current one", "KAFKA-15221",
		"B has caught up, crashes, and returns with an empty log. The leader sees the old progress and the new broker epoch, and requests B's addition with that epoch.",
		"leadership", "AckedSurvives", 11, func(r *Rules) {
			r.Names = func(*Broker, int) Life { return PresentLife }
		}),
	bug("KAFKA-15021", "the leader waits for a replica that has left the ISR and may not come back", "KAFKA-15021",
		"B is in controlled shutdown, and fetches no more. It was in sync a moment ago, so the leader waits for it. Producers time out.",
		"leadership-shutdown", "AckedWhileStopping", 0, func(r *Rules) {
			r.Counts = func(n *Broker, stopping Set) Set { return Set(n.ISR|n.Pending) | stopping }
		}),
	bug("KAFKA-18106", "a broker that comes back before its session has ended changes nothing", "KAFKA-18106",
		"A leads, crashes, loses its log, and returns immediately. It is still the leader, in the same epoch.",
		"leadership", "AckedSurvives", 5, func(r *Rules) { r.Removes = func(*Controller, int) bool { return false } }),
	bug("KAFKA-18635", "unclean shutdowns are never detected", "KAFKA-18635, KAFKA-15586",
		"B was the last one in the ISR, crashes, and loses the end of its log. It comes back as if it had stopped cleanly: it is an eligible leader replica, and is elected.",
		"leadership", "AckedSurvives", 10, func(r *Rules) { r.WasClean = func(*Broker) bool { return true } }),
	bug("KAFKA-19522", "the last known leader is elected while it is fenced", "KAFKA-19522",
		"The ISR and the ELR are empty. Another broker returns, and the last known leader is elected although it is dead. It has no session that could expire.",
		"leadership", "LeaderHasSession", 7, func(r *Rules) {
			r.LastKnownMayLead = func(*Partition, *Target) bool { return true }
		}),
	bug("KAFKA-18138", "a new controller does not know whose sessions may end", "KAFKA-18138",
		"A leads, and dies together with the controller. The next controller starts A's session timer only after a heartbeat from A, so A leads forever.",
		"leadership-deposed", "LeaderHasSession", 1, func(r *Rules) { r.Watches = false }),
	bug("KAFKA-7128", "a replica counts as caught up when it reaches a new leader's outdated high watermark", "KAFKA-7128",
		"B is elected and does not yet know the previous high watermark. C lacks the last message but has reached B's high watermark. C joins the ISR, and is elected.",
		"leadership-sessions", "AckedSurvives", 13, func(r *Rules) {
			r.CaughtUp = func(n *Broker, f int) bool { return n.With[f] != UnknownLife && n.Has[f] >= n.HighWatermark }
		}),
	bug("KAFKA-15583", "messages are committed by an ISR below min.insync.replicas", "KAFKA-15583, KIP-966",
		"The ISR shrinks to A while a message waits, which is committed then by A alone. A crashes, and an eligible leader replica is elected that does not have it.",
		"leadership", "AckedSurvives", 8, func(r *Rules) { r.MayCommit = func(*Broker, uint8) bool { return true } }),
	bug("KAFKA-16540", "changing min.insync.replicas does not clear the ELR", "KAFKA-16540",
		"The ISR is A, the ELR is B. min.insync.replicas becomes 1, and A commits a message alone. A crashes, and B is elected.",
		"leadership-min-isr", "AckedSurvives", 6, func(r *Rules) { r.ClearsELR = false }),
	bug("KAFKA-15665", "a reassignment ends before the new replicas are in sync", "KAFKA-15665",
		"A message is on A and B. The partition moves to A and C. B is dropped at once, when A alone has the message. A crashes and loses it.",
		"leadership-move", "UncleanAsPromised", 6, func(r *Rules) {
			r.Completes = func(t *Target) bool { return t.ISR&^t.Removing != 0 }
		}),
	bug("KAFKA-13091", "the high watermark stays where it was when the ISR shrinks", "KAFKA-13091",
		"A message waits for a replica that is too slow. The replica leaves the ISR, and the message is never checked again.",
		"leadership-sessions", "AckedByISRChange", 0, func(r *Rules) { r.CommitsAnew = false }),
	bug("KAFKA-6361", "a follower keeps messages that its leader does not have", "KAFKA-6361, KAFKA-1211, KIP-279",
		"B has a message from an old leader where the new leader has a different one. B keeps fetching after it, and claims to have every message.",
		"leadership-late", "AckedSurvives", 13, func(r *Rules) { r.Truncates = false }),
	bug("KIP-320", "a leader answers followers that know another epoch", "KAFKA-6880, KIP-320",
		"A was replaced and does not know it. B follows the new leader, and A counts it still.",
		"leadership-late", "AckedSurvives", 5, func(r *Rules) { r.AnyEpoch = true }),
	bug("KIP-497", "an ISR change that is based on an outdated ISR is accepted", "KIP-497, KAFKA-12686",
		"A requests an ISR of A and B. Meanwhile B stops and returns. The request is outdated, but is granted.",
		"leadership", "AckedSurvives", 10, func(r *Rules) {
			r.IsLatest = func(p *Partition, a *Alter) bool { return a.LeaderEpoch == uint8(p.LeaderEpoch) }
		}),
	bug("fetch-before-truncation", "a follower takes the leader's high watermark before it has compared their logs", "KIP-101, KIP-392",
		"B has a message of an old leader where the new one has committed another. It skips the comparison, and serves its own message to consumers.",
		"leadership-followers", "ConsumedSurvives", 5, func(r *Rules) { r.ChecksLog = func(*Broker, *Partition) bool { return false } }),
	bug("diverging-fetch-counted", "a fetch that diverges counts as the follower's progress", "KAFKA-13141",
		"B has a message of an old leader where A has written another. A takes B's fetch offset for an acknowledgement, and B, which lacks A's message, is elected.",
		"leadership-diverging", "AckedSurvives", 9, func(r *Rules) { r.CountsDiverging = true }),
	bug("elr-outlives-replica", "a removed replica stays an eligible leader replica", "Kafka 4.4, docs/findings.md",
		"The partition moves from A and B to A and C. A is down when C is in sync, so the ISR is C alone, and the ELR has B, which is no longer a replica. C crashes. C cannot lead while there is an eligible leader replica, and B never will.",
		"leadership-move", "LedIfPossible", 9, func(r *Rules) { r.KeepsELR = releasedELR }),
	bug("min-isr-while-offline", "changing min.insync.replicas clears the ELR of a partition without a leader", "Kafka 4.4, docs/findings.md",
		"A and B are down, and are eligible leader replicas. min.insync.replicas changes, which clears the ELR and the last known leader. Neither may lead when it returns.",
		"leadership-offline", "OfflineStaysElectable", 3, func(r *Rules) { r.ClearsOffline = true }),
	bug("elr-outlasts-election", "the ELR of a partition that had no leader stays although the new leader commits alone", "KAFKA-16540",
		"A and B are fenced, and min.insync.replicas becomes 1. A returns, leads, and commits a message alone. A is fenced again, and B, which is still eligible, is elected.",
		"leadership-offline", "AckedSurvives", 7, func(r *Rules) { r.OutlastsElection = true }),
	bug("moved-back", "a reverted reassignment both adds and removes the same replica", "Kafka 4.4, docs/findings.md",
		"The partition is to move from A and B to A and C, and then back to A and B. C is both added and removed, and the reassignment waits for C to be in sync and gone.",
		"leadership-move-back", "MoveEnds", 2, func(r *Rules) { r.Moves = releasedMoves }),
	bug("foreign-directory", "a second process with a broker's id moves its replicas to an unknown directory", "Kafka 4.4, docs/findings.md",
		"B has stopped, so A is the whole ISR. A second process with A's id is refused registration, but reads A's epoch and assigns the partition to its own directory. The controller takes that for a failed one, and the partition has no leader while A is healthy.",
		"leadership-all-stop", "LedIfPossible", 2, func(r *Rules) { r.AnyDirectory = true }),
	bug("KAFKA-21954", "a replica that is created again after its directory has failed stays eligible", "Kafka 4.4, KAFKA-21954",
		"B's directory fails, so B is an eligible leader replica. B stops cleanly, returns without that directory, and assigns an empty replica to another. A is fenced, and B is elected.",
		"leadership-directories", "AckedSurvives", 9, func(r *Rules) { r.DistrustsRecreated = false }),
	bug("retired-directory", "a broker that registers without any one of its directories counts as stopped uncleanly", "KAFKA-21954, KIP-1066",
		"B stops cleanly, and is an eligible leader replica. It returns without a directory that was empty, and is no longer eligible. A crashes, loses its log, and is elected as the last known leader.",
		"leadership-directories", "UncleanAsPromised", 8, func(r *Rules) { r.DistrustsRetired = true }),
	bug("KAFKA-21982", "a partition that lost its leader before the ELR was enabled has no last known leader", "Kafka 4.4, KAFKA-21982",
		"A and B crash, and the last of them stays in the ISR. The ELR is enabled. That broker returns and leaves the ISR, since it stopped uncleanly. No replica may lead.",
		"leadership-elr-enabled", "Settles", 5, func(r *Rules) { r.RecallsLast = false }),
}
