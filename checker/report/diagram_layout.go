package report

// This file computes the positions of everything in a sequence diagram.

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/internal/shared/wordwrap"
)

// Measures of a drawing, in pixels. Text is monospaced, so that its width is known
// without a font.
const (
	drawMargin   = 24
	drawNumbers  = 56 // the column of step numbers and of the loop
	drawGutter   = 60 // the space between adjacent cards, used for message arrows
	drawLane     = 6
	drawLine     = 15
	drawPad      = 8
	drawBand     = 30 // the height of an arrow and its label above a card
	drawGap      = 12
	drawHead     = 30
	drawMinCard  = 132
	drawMaxCard  = 236
	drawMaxNotes = 300
	// A drawing that is too wide for its window may shrink to these.
	drawMinGutter = 32
	drawMinNotes  = 150
)

// The widths that a drawing may take in a window of 1,400 pixels: as an image, and beside the panel of a page.
const (
	imageWidth = 1380
	pageWidth  = 1040
)

const besideProcesses = "global state" // the heading of what belongs to none

// TextWidth returns the width in pixels of n characters in the 11-pixel font.
func TextWidth(n int) int { return (n*67 + 9) / 10 }

func columnsOf(width int) int { return width * 10 / 67 }

// drawing is a fully laid out diagram.
type drawing struct {
	Width, Height int
	Title         string
	Legend        []string
	Head          int // the y coordinate of the lifeline names
	Lifelines     []drawnLine
	Steps         []*drawnStep
	Loop          *drawnLoop
	Verdict       []drawnText
	Bad           bool
	VerdictY      int
	VerdictHeight int
	End           []drawnArrow // messages that are still in flight
	States        []drawnState // this field and the following are for the HTML page
	About         []string     // the verdict
	Notation      string
}

// drawnLine is the lifeline of a process.
type drawnLine struct {
	Name      string
	X, Y1, Y2 int
	Width     int
	Notes     bool // whether there is a column for global fields
}

// drawnStep is a state and the step that led to it.
type drawnStep struct {
	N, Y, Height int
	Width        int
	Cards        []DrawnCard
	Arrows       []drawnArrow
	State        string // the whole state, as text
	End          bool   // marks the repetition of the last state
}

// DrawnCard is the box of one step.
type DrawnCard struct {
	X, Y, Width, Height int
	Title               []drawnText
	Lines               []drawnText
	Class               string
}

// drawnText is a line of text. Full is the complete text if the line was truncated.
type drawnText struct {
	X, Y int
	Runs []drawnRun
	Full string
}

type drawnRun struct{ Class, Text string }

// drawnArrow is the arrow of one message.
type drawnArrow struct {
	Path   string
	Tone   string // the style of the line and its label: "", "lost", "copy" or "waiting"
	Label  string
	LabelX int
	Lines  []drawnLabel // of Label
	// Mark is drawn at the end: "head", "cross", "split" or "open".
	Mark         string
	MarkX, MarkY int
	Left         bool // the head points to the left
}

type drawnLabel struct {
	Text string
	Y    int
}

type drawnLoop struct {
	Path         string
	X, Middle    int
	HeadX, HeadY int
	From         int
}

// drawnState is a state in the form that the HTML page displays.
type drawnState struct {
	Step   string       `json:"step"`
	Fields []drawnField `json:"fields"`
}

// drawnField is a field of a state, as the page shows it.
type drawnField struct {
	Part    string `json:"part"`
	Name    string `json:"name"`
	Value   string `json:"value"`
	Old     string `json:"old,omitempty"`
	Changed bool   `json:"changed,omitempty"`
	// For a set, these replace Old.
	Removed []string `json:"removed,omitempty"`
	Added   []string `json:"added,omitempty"`
	// Items replace Value if it is a network.
	Items []string `json:"items,omitempty"`
}

// inFlight is a message that has been sent but not yet received.
type inFlight struct {
	text     string
	from, to int
	x, y     int // the point where the arrow leaves its card, or where a duplicate leaves the original
	lane     int
	laneX    int
	right    bool
	copied   bool
}

// layout positions the parts of a diagram, from top to bottom.
type layout struct {
	d         *Behaviour
	out       *drawing
	card      int // width of a card
	notes     int // width of the column for global fields; 0 if there is none
	gutter    int
	columns   int
	y         int
	flight    []*inFlight
	messages  bool     // whether steps report the messages that they receive and send
	envelopes bool     // whether they do so as Traffic
	networks  []string // the paths of the fields that hold such messages
}

// draw lays out a behaviour, if possible within a width.
func draw(behaviour *Behaviour, width int) *drawing {
	d := new(*behaviour)
	d.Processes, d.Trace = slices.Clone(d.Processes), shown(d.Trace)
	lowest, highest := endpoints(d.Trace)
	for highest >= len(d.Processes) {
		d.Processes = append(d.Processes, "n"+strconv.Itoa(len(d.Processes)))
	}
	for n, s := range d.Trace { // unnamed processes are labelled by number, as in the text report
		for n > 0 && s.Process >= len(d.Processes) {
			d.Processes = append(d.Processes, strconv.Itoa(len(d.Processes)))
		}
	}
	a := &layout{d: d, out: &drawing{Title: d.Title, Bad: d.Bad, About: d.Verdict, Notation: d.Legend}}
	a.messages, a.envelopes = hasMessages(d.Trace), hasTraffic(d.Trace)
	if source := sourceOf(behaviour.Trace); source != nil {
		a.networks = source.Networks()
	}
	a.columns = len(d.Processes)
	for n, s := range d.Trace {
		hasCard := n > 0 && s.Message == "" && !onlyLoses(&s)
		if hasCard && s.Process < 0 || lowest < 0 {
			a.columns = len(d.Processes) + 1 // the environment
		}
	}
	a.measure(width)
	a.heading()
	for n := range d.Trace {
		a.out.States = append(a.out.States, a.state(n))
		if n == 0 {
			a.whole(n)
		} else {
			a.step(n)
		}
	}
	a.stillInFlight()
	if last := len(d.Trace) - 1; last > 0 {
		a.whole(last)
	}
	a.end()
	return a.out
}

// column returns the column of a process. The environment has the last column.
func (a *layout) column(process int) int {
	if process < 0 {
		return len(a.d.Processes)
	}
	return process
}

func (a *layout) center(process int) int {
	return drawMargin + drawNumbers + a.card/2 + a.column(process)*(a.card+a.gutter)
}

func (a *layout) notesX() int {
	return drawMargin + drawNumbers + a.columns*(a.card+a.gutter)
}

// owner returns the process that a field belongs to, or -1 if there is none.
func (a *layout) owner(path string) (process int, name string) {
	part, name, ok := strings.Cut(path, ".")
	process = slices.Index(a.d.Processes, part)
	if process < 0 {
		return -1, path
	}
	if !ok {
		name = "state"
	}
	return process, name
}

// changeText formats the change of a field as one line.
func changeText(name string, c Change) drawnText {
	switch {
	case c.Old == "":
		return drawnText{Runs: []drawnRun{{"path", "+ " + name + " "}, {"new", c.New}}}
	case c.New == "":
		return drawnText{Runs: []drawnRun{{"path", "- " + name + " "}, {"gone", c.Old}}}
	}
	return drawnText{Runs: []drawnRun{{"path", name + " "}, {"old", c.Old}, {"arrow", " → "}, {"new", c.New}}}
}

func (t drawnText) Len() int { return utf8.RuneCountInString(t.String()) }

func (t drawnText) String() string {
	var b strings.Builder
	for _, r := range t.Runs {
		b.WriteString(r.Text)
	}
	return b.String()
}

// isDrawn reports whether a field holds messages that are shown as arrows.
func (a *layout) isDrawn(path string) bool {
	return a.messages && strings.HasPrefix(path, "network.") || slices.Contains(a.networks, path)
}

// fields returns the fields of state n by process. Global fields have the key -1.
func (a *layout) fields(n int) map[int][]drawnText {
	by := map[int][]drawnText{}
	for _, f := range a.d.Trace[n].Fields {
		if f.Value == "" || a.isDrawn(f.Path) && (n > 0 || a.d.Trace[0].Traffic != nil) {
			continue
		}
		process, name := a.owner(f.Path)
		by[process] = append(by[process], drawnText{Runs: []drawnRun{{"path", name + " "}, {"is", f.Value}}})
	}
	return by
}

// changes returns the changes of step n by process, or all fields for the first state. Global fields have
// the key -1.
func (a *layout) changes(n int) map[int][]drawnText {
	if n == 0 {
		return a.fields(0)
	}
	by := map[int][]drawnText{}
	for _, c := range Changes(a.d.Trace[n-1].Fields, a.d.Trace[n].Fields) {
		if a.isDrawn(c.Path) {
			continue
		}
		process, name := a.owner(c.Path)
		removed, added, isSet := c.items()
		if !isSet {
			by[process] = append(by[process], changeText(name, c))
			continue
		}
		for i, item := range slices.Concat(removed, added) {
			class := "new"
			if i < len(removed) {
				class = "gone"
			}
			by[process] = append(by[process], drawnText{Runs: []drawnRun{{"path", name + " "}, {class, item}}})
		}
	}
	return by
}

// measure chooses the widths of cards and notes from their contents.
func (a *layout) measure(width int) {
	card, notes := 0, 0
	for n, s := range a.d.Trace {
		for process, lines := range a.changes(n) {
			for _, t := range lines {
				if process < 0 {
					notes = max(notes, t.Len())
				} else {
					card = max(card, t.Len())
				}
			}
		}
		if n > 0 && !onlyLoses(&s) {
			card = max(card, utf8.RuneCountInString(cardTitle(&s)))
		}
		for _, in := range s.Inner {
			card = max(card, utf8.RuneCountInString(in.Step))
		}
	}
	a.card = min(max(TextWidth(card)+2*drawPad, drawMinCard), drawMaxCard)
	if notes > 0 {
		a.notes = min(TextWidth(max(notes, len(besideProcesses)))+2*drawPad, drawMaxNotes)
	}
	a.gutter = drawGutter
	// Up to three processes stay legible when the viewer scales them down, and their lanes need the wide gutter.
	if a.envelopes || len(a.d.Processes) > 3 {
		a.shrink(width)
	}
	a.out.Width = max(a.width(), 2*drawMargin+TextWidth(utf8.RuneCountInString(a.d.Title))*13/11)
}

// width returns the width of the columns and margins.
func (a *layout) width() int {
	if a.notes == 0 {
		return a.notesX() - a.gutter + drawMargin
	}
	return a.notesX() + a.notes + drawMargin
}

// shrink narrows the gutters, then the notes and then the cards, until the drawing fits or they are at their minimum.
func (a *layout) shrink(width int) {
	for a.width() > width && a.gutter > drawMinGutter {
		a.gutter--
	}
	for a.width() > width && a.notes > drawMinNotes {
		a.notes--
	}
	for a.width() > width && a.card > drawMinCard {
		a.card--
	}
}

// legendWidth is the visible width of a diagram next to the side panel in a 1280-pixel window.
const legendWidth = 840

func (a *layout) heading() {
	a.y = drawMargin + 2*drawLine
	a.out.Legend = Fold(a.d.Legend, columnsOf(min(a.out.Width, legendWidth)-2*drawMargin))
	if len(a.out.Legend) > 0 {
		a.y += len(a.out.Legend)*drawLine + 4
	}
	a.out.Head = a.y
	for i := range a.columns {
		name := "environment"
		if i < len(a.d.Processes) {
			name = a.d.Processes[i] + Prefixed(" ", roleOf(a.d.Trace, i))
		}
		a.out.Lifelines = append(a.out.Lifelines, drawnLine{
			Name: name, X: a.center(i), Y1: a.y + drawHead - 6,
			Width: max(48, TextWidth(utf8.RuneCountInString(name))+2*drawPad),
		})
	}
	if a.notes > 0 {
		a.out.Lifelines = append(a.out.Lifelines, drawnLine{Name: besideProcesses, X: a.notesX(), Y1: a.y + drawHead - 6, Notes: true})
	}
	a.y += drawHead + 6
}

// Fold wraps text into lines of at most width characters.
func Fold(text string, width int) []string { return wordwrap.Lines(strings.Fields(text), width, "") }

// row lays out state n. fill puts the cards on the lifelines, and the lines that belong to no process go next to
// them.
func (a *layout) row(n int, lines map[int][]drawnText, fill func(*drawnStep)) {
	s := &a.d.Trace[n]
	row := &drawnStep{N: n, Y: a.y, Width: a.out.Width, State: Taken(s.Actor, s.Step, "") + "\n" + StateText(s.Fields)}
	a.out.Steps = append(a.out.Steps, row)
	fill(row)
	if notes := lines[-1]; len(notes) > 0 {
		top := row.Y
		if len(row.Cards) > 0 {
			top = row.Cards[0].Y
		}
		a.y = max(a.y, a.placeNotes(row, notes, top))
	}
	row.Height = a.y - row.Y
	a.y += drawGap
}

// whole lays out all fields of state n. It is used for the first state, and to repeat the last state.
func (a *layout) whole(n int) {
	fields := a.fields(n)
	a.row(n, fields, func(row *drawnStep) {
		row.End = n > 0
		a.placeCards(row, fields, a.y, "initial")
		if n == 0 {
			a.traffic(row, &a.d.Trace[0])
		}
	})
}

// step lays out state n and the step that led to it.
func (a *layout) step(n int) {
	s, changes := &a.d.Trace[n], a.changes(n)
	a.row(n, changes, func(row *drawnStep) {
		parts := append([]InnerStep{{Process: s.Process, Step: cardTitle(s), Message: s.Message, Sends: s.Sends}}, s.Inner...)
		if t := s.Traffic; t != nil && t.Received != nil {
			a.arrive(row, *t.Received, false, t.Kept)
		}
		for k, part := range parts {
			if part.Message != "" {
				a.receive(row, &part, func(f *inFlight) bool { return f.text == part.Message }, k == 0 && s.Process < 0, k == 0 && s.Kept)
			}
			if k == 0 && s.Process < 0 && s.Message != "" || part.Lost || onlyLoses(s) {
				continue
			}
			var lines []drawnText // the environment's changes go in the column for global fields
			if part.Process >= 0 && !slices.ContainsFunc(parts[k+1:], func(p InnerStep) bool { return p.Process == part.Process && !p.Lost }) {
				lines = changes[part.Process]
				delete(changes, part.Process)
			}
			a.y = a.place(row, part.Process, part.Step, lines, a.y, "step")
			a.send(part.Process, part.Sends)
		}
		a.placeCards(row, changes, a.y+4, "changed") // processes that changed without taking part in the step
		a.traffic(row, s)
	})
}

// placeCards places a card for each process that has lines, all at the same height.
func (a *layout) placeCards(row *drawnStep, lines map[int][]drawnText, y int, class string) {
	for process := range a.d.Processes {
		if len(lines[process]) > 0 {
			a.y = max(a.y, a.place(row, process, "", lines[process], y, class))
		}
	}
}

// place puts a card on the lifeline of a process and returns the card's bottom edge.
func (a *layout) place(row *drawnStep, process int, title string, lines []drawnText, y int, class string) int {
	c := DrawnCard{X: a.center(process) - a.card/2, Y: y, Width: a.card, Class: class}
	room := columnsOf(a.card - 2*drawPad)
	at := y + drawPad/2
	for _, t := range Fold(title, room) {
		at += drawLine
		c.Title = append(c.Title, drawnText{X: c.X + drawPad, Y: at - 2, Runs: []drawnRun{{"title", t}}})
	}
	for _, t := range wrapLines(lines, room) {
		at += drawLine
		t.X, t.Y = c.X+drawPad, at-2
		c.Lines = append(c.Lines, t)
	}
	c.Height = at + drawPad/2 + 2 - y
	row.Cards = append(row.Cards, c)
	return y + c.Height
}

func (a *layout) placeNotes(row *drawnStep, lines []drawnText, y int) int {
	c := DrawnCard{X: a.notesX(), Y: y, Width: a.notes, Class: "notes"}
	at := y + drawPad/2
	for _, t := range wrapLines(lines, columnsOf(a.notes-drawPad)) {
		at += drawLine
		t.X, t.Y = c.X, at-2
		c.Lines = append(c.Lines, t)
	}
	c.Height = at + drawPad/2 - y
	row.Cards = append(row.Cards, c)
	return y + c.Height
}

// wrapLines wraps a field's new value onto further lines if it does not fit.
func wrapLines(lines []drawnText, room int) []drawnText {
	var out []drawnText
	for _, t := range lines {
		if t.Len() <= room {
			out = append(out, t)
			continue
		}
		full := t.String()
		first, second := t.Runs[:len(t.Runs)-1], t.Runs[len(t.Runs)-1:]
		if len(t.Runs) == 4 {
			first, second = t.Runs[:2], t.Runs[2:]
		}
		for i, runs := range [][]drawnRun{first, second} {
			runs = slices.Clone(runs)
			if i == 1 {
				runs[0].Text = "  " + strings.TrimLeft(runs[0].Text, " ")
			}
			for len(runs) > 0 {
				var line []drawnRun
				line, runs = breakLine(runs, room)
				out = append(out, drawnText{Runs: line, Full: full})
			}
		}
	}
	return out
}

// breakLine returns the runs that fit in a line, which ends at a space if it can, and the indented rest.
func breakLine(runs []drawnRun, room int) (line, rest []drawnRun) {
	const indent = "  "
	left := max(room, 2*len(indent))
	for i, run := range runs {
		text := []rune(run.Text)
		if len(text) <= left {
			left -= len(text)
			continue
		}
		end := left
		for at := left; at > left/2 && at > len(indent); at-- {
			if text[at] == ' ' {
				end = at
				break
			}
		}
		head, tail := run, run
		head.Text, tail.Text = string(text[:end]), indent+strings.TrimLeft(string(text[end:]), " ")
		return append(slices.Clone(runs[:i]), head), append([]drawnRun{tail}, runs[i+1:]...)
	}
	return runs, nil
}

func (a *layout) state(n int) drawnState {
	s := &a.d.Trace[n]
	out := drawnState{Step: cmp.Or(s.Sentence, Taken(s.Actor, s.Step, ""))}
	if len(s.ReachedBy) > 0 {
		out.Step += ". Before that, " + strings.Join(s.ReachedBy, "; ")
	}
	changed := map[string]string{}
	var gone []Change
	if n > 0 {
		for _, c := range Changes(a.d.Trace[n-1].Fields, s.Fields) {
			changed[c.Path] = c.Old
			if !slices.ContainsFunc(s.Fields, func(f contract.Field) bool { return f.Path == c.Path }) {
				gone = append(gone, c)
			}
		}
	}
	field := func(path, value string) drawnField {
		part, name, _ := strings.Cut(path, ".")
		old, differs := changed[path]
		f := drawnField{Part: part, Name: name, Value: value, Old: old, Changed: differs}
		if removed, added, isSet := (Change{path, old, value}).items(); isSet {
			f.Old, f.Removed, f.Added = "", removed, added
		}
		if slices.Contains(a.networks, path) {
			f.Items = itemsOf(value)
		}
		return f
	}
	for _, f := range s.Fields {
		out.Fields = append(out.Fields, field(f.Path, f.Value))
	}
	for _, c := range gone { // after the remaining fields of its part
		f := field(c.Path, "")
		at := len(out.Fields)
		for at > 0 && out.Fields[at-1].Part != f.Part {
			at--
		}
		if at == 0 {
			at = len(out.Fields)
		}
		out.Fields = slices.Insert(out.Fields, at, f)
	}
	return out
}

// end draws the area below the last step.
func (a *layout) end() {
	for i := range a.out.Lifelines {
		a.out.Lifelines[i].Y2 = a.y - drawGap
	}
	a.loop()
	a.out.VerdictY = a.y + 4
	y := a.out.VerdictY + drawPad
	verdict := a.d.Verdict
	if l := a.d.Loop; l != nil && *l == len(a.d.Trace)-1 {
		verdict = append([]string{"stutters forever"}, verdict...)
	}
	for _, text := range verdict {
		for _, line := range Fold(text, columnsOf(a.out.Width-2*drawMargin-2*drawPad)*11/12) {
			y += drawLine + 2
			a.out.Verdict = append(a.out.Verdict, drawnText{X: drawMargin + drawPad, Y: y - 4, Runs: []drawnRun{{"verdict", line}}})
		}
	}
	a.out.VerdictHeight = y + drawPad - a.out.VerdictY
	a.out.Height = y + drawPad + drawMargin
}

// loop draws the arrow from the last state back to the start of the loop.
func (a *layout) loop() {
	if a.d.Loop == nil || *a.d.Loop < 0 || *a.d.Loop >= len(a.d.Trace)-1 {
		return // the behaviour stutters in the last state, so there is no arrow to draw
	}
	to, last := a.out.Steps[*a.d.Loop], a.out.Steps[len(a.d.Trace)-1]
	x := drawMargin + 4
	top, bottom := to.Y+to.Height+drawGap/2, last.Y+last.Height+drawGap/2
	right := drawMargin + drawNumbers - 8
	a.out.Loop = &drawnLoop{
		Path: fmt.Sprintf("M%d %dH%dV%dH%d", right, bottom, x, top, right),
		X:    x, Middle: (top + bottom) / 2, HeadX: right, HeadY: top, From: *a.d.Loop,
	}
}

// Helpers for the template.

func (o *drawing) LegendY(i int) int { return drawMargin + 2*drawLine + 2 + i*drawLine }
func (o *drawing) NumberX() int      { return drawMargin + drawNumbers - 14 }
func (o *drawing) PlateWidth() int   { return o.Width - 2*drawMargin }
func (l drawnLine) TextY() int       { return l.Y1 - drawHead + 22 }
func (l drawnLine) Left() int        { return l.X - l.Width/2 }
func (s *drawnStep) RowY() int       { return s.Y - drawGap/2 }
func (s *drawnStep) RowHeight() int  { return s.Height + drawGap }
func (l *drawnLoop) TextX() int      { return l.X - 6 }

// NumberY returns the y coordinate of the step number: level with the first card, below the incoming arrow.
func (s *drawnStep) NumberY() int {
	if len(s.Cards) > 0 {
		return s.Cards[0].Y + drawPad/2 + drawLine - 2
	}
	return s.Y + drawBand - 6
}
