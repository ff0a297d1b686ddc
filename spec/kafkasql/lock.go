package kafkasql

// This file has variant A: a lock on a coordination topic, and images in a shared data topic. The log order decides
// conflicts; an instance's view of the log may be stale.

// author returns the id with which records identify the current incarnation of instance i.
func author(i int, n *Instance) uint8 { return uint8(i+1) | n.Life<<2 }

// instanceOf returns the 1-based instance number of an author.
func instanceOf(by uint8) uint8 { return by & 3 }

// appendCoord appends to the coordination topic. The last lock in log order wins. An instance that had read all
// earlier records also reads this one.
func (m *machine) appendCoord(s *State, n *Instance, k CoordKind, by uint8) bool {
	if int(s.NCoord) == m.model.Unread {
		return false
	}
	if n.CoordPos == s.NCoord {
		n.CoordPos++
		if k == Request {
			n.FirstBy, _ = fold(n.FirstBy, n.Holder, Coord{k, by})
		}
	}
	s.Coord[s.NCoord] = Coord{k, by}
	s.NCoord++
	switch {
	case k == Lock:
		s.CoordHolder = by
	case k == Done && s.CoordHolder == by:
		s.CoordHolder = 0
	}
	m.shift(s)
	return true
}

// fold applies a record to a reader's view of the lock.
func fold(first, holder uint8, c Coord) (uint8, uint8) {
	switch c.Kind {
	case Request:
		if first == 0 && holder == 0 {
			first = c.By
		}
	case Lock:
		return 0, c.By
	case Done:
		if holder == c.By || holder == 0 {
			return 0, 0
		}
	}
	return first, holder
}

// sendRequest requests the lock for a checkpoint if the instance knows of no other request.
func (m *machine) sendRequest(s *State, i int) bool {
	n := &s.I[i]
	if !m.model.LockOnly && int(s.NAtts) == m.model.Attempts ||
		!m.Require(SendRequest, IsReady, n.Phase == Ready) ||
		!m.Require(SendRequest, LockFree, n.Holder == 0) ||
		!m.Require(SendRequest, IsDue, m.rules.Wants(s, i)) ||
		!m.Require(SendRequest, HasApplied, m.model.LockOnly || n.DB.Off > 0) {
		return false
	}
	again := n.Step == Requested && n.FirstBy != 0 && n.FirstBy != author(i, n)
	if !m.Require(SendRequest, NobodyFirst, !m.rules.KeepsSilence || n.FirstBy == 0) ||
		!m.Require(SendRequest, NoAttempt, n.Step == Idle || again) {
		return false
	}
	n.Step = Requested
	return m.appendCoord(s, n, Request, author(i, n))
}

// confirmRequest repeats the instance's request, which was first in log order.
func (m *machine) confirmRequest(s *State, i int) bool {
	n := &s.I[i]
	if !m.Require(ConfirmRequest, IsRequested, n.Step == Requested) ||
		!m.Require(ConfirmRequest, IsFirst, n.FirstBy == author(i, n)) {
		return false
	}
	n.Step = Confirming
	return m.appendCoord(s, n, Request, author(i, n))
}

// sendLock takes the lock after the quiet period. That period is longer than reading the topic to its end takes,
// and any append restarts it.
func (m *machine) sendLock(s *State, i int) bool {
	n := &s.I[i]
	if !m.Require(SendLock, IsConfirming, n.Step == Confirming) ||
		!m.Require(SendLock, HasReadAll, n.CoordPos == s.NCoord) {
		return false
	}
	n.Step, n.Holder, n.FirstBy = Locked, author(i, n), 0
	return m.appendCoord(s, n, Lock, author(i, n))
}

// observeCoord reads one record of the coordination topic.
func (m *machine) observeCoord(s *State, i int) bool {
	n := &s.I[i]
	if n.CoordPos >= s.NCoord || !m.Require(ObserveCoord, IsUp, n.up()) {
		return false
	}
	c, own := s.Coord[n.CoordPos], author(i, n)
	n.CoordPos++
	holds := n.Step >= Locked
	first, holder := fold(n.FirstBy, n.Holder, c)
	switch {
	case c.By == own: // the instance already knows about its own lock
		if c.Kind == Request && !holds {
			n.FirstBy = first
		}
		if c.Kind == Done {
			n.FirstBy, n.Holder = first, holder
		}
	case holds && c.Kind == Lock && !m.rules.CommitAfterLoss,
		holds && c.Kind == Request && m.rules.AbortsOnRequest:
		n.FirstBy, n.Holder = first, holder
		if c.Kind == Request {
			n.FirstBy, n.Holder = c.By, 0
		}
		m.abort(n)
	case holds:
	case c.Kind == Request:
		n.FirstBy = first
	default:
		n.FirstBy, n.Holder = first, holder
		if n.Step == Requested || n.Step == Confirming {
			n.Step = Idle
		}
	}
	m.shift(s)
	return true
}

// shift drops the coordination records that all running instances have read.
func (m *machine) shift(s *State) {
	read := s.NCoord
	for i := range m.model.Instances {
		if n := &s.I[i]; n.up() && m.takesPart(i) {
			read = min(read, n.CoordPos)
		}
	}
	for _, c := range s.Coord[:read] {
		s.OldFirst, s.OldHolder = fold(s.OldFirst, s.OldHolder, c)
	}
	copy(s.Coord[:], s.Coord[read:])
	clear(s.Coord[MaxCoord-read:])
	s.NCoord -= read
	for i := range m.model.Instances {
		if n := &s.I[i]; n.up() && m.takesPart(i) {
			n.CoordPos -= read
		}
	}
}

// takesPart reports whether an instance makes checkpoints.
func (m *machine) takesPart(i int) bool { return !m.model.Readers || i < m.model.Up }

// abort ends an attempt.
func (m *machine) abort(n *Instance) {
	n.Att, n.Step, n.Begun = 0, Idle, 0
	if m.rules.Unfreezes {
		n.Frozen = 0
	}
}

// leaseExpires expires a request or lock whose owner has been silent for too long.
func (m *machine) leaseExpires(s *State, i int) bool {
	n := &s.I[i]
	by := max(n.Holder, n.FirstBy)
	if by == 0 || n.Holder != 0 && !m.rules.LocksExpire ||
		!m.Require(LeaseExpires, IsReady, n.Phase == Ready) ||
		!m.Require(LeaseExpires, NotHolding, n.Step < Locked) ||
		!m.Require(LeaseExpires, NotOwn, by != author(i, n)) ||
		!m.Require(LeaseExpires, HasReadAll, !m.rules.JudgesAtEnd || n.CoordPos == s.NCoord) ||
		!m.Require(LeaseExpires, IsSilent, !m.model.BoundedClocks || m.rules.TrustsSilence || !m.refreshes(s, by, n.Holder != 0)) {
		return false
	}
	n.FirstBy, n.Holder = 0, 0
	if n.Step == Requested { // the instance's own request was queued after the expired one
		if m.rules.KeepsAsking {
			n.FirstBy = author(i, n)
		} else {
			n.Step = Idle
		}
	}
	return true
}

// refreshes reports whether an author sends refreshes: it holds the lock or is about to take it. An instance that
// waits behind another's request sends none.
func (m *machine) refreshes(s *State, by uint8, lock bool) bool {
	n := &s.I[instanceOf(by)-1]
	switch {
	case !n.up() || n.Paused == 1 || author(int(instanceOf(by))-1, n) != by:
		return false
	case lock || n.Step != Requested:
		return n.Step >= Locked || n.Step == Confirming && !lock
	}
	return m.rules.WaitersRefresh || n.FirstBy == 0 || n.FirstBy == by
}

// noteOffsets takes the instance out of traffic, and records its applied offset and the start of its range in the
// data topic.
func (m *machine) noteOffsets(s *State, i int) bool {
	n := &s.I[i]
	if int(s.NAtts) == m.model.Attempts || !m.Require(NoteOffsets, IsLocked, n.Step == Locked) {
		return false
	}
	s.NAtts++
	n.Att, n.Step, n.Frozen = s.NAtts, Capturing, 1
	s.Atts[n.Att-1] = Attempt{
		By: uint8(i + 1), Off: n.Pos, Epoch: n.DB.Epoch, Journal: n.DB.Journal, From: s.NData,
		Img: DB{Off: n.DB.Off, Epoch: n.DB.Epoch, Journal: n.DB.Journal}, Ahead: n.Ahead,
	}
	return true
}

// writeDataChunk dumps half of the database: first the rows, then everything else. If twice is set, the
// acknowledgement was lost and the record is duplicated.
func (m *machine) writeDataChunk(s *State, i int, twice bool) bool {
	n := &s.I[i]
	if n.Att == 0 || n.Step != Capturing && n.Step != HalfUploaded {
		return false
	}
	a, db := &s.Atts[n.Att-1], m.rules.Image(n.DB)
	half := uint8(0)
	if n.Step == Capturing {
		a.Img.Rows, a.Img.Has = db.Rows, db.Has
		n.Step = HalfUploaded
	} else {
		half = 1
		a.Img.Counter, a.Img.Schema = db.Counter, db.Schema
		n.Step = Uploaded
	}
	times := 1
	if twice && !m.rules.Idempotent {
		times = 2
	}
	for range times {
		if s.NData == MaxData {
			return false
		}
		s.Data[s.NData] = n.Att<<1 | half
		s.NData++
	}
	return true
}

// sendCommit publishes the range. It is valid if the lock is still held in log order, which every reader can check.
// The instance then serves clients again.
func (m *machine) sendCommit(s *State, i int) bool {
	n := &s.I[i]
	if n.Att == 0 || s.NCommits == MaxCommits || !m.Require(SendCommit, IsUploaded, n.Step == Uploaded) {
		return false
	}
	a := &s.Atts[n.Att-1]
	a.To = s.NData
	c := Commit{Att: n.Att, Key: n.Att}
	if s.CoordHolder != author(i, n) {
		c.Fenced = 1
	}
	s.Commits[s.NCommits] = c
	s.NCommits++
	n.Att, n.Step, n.Frozen = 0, Idle, 0
	return m.release(s, i)
}

// release appends a release of the lock. The holder treats the lock as free only after reading that record, so that
// it sees earlier requests first.
func (m *machine) release(s *State, i int) bool {
	n := &s.I[i]
	if n.CoordPos == s.NCoord {
		n.Holder, n.FirstBy = 0, 0
	}
	return m.appendCoord(s, n, Done, author(i, n))
}

// trimData deletes the records before the newest commit's range from A's data topic.
func (m *machine) trimData(s *State) bool {
	if !m.rules.TrimsData || s.NCommits == 0 {
		return false
	}
	from := s.Atts[s.Commits[s.NCommits-1].Att-1].From
	if from <= s.DataStart {
		return false
	}
	s.DataStart = from
	return true
}
