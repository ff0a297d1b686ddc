package logline

// This file parses Java's exceptions and stack traces.

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// StackTrace describes the exceptions that were logged with an entry.
type StackTrace struct {
	// Exception is the outermost one, and RootCause the last of its causes. Chain holds up to maxChain, in that order.
	Exception, RootCause string
	Chain                []string
	// These report what the frames show: that a snapshot was read, that another file of a log directory was parsed, or
	// that the settings were validated.
	InSnapshot, InFile, InSettings bool
	// These report that Kafka or a tool was starting, that the quorum's code ran, or that a connection was read.
	InStart, InQuorum, InReceive bool
	// Handler is the message that KafkaRaftClient was handling, such as FetchResponse, if a frame shows one.
	Handler string
}

const maxChain = 8

// bareClass matches the class of an exception whose package someone has left out.
var bareClass = regexp.MustCompile(`^[A-Z]\w+Exception$`)

// isExceptionClass reports whether a word is the class of an exception, or a class within that, with its package.
func isExceptionClass(word string) bool {
	dot := strings.LastIndexByte(word, '.')
	if dot < 0 {
		return false
	}
	for part := range strings.SplitSeq(word[:dot], ".") {
		if !isWord(part) || !isLower(part[0]) {
			return false
		}
	}
	name := word[dot+1:]
	inner := strings.LastIndexByte(name, '$')
	return isExceptionName(name) || inner >= 0 && isWord(name[inner+1:]) && isExceptionName(name[:inner])
}

func isExceptionName(name string) bool {
	if name == "" || name[0] < 'A' || name[0] > 'Z' || !isWord(strings.ReplaceAll(name, "$", "")) {
		return false
	}
	rest := name[1:]
	return name == "TerseFailure" || strings.HasSuffix(rest, "Exception") || strings.HasSuffix(rest, "Error") || strings.HasSuffix(rest, "Throwable")
}

// isWord reports whether s consists of one or more ASCII letters, digits and underscores.
func isWord(s string) bool {
	for _, c := range []byte(s) {
		if !isLower(c|0x20) && (c < '0' || c > '9') && c != '_' {
			return false
		}
	}
	return s != ""
}

func containsAny(s string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(s, part) })
}

// ExceptionIn returns the exception that a line names, or "": a class that ends the line, or one with its message.
// It looks for the words first, since one expression for the whole line is many times slower.
func ExceptionIn(s string) string {
	if !containsAny(s, "Exception", "Error", "TerseFailure") {
		return ""
	}
	s = s[:min(len(s), 4*Longest)]
	for at, last := 0, len(strings.TrimRight(s, " \t\n\f\r│")); at < last; {
		end := last
		if n := strings.IndexAny(s[at:last], " \t\n\f\r|\""); n >= 0 {
			end = at + n
		}
		class, hasColon := strings.CutSuffix(s[at:end], ":")
		switch {
		case !hasColon && end == last && isExceptionClass(class):
			return s[at:]
		case hasColon && strings.HasPrefix(s[end:], " ") && (isExceptionClass(class) || at == 0 && bareClass.MatchString(class)):
			line, _, _ := strings.Cut(s[at:], "\n")
			return line
		}
		at = end + 1
	}
	return ""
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
		switch s := strings.TrimSpace(s); {
		case l.addSetting(s):
		case isFrame(s):
			l.addFrame(s)
		case !strings.Contains(s, "Suppressed: "):
			s, refused := withoutRefusedText(s, l.QuotesClient)
			l.addException(HideSecrets(strings.TrimSpace(ExceptionIn(s))))
			if refused { // the client's text may have more lines
				return
			}
		}
	}
}

func (t *StackTrace) addFrame(s string) {
	t.InSnapshot = t.InSnapshot || strings.Contains(s, "SnapshotReader")
	t.InFile = t.InFile || containsAny(s, fileParsers...)
	t.InSettings = t.InSettings || containsAny(s, "KafkaConfig.<init>(", "KafkaConfig.validateValues(")
	t.InStart = t.InStart || containsAny(s, "Kafka.main(", "Kafka$.main(", "Server.startup(", "StorageTool", "KafkaDockerWrapper")
	t.InQuorum = t.InQuorum || containsAny(s, "raft.KafkaRaftClient.", "kafka.controller.", "kafka.image.")
	t.InReceive = t.InReceive || strings.Contains(s, "NetworkReceive.readFrom")
	if _, method, found := strings.Cut(s, "KafkaRaftClient.handle"); found && t.Handler == "" {
		t.Handler, _, _ = strings.Cut(method, "(")
	}
}

// knownFrames has lines that are frames, and tells which of them add nothing to a StackTrace. Those are most of a log that
// repeats an exception. If it is nil, it remembers nothing.
type knownFrames map[string]bool

// maxKnownFrames and longestKnownFrame bound the memory of knownFrames.
const maxKnownFrames, longestKnownFrame = 4096, 400

// remember adds a line, given the frame in it.
func (k knownFrames) remember(line, frame string) {
	if _, known := k[line]; known || k == nil || len(line) > longestKnownFrame {
		return
	}
	if len(k) == maxKnownFrames {
		clear(k)
	}
	var shown StackTrace
	shown.addFrame(frame)
	k[strings.Clone(line)] = reflect.ValueOf(shown).IsZero()
}

func (k knownFrames) addsNothing(line string) bool { return k[line] }

func (t *StackTrace) addException(e string) {
	switch {
	case strings.HasSuffix(t.Exception, e): // there is none, or the outermost one has quoted it
		return
	case t.Exception == "":
		t.Exception = e
	default:
		t.RootCause = e
	}
	t.Chain = append(t.Chain[:min(len(t.Chain), maxChain-1)], clip(e))
}

// CausedBy separates an exception from its root cause.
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

func (l *Entry) listsSettings() bool { return strings.HasPrefix(l.Text, "KafkaConfig values:") }

// addSetting reports whether s is a line of Kafka's list of settings, which l begins, and if so adds the setting.
func (l *Entry) addSetting(s string) bool {
	if !l.listsSettings() {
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
