// Package doctor diagnoses a KRaft cluster from any mix of logs, configurations, data directories
// and live nodes.
//
// The package does not parse logs itself. [Examine] passes the files to traces/kafkalog and traces/metadatalog,
// queries the nodes (probe.go), converts the results to findings (metadata.go, config.go) and sorts the findings.
package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/diagnosis"
	"github.com/quorate/quorate/traces/kafkalog"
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
	// Findings are the problems that are still present at the end of the input, with the likely root cause first.
	Findings []diagnosis.Finding `json:"findings"`
	// Unexplained are current errors without a known cause. Bring lists the evidence that is missing.
	Unexplained []diagnosis.Evidence `json:"unexplained,omitempty"`
	Bring       []string             `json:"bring,omitempty"`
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
	Timeline []kafkalog.Event `json:"timeline,omitempty"`

	logs    *kafkalog.Timeline
	configs []*configuration
	voters  []metadatalog.Voter // voters according to the metadata log
	// leader is the leader's id according to the probe or, failing that, the logs. It is -1 if there is no leader.
	leader int32
}

const maxEvents = 1000

// Examine diagnoses the files of a bundle and, if probe is not nil, the live nodes.
func Examine(ctx context.Context, b *bundle.Bundle, probe *Probe) *Report {
	r := &Report{}
	text := *b
	text.Files = slices.DeleteFunc(slices.Clone(b.Files), func(f bundle.File) bool { return metadatalog.IsDataFile(f.Name) || r.readConfiguration(f) })
	r.readLogs(&text)
	r.readMetadata(b.Files)
	if probe != nil {
		r.ask(ctx, probe)
	}
	r.checkConfigurations()
	r.conclude()
	return r
}

func (r *Report) readLogs(b *bundle.Bundle) {
	logs, err := kafkalog.ReadFiles(b)
	if err != nil {
		r.Unread = append(r.Unread, strings.Split(err.Error(), "\n")...)
	}
	for _, name := range logs.Unread {
		r.Unread = append(r.Unread, name+": contains no recognizable log entry, configuration or metadata")
	}
	r.logs, r.Logs, r.leader = logs, logs.Logs, logs.Leader
	r.Ignored = max(0, len(b.Files)-len(r.Logs)-len(r.Unread))
	r.Findings = append(r.Findings, logs.Findings...)
	r.Timeline = logs.Events()
	r.Timeline = r.Timeline[max(0, len(r.Timeline)-maxEvents):]
	for i := range logs.Recurring {
		r.Unexplained = append(r.Unexplained, logs.Recurring[i].Evidence())
	}
	past := 0
	for i := range logs.Signs {
		switch s := &logs.Signs[i]; {
		case s.Cause == diagnosis.Transient:
		case s.Ongoing && (s.Cause == "" || len(logs.Findings) == 0) && (s.Kind != kafkalog.Unreachable || s.Peer >= 0 || logs.Leader < 0):
			r.Unexplained = append(r.Unexplained, s.Evidence())
		case !s.Ongoing && (s.Kind == kafkalog.Fault || s.Kind == kafkalog.Refused):
			past += s.Count
		}
	}
	if past > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("Errors that are resolved by the end of the logs were logged %s. `quorate kafka-log` lists them", count(past, "time")))
	}
	if missing := r.missingLogs(); len(missing) > 0 {
		r.Notes = append(r.Notes, "The input has no log for "+diagnosis.Nodes(missing...))
	}
}

// missingLogs returns the voters without a log.
func (r *Report) missingLogs() []int32 {
	return slices.DeleteFunc(slices.Clone(r.logs.Voters), func(id int32) bool { return slices.Contains(r.logs.Nodes, id) })
}

func (r *Report) add(cause diagnosis.Cause, summary string, evidence ...diagnosis.Evidence) *diagnosis.Finding {
	r.Findings = append(r.Findings, diagnosis.New(cause, summary, evidence...))
	return &r.Findings[len(r.Findings)-1]
}

// conclude orders the findings and sets the verdict.
func (r *Report) conclude() {
	const maxUnexplained = 8
	// Prefer damage found in the files to damage reported in a log, which is less precise.
	if slices.ContainsFunc(r.Findings, func(f diagnosis.Finding) bool {
		return f.Cause == diagnosis.DamagedSnapshot || f.Cause == diagnosis.DamagedSegment
	}) {
		r.Findings = slices.DeleteFunc(r.Findings, func(f diagnosis.Finding) bool { return f.Cause == diagnosis.DamagedFile && f.Evidence[0].Line > 0 })
	}
	r.Findings = diagnosis.Merge(r.Findings)
	var copies []string
	for _, c := range r.Copies {
		copies = append(copies, c.Name)
	}
	for i := range r.Findings {
		if len(copies) > 0 && !slices.ContainsFunc(copies, inArchive) {
			r.Findings[i].Fill("DATA-DIRECTORIES-OF-ALL-NODES", copies...)
		}
	}
	r.Unexplained = r.Unexplained[max(0, len(r.Unexplained)-maxUnexplained):]
	if len(r.Findings) > 0 {
		r.Verdict, r.Summary, r.Bring = Broken, r.Findings[0].Summary, nil
		r.Unexplained = slices.DeleteFunc(r.Unexplained, func(e diagnosis.Evidence) bool { return !strings.Contains(e.Text, "logs an error") })
		return
	}
	const logs = "the complete logs of all controllers since their last start (server.log and controller.log, or kubectl logs with and without --previous)"
	r.Verdict = Inconclusive
	switch {
	case len(r.Unexplained) > 0 && r.leader >= 0:
		r.Summary = fmt.Sprintf("node %d leads the quorum, but the logs end with problems of unknown cause", r.leader)
		r.Bring = append(r.Bring, "the same logs a minute later, to see whether these problems persist")
	case len(r.Unexplained) > 0:
		r.Summary = "the logs end with problems, but do not show their cause"
		r.Bring = append(r.Bring, logs)
	case len(r.Unread) > 0:
		r.Summary = "no cause was found, but some input could not be read"
		r.Bring = append(r.Bring, "readable copies of the unreadable input")
	case len(r.Bring) > 0 && r.leader < 0:
		r.Summary = "none of the queried nodes is the leader or reports why there is no leader"
		r.Bring = append(r.Bring, logs)
	case r.leader >= 0:
		r.Verdict, r.Summary, r.Bring = Healthy, fmt.Sprintf("node %d leads the quorum", r.leader), nil
		if len(r.Live) == 0 {
			r.Summary += " at the end of the logs"
		}
		if len(r.Copies) > 0 {
			r.Summary += ", and the metadata files are intact"
		}
	case len(r.logs.Leaderless) > 0:
		r.Summary = "there is no leader at the end of the logs, but no persistent cause: the nodes were shut down, or an election is in progress"
		r.Bring = append(r.Bring, logs)
	case len(r.Copies) > 0:
		r.Summary = "the metadata files are intact, but they do not show whether the nodes are running"
		r.Bring = append(r.Bring, logs)
	default:
		r.Summary = "the input does not show whether the quorum has a leader"
		r.Bring = append(r.Bring, logs)
	}
	if r.Verdict == Inconclusive && len(r.Copies) == 0 && r.leader < 0 {
		r.Bring = append(r.Bring, "each controller's configuration, meta.properties and __cluster_metadata-0")
	}
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
