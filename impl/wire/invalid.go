package wire

import "github.com/quorate/quorate/impl/core"

// invalid reports whether a message has values that no correct replica would send. Such messages never reach the
// core or a trace.
func invalid(m *core.Message) bool {
	return m.Epoch < 0 || m.Epoch > core.MaxEpoch || m.Offset < 0 || m.LastEpoch < 0 || m.MaxWait < 0 ||
		m.From.ID < 0 && !fetches(m)
}

// fetches reports whether the message is a fetch, whose sender need not have an id.
func fetches(m *core.Message) bool { return m.Kind == core.Fetch || m.Kind == core.FetchSnapshot }

// Answer returns the response to an Invalid request, given the replica's epoch and leader, if any. It applies
// KafkaRaftClient's checks in the same order, except that it also rejects the epoch 2^31 - 1.
func (req *Request) Answer(epoch core.Epoch, leader core.ReplicaID) core.Message {
	m := &req.Message
	answer := core.Message{Kind: m.Kind, Response: true, Epoch: epoch, Leader: leader, PreVote: m.PreVote}
	if m.Kind == core.Fetch {
		answer.HighWatermark, answer.Diverging = core.UnknownOffset, core.NoEpochEnd
	}
	illegal := m.Offset < 0 || m.LastEpoch < 0 || m.MaxWait < 0
	switch m.Kind {
	case core.Vote:
		illegal = illegal || m.LastEpoch > m.Epoch || m.LastEpoch == m.Epoch && !m.PreVote
	case core.Fetch:
		illegal = illegal || m.LastEpoch > m.Epoch
	}
	switch {
	case illegal:
		answer.Error = core.InvalidRequest
	case m.Epoch < epoch:
		answer.Error = core.FencedLeaderEpoch
	case fetches(m): // the epoch is above the maximum
		answer.Error = core.UnknownLeaderEpoch
	default:
		answer.Error = core.InvalidRequest
	}
	return answer
}
