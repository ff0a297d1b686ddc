package metadatalog

// This file writes the report as text.

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/checker/report"
)

// clock formats a time of day. Events inside a snapshot have no time.
func clock(ms int64) string {
	if ms == 0 {
		return "time unknown"
	}
	return time.UnixMilli(ms).UTC().Format("15:04:05.000")
}

func day(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05") }

// lasted formats a duration.
func lasted(ms int64) string {
	return (time.Duration(ms) * time.Millisecond).Round(time.Millisecond).String()
}

// maxLines is the maximum length of a list in the text output. The JSON output has longer lists.
const maxLines = 8

// WriteText writes the cluster's history, then the verdict.
func (r *Report) WriteText(w io.Writer) error {
	p := &printer{w: w}
	p.line("%s", strings.Join(r.Files, "\n"))
	for _, n := range r.Notes {
		p.line("note: %s", n)
	}
	if r.Records > 0 {
		p.line("%d records, offsets %d to %d, from %s to %s UTC (%s)", r.Records, r.From, r.To-1, day(r.Began), day(r.Ended), lasted(r.Ended-r.Began))
	}
	if r.Records == 0 && r.Partitions == 0 && len(r.Registrations) == 0 {
		if r.Intact() {
			p.line("the log is empty: nothing was written here, or the node never reached the others")
		}
		p.files(r)
		return p.err
	}
	version := ""
	if v := r.Features["metadata.version"]; v != 0 {
		version = fmt.Sprintf(", metadata.version %d", v)
	}
	p.line("%s, %s%s", count(r.Topics, "topic"), count(r.Partitions, "partition"), version)

	if len(r.Controllers) > 0 {
		p.line("\nActive controllers")
		for _, c := range r.Controllers {
			p.row(clock(c.Time), fmt.Sprintf("offset %d", c.Offset), fmt.Sprintf("%d leads the quorum in epoch %d", c.ID, c.Epoch))
		}
		p.flush()
	}
	if len(r.Brokers) > 0 {
		p.line("\nBrokers")
		p.row("id", "at the end", "leads", "registered", "fenced")
		for _, b := range r.Brokers {
			p.row(fmt.Sprint(b.ID), b.State, fmt.Sprint(b.Leads), times(b.Registrations), times(b.Fenced))
		}
		p.flush()
	}
	if len(r.Registrations) > 0 && r.Registrations[0].Max > 0 {
		p.line("\nRegistered at the end, with the levels of metadata.version that each supports")
		for _, n := range r.Registrations {
			cells := []string{fmt.Sprintf("%s %d", n.Role, n.ID), n.State, fmt.Sprintf("%d to %d", n.Min, n.Max)}
			if n.BlocksUpgrade {
				cells = append(cells, "blocks an upgrade")
			}
			p.row(cells...)
		}
		p.flush()
	}
	if len(r.Events) > 0 {
		p.line("")
		if r.Earlier > 0 {
			p.line("  (%d earlier events are left out)", r.Earlier)
		}
		for _, e := range r.Events {
			p.row(clock(e.Time), fmt.Sprintf("offset %d", e.Offset), fmt.Sprintf("broker %d %s", e.Broker, e.What))
		}
		p.flush()
	}
	e := r.Elections
	p.line("\nLeaders of partitions: %s, %d from the eligible leader replicas, %d unclean, %d without a candidate", count(e.Clean, "clean election"), e.FromELR, e.Unclean, e.Lost)
	for _, u := range r.Unclean[:min(maxLines, len(r.Unclean))] {
		p.row(clock(u.Time), fmt.Sprintf("offset %d", u.Offset), fmt.Sprintf("%s-%d", u.Topic, u.Partition), fmt.Sprintf("leader %d, elected uncleanly: messages may be lost", u.Leader))
	}
	p.flush()
	p.more(e.Unclean, min(maxLines, len(r.Unclean)))
	if r.LeaderlessTimes > 0 {
		p.line("\nWithout a leader: %s; at the end %s. The longest", times(r.LeaderlessTimes), count(r.LeaderlessNow, "partition"))
		for _, g := range r.Leaderless[:min(maxLines, len(r.Leaderless))] {
			until := "to the end; it waits for broker " + strings.Trim(strings.ReplaceAll(fmt.Sprint(g.WaitsFor), " ", " or "), "[]")
			if len(g.WaitsFor) == 0 {
				until = "to the end; no replica may lead without an unclean election"
			}
			if g.Running {
				until = "to the end, although a broker that may lead is unfenced: it needs a leader election"
			}
			if g.To != 0 {
				until = fmt.Sprintf("to offset %d", g.To)
			}
			from, duration := fmt.Sprintf("offset %d", g.From), lasted(g.Millis)
			if g.Began == 0 {
				from, duration = "before "+from, "duration unknown"
			}
			p.row(clock(g.Began), from, fmt.Sprintf("%s-%d", g.Topic, g.Partition), duration, until)
		}
		p.flush()
	}
	if len(r.Unknown) > 0 {
		p.line("\nNot known to this version, and not checked")
		for _, u := range r.Unknown {
			p.line("  %s: %s, first at offset %d", u.What, times(u.Times), u.First)
		}
	}
	if r.Weak > 0 {
		p.line("\nKnown bugs in Kafka's own rules: %s (docs/findings.md)", times(r.Weak))
		p.violations(r.Weaknesses[:min(3, len(r.Weaknesses))])
		p.more(r.Weak, min(3, len(r.Weaknesses)))
	}
	broken := 0
	for _, n := range r.Broken {
		broken += n
	}
	switch {
	case broken > 0:
		p.line("\nREJECTED: rules are broken %s", times(broken))
		p.violations(r.Violations)
		p.more(broken, len(r.Violations))
	case r.Accepted() && len(r.Unchecked) == 0 && !r.Newer:
		p.line("\naccepted: the log follows the controller's rules")
	default:
		p.line("\nNo rule is broken in the records of %s that could be checked", r.Checked)
	}
	p.files(r)
	p.warnings(r)
	return p.err
}

// files prints lost records, damage, and input that was not read.
func (p *printer) files(r *Report) {
	for _, d := range r.Divergences {
		p.line("%s: %s", map[bool]string{true: "DATA LOSS", false: "WARNING"}[d.Lost], d.Text)
	}
	for _, d := range r.Differences {
		p.line("DIFFERENT METADATA: at offset %d, %s. Keep every copy (docs/recovery.md)", d.Offset, d.Text)
	}
	for i, d := range r.Damage {
		p.line("DAMAGED: %s: %s", d.File, d.Problem)
		if i+1 == len(r.Damage) || r.Damage[i+1].Remedy != d.Remedy {
			p.line("  %s", d.Remedy)
		}
	}
	for _, text := range r.Unread {
		p.line("NOT READ: %s", text)
	}
	for _, text := range r.Unchecked {
		p.line("NOT CHECKED: %s", text)
	}
}

// warnings prints problems that need attention even if no rule is broken.
func (p *printer) warnings(r *Report) {
	for _, f := range r.ForeignDirectories {
		p.line("WARNING: %s. Stop that process, then elect leaders (kafka-leader-election.sh)", f.Text())
	}
	for _, n := range r.Registrations {
		state := n.State
		if n.NeedsNewerKraftd || n.AwaitsBroker {
			state = "now a broker,"
		}
		if n.BlocksUpgrade {
			p.line("WARNING: %s %d is %s and holds metadata.version at %d or below. %s", n.Role, n.ID, state, n.Max, n.Remedy)
		}
	}
	lost := 0
	for _, list := range r.MayHaveLost {
		lost += len(list)
	}
	if lost > 0 {
		p.line("WARNING: %s may have lost messages (-json lists all: mayHaveLost)", count(lost, "partition"))
	}
	if r.LeaderlessNow > 0 {
		p.line("WARNING: %s without a leader at the end (-json lists all: offline)", count(r.LeaderlessNow, "partition"))
	}
}

// Accepted reports whether all input is intact, no rule is broken and no committed record is lost.
func (r *Report) Accepted() bool { return r.Intact() && !r.Rejected() }

// Rejected reports whether a rule is broken, or the copies differ or prove a loss of data.
func (r *Report) Rejected() bool {
	return len(r.Violations)+len(r.Differences) > 0 || slices.ContainsFunc(r.Divergences, func(d Divergence) bool { return d.Lost })
}

// Intact reports whether all input was read and no file is damaged.
func (r *Report) Intact() bool { return len(r.Damage)+len(r.Unread) == 0 }

func count(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

func times(n int) string {
	switch n {
	case 0:
		return "never"
	case 1:
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

// printer writes lines and stops at the first error.
type printer struct {
	w    io.Writer
	rows [][]string
	err  error
}

func (p *printer) line(format string, args ...any) {
	if p.err == nil {
		_, p.err = fmt.Fprintf(p.w, format+"\n", args...)
	}
}

func (p *printer) row(cells ...string) { p.rows = append(p.rows, cells) }

func (p *printer) flush() {
	tw := report.NewColumns(p.w)
	for _, cells := range p.rows {
		fmt.Fprintln(tw, "  "+strings.Join(cells, "\t"))
	}
	p.rows = nil
	if p.err == nil {
		p.err = tw.Flush()
	}
}

func (p *printer) more(all, shown int) {
	if all > shown {
		p.line("  (and %d more)", all-shown)
	}
}

// violations prints violations, and each partition's history once.
func (p *printer) violations(all []Violation) {
	shown := map[string]bool{}
	for _, v := range all {
		of := ""
		if v.Topic != "" {
			of = fmt.Sprintf("%s-%d, ", v.Topic, v.Partition)
		}
		p.line("\n  %soffset %d, %s: %s", of, v.Offset, clock(v.Time), v.Rule)
		p.line("  %s", v.Says)
		if v.Known != "" {
			p.line("  this is what %s", v.Known)
		}
		if len(v.Story) > 0 && !shown[of] {
			shown[of] = true
			p.line("  what led there:")
			for _, s := range v.Story {
				p.line("    %s", s)
			}
		}
	}
}
