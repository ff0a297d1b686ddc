package leadership

import (
	"errors"
	"fmt"
)

// Model has the constants and bounds of one exhaustive search.
type Model struct {
	Name, Why string
	Brokers   int
	// Replicas is the partition's initial replica set. 0 means all brokers except the last Spare.
	Replicas Set
	Spare    int
	MinISR   uint8
	Messages uint8
	Epochs   int // of leaders
	// These budgets limit how often each event may happen. Cuts counts crashes that lose the end of a log. Expired
	// counts session expiries, including those of live brokers. Alters counts requests to change the ISR.
	Crashes, Cuts, Expired, Stops, Moves, Deposed, MinISRs, Alters uint8
	// Prefers enables the timer that elects preferred replicas (auto.leader.rebalance.enable).
	Prefers bool
	// NoELR sets eligible.leader.replicas.version to 0.
	NoELR bool
	// EnablesELR begins with that level, and raises it at any time.
	EnablesELR bool
	// LosesDirectories lets a broker return without the replica's directory, which counts as a cut, or without another.
	LosesDirectories bool
	// Late lets followers, as well as leaders, lag behind the metadata log.
	Late bool
	// Followers gives followers their own high watermark and truncation by leader epoch (follower.go). Delays is
	// the number of responses to them that may be delayed.
	Followers bool
	Delays    uint8
	// TruncatesOnFetch makes Followers find a divergence in the response to a fetch.
	TruncatesOnFetch bool
	// Resizes lets a reassignment change the replication factor by one.
	Resizes bool
	// KeepsOffline selects kraftd's rule for a change of min.insync.replicas: a partition without a leader commits
	// nothing, so it keeps its ELR and its last known leader until the next election. Kafka clears them.
	KeepsOffline bool
	// Resumes selects kraftd's rule for a failover: the next controller first finishes an interrupted operation.
	Resumes bool
	// Settles also checks, in every state, that the partition recovers if the faults stop there (settle.go).
	Settles bool
	// Strict withdraws the exemptions of the properties: for an unclean election, and in Settles for a partition that
	// no replica may lead or that has too few replicas. Most such models are expected to fail.
	Strict bool
	Deep   bool
	Unsafe string
}

// Models lists the models of this module.
var Models = []Model{
	{
		Name: "leadership", Why: "brokers crash, lose the end of their logs, and are in sync again",
		Brokers: 3, MinISR: 2, Messages: 1, Epochs: 4, Crashes: 2, Cuts: 1, Alters: 2, Prefers: true,
	},
	{
		Name: "leadership-sessions", Why: "sessions end of brokers that live, which then go on for a while",
		Brokers: 3, MinISR: 2, Messages: 2, Epochs: 3, Crashes: 1, Cuts: 1, Expired: 1, Alters: 1, Prefers: true,
	},
	{
		Name: "leadership-shutdown", Why: "a broker stops cleanly, others crash meanwhile",
		Brokers: 3, MinISR: 2, Messages: 1, Epochs: 3, Crashes: 1, Cuts: 1, Stops: 1, Alters: 1, Prefers: true,
	},
	{
		Name: "leadership-shutdown-expired", Why: "the session of a broker ends while it shuts down",
		Brokers: 2, MinISR: 1, Messages: 1, Epochs: 4, Expired: 1, Stops: 1, Alters: 1, Prefers: true,
	},
	{
		Name: "leadership-all-stop", Why: "all brokers stop cleanly, one after the other",
		Brokers: 2, MinISR: 2, Messages: 1, Epochs: 6, Stops: 2, MinISRs: 1, Alters: 1, Prefers: true,
	},
	{
		Name: "leadership-move", Why: "the partition gets another replica, while brokers crash",
		Brokers: 3, Replicas: 3, MinISR: 2, Messages: 1, Epochs: 6, Crashes: 2, Cuts: 1, Moves: 1, Alters: 1, Prefers: true,
	},
	{
		Name: "leadership-move-back", Why: "a reassignment takes the place of another one",
		Brokers: 3, Replicas: 3, MinISR: 2, Messages: 1, Epochs: 5, Moves: 2, Alters: 2, Expired: 1, Prefers: true,
	},
	{
		Name: "leadership-spare", Why: "a partition grows to brokers that lead it before the reassignment ends, and is moved again",
		Brokers: 3, Spare: 2, MinISR: 1, Messages: 1, Epochs: 4, Expired: 1, Moves: 2, Alters: 1, Resizes: true, Prefers: true,
	},
	{
		Name: "leadership-deposed", Why: "the controller is deposed between the batches of one operation",
		Brokers: 3, MinISR: 2, Messages: 1, Epochs: 3, Crashes: 1, Cuts: 1, Expired: 1, Deposed: 1, Prefers: true,
	},
	{
		Name: "leadership-min-isr", Why: "min.insync.replicas changes",
		Brokers: 2, MinISR: 2, Messages: 2, Epochs: 5, Crashes: 2, Cuts: 1, MinISRs: 2, Alters: 2, Prefers: true,
	},
	{
		Name: "leadership-offline", Why: "min.insync.replicas changes while the partition has no leader, which keeps its ELR",
		Brokers: 2, MinISR: 2, Messages: 1, Epochs: 6, Crashes: 1, Cuts: 1, Expired: 3, MinISRs: 1, KeepsOffline: true,
	},
	{
		Name: "leadership-recovery", Why: "a deposed leader acknowledges a message while one that was elected uncleanly recovers",
		Brokers: 2, MinISR: 2, Messages: 2, Epochs: 5, Crashes: 2, Cuts: 1, MinISRs: 1, Alters: 3, Prefers: true,
	},
	{
		Name: "leadership-directories", Why: "brokers stop or crash, and return without the directory that had the replica, or without another",
		Brokers: 2, MinISR: 2, Messages: 1, Epochs: 4, Crashes: 1, Cuts: 1, Expired: 1, Stops: 1, Alters: 1, Prefers: true, LosesDirectories: true, Settles: true,
	},
	{
		Name: "leadership-elr-enabled", Why: "eligible leader replicas are enabled while brokers crash, and the partition always gets a leader again",
		Brokers: 2, MinISR: 2, Messages: 1, Epochs: 4, Crashes: 2, Expired: 1, Alters: 1, Prefers: true, EnablesELR: true, Settles: true, Strict: true,
	},
	{
		Name: "leadership-without-elr", Why: "without eligible leader replicas the last one in the ISR leads, whatever it has lost",
		Brokers: 2, MinISR: 2, Messages: 1, Epochs: 4, Crashes: 1, Cuts: 1, Alters: 1, Prefers: true, NoELR: true, Unsafe: "AckedSurvives",
	},
	{
		Name: "leadership-no-rebalance", Why: "no timer has preferred replicas lead, and the controller is deposed between the batches of one operation",
		Brokers: 2, MinISR: 1, Messages: 1, Epochs: 4, Crashes: 1, Stops: 1, Deposed: 1, Unsafe: "LedIfPossible",
	},
	{
		Name: "leadership-last-removed", Why: "a reassignment removes the leader during an interrupted shutdown of the other replica, and it is later elected as the last known leader",
		Brokers: 2, MinISR: 1, Epochs: 3, Crashes: 1, Stops: 1, Moves: 1, Deposed: 1, Resizes: true, Prefers: true, Unsafe: "ReplicasOnly",
	},
	{
		Name: "leadership-resumed", Why: "the next controller finishes an interrupted operation, so no timer is needed",
		Brokers: 2, MinISR: 1, Messages: 1, Epochs: 4, Crashes: 1, Expired: 1, Stops: 1, Moves: 1, Deposed: 2,
		Resizes: true, Resumes: true,
	},
	{
		Name: "leadership-unclean", Why: "every replica crashes, and the last leader is elected without a message that it acknowledged",
		Brokers: 2, MinISR: 2, Messages: 1, Epochs: 6, Crashes: 2, Cuts: 1, Alters: 1, Prefers: true, Strict: true, Unsafe: "AckedSurvives",
	},
	{
		Name: "leadership-unelectable", Why: "a change of min.insync.replicas makes Kafka forget which replicas may lead an offline partition",
		Brokers: 2, MinISR: 2, Epochs: 4, Expired: 2, MinISRs: 1, Prefers: true, Settles: true, Strict: true, Unsafe: "Settles",
	},
	{
		Name: "leadership-too-few", Why: "a partition has fewer replicas than min.insync.replicas, so the last message is never committed",
		Brokers: 2, Spare: 1, MinISR: 1, Messages: 1, Epochs: 3, Moves: 1, MinISRs: 1, Resizes: true, Prefers: true,
		Settles: true, Strict: true, Unsafe: "Settles",
	},
	{
		Name: "leadership-deep", Why: "all of it at once",
		Brokers: 3, MinISR: 2, Messages: 1, Epochs: 3, Crashes: 2, Cuts: 1, Expired: 1, Alters: 2, Prefers: true, Deep: true,
	},
	{
		Name: "leadership-late", Why: "followers are late to hear of another leader",
		Brokers: 3, MinISR: 2, Messages: 2, Epochs: 3, Expired: 1, Alters: 1, Late: true, Prefers: true,
	},
	{
		Name: "leadership-followers", Why: "followers truncate by leader epochs and serve consumers, and one response is delayed",
		Brokers: 2, MinISR: 1, Messages: 2, Epochs: 4, Expired: 2, Alters: 1, Followers: true, Delays: 1, Prefers: true,
	},
	{
		Name: "leadership-followers-three", Why: "three replicas with their own high watermarks, over two failovers",
		Brokers: 3, MinISR: 2, Messages: 2, Epochs: 3, Expired: 2, Followers: true,
	},
	{
		Name: "leadership-followers-late", Why: "a follower misses a leader epoch, and the earlier leader returns",
		Brokers: 3, MinISR: 2, Messages: 2, Epochs: 3, Expired: 1, Alters: 1, Followers: true, Late: true, Prefers: true,
	},
	{
		Name: "leadership-diverging", Why: "followers truncate on the responses to their fetches, and one response is delayed",
		Brokers: 2, MinISR: 1, Messages: 2, Epochs: 4, Expired: 2, Alters: 1, Followers: true, TruncatesOnFetch: true, Delays: 1, Prefers: true,
	},
	{
		Name: "leadership-four", Why: "a partition moves twice among four brokers, and its replication factor changes",
		Brokers: 4, Replicas: 3, MinISR: 2, Messages: 1, Epochs: 4, Moves: 2, Alters: 2, Resizes: true, Prefers: true,
	},
}

// replicas returns the partition's initial replicas.
func (m *Model) replicas() Set {
	if m.Replicas != 0 {
		return m.Replicas
	}
	return 1<<(m.Brokers-m.Spare) - 1
}

func (m *Model) constants() string {
	text := fmt.Sprintf("brokers %d, replicas %s, min.insync.replicas %d, messages %d, leader epochs %d, crashes %d, cut logs %d, ended sessions %d, clean stops %d, reassignments %d, deposed controllers %d, ISR changes %d",
		m.Brokers, m.replicas(), m.MinISR, m.Messages, m.Epochs, m.Crashes, m.Cuts, m.Expired, m.Stops, m.Moves, m.Deposed, m.Alters)
	if m.Followers {
		text += fmt.Sprintf(", followers with high watermarks, delayed responses %d", m.Delays)
	}
	if m.TruncatesOnFetch {
		text += ", truncation on fetch"
	}
	if m.KeepsOffline {
		text += ", a partition without a leader keeps its ELR"
	}
	if m.EnablesELR {
		text += ", the ELR is enabled later"
	}
	if m.LosesDirectories {
		text += ", lost directories"
	}
	if m.Resumes {
		text += ", interrupted operations are finished"
	}
	if m.Settles {
		text += ", progress after the faults"
	}
	if m.Strict {
		text += ", no exemptions"
	}
	if m.Resizes {
		text += ", replication factor changes"
	}
	return text
}

// check returns an error if the model's constants are inconsistent.
func (m *Model) check() error {
	switch {
	case m.Replicas>>m.Brokers != 0:
		return fmt.Errorf("the replicas %s need more than %d brokers", m.Replicas, m.Brokers)
	case m.Spare > 0 && m.Replicas != 0:
		return fmt.Errorf("spare-brokers does not apply to a model whose replicas are %s", m.Replicas)
	case m.Spare > 0 && m.Brokers-m.Spare < int(m.MinISR):
		return errors.New("spare-brokers leaves fewer replicas than min-isr")
	case m.Delays > 0 && !m.Followers:
		return errors.New("delays needs followers=1")
	case m.TruncatesOnFetch && !m.Followers:
		return errors.New("truncates-on-fetch needs followers=1")
	}
	return nil
}
