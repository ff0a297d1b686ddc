package audit

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// guarantee describes in words what some properties promise.
type guarantee struct{ words, properties string }

// subjects has the main guarantees of each concern, for the last screen of quorate check.
var subjects = []struct {
	concern, title string
	guarantees     []guarantee
}{
	{"election", "Election (KIP-595, 996)", []guarantee{
		{"An epoch has at most one leader.", "ElectionSafety"},
		{"No vote changes and no epoch goes back, even in a restart.", "VoteOnce MonotonicEpoch"},
	}},
	{"commit", "Commit (KIP-595)", []guarantee{
		{"A committed record is on the disks of a majority, and every later leader has it.", "HwSound CommittedStable LeaderCompleteness"},
		{"All replicas apply the same records in the same order.", "StateMachineSafety LogMatching HighWatermarkExposed"},
		{"A read (Quorate's addition) sees all that was acknowledged before it began.", "LinearizableRead"},
	}},
	{"bootstrap", "Bootstrap (KIP-1170)", []guarantee{
		{"At most one bootstrap takes effect, as a whole, and before any other metadata.", "OneBootstrap AllOrNothing FirstData"},
		{"Its files are whole after a crash, and are deleted only once it is committed.", "FormatWhole FormatCommit ZeroDeletedSafe LegacyDeletedSafe"},
	}},
	{"snapshot", "Snapshot (KIP-630)", []guarantee{
		{"A snapshot has exactly the committed records below its end.", "SnapshotWhole SnapshotCommitted"},
		{"Every deleted record is in a snapshot, from which the log continues.", "SnapshotCovers LogContiguity"},
	}},
	{"cluster-id", "Cluster-id discovery (KIP-1262)", []guarantee{
		{"A cluster commits one id.", "OneClusterID"},
		{"A node takes only a committed id, stores it before using it, and keeps it.", "CommittedOnly PersistFirst SingleID"},
		{"In revision 1 no log mixes two clusters, and no leader serves a node with another id.", "NoCrossing RightID Reject"},
	}},
	{"membership", "Voter changes (KIP-853)", []guarantee{
		{"One change is in progress at a time, and the majorities of successive voter sets overlap.", "OneChange QuorumOverlap"},
	}},
}

const (
	kafkaBreaks = "Kafka 4.4 BREAKS one leader per epoch and keeping committed records (after voter changes), the same records " +
		"on all replicas (also after a late snapshot), a whole bootstrap, and one voter change at a time. See quorate kafka check 4.4, and docs/findings.md."
	assumedOfDisks = "Disks: a crash loses only what was not flushed. A replica may also lose records and snapshots if it notices, and keeps " +
		"its epoch and vote. A new disk is safe only with dynamic voters, and an old copy of a disk never is."
)

// screenWidth is the length at which the lines of the screen are folded.
const screenWidth = 104

// writeGuarantees writes what a passing suite has shown. It fails if the runs do not support one of its sentences.
func writeGuarantees(w io.Writer, g *gate.Gate) error {
	var b strings.Builder
	paragraph := func(format string, args ...any) {
		fmt.Fprintln(&b, strings.Join(report.Fold(fmt.Sprintf(format, args...), screenWidth), "\n  "))
	}
	fmt.Fprint(&b, "\nWith Quorate's rules, these guarantees hold in every reachable state of the models, except those that\nbreak an assumption on purpose. No one model has all the largest bounds.\n\n")
	sizes := sizesNow()
	for _, s := range subjects {
		runs := holding(g, modelsOf(s.concern))
		var sentences []string
		for _, x := range s.guarantees {
			for _, name := range strings.Fields(x.properties) {
				if !runs.checked(name) {
					return fmt.Errorf("no model of %s checks %s: correct spec/audit/guarantees.go", s.concern, name)
				}
			}
			sentences = append(sentences, x.words)
		}
		n := sizes[s.concern]
		fmt.Fprintf(&b, "%s: %d guarantees hold, %d goals are reached\n", s.title, n.guarantees, n.goals)
		fmt.Fprintf(&b, "  %s\n", strings.Join(report.Fold(strings.Join(sentences, " "), screenWidth-2), "\n  "))
		fmt.Fprintf(&b, "  [%s; up to %s]\n", runs.size(), runs.bounds())
	}
	var kafka4, five []*module.Model
	for _, m := range Specifications {
		for i := range m.Models {
			if x := &m.Models[i]; len(x.Of) == len(paired) {
				five = append(five, x)
			} else if strings.HasPrefix(x.Name, "kafka4") && x.Topic != "" {
				kafka4 = append(kafka4, x)
			}
		}
	}
	fmt.Fprintln(&b)
	paragraph("Quorate with Kafka 4's settings (3 dynamic voters, Pre-Vote, a record, a crash): %s.", holding(g, kafka4).size())
	together := "; with Kafka 4's settings only sampled"
	if g.Deep {
		together = ""
	}
	paragraph("All five subjects together: %s%s.", holding(g, five).size(), together)
	paragraph("Progress once faults stop: %d live models hold. gonum confirms %d verdicts of the small ones.", g.Lives, g.Confirmed)
	if walks := g.Walked[replication().Name]; walks != nil {
		paragraph("Sampled: %s steps refine the proof for any size; %s long walks (%s steps) pass.",
			gate.Count(g.Refined), gate.Count(walks.Behaviours), gate.Count(walks.Steps))
	}
	fmt.Fprintln(&b)
	paragraph("%s", kafkaBreaks)
	paragraph("%s", assumedOfDisks)
	_, err := io.WriteString(w, b.String())
	return err
}

// run is a model in which all properties hold.
type run struct {
	*module.Model
	result *checker.Result
}

type runs []run

// holding returns the runs of those models that were explored, and are not meant to fail.
func holding(g *gate.Gate, models []*module.Model) (list runs) {
	for _, m := range models {
		if r := g.Results[m.Name]; r != nil && r.Status == checker.Holds {
			list = append(list, run{m, r})
		}
	}
	return list
}

func (list runs) checked(property string) bool {
	holds := func(p report.PropertyResult) bool { return p.Name == property && p.Verdict == "holds" }
	return slices.ContainsFunc(list, func(r run) bool {
		return slices.ContainsFunc(r.result.Properties, holds) && !slices.Contains(r.result.Untested(), property)
	})
}

func (list runs) size() string {
	var states uint64
	for _, r := range list {
		states += r.result.Distinct
	}
	return gate.Count(states) + " states in " + report.Plural(len(list), "model")
}

// bounds lists the largest value of each main constant.
func (list runs) bounds() string {
	largest := map[string]int{}
	for _, r := range list {
		for _, v := range r.Values() {
			if n, err := strconv.Atoi(v.Value); err == nil && !v.IsSwitch() {
				largest[v.Name] = max(largest[v.Name], n)
			}
		}
	}
	var texts []string
	for _, c := range [][2]string{{"voters", "voter"}, {"epochs", "epoch"}, {"records", "record"}, {"crashes", "crash"}, {"snapshots", "snapshot"}} {
		switch n := largest[c[0]]; {
		case n == 1:
			texts = append(texts, "1 "+c[1])
		case n > 1:
			texts = append(texts, fmt.Sprint(n, " ", c[0]))
		}
	}
	return strings.Join(texts, ", ")
}
