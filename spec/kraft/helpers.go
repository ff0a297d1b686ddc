package kraft

// The proof of the guarantees (docs/proofs) needs these facts about each replica r, or each sent message m. It proves them too.
// They promise a user nothing, so a step that breaks one is no violation: it only costs the proofs that assume it.

// helpOfMessages holds if no message of epoch 0 names a leader, or comes from one.
//
//spec:helper
func helpOfMessages(m *Msg) bool {
	fromLeader := !m.Response && (m.Kind == BeginQuorumEpoch || m.Kind == EndQuorumEpoch)
	return m.Epoch > 0 || m.Leader == Nobody && !fromLeader
}

// helpOfProspectives holds if no former leader asks for pre-votes in its own epoch.
//
//spec:helper
func helpOfProspectives(r *Replica) bool { return r.Role != Prospective || r.Election.Leader != r.ID }

// helpOfRedirects holds if a leader names only a snapshot that is ahead of the fetch.
//
//spec:helper
func helpOfRedirects(m *Msg) bool {
	return m.Kind != Fetch || m.Snapshot.End == 0 || m.Offset <= m.Snapshot.End || m.LastEpoch < m.Snapshot.Epoch
}

// helpOfTransfers holds if a transfer is of a later snapshot than the replica's, or is no longer wanted.
//
//spec:helper
func helpOfTransfers(r *Replica) bool {
	s, last := r.Fetching.Snapshot, r.Snapshots.Latest()
	return s.End == 0 || s.End >= last.End || s.End <= r.HighWatermark || s.Epoch > last.Epoch
}

// helpOfLeaders holds if only a replica that knows a leader has a transfer.
//
//spec:helper
func helpOfLeaders(r *Replica) bool {
	return r.Fetching.Snapshot.End == 0 || r.Election.Leader != Nobody
}
