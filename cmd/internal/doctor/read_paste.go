package doctor

import (
	"encoding/binary"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/diagnosis"
	"github.com/quorate/quorate/internal/logline"
)

// source is the kind of line that begins an error in a paste.
type source int

const (
	script  source = iota // a line of a start script, a tool or the JVM
	trace                 // an exception without its log entry
	warning               // an entry below ERROR
	logged                // any other entry
)

// pastedError is a line or a log entry that may report an error, with its exceptions.
type pastedError struct {
	source   source
	file     string
	from, to int64
	// messages holds the text of the line, and then the exceptions, the outermost first.
	messages []string
	// fatal is set if the error ended Kafka, starting if it ended a start, and passed if the output shows progress after it.
	fatal, starting, passed bool
	// receiving is set if it was thrown while a message was read from a connection.
	receiving bool
	// refusal is set if the line is known to refuse a setting or a request.
	refusal bool
}

const fatalFault = "Encountered fatal fault"

var (
	// layout matches the thread, class and node around the message of an entry.
	layout  = regexp.MustCompile(`^(?:\[[^\]]*\]:? +|[\w.$]+(?::\d+)? +- +|==> )+|\s*` + logline.JavaLogger + `$| \(channelId=[^)]*\)`)
	ofEntry = regexp.MustCompile(logline.JavaLogger + `$|^\[\w+ [^\]]*[iI]d=\d+\]`)
	// endsStart matches the entries that end Kafka's start, startFrame the frames of a start, and runFrame those of a
	// running quorum.
	endsStart  = regexp.MustCompile(`Exiting Kafka due|^Exception in thread "main"|Fatal error during \w+ start|Got exception while starting|fatal fault: (?:caught exception|Error starting)`)
	startFrame = regexp.MustCompile(`kafka\.Kafka\$?\.main\(|Server\.startup\(|StorageTool|KafkaDockerWrapper`)
	runFrame   = regexp.MustCompile(`kafka\.(?:raft\.KafkaRaftClient|controller|image)\.`)
	// endsScript matches the errors after which a start script, a tool, the JVM or Kubernetes ends the process, whatever
	// they say. noMainClass is such an error of the JVM, in each of its languages.
	endsScript  = regexp.MustCompile(`\bERROR +==> \w|Reason:\s+OOMKilled|^[\w.-]+: error: |^# +(?:There is insufficient memory|SIG[A-Z]+ \()`)
	noMainClass = regexp.MustCompile(`^(?:Erro(?:r|re)?|Erreur|Fehler|Fel|错误|錯誤|エラー|오류) ?[:：].*\bkafka\.(?:Kafka|tools\.\w+)\b`)
	// demands matches the lines below ERROR in which a start script states a requirement, or a node refuses a login, a
	// broker or a topic.
	demands = regexp.MustCompile(`==> KAFKA_\w+ must |Failed authentication with|registerBroker: .*Exception message: |\): INVALID_\w+ \(`)
	secret  = regexp.MustCompile(`(?i:password|secret|token)\w*"?\s*[=:]\s*\S`)
	// notAMessage matches settings, commands, comments, JSON, the complaints of loggers, and a person's own words.
	notAMessage = regexp.MustCompile(`^(?:[$+]+ |#|- |[{"]|[\w.-]+\s*=(?:[^=]|$)|[A-Z_]+_\w+:|[a-z][\w.-]*: \S*$|SLF4J|log4j:|Picked up )|\b(?:I|[Mm]y|[Ww]e)\s|^\S*\bKAFKA_\w+=|\?$`)
	// remark matches the lines in which a script warns, or says how it continues.
	remark = regexp.MustCompile(`(?i)warning|\b(?:to|using|use|creating)(?: the)? default|skipping|ignoring|falling back|retrying|waiting|will be|recommend`)
	// markedError matches the lines that a script, a tool or a shell marks as errors. shellError needs no known wording.
	markedError = regexp.MustCompile(`(?:^|\. )(?:Error|error|FATAL)\b.{8,}|^Command \[.*\] FAILED| is required\.$`)
	shellError  = regexp.MustCompile(`^\S*/\S+: (?:\pL+ )?\d+: +[^\d ]|^(?:sed|awk|grep|cat|cp|mv|rm|mkdir|touch|chmod|chown): `)
)

// pastedErrors groups the lines after the last completed start into errors.
func pastedErrors(file string, lines []logline.PastedLine) (all []*pastedError) {
	var open *pastedError // the error that exceptions may follow
	for i, l := range lines {
		begin := func(s source, messages ...string) *pastedError {
			all = append(all, &pastedError{source: s, file: file, from: l.Number, to: l.Number, messages: messages})
			return all[len(all)-1]
		}
		text, level := l.Text, ""
		thrown := logline.AnyException.FindStringIndex(text)
		if m := logline.LevelWord.FindStringSubmatchIndex(text); m != nil && (thrown == nil || m[0] < thrown[0]) {
			text, level = text[m[1]:], text[m[2]:m[3]]
		}
		starting := endsStart.MatchString(text)
		fatal := starting || level == "FATAL" || strings.Contains(text, fatalFault)
		if level == "INFO" || strings.HasPrefix(text, "===> ") || fatal {
			for _, e := range slices.Backward(all) {
				if e.passed {
					break
				}
				e.passed = true
			}
		}
		switch message := layout.ReplaceAllString(text, ""); {
		case strings.Contains(text, "Kafka Server started"):
			all, open = nil, nil
		case strings.HasPrefix(text, "at "), strings.HasPrefix(text, "... "):
			if open != nil {
				open.starting = open.starting || startFrame.MatchString(text)
				if open.source == trace && runFrame.MatchString(text) {
					open.source = logged
				}
				open.receiving = open.receiving || strings.Contains(text, "NetworkReceive.readFrom")
			}
		case secret.MatchString(text), strings.HasPrefix(text, "Suppressed: "):
		case endsScript.MatchString(l.Text), i > 0 && strings.HasSuffix(lines[i-1].Text, "during initialization of VM") && !markedError.MatchString(text):
			begin(script, strings.TrimLeft(message, "# ")).starting, open = true, nil
		case noMainClass.MatchString(text):
			open = begin(script, text)
			open.starting = true
		case demands.MatchString(l.Text):
			open = begin(logged, message)
			open.refusal = true
		case strings.HasPrefix(level, "WARN") && !strings.HasPrefix(text, "==> "), strings.HasPrefix(l.Text, "main ERROR"): // the latter is Log4j's own
			open = begin(warning)
			open.add(message)
		case fatal, level == "ERROR", level == "" && ofEntry.MatchString(text):
			open = begin(logged)
			open.fatal, open.starting = fatal, starting
			open.add(message)
		case level != "", strings.HasPrefix(text, "===> "):
			open = nil
		case thrown != nil:
			if open == nil || !strings.HasPrefix(text, "Caused by") && slices.ContainsFunc(open.messages, logline.AnyException.MatchString) {
				open = begin(trace)
			}
			open.add(text[thrown[0]:])
			open.to = l.Number
		case !notAMessage.MatchString(text) && !remark.MatchString(text):
			begin(script, text)
		}
	}
	return all
}

// add adds a message and the exception in it, without its package and without the wrappers that only repeat it.
func (e *pastedError) add(text string) {
	m := logline.AnyException.FindStringSubmatchIndex(text)
	if m == nil {
		e.messages = append(e.messages, text)
		return
	}
	if before := strings.TrimRight(text[:m[0]], ": "); before != "" {
		e.messages = append(e.messages, before)
	}
	class, message := text[m[2]:m[3]], ""
	if m[4] >= 0 {
		message = text[m[4]:m[5]]
	}
	if inner := logline.AnyException.FindStringIndex(message); inner != nil && inner[0] == 0 {
		e.add(message)
	} else if message == "" || message == "null" {
		e.messages = append(e.messages, class)
	} else {
		e.messages = append(e.messages, class+": "+message)
	}
}

// weight is how surely an error is the cause of the others in its paste.
type weight int

const (
	symptom  weight = iota // it states no cause
	indirect               // it states a cause that other faults lead to, or that a node outlasts
	worded                 // no rule knows it, but it gives a reason or ended a start
	known                  // a rule knows it
	decisive               // it gives a reason and ended a start
)

// statement is what an error says about its cause.
type statement struct {
	*pastedError
	weight weight
	cause  diagnosis.Cause
	// intro replaces the usual words before the quote, if it is not empty.
	intro, quote string
}

// statement returns the innermost message that states a cause.
func (e *pastedError) statement() statement {
	s := statement{pastedError: e, cause: diagnosis.StatedError}
	if e.fatal {
		s.cause = diagnosis.FatalFault
	}
	all, innermost := strings.Join(e.messages, " "), e.messages[len(e.messages)-1]
	if s.intro = interpret(all, e.receiving); s.intro != "" {
		s.weight, s.cause, s.quote = known, diagnosis.StatedError, innermost
		return s
	}
	if strings.Contains(all, "AuthorizerNotReady") && strings.Contains(all, "clientId=") && !strings.Contains(all, "clientId=raft-client") {
		return s // clients are refused until the ACLs are loaded
	}
	for i, message := range slices.Backward(e.messages) {
		if !e.states(message) {
			continue
		}
		if s.weight, s.quote = worded, message; i < len(e.messages)-1 && !strings.Contains(message, innermost) {
			s.quote = abridge(message) + "; caused by " + innermost
		}
		if cause := knownCause(all); cause != "" {
			s.weight, s.cause = known, cause
		}
		switch {
		case strings.Contains(all, "Failed authentication with"): // the listener does not know who connects
			s.weight, s.intro = indirect, "a client or another node fails to authenticate"
		case slices.Contains([]diagnosis.Cause{diagnosis.NotFormatted, diagnosis.UnknownHost, diagnosis.DuplicateBroker}, s.cause):
			s.weight = indirect
		case e.starting || s.cause == diagnosis.DiskFull:
			s.weight = decisive
		}
		return s
	}
	cut := len(e.messages) <= 2 && strings.Count(innermost, " ") < 4 // too short to tell a reason from the beginning of a wrapper
	if e.starting && strings.Contains(innermost, " ") && !diagnosis.IsConsequence(innermost) && (e.source == script || !cut && !diagnosis.IsWrapper(innermost)) {
		s.weight, s.quote = worded, innermost
	}
	return s
}

// states reports whether one of an error's messages states a cause. Scripts word their remarks like their errors, so a
// line that is not marked as an error counts only if no progress follows. A running node words the violation of an
// invariant like a requirement, so its message must also name something that an operator controls.
func (e *pastedError) states(message string) bool {
	switch {
	case e.source == warning && !logline.AnyException.MatchString(message), diagnosis.IsAmbiguous(message):
		return false
	case knownCause(message) != "":
		return true
	case e.starting:
		return diagnosis.StatesCause(message) || diagnosis.NamesFile(message) && message == e.messages[len(e.messages)-1]
	case e.source == script:
		return (!e.passed || markedError.MatchString(message)) && (diagnosis.StatesCause(message) || diagnosis.NamesFile(message) || shellError.MatchString(message) && !diagnosis.IsConsequence(message))
	}
	if e.passed && !e.fatal && !e.refusal { // the node has gone on, so the wording proves nothing
		return diagnosis.NamesFault(message)
	}
	return diagnosis.StatesCause(message) && (diagnosis.NamesInput(message) || e.source == trace && !strings.HasPrefix(message, "IllegalState"))
}

func knownCause(message string) diagnosis.Cause {
	switch cause := diagnosis.Classify(message); {
	case strings.Contains(message, "Failed authentication with"):
		return diagnosis.Authentication
	case strings.Contains(message, "OOMKilled"):
		return diagnosis.OutOfMemory
	case cause != diagnosis.Transient:
		return cause
	}
	return ""
}

var (
	// frameSize matches the first four bytes of a connection, which a listener has read as a size.
	frameSize = regexp.MustCompile(`Invalid receive \(size = (\d+)`)
	// refusedAPI matches the refusal of a request that only brokers, or only controllers, accept.
	refusedAPI    = regexp.MustCompile(`(?:api key|(?:node|broker) does not support|disabled api with key) (?:(METADATA|3)|VOTE|BEGIN_QUORUM_EPOCH|BROKER_REGISTRATION)\b`)
	openOnWindows = regexp.MustCompile(`AccessDeniedException: \S*\\.* -> `)
)

// interpret returns the meaning of an error whose words mislead, or "". Most come from a listener of the wrong kind.
func interpret(message string, receiving bool) string {
	if openOnWindows.MatchString(message) {
		return "Windows refuses to rename a file, as it does while Kafka or another program has the file open"
	}
	if strings.Contains(message, "jdk.internal.platform.") {
		return "this JVM cannot read the control groups of this kernel"
	}
	if m := refusedAPI.FindStringSubmatch(message); m != nil && m[1] != "" {
		return "a client uses a controller listener as if it were a broker's"
	} else if m != nil && !strings.Contains(message, "version") {
		return "the address of a controller leads to a broker's listener, or to another server that takes no part in the quorum"
	}
	if receiving && strings.Contains(message, "OutOfMemoryError") {
		return "a message that is being received does not fit in memory, as when only one side of a connection uses TLS"
	}
	if m := frameSize.FindStringSubmatch(message); m != nil {
		size, _ := strconv.ParseUint(m[1], 10, 32)
		switch first := string(binary.BigEndian.AppendUint32(nil, uint32(size))); {
		case strings.HasPrefix(first, "\x16\x03"):
			return "a client speaks TLS to a listener without TLS"
		case strings.HasPrefix(first, "\x15\x03"):
			return "a client without TLS connects to a listener with TLS"
		case first == "GET " || first == "POST" || first == "HEAD":
			return "a client speaks HTTP to a Kafka listener"
		}
	}
	return ""
}
