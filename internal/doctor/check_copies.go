package doctor

// This file checks that the copies of the metadata log are intact and agree.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/traces/metadatalog"
)

var _ = register(check{
	order: 50, name: "copies", statement: "the copies of the metadata log that were read are intact, and do not conflict",
	run: (*checker).copiesAgree,
	causes: []diagnosis.Cause{diagnosis.DamagedState, diagnosis.DamagedSnapshot, diagnosis.DamagedSegment, diagnosis.DamagedFile,
		diagnosis.OtherHistory, diagnosis.LostRecords, diagnosis.LostCommit, diagnosis.LateSnapshot},
})

const bootstrapSnapshot = "00000000000000000000-0000000000.checkpoint"

// copiesAgree checks that the copies of the metadata log are intact, have the same records, and follow the rules.
func (c *checker) copiesAgree() {
	// A file that was edited for the report harms no node, so it counts only if its node has failed.
	for _, o := range c.invalidOwners {
		if n := c.nodes[c.orExited(o.node)]; n != nil && (n.log != nil && n.log.Failed || len(n.failedDirs) > 0) {
			f := c.failsBecause(diagnosis.DamagedFile, one(n.id), diagnosis.Nodes(n.id)+" has a damaged meta.properties", o.evidence)
			f.Advice = "Restore the file from a backup, or correct it: it needs version=1 and the node's own node.id, cluster.id and directory.id. Do not format a directory that has data."
			f.Command = "grep . FILE"
			f.Fill("FILE", o.File)
		}
	}
	m := c.copies
	if m == nil {
		c.checkEpochs()
		c.unknown("the input has no metadata log", metadataFiles)
		return
	}
	for _, d := range m.Damage {
		cause, known := map[string]diagnosis.Cause{"segment": diagnosis.DamagedSegment, "snapshot": diagnosis.DamagedSnapshot, "quorum-state": diagnosis.DamagedState}[d.Kind]
		if !known {
			cause = diagnosis.DamagedFile
		}
		node := c.orExited(m.Copies[slices.IndexFunc(m.Copies, func(c metadatalog.Copy) bool { return c.Name == d.Copy })].Node)
		// Kafka reads a snapshot up to its last whole batch, and the first leader has copied this one into the log.
		if n := c.nodes[node]; strings.HasSuffix(d.File, bootstrapSnapshot) && strings.Contains(d.Problem, "the snapshot is") && c.well(node) && n.log != nil && n.log.Ready && !n.log.Kraftd {
			c.note("Node %d runs with a damaged bootstrap snapshot, whose records are in its log too: %s: %s", node, d.File, d.Problem)
			c.unknown(fmt.Sprintf("the bootstrap snapshot of node %d is damaged, which does not harm it now", node), "its files once it has a later snapshot")
			continue
		}
		f := c.failsBecause(cause, one(node), fmt.Sprintf("%s has a damaged %s", diagnosis.Nodes(node), d.Kind), evidence{File: d.File, Text: d.Problem})
		f.Advice = d.Remedy + "."
		if cause != diagnosis.DamagedFile { // this advice takes the other copies into account
			f.Command = "kraftd recover -config CONFIG"
		}
	}
	for _, n := range c.members() {
		if n.floor.File != "" && n.mayBeNew {
			c.failsBecause(diagnosis.NewVoter, one(n.id), fmt.Sprintf("node %d %s", n.id, diagnosis.NewVoter.Problem()), n.floor)
		} else if n.floor.File != "" {
			c.failsBecause(diagnosis.DamagedFile, one(n.id), fmt.Sprintf("node %d has cut its log at a damaged file, and has yet to fetch the lost records", n.id), n.floor)
		}
	}
	rewound := c.survey != nil && c.survey.Rewind != nil
	if rewound {
		c.reportRewind(c.survey.Rewind)
	} else {
		c.checkEpochs()
	}
	for _, d := range m.Divergences {
		switch {
		case rewound:
		case d.Lost:
			c.failsBecause(diagnosis.LostRecords, nil, fmt.Sprintf("%s and %s have different records from offset %d on, and the files do not show which are the original ones", d.Copy, m.Checked, d.From),
				evidence{File: d.Copy, Text: d.Text})
		default:
			c.note("%s", d.Text)
			c.holds("%s, apart from records that a later leader has replaced", count(len(m.Copies), "metadata log"))
		}
	}
	c.checkRules()
	if len(m.Unread) > 0 {
		c.unknown("some were not read or compared", metadataFiles)
	}
	if n := m.Elections.Unclean; n > 0 {
		c.note("%s may have lost messages. `quorate metadata check` lists the partitions", count(n, "unclean election"))
	}
	c.holds("%s", count(len(m.Copies), "metadata log"))
}

// orExited returns the owner of a damaged file. If the file does not name one, that is the only node that has exited, or -1.
func (c *cluster) orExited(id int32) int32 {
	exited := slices.DeleteFunc(c.members(), func(n *node) bool { return n.log == nil || !n.log.Failed })
	if id < 0 && len(exited) == 1 {
		return exited[0].id
	}
	return id
}

func (c *cluster) inMetadata(format string, args ...any) evidence {
	return evidence{File: c.copies.Checked, Text: fmt.Sprintf(format, args...)}
}

// reportFork reports copies that look like a rewind, if separate quorums fit them too. It returns whether they do.
func (c *checker) reportFork(rewind *recovery.Rewind) bool {
	later, loss := c.copyAt(rewind.Dir), rewind.Losses[0]
	other := c.copyAt(loss.Copy)
	isOtherNode := func(l recovery.Loss) bool { return later.Node < 0 || c.copyAt(l.Copy).Node != later.Node }
	hasRival := slices.ContainsFunc(c.report.Findings, func(f diagnosis.Finding) bool { return f.Cause == diagnosis.VotersDiffer })
	summary := fmt.Sprintf("%s and %s have different records from offset %d on", other.Name, later.Name, loss.From)
	switch {
	case rewind.Concurrent:
		summary += ", and both were still written after they had parted"
	case slices.ContainsFunc(rewind.Losses, isOtherNode):
		return false
	case !hasRival:
		summary += fmt.Sprintf(": either two nodes have the id %d, or that node has begun again without these records", later.Node)
	}
	if hasRival { // that finding has the cause
		c.fails(summary, later.Node)
		return true
	}
	describe := func(own metadatalog.Copy) evidence {
		return evidence{File: own.Name, Text: fmt.Sprintf("this copy of %s ends at offset %d in epoch %d", diagnosis.Nodes(own.Node), own.End, own.Epoch)}
	}
	f := c.failsBecause(diagnosis.OtherHistory, one(later.Node), summary, describe(other), describe(later))
	f.Advice = "Keep both copies. Find out whether a process runs on each: run the doctor with -bootstrap-controller and the address of every controller. " +
		"If both run, they are separate quorums (docs/doctor.md, \"More than one leader\"). If the older copy is the node's former disk, see docs/recovery.md."
	return true
}

// reportRewind names the voter whose log was emptied or restored, and the copies that have the lost records.
func (c *checker) reportRewind(rewind *recovery.Rewind) {
	if c.reportFork(rewind) {
		return
	}
	lacking := c.copyAt(rewind.Dir)
	evidence := []diagnosis.Evidence{{File: lacking.Name, Text: fmt.Sprintf("this log was written later than the following, but without their records. It ends at offset %d in epoch %d", lacking.End, lacking.Epoch)}}
	most := rewind.Losses[0]
	for _, l := range rewind.Losses {
		text := fmt.Sprintf("keep this copy: it has offsets %d to %d", l.From, l.To-1)
		if n := min(len(l.Changes), 5); n > 0 {
			text += ", with " + strings.Join(l.Changes[:n], ", ")
			if more := len(l.Changes) - n; more > 0 {
				text += fmt.Sprintf(" and %d more", more)
			}
		}
		evidence = append(evidence, diagnosis.Evidence{File: c.copyAt(l.Copy).Name, Text: text})
		if l.To > most.To {
			most = l
		}
	}
	c.failsBecause(diagnosis.LostRecords, one(lacking.Node), fmt.Sprintf("the metadata log of %s was emptied or restored: the quorum has lost the records at offsets %d to %d, which %s still has",
		diagnosis.Nodes(lacking.Node), most.From, most.To-1, c.copyAt(most.Copy).Name), evidence...)
}

// checkEpochs reports a leader that was elected in an epoch which another running node had already passed, and
// voters that have begun again in epoch 0 if there is no leader.
func (c *checker) checkEpochs() {
	for _, n := range c.members() {
		if c.leaderless && c.votes(n) && n.log != nil && n.log.Emptied.File != "" && c.sinceEnd(n.log.Emptied.At) >= patience {
			c.failsBecause(diagnosis.LostRecords, one(n.id), fmt.Sprintf("the metadata log of node %d was emptied, and there has been no leader since", n.id), n.log.Emptied)
		}
	}
	leader := c.nodes[c.logs.Leader]
	if leader == nil || leader.log == nil || leader.log.Role != "Leader" {
		return
	}
	led := leader.log.Transition
	for _, n := range c.members() {
		if n.log != nil && n.log.Role == "Follower" && n.log.Epoch > leader.log.Epoch && led.At.Sub(n.log.Transition.At) > patience && n.log.Last.At.Sub(led.At) > patience && n.log.Leader == leader.id {
			c.failsBecause(diagnosis.LostRecords, one(leader.id), fmt.Sprintf("the metadata log of node %d was emptied or restored: it leads epoch %d, but node %d has followed it in epoch %d",
				leader.id, leader.log.Epoch, n.id, n.log.Epoch), n.log.Transition, led)
			return
		}
	}
}

// checkRules reports the records that break a rule or could not be checked, and notes those that show a known bug.
func (c *checker) checkRules() {
	m := c.copies
	describe := func(v metadatalog.Violation) string {
		text := fmt.Sprintf("offset %d: %s", v.Offset, v.Says)
		if v.Topic != "" {
			text = fmt.Sprintf("%s-%d, %s", v.Topic, v.Partition, text)
		}
		if v.Known != "" {
			text += "; this is what " + v.Known
		}
		return text
	}
	for _, v := range m.Violations {
		if v.Rule != "LogMatching" && len(m.ForeignDirectories) == 0 { // these have findings of their own
			c.failsBecause(diagnosis.BrokenRule, nil, "a controller broke the rule "+v.Rule, c.inMetadata("%s", describe(v)))
		}
	}
	noted := map[string]bool{}
	for _, v := range m.Weaknesses { // partitionsLed reports the harm that lasts
		if !noted[v.Known] {
			noted[v.Known] = true
			c.note("The metadata log shows a known bug (docs/findings.md): %s", describe(v))
		}
	}
	for _, u := range m.Unknown {
		c.note("Not checked, from offset %d of the metadata log: %s", u.First, u.What)
	}
	switch {
	case len(m.Unchecked) > 0:
		c.unknown(m.Unchecked[0], "the missing segments of the metadata log, or a snapshot that replaces them")
		c.current.Required = true
	case m.Newer:
		c.unknown("the metadata log has records of a newer Kafka", "a version of quorate that knows those records")
		c.current.Required = true
	}
}
