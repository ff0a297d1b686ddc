package main

// This file draws the results as plots with logarithmic axes.

import (
	"fmt"
	"html"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

type point struct{ x, y float64 }

// isDrawable reports whether a logarithmic axis has a place for the point.
func (p point) isDrawable() bool { return p.x > 0 && p.y > 0 }

type line struct {
	name   string
	points []point
}

type plot struct {
	title, xName, yName string
	lines               []line
}

// The point of one result in each kind of line.
func checkpointTime(r result) point { return point{float64(r.Rows), r.Total.Seconds()} }
func startByReplay(r result) point  { return point{float64(r.shape().records()), r.Without.Seconds()} }
func startByImage(r result) point   { return point{float64(r.shape().records()), r.With.Seconds()} }
func idleWrites(r result) point     { return point{float64(r.Rows), ms(r.WriteIdle.P99)} }
func busyWrites(r result) point     { return point{float64(r.Rows), ms(r.WriteDuring.P99)} }
func imageSize(r result) point      { return point{float64(r.Rows), mb(r.Stored)} }

// linesOf returns a line for each series of adjacent results with one payload and factor. Their names begin with prefix.
func linesOf(all []result, prefix string, pointOf func(result) point) (lines []line) {
	for _, r := range all {
		name := fmt.Sprintf("%s%d B, ×%d", prefix, r.Payload, r.Factor)
		if len(lines) == 0 || lines[len(lines)-1].name != name {
			lines = append(lines, line{name: name})
		}
		last := &lines[len(lines)-1]
		last.points = append(last.points, pointOf(r))
	}
	return lines
}

// plots writes the pictures.
func plots(dir string, all []result) error {
	starts := slices.Concat(linesOf(all, "replay, ", startByReplay), linesOf(all, "image, ", startByImage))
	writes := slices.Concat(linesOf(all, "without, ", idleWrites), linesOf(all, "during, ", busyWrites))
	for name, p := range map[string]plot{
		"checkpoint": {"Time of a checkpoint", "rows", "seconds", linesOf(all, "", checkpointTime)},
		"start":      {"Time of a start, with and without a checkpoint", "records of the journal", "seconds", starts},
		"writes":     {"p99 of writes, without and during a checkpoint", "rows", "milliseconds", writes},
		"bytes":      {"Bytes of an image as it is stored", "rows", "MB", linesOf(all, "", imageSize)},
	} {
		if err := os.WriteFile(filepath.Join(dir, name+".svg"), []byte(p.svg()), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// The size of a picture and its margins, in pixels. The right margin has the legend.
const (
	width, height            = 760, 420
	left, right, top, bottom = 70, 190, 40, 50
)

// axis covers the powers of ten from first to last, and is at least one of them long.
type axis struct{ first, last float64 }

func axisOver(least, most float64) axis {
	first := math.Floor(math.Log10(least))
	return axis{first, max(math.Ceil(math.Log10(most)), first+1)}
}

// share returns the part of the axis that lies below a value.
func (a axis) share(v float64) float64 { return (math.Log10(v) - a.first) / (a.last - a.first) }

// canvas is a picture that is being drawn.
type canvas struct {
	strings.Builder
	x, y axis
}

// newCanvas returns one whose axes cover some lines.
func newCanvas(lines []line) *canvas {
	least, most := point{math.Inf(1), math.Inf(1)}, point{math.Inf(-1), math.Inf(-1)}
	for _, l := range lines {
		for _, p := range l.points {
			if p.isDrawable() {
				least, most = point{min(least.x, p.x), min(least.y, p.y)}, point{max(most.x, p.x), max(most.y, p.y)}
			}
		}
	}
	return &canvas{x: axisOver(least.x, most.x), y: axisOver(least.y, most.y)}
}

func (c *canvas) printf(format string, args ...any) { fmt.Fprintf(c, format, args...) }

func (c *canvas) column(v float64) float64 { return left + c.x.share(v)*(width-left-right) }

func (c *canvas) row(v float64) float64 { return height - bottom - c.y.share(v)*(height-top-bottom) }

func (p plot) svg() string {
	c := newCanvas(p.lines)
	c.printf(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" `, width, height)
	c.printf(`font-family="sans-serif" font-size="12">` + "\n")
	c.printf(`<rect width="100%%" height="100%%" fill="white"/>`)
	c.printf(`<text x="%d" y="22" font-size="15">%s</text>`+"\n", left, html.EscapeString(p.title))
	c.drawAxes(p.xName, p.yName)
	for i, l := range p.lines {
		c.drawLine(i, l)
	}
	c.printf("</svg>\n")
	return c.String()
}

// drawAxes draws a labelled line at each power of ten.
func (c *canvas) drawAxes(xName, yName string) {
	for e := c.x.first; e <= c.x.last; e++ {
		x := c.column(math.Pow(10, e))
		c.printf(`<path d="M%.1f %d V%d" stroke="#ddd"/>`, x, top, height-bottom)
		c.printf(`<text x="%.1f" y="%d" text-anchor="middle">%s</text>`+"\n", x, height-bottom+18, power(e))
	}
	for e := c.y.first; e <= c.y.last; e++ {
		y := c.row(math.Pow(10, e))
		c.printf(`<path d="M%d %.1f H%d" stroke="#ddd"/>`, left, y, width-right)
		c.printf(`<text x="%d" y="%.1f" text-anchor="end">%s</text>`+"\n", left-6, y+4, power(e))
	}
	const centred = ` text-anchor="middle">%s</text>` + "\n"
	c.printf(`<text x="%d" y="%d"`+centred, (left+width-right)/2, height-10, html.EscapeString(xName))
	c.printf(`<text transform="translate(16 %d) rotate(-90)"`+centred, (top+height-bottom)/2, html.EscapeString(yName))
}

var colours = []string{"#1b6ca8", "#d1495b", "#2e8b57", "#8d6a9f"}

// drawLine draws line i with its points, and its entry in the legend. Once the colours repeat, lines are dashed.
func (c *canvas) drawLine(i int, l line) {
	colour := colours[i%len(colours)]
	stroke := fmt.Sprintf(`stroke="%s" stroke-width="2"`, colour)
	if i >= len(colours) {
		stroke += ` stroke-dasharray="5 4"`
	}
	var path []string
	verb := "M" // moves to the first point
	for _, p := range l.points {
		if p.isDrawable() {
			x, y := c.column(p.x), c.row(p.y)
			c.printf(`<circle cx="%.1f" cy="%.1f" r="3" fill="%s"/>`, x, y, colour)
			path, verb = append(path, fmt.Sprintf("%s%.1f %.1f", verb, x, y)), "L"
		}
	}
	c.printf(`<path d="%s" fill="none" %s/>`+"\n", strings.Join(path, " "), stroke)
	y := top + 12 + 20*i
	c.printf(`<path d="M%d %d h22" %s/>`, width-right+12, y, stroke)
	c.printf(`<text x="%d" y="%d">%s</text>`+"\n", width-right+40, y+4, html.EscapeString(l.name))
}

func power(e float64) string {
	if e >= 0 && e < 7 {
		return fmt.Sprintf("%.0f", math.Pow(10, e))
	}
	return fmt.Sprintf("%g", math.Pow(10, e))
}
