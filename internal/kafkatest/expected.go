package kafkatest

// This file decides which findings fail a command.

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/quorate/quorate/checker/report"
)

// Policy decides which findings fail a command. A new finding always does.
type Policy struct {
	// Strict makes each known bug fail that is not in Expected. Those in Forbidden fail in any case.
	Strict              bool
	Expected, Forbidden []string
}

// Fails reports whether a finding fails the command.
func (p *Policy) Fails(f *Finding) bool {
	unexpected := p.Strict && !slices.Contains(p.Expected, f.Kind)
	return !f.Known || unexpected || slices.Contains(p.Forbidden, f.Kind)
}

// Verdict is the result of a policy for one build.
type Verdict struct {
	// Failed has the kinds of the findings that fail. Fixed has the bugs that the policy names, whose scripts
	// reached the situation that shows them, and that nothing showed.
	Failed []string `json:"failed"`
	Fixed  []string `json:"fixed"`
	// Unknown has the other named bugs that nothing showed, each with the reason why its script could not have.
	Unknown map[string]string `json:"unknown"`
}

// Verdict applies the policy to a summary.
func (p *Policy) Verdict(s *Summary) Verdict {
	v := Verdict{Failed: []string{}, Fixed: []string{}, Unknown: map[string]string{}}
	for _, t := range s.Findings {
		if p.Fails(&t.Finding) {
			v.Failed = append(v.Failed, t.Kind)
		}
	}
	named := slices.Concat(p.Expected, p.Forbidden)
	for _, bug := range s.Played {
		if slices.Contains(named, bug) && s.tally(bug) == nil && s.unreached[bug] == "" {
			v.Fixed = append(v.Fixed, bug)
		}
	}
	for bug, reason := range s.unreached {
		if slices.Contains(named, bug) && s.tally(bug) == nil {
			v.Unknown[bug] = reason
		}
	}
	return v
}

// Undecided reports whether a summary leaves open that a forbidden bug is absent.
func (p *Policy) Undecided(s *Summary) bool {
	unknown := p.Verdict(s).Unknown
	return slices.ContainsFunc(p.Forbidden, func(bug string) bool { return unknown[bug] != "" })
}

// ParseExpected parses a list of known bugs. Case, quotes, separators and comments after # do not matter.
func ParseExpected(text string) (names []string, err error) {
	lines, err := linesOf(text)
	if err != nil {
		return nil, err
	}
	separates := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`,;"'`, r) }
	for i, line := range lines {
		for word := range strings.FieldsFuncSeq(line, separates) {
			bug := BugNamed(word)
			if bug == nil {
				return nil, fmt.Errorf("line %d: %w", i+1, report.Unknown("bug", word, BugNames()))
			}
			names = append(names, bug.Name)
		}
	}
	return names, nil
}

// FormatExpected lists the known bugs that any of the summaries has, for [ParseExpected].
func FormatExpected(summaries []*Summary) string {
	var b strings.Builder
	b.WriteString("# Known bugs that quorate kafka test -expect allows. Delete a line once its bug is fixed.\n")
	for _, bug := range Bugs {
		if slices.ContainsFunc(summaries, func(s *Summary) bool { return s.tally(bug.Name) != nil }) {
			fmt.Fprintf(&b, "%-30s # %s: %s\n", bug.Name, bug.Kind(), bug.Title)
		}
	}
	return b.String()
}
