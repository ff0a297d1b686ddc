package logline

// This file shortens the messages of an entry for a report.

import (
	"regexp"
	"strings"
)

const (
	timeOfDay = `\d\d:\d\d:\d\d`
	// maxMessage bounds the bytes of a message that are examined.
	maxMessage = 4 * Longest
)

var (
	// linePrefix matches what Compose, Kubernetes, the journal and layouts put before a message, in any order.
	linePrefix = regexp.MustCompile(`^(?:\s+|[\w.-]+\s*\|(?:\s|$)|\[pod/\S+\]|STD(?:OUT|ERR):|` +
		`(?:.{0,30}` + timeOfDay + `\S* \S+ )?[\w.@-]+\[\d+\]:|` +
		`\[?\d{4}[-/]\d\d[-/]\d\d[T ]` + timeOfDay + `\S*(?: std(?:out|err) [FP])?|(?:[\w-]+ )?` + timeOfDay + `\S*)+`)
	// labels matches the thread, the component and the connection that a message names.
	labels = regexp.MustCompile(`^(?:\[[^\]]*\]:? +|==> |# +)+| \(channelId=[^)]*\)`)
	// anyException matches an exception anywhere in a message. Its groups are the class without its package, and the text.
	anyException = regexp.MustCompile(`\b(?:[a-z]\w*\.)*([A-Z][\w$]*(?:Exception|Error|TerseFailure))(?:\$\w+)?(?:: *(.*)|$)`)
)

func trimPrefix(line string) string {
	head := line[:min(len(line), Longest)]
	if !mayHavePrefix(head) {
		return line
	}
	return line[len(linePrefix.FindString(head)):]
}

// mayHavePrefix reports whether a line has a part of some match of linePrefix. It is much faster than that expression.
func mayHavePrefix(line string) bool {
	if line == "" || line[0] <= ' ' || containsAny(line, "|", "[pod/", "STD", "]:") {
		return true
	}
	for part := range strings.SplitSeq(line, ":") {
		if len(part) == 2 && Digits(part) == part { // the minutes of a time
			return true
		}
	}
	return false
}

// NamesException reports whether a message contains an exception, with or without its package.
func NamesException(message string) bool { return anyException.MatchString(message) }

// Messages returns the entry's text and then its exceptions, the outermost first, as a report quotes them: without
// labels, packages, and wrappers that only repeat their cause.
func (l *Entry) Messages() []string {
	all := appendMessage(nil, labels.ReplaceAllString(l.Text, ""))
	for _, thrown := range l.Chain {
		all = appendMessage(all, thrown)
	}
	return all
}

func appendMessage(all []string, text string) []string {
	if text == "" {
		return all
	}
	m := anyException.FindStringSubmatch(text)
	if m == nil {
		return append(all, text)
	}
	if before := strings.TrimRight(strings.TrimSuffix(text, m[0]), ": "); before != "" {
		all = append(all, before)
	}
	for range maxChain {
		inner := anyException.FindStringSubmatch(m[2])
		if inner == nil || inner[0] != m[2] {
			break
		}
		m = inner
	}
	class, message := m[1], m[2]
	if message == "" || message == "null" {
		return append(all, class)
	}
	return append(all, class+": "+message)
}

// Clip returns a copy of the entry that holds on to a bounded amount of memory.
func (l *Entry) Clip() Entry {
	kept := *l
	kept.Text, kept.Attributes = clip(l.Text), nil
	kept.Exception, kept.RootCause, kept.Handler = clip(l.Exception), clip(l.RootCause), clip(l.Handler)
	kept.Level, kept.Logger, kept.Context = clip(l.Level), clip(l.Logger), clip(l.Context)
	return kept
}

func clip(text string) string {
	return strings.Clone(strings.ToValidUTF8(text[:min(len(text), maxMessage)], ""))
}
