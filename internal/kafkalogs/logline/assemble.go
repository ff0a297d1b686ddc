package logline

// This file joins the lines that form one entry of a log.

import (
	"slices"
	"strings"
)

// assembler turns lines into entries. An entry may span lines: a stack trace follows its message,
// and a JSON object may be indented.
type assembler struct {
	file   *File
	see    func(l *Entry)
	source string
	// pending is the last entry, which a stack trace may still follow.
	pending    Entry
	hasPending bool
	// unlogged holds the other lines since that entry. They follow it, once it is complete.
	unlogged []Entry
	// unclosed is set while the pending entry ends in a client's text, without a logger. undecided holds the lines since
	// then, which belong to that text if the logger still follows.
	unclosed  bool
	undecided []numbered
	// open is set while the pending entry has a date and no logger, and no other line has followed it. held has the lines
	// since then, which continue its message if one of them ends with the logger.
	open bool
	held []numbered
	// last is the last date. turns is the number of times that dates decreased, minus the number of times that they
	// increased.
	last  int64
	turns int
	// object holds the lines of an indented JSON object read so far, size is their length in bytes, and indent is
	// the number of spaces before its brace. depth counts the enclosing objects that turned out not to be entries.
	object              []numbered
	size, indent, depth int
	// frames is shared by the streams of a file.
	frames knownFrames
}

// numbered is a line with its number.
type numbered struct {
	text string
	line int64
}

// maxObject bounds the bytes of an indented JSON object.
const maxObject = 1 << 20

// opensObject reports whether a line is the opening brace of an indented object, which may be in a list.
func opensObject(s string) bool { return strings.Trim(s, " \t\r[,") == "{" }

func indentOf(s string) int { return len(s) - len(strings.TrimLeft(s, " \t")) }

func (a *assembler) add(n numbered) {
	switch rest := strings.TrimSpace(n.text); {
	case a.unclosed:
		a.awaitLogger(n)
	case a.held != nil:
		a.hold(n)
	case a.object == nil && a.depth <= maxQuoteDepth && opensObject(rest):
		a.object, a.size, a.indent = []numbered{n}, 0, indentOf(n.text)
	case a.object == nil:
		a.entry(n)
	case strings.HasPrefix(rest, "}") && indentOf(n.text) <= a.indent:
		a.endObject()
		if opensObject(rest[1:]) {
			a.add(numbered{n.text[:indentOf(n.text)] + "{", n.line})
		}
	default:
		a.object = append(a.object, n)
		a.size += len(n.text)
		if a.size > maxObject {
			a.endObject()
		}
	}
}

// maxClientLines bounds the line breaks in the text of a client.
const maxClientLines = 50

// awaitLogger takes a line that may continue the text of a client.
func (a *assembler) awaitLogger(n numbered) {
	a.undecided = append(a.undecided, n)
	begin := clientTextBegin(n.text)
	switch another := begin >= 0 && hasLevel(n.text[:begin]); {
	case another, len(a.undecided) > maxClientLines:
		a.release()
	case clientLogger.MatchString(n.text):
		a.unclosed, a.undecided = false, nil
	}
}

// release processes the undecided lines as usual: the layout has no logger there, or the line was cut short.
func (a *assembler) release() {
	lines := a.undecided
	a.unclosed, a.undecided = false, nil
	for _, n := range lines {
		a.add(n)
	}
}

// hold takes a line that may continue the message of the pending entry. Kafka's layout prints the logger after the
// whole message, so only the last line shows that.
func (a *assembler) hold(n numbered) {
	a.held = append(a.held, n)
	l, isEntry := Find(n.text)
	closing := closingLogger(n.text)
	// An excerpt may have a whole entry without its date, unless the pending one announces more.
	isWhole := closing != "" && (l.Level != "" || l.Node >= 0) && !strings.HasSuffix(a.pending.Text, ":")
	switch {
	case isEntry && (l.When != 0 || isWhole), len(a.held) > maxMessageLines:
		a.releaseHeld()
	case closing != "":
		a.held[len(a.held)-1].text = strings.TrimSuffix(" "+strings.TrimSpace(n.text), closing)
		a.extendMessage()
	}
}

// closingLogger returns the logger in parentheses that ends a line, with the space before it, or "".
func closingLogger(line string) string {
	line = " " + strings.TrimSpace(line)
	if at := strings.LastIndex(line, " ("); at >= 0 && strings.HasSuffix(line, ")") && anyLogger.FindString(line[at:]) == line[at:] {
		return line[at:]
	}
	return ""
}

// extendMessage gives the held lines to the pending entry. They are no errors of their own, whatever they say, but they
// may state the cause of a warning or an error.
func (a *assembler) extendMessage() {
	for _, n := range a.held {
		line := strings.TrimSpace(n.text)
		if a.pending.addSetting(n.text) || line == "" || !slices.Contains([]string{"WARN", "ERROR", "FATAL"}, a.pending.Level) {
			continue
		}
		a.pending.LastLine = n.line
		if isFrame(line) || ExceptionIn(line) != "" {
			a.pending.continues(line)
		} else {
			a.pending.Text += " " + hideUnlogged(line)
		}
	}
	a.held = nil
}

// releaseHeld processes the held lines one by one.
func (a *assembler) releaseHeld() {
	lines := a.held
	a.held = nil
	for _, n := range lines {
		a.add(n)
	}
}

// endObject processes the buffered lines as one entry. If they are a list of entries or are not JSON, it processes
// them one by one.
func (a *assembler) endObject() {
	lines := a.object
	a.object = nil
	var b strings.Builder
	b.WriteString("{")
	for _, n := range lines[1:] {
		b.WriteString(strings.TrimSpace(n.text))
	}
	b.WriteString("}")
	if l, ok := inObject(b.String(), 0); ok && !several(b.String()) {
		a.begin(&l, lines[0].line)
		return
	}
	a.depth++
	for _, n := range lines[1:] {
		a.add(n)
	}
	a.depth--
}

// entry processes a line that begins an entry or continues the previous entry.
func (a *assembler) entry(n numbered) {
	if a.hasPending && strings.HasPrefix(n.text, "\t") && a.pending.addSetting(n.text) {
		return
	}
	// Within a stack trace, the code below reads equal lines in the same way. So it need not read a frame again.
	inTrace := a.hasPending && a.pending.Exception != "" && !a.open && !a.pending.QuotesClient && !a.pending.listsSettings() &&
		strings.HasPrefix(n.text, "\t")
	if inTrace && a.frames.addsNothing(n.text) {
		return
	}
	line := n.text
	n.text, _ = withoutRefusedText(n.text, a.pending.QuotesClient)
	l, ok := Find(n.text)
	if a.open && (!ok || l.When == 0) {
		a.open = false
		a.hold(n)
		return
	}
	if ok {
		a.begin(&l, n.line)
		a.unclosed = l.QuotesClient && l.Logger == "" && !anyLogger.MatchString(n.text)
		a.open = l.Logger == "" && !a.pending.Undated && !l.QuotesClient && closingLogger(n.text) == ""
		return
	}
	if a.hasPending && a.pending.addSetting(l.Text) {
		return
	}
	// In a file that has no entries, only exceptions matter, unless the user has named it.
	keep := (a.hasPending || a.file.Named) && a.file.held < maxUnlogged
	if keep && !isFrame(l.Text) && !strings.HasPrefix(n.text, "\t") {
		l.Text = trimPrefix(l.Text)
	}
	l.Text, _ = withoutRefusedText(l.Text, a.pending.QuotesClient) // the line may have had a JSON wrapper
	follows := a.hasPending && (a.pending.Exception != "" || n.line <= a.pending.Line+maxMessageLines)
	switch {
	case l.Text == "", strings.HasPrefix(l.Text, "Picked up "): // the JVM echoes its options
	case follows && isFrame(l.Text):
		a.pending.addFrame(l.Text)
		if inTrace {
			a.frames.remember(line, l.Text)
		}
	case ExceptionIn(l.Text) != "":
		a.exception(&l, n.line, follows)
	case containsAny(l.Text, "Encountered fatal fault: ", "Exiting Kafka due to"): // a layout without levels
		a.begin(&Entry{Node: -1, Level: "ERROR", When: l.When, Text: l.Text}, n.line)
	default:
		a.file.Unknown++
		isSetting := strings.HasPrefix(n.text, "\t") && strings.Contains(l.Text, " =")
		if keep && !isSetting && !isFrame(l.Text) {
			l.File, l.Source, l.Line, l.Unlogged = a.file.Name, a.source, n.line, true
			l.Text = hideUnlogged(l.Text)
			a.unlogged = append(a.unlogged, l.Clip())
			a.file.held++
		}
	}
}

// exception adds an exception to the pending entry, if it follows that closely. Otherwise it comes from standard error,
// or was copied without its message, and begins an entry without a text.
func (a *assembler) exception(l *Entry, line int64, follows bool) {
	e := Entry{Node: -1, Level: "ERROR", When: l.When}
	switch {
	case strings.Contains(l.Text, `Exception in thread "main"`):
		e.Level = "FATAL"
	case !follows, strings.Contains(l.Text, "Exception in thread "):
	case a.pending.Exception == "", containsAny(l.Text, "Caused by", "Suppressed: "):
		a.pending.continues(l.Text)
		a.pending.LastLine = line
		return
	case a.pending.Level != "FATAL": // a second stack trace is no worse than the first
		e.Level = a.pending.Level
	}
	e.continues(l.Text)
	a.begin(&e, line)
}

// maxMessageLines bounds the lines between an entry and its exception, and maxUnlogged those kept between two entries.
const maxMessageLines, maxUnlogged = 20, 1000

func (a *assembler) begin(l *Entry, at int64) {
	a.flush()
	a.open = false
	l.File, l.Source, l.Line = a.file.Name, a.source, at
	if !OfProtocol(l.Logger) { // those lines are many and long, and have no settings
		l.Text = HideSecrets(l.Text)
	}
	switch {
	case l.When == 0:
		l.When, l.Undated = a.last, true
	case a.last == 0 || l.When == a.last:
	case l.When < a.last:
		a.turns++
	default:
		a.turns--
	}
	a.pending, a.hasPending, a.last = *l, true, l.When
}

func (a *assembler) flush() {
	if a.hasPending {
		a.hasPending = false
		a.file.Entries++
		a.see(&a.pending)
	}
	for i := range a.unlogged {
		a.see(&a.unlogged[i])
	}
	a.file.held -= len(a.unlogged)
	a.unlogged = nil
}

// end is called at the end of the file.
func (a *assembler) end() {
	for a.unclosed || a.held != nil || a.object != nil {
		switch {
		case a.unclosed:
			a.release()
		case a.held != nil:
			a.releaseHeld()
		default:
			a.endObject()
		}
	}
	a.flush()
}
