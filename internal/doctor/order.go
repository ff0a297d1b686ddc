package doctor

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

// orderFindings puts the most harmful findings first and, among those of equal harm, a cause before its consequences. It
// drops findings that add nothing to an earlier one.
func (c *checker) orderFindings() {
	var faults, settings []diagnosis.Finding
	for _, f := range c.withoutLoggedDamage() {
		if f.Harm == diagnosis.ToQuorum && c.sparesVoters(f) {
			f.Harm = diagnosis.ToNodes
		}
		if f.Harm == diagnosis.BySetting {
			settings = append(settings, f)
		} else {
			faults = append(faults, f)
		}
	}
	byHarm := func(a, b diagnosis.Finding) int { return cmp.Compare(a.Harm, b.Harm) }
	slices.SortStableFunc(faults, byHarm) // findings of one cause are merged under the summary of the first
	all := append(withoutConsequences(diagnosis.Merge(faults)), diagnosis.Merge(settings)...)
	if i := slices.IndexFunc(all, func(f diagnosis.Finding) bool { return f.Cause == c.root }); i > 0 {
		all = slices.Concat(all[i:i+1], all[:i], all[i+1:])
	}
	if !c.pasted { // a paste shows an error, but not its harm
		slices.SortStableFunc(all, byHarm)
		all = c.withUnexplainedFailure(all)
	}
	c.report.Findings = all
}

// withoutLoggedDamage returns the findings, and prefers damage in the files to that in a log, which is less precise.
func (c *checker) withoutLoggedDamage() []diagnosis.Finding {
	all := c.report.Findings
	inFiles := func(f diagnosis.Finding) bool {
		return f.Cause == diagnosis.DamagedSnapshot || f.Cause == diagnosis.DamagedSegment
	}
	if !slices.ContainsFunc(all, inFiles) {
		return all
	}
	return slices.DeleteFunc(all, func(f diagnosis.Finding) bool { return f.Cause == diagnosis.DamagedFile && f.Evidence[0].Line > 0 })
}

// sparesVoters reports whether a finding blames only nodes that do not vote. Without a word from any voter, the fault of
// such a node may be why the quorum seems broken to it.
func (c *checker) sparesVoters(f diagnosis.Finding) bool {
	isVoter := func(id int32) bool { return slices.Contains(c.voters, id) }
	hasLog := func(id int32) bool { return c.node(id).log != nil }
	seesVoters := len(c.voters) > 0 && (c.live != nil || slices.ContainsFunc(c.voters, hasLog))
	// A former voter can do this to the others.
	spreads := f.Cause.IsKafkaBug() || f.Cause == diagnosis.LostRecords || f.Cause == diagnosis.VotersDiffer
	return seesVoters && !spreads && len(f.Nodes) > 0 && !slices.ContainsFunc(f.Nodes, isVoter)
}

// withoutConsequences drops the findings that only say that nodes are absent which an earlier one blames.
func withoutConsequences(all []diagnosis.Finding) []diagnosis.Finding {
	blamed := map[int32]bool{}
	return slices.DeleteFunc(all, func(f diagnosis.Finding) bool {
		known := len(f.Nodes) > 0
		for _, id := range f.Nodes {
			known, blamed[id] = known && blamed[id], true
		}
		return known && (f.Cause == diagnosis.Unreachable || f.Cause == diagnosis.BrokerFenced)
	})
}

// withUnexplainedFailure keeps a finding about partitions or settings from heading the report while the quorum or a node
// fails for no visible reason. The findings must be in order.
func (c *checker) withUnexplainedFailure(all []diagnosis.Finding) []diagnosis.Finding {
	if len(all) == 0 || all[0].Harm < diagnosis.ToPartitions {
		return all
	}
	for _, p := range c.report.Properties {
		states := func(f diagnosis.Finding) bool { return f.Summary == p.Detail }
		if !p.Required || p.Status != Fails || slices.ContainsFunc(all, states) {
			continue
		}
		shown := append([]evidence{}, c.report.Unexplained...)
		for _, id := range p.nodes {
			if log := c.node(id).log; log != nil {
				shown = append(shown, log.Last)
			}
		}
		for i := range c.live {
			shown = append(shown, c.live[i].evidence())
		}
		f := diagnosis.New(diagnosis.Unexplained, p.Detail+withoutReason, shown...)
		return slices.Insert(all, 0, *f.Blame(p.nodes...))
	}
	return all
}
