package audit

import (
	"fmt"
	"io"
	"strings"

	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/spec/kraft"
)

// overviewRows has the main guarantee of each subject, in words that need no more than the README.
var overviewRows = []struct {
	concern, name string
	guarantee
}{
	{"election", "election", guarantee{"an epoch has at most one leader", "ElectionSafety", "ElectionSafety"}},
	{"commit", "commit", guarantee{"every later leader has each committed record", "CommittedStable", "CommittedStable"}},
	{"bootstrap", "bootstrap", guarantee{
		"the first metadata takes effect whole, and at most once", "OneBootstrap AllOrNothing", "OneBootstrap AllOrNothing",
	}},
	{"snapshot", "snapshot", guarantee{"a snapshot holds only committed records", "SnapshotCommitted", "SnapshotSafety"}},
	{"cluster-id", "cluster id", guarantee{"a new node adopts only a committed cluster id", "CommittedOnly", "CommittedOnly"}},
}

const (
	// overviewRow leaves room for the column that make check adds (tools/make/scripts/last-screen.awk).
	overviewRow   = "%-12s%-57s%14s\n"
	overviewWidth = 100
	overviewNotes = `
States: the checker tried every order of events in small clusters; bootstrap and cluster id use an
abstract log. make prove proves the five guarantees for any size, on a simplified specification.

The guarantees assume that a disk keeps what was flushed, or that its node notices the loss. No
voter may return with an old copy of its disk, and one with a new disk must join as a new voter.
Once faults stop and some node can win, a leader is elected. That is not proved, but was checked in
small clusters: in every order of events with one sole candidate, and otherwise in one fixed order.

`
)

// writeOverview writes the end of the report, which make check shows as its last screen.
func writeOverview(w io.Writer, g *gate.Gate) error {
	fmt.Fprintf(w, overviewRow, "subject", "main guarantee", "states")
	for _, row := range overviewRows {
		runs := holding(g, modelsOf(row.concern))
		if _, err := row.sentence(runs); err != nil {
			return fmt.Errorf("%s: %w: correct spec/audit/overview.go", row.concern, err)
		}
		fmt.Fprintf(w, overviewRow, row.name, row.words, gate.Count(runs.states()))
	}
	fmt.Fprintf(w, overviewRow, "all five", "these guarantees together, on the real log", gate.Count(fiveSubjects(g).states()))
	var words []string
	for _, claim := range KafkaBreaks {
		words = append(words, claim.Words)
	}
	kafka := fmt.Sprintf("Kafka %v breaks some guarantees. It can %s. If its voters change, it can also %s. See docs/findings.md.",
		kraft.LatestRelease, strings.Join(words[:withStaticVoters], ", or "), strings.Join(words[withStaticVoters:], ", or "))
	_, err := fmt.Fprintln(w, overviewNotes+strings.Join(report.Fold(kafka, overviewWidth), "\n"))
	return err
}
