package bootstrap

// This file models the log as far as bootstrap depends on it. Each step is atomic and may read all controllers.
// Records below the log start are ghosts, which no action uses.

// elect makes c leader of a new epoch with the vote of v, or alone.
func (m *machine) elect(s *State, c, v int) bool {
	a, b := &s.C[c], &s.C[v]
	if !m.Require(Elect, IsUp, a.Up == Yes) ||
		!m.Require(Elect, VoterIsUp, b.Up == Yes) ||
		!m.Require(Elect, NotLeading, a.Leading == No) {
		return false
	}
	ahead := a.lastEpoch() > b.lastEpoch() || a.lastEpoch() == b.lastEpoch() && a.Log.end() >= b.Log.end()
	if !m.Require(Elect, LogUpToDate, ahead) {
		return false
	}
	epoch := max(a.Epoch, b.Epoch) + 1
	m.StepDown(b)
	a.Epoch, b.Epoch = epoch, epoch
	a.Leading = Yes
	return true
}

// appendLeaderChange writes a leader's first record. The first leader of a dynamic quorum also writes the voters
// from its zero checkpoint.
func (m *machine) appendLeaderChange(c *Controller) bool {
	if !m.Require(AppendLeaderChange, IsLeader, c.Leading == Yes) ||
		!m.Require(AppendLeaderChange, LeaderChangeMissing, c.lastEpoch() != c.Epoch) {
		return false
	}
	k := LeaderChange
	if m.Dynamic && m.Rules.WritesVoters(c) {
		k = LeaderChangeVoters
	}
	c.append(NewRecord(k, c.Epoch, NoContent))
	return true
}

// follows reports whether f is up and l leads an epoch that is not older than f's epoch.
func (m *machine) follows(a Action, f, l *Controller) bool {
	return m.Require(a, IsUp, f.Up == Yes) && m.Require(a, LeaderLeads, l.Leading == Yes) && m.Require(a, NotStale, f.Epoch <= l.Epoch)
}

// truncate makes f follow l and remove the records that l never had.
func (m *machine) truncate(f, l *Controller) bool {
	n := common(&f.Log, &l.Log)
	if n == f.Log.end() || !m.follows(Truncate, f, l) || !m.Require(Truncate, NotBelowLog, n >= l.LogStart) {
		return false
	}
	m.StepDown(f)
	f.Epoch = l.Epoch
	clear(f.Log[n:])
	f.Loaded = min(f.Loaded, n)
	return true
}

// replicate makes f follow l and copy one batch from it.
func (m *machine) replicate(f, l *Controller) bool {
	n := f.Log.end()
	if n >= l.Log.end() || !m.follows(Replicate, f, l) ||
		!m.Require(Replicate, NotBelowLog, n >= l.LogStart) ||
		!m.Require(Replicate, LogMatches, common(&f.Log, &l.Log) == n) {
		return false
	}
	m.StepDown(f)
	f.Epoch = l.Epoch
	f.append(l.Log[n])
	return true
}

// install makes f follow l and take its snapshot, because l's log starts after their common prefix.
func (m *machine) install(f, l *Controller) bool {
	if l.Snap == 0 || !m.follows(InstallSnapshot, f, l) || !m.Require(InstallSnapshot, BelowLog, common(&f.Log, &l.Log) < l.LogStart) {
		return false
	}
	f.Epoch = l.Epoch
	f.Log = Log{}
	copy(f.Log[:l.Snap], l.Log[:l.Snap]) // ghosts
	f.Snap, f.SnapVersion, f.SnapRest = l.Snap, l.SnapVersion, l.SnapRest
	f.LogStart = l.Snap
	m.LoadSnapshot(f)
	return true
}

// installZero makes a leader that has only the zero checkpoint send it to f.
func (m *machine) installZero(f, l *Controller) bool {
	if l.Snap != 0 || l.Zero.Content() == NoContent || f.Log[0] != 0 || !m.follows(InstallZero, f, l) || !m.Require(InstallZero, ZeroIsSent, m.Rules.AnswersZero(l)) {
		return false
	}
	content := l.Zero.Content()
	if f.Image == (Image{Version: content, Rest: content}) {
		return false
	}
	f.Epoch = l.Epoch
	f.Image = Image{Version: content, Rest: content}
	return true
}

// commit moves the high watermark to the last record of the leader's epoch that a majority has replicated.
func (m *machine) commit(s *State, l *Controller) bool {
	if !m.Require(Commit, IsLeader, l.Leading == Yes) {
		return false
	}
	for n := l.Log.end(); n > s.HighWatermark && m.Require(Commit, EpochCommitted, l.Log[n-1].Epoch() == l.Epoch); n-- {
		have := 0
		for i := range m.model.Controllers {
			if r := &s.C[i]; r.Epoch == l.Epoch && common(&r.Log, &l.Log) >= n {
				have++
			}
		}
		if m.Require(Commit, HasMajority, have > m.model.Controllers/2) {
			s.HighWatermark = n
			s.Committed = Log{}
			copy(s.Committed[:n], l.Log[:n])
			return true
		}
	}
	return false
}
