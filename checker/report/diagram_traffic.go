package report

import (
	"fmt"
	"slices"
	"strings"
)

// This file draws the messages of a specification that reports them as [Traffic].

// drawShort is how far from its receiver's lifeline an arrow ends if its message does not arrive.
const drawShort = 16

// hasTraffic reports whether a behaviour reports its messages as Traffic.
func hasTraffic(trace []TraceStep) bool {
	return slices.ContainsFunc(trace, func(s TraceStep) bool { return s.Traffic != nil })
}

// origin returns the process at which the arrow of a message starts. The sender of an anonymous message is the process
// that takes the step.
func origin(s *TraceStep, e Envelope) int {
	if e.From < 0 {
		return s.Process
	}
	return e.From
}

// endpoints returns the range of the processes at which the arrows of a trace start and end. highest is -1 if there
// are none.
func endpoints(trace []TraceStep) (lowest, highest int) {
	highest = -1
	for _, s := range trace {
		if s.Traffic == nil {
			continue
		}
		for _, e := range s.Traffic.Sent {
			lowest = min(lowest, origin(&s, e), e.To)
		}
		all := slices.Concat(s.Traffic.Sent, s.Traffic.Lost)
		if s.Traffic.Received != nil {
			all = append(all, *s.Traffic.Received)
		}
		for _, e := range all {
			highest = max(highest, e.From, e.To)
		}
	}
	return lowest, highest
}

// argument returns a message as it appears at the end of a step's name.
func (e Envelope) argument() string { return fmt.Sprintf("(n%d to n%d: %s)", e.From, e.To, e.Body) }

// cardTitle returns the name of a step without the message that its arrow shows.
func cardTitle(s *TraceStep) string {
	if s.Traffic == nil || s.Traffic.Received == nil {
		return s.Step
	}
	return strings.TrimSuffix(s.Step, s.Traffic.Received.argument())
}

// onlyLoses reports whether a step is the network's loss of a message, which an arrow shows without a card.
func onlyLoses(s *TraceStep) bool {
	t := s.Traffic
	if t == nil || s.Process >= 0 || len(t.Lost) != 1 {
		return false
	}
	return strings.HasPrefix(s.Step, "Lose") && strings.HasSuffix(s.Step, t.Lost[0].argument())
}

// traffic draws the messages that a step sends and loses, or those of the initial state. The row's cards are in place.
func (a *layout) traffic(row *drawnStep, s *TraceStep) {
	if s.Traffic == nil {
		return
	}
	for _, e := range s.Traffic.Sent {
		a.post(row, e, origin(s, e))
	}
	for _, e := range s.Traffic.Lost {
		a.arrive(row, e, true, false)
	}
}

// post puts a message in flight. Its arrow leaves the sender's card in the row, or else the sender's lifeline.
func (a *layout) post(row *drawnStep, e Envelope, from int) {
	center := a.center(from)
	f := &inFlight{text: e.Body, from: e.From, to: e.To, right: a.center(e.To) >= center, x: center, y: a.y - 8}
	side := -1
	if f.right {
		side = 1
	}
	edge := center + side*a.card/2
	if i := slices.IndexFunc(row.Cards, func(c DrawnCard) bool { return c.X == center-a.card/2 }); i >= 0 {
		f.x, f.y = edge, row.Cards[i].Y+row.Cards[i].Height-8
	}
	// The messages of one step share a lane. Others take the least used one between the cards.
	users := func(x int) (n int) {
		for _, other := range a.flight {
			if other.laneX == x {
				n++
			}
		}
		return n
	}
	f.laneX = edge + side*drawLane
	for offset := 2 * drawLane; offset <= a.gutter-drawLane; offset += drawLane {
		if x := edge + side*offset; users(x) < users(f.laneX) {
			f.laneX = x
		}
	}
	sibling := func(o *inFlight) bool { return o.x == f.x && o.y == f.y && o.right == f.right }
	if i := slices.IndexFunc(a.flight, sibling); i >= 0 {
		f.laneX = a.flight[i].laneX
	}
	a.flight = append(a.flight, f)
}

// arrive draws the arrow of a message that is received or lost.
func (a *layout) arrive(row *drawnStep, e Envelope, lost, kept bool) {
	is := func(f *inFlight) bool { return e == Envelope{f.from, f.to, f.text} }
	if !slices.ContainsFunc(a.flight, is) && e.From >= 0 { // No earlier step reports that it was sent.
		a.post(new(drawnStep), e, e.From)
	}
	a.receive(row, &InnerStep{Process: e.To, Message: e.Body, Lost: lost}, is, false, kept)
}

// shortOf returns where the arrow of a message ends that has not arrived: at the given fraction of its way, or next to
// the receiver if its text does not name that.
func (a *layout) shortOf(f *inFlight, fraction int) int {
	to := a.center(f.to)
	switch {
	case !a.envelopes:
		return f.laneX + (to-f.laneX)/fraction
	case to < f.laneX:
		return to + drawShort
	}
	return to - drawShort
}
