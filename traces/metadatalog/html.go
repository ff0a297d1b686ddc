package metadatalog

// This file draws the report as a page with a timeline.

import (
	"cmp"
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"strings"
)

//go:embed page.html.tmpl
var pageText string

var page = template.Must(template.New("page").Parse(pageText))

// Sizes of the picture.
const (
	pictureLeft  = 110
	pictureWidth = 1000
	rowHeight    = 26
	curveHeight  = 120
)

// span is a bar in the row of a broker.
type span struct {
	X, Width, Y float64
	State, Says string
}

// mark is a vertical line in the picture.
type mark struct {
	X          float64
	Kind, Says string
}

// WriteHTML writes a self-contained page that shows the brokers and the number of leaderless partitions over time.
func (r *Report) WriteHTML(w io.Writer) error {
	x := func(time int64) float64 {
		return pictureLeft + pictureWidth*float64(max(0, time-r.Began))/float64(max(1, r.Ended-r.Began))
	}
	var spans []span
	var marks []mark
	rows := map[int32]float64{}
	type label struct {
		Y    float64
		Text string
	}
	var labels []label
	for i, b := range r.Brokers {
		rows[b.ID] = float64(10 + i*rowHeight)
		labels = append(labels, label{rows[b.ID] + 13, fmt.Sprintf("broker %d", b.ID)})
	}
	open := map[int32]*span{}
	close := func(b int32, end float64) {
		if s := open[b]; s != nil {
			s.Width = max(1, end-s.X)
			spans = append(spans, *s)
		}
	}
	for _, e := range r.Events {
		at := x(e.Time)
		close(e.Broker, at)
		state := map[string]string{"is unfenced": "unfenced", "wants to stop": "stopping", "is unregistered": "gone"}[e.What]
		state = cmp.Or(state, "fenced")
		open[e.Broker] = &span{X: at, Y: rows[e.Broker], State: state, Says: fmt.Sprintf("broker %d %s, %s (offset %d)", e.Broker, e.What, clock(e.Time), e.Offset)}
	}
	for b := range open {
		close(b, pictureLeft+pictureWidth)
	}
	for _, c := range r.Controllers {
		marks = append(marks, mark{x(c.Time), "controller", fmt.Sprintf("%d leads the quorum in epoch %d, %s", c.ID, c.Epoch, clock(c.Time))})
	}
	for _, v := range r.Violations {
		marks = append(marks, mark{x(v.Time), "violation", fmt.Sprintf("%s: %s (offset %d)", v.Rule, v.Says, v.Offset)})
	}
	top := float64(20 + len(r.Brokers)*rowHeight)
	most := 1
	for _, n := range r.without.parts {
		most = max(most, n)
	}
	var area strings.Builder
	for i, n := range r.without.parts {
		y := top + curveHeight*(1-float64(n)/float64(most))
		fmt.Fprintf(&area, "%.1f,%.1f %.1f,%.1f ", x(r.without.from+int64(i)*r.without.width), y, x(min(r.Ended, r.without.from+int64(i+1)*r.without.width)), y)
	}
	var text strings.Builder
	if err := r.WriteText(&text); err != nil {
		return err
	}
	return page.Execute(w, map[string]any{
		"Title": strings.Join(r.Files, ", "), "Accepted": r.Accepted(), "Rejected": r.Rejected(), "Labels": labels, "Spans": spans, "Marks": marks, "Text": text.String(),
		"Width": pictureLeft + pictureWidth + 20, "Height": top + curveHeight + 40, "Top": top, "Bottom": top + curveHeight, "Left": pictureLeft, "Right": pictureLeft + pictureWidth,
		"Area": fmt.Sprintf("%.1f,%.1f %s%d,%.1f", x(r.without.from), top+curveHeight, area.String(), pictureLeft+pictureWidth, top+curveHeight), "Most": most,
		"Began": day(r.Began), "Ended": day(r.Ended),
	})
}
