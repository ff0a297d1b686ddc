package model

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/checker/report"
)

// explain adds the timeline of a history to its violation.
func (c *linearizer) explain(h timedHistory, v *report.Violation) {
	outputs, tried := c.declaredOutputs(), "the zero output and the listed ones"
	if c.listed == nil {
		outputs, tried = c.guesses(h), "outputs made of small numbers and of the values in the history"
	}
	why := "no order of the operations explains their outputs"
	v.Because = append(v.Because, why)
	if len(h.open) > 0 {
		v.Because = append(v.Because, "an open operation was tried without an effect, and with "+tried+
			". If it can take effect with another output, list its outputs for Linearizable")
	}
	all := slices.Concat(h.returned, h.open)
	slices.SortStableFunc(all, func(a, b porcupine.Operation) int {
		return cmp.Or(cmp.Compare(a.Call, b.Call), cmp.Compare(a.ClientId, b.ClientId))
	})
	v.Timeline = &report.Timeline{Lines: timelineRows(all)}
	var page strings.Builder
	if err := linear.WriteTimeline(&page, c.withOpen(outputs), all, why); err == nil {
		v.Timeline.Page = page.String()
	}
}

// timelineRows draws each operation as a bar. Two bars overlap unless one operation returned before the other was called.
func timelineRows(all []porcupine.Operation) (rows []string) {
	const columns = 4 // for each time at which something happens
	var times []int64
	for _, o := range all {
		times = append(times, o.Call, o.Return)
	}
	slices.Sort(times)
	times = slices.Compact(times)
	for _, o := range all {
		from, to, end := slices.Index(times, o.Call), slices.Index(times, o.Return), "|"
		if o.Output == (unanswered{}) {
			end = ">"
		}
		bar := strings.Repeat(" ", columns*from) + "|" + strings.Repeat("-", columns*(to-from)-1) + end
		rows = append(rows, fmt.Sprintf("%-3s %-*s%s", Actor(o.ClientId), columns*len(times), bar, describeOperation(o.Input, o.Output)))
	}
	return rows
}

func describeOperation(input, output any) string {
	if output == (unanswered{}) {
		return format(input) + " is open"
	}
	return format(input) + " = " + format(output)
}
