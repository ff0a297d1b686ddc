package doctor

import (
	"fmt"
	"slices"
	"strings"
)

// fillCommands puts the directories and addresses that the user gave into the suggested commands.
func (r *Report) fillCommands(probe *Probe) {
	var copies []string
	for _, c := range r.Copies {
		copies = append(copies, c.Name)
	}
	for i := range r.Findings {
		f := &r.Findings[i]
		if !slices.ContainsFunc(copies, inArchive) {
			f.Fill("DATA-DIRECTORIES-OF-ALL-NODES", copies...)
		}
		switch {
		case probe == nil:
		case strings.Contains(f.Command, "-bootstrap-server "):
			f.Fill("HOST:PORT", strings.Join(probe.Brokers, ","))
		case strings.Contains(f.Command, "-bootstrap-controller "):
			f.Fill("HOST:PORT", strings.Join(probe.Addresses, ","))
		}
	}
}

const withoutReason = ", but the input does not show why"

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
	intact := slices.ContainsFunc(r.Properties, func(p Property) bool { return p.Name == "copies" && p.Status == Holds })
	switch {
	case failed != nil:
		r.Summary = failed.Detail
		if failed.Name != "errors" {
			r.Summary += withoutReason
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
	case open != nil && intact && len(r.Logs)+len(r.Live) == 0:
		r.Summary = "the metadata files are intact, but they do not show whether the nodes are running"
	case open != nil:
		r.Summary = open.Detail
	case r.cluster.unreadSegments > 0:
		r.Summary = fmt.Sprintf("node %d leads the quorum, but the checksums of %s were not read", leader, count(r.cluster.unreadSegments, "segment"))
		r.Bring = []string{allSegments}
	default:
		r.Verdict, r.Summary, r.Bring = Healthy, fmt.Sprintf("node %d leads the quorum", leader), nil
		if len(r.Live) == 0 {
			r.Summary += " at the end of the logs"
		}
		if intact {
			r.Summary += ", and the metadata files are intact"
		}
		r.NotExamined = r.notExamined()
	}
	if r.Summary == unexplainedErrors {
		r.Summary += ": " + abridge(r.Unexplained[0].Text)
	}
	if r.Verdict == Inconclusive && len(r.Copies) == 0 && leader < 0 {
		r.Bring = append(r.Bring, metadataFiles)
	}
}

// notExamined lists what a healthy verdict says nothing about.
func (r *Report) notExamined() (all []string) {
	if len(r.Live) == 0 {
		all = append(all, "the running nodes")
	} else if !r.cluster.askedBrokers {
		all = append(all, "the brokers' listeners")
	}
	if len(r.Logs) == 0 {
		all = append(all, "logs", "faults that come and go", "nodes that have not joined")
	}
	if len(r.Copies) == 0 {
		all = append(all, "the metadata files")
	}
	return append(all, "producing and consuming", "consumer groups", "clients' settings and permissions", "retention", "free space", "performance")
}

// abridge returns the beginning and the end of a long message, without its final period.
func abridge(text string) string {
	const third = 120
	text = strings.TrimRight(text, ". ")
	if len(text) > 3*third {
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
