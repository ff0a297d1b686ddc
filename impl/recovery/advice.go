package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/quorate/quorate/impl/log"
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
	if i := slices.IndexFunc(p.replicas, func(o *replica) bool { return p.rewound(p.chosen, o) }); i >= 0 && p.Use == "" {
		p.Warnings = append(p.Warnings, fmt.Sprintf("The chosen log was written after its disk had been emptied or restored. To continue from the original log instead, pass %s to -use.", p.replicas[i].dir))
	}
	for _, tail := range p.replacedTails() {
		p.dropsTail = true
		p.Warnings = append(p.Warnings, fmt.Sprintf("The chosen log has replaced offsets %d to %d of %s. They were never committed, unless a voter "+
			"has returned to an older copy of its disk. In that case, pass that directory to -use.", tail.From, tail.To, tail.Copy))
	}
	gone := "Every old voter that is not recovered"
	if ids := slices.DeleteFunc(slices.Clone(old), func(id int32) bool { return slices.Contains(voters, id) }); len(ids) > 0 {
		gone += " (" + list(ids) + ")"
	}
	p.Warnings = append(p.Warnings, gone+" must stay down until its steps below start it. A majority that returns with its old metadata logs forms a second quorum.")
	p.listSteps(voters)
	p.predictLeaders()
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
		related := p.chosen.history.shared(r.history) > 0 && r.isComplete()
		if slices.Contains(old, id) && !slices.Contains(present, id) && related && !replaced && !r.backup {
			present = append(present, id)
		}
	}
	slices.Sort(present)
	return present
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
	if l.Partitions != nil {
		text = fmt.Sprintf("%s in %s, which the broker will set aside or delete", count(len(l.Partitions), "partition"), l.Copy)
	} else if l.Unreadable && l.From == l.To {
		text = fmt.Sprintf("any records of %s from offset %d on, which %s", l.Copy, l.From, state)
	}
	for _, change := range l.Changes[:min(listed, len(l.Changes))] {
		text += "\n  " + change
	}
	if more := len(l.Changes) - listed; more > 0 {
		text += fmt.Sprintf("\n  and %d more, which -json lists", more)
	}
	return text
}

// section writes a list, unless it is empty. Without a bullet, its items are numbered.
func section[T any](b *strings.Builder, title, bullet string, items []T) {
	if len(items) > 0 {
		fmt.Fprintf(b, "\n%s:\n", title)
	}
	for i, item := range items {
		mark := cmp.Or(bullet, fmt.Sprint(i+1, "."))
		fmt.Fprintf(b, "  %s %s\n", mark, strings.ReplaceAll(fmt.Sprint(item), "\n", "\n  "+strings.Repeat(" ", len(mark)+1)))
	}
}

// String returns the plan as text for an operator.
func (p *Plan) String() string {
	var b strings.Builder
	if len(p.Copies) > 0 {
		table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
		fmt.Fprintln(table, "copy\tnode\toffsets\tlast epoch\tepoch seen\tknown committed\ttopics\tpartitions on disk")
		for _, c := range p.Copies {
			fmt.Fprintf(table, "%s\t%s\t%d to %d\t%d\t%d\tbelow %d\t%s\t%d\n", c.Dir, orUnknown(int(c.Node)), c.Start, c.End, c.LastEpoch, c.Epoch, c.Committed, orUnknown(c.Topics), c.Partitions)
		}
		table.Flush()
	}
	for _, c := range p.Copies {
		section(&b, "Damage in "+c.Dir, "-", c.Damage)
		section(&b, "Notes on "+c.Dir, "-", c.Notes)
		if c.Dir != p.Chosen && c.End > 0 {
			section(&b, fmt.Sprintf("Continuing from %s would lose", c.Dir), "-", c.Losses)
		}
	}
	section(&b, "Plan", "-", p.Changes)
	section(&b, "This plan loses", "-", p.Losses)
	if p.Action == Rebuild && len(p.Losses) == 0 && !p.dropsTail {
		b.WriteString("\nThe recovered log has all the metadata that these copies have.\n")
	}
	section(&b, "Messages after these steps", "-", p.Leaders)
	section(&b, "Before you proceed", "-", p.Warnings)
	section(&b, "Next", "", p.Steps)
	return strings.TrimPrefix(b.String(), "\n")
}

func orUnknown(n int) string {
	if n < 0 {
		return "?"
	}
	return fmt.Sprint(n)
}
