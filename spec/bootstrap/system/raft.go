package system

import "github.com/quorate/quorate/spec/bootstrap"

// This file models the log as far as bootstrap depends on it. Each step is atomic and may read all controllers.
// Records below the log start are ghosts, which no action uses.

// elect makes c leader of a new epoch with the vote of v, or alone.
func (m *machine) elect(s *bootstrap.State, c, v int) bool {
	a, b := &s.C[c], &s.C[v]
	if !m.Require(bootstrap.Elect, bootstrap.IsUp, a.Up == bootstrap.Yes) ||
		!m.Require(bootstrap.Elect, bootstrap.VoterIsUp, b.Up == bootstrap.Yes) ||
		!m.Require(bootstrap.Elect, bootstrap.NotLeading, a.Leading == bootstrap.No) {
		return false
	}
	ahead := a.Log.Last().Epoch() > b.Log.Last().Epoch() || a.Log.Last().Epoch() == b.Log.Last().Epoch() && a.Log.End() >= b.Log.End()
	if !m.Require(bootstrap.Elect, bootstrap.LogUpToDate, ahead) {
		return false
	}
	epoch := max(a.Epoch, b.Epoch) + 1
	m.StepDown(b)
	a.Epoch, b.Epoch = epoch, epoch
	a.Leading = bootstrap.Yes
	return true
}

// appendLeaderChange writes a leader's first record. The first leader of a dynamic quorum also writes the voters
// from its zero checkpoint.
func (m *machine) appendLeaderChange(c *bootstrap.Controller) bool {
	if !m.Require(bootstrap.AppendLeaderChange, bootstrap.IsLeader, c.Leading == bootstrap.Yes) ||
		!m.Require(bootstrap.AppendLeaderChange, bootstrap.LeaderChangeMissing, c.Log.Last().Epoch() != c.Epoch) {
		return false
	}
	k := bootstrap.LeaderChange
	if m.Dynamic && m.Rules.WritesVoters(c) {
		k = bootstrap.LeaderChangeVoters
	}
	c.Log.Append(bootstrap.NewRecord(k, c.Epoch, bootstrap.NoContent))
	return true
}

// follows reports whether f is up and l leads an epoch that is not older than f's epoch.
//
//spec:for Truncate Replicate InstallSnapshot InstallZero
func (m *machine) follows(a bootstrap.Action, f, l *bootstrap.Controller) bool {
	return m.Require(a, bootstrap.IsUp, f.Up == bootstrap.Yes) && m.Require(a, bootstrap.LeaderLeads, l.Leading == bootstrap.Yes) && m.Require(a, bootstrap.NotStale, f.Epoch <= l.Epoch)
}

// truncate makes f follow l and remove the records that l never had.
func (m *machine) truncate(f, l *bootstrap.Controller) bool {
	n := bootstrap.CommonPrefix(&f.Log, &l.Log)
	if n == f.Log.End() || !m.follows(bootstrap.Truncate, f, l) || !m.Require(bootstrap.Truncate, bootstrap.NotBelowLog, n >= l.LogStart) {
		return false
	}
	m.StepDown(f)
	f.Epoch = l.Epoch
	clear(f.Log[n:])
	f.Loaded = min(f.Loaded, n)
	return true
}

// replicate makes f follow l and copy one batch from it.
func (m *machine) replicate(f, l *bootstrap.Controller) bool {
	n := f.Log.End()
	if n >= l.Log.End() || !m.follows(bootstrap.Replicate, f, l) ||
		!m.Require(bootstrap.Replicate, bootstrap.NotBelowLog, n >= l.LogStart) ||
		!m.Require(bootstrap.Replicate, bootstrap.LogMatches, bootstrap.CommonPrefix(&f.Log, &l.Log) == n) {
		return false
	}
	m.StepDown(f)
	f.Epoch = l.Epoch
	f.Log.Append(l.Log[n])
	return true
}

// install makes f follow l and take its snapshot, because l's log starts after their common prefix.
func (m *machine) install(f, l *bootstrap.Controller) bool {
	if l.Snap == 0 || !m.follows(bootstrap.InstallSnapshot, f, l) || !m.Require(bootstrap.InstallSnapshot, bootstrap.BelowLog, bootstrap.CommonPrefix(&f.Log, &l.Log) < l.LogStart) {
		return false
	}
	f.Epoch = l.Epoch
	f.Log = bootstrap.Log{}
	copy(f.Log[:l.Snap], l.Log[:l.Snap]) // ghosts
	f.Snap, f.SnapVersion, f.SnapRest = l.Snap, l.SnapVersion, l.SnapRest
	f.LogStart = l.Snap
	m.LoadSnapshot(f)
	return true
}

// installZero makes a leader that has only the zero checkpoint send it to f.
func (m *machine) installZero(f, l *bootstrap.Controller) bool {
	if l.Snap != 0 || l.Zero.Content() == bootstrap.NoContent || f.Log[0] != 0 || !m.follows(bootstrap.InstallZero, f, l) || !m.Require(bootstrap.InstallZero, bootstrap.ZeroIsSent, m.Rules.AnswersZero(l)) {
		return false
	}
	content := l.Zero.Content()
	if f.Image == (bootstrap.Image{Version: content, Rest: content}) {
		return false
	}
	f.Epoch = l.Epoch
	f.Image = bootstrap.Image{Version: content, Rest: content}
	return true
}

// commit moves the high watermark to the last record of the leader's epoch that a majority has replicated.
func (m *machine) commit(s *bootstrap.State, l *bootstrap.Controller) bool {
	if !m.Require(bootstrap.Commit, bootstrap.IsLeader, l.Leading == bootstrap.Yes) {
		return false
	}
	for n := l.Log.End(); n > s.HighWatermark && m.Require(bootstrap.Commit, bootstrap.EpochCommitted, l.Log[n-1].Epoch() == l.Epoch); n-- {
		have := 0
		for i := range m.model.Controllers {
			if r := &s.C[i]; r.Epoch == l.Epoch && bootstrap.CommonPrefix(&r.Log, &l.Log) >= n {
				have++
			}
		}
		if m.Require(bootstrap.Commit, bootstrap.HasMajority, have > m.model.Controllers/2) {
			s.HighWatermark = n
			s.Committed = bootstrap.Log{}
			copy(s.Committed[:n], l.Log[:n])
			return true
		}
	}
	return false
}
