package doctor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/diagnosis"
	"github.com/quorate/quorate/internal/logline"
	"github.com/quorate/quorate/internal/timeline"
)

// sharedSymptoms are the findings that many causes lead to. The logs of several nodes show at least which node is at
// fault. In a paste they need a line that states their cause.
var sharedSymptoms = []diagnosis.Cause{diagnosis.Unreachable, diagnosis.LostMajority, diagnosis.NodeDown, diagnosis.BrokerFenced, diagnosis.ElectionStorm, diagnosis.MinISR,
	diagnosis.FailedDirectory, diagnosis.Authentication, diagnosis.NotFormatted, diagnosis.UnknownHost, diagnosis.FatalFault, diagnosis.StatedError}

// judgePaste revises the ordered findings of an excerpt: the first quotes the line that states the cause. If the excerpt
// is the only input, symptoms without such a line become unexplained errors.
func (c *checker) judgePaste(files []bundle.File) {
	r, members := c.report, c.members()
	alone := len(files) == 1 && len(r.Live)+len(r.Copies)+len(r.Configurations) == 0 && !slices.ContainsFunc(members, func(n *node) bool { return n.log != nil && n.log.Kraftd })
	if !alone && (len(r.Findings) > 0 || c.leader >= 0) {
		return
	}
	best, others, read := c.searchPaste(files)
	if !read {
		return
	}
	if len(r.Findings) == 0 && len(members) > 0 && !slices.ContainsFunc(members, func(n *node) bool { return !c.well(n.id) }) {
		// Every property holds, so only an error that ends the paste matters.
		best, others = statement{}, slices.DeleteFunc(others, func(e *pastedError) bool { return e.passed })
	}
	within := func(e evidence) bool { return e.File == best.file && e.Line >= best.from && e.Line <= best.to }
	explains := func(f diagnosis.Finding) bool {
		return best.weight > symptom && best.intro == "" && (f.Cause == best.cause ||
			(f.Cause == diagnosis.FailedDirectory || !slices.Contains(sharedSymptoms, f.Cause)) && slices.ContainsFunc(f.Evidence, within))
	}
	r.Findings = slices.DeleteFunc(r.Findings, func(f diagnosis.Finding) bool {
		shared := slices.Contains(sharedSymptoms, f.Cause) && !explains(f) || best.intro != "" && slices.ContainsFunc(f.Evidence, within) ||
			f.Cause == diagnosis.OldRelease && best.intro != "" && refusedAPI.MatchString(best.quote) // Kafka reports a missing API as an unsupported version
		if shared && best.weight == symptom {
			r.Unexplained = append(r.Unexplained, slices.DeleteFunc(f.Evidence, func(e evidence) bool { return slices.Contains(r.Unexplained, e) })...)
		}
		return shared
	})
	if best.weight > symptom {
		c.quote(best, slices.IndexFunc(r.Findings, explains))
	} else if len(others) > 0 && len(r.Findings)+len(r.Unexplained) == 0 {
		best.pastedError = others[0]
		r.Unexplained = []evidence{{File: best.file, Line: best.from, Text: abridge(strings.Join(best.messages, ": "))}}
	}
	if len(r.Unexplained) > 0 {
		if p := &r.Properties[len(r.Properties)-1]; p.Name == "errors" {
			p.Status, p.Detail, p.Bring = Fails, unexplainedErrors, ""
		}
		r.Bring = append(r.Bring, `the whole output of the failing node since its start, with its start script's lines and every "Caused by"`)
	}
	if best.pastedError != nil {
		if i := slices.IndexFunc(r.Unread, func(s string) bool { return strings.HasPrefix(s, best.file+": contains no") }); i >= 0 {
			r.Unread, r.Logs = slices.Delete(r.Unread, i, i+1), append(r.Logs, best.file)
		}
	}
}

// searchPaste returns the first statement of the highest weight, and the lines that are surely errors. It reads only
// small files that the user named, and reports whether there was one.
func (c *checker) searchPaste(files []bundle.File) (best statement, errors []*pastedError, read bool) {
	for _, f := range files {
		if !f.Named || f.Size > logline.MaxPaste {
			continue
		}
		lines := logline.PastedLines(f)
		all := pastedErrors(f.Name, lines)
		read = read || len(lines) > 0
		// The log reader also understands JSON layouts, and knows which node a completed start belongs to.
		for _, s := range c.symptoms(func(s *timeline.Symptom) bool { return s.File == f.Name && (s.Kind == timeline.Fault || s.Cause != "") }) {
			if slices.ContainsFunc(all, func(e *pastedError) bool { return e.from == s.Line && e.source > trace }) {
				continue
			}
			e := &pastedError{source: logged, file: f.Name, from: s.Line, to: s.Line, fatal: s.Fatal, passed: true}
			e.starting = s.Fatal && (endsStart.MatchString(s.Text) || !strings.Contains(s.Text, fatalFault))
			for message := range strings.SplitSeq(strings.TrimSuffix(s.Text+"; caused by "+s.Exception, "; caused by "), "; caused by ") {
				e.add(message)
			}
			all = append(all, e)
		}
		// A start script formats the storage, so what matters is why it did not. It continues if that was done before.
		formats := slices.ContainsFunc(lines, func(l logline.PastedLine) bool {
			return strings.Contains(l.Text, "==> ")
		})
		for _, e := range all {
			if s := e.statement(); s.weight > best.weight && !(formats && (s.cause == diagnosis.NotFormatted || strings.Contains(s.quote, "already formatted"))) {
				best = s
			}
			if e.source != warning && (e.source != script || e.starting || markedError.MatchString(e.messages[0]) || diagnosis.NamesFault(e.messages[0])) {
				errors = append(errors, e)
			}
		}
	}
	return best, errors, read
}

// quote puts a statement into the finding with the given index, or into a new one if that is negative. The finding goes
// first, unless the statement is weaker than what the other findings rest on.
func (c *checker) quote(s statement, at int) {
	r, quote := c.report, strings.TrimRight(abridge(s.quote), ".! ")
	if at < 0 {
		var nodes []int32
		if logs := slices.DeleteFunc(c.members(), func(n *node) bool { return n.log == nil }); len(logs) == 1 {
			nodes = ids(logs)
		}
		at = len(r.Findings)
		c.add(s.cause, nodes, cmp.Or(s.intro, diagnosis.Nodes(nodes...)+" "+s.cause.Problem()), evidence{File: s.file, Line: s.from, Text: quote})
		if s.intro != "" {
			r.Findings[at].Advice = "Correct this, and look again. The complete logs of all nodes would show whether it is the root cause."
		}
		r.Unexplained = slices.DeleteFunc(r.Unexplained, func(e evidence) bool { return e.File == s.file && e.Line == s.from })
	}
	f := r.Findings[at]
	if !strings.Contains(f.Summary, quote) {
		if who, _, quotes := strings.Cut(f.Summary, f.Cause.Problem()+": "); quotes { // the log reader saw only a part
			f.Summary = who + f.Cause.Problem()
		} else if f.Cause == diagnosis.StatedError && s.intro == "" {
			f.Summary = diagnosis.Nodes(f.Nodes...) + " " + f.Cause.Problem()
		}
		f.Summary += ": " + quote
	}
	if r.Findings[at] = f; s.weight == decisive {
		r.Findings = slices.Insert(slices.Delete(r.Findings, at, at+1), 0, f)
	}
}
