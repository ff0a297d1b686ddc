// Package doctor diagnoses a KRaft cluster from any mix of logs, configurations, data directories
// and live nodes.
//
// [Examine] fills one model of the cluster (model.go) from the logs (logs.go), the configurations (config.go), the data
// directories (metadata.go) and the live nodes (probe.go, live.go). It then checks properties of that model
// (properties.go, quorum.go, brokers.go, copies.go). Messages only explain the properties that do not hold (explain.go).
// A short paste decides no property, so it is searched for a line that states a cause (paste.go, pastelines.go,
// pasteerrors.go).
package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/diagnosis"
	"github.com/quorate/quorate/internal/timeline"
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
	// Properties are the statements about the cluster that were checked.
	Properties []Property `json:"properties"`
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
	Timeline []timeline.Event `json:"timeline,omitempty"`

	cluster *cluster
}

const maxEvents = 1000

// Examine diagnoses the files of a bundle and, if probe is not nil, the live nodes.
func Examine(ctx context.Context, b *bundle.Bundle, probe *Probe) *Report {
	r := &Report{cluster: &cluster{nodes: map[int32]*node{}, names: map[string]string{}}}
	text := *b
	text.Files = slices.DeleteFunc(slices.Clone(b.Files), func(f bundle.File) bool { return metadatalog.IsDataFile(f.Name) || r.readConfiguration(f) })
	r.readLogs(&text)
	r.cluster.addConfigurations()
	r.readMetadata(b.Files)
	if probe != nil {
		r.Live = probe.ask(ctx)
		r.addResponses()
	}
	c := &checker{cluster: r.cluster, report: r, failing: map[int32]bool{}, unsure: map[int32]bool{}, down: map[int32]bool{}}
	c.checkProperties()
	c.explain()
	r.orderFindings()
	if c.excerpt() {
		c.judgePaste(text.Files)
	}
	r.conclude()
	return r
}

// orderFindings puts the likely root cause first, and drops findings that add nothing to an earlier one.
func (r *Report) orderFindings() {
	// Prefer damage found in the files to damage reported in a log, which is less precise.
	if slices.ContainsFunc(r.Findings, func(f diagnosis.Finding) bool {
		return f.Cause == diagnosis.DamagedSnapshot || f.Cause == diagnosis.DamagedSegment
	}) {
		r.Findings = slices.DeleteFunc(r.Findings, func(f diagnosis.Finding) bool { return f.Cause == diagnosis.DamagedFile && f.Evidence[0].Line > 0 })
	}
	blamed := map[int32]bool{}
	r.Findings = slices.DeleteFunc(diagnosis.Merge(r.Findings), func(f diagnosis.Finding) bool {
		known := len(f.Nodes) > 0
		for _, id := range f.Nodes {
			known, blamed[id] = known && blamed[id], true
		}
		return known && (f.Cause == diagnosis.Unreachable || f.Cause == diagnosis.BrokerFenced)
	})
	var copies []string
	for _, c := range r.Copies {
		copies = append(copies, c.Name)
	}
	for i := range r.Findings {
		if len(copies) > 0 && !slices.ContainsFunc(copies, inArchive) {
			r.Findings[i].Fill("DATA-DIRECTORIES-OF-ALL-NODES", copies...)
		}
	}
}

// conclude sets the verdict. It is healthy only if no property fails and all required ones hold.
func (r *Report) conclude() {
	const maxUnexplained = 8
	r.Unexplained = last(r.Unexplained, maxUnexplained)
	if len(r.Findings) > 0 {
		r.Verdict, r.Summary, r.Bring = Broken, r.Findings[0].Summary, nil
		return
	}
	r.Verdict = Inconclusive
	var failed, open *Property
	for i := range r.Properties {
		p := &r.Properties[i]
		if p.Status == Fails && failed == nil {
			failed = p
		}
		if p.Status == Unknown && p.Required {
			if open == nil || p.Name == "leader" {
				open = p
			}
			if !slices.Contains(r.Bring, p.Bring) {
				r.Bring = append(r.Bring, p.Bring)
			}
		}
	}
	leader := r.cluster.leader
	switch {
	case failed != nil:
		if r.Summary = failed.Detail; failed.Name != "errors" {
			r.Summary += ", but the input does not show why"
		}
		if len(r.Bring) == 0 {
			r.Bring = append(r.Bring, "the complete logs and configurations of all nodes a minute later, to see whether this persists")
		}
	case len(r.Unexplained) > 0:
		r.Summary = unexplainedErrors
	case len(r.Unread) > 0:
		r.Summary = "no cause was found, but some input could not be read"
		r.Bring = append(r.Bring, "readable copies of the unreadable input")
	case open != nil && leader >= 0 && open.Name != "leader":
		r.Summary = fmt.Sprintf("node %d leads the quorum, but %s", leader, open.Detail)
	case open != nil && len(r.Copies) > 0 && len(r.Logs)+len(r.Live) == 0:
		r.Summary = "the metadata files are intact, but they do not show whether the nodes are running"
	case open != nil:
		r.Summary = open.Detail
	default:
		r.Verdict, r.Summary, r.Bring = Healthy, fmt.Sprintf("node %d leads the quorum", leader), nil
		if len(r.Live) == 0 {
			r.Summary += " at the end of the logs"
		}
		if len(r.Copies) > 0 {
			r.Summary += ", and the metadata files are intact"
		}
	}
	if r.Summary == unexplainedErrors {
		r.Summary += ": " + abridge(r.Unexplained[0].Text)
	}
	if r.Verdict == Inconclusive && len(r.Copies) == 0 && leader < 0 {
		r.Bring = append(r.Bring, metadataFiles)
	}
}

// abridge returns the beginning and the end of a long message, without its final period.
func abridge(text string) string {
	const third = 120
	if text = strings.TrimRight(text, ". "); len(text) > 3*third {
		return strings.ToValidUTF8(text[:third]+" … "+text[len(text)-2*third:], "")
	}
	return text
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
