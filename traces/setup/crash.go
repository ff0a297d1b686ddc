package setup

import (
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	event "github.com/quorate/quorate/traces/event/setup"
)

// This file handles the end of a process.

// end returns the possible states after a process ends, with or without a power loss, and with up to the allowed
// number of unrecorded disk steps. next is what the following process has found, or nil.
func (v *validator) end(states []*state, next *event.Found) (list []*state) {
	for range v.opt.Hidden {
		for _, s := range states {
			states = bounded(append(states, v.unrecorded(s, next)...))
		}
		states = fewest(states)
	}
	for _, s := range states {
		list = bounded(append(list, v.crash(s)...))
	}
	return fewest(list)
}

// maxStates is the maximum number of possible states after a process ends.
const maxStates = 2048

func bounded(states []*state) []*state {
	if len(states) > maxStates {
		panic(errBounds)
	}
	return states
}

// unrecorded returns the possible states after one unrecorded disk step.
func (v *validator) unrecorded(s *state, next *event.Found) (list []*state) {
	try := func(step func(s *state) bool) {
		if now := s.clone(); step(now) {
			now.hidden++
			list = append(list, now)
		}
	}
	if s.c.FormatStep > 0 {
		try(func(s *state) bool {
			a, ok := v.boot.FormatStep(&s.c)
			switch d := &s.dirs[0]; a {
			case bootstrap.RenameZero:
				s.zeroKnown = false // the contents of the zero checkpoint are unknown
			case bootstrap.RenameMeta:
				d.known = false
			case bootstrap.FlushMetaDirectory:
				d.disk = d.now
			}
			return ok
		})
	}
	for d := range s.dirs {
		if !s.dirs[d].known {
			continue
		}
		try(func(s *state) bool {
			ok := s.nodes(d, func(n *clusterid.Node) bool { return v.ids.WriteMeta(n, min(d, 1)) })
			s.drawn()
			return ok
		})
		try(func(s *state) bool {
			return s.nodes(d, func(n *clusterid.Node) bool { return v.ids.FlushMeta(n, min(d, 1)) })
		})
	}
	try(func(s *state) bool {
		w := s.controller()
		if next != nil && next.Snapshot > 0 { // the process may have ended before it recorded that snapshot
			w.allowForInstall()
		}
		// The replica deletes the file when it opens its log, which precedes the start of the state machine.
		isUp := w.Up
		w.Up = bootstrap.Yes
		ok := v.boot.DeleteZero(&w.Controller)
		w.Up = isUp
		s.take(w.Controller)
		return ok
	})
	try(func(s *state) bool {
		w := s.controller()
		ok := v.boot.DeleteLegacy(&w.Controller)
		s.take(w.Controller)
		return ok
	})
	return list
}

// crash returns the possible states after a crash. spec/bootstrap determines the files, and spec/clusterid the
// directories.
func (v *validator) crash(s *state) (list []*state) {
	formats := s.c.FormatStep > 0
	for way := range bootstrap.Survivors {
		now := s.clone()
		if now.c.Up == 0 && now.c.FormatStep == 0 {
			now.c.Up = 1 // the process has ended, but the machine may still lose power
		}
		if !v.boot.Crash(&now.c, way) {
			continue
		}
		if way == keepsFiles && !formats {
			now.keepDeletions(s.c)
		}
		var unflushed []int
		for i, d := range now.dirs {
			if d.now != d.disk {
				unflushed = append(unflushed, i)
			}
		}
		if len(unflushed) > maxUnflushed {
			panic(errBounds)
		}
		if way == keepsFiles && !formats && len(unflushed) > 0 { // only the process has ended
			killed := now.clone()
			killed.lost(formats)
			for _, i := range unflushed {
				killed.dirs[i].disk = now.dirs[i].disk
			}
			killed.stop()
			list = append(list, killed)
		}
		for keep := range 1 << len(unflushed) {
			s := now.clone()
			for bit, i := range unflushed {
				if keep>>bit&1 == 1 {
					s.dirs[i].now = s.dirs[i].disk
				}
			}
			if s.lost(formats) {
				s.stop()
				list = append(list, s)
			}
		}
	}
	return list
}

// keepsFiles is the outcome of [bootstrap.Ctx.Crash] that changes no file.
const keepsFiles = 0

// keepDeletions leaves the deletions of an ended process unflushed. The end of a process flushes nothing, so a later
// power loss may still undo them.
func (s *state) keepDeletions(before bootstrap.Controller) {
	s.c.ZeroPending, s.c.ZeroOld, s.c.ZeroRunOld = before.ZeroPending, before.ZeroOld, before.ZeroRunOld
	s.c.LegacyPending, s.c.LegacyOld = before.LegacyPending, before.LegacyOld
}

// maxUnflushed is the maximum number of unflushed directories for which both outcomes of a crash are tried.
const maxUnflushed = 6

// lost sets the disk state to the state that survived a crash. It returns false if the two specifications disagree
// on the file in the metadata directory, which both model.
func (s *state) lost(formats bool) bool {
	for i := range s.dirs {
		d := &s.dirs[i]
		d.disk, d.offline = d.now, false
	}
	if len(s.dirs) == 0 || !s.dirs[0].known {
		return true
	}
	if !formats {
		s.formatted()
		return true
	}
	return (s.c.Meta == 0) == (s.dirs[0].now.Form == clusterid.Missing) || s.dirs[0].now.Form == clusterid.Broken
}

// stop ends the process.
func (s *state) stop() {
	s.c.Phase, s.claimed, s.once, s.stopped, s.rest = bootstrap.Standby, 0, nil, false, 0
	s.n = clusterid.Node{Role: s.n.Role, Zero: s.n.Zero, ZeroID: s.n.ZeroID, Draws: s.n.Draws, Ever: s.n.Ever, Endpoints: s.n.Endpoints}
	s.log, s.scans, s.scan = s.log[:s.submitted], false, scanned{}
}
