package logline

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
)

// Kraftd is the value of line.context for entries logged by kraftd.
const Kraftd = "kraftd"

var (
	// kraftdExit matches the error that kraftd prints when it ends.
	kraftdExit = regexp.MustCompile(`(?:^|\s)kraftd (?:start|format): (?:node (\d+): )?(.*)`)
	// attribute matches key=value and key="value".
	attribute = regexp.MustCompile(`^\s*([\w.]+)=("(?:[^"\\]|\\.)*"|\S*)`)
)

// inAttributes is like find, for a line of key=value pairs with a level and a message, as log/slog writes them.
func inAttributes(s string) (l Entry, ok bool) {
	at := strings.Index(s[:min(len(s), Longest)], "level=")
	if at < 0 || !strings.Contains(s, " msg=") {
		return l, false
	}
	object := map[string]any{}
	for rest := s[at:]; ; {
		m := attribute.FindStringSubmatch(rest[:min(len(rest), 4*Longest)])
		if m == nil {
			break
		}
		if object[m[1]], rest = m[2], rest[len(m[0]):]; strings.HasPrefix(m[2], `"`) {
			text, err := strconv.Unquote(m[2])
			if err != nil || len(rest) > 0 && rest[0] != ' ' {
				return l, false
			}
			object[m[1]] = text
		}
	}
	l, ok = fromObject(object, maxQuoteDepth)
	l.When = cmp.Or(l.When, lastDate(s[:at]))
	return l, ok
}

// inExit is like find, for the error that kraftd prints when it exits, and for a panic.
func inExit(s string) (l Entry, ok bool) {
	l = Entry{Node: -1, Level: "FATAL", Context: Kraftd, Text: s}
	if !strings.Contains(s, "kraftd ") {
		return l, strings.HasPrefix(s, "panic: ") || strings.HasPrefix(s, "fatal error: ")
	}
	m := kraftdExit.FindStringSubmatch(s[:min(len(s), 4*Longest)])
	if m == nil {
		return l, false
	}
	if id, err := strconv.ParseInt(m[1], 10, 32); err == nil {
		l.Node = int32(id)
	}
	l.Text = m[2]
	return l, true
}
