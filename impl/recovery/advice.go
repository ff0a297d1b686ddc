package recovery

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
)

// advise adds the warnings and steps of a rebuild.
func (p *planner) advise(voters []int32) {
	old := p.oldVoters()
	if present := p.presentVoters(old); 2*len(present) <= len(old) {
		p.Warnings = append(p.Warnings, "The copies do not include an intact majority of the old voters. Commits that no surviving copy has may be lost too, and cannot be listed.")
	} else if len(p.Losses) == 0 {
		p.Warnings = append(p.Warnings, fmt.Sprintf("The copies include a majority of the old voters (%s of %s). If they are those voters' latest state, and not backups, "+
			"the result has every committed record.", list(present), list(old)))
	}
	gone := "Every old voter that is not recovered"
	if ids := slices.DeleteFunc(slices.Clone(old), func(id int32) bool { return slices.Contains(voters, id) }); len(ids) > 0 {
		gone += " (" + list(ids) + ")"
	}
	p.Warnings = append(p.Warnings, gone+" must stay down until its directory is wiped. A returning majority forms a second quorum.")

	brokers := p.brokers()
	p.Steps = append(p.Steps, "Keep all nodes stopped until their step below.")
	if others := voters[1:]; len(others) > 0 {
		p.Steps = append(p.Steps, fmt.Sprintf("Recover the other voters (%s): on each, run kraftd recover -config FILE -from COPY, where COPY is a copy of %s.", list(others), p.dir.path))
	}
	if len(brokers) > 0 {
		p.Steps = append(p.Steps, fmt.Sprintf("Copy %s for the brokers that need it below. Never just delete a broker's copy: it may then set aside partitions.", p.dir.join(metadata.LogDir)))
	}
	p.Steps = append(p.Steps, "Start the new voters.")
	if len(voters) < len(old) && p.contents.controls != nil {
		p.Steps = append(p.Steps, "To add voters again, format each with -no-initial-controllers, start it, and run kraftd quorum add-controller.")
	}
	if len(brokers) == 0 {
		p.Steps = append(p.Steps, fmt.Sprintf("If there are observers: on each, move %s away, set the new voters' addresses, and start it.", metadata.LogDir))
		return
	}
	p.Steps = append(p.Steps, "On each broker, set the new voters' addresses. Leave its partition directories and meta.properties alone. "+
		"A broker sets aside or deletes the partitions of topics that the result lacks, so copy those first.")
	for _, id := range brokers {
		p.Steps = append(p.Steps, fmt.Sprintf("Broker %d: %s", id, p.brokerStep(id)))
	}
}

// presentVoters returns the old voters whose own, complete directory is among the copies.
func (p *planner) presentVoters(old []int32) (present []int32) {
	dynamic := p.chosen.history.voters()
	for _, r := range p.replicas {
		id := r.meta.NodeID
		if r == p.own {
			id = int32(p.node.ID)
		}
		replaced := slices.ContainsFunc(dynamic, func(v log.Voter) bool { return v.ID == id && v.Directory != r.meta.Directory && r.meta.NodeID == id })
		related := p.chosen.history.shared(r.history) > 0 && r.history.end().end >= r.claimed.end
		if slices.Contains(old, id) && !slices.Contains(present, id) && related && !replaced && !r.backup {
			present = append(present, id)
		}
	}
	slices.Sort(present)
	return present
}

// brokers returns the brokers that are registered in any copy and are not being dropped.
func (p *planner) brokers() []int32 {
	var ids []int32
	for _, s := range p.states {
		ids = slices.AppendSeq(ids, maps.Keys(s.image.Brokers))
	}
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id int32) bool { return slices.Contains(p.DropBrokers, id) })
}

func (p *planner) brokerStep(id int32) string {
	// An empty copy is not safe: Kafka may act on the leader's snapshot before it has the later
	// records, and then sets aside the partitions of all topics that are newer than the snapshot.
	replace := fmt.Sprintf("Replace its %s with a copy of the recovered one, and start it.", metadata.LogDir)
	if slices.Contains(p.contents.voters, id) {
		return "it is a new voter too, and needs nothing more."
	}
	step := "its copy was not compared. It may have records that the result lacks, so consider adding it to -from. " + replace
	for _, r := range p.replicas {
		switch {
		case r.meta.NodeID != id:
		case len(r.damage) > 0:
			return "its copy is damaged. " + replace
		case !p.chosen.history.contains(r.history.end()):
			return "its copy is ahead of the result. " + replace
		default:
			step = fmt.Sprintf("the result contains its copy %s. Start it; if it has run since that copy was made, first replace its %s with a copy of the recovered one.", r.dir, metadata.LogDir)
		}
	}
	return step
}

func (h *history) String() string {
	if h.start.end > 0 {
		return fmt.Sprintf("a snapshot at offset %d and the records up to offset %d", h.start.end, h.end().end)
	}
	return fmt.Sprintf("offsets 0 to %d", h.end().end)
}

// String describes a loss in one sentence, followed by its changes, one per line.
func (l Loss) String() string {
	const listed = 40
	state := "may have been committed"
	if l.Committed {
		state = "include committed records"
	}
	if l.Unreadable {
		state += ", and which are unreadable because of damage"
	}
	text := fmt.Sprintf("offsets %d to %d of %s, which %s", l.From, l.To, l.Copy, state)
	for _, change := range l.Changes[:min(listed, len(l.Changes))] {
		text += "\n  " + change
	}
	if more := len(l.Changes) - listed; more > 0 {
		text += fmt.Sprintf("\n  and %d more, which -json lists", more)
	}
	return text
}

// String returns the plan as text for an operator.
func (p *Plan) String() string {
	var b strings.Builder
	section := func(title, bullet string, lines []string) {
		if len(lines) > 0 {
			fmt.Fprintf(&b, "\n%s:\n", title)
		}
		for i, line := range lines {
			mark := bullet
			if mark == "" {
				mark = fmt.Sprint(i+1, ".")
			}
			fmt.Fprintf(&b, "  %s %s\n", mark, strings.ReplaceAll(line, "\n", "\n    "))
		}
	}
	losses := func(title string, all []Loss) {
		var lines []string
		for _, l := range all {
			lines = append(lines, l.String())
		}
		section(title, "-", lines)
	}
	if len(p.Copies) > 0 {
		table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
		fmt.Fprintln(table, "copy\tnode\toffsets\tlast epoch\tepoch seen\tknown committed\ttopics")
		for _, c := range p.Copies {
			fmt.Fprintf(table, "%s\t%s\t%d to %d\t%d\t%d\tbelow %d\t%s\n", c.Dir, orUnknown(int(c.Node)), c.Start, c.End, c.LastEpoch, c.Epoch, c.Committed, orUnknown(c.Topics))
		}
		table.Flush()
	}
	for _, c := range p.Copies {
		section("Damage in "+c.Dir, "-", c.Damage)
		section("Notes on "+c.Dir, "-", c.Notes)
		if c.Dir != p.Chosen && c.End > 0 {
			losses(fmt.Sprintf("Continuing from %s would lose", c.Dir), c.Losses)
		}
	}
	section("Plan", "-", p.Changes)
	losses("This plan loses", p.Losses)
	if p.Action == Rebuild && len(p.Losses) == 0 {
		b.WriteString("\nThis plan loses nothing that these copies have.\n")
	}
	section("Before you proceed", "-", p.Warnings)
	section("Next", "", p.Steps)
	return strings.TrimPrefix(b.String(), "\n")
}

func orUnknown(n int) string {
	if n < 0 {
		return "?"
	}
	return fmt.Sprint(n)
}
