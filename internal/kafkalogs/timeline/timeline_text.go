package timeline

// This file writes a timeline as text.

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

// maxRows is the maximum number of events that Text lists.
const maxRows = 24

// Text formats the timeline as a summary, the cause and the next step, and the events.
func (a *Timeline) Text() string {
	var b strings.Builder
	b.WriteString(a.Summary())
	for _, name := range a.Unread {
		fmt.Fprintf(&b, "%s is ignored: it has no log entry, or is UTF-16 without a byte order mark.\n", name)
	}
	for i, f := range a.Findings {
		if i == 0 {
			fmt.Fprintf(&b, "\nWhat went wrong first: %s%s.\n", a.at(a.First.At), f.Summary)
		} else {
			fmt.Fprintf(&b, "\nAlso: %s.\n", f.Summary)
		}
		for _, e := range f.Evidence[:min(len(f.Evidence), 3)] {
			fmt.Fprintf(&b, "  %s\n", e)
		}
		fmt.Fprintf(&b, "  %s\n", f.Advice)
	}
	if f := a.First; f != nil && len(a.Findings) == 0 {
		fmt.Fprintf(&b, "\nWhat went wrong first: %s%s.\n  %s:%d\n  %s\n", a.at(f.At), f.describe(f.Node), f.File, f.Line, a.next())
	}
	rows := a.Events()
	if len(rows) > 0 {
		b.WriteString("\n")
	}
	skipped, errors := 0, 0
	for i, r := range rows {
		if over := len(rows) - maxRows; i >= maxRows/2 && i < maxRows/2+over && (r.Kind != Fault || errors == maxRows) {
			skipped++
			continue
		} else if r.Kind == Fault && errors < maxRows {
			errors++
		}
		if skipped > 0 {
			fmt.Fprintf(&b, "… %d more …\n", skipped)
			skipped = 0
		}
		fmt.Fprintf(&b, "%s%s\n", a.at(r.At), r.Text)
	}
	return b.String()
}

// Summary returns a few lines about the logs, the leaders and the errors.
func (a *Timeline) Summary() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Logs of %s", diagnosis.Nodes(a.Nodes...))
	if !a.From.IsZero() {
		fmt.Fprintf(&b, " from %s to %s (%s)", strings.TrimPrefix(a.From.Format(time.DateTime), "1970-01-01 "), a.clock(a.To), long(a.To.Sub(a.From)))
	}
	if len(a.Voters) > 0 {
		fmt.Fprintf(&b, ". Voters: %s", nodes(a.Voters))
	}
	fmt.Fprintf(&b, ".\n%s\n", a.leaders())
	errors := 0
	for _, s := range a.Signs {
		if s.Kind == Fault {
			errors += s.Count
		}
	}
	if errors > 0 {
		fmt.Fprintf(&b, "Faults and other errors were logged %s.\n", times(errors))
	}
	if a.Truncated {
		fmt.Fprintf(&b, "Earlier events are left out, because there are more than %d.\n", MaxFacts)
	}
	return b.String()
}

// leaders summarizes the elections and the periods without a leader.
func (a *Timeline) leaders() string {
	if !a.roles {
		return "These lines do not show whether there was a leader."
	}
	won, stood := 0, map[int32]int{}
	for _, e := range a.Elections {
		if e.Leader >= 0 {
			won++
		}
		for _, id := range e.Candidates {
			stood[id]++
		}
	}
	var text []string
	var all, most time.Duration
	asked, gaps := 0, 0
	for i := range a.Leaderless {
		if l := &a.Leaderless[i]; !l.short() {
			all, most, gaps = all+l.Long(), max(most, l.Long()), gaps+1
			if l.End {
				asked = l.PreVotes
			}
		}
	}
	switch {
	case gaps == 0 && len(a.Leaderless) > 0 && !a.From.IsZero():
		text = append(text, fmt.Sprintf("These nodes knew a leader after %s, and from then on.", long(a.Leaderless[0].Long())))
	case gaps == 0:
		text = append(text, "There was a leader all the time.")
	case len(a.Leaderless) == 1 && a.Leaderless[0].Start && a.Leaderless[0].End:
		text = append(text, "These logs show no leader at any time.")
	case gaps == 1 && a.Leader < 0:
		text = append(text, "There was a leader, but there is none at the end.")
	case a.From.IsZero():
		text = append(text, fmt.Sprintf("There was no leader %s.", times(gaps)))
	case gaps == 1:
		text = append(text, fmt.Sprintf("There was no leader once, for %s.", long(all)))
	default:
		text = append(text, fmt.Sprintf("There was no leader %s, for %s at most and %s in all.", times(gaps), long(most), long(all)))
	}
	if gaps > 1 && a.Leader < 0 {
		text = append(text, "There is no leader at the end.")
	}
	if n := len(a.Elections); n > 0 {
		line := "1 election"
		if n > 1 {
			line = fmt.Sprintf("%d elections", n)
		}
		if hours := a.To.Sub(a.From).Hours(); hours >= 1 {
			line += fmt.Sprintf(", %.1f an hour", float64(n)/hours)
		}
		line += fmt.Sprintf(" (%s); %d ended with a leader.", epochs(a.Elections[0].Epoch, a.Elections[n-1].Epoch), won)
		var who []string
		for _, id := range slices.Sorted(maps.Keys(stood)) {
			who = append(who, fmt.Sprintf("node %d %s", id, times(stood[id])))
		}
		if len(who) > 0 {
			line += " Stood: " + strings.Join(who, ", ") + "."
		}
		text = append(text, line)
	} else {
		text = append(text, "No elections.")
	}
	if busy := a.busiest(); busy != "" {
		text = append(text, busy)
	}
	if asked > 0 {
		text = append(text, fmt.Sprintf("At the end, nodes requested pre-votes %s without getting a majority, so none became a candidate.", times(asked)))
	}
	return strings.Join(text, "\n")
}

// busiest names the hour with the most elections, if the logs span several.
func (a *Timeline) busiest() string {
	hours := map[time.Time]int{}
	var top time.Time
	for _, e := range a.Elections {
		hour := e.At.Truncate(time.Hour)
		hours[hour]++
		if hours[hour] > hours[top] {
			top = hour
		}
	}
	if a.To.Sub(a.From) < 2*time.Hour || hours[top] < 2 {
		return ""
	}
	return fmt.Sprintf("Most in an hour: %d, from %s.", hours[top], top.Format("2006-01-02 15:04"))
}

// describe returns a symptom as a sentence about the nodes that logged it.
func (s *Symptom) describe(all ...int32) string {
	who, other := diagnosis.Nodes(all...), fmt.Sprintf("node %d", s.Peer)
	if s.Peer < 0 {
		other = "another node"
	}
	var text string
	switch s.Kind {
	case Started:
		text = who + " starts"
	case Stopped:
		text = who + " is shut down"
	case Killed:
		text = who + " logs its last line before a restart: it was killed, or crashed"
		if s.Text != "" {
			text = who + " was killed earlier, or crashed"
		}
	case Resigned:
		text = who + " is asked to resign"
	case Stood:
		text = who + fmt.Sprintf(" stands for election in epoch %d", s.Epoch)
	case Unheard:
		text = other + ", the leader, is not heard by " + who
	case Unfollowed:
		text = who + " leads, and a majority does not fetch from it"
	case Unreachable:
		text = other + " is not reached by " + who
	case Refused:
		text = other + " refuses " + who
		if strings.Contains(s.Text+s.Exception, "SSL handshake failed") { // either side may have refused the other
			text = who + " cannot connect to " + other
		}
		if containsAny(s.Text+s.Exception, "tls: failed to verify certificate", "PKIX path") { // the client's own check
			text = "the certificate of " + other + " is refused by " + who
		}
	case Fault:
		text = who + map[bool]string{true: " has a fatal fault", false: " logs an error"}[s.Fatal]
	case Reported:
		text = who + " reports"
	case Waiting:
		text = who + " does not know the high watermark, so it has not heard from a leader"
	}
	for _, detail := range []string{s.Text, s.Exception} {
		if detail != "" {
			text += ": " + detail
		}
	}
	return text
}

// next returns the next step when there is no finding.
func (a *Timeline) next() string {
	const bring = "Pass the complete logs of all controllers, including the lines of RaftManager."
	switch f := a.First; {
	case f.Kind == Waiting:
		return "These lines do not show why. " + bring
	case f.Kind == Unreachable && a.Leader >= 0:
		return "The quorum has a leader again. Check that the node is running, and check its address and the firewall."
	case f.Ongoing && f.Kind == Unreachable:
		return "The node may still be starting. If this persists, check that it is running and that its address is correct."
	case f.Ongoing:
		return "The cause is not known. " + bring
	case f.Kind == Killed:
		return "The nearby lines and the system journal may show why, such as low memory, a full disk or a Kubernetes probe."
	case f.Kind == Stopped, f.Kind == Resigned:
		return "This was requested. A new leader should be elected within seconds if a majority is running."
	case f.Kind == Unheard && f.Peer >= 0 && !slices.Contains(a.Nodes, f.Peer):
		return fmt.Sprintf("The log of node %d is not in the input: check that log.", f.Peer)
	case f.Kind == Unheard && slices.ContainsFunc(a.Signs, func(s Symptom) bool { return s.Kind == Killed && s.Node == f.Peer }):
		return fmt.Sprintf("Node %d was killed, or crashed: it starts again later without having logged a shutdown.", f.Peer)
	case a.Leader < 0:
		return "These lines do not show a cause that persists to the end. " + bring
	}
	return "The problem is resolved by the end of the logs."
}

// Event is a line of the timeline: a symptom, an elected leader, or elections that failed.
type Event struct {
	At time.Time `json:"at,omitzero"`
	// Kind is the kind of the symptom, or empty for elections.
	Kind Kind `json:"kind,omitempty"`
	// Node is the first node that logged the symptom, or the leader. It is -1 if there is none.
	Node int32  `json:"node"`
	Text string `json:"text"`
}

// Events returns the events in order. It joins symptoms that are repeated under the same leader.
func (a *Timeline) Events() (list []Event) {
	for _, r := range a.rows() {
		e := Event{At: r.at, Text: r.text(a)}
		if r.symptom != nil {
			e.Kind, e.Node = r.symptom.Kind, r.symptom.Node
		} else {
			e.Node = r.last.Leader
		}
		list = append(list, e)
	}
	return list
}

// row is an Event under construction.
type row struct {
	at time.Time
	// A row holds either a symptom or the elections from first to last. Only the last of these elections may have a
	// leader.
	symptom     *Symptom
	nodes       []int32 // the nodes that logged the symptom
	first, last *Election
	count       int
	until       time.Time
}

func (r *row) text(a *Timeline) string {
	if r.symptom != nil {
		switch {
		case r.count > 1 && r.until.IsZero():
			return fmt.Sprintf("%s (%d times)", r.symptom.describe(r.nodes...), r.count)
		case r.count > 1:
			return fmt.Sprintf("%s (%d times, until %s)", r.symptom.describe(r.nodes...), r.count, a.clock(r.until))
		}
		return r.symptom.describe(r.nodes...)
	}
	if e := r.last; e.Leader >= 0 {
		text := fmt.Sprintf("node %d leads epoch %d", e.Leader, e.Epoch)
		if len(e.Granted) > 0 {
			text += ", by the votes of " + nodes(e.Granted)
		}
		return text
	}
	if r.count == 1 {
		return fmt.Sprintf("an election without a leader, epoch %d; stood: %s", r.first.Epoch, nodes(r.first.Candidates))
	}
	return fmt.Sprintf("%d elections without a leader, %s", r.count, epochs(r.first.Epoch, r.last.Epoch))
}

// rows merges symptoms and elections in order.
func (a *Timeline) rows() []*row {
	var rows []*row
	again := map[Symptom]*row{}
	signs := a.Signs
	until := func(order int) {
		for ; len(signs) > 0 && signs[0].order < order; signs = signs[1:] {
			s := &signs[0]
			key := Symptom{Kind: s.Kind, Peer: s.Peer, Text: s.Text, Exception: s.Exception}
			if !slices.Contains([]Kind{Unheard, Unreachable, Refused, Fault}, s.Kind) {
				key.order = s.order // do not merge these symptoms
			}
			if r := again[key]; r != nil {
				r.count, r.until = r.count+s.Count, later(r.until, s.Last)
				add(&r.nodes, s.Node)
				continue
			}
			again[key] = &row{at: s.At, symptom: s, nodes: []int32{s.Node}, count: s.Count, until: s.Last}
			rows = append(rows, again[key])
		}
	}
	var lost *row
	for i := range a.Elections {
		e := &a.Elections[i]
		until(e.order)
		if e.Leader >= 0 {
			rows = append(rows, &row{at: e.Led, first: e, last: e, count: 1})
			clear(again)
			lost = nil
			continue
		}
		if lost == nil {
			lost = &row{at: e.At, first: e}
			rows = append(rows, lost)
		}
		lost.last, lost.count = e, lost.count+1
	}
	until(math.MaxInt)
	return rows
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func (a *Timeline) clock(t time.Time) string {
	if sameDay(t, a.From) {
		return t.Format(time.TimeOnly)
	}
	return t.Format(time.DateTime)
}

// at formats the time of an event, or returns "" if it has none.
func (a *Timeline) at(t time.Time) string {
	switch {
	case t.IsZero():
		return ""
	case sameDay(a.From, a.To):
		return t.Format("15:04:05.000  ")
	}
	return t.Format("2006-01-02 15:04:05.000  ")
}

func sameDay(a, b time.Time) bool { return a.Year() == b.Year() && a.YearDay() == b.YearDay() }

func epochs(first, last int32) string {
	if first == last {
		return fmt.Sprintf("epoch %d", first)
	}
	return fmt.Sprintf("epochs %d to %d", first, last)
}

func times(n int) string {
	switch n {
	case 1:
		return "once"
	case 2:
		return "twice"
	}
	return fmt.Sprintf("%d times", n)
}

func long(d time.Duration) string {
	switch {
	case d < 10*time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d < 2*time.Minute:
		return fmt.Sprintf("%.0f s", d.Seconds())
	case d < 2*time.Hour:
		return fmt.Sprintf("%.0f min", d.Minutes())
	}
	return fmt.Sprintf("%.1f h", d.Hours())
}

// nodes formats a list of nodes that may be empty.
func nodes(list []int32) string {
	if len(list) == 0 {
		return "unknown"
	}
	return diagnosis.Nodes(list...)
}
