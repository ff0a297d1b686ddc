package logline

import (
	"regexp"
	"slices"
	"strings"
)

// javaException matches the line that begins a stack trace or one of its causes.
var javaException = regexp.MustCompile(`(?:^|[\s|"])(?:(?:[a-z]\w*\.)+[A-Z][\w$]*(?:Exception|Error|Throwable)(?:\$\w+)?(?:: .*|[\s│]*$))`)

// ExceptionIn returns the exception that a line names, or "".
func ExceptionIn(s string) string {
	if !strings.Contains(s, "Exception") && !strings.Contains(s, "Error") {
		return ""
	}
	return strings.TrimLeft(javaException.FindString(s[:min(len(s), 4*Longest)]), " \t|\"")
}

// isFrame reports whether a line is a frame of a stack trace, possibly after a collector's prefix.
func isFrame(s string) bool {
	return strings.HasPrefix(s, "at ") || strings.HasPrefix(s, "... ") || strings.Contains(s[:min(len(s), 200)], "\tat ")
}

// fileParsers are parts of the frames in which Kafka parses a file that it has opened.
var fileParsers = []string{"ReadBuffer.read(", "MetaProperties$Builder.", "BootstrapDirectory.readFromBinaryFile(", "BatchFileReader.", "ProducerStateManager.readSnapshot("}

// continues adds lines that follow the entry's message: exceptions and their frames, or a list of settings.
func (l *Entry) continues(text string) {
	for s := range strings.Lines(text) {
		if s = strings.TrimSpace(s); l.addSetting(s) {
			continue
		} else if isFrame(s) {
			l.InSnapshot = l.InSnapshot || strings.Contains(s, "SnapshotReader")
			l.InFile = l.InFile || slices.ContainsFunc(fileParsers, func(frame string) bool { return strings.Contains(s, frame) })
			l.InSettings = l.InSettings || strings.Contains(s, "KafkaConfig.<init>(") || strings.Contains(s, "KafkaConfig.validateValues(")
			if _, method, found := strings.Cut(s, "KafkaRaftClient.handle"); found && l.Handler == "" {
				l.Handler, _, _ = strings.Cut(method, "(")
			}
		} else if e := strings.TrimSpace(ExceptionIn(s)); e != "" && !strings.Contains(s, "Suppressed: ") {
			if l.Exception == "" {
				l.Exception = e
			} else if !strings.HasSuffix(l.Exception, e) {
				l.RootCause = e
			}
		}
	}
}

const CausedBy = "; caused by "

// Thrown returns the entry's exception and its root cause, shortened.
func (l *Entry) Thrown() string {
	if l.RootCause == "" {
		return Shorten(l.Exception)
	}
	return Shorten(l.Exception) + CausedBy + Shorten(l.RootCause)
}

// longestText is the number of bytes that are kept of a message or an exception.
const longestText = 400

// Shorten returns a copy of the beginning of s, without control characters.
func Shorten(s string) string {
	if len(s) > longestText {
		s = s[:longestText] + "…"
	}
	return strings.Clone(strings.Map(func(r rune) rune {
		if r < ' ' || r >= 0x7f && r < 0xa0 {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(s, "")))
}

// maxSettings bounds the settings that are kept of one list.
const maxSettings = 2000

// addSetting reports whether s is a line of Kafka's list of settings, which l begins, and if so adds the setting.
func (l *Entry) addSetting(s string) bool {
	if !strings.HasPrefix(l.Text, "KafkaConfig values:") {
		return false
	}
	before, value, found := strings.Cut(strings.TrimRight(s, " \r\n")+" ", " = ")
	key := before[strings.LastIndexAny(before, " \t")+1:]
	if !found || key == "" || key[0] < 'a' || key[0] > 'z' || len(before) > longestMark+len(key) || hasLevel(before) {
		return false
	}
	if l.Attributes == nil {
		l.Attributes = make(map[string]string, 400)
	}
	if len(l.Attributes) < maxSettings {
		l.Attributes[key] = strings.TrimSpace(value[:min(len(value), 4*Longest)])
	}
	return true
}
