package simhost

// This file counts what a process holds and does, so that a run can detect leaks and busy loops.

import "slices"

// Usage is what a process holds.
type Usage struct {
	// Files has a name for each open file, under which it was opened.
	Files []string
	// Undeleted lists the files that a fault has kept it from deleting.
	Undeleted []string
	// Dialed and Accepted count the open connections, and HalfClosed those of the latter that have ended at the peer.
	Dialed, Accepted, HalfClosed int
	Listeners                    int
	// Goroutines and Timers, which are those that are pending, need [Exact] and [Process.Run].
	Goroutines, Timers int
}

// Usage returns what the process holds now.
func (p *Process) Usage() Usage {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	u := p.sockets()
	for f := range p.files {
		u.Files = append(u.Files, f.name)
	}
	slices.Sort(u.Files)
	u.Undeleted = slices.Clone(p.undeleted)
	u.Goroutines, u.Timers = owned(p.owner)
	return u
}

func (p *Process) sockets() (u Usage) {
	for _, c := range p.conns {
		switch {
		case c.dialed:
			u.Dialed++
		case c.accepted:
			u.Accepted++
			if !pending(c.resetAt) || len(c.inbox) > 0 && c.inbox[0].data == nil && !pending(c.nextArrival()) {
				u.HalfClosed++
			}
		}
	}
	for _, l := range p.computer.listeners {
		if l.owner == p {
			u.Listeners++
		}
	}
	return u
}

func (p *Process) descriptors() int {
	u := p.sockets()
	return len(p.files) + u.Dialed + u.Accepted + u.Listeners
}

// Work counts the calls that a process has made. Those for its recording do not count.
type Work struct {
	Sends, Dials int
	// DiskReads includes opening a file and listing a directory, and DiskChanges flushing.
	DiskReads, DiskChanges int
}

// Work returns what the process has done since its start.
func (p *Process) Work() Work {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	return p.work
}
