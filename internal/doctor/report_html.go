package doctor

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"regexp"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

//go:embed page.html.tmpl
var pageText string

var page = template.Must(template.New("page").Funcs(template.FuncMap{"clock": clock, "class": class, "code": withCode}).Parse(pageText))

// Dimensions of the picture.
const (
	pictureLeft  = 80
	pictureWidth = 1000
	laneHeight   = 28
	maxLanes     = 30
	maxShapes    = 2000 // the latest shapes of each kind are kept
)

// picture is a timeline with a lane for the quorum and one for each node.
type picture struct {
	Height   int
	Lanes    []shape
	Bars     []shape
	From, To string
}

type shape struct {
	X, Width     float64
	Y            int
	Class, Title string
}

func clock(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return strings.TrimPrefix(t.Format("2006-01-02 15:04:05.000"), "1970-01-01 ")
}

// class returns the CSS class of a kind of event.
func class(kind timeline.Kind) string {
	switch kind {
	case "":
		return "leader"
	case timeline.Started, timeline.Stopped, timeline.Resigned:
		return "process"
	case timeline.Fault, timeline.Refused, timeline.Reported, timeline.Killed:
		return "error"
	}
	return "warning"
}

// draw returns the picture of a timeline, or nil if its events have no times.
func draw(c *cluster) *picture {
	logs := c.logs
	if !logs.To.After(logs.From) {
		return nil
	}
	p := &picture{Lanes: []shape{{Title: "quorum"}}, From: clock(logs.From), To: clock(logs.To)}
	lanes := map[int32]int{}
	nodes := c.members()
	nodes = nodes[:min(len(nodes), maxLanes)]
	for _, n := range nodes {
		lanes[n.id] = len(p.Lanes) * laneHeight
		role := map[bool]string{true: "broker", false: "node"}[n.broker && !c.votes(n)]
		p.Lanes = append(p.Lanes, shape{Y: lanes[n.id], Title: fmt.Sprintf("%s %d", role, n.id)})
	}
	p.Height = len(p.Lanes)*laneHeight + 20
	bar := func(y int, from, to time.Time, class, title string) {
		x := func(t time.Time) float64 {
			return pictureLeft + pictureWidth*max(0, t.Sub(logs.From).Seconds())/logs.To.Sub(logs.From).Seconds()
		}
		p.Bars = append(p.Bars, shape{x(from), max(3, x(to)-x(from)), y, class, clock(from) + "  " + title})
	}
	if logs.Leader >= 0 || len(logs.Leaderless) > 0 {
		bar(0, logs.From, logs.To, "leader", "there is a leader")
	}
	for _, gap := range last(logs.Leaderless, maxShapes) {
		bar(0, gap.From, gap.To, "none", "no leader")
	}
	for _, n := range nodes {
		if n.expired.Set {
			bar(lanes[n.id], n.expired.Evidence.At, n.expired.Last, "error", n.expired.Evidence.String())
		}
		if n.fenced && !n.registration.At.IsZero() {
			bar(lanes[n.id], n.registration.At, logs.To, "error", n.registration.String())
		}
	}
	for _, layer := range []string{"warning", "error", "process"} {
		for _, s := range last(logs.Signs, maxShapes) {
			if y, ok := lanes[s.Node]; ok && !s.At.IsZero() && class(s.Kind) == layer {
				bar(y, s.At, s.Last, layer, s.Evidence().String())
			}
		}
	}
	for _, e := range last(logs.Elections, maxShapes) {
		if y, ok := lanes[e.Leader]; ok {
			bar(y, e.Led, e.Led, "leader", fmt.Sprintf("node %d leads epoch %d", e.Leader, e.Epoch))
		}
	}
	return p
}

// row is an event, and the later ones that differ from it only in numbers.
type row struct {
	timeline.Event
	More  int
	Until time.Time
}

// fold joins each node's repeated errors and warnings.
func fold(events []timeline.Event) (rows []row) {
	first := map[timeline.Event]int{}
	for _, e := range events {
		key := timeline.Event{Kind: e.Kind, Node: e.Node, Text: repeatCount.ReplaceAllString(e.Text, "")}
		if e.Kind == timeline.Fault || e.Kind == timeline.Reported {
			key.Text = number.ReplaceAllString(key.Text, "")
		}
		if i, seen := first[key]; seen && (class(e.Kind) == "error" || class(e.Kind) == "warning") {
			rows[i].More, rows[i].Until = rows[i].More+1, e.At
			continue
		}
		first[key], rows = len(rows), append(rows, row{Event: e})
	}
	return rows
}

var (
	repeatCount = regexp.MustCompile(` \(\d+ times[^)]*\)$`)
	number      = regexp.MustCompile(`\d+`)
	backticks   = regexp.MustCompile("`([^`]+)`")
)

// withCode escapes a text, and turns its backticks into code elements.
func withCode(text any) template.HTML {
	return template.HTML(backticks.ReplaceAllString(template.HTMLEscapeString(fmt.Sprint(text)), "<code>$1</code>"))
}

// WriteHTML writes the report as a self-contained HTML page.
func (r *Report) WriteHTML(w io.Writer) error {
	return page.Execute(w, struct {
		*Report
		Picture *picture
		Rows    []row
	}{r, draw(r.cluster), fold(r.Timeline)})
}
