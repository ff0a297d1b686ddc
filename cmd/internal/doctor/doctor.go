// Package doctor diagnoses a KRaft cluster from any mix of logs, configurations, data directories
// and live nodes.
//
// It reads nothing by itself: [Examine] passes the files to traces/kafkalog and traces/metadatalog,
// asks the nodes (probe.go), turns the results into findings (metadata.go, config.go) and orders them.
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

// Verdict is the kind of answer.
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
	// Summary is the answer in one sentence, without the final period.
	Summary string `json:"summary"`
	// Findings are the causes that hold at the end, the likely root cause first.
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
	// Live has the responses of the nodes that were asked.
	Live []Response `json:"live,omitempty"`
	// Timeline has the events of the logs, the last maxEvents if there are more.
	Timeline []kafkalog.Event `json:"timeline,omitempty"`

	logs    *kafkalog.Timeline
	configs []*configuration
	voters  []metadatalog.Voter // of the metadata log
	// leader is the leader according to the probe or else the logs, or -1.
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
		r.Unread = append(r.Unread, name+": no log entry, configuration or metadata was recognized in it")
	}
	r.logs, r.Logs, r.leader = logs, logs.Logs, logs.Leader
	r.Ignored = max(0, len(b.Files)-len(r.Logs)-len(r.Unread))
	r.Findings = append(r.Findings, logs.Findings...)
	r.Timeline = logs.Events()
	r.Timeline = r.Timeline[max(0, len(r.Timeline)-maxEvents):]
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
		r.Notes = append(r.Notes, fmt.Sprintf("Errors that no longer hold at the end were logged %s. `quorate kafka-log` lists them", count(past, "time")))
	}
	if missing := r.missingLogs(); len(missing) > 0 {
		r.Notes = append(r.Notes, "There is no log of "+diagnosis.Nodes(missing...))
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
	// The files show better than a log which of them is damaged.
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
	const logs = "the whole logs of all controllers, from their last start (server.log and controller.log, or kubectl logs, also with --previous)"
	r.Verdict = Inconclusive
	switch {
	case len(r.Unexplained) > 0 && r.leader >= 0:
		r.Summary = fmt.Sprintf("node %d leads the quorum, but the logs end with problems that show no known cause", r.leader)
		r.Bring = append(r.Bring, "the same logs a minute later, to see whether these problems last")
	case len(r.Unexplained) > 0:
		r.Summary = "the logs end with problems, but do not show their cause"
		r.Bring = append(r.Bring, logs)
	case len(r.Unread) > 0:
		r.Summary = "no cause was found, but some input could not be read"
		r.Bring = append(r.Bring, "readable copies of the input that was not read")
	case len(r.Bring) > 0 && r.leader < 0:
		r.Summary = "no node that was asked leads the quorum or says why there is no leader"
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
		r.Summary = "there is no leader at the end of the logs, but no lasting cause: the nodes were shut down, or an election is under way"
		r.Bring = append(r.Bring, logs)
	case len(r.Copies) > 0:
		r.Summary = "the metadata files are intact, but they cannot show whether the nodes run"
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
