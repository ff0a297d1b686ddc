package commits

// This file collects what the events show of each epoch, and finds contradictions.

import (
	"slices"
	"sort"

	"github.com/quorate/quorate/spec/kraft"
)

// epoch holds the facts about one epoch. A pointer is nil until an event shows its value.
type epoch struct {
	number kraft.Epoch
	// commit is the highest of this and all earlier epochs.
	commit Commit
	leader *leader
	start  *start
	end    *mark // of the leader's log, when it stepped down
}

// leader is the process that leads an epoch, with the event that shows it.
type leader struct {
	Process
	at Place
}

// start is the end of the log with which a leader was elected. previous is its last epoch, or 0 if that is unknown.
type start struct {
	mark
	previous kraft.Epoch
}

// index returns the position of an epoch, which it adds if necessary.
func (l *Ledger) index(number kraft.Epoch) int {
	i := sort.Search(len(l.epochs), func(i int) bool { return l.epochs[i].number >= number })
	if i < len(l.epochs) && l.epochs[i].number == number {
		return i
	}
	l.epochs = slices.Insert(l.epochs, i, epoch{number: number})
	if i > 0 {
		l.epochs[i].commit = l.epochs[i-1].commit
	}
	return i
}

func (l *Ledger) epoch(number kraft.Epoch) *epoch {
	i := l.index(number)
	return &l.epochs[i]
}

// observeEpochs adds the beginning or the end of an epoch, if a replica's state newly shows one.
func (l *Ledger) observeEpochs(d *node, o *Observation) *Conflict {
	switch leads := o.Role == kraft.Leader; {
	case leads && d.leads != o.Election.Epoch:
		d.leads, d.lacks = o.Election.Epoch, Commit{}
		if c := l.Led(d.leads, Process{o.At.Node, o.Process}, o.At); c != nil {
			return c
		}
		return l.addStart(d.leads, o.EpochStart, o)
	case !leads && o.AfterHidden:
		d.leads = 0
	case !leads && d.leads != 0:
		e := l.epoch(d.leads)
		e.end, d.leads = &mark{o.Log.End(), o.At}, 0
		return e.checkEnd(l.span(e.number))
	}
	last := o.Log.LastEpoch()
	if last == d.lastEpoch || last == 0 || o.Guessed {
		return nil
	}
	// Any log shows where its last epoch began, so that epoch's leader needs no recording.
	d.lastEpoch = last
	_, offset := o.Log.EndOffsetForEpoch(last - 1)
	if offset < o.LogStart {
		return nil
	}
	return l.addStart(last, offset, o)
}

// Led notes that a process has led an epoch. No other can, since a leader that restarts has resigned.
func (l *Ledger) Led(number kraft.Epoch, p Process, at Place) *Conflict {
	e := l.epoch(number)
	identifies := e.leader != nil && e.leader.Process == Process{p.Node, SomeProcess} && p.Number != SomeProcess
	if e.leader == nil || identifies {
		e.leader = &leader{p, at}
	}
	if p == e.leader.Process || p == (Process{e.leader.Node, SomeProcess}) {
		return nil
	}
	return conflict(electionSafety, e.leader.at.shows("node %d leads epoch %d", e.leader.Node, number),
		at.shows("another process, of node %d, leads epoch %d too", p.Node, number))
}

func (l *Ledger) addStart(number kraft.Epoch, offset kraft.Offset, o *Observation) *Conflict {
	i := l.index(number)
	e, s := &l.epochs[i], &start{mark{offset, o.At}, o.epochBefore(offset)}
	if e.start != nil && e.start.offset != offset {
		return conflict(electionSafety, e.start.fact(number), s.fact(number))
	}
	if e.start == nil || e.start.previous == 0 {
		e.start = s
	}
	if i == 0 {
		return nil
	}
	return e.checkStart(l.epochs[i-1].commit)
}

func (s *start) fact(number kraft.Epoch) Fact {
	if s.previous == 0 {
		return s.at.shows("epoch %d begins at offset %d", number, s.offset)
	}
	return s.at.shows("epoch %d begins at offset %d, after a record of epoch %d", number, s.offset, s.previous)
}

// addCommit compares a commit with the leaders of later epochs, whose events may have been read first.
func (l *Ledger) addCommit(commit Commit) *Conflict {
	for i := l.index(commit.by); i < len(l.epochs); i++ {
		e := &l.epochs[i]
		if c := e.checkStart(commit); c != nil {
			return c
		}
		if e.commit.End >= commit.End {
			break // the rest were compared with that one
		}
		e.commit = commit
	}
	return nil
}

// checkStart checks that the epoch's leader was elected with the records of a commit, if that is of an earlier epoch.
func (e *epoch) checkStart(commit Commit) *Conflict {
	s := e.start
	if s == nil || e.number <= commit.by {
		return nil
	}
	isOlder := s.previous != 0 && s.previous < commit.last
	if s.offset < commit.End || isOlder {
		return conflict(leaderCompleteness, commit.fact(), s.fact(e.number))
	}
	return nil
}

// checkEnd checks that the epoch's leader has written its committed records, which may be nil.
func (e *epoch) checkEnd(s *span) *Conflict {
	if s == nil || e.end == nil || s.last.offset < e.end.offset {
		return nil
	}
	return conflict(committedStable, s.fact(s.last),
		e.end.at.shows("the leader of epoch %d steps down with a log that ends at offset %d", e.number, e.end.offset))
}
