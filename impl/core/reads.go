package core

import "github.com/quorate/quorate/traces/event"

// Linearizable reads use Raft's ReadIndex, adapted to followers that pull. A fetch cannot confirm a read, because
// it may have been sent before the read began. The leader sends BeginQuorumEpoch instead: a response proves that
// the voter still followed this leader after the read began.

type readState struct {
	round   int64 // number of the latest round; never reset within a process
	active  bool
	offset  Offset     // high watermark when the round began
	serving []ClientID // clients in the current round
	waiting []ClientID // clients waiting for the next round
}

func (r *Replica) clientRead(in *Input) {
	if r.role != Leader {
		r.complete(in.Client, Result{Error: NotLeaderOrFollower})
		return
	}
	r.reads.waiting = append(r.reads.waiting, in.Client)
}

// serveReads completes a confirmed round, and starts a new round if reads are waiting and the high watermark is
// known. Until a new leader commits a record of its own epoch, it may not know of all acknowledged writes.
func (r *Replica) serveReads() {
	rs := &r.reads
	for {
		switch {
		case rs.active && r.confirmations() >= majority(len(r.voters)):
			r.serveRead()
		case !rs.active && len(rs.waiting) > 0 && r.hw != UnknownOffset:
			r.startRead()
		default:
			return
		}
	}
}

// startRead begins a round for all reads that wait.
func (r *Replica) startRead() {
	rs := &r.reads
	r.assert(r.role == Leader, "a replica that is not the leader served a read")
	r.assert(r.hw > r.lead.epochStart, "started a read before a record of the epoch was committed")
	rs.round++
	rs.active, rs.offset = true, r.hw
	rs.serving, rs.waiting = rs.waiting, rs.serving[:0]
	for i := range r.lead.voters {
		r.lead.voters[i].confirmed = false
	}
	if r.self >= 0 {
		r.lead.voters[r.self].confirmed = true
	}
	r.finish(actStartRead, event.Args{Read: rs.round}, nil, nil)
}

// confirmRead counts a voter's response if the request was sent after the round began.
func (r *Replica) confirmRead(p *peer) {
	if p.voter < 0 {
		return // the peer is no longer a voter
	}
	v := &r.lead.voters[p.voter]
	if r.reads.active && p.read == r.reads.round && !v.confirmed {
		v.confirmed = true
	}
}

// confirmations returns the number of current voters that have confirmed the round.
func (r *Replica) confirmations() (n int) {
	for i := range r.lead.voters {
		if r.lead.voters[i].confirmed {
			n++
		}
	}
	return n
}

// serveRead answers the reads of a round.
func (r *Replica) serveRead() {
	rs := &r.reads
	r.assert(r.role == Leader, "a replica that is not the leader served a read")
	rs.active = false
	r.finish(actServeRead, event.Args{Read: rs.round}, nil, nil)
	for _, c := range rs.serving {
		r.complete(c, Result{Offset: rs.offset})
	}
	rs.serving = rs.serving[:0]
}

func (r *Replica) failReads() {
	rs := &r.reads
	for _, c := range rs.serving {
		r.complete(c, Result{Error: NotLeaderOrFollower})
	}
	for _, c := range rs.waiting {
		r.complete(c, Result{Error: NotLeaderOrFollower})
	}
	rs.active, rs.serving, rs.waiting = false, rs.serving[:0], rs.waiting[:0]
}
