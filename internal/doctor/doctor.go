// Package doctor diagnoses a KRaft cluster from any mix of logs, configurations, data directories and live nodes.
//
// [Examine] has four stages. The readers (read_*.go, probe*.go for live nodes, and questions.go) fill one model of the cluster
// (model.go, partitions.go), which holds facts only. The checks (check_*.go, run by checker.go) read that model, and add
// properties, findings and notes to the report. order.go orders the findings, report.go sets the verdict, and
// report_*.go print it.
//
// A finding needs a state or a fatal line that proves it. Other errors are listed as unexplained.
//
// # When an error counts
//
// The properties decide whether something is wrong, and the messages in the logs explain why. If all properties hold
// for a node, an error in its log is over, and appears only as a note.
//
// An error that no rule knows is listed under Not explained, unless it ended the process, or comes from the operating
// system or the JVM and recurs on a node that fails.
//
// The doctor also compares a broker's settings with those of its previous successful start, and notes up to three
// changes. A change is the cause only if a fatal line or a failed connection names the setting or its address, or if
// the node cannot be reached since its listeners changed.
//
// A paste is a single file of up to 300 log entries, such as an excerpt from a bug report. It shows too little state,
// so the finding quotes the innermost error that ended a start. Failing that, it quotes an exception or a script's line
// that gives a reason, if the node does not go on after it. Some errors have many possible causes: timeouts, failed
// connections or handshakes, missing replicas and violated invariants. The doctor lists those under Not enough
// evidence.
//
// A fault holds until its node has started again and run. A repeated message holds if it continues to the end of its
// node's log. A refusal is over once the node has been accepted, even if Kafka repeats the old error.
//
// A broker's refused requests for an internal topic are disregarded once that broker has restarted, since it may have
// new settings. If the settings are still wrong, three more refusals show that. Refusals that end within 30 seconds of
// the topic's creation are disregarded too (internal/kafkalogs/timeline/requesters.go).
//
// An election storm is three leader changes in the last 30 minutes that no stop or crash explains, or five failed
// elections in a row. A kill of kraftd explains a change only if a follower found the leader's port closed, or the
// leader restarted within five seconds. A storm has passed once a leader has stayed twice as long as those before it.
// Logs cannot show whether a slow disk or a short timeout caused it.
package doctor

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
	"github.com/quorate/quorate/internal/shared/bundle"
	"github.com/quorate/quorate/traces/metadatalog"
)

// Verdict is the overall result of a diagnosis.
type Verdict string

// Verdicts.
const (
	Healthy      Verdict = "healthy"
	Broken       Verdict = "broken"
	Inconclusive Verdict = "inconclusive"
)

// Report is the result of an examination.
type Report struct {
	Verdict Verdict `json:"verdict"`
	// Summary states the result in one sentence, without the final period.
	Summary string `json:"summary"`
	// Findings are the problems that are still present at the end of the input, the most harmful first.
	Findings []diagnosis.Finding `json:"findings"`
	// Properties are the statements about the cluster that were checked.
	Properties []Property `json:"properties"`
	// Unexplained are current errors without a known cause. Bring lists the evidence that is missing.
	Unexplained []diagnosis.Evidence `json:"unexplained,omitempty"`
	Bring       []string             `json:"bring,omitempty"`
	// NotExamined lists what a healthy verdict does not cover.
	NotExamined []string `json:"notExamined,omitempty"`
	// Notes are facts that do not change the verdict.
	Notes []string `json:"notes,omitempty"`
	// Logs, Configurations and Copies name the input that was read. Unread is input that could not be
	// read, and Ignored counts files of other kinds.
	Logs           []string           `json:"logs,omitempty"`
	Configurations []string           `json:"configurations,omitempty"`
	Copies         []metadatalog.Copy `json:"copies,omitempty"`
	Unread         []string           `json:"unread,omitempty"`
	Ignored        int                `json:"ignored,omitempty"`
	// Live holds the responses of the queried nodes.
	Live []Response `json:"live,omitempty"`
	// Timeline holds the events in the logs, limited to the last maxEvents.
	Timeline []timeline.Event `json:"timeline,omitempty"`

	// Width is the number of columns at which WriteText wraps, or 0.
	Width int `json:"-"`

	cluster *cluster
}

const maxEvents = 1000

// Examine diagnoses the files of a bundle and, if probe is not nil, the live nodes.
func Examine(ctx context.Context, b *bundle.Bundle, probe *Probe, options ...Option) *Report {
	r := &Report{cluster: &cluster{nodes: map[int32]*node{}, names: map[string]string{}, examined: time.Now(), segmentBytes: maxSegmentBytes}}
	for _, set := range options {
		set(r.cluster)
	}
	text := *b
	text.Files = slices.DeleteFunc(slices.Clone(b.Files), func(f bundle.File) bool { return metadatalog.IsDataFile(f.Name) || r.readConfiguration(f) })
	r.readLogs(&text)
	r.cluster.addConfigurations()
	r.readMetadata(b.Files)
	if probe != nil {
		r.Live = probe.ask(ctx)
		r.addResponses()
		r.cluster.inspected = probe.inspectListeners(ctx, r.Live)
	}
	r.cluster.askQuestions(ctx, probe)
	oneFile := len(b.Files) == 1 && len(text.Files) == 1 && text.Files[0].Named
	r.cluster.pasted = oneFile && probe == nil && r.cluster.kafkaExcerpt()

	c := newChecker(r)
	c.runChecks()
	c.orderFindings()
	r.fillCommands(probe)
	r.conclude()
	return r
}
