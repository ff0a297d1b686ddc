package kafkalog

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
)

// mostRows is how many lines the text has of what happened.
const mostRows = 24

// Text tells it to a person: the first thing that went wrong, what to look at, and what
// happened in which order.
func (a *Account) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Logs of %s", nodes(a.Nodes))
	if !a.From.IsZero() {
		fmt.Fprintf(&b, " from %s to %s (%s)", a.From.Format(time.DateTime), a.clock(a.To), long(a.To.Sub(a.From)))
	}
	if len(a.Voters) > 0 {
		fmt.Fprintf(&b, ". Voters: %s", nodes(a.Voters))
	}
	fmt.Fprintf(&b, ".\n%s\n", a.leaders())
	for _, name := range a.Unread {
		fmt.Fprintf(&b, "%s is left out: it has no line of Kafka, or is UTF-16 without a byte order mark.\n", name)
	}
	if f := a.First; f != nil {
		fmt.Fprintf(&b, "\nWhat went wrong first: %s%s.", a.at(f.At), f.says(f.Node))
		if f.File != "" {
			fmt.Fprintf(&b, "\n  %s:%d", f.File, f.Line)
		}
		fmt.Fprintf(&b, "\n  %s\n", a.next())
	}
	if rows := a.rows(); len(rows) > 0 {
		b.WriteString("\n")
		for i, r := range rows {
			if over := len(rows) - mostRows; over > 0 && i >= mostRows/2 && i < mostRows/2+over {
				if i == mostRows/2 {
					fmt.Fprintf(&b, "… %d more …\n", over)
				}
				continue
			}
			fmt.Fprintf(&b, "%s%s\n", a.at(r.at), r.text(a))
		}
	}
	return b.String()
}

// leaders says how it stood with leaders.
func (a *Account) leaders() string {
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
		text = append(text, fmt.Sprintf("There was a leader after %s, and from then on.", long(a.Leaderless[0].Long())))
	case gaps == 0:
		text = append(text, "There was a leader all the time.")
	case len(a.Leaderless) == 1 && a.Leaderless[0].from == 0 && a.Leaderless[0].End:
		text = append(text, "These logs show no leader at any time.")
	case a.From.IsZero():
		text = append(text, fmt.Sprintf("There was no leader %s.", times(gaps)))
	case gaps == 1:
		text = append(text, fmt.Sprintf("There was no leader once, for %s.", long(all)))
	default:
		text = append(text, fmt.Sprintf("There was no leader %s, for %s at most and %s in all.", times(gaps), long(most), long(all)))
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
		text = append(text, fmt.Sprintf("In the end nodes asked %s for pre-votes, and no majority gave them: so nobody stands.", times(asked)))
	}
	return strings.Join(text, "\n")
}

// busiest is the hour with most elections, if the logs are of several.
func (a *Account) busiest() string {
	hours := map[time.Time]int{}
	var top time.Time
	for _, e := range a.Elections {
		hour := e.At.Truncate(time.Hour)
		if hours[hour]++; hours[hour] > hours[top] {
			top = hour
		}
	}
	if a.To.Sub(a.From) < 2*time.Hour || hours[top] < 2 {
		return ""
	}
	return fmt.Sprintf("Most in an hour: %d, from %s.", hours[top], top.Format("2006-01-02 15:04"))
}

// says is a sign as a sentence, of all nodes that say so.
func (s *Sign) says(all ...int32) string {
	who, other := nodes(all), fmt.Sprintf("node %d", s.Peer)
	if s.Node < 0 {
		who = "a node"
	}
	if s.Peer < 0 {
		other = "another node"
	}
	text := map[Kind]string{
		Started:     who + " starts",
		Stopped:     who + " is shut down",
		Killed:      who + " logs its last line before a restart: it was killed, or crashed",
		Resigned:    who + " is asked to lead no more",
		Stood:       who + fmt.Sprintf(" stands for election in epoch %d", s.Epoch),
		Unheard:     other + ", the leader, is not heard by " + who,
		Unfollowed:  who + " leads, and a majority does not fetch from it",
		Unreachable: other + " is not reached by " + who,
		Refused:     other + " refuses " + who,
		Fault:       who + " has a fault",
	}[s.Kind]
	if s.Text != "" {
		text += ": " + s.Text
	}
	return text
}

// next is what to look at after the first thing that went wrong.
func (a *Account) next() string {
	f := a.First
	switch f.Kind {
	case Unreachable:
		return "Does it run? Is its address right, and no firewall between?"
	case Refused:
		if f.Text == otherCluster {
			one, its, other, others := f.Node, a.strangers(f.Node), f.Peer, a.strangers(f.Peer)
			if len(its) < len(others) {
				one, its, others = other, others, its
			}
			if len(its) > len(others) { // most nodes have another id than this one
				return fmt.Sprintf("cluster.id in meta.properties of node %d is not that of %s: correct it at node %[1]d.", one, nodes(its))
			}
			return "cluster.id in meta.properties differs between the two: compare it with that of the other nodes, and correct the one\n  that differs from them."
		}
		return "Compare cluster ids, certificates and versions of the two."
	case Fault:
		return "The lines there say more."
	case Killed:
		return "The lines there, and the system's journal, may say why: no memory, a full disk, a probe of Kubernetes?"
	case Stopped, Resigned:
		return "Somebody wished it: a new leader should be there within seconds."
	case Unheard:
		if f.Peer >= 0 && !slices.Contains(a.Nodes, f.Peer) {
			return fmt.Sprintf("The log of node %d is not among these: look there.", f.Peer)
		}
		if slices.ContainsFunc(a.Signs, func(s Sign) bool { return s.Kind == Killed && s.Node == f.Peer }) {
			return fmt.Sprintf("Node %d was killed, or crashed: it is started again later, and did not say that it stops.", f.Peer)
		}
	}
	return "No node says that another is out of reach. Then machines stall, or controller.quorum.election.timeout.ms and\n  controller.quorum.fetch.timeout.ms are too short for them."
}

// otherCluster is how a node refuses one that was formatted with another cluster id.
const otherCluster = "INCONSISTENT_CLUSTER_ID"

// strangers are the nodes whose cluster id is not that of the node.
func (a *Account) strangers(node int32) []int32 {
	var others []int32
	for _, s := range a.Signs {
		switch {
		case s.Kind != Refused || s.Text != otherCluster || min(s.Node, s.Peer) < 0:
		case s.Node == node:
			add(&others, s.Peer)
		case s.Peer == node:
			add(&others, s.Node)
		}
	}
	return others
}

// row is a line of what happened.
type row struct {
	at time.Time
	// sign, or elections from first to last, of which the last one has a leader or none has.
	sign        *Sign
	nodes       []int32 // that say so
	first, last *Election
	count       int
	until       time.Time
}

func (r *row) text(a *Account) string {
	if r.sign != nil {
		switch {
		case r.count > 1 && r.until.IsZero():
			return fmt.Sprintf("%s (%d times)", r.sign.says(r.nodes...), r.count)
		case r.count > 1:
			return fmt.Sprintf("%s (%d times, until %s)", r.sign.says(r.nodes...), r.count, a.clock(r.until))
		}
		return r.sign.says(r.nodes...)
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

// rows are what happened, by time. What is said again before there is another leader is one.
func (a *Account) rows() []*row {
	var rows []*row
	again := map[Sign]*row{}
	signs := a.Signs
	until := func(order int) {
		for ; len(signs) > 0 && signs[0].order < order; signs = signs[1:] {
			s := &signs[0]
			key := Sign{Kind: s.Kind, Peer: s.Peer, Text: s.Text}
			if !slices.Contains([]Kind{Unheard, Unreachable, Refused}, s.Kind) {
				key.order = s.order // each for itself
			}
			if r := again[key]; r != nil {
				r.count, r.until = r.count+s.Count, later(r.until, s.Last)
				add(&r.nodes, s.Node)
				continue
			}
			again[key] = &row{at: s.At, sign: s, nodes: []int32{s.Node}, count: s.Count, until: s.Last}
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

func (a *Account) clock(t time.Time) string {
	if sameDay(t, a.From) {
		return t.Format(time.TimeOnly)
	}
	return t.Format(time.DateTime)
}

// at is the date of a line of the text, empty if the logs have none.
func (a *Account) at(t time.Time) string {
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

// nodes is a list of them in words.
func nodes(list []int32) string {
	if len(list) == 0 {
		return "unknown"
	}
	words := make([]string, len(list))
	for i, id := range list {
		words[i] = fmt.Sprint(id)
	}
	if len(words) == 1 {
		return "node " + words[0]
	}
	return "nodes " + strings.Join(words[:len(words)-1], ", ") + " and " + words[len(words)-1]
}
