package outages

// This file generates the tables and the picture of docs/availability.md from the stored figures. Each list of
// captions is one table.

import (
	"fmt"
	"math"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const pageFile, pictureFile = "../../../docs/availability.md", "../../../docs/images/outages.svg"

// caption describes the rows that a pattern matches.
type caption struct{ text, pattern string }

var faultsOfNodes = []caption{
	{"no fault", "healthy"},
	{"a follower has any of these faults", "follower-[^c]*"},
	{"the leader's flushes take 300 ms", "leader-slow-disk"},
	{"the leader stops cleanly", "leader-stopped"},
	{"the leader is killed", "leader-killed"},
	{"the leader loses power", "leader-without-power"},
	{"the leader's process hangs", "leader-hung"},
	{"the leader's disk hangs", "leader-hung-disk"},
	{"the leader's disk is full", "leader-full-disk"},
	{"a rolling restart", "rolling-restart"},
	{"a rolling restart with new addresses", "rolling-new-addresses"},
}

var faultsOfLinks = []caption{
	{"three voters, each of the 37 graphs, packets dropped", "*/3/near/drop-*"},
	{"the same, connections refused", "*/3/near/refuse-*"},
	{"five voters, 12 random graphs, packets dropped", "*/5/near/drop-*"},
	{"the same, connections refused", "*/5/near/refuse-*"},
	{"five voters, of which one or two can win elections but accept too few connections", "*/5/near/unfit-leaders-*"},
	{"the leader cannot resolve names", "*/*/near/leader-without-names"},
	{"the leader cannot connect", "*/3/near/leader-without-route"},
	{"the leader cannot connect, and is stopped", "*/3/near/leader-cannot-connect-then-stopped"},
	{"the leader's connections are reset", "*/3/near/leader-resets"},
	{"the leader refuses connections for 50 ms", "*/3/near/leader-refuses-50ms"},
	{"the leader's round trips take 600 ms", "*/3/near/leader-slow-links"},
	{"a firewall forgets a follower's connections (times at that node)", "*/3/near/follower-connections-forgotten"},
	{"new addresses, with a pause of 5 s after each node", "*/3/near/rolling-new-addresses-with-pauses"},
	{"a rolling restart in which each node gets the address of the one before", "*/3/near/rolling-reused-addresses"},
}

var elections = []caption{
	{"`TransferLeadership`", "*/*/near/transfer"},
	{"`TransferLeadership` to a dead voter", "*/3/near/transfer-to-dead-voter"},
	{"the leader of five is killed, and the next voter's disk is slow, full or hung", "*/5/near/leader-killed-favourite-*-disk"},
	{"the same, and nobody can connect to the next voter", "*/5/near/leader-killed-favourite-unreachable"},
	{"the leader of five stops, and no other voter can connect to its successor", "*/5/near/leader-stopped-*-only-by-leader"},
	{"the leader of five distant voters stops, and two others cannot reach each other", "*/5/distant/leader-stopped-*-rival"},
	{"all flushes take 300 ms, and the leader is killed", "*/3/near/slow-disks-leader-killed"},
	{"the same, with election, fetch and request timeouts of 6 s", "*/3/near/slow-disks-leader-killed-long-timeouts"},
	{"the same, with five voters and default timeouts", "*/5/near/slow-disks-leader-killed"},
}

var production = []caption{
	{"`kraftd` has a dynamic quorum", "*/3/near/dynamic-leader-killed"},
	{"a load balancer has forgotten the idle connections", "*/3/near/forgotten-links-leader-killed"},
	{"distant voters have been idle for eleven minutes", "*/3/distant/idle-leader-killed"},
	{"distant voters need four more round trips for TLS and SCRAM", "*/3/distant/long-handshakes-leader-killed"},
	{"each new connection takes 800 ms", "*/3/near/800ms-dials-leader-killed"},
	{"the voters are behind proxies", "*/3/near/proxies-leader-killed"},
	{"the name server is down, or takes 4 s", "*/3/near/name-server-*"},
}

var deadBrokers = []caption{
	{"stays", "healthy"}, {"is restarted", "restarted"}, {"is killed", "killed"}, {"loses power", "without-power"},
}

var loads = []caption{
	{"its flushes take 300 ms; deadlines of 1 s, beside impatient callers with 50 ms", "mixed-deadlines-slow-disk"},
	{"its disk hangs; deadlines of 1 s", "hung-disk"},
	{"it catches up over a half-used link, after it was down for 5 s; deadlines of 1 s", "restart"},
	{"a command of 3 MiB at 10 Mbit/s", "10mbit-large-command"},
	{"a result of 1 MiB at 1 Mbit/s", "1mbit-large-result"},
	{"round trips take 100 ms, and the machine is 40 % busy", "costly-100ms-trips"},
	{"twice as many commands as the machine can execute; deadlines of 2 s", "overload"},
	{"the same, with round trips of 100 ms", "overload-100ms-trips"},
}

var loadsAtLeader = []caption{
	{"a distant node submits 3 s of work; deadlines of 200 ms", "beside-distant-import-apply"},
	{"the same, with a `BatchMachine`", "batches-beside-distant-import-apply"},
	{"its transactions take 50 ms; 400 calls a second with deadlines of 1 s", "batches-slow-apply"},
	{"the same, and they take 20 to 180 ms", "batches-erratic-apply"},
	{"its commands take 10 ms, and 1,000 are submitted at once; deadlines of 1 s", "batches-beside-costly-burst-apply"},
	{"reads, while it gets twice as many commands as it can execute", "batches-overload-query"},
}

// page renders the stored results.
type page struct {
	t *testing.T
	results
}

// worst returns the highest median and the worst run of the rows that a pattern matches.
func (p page) worst(pattern string, m Measure) (worst figure) {
	found := false
	for name, r := range p.results {
		if f, applies := r[m]; applies && matches(pattern, name) {
			found = true
			worst = figure{median: max(worst.median, f.median), worst: max(worst.worst, f.worst)}
		}
	}
	require.True(p.t, found, "no row %s has %s", pattern, m)
	return worst
}

func (p page) time(pattern string, m Measure) string {
	f := p.worst(pattern, m)
	return fmt.Sprintf("%s (%s)", formatTime(f.median), formatTime(f.worst))
}

func formatTime(ms int) string {
	if ms < 1000 {
		return fmt.Sprint(ms, " ms")
	}
	return fmt.Sprintf("%.1f s", float64(ms)/1000)
}

func markdown(header []string, captions []caption, cells func(pattern string) []string) string {
	text := "| " + strings.Join(header, " | ") + " |\n|---|" + strings.Repeat("--:|", len(header)-1) + "\n"
	for _, c := range captions {
		text += "| " + c.text + " | " + strings.Join(cells(c.pattern), " | ") + " |\n"
	}
	return text
}

// tables returns the generated tables by the names in their markers.
func (p page) tables() map[string]string {
	byCluster := func(fault string) (cells []string) {
		for _, cluster := range []string{"*/3/near/", "*/5/near/", "*/3/distant/", "*/5/distant/"} {
			cells = append(cells, p.time(cluster+fault, NoWrite))
		}
		return cells
	}
	measures := []string{"fault", "no write", "no read", "calls that succeed", "elections"}
	byMeasure := func(pattern string) []string {
		return []string{
			p.time(pattern, NoWrite), p.time(pattern, NoRead),
			fmt.Sprint(100-p.worst(pattern, Failed).median, " %"), fmt.Sprint(p.worst(pattern, Elections).median),
		}
	}
	byTimeout := func(fault string) []string {
		name := "kraftd/3/near/dead-broker-leader-" + fault
		return []string{p.time(name, Unfenced), p.time(name+"-20s-timeout", Unfenced)}
	}
	outcomes := []string{"situation", "calls that succeed", "unknown outcomes", "nine in ten return within"}
	byOutcome := func(endings ...string) func(string) []string {
		return func(load string) []string {
			median := func(m Measure) (highest int) {
				for _, ending := range endings {
					highest = max(highest, p.worst("embedded/3/near/load-"+load+ending, m).median)
				}
				return highest
			}
			return []string{fmt.Sprint(100-median(LoadFailed), " %"), fmt.Sprint(median(LoadUnknown), " %"), formatTime(median(LoadLatency))}
		}
	}
	return map[string]string{
		"loads":      markdown(outcomes, loads, byOutcome("-apply-at-follower", "-submit-at-follower")),
		"batches":    markdown(outcomes, loadsAtLeader, byOutcome("-at-leader")),
		"nodes":      markdown([]string{"time without a write", "3 near", "5 near", "3 distant", "5 distant"}, faultsOfNodes, byCluster),
		"links":      markdown(measures, faultsOfLinks, byMeasure),
		"elections":  markdown(measures, elections, byMeasure),
		"production": markdown(measures, production, byMeasure),
		"brokers":    markdown([]string{"the leader", "default fetch timeout", "fetch timeout of 20 s"}, deadBrokers, byTimeout),
	}
}

// picture draws the medians of three voters on a logarithmic axis.
func (p page) picture() string {
	const left, top, decade, line = 260, 56, 110, 24
	const nearColour, distantColour = "#1f6feb", "#d9730d"
	x := func(ms int) int { return left + int(decade*math.Log10(float64(max(1, ms)))+0.5) }
	bottom := top + line*len(faultsOfNodes)
	var svg strings.Builder
	draw := func(format string, args ...any) { fmt.Fprintf(&svg, format+"\n", args...) }
	draw(`<svg xmlns="http://www.w3.org/2000/svg" width="730" height="%d" font-family="sans-serif" font-size="13">`, bottom+line)
	draw(`<rect width="100%%" height="100%%" fill="white"/>`)
	draw(`<text x="10" y="22" font-weight="bold">Time without a write, three voters</text>`)
	draw(`<text x="340" y="22" fill="%s">● 0.5 ms round trips</text>`, nearColour)
	draw(`<text x="520" y="22" fill="%s">○ 40 ms round trips</text>`, distantColour)
	for ms := 1; ms <= 10_000; ms *= 10 {
		draw(`<path d="M%d %dV%d" stroke="#ccc"/>`, x(ms), top-line/2, bottom-line/2)
		draw(`<text x="%d" y="%d" text-anchor="middle">%s</text>`, x(ms), bottom+line/4, formatTime(ms))
	}
	for i, c := range faultsOfNodes {
		y := top + i*line
		nearX, distantX := x(p.worst("*/3/near/"+c.pattern, NoWrite).median), x(p.worst("*/3/distant/"+c.pattern, NoWrite).median)
		draw(`<text x="%d" y="%d" text-anchor="end">%s</text>`, left-10, y+4, c.text)
		draw(`<path d="M%d %dH%d" stroke="#eee"/>`, left, y, x(10_000))
		draw(`<circle cx="%d" cy="%d" r="5" fill="%s"/>`, nearX, y, nearColour)
		draw(`<circle cx="%d" cy="%d" r="5" fill="none" stroke="%s" stroke-width="2"/>`, distantX, y, distantColour)
	}
	draw(`</svg>`)
	return svg.String()
}

// TestPage checks that the manual has the stored figures, or with -update writes them.
func TestPage(t *testing.T) {
	p := page{t, readResults(t)}
	stored, err := os.ReadFile(pageFile)
	require.NoError(t, err)
	text := string(stored)
	for name, table := range p.tables() {
		begin, end := "<!-- generated: "+name+" -->\n", "<!-- end -->"
		before, rest, _ := strings.Cut(text, begin)
		_, after, found := strings.Cut(rest, end)
		require.True(t, found, "the page lacks the markers of %s", name)
		text = before + begin + table + end + after
	}
	for file, want := range map[string]string{pageFile: text, pictureFile: p.picture()} {
		if *update {
			require.NoError(t, os.WriteFile(file, []byte(want), 0o644))
		}
		stored, err := os.ReadFile(file)
		require.NoError(t, err)
		require.Equal(t, want, string(stored), "run this test with -update")
	}
}
