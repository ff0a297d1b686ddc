package logline

// This file finds the entry in a line of any layout.

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/shared/dates"
)

// Find extracts an entry from a line, whatever a log pattern or a collector has put around it:
// dates, levels, classes and threads in any order, colours, container names, or a JSON object.
// Every layout keeps the message, which often begins with a mark that names the node:
//
//	[2024-03-11 09:12:01,386] INFO [RaftManager id=1] text (org.apache.kafka.raft.QuorumState)
//	2024-03-11 09:12:01 INFO  [kafka-1-raft-io-thread] QuorumState:719 - [RaftManager id=1] text
//	{"log":"[2024-03-11 09:12:01,386] INFO [RaftManager id=1] text\n","stream":"stdout"}
//
// If the line does not begin an entry, ok is false and l.text is the line without its JSON wrapper.
func Find(s string) (l Entry, ok bool) {
	s = strings.TrimSpace(plain(s))
	if at := objectBegin(s); at >= 0 {
		if l, ok := inObject(s[at:], 0); ok || l.Text != "" && (at == 0 || !hasLevel(s[:at])) {
			return l, ok
		}
	}
	return inText(s)
}

// objectBegin returns where a JSON object begins that may hold the entry of a line, or -1.
func objectBegin(s string) int {
	at := strings.Index(s, `{"`)
	if at > 0 && endsInMessage(s[:at]) {
		return -1
	}
	return at
}

var (
	// bracketed matches a thread or a label, and prose two words of a sentence, which no layout puts before a message.
	bracketed = regexp.MustCompile(`\[[^\]]*\]|\([^)]*\)`)
	prose     = regexp.MustCompile(`(?:^| )[A-Za-z][a-z]+ [a-z]+[ :]`)
)

// endsInMessage reports whether the message has begun within the first part of a line. What follows is then part of
// that message, even if it looks like an entry.
func endsInMessage(head string) bool {
	head = head[:min(len(head), Longest)]
	_, afterLevel := firstLevel(head)
	_, afterMark := new(Entry).findMark(head)
	if afterMark > 0 || afterLevel > 0 && hasProse(head[afterLevel:]) {
		return true
	}
	return containsAny(head, " msg=", "Exception: ") || clientTextBegin(head) >= 0
}

func hasProse(s string) bool {
	for i := 1; i+1 < len(s); i++ {
		if s[i] == ' ' && isLower(s[i-1]) && isLower(s[i+1]) { // most layouts never get here
			return prose.MatchString(bracketed.ReplaceAllString(s, "-"))
		}
	}
	return false
}

func hasLevel(s string) bool {
	level, _ := firstLevel(s)
	return level != ""
}

// firstLevel returns the first level in capitals in s, and where it ends.
func firstLevel(s string) (level string, end int) {
	s = s[:min(len(s), Longest)]
	for begin := 0; begin < len(s); begin = end + 1 {
		for end = begin; end < len(s) && !separator[s[end]]; {
			end++
		}
		if word := s[begin:end]; word != "" && word[len(word)-1] <= 'Z' && levelOf(word) != "" {
			return levelOf(word), end
		}
	}
	return "", 0
}

// StatusLogger is the logger of Log4j's errors about itself.
const StatusLogger = "StatusLogger"

// threadAndClass matches what Strimzi's and similar layouts put between the level and the message.
var threadAndClass = regexp.MustCompile(`^(?:\[[^\]]*\] +)?([\w.$]+)(?::\d+)? +[-:] `)

// cutThreadAndClass removes a match of threadAndClass, and returns its class without the package.
func cutThreadAndClass(text string) (class, rest string) {
	if head := text[:min(len(text), 200)]; containsAny(head, " - ", " : ") { // that is much faster than the expression
		if m := threadAndClass.FindStringSubmatch(head); m != nil {
			return m[1][strings.LastIndexByte(m[1], '.')+1:], text[len(m[0]):]
		}
	}
	return "", text
}

// inText is like find, for a line that is not JSON.
func inText(s string) (l Entry, ok bool) {
	l.Node, l.Text = -1, s
	if isFrame(s) {
		return l, false
	}
	if l, ok := inAttributes(s); ok {
		return l, ok
	}
	s, l.QuotesClient = withoutClientText(s)
	l.Text = s
	var head string
	level, afterLevel := firstLevel(s)
	thrown := ExceptionIn(s)
	if level != "" && thrown != "" && strings.Index(s, thrown) < afterLevel { // the level is a word in the exception's message
		level = ""
	}
	begin, end := l.findMark(s)
	if level != "" && begin > afterLevel && hasProse(s[afterLevel:begin]) { // the message only quotes a mark
		l.Node, l.Context = -1, ""
	}
	if l.Node >= 0 && (level != "" || thrown == "" || begin < strings.Index(s, thrown)) {
		head, l.Text = s[max(0, begin-Longest):begin], s[end:]
	} else if l.Node = -1; level != "" {
		head, l.Text = s[:afterLevel], strings.TrimLeft(s[afterLevel:], " \t]:|")
		l.Logger, l.Text = cutThreadAndClass(l.Text)
	} else if exit, ok := inExit(s); ok && (thrown == "" || strings.Contains(exit.Text, thrown)) {
		return exit, ok
	} else if thrown != "" {
		return l, false
	} else {
		head = s[:min(len(s), Longest)]
	}
	for word := range strings.FieldsFuncSeq(head, between) {
		if level := levelOf(word); level != "" {
			l.Level = level
		} else if class := classOf(word); class != "" && !OfProtocol(l.Logger) {
			l.Logger = class
		}
	}
	if l.Node < 0 {
		l.Level = level
	}
	if strings.HasSuffix(head, " main ERROR") || head == "main ERROR" {
		l.Logger = StatusLogger
	}
	l.When = dates.Last(head)
	l.Text = strings.TrimSpace(l.Text)
	// Remove a class name that follows the message, and anything after it.
	for at, most := len(l.Text), len(l.Text)-Longest; !OfProtocol(l.Logger); {
		at = strings.LastIndex(l.Text[:at], " (")
		if at < max(0, most) {
			break
		}
		name, _, closed := strings.Cut(l.Text[at+2:], ")")
		name, _, _ = strings.Cut(name, ":")
		if closed && classOf(name) != "" {
			rest := l.Text[at:]
			l.Logger, l.Text = classOf(name), l.Text[:at]
			if thrown != "" { // a paste may have lost the line breaks of its stack trace
				l.continues(strings.ReplaceAll(rest, "Caused by: ", "\n"))
			}
		}
	}
	return l, l.Node >= 0 || OfProtocol(l.Logger) || l.Level != "" && (l.When != 0 || l.Logger != "" || afterLevel < 10)
}

// Longest bounds the bytes before and after a message that are searched for its level, class and
// date. longestMark bounds the mark that begins a message.
const (
	Longest     = 1000
	longestMark = 100
)

// findMark finds the mark that begins a message, such as [RaftManager id=1] or, in Kafka's
// simulation, [Node 1].
func (l *Entry) findMark(s string) (begin, end int) {
	l.Node = -1
	for at := 0; ; at++ {
		next := strings.IndexByte(s[at:], '[')
		if next < 0 {
			return 0, 0
		}
		at += next
		length := strings.IndexByte(s[at:min(len(s), at+longestMark)], ']')
		if length < 0 {
			continue
		}
		mark := s[at+1 : at+length]
		for _, key := range []string{"Node ", " nodeId=", " id="} {
			name, id, found := strings.Cut(mark, key)
			if !found || strings.ContainsAny(name, "=([{") {
				continue
			}
			if n, err := strconv.ParseInt(Digits(id), 10, 32); err == nil && n >= 0 {
				l.Node, l.Context = int32(n), strings.TrimSpace(name)
				return at, at + length + 1
			}
		}
	}
}

// separator marks the characters that may separate the words before a message.
var separator = func() (is [256]bool) {
	for _, c := range []byte(" \t[](){}<>=:,;|\"'") {
		is[c] = true
	}
	return is
}()

func between(r rune) bool { return r < 256 && separator[r] }

func levelOf(word string) string {
	if len(word) < 4 || len(word) > 9 {
		return ""
	}
	word = strings.ToUpper(word)
	switch word {
	case "TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL":
		return word
	case "WARNING":
		return "WARN"
	case "SEVERE":
		return "ERROR"
	case "CRITICAL", "EMERGENCY":
		return "FATAL"
	}
	return ""
}

// classOf returns the name of a class without its package, which layouts shorten or omit. It returns "" if word is
// not a class name.
func classOf(word string) string {
	at := strings.LastIndexByte(word, '.')
	name := word[at+1:]
	if name == "" || strings.ContainsAny(word, " =,/") {
		return ""
	}
	if OfProtocol(name) || at > 0 && name[0] >= 'A' && name[0] <= 'Z' && word[0] >= 'a' && word[0] <= 'z' {
		return name
	}
	return ""
}

// plain removes terminal colours and replaces no-break spaces.
func plain(s string) string {
	s = strings.ReplaceAll(s, "\u00a0", " ")
	if !strings.Contains(s, "\x1b[") {
		return s
	}
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(s, "\x1b[")
		b.WriteString(before)
		if !found {
			return b.String()
		}
		s = strings.TrimLeft(rest, "0123456789;")
		if s != "" {
			s = s[1:]
		}
	}
}
