package report

// This file routes the arrows of a sequence diagram, so that they do not overlap.

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// send puts the messages of a step in flight. Each arrow leaves the most recently placed card on the side that
// faces its receiver, and runs down its own lane.
func (a *layout) send(process int, sends []Sent) {
	for _, m := range sends {
		f := &inFlight{text: m.Message, from: process, to: m.To, right: a.center(m.To) >= a.center(process), y: a.y - 8}
		f.x = a.center(process) - a.card/2
		if f.right {
			f.x = a.center(process) + a.card/2
		}
		a.enter(f)
	}
}

// enter assigns a message a lane that no neighbouring message in flight uses.
func (a *layout) enter(f *inFlight) {
	for slices.ContainsFunc(a.flight, func(o *inFlight) bool { return o.from == f.from && o.right == f.right && o.lane == f.lane }) {
		f.lane++
	}
	f.laneX = a.center(f.from) - a.card/2 - 8 - f.lane*drawLane
	if f.right {
		f.laneX = a.center(f.from) + a.card/2 + 8 + f.lane*drawLane
	}
	a.flight = append(a.flight, f)
}

// receive draws the arrow of a message that a step receives or, if fate is set, its loss or duplication. A kept
// message stays in flight.
func (a *layout) receive(row *drawnStep, part *InnerStep, is func(*inFlight) bool, fate, kept bool) {
	y := a.y + drawBand - 6 + a.makeRoom(part.Message)
	var f *inFlight // among the matching messages, the one that was sent first
	if i := slices.IndexFunc(a.flight, is); i >= 0 {
		f = a.flight[i]
		if !kept {
			a.flight = slices.Delete(a.flight, i, i+1)
		}
	}
	to := part.Process
	if fate && f != nil {
		to = f.to
	}
	arrow := drawnArrow{Label: part.Message, Mark: "head", MarkY: y}
	var left, right int // the label lies between these
	switch {
	case f == nil && fate: // sent before the first state, by an unknown process
		x := drawMargin + drawNumbers
		arrow.Path, arrow.MarkX = fmt.Sprintf("M%d %dh40", x, y), x+40
		left, right = x, x+40
	case f == nil:
		x := a.center(to)
		arrow.Path, arrow.MarkX = fmt.Sprintf("M%d %dH%d", x-a.card/2, y, x), x
		left, right = x-a.card/2, x
	default:
		x := a.center(to)
		arrow.Left = x < f.laneX
		switch {
		case fate && len(part.Sends) > 0:
			x = f.laneX
		case fate || part.Lost:
			x = a.shortOf(f, 3)
		}
		arrow.Path, arrow.MarkX = a.arrowPath(f, x, y), x
		left, right = f.laneX, x
		if f.copied {
			arrow.Tone = "copy"
		}
	}
	switch {
	case part.Lost:
		arrow.Label, arrow.Mark, arrow.Tone = "lost: "+arrow.Label, "cross", "lost"
	case fate:
		arrow.Label = part.Step + ": " + arrow.Label
		arrow.Mark, arrow.Tone = "cross", "lost"
		if len(part.Sends) > 0 {
			arrow.Mark, arrow.Tone = "split", ""
		}
	}
	if f != nil && (fate || part.Lost) {
		left, right = f.laneX, a.center(to)
	}
	arrow.label(a, part.Message, left, right)
	row.Arrows = append(row.Arrows, arrow)
	a.y = y + 6
	if !fate {
		return
	}
	for k, m := range part.Sends {
		g := &inFlight{text: m.Message, to: m.To, x: arrow.MarkX, y: y, copied: k > 0}
		if f != nil {
			g.from, g.right = f.from, f.right
			a.enter(g)
			continue
		}
		g.from, g.right = m.To, true // its sender is not known
		a.enter(g)
		g.x = g.laneX
	}
	a.y += 4
}

// arrowPath returns the SVG path of a message: from its origin, down its lane, and across to the receiver.
func (a *layout) arrowPath(f *inFlight, x, y int) string {
	return fmt.Sprintf("M%d %dH%dV%dH%d", f.x, f.y, f.laneX, y, x)
}

// labelRoom is the number of characters in a line of an arrow's label, without a prefix such as "in flight: ".
func (a *layout) labelRoom() int {
	const prefix, least = len("in flight: "), 16
	return max(least, columnsOf(a.out.Width-2*drawMargin-drawNumbers)-prefix)
}

// wrapLabel returns the lines of a message. Only one that is wider than the drawing has several.
func (a *layout) wrapLabel(message string) (lines []string) {
	for rest := []drawnRun{{Text: message}}; len(rest) > 0; {
		var line []drawnRun
		line, rest = breakLine(rest, a.labelRoom())
		lines = append(lines, line[0].Text)
	}
	return lines
}

// makeRoom returns the height of the lines of a message after the first.
func (a *layout) makeRoom(message string) int { return (len(a.wrapLabel(message)) - 1) * drawLine }

// label centers an arrow's text between two x coordinates, keeping it within the drawing. The text is a prefix and
// the message, and its last line lies on the arrow.
func (r *drawnArrow) label(a *layout, message string, x1, x2 int) {
	lines, width := a.wrapLabel(message), 0
	lines[0] = strings.TrimSuffix(r.Label, message) + lines[0]
	for _, line := range lines {
		width = max(width, TextWidth(utf8.RuneCountInString(line)))
	}
	r.LabelX = max(drawMargin+drawNumbers, min((x1+x2-width)/2, a.out.Width-drawMargin-width))
	r.Lines = nil
	for i, line := range lines {
		r.Lines = append(r.Lines, drawnLabel{line, r.MarkY - 6 - (len(lines)-1-i)*drawLine})
	}
}

// stillInFlight draws the messages that are still in flight in the last state.
func (a *layout) stillInFlight() {
	for _, f := range a.flight {
		x, y := a.shortOf(f, 2), a.y+16+a.makeRoom(f.text)
		arrow := drawnArrow{
			Path: a.arrowPath(f, x, y), Tone: "waiting", Mark: "open", MarkX: x, MarkY: y,
			Label: "in flight: " + f.text,
		}
		arrow.label(a, f.text, f.laneX, a.center(f.to))
		a.out.End = append(a.out.End, arrow)
		a.y = y + 8
	}
	if len(a.flight) > 0 {
		a.y += 6
	}
}
