package timeline

// This file keeps the errors after which a process has not completed a start.

import (
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// Origin is the kind of line that begins a [Complaint].
type Origin uint8

// Origins of complaints.
const (
	FromScript  Origin = iota // a line of a start script, a tool or the JVM
	FromTrace                 // an exception without its log entry
	FromWarning               // an entry at WARN
	FromError                 // an entry at ERROR, or without a level
	FromRefusal               // an entry at any level that is known to refuse a setting or a request
)

// Complaint is a line or an entry that may report an error, and after which its process has not completed a start.
type Complaint struct {
	Origin Origin
	Node   int32
	File   string
	// Line and LastLine are the lines of the first and the last of the Messages; see [logline.Entry.Messages].
	Line, LastLine int64
	Messages       []string
	// Fatal is set if it ended Kafka, EndsStart if it ended a start, and Passed if the output shows progress after it.
	Fatal, EndsStart, Passed bool
	// Receiving is set if it was thrown while a message was read from a connection.
	Receiving bool
	// Scripted is set if the start script of a container image runs the process.
	Scripted bool
}

// maxComplaints bounds the entries that are kept of all processes together. The latest ones stay.
const maxComplaints = 1000

// suspect is an entry that may be a complaint. Most are dropped again, so they are examined only at the end.
type suspect struct {
	logline.Entry
	writer *writer
}

// watch keeps an entry that may be a complaint, or records the progress that it shows.
func (t *Builder) watch(w *writer, l *logline.Entry) {
	if l.Context == logline.Kraftd { // it names its causes itself
		return
	}
	step := strings.HasPrefix(l.Text, "===> ")
	w.scripted = w.scripted || step || strings.HasPrefix(l.Text, "==> ")
	routine := step || slices.Contains([]string{"INFO", "DEBUG", "TRACE"}, l.Level)
	if step || l.Level == "INFO" || !routine && endsKafka(l) {
		w.progress = l.Line
	}
	if strings.HasPrefix(l.Text, "Kafka Server started") {
		t.suspects = slices.DeleteFunc(t.suspects, func(s suspect) bool { return s.writer == w })
	}
	routine = routine && !refuses(l.Text)
	if routine && l.Exception == "" {
		return
	}
	s := suspect{l.Clip(), w}
	if routine { // standard error is mixed with the log
		s.Text, s.Level, s.Line = "", "", max(l.Line, l.LastLine)
	}
	if len(t.suspects) >= maxComplaints {
		t.suspects = slices.Delete(t.suspects, 0, maxComplaints/2)
	}
	t.suspects = append(t.suspects, s)
}

func containsAny(text string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}

// refuses reports whether a start script states a requirement, or a node refuses a login, a broker or a topic.
func refuses(text string) bool {
	says := func(start, part string) bool { return strings.HasPrefix(text, start) && strings.Contains(text, part) }
	if says("==> KAFKA_", " must ") || says("registerBroker: ", "Exception message: ") {
		return true
	}
	return containsAny(text, "Failed authentication with", "): INVALID_")
}

func endsKafka(l *logline.Entry) bool {
	return l.Level == "FATAL" || endsStart(l) || strings.Contains(l.Text, "Encountered fatal fault")
}

func endsStart(l *logline.Entry) bool {
	inMainThread := l.Level == "FATAL" && l.Text == ""
	return inMainThread || containsAny(l.Text, "Exiting Kafka due", `Exception in thread "main"`, "Fatal error during ",
		"Got exception while starting", "fatal fault: caught exception", "fatal fault: Error starting")
}

var (
	// endsScript matches the errors after which a tool, the JVM or Kubernetes ends the process, whatever they say.
	// noMainClass is such an error of the JVM, in each of its languages.
	endsScript  = regexp.MustCompile(`Reason:\s+OOMKilled|^[\w.-]+: error: |^# +(?:There is insufficient memory|SIG[A-Z]+ \()`)
	noMainClass = regexp.MustCompile(`^(?:Erro(?:r|re)?|Erreur|Fehler|Fel|错误|錯誤|エラー|오류) ?[:：].*\bkafka\.(?:Kafka|tools\.\w+)\b`)
	// notAMessage matches settings, commands, comments, JSON, the remarks of loggers, and a person's own words.
	notAMessage = regexp.MustCompile(`^(?:[$+]+ |#|- |[{"]|[\w.-]+\s*=(?:[^=]|$)|[A-Z_]+_\w+:|[a-z][\w.-]*: \S*$|SLF4J|log4j:)|` +
		`\b(?:I|[Mm]y|[Ww]e)\s|^\S*\bKAFKA_\w+=|\?$`)
	// remark matches the lines in which a script warns, or says how it continues.
	remark = regexp.MustCompile(`(?i)warning|\b(?:to|using|use|creating)(?: the)? default|` +
		`skipping|ignoring|falling back|retrying|waiting|will be|recommend`)
)

// complaints returns the suspects that are complaints, in order.
func (t *Builder) complaints() (all []Complaint) {
	var previous string
	for _, s := range t.suspects {
		// A merged log also has the containers of other programs.
		foreign := s.Source != "" && t.namesKafka && !s.writer.kafka
		if c, ok := s.complaint(previous); ok && !foreign && len(c.Messages) > 0 {
			all = append(all, c)
		}
		previous = s.Text
	}
	return all
}

// complaint describes a suspect, given the text of the one before it. It reports false for a harmless line.
func (s *suspect) complaint(previous string) (Complaint, bool) {
	c := Complaint{
		Node: s.writer.node, File: s.File, Line: s.Line, LastLine: max(s.Line, s.LastLine),
		Messages: s.Messages(),
		Fatal:    endsKafka(&s.Entry), EndsStart: endsStart(&s.Entry) || s.InStart, Passed: s.writer.progress > s.Line,
		Receiving: s.InReceive, Scripted: s.writer.scripted,
	}
	ofImage := strings.HasPrefix(s.Text, "==> ") // Bitnami's scripts
	ofJVM := strings.HasSuffix(previous, "during initialization of VM") && !strings.HasPrefix(s.Text, "Error")
	switch {
	case ofImage && s.Level == "ERROR", ofJVM, endsScript.MatchString(s.Text), noMainClass.MatchString(s.Text):
		c.EndsStart = true
	case refuses(s.Text):
		c.Origin = FromRefusal
	case ofImage:
		return c, false
	case c.Fatal, s.Text == "" && s.InQuorum:
		c.Origin = FromError
	case s.Text == "":
		c.Origin, c.EndsStart = FromTrace, c.EndsStart || noMainClass.MatchString(previous)
	case s.Level == "WARN", s.Logger == logline.StatusLogger:
		c.Origin = FromWarning
	case !s.Unlogged, s.Level != "", s.Logger != "":
		c.Origin = FromError
	case logline.NamesException(s.Text):
		c.Origin = FromTrace
	default:
		return c, !notAMessage.MatchString(s.Text) && !remark.MatchString(s.Text)
	}
	return c, true
}
