package timeline

// This file finds repeated elections that no stop or restart explains.

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// storm reports repeated elections that no stop, crash or restart explains.
func (d *diagnoser) storm() {
	const changes, failures = 3, 5
	interrupted := map[int32][]*Symptom{} // keyed by the interrupted leader
	for i := range d.a.Signs {
		switch s := &d.a.Signs[i]; {
		case s.Kind == Stopped, s.Kind == Killed, s.Kind == Resigned, s.Kind == Started, s.Fatal:
			interrupted[s.Node] = append(interrupted[s.Node], s)
		case s.Kind == Unreachable && s.address != "" && (d.nodes[s.Peer] == nil || !d.nodes[s.Peer].began):
			interrupted[s.Peer] = append(interrupted[s.Peer], s)
		}
	}
	var unexplained, silent, failed []*Symptom
	var previous *Election
	for i := range d.a.Elections {
		e := &d.a.Elections[i]
		if d.a.To.Sub(e.At) > 3*time.Duration(recent) {
			continue
		}
		if e.Leader < 0 {
			failed = append(failed, d.stood(e))
			continue
		}
		if previous != nil {
			s := d.stood(e)
			s.Kind, s.Node, s.At = Reported, e.Leader, e.Led
			former := fmt.Sprintf("node %d, the leader of epoch %d,", previous.Leader, previous.Epoch)
			switch d.endOf(previous, e, interrupted[previous.Leader]) {
			case leaderKeptRunning:
				s.Text = fmt.Sprintf("it leads epoch %d, although %s had not stopped", e.Epoch, former)
				unexplained = append(unexplained, s)
			case leaderFellSilent:
				s.Text = fmt.Sprintf("it leads epoch %d; %s did not answer, and later started again without a shutdown", e.Epoch, former)
				silent = append(silent, s)
			}
		}
		previous, failed = e, nil
	}
	blocked := d.ongoing(func(s *Symptom) bool { return s.Kind == Refused || s.Kind == Unreachable && s.address != "" })
	switch {
	case len(unexplained) >= changes && len(blocked) == 0:
		d.report(diagnosis.ElectionStorm, fmt.Sprintf("the leader changed %d times although it had not stopped: nodes stall, or the timeouts are too short for them", len(unexplained)), unexplained...)
	case len(unexplained)+len(silent) >= changes && len(blocked) == 0:
		summary := fmt.Sprintf("the leader stopped answering %d times, and was then killed %s: nodes stall, or their computers fail",
			len(unexplained)+len(silent), times(len(silent)))
		f := d.report(diagnosis.ElectionStorm, summary, append(silent, unexplained...)...)
		f.Advice = "Look for hung disks, swapping and CPU limits on the former leaders. " +
			"The system journal or the pod's last state shows what ended them, such as a liveness probe or a power failure."
	case len(failed) >= failures && len(blocked) == 0 && d.a.Leader < 0:
		d.report(diagnosis.ElectionStorm, fmt.Sprintf("%d elections in a row failed although all voters are reachable: nodes stall, or the timeouts are too short for them", len(failed)), failed...)
	}
}

// leaderEnd is the way in which a leader lost its epoch.
type leaderEnd int

const (
	leaderStopped     leaderEnd = iota // it was shut down, resigned or was killed
	leaderFellSilent                   // it did not answer, and was killed at an unknown time
	leaderKeptRunning                  // nothing explains the next election
)

// endOf returns how the leader of one election lost its epoch before the next, given all its interruptions.
func (d *diagnoser) endOf(previous, next *Election, interruptions []*Symptom) leaderEnd {
	end := leaderKeptRunning
	for _, s := range interruptions {
		soonAfter := s.Kind != Started && !s.At.IsZero() && s.At.Sub(next.Led) < repeatGap/2
		switch {
		case s.order <= previous.order:
		case s.order < next.order, soonAfter:
			return leaderStopped
		case s.Kind == Killed && s.Epoch == previous.Epoch:
			// A kill of kraftd shows only at the restart. A leader that had only stalled would have seen a later epoch.
			end = leaderFellSilent
		}
	}
	if end == leaderFellSilent && d.wasClosed(previous.Leader, previous.Led, next.Led) {
		return leaderStopped // the kill came first, since a frozen process keeps its port open
	}
	return end
}

// wasClosed reports whether another node found a node's port closed within a period.
func (d *diagnoser) wasClosed(node int32, from, to time.Time) bool {
	return slices.ContainsFunc(d.closed[node], func(when int64) bool {
		at := logline.Moment(when)
		return !at.Before(from) && !at.After(to)
	})
}
