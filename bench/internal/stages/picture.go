package stages

import (
	"bytes"
	"fmt"
	"html"
)

// Row is a workload in a picture.
type Row struct {
	Name string
	Times
}

var colours = [Count]string{"#d9d9d9", "#fdd49e", "#9ecae1", "#fc9272", "#a1d99b"}

// Picture draws a bar for each row, divided among the stages, as SVG.
func Picture(rows []Row) []byte {
	const left, bar, right, pitch, height, leastLabelled = 190, 540, 90, 34, 26, 30
	var b bytes.Buffer
	text := func(x float64, row int, anchor, content string) {
		fmt.Fprintf(&b, `<text x="%.1f" y="%d" text-anchor="%s">%s</text>`+"\n", x, row*pitch+22, anchor, html.EscapeString(content))
	}
	box := func(x, width float64, row int, s Stage, label string) {
		fmt.Fprintf(&b, `<rect x="%.1f" y="%d" width="%.1f" height="%d" fill="%s"/>`+"\n", x, row*pitch+4, width, height, colours[s])
		if width >= leastLabelled {
			text(x+width/2, row, "middle", label)
		}
	}
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="13">`+"\n",
		left+bar+right, (len(rows)+1)*pitch)
	b.WriteString(`<rect width="100%" height="100%" fill="white"/>` + "\n")
	for s := range Count {
		box(float64(left+70*s), 60, 0, s, s.String())
	}
	for i, row := range rows {
		text(left-10, i+1, "end", row.Name)
		x := float64(left)
		for s, d := range row.Times {
			width := bar * float64(d) / float64(row.Sum())
			box(x, width, i+1, Stage(s), fmt.Sprint(d.Microseconds()))
			x += width
		}
		text(x+10, i+1, "start", fmt.Sprint(row.Sum().Microseconds(), " µs"))
	}
	b.WriteString("</svg>\n")
	return b.Bytes()
}
