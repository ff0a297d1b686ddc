package doctor

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"strings"
	"time"

	"github.com/quorate/quorate/traces/kafkalog"
)

//go:embed page.html.tmpl
var pageText string

var page = template.Must(template.New("page").Funcs(template.FuncMap{"clock": clock, "class": class}).Parse(pageText))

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
func class(kind kafkalog.Kind) string {
	switch kind {
	case "":
		return "leader"
	case kafkalog.Started, kafkalog.Stopped, kafkalog.Resigned:
		return "process"
	case kafkalog.Fault, kafkalog.Refused, kafkalog.Reported, kafkalog.Killed:
		return "error"
	}
	return "warning"
}

// draw returns the picture of a timeline, or nil if its events have no times.
func draw(logs *kafkalog.Timeline) *picture {
	if !logs.To.After(logs.From) {
		return nil
	}
	p := &picture{Lanes: []shape{{Title: "quorum"}}, From: clock(logs.From), To: clock(logs.To)}
	lanes := map[int32]int{}
	for _, id := range logs.Nodes[:min(len(logs.Nodes), maxLanes)] {
		lanes[id] = len(p.Lanes) * laneHeight
		p.Lanes = append(p.Lanes, shape{Y: lanes[id], Title: fmt.Sprintf("node %d", id)})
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
	for _, gap := range last(logs.Leaderless) {
		bar(0, gap.From, gap.To, "none", "no leader")
	}
	for _, layer := range []string{"warning", "error", "process"} {
		for _, s := range last(logs.Signs) {
			if y, ok := lanes[s.Node]; ok && !s.At.IsZero() && class(s.Kind) == layer {
				bar(y, s.At, s.Last, layer, s.Evidence().String())
			}
		}
	}
	for _, e := range last(logs.Elections) {
		if y, ok := lanes[e.Leader]; ok {
			bar(y, e.Led, e.Led, "leader", fmt.Sprintf("node %d leads epoch %d", e.Leader, e.Epoch))
		}
	}
	return p
}

func last[T any](list []T) []T { return list[max(0, len(list)-maxShapes):] }

// WriteHTML writes the report as a self-contained HTML page.
func (r *Report) WriteHTML(w io.Writer) error {
	return page.Execute(w, struct {
		*Report
		Picture *picture
	}{r, draw(r.logs)})
}
