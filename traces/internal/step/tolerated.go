package step

// Kafka and Quorate differ from the specification in a few details that no safety property depends on. The validator accepts
// each of them only in its own situation, and counts it, so that a report shows which ones a run has needed.

// Tolerated names a difference between specification and implementation that does not reject a trace.
type Tolerated string

// Tolerated differences.
const (
	LeaderForgetsVote  Tolerated = "vote of a leader"
	OldFollowerNoVote  Tolerated = "vote of a follower before Pre-Vote"
	ParkedFetchRefused Tolerated = "error of a parked fetch"
	ReadNotOnWire      Tolerated = "read number at the answering side"
	DiedBeforeSending  Tolerated = "nothing sent before the end of an incarnation"
	ElectionRewritten  Tolerated = "quorum state written again at a restart"
	ResignedForgets    Tolerated = "high watermark forgotten by a leader that resigned"
	ObserverRefuses    Tolerated = "pre-vote refused by an observer"
	OutsiderFetched    Tolerated = "fetch of a node outside the run"
)

// Differences are the tolerated differences with the reasons.
var Differences = map[Tolerated]string{
	LeaderForgetsVote: "A current or former leader of an epoch keeps its vote for itself in the specification, and drops it in Kafka " +
		"(LeaderState.election). In both cases it grants no vote in that epoch.",
	OldFollowerNoVote: "Before Kafka 4.0, a follower's quorum-state file has no vote once it has a leader. " +
		"This is safe, because a replica that knows the leader grants no vote in that epoch.",
	ParkedFetchRefused: "A parked fetch that ends because its leader has stepped down is refused with NOT_LEADER_OR_FOLLOWER, as in Kafka; " +
		"the specification, which checks the epoch first, returns FENCED_LEADER_EPOCH if there is a newer epoch. " +
		"The follower handles both errors in the same way.",
	ReadNotOnWire: "The number of a read is not in BeginQuorumEpoch. Only the sender knows it, from the correlation id, so the responder may record 0.",
	DiedBeforeSending: "A process may die after an action took effect on disk but before its response was sent, which is equivalent to a lost message. " +
		"Only the last event of an incarnation may omit its message.",
	OutsiderFetched: "A node that does not identify its connections, such as a Kafka broker, is not a replica of the run. Its fetches must change nothing " +
		"at the node that handles them. The responses are not checked.",
	ElectionRewritten: "A process writes the quorum-state file when it starts, even if nothing has changed.",
	ResignedForgets: "A leader that resigns keeps its high watermark in the specification, but forgets it in Kafka (ResignedState.highWatermark). " +
		"Forgetting the high watermark is always safe, and happens at every start. Validation then continues with the high watermark unknown.",
	ObserverRefuses: "An observer that has fetched from its leader refuses pre-votes in Kafka, and grants them in the specification. " +
		"A refusal is always safe, but this one can leave a quorum without a leader (docs/findings.md).",
}

// Tolerate counts a tolerated difference, unless the step is only being tried.
func (v *Verifier) Tolerate(t Tolerated) {
	if v.Quiet {
		return
	}
	if v.Tolerated == nil {
		v.Tolerated = map[Tolerated]int{}
	}
	v.Tolerated[t]++
}
