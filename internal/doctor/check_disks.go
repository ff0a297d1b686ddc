package doctor

// This file checks the log directories of the brokers against the metadata.

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

var _ = register(check{
	order: 90, name: "disks", statement: "the brokers' directories that were read match the metadata",
	run: (*checker).disksMatch,
})

// disksMatch checks that no log directory has failed, and that the brokers have the partitions of the metadata.
func (c *checker) disksMatch() {
	brokers := c.brokers()
	for _, n := range append(brokers, c.node(-1)) {
		report := func(cause diagnosis.Cause, list []located, format string) *diagnosis.Finding {
			if len(list) == 0 {
				return nil
			}
			var all []evidence
			names := map[string]bool{}
			for _, l := range list {
				all = append(all, l.evidence)
				if l.name != "" {
					names[l.name] = true
				}
			}
			f := c.failsBecause(cause, one(n.id), fmt.Sprintf(format, diagnosis.Nodes(n.id), some(slices.Sorted(maps.Keys(names)))), all...)
			if s := c.errorBefore(n.id, list[0].evidence); s != nil && cause == diagnosis.FailedDirectory {
				f.Summary, f.Evidence = f.Summary+", after "+abridge(s.Stated()), append(f.Evidence, s.Evidence())
			}
			if cause == diagnosis.DamagedFile {
				f.AdviseOnPartition()
			}
			if filepath.IsAbs(list[0].name) {
				f.Fill("DIR", list[0].name)
			}
			return f
		}
		if c.pasted && len(n.failedDirs) > 0 && !c.explainsFailure(n) {
			c.fails(diagnosis.Nodes(n.id)+" has taken a log directory offline: "+n.failedDirs[0].name, n.id)
			c.unproven = append(c.unproven, n.failedDirs[0].evidence)
		} else {
			report(diagnosis.FailedDirectory, n.failedDirs, "%s has taken a log directory offline%s")
		}
		report(diagnosis.StrayPartition, n.strays, "%s has partitions that count as stray, since its metadata does not assign them to it%s")
		report(diagnosis.DamagedFile, n.unidentified, "%s has partitions with a damaged partition.metadata%s")
		if f := report(diagnosis.DamagedFile, n.unlabelled, "%s has partitions without a partition.metadata, which Kafka will set aside as stray%s"); f != nil {
			f.Advice = "Their messages are still there. Before the broker starts, copy the file from another partition or replica of that topic, " +
				"or write the two lines \"version: 0\" and \"topic_id: ID\" into it. Do so only if the topic has not been deleted and created again since."
		}
		report(diagnosis.LostPartition, n.lost, "%s has lost messages of partitions for which it counts as in sync%s")
		report(diagnosis.LostPartition, n.damaged, "%s has damaged segments, whose messages consumers cannot read%s")
		if f := report(diagnosis.LostPartition, n.damagedFollowers, "%s has damaged segments of partitions that it follows, and must not lead them%s"); f != nil {
			f.Advice = "Check that the leader's copy is intact. Then reassign each partition away from this broker, and back, so that it fetches the messages again."
		}
	}
	switch {
	case len(brokers) == 0:
	case c.survey != nil && c.survey.Partitions > 0 && c.unreadSegments == 0:
		c.holds("%s on disk", count(c.survey.Partitions, "partition"))
	case c.survey != nil && c.survey.Partitions > 0:
		c.unknown(fmt.Sprintf("%s on disk, with %s whose checksums were not read", count(c.survey.Partitions, "partition"), count(c.unreadSegments, "segment")),
			allSegments)
	default:
		c.unknown("no input reports a failed directory, but the partitions on disk were not compared", "the brokers' log directories")
	}
}

// allSegments is the remedy for segments that were left unread.
const allSegments = "the same input with -all-segments, which reads all of them"

// explainsFailure reports whether the error before the failure of a log directory gives its reason in plain words.
func (c *cluster) explainsFailure(n *node) bool {
	before := c.errorBefore(n.id, n.failedDirs[0].evidence)
	return before != nil && slices.ContainsFunc(c.logs.Complaints, func(e timeline.Complaint) bool {
		s := e.Statement()
		return e.Line == before.Line && s.Weight > timeline.NoCause && s.Meaning == ""
	})
}

// errorBefore returns the last exception that a node logged as an error shortly before a line of its log, or nil.
func (c *cluster) errorBefore(id int32, e evidence) *timeline.Symptom {
	for i, s := range slices.Backward(c.logs.Signs) {
		if s.Kind == timeline.Fault && (s.Node == id || s.Node < 0) && s.File == e.File && s.Line < e.Line && e.At.Sub(s.Last) < patience && s.Exception != "" {
			return &c.logs.Signs[i]
		}
	}
	return nil
}
