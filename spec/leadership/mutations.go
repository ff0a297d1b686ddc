package leadership

import "github.com/quorate/quorate/checker/module"

var bug = module.Bug[Rules]

// Mutations lists past bugs of Kafka. Each breaks one rule, and is caught by its consequences.
var Mutations = []module.Mutated[Rules]{
	bug("KAFKA-13173", "two sessions that end at once are handled as if the other broker were there", "KAFKA-13173",
		"A and B die together. That A has gone makes B the leader; that B has gone leaves A in the ISR. The second change undoes the first, and a dead broker leads, whose session has ended already.",
		"leadership-sessions", "LeaderHasSession", 1, func(r *Rules) { r.Together = true }),
	bug("KAFKA-13916", "a fenced replica may join the ISR", "KAFKA-13916, KIP-841",
		"C has caught up, the leader asks for it, and C crashes. It is fenced, and in the ISR then. When it comes back nothing is changed, since fencing has done that already. It has lost its log, and is elected.",
		"leadership-sessions", "AckedSurvives", 11, func(r *Rules) {
			r.MayJoin = func(c *Controller, b int, life Life) bool { return c.Registered>>b&1 == 1 && life != EarlierLife }
			r.Removes = func(c *Controller, b int) bool { return c.Fenced>>b&1 == 0 }
		}),
	bug("KAFKA-14617", "a replica may join the ISR for what it had in an earlier life", "KAFKA-14617, KIP-903",
		"B has caught up, and the leader asks for it. B crashes, loses its log, and is registered again before the request arrives. It is in the ISR without the message that the ISR has acknowledged.",
		"leadership", "AckedSurvives", 11, func(r *Rules) {
			r.MayJoin = func(c *Controller, b int, _ Life) bool { return c.active().Has(int8(b)) }
		}),
	bug("KAFKA-15221", "what a replica had in an earlier life counts for its present one", "KAFKA-15221",
		"B has caught up, crashes, and comes back empty. The leader sees that it had caught up, and its new broker epoch, and asks for that one.",
		"leadership", "AckedSurvives", 11, func(r *Rules) {
			r.Names = func(*Broker, int) Life { return PresentLife }
		}),
	bug("KAFKA-15021", "the leader waits for a replica that has left the ISR and may not come back", "KAFKA-15021",
		"B is in controlled shutdown, and fetches no more. It was in sync a moment ago, so the leader waits for it. Producers time out.",
		"leadership-shutdown", "AckedWhileStopping", 0, func(r *Rules) {
			r.Counts = func(n *Broker, stopping Set) Set { return Set(n.ISR|n.Pending) | stopping }
		}),
	bug("KAFKA-18106", "a broker that comes back before its session has ended changes nothing", "KAFKA-18106",
		"A leads, crashes, loses its log, and is there again at once. It leads still, in the same epoch.",
		"leadership", "AckedSurvives", 5, func(r *Rules) { r.Removes = func(*Controller, int) bool { return false } }),
	bug("KAFKA-18635", "no stop is found to be unclean", "KAFKA-18635, KAFKA-15586",
		"B was the last one in the ISR, crashes, and loses the end of its log. It comes back as if it had stopped cleanly: it is an eligible leader replica, and is elected.",
		"leadership", "AckedSurvives", 10, func(r *Rules) { r.WasClean = func(*Broker) bool { return true } }),
	bug("KAFKA-19522", "the last known leader is elected while it is fenced", "KAFKA-19522",
		"ISR and ELR are empty. Another broker comes back, and the last known leader is elected, which is dead. No session of it will end.",
		"leadership", "LeaderHasSession", 7, func(r *Rules) {
			r.LastKnownMayLead = func(*Partition, *Target) bool { return true }
		}),
	bug("KAFKA-18138", "a new controller does not know whose sessions may end", "KAFKA-18138",
		"A leads and dies, as the controller does. The next controller waits for a heartbeat of A before it counts: A leads for ever.",
		"leadership-deposed", "LeaderHasSession", 1, func(r *Rules) { r.Watches = false }),
	bug("KAFKA-7128", "a replica has caught up when it has what a new leader knows to be committed", "KAFKA-7128",
		"B is elected and does not know yet how far the high watermark was. C, which lacks the last message, is as far as B knows. It joins the ISR, and is elected.",
		"leadership-sessions", "AckedSurvives", 13, func(r *Rules) {
			r.CaughtUp = func(n *Broker, f int) bool { return n.With[f] != UnknownLife && n.Has[f] >= n.HighWatermark }
		}),
	bug("KAFKA-15583", "messages are committed by an ISR below min.insync.replicas", "KAFKA-15583, KIP-966",
		"The ISR shrinks to A while a message waits, which is committed then by A alone. A crashes, and an eligible leader replica is elected that does not have it.",
		"leadership", "AckedSurvives", 8, func(r *Rules) { r.MayCommit = func(*Broker, uint8) bool { return true } }),
	bug("KAFKA-16540", "another min.insync.replicas leaves the ELR as it was", "KAFKA-16540",
		"The ISR is A, the ELR is B. min.insync.replicas becomes 1, and A commits a message alone. A crashes, and B is elected.",
		"leadership-min-isr", "AckedSurvives", 6, func(r *Rules) { r.ClearsELR = false }),
	bug("KAFKA-15665", "a reassignment ends before the new replicas are in sync", "KAFKA-15665",
		"A message is on A and B. The partition moves to A and C. B is dropped at once, when A alone has the message. A crashes and loses it.",
		"leadership-move", "UncleanAsPromised", 6, func(r *Rules) {
			r.Completes = func(t *Target) bool { return t.ISR&^t.Removing != 0 }
		}),
	bug("KAFKA-13091", "the high watermark stays where it was when the ISR shrinks", "KAFKA-13091",
		"A message waits for a replica that is too slow. That leaves the ISR, and nobody looks at the message again.",
		"leadership-sessions", "AckedByISRChange", 0, func(r *Rules) { r.CommitsAnew = false }),
	bug("KAFKA-6361", "a follower keeps messages that its leader does not have", "KAFKA-6361, KAFKA-1211, KIP-279",
		"B has a message of an old leader where the new one has another. It goes on behind it, and says that it has all.",
		"leadership-late", "AckedSurvives", 13, func(r *Rules) { r.Truncates = false }),
	bug("KIP-320", "a leader answers followers that know another epoch", "KAFKA-6880, KIP-320",
		"A was replaced and does not know it. B follows the new leader, and A counts it still.",
		"leadership-late", "AckedSurvives", 5, func(r *Rules) { r.AnyEpoch = true }),
	bug("KIP-497", "an ISR counts that is based on an earlier one", "KIP-497, KAFKA-12686",
		"A asks for an ISR of A and B. Meanwhile B has stopped, and comes back. The request is of before, and is granted.",
		"leadership", "AckedSurvives", 10, func(r *Rules) {
			r.IsLatest = func(p *Partition, a *Alter) bool { return a.LeaderEpoch == uint8(p.LeaderEpoch) }
		}),
	bug("fetch-before-truncation", "a follower takes the leader's high watermark before it has compared their logs", "KIP-101, KIP-392",
		"B has a message of an old leader where the new one has committed another. It skips the comparison, and serves its own message to consumers.",
		"leadership-followers", "ConsumedSurvives", 5, func(r *Rules) { r.ChecksLog = func(*Broker, *Partition) bool { return false } }),
	bug("elr-outlives-replica", "who is no replica any more stays an eligible leader replica", "Kafka 4.4, docs/findings.md",
		"The partition moves from A and B to A and C. A is down when C is in sync, so the ISR is C alone, and the ELR has B, which is none of its replicas. C crashes. It may not lead while there is an eligible leader replica, and B never will.",
		"leadership-move", "LedIfPossible", 9, func(r *Rules) { r.KeepsELR = releasedELR }),
	bug("moved-back", "a reassignment that is taken back adds whom it removes", "Kafka 4.4, docs/findings.md",
		"The partition is to move from A and B to A and C, and then back to A and B. C is both added and removed, and the reassignment waits for C to be in sync and gone.",
		"leadership-move-back", "MoveEnds", 2, func(r *Rules) { r.Moves = releasedMoves }),
	bug("foreign-directory", "a second process with a broker's id moves its replicas to an unknown directory", "Kafka 4.4, docs/findings.md",
		"B has stopped, so A is the whole ISR. A second process with A's id is refused registration, but reads A's epoch and assigns the partition to its own directory. The controller takes that for a failed one, and the partition has no leader while A is healthy.",
		"leadership-all-stop", "LedIfPossible", 2, func(r *Rules) { r.AnyDirectory = true }),
}
