package core

import "github.com/quorate/quorate/internal/shared/event"

// A follower whose position is below its leader's log gets a snapshot instead of records (KIP-630). It fetches the snapshot in
// chunks (receive), has the driver verify it, and then replaces its whole log by it (installSnapshot).
//
// Invariants:
//
//   - All bytes of a transfer come from one leader, in order.
//   - The log is unchanged until the install, so a transfer can be abandoned at any point.
//   - Only a verified snapshot is installed, and only one that ends above every record known to be committed.

// receiving is a snapshot transfer from the leader of one epoch. Another replica's snapshot with the same id may
// have different bytes, and a leader that loses its disk stops leading. Within the epoch, a transfer resumes across
// role changes.
type receiving struct {
	id        SnapshotID // NoSnapshot: none
	epoch     Epoch
	position  int64 // bytes received
	size      int64 // total; 0 if not yet known
	transfer  int64 // numbers the transfers, to match the driver's results
	verifying bool
}

// wants reports whether a follower needs the snapshot that its leader offers: the snapshot ends above the known
// committed offset, and the log lacks its last record. The log may be longer than the snapshot and even end in a
// later epoch, a case that is fatal in Kafka (docs/divergence.md).
func (r *Replica) wants(id SnapshotID) bool {
	isValid := id.End > 0 && id.Epoch > 0 && id.Epoch <= r.epoch
	return isValid && id.End > r.highestHW && !r.log.contains(id)
}

// receive starts the transfer of a snapshot that a Fetch response named.
func (r *Replica) receive(id SnapshotID) {
	s := &r.receiving
	if s.id == id && s.epoch == r.epoch {
		return // the transfer resumes
	}
	r.abandon()
	*s = receiving{id: id, epoch: r.epoch, transfer: s.transfer + 1}
	r.received = true
}

// abandon forgets the snapshot that is being received.
func (r *Replica) abandon() {
	s := &r.receiving
	if s.id == NoSnapshot {
		return
	}
	if s.position > 0 {
		r.op(OpAbandonSnapshot).SnapshotID = s.id
	}
	*s = receiving{transfer: s.transfer}
}

// sendFetchSnapshot asks the leader for the next chunk.
func (r *Replica) sendFetchSnapshot(p *peer) {
	s := &r.receiving
	m := Message{Kind: FetchSnapshot, SnapshotID: s.id, Position: s.position, MaxBytes: r.cfg.MaxSnapshotBytes}
	r.request(actSendFetchSnapshot, p, &m)
}

// handleFetchSnapshotResponse stores a chunk, and starts verification after the last one. A response
// that does not match the request ends the transfer, and the next fetch restarts it. Kafka stops in that
// case, but a peer must not be able to stop a replica. (KafkaRaftClient.handleFetchSnapshotResponse)
func (r *Replica) handleFetchSnapshotResponse(in *Input, p *peer) {
	m, s := in.Message, &r.receiving
	// A change of role forgets the request, and nothing else ends a transfer while one is in flight.
	r.assert(r.follows(p), "awaited a chunk from a replica that is not the leader")
	r.assert(s.id != NoSnapshot, "awaited a chunk without a transfer")
	r.assert(!s.verifying, "a chunk arrived while the snapshot was being verified")
	r.assert(r.log.settled(), "requested a snapshot while the log was not durable")
	r.persist() // persist the epoch before storing its records
	length := int64(len(m.Chunk))
	switch {
	case m.Error == SnapshotNotFound, m.Error == PositionOutOfRange, m.SnapshotID.End < 0, m.SnapshotID.Epoch < 0:
		// The leader has deleted the snapshot, which Kafka also reports by a negative id. Fetch again to learn of a newer one.
		r.abandon()
	case !s.continuesWith(m):
		r.abandon()
		r.backOff(r.peer(p.id))
	case length == 0: // no progress, so an immediate retry could spin
		r.backOff(r.peer(p.id))
	default:
		s.size = m.Size
		o := r.op(OpReceiveSnapshot)
		o.SnapshotID, o.Epoch = s.id, s.epoch
		o.Position, o.Raw = s.position, m.Chunk
		s.position += length
		if s.position == s.size {
			s.verifying = true
			o := r.op(OpVerifySnapshot)
			o.SnapshotID, o.Size, o.Transfer = s.id, s.size, s.transfer
		}
	}
	r.leaderResponded()
	r.done(actHandleFetchSnapshotResponse, in)
}

// continuesWith reports whether a response has the next chunk of this transfer.
func (s *receiving) continuesWith(m *Message) bool {
	isNext := m.SnapshotID == s.id && m.Position == s.position
	hasSameSize := m.Size > 0 && (s.size == 0 || m.Size == s.size)
	return isNext && hasSameSize && int64(len(m.Chunk)) <= m.Size-m.Position
}

// snapshotVerified ends a transfer by installing the snapshot, or by discarding it if it is invalid. The fetch
// timer was paused during verification, because the replica was not waiting for its leader.
func (r *Replica) snapshotVerified(in *Input) {
	s := &r.receiving
	if s.id == NoSnapshot || !s.verifying || in.SnapshotID != s.id || in.Transfer != s.transfer {
		return // the result belongs to an abandoned transfer
	}
	s.verifying = false
	if r.role == Follower {
		r.restartFetchTimer()
	}
	if in.Error != None || r.role != Follower {
		r.abandon()
		if r.role == Follower {
			r.backOff(r.peer(r.leader))
		}
		return
	}
	r.installSnapshot(in.VoterSet)
}

// installSnapshot implements the InstallSnapshot action. It resets the log to be empty at the end of the snapshot,
// which is committed. (KafkaMetadataLog.truncateToLatestSnapshot)
func (r *Replica) installSnapshot(voters []Voter) {
	s := r.receiving
	r.assert(s.epoch == r.epoch, "installed a snapshot from the leader of a different epoch")
	r.assert(s.id.Epoch <= r.durable.Epoch, "installed a snapshot before its epoch was durable")
	r.assert(s.id.End > r.highestHW, "installed a snapshot below the high watermark")
	r.assert(!r.log.contains(s.id), "installed a snapshot that the log already contains")
	r.assert(voters == nil || checkVoters(voters) == "", "installed a snapshot with an invalid voter set")
	r.assert(r.log.settled(), "installed a snapshot while the log was not durable")
	r.receiving = receiving{transfer: s.transfer}
	r.log.reset(Snapshot{ID: s.id, Size: s.size})
	r.hw, r.highestHW = s.id.End, s.id.End
	r.op(OpInstallSnapshot).SnapshotID = s.id
	r.recordReset(s.id)
	r.history.sets = nil
	if voters != nil {
		r.history.add(s.id.End-1, voters)
	}
	if r.history.last() != r.voterSet {
		r.takeEffect()
	}
	r.finish(actInstallSnapshot, event.Args{Snapshot: s.id.event()}, nil, nil)
}
