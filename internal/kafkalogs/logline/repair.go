package logline

// This file undoes what copying and pasting does to the lines of a log.

import (
	"encoding/json"
	"html"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxRepaired is the size of the largest file that someone may have copied from a terminal or a web page.
const maxRepaired = 128 << 10

// repair undoes what copying does to lines: it removes markup, joins wrapped lines and restores lost line breaks.
// Intact lines, and the dates and container names before them, stay as they are.
func repair(lines []numbered) (repaired []numbered) {
	spansLines := func(n numbered) bool {
		return opensObject(n.text) || n.line <= maxHeaderLine && newTable(n.text) != nil
	}
	if slices.ContainsFunc(lines, spansLines) { // indented JSON and CSV have their own quoting
		return lines
	}
	alone := len(lines) == 1
	var decoded []numbered
	quotesClient := false
	for _, n := range lines {
		line, refused := withoutRefusedText(withoutDocker(n.text), quotesClient)
		if !refused && hasLevel(line) {
			quotesClient = clientTextBegin(line) >= 0
		}
		for text := range strings.SplitSeq(decode(line, alone), "\n") {
			if strings.TrimSpace(text) != "" {
				decoded = append(decoded, numbered{strings.TrimRight(text, "\r"), n.line})
			}
		}
	}
	for _, n := range unwrap(decoded) {
		if isStructured(n.text) {
			repaired = append(repaired, n)
			continue
		}
		for _, text := range splitJoined(trimBorder(n.text), alone) {
			repaired = append(repaired, numbered{text, n.line})
		}
	}
	return repaired
}

// entryStart matches the start of a routine entry in Kafka's own layout.
var entryStart = regexp.MustCompile(`^\[\d{4}-\d\d-\d\d ` + timeOfDay + `,\d+\] (?:TRACE|DEBUG|INFO|WARN) `)

// restoreBreaks applies restore to the parts of a line that may have lost line breaks. Those are neither a client's text
// nor a complete entry. alone is set for the only line of a file, which has probably lost some.
func restoreBreaks(line string, alone bool, restore func(string) string) string {
	if before, text, after, _ := cutClientText(line); text != "" && (after != "" || !alone) {
		return restore(before) + text + restore(after)
	}
	if !alone && entryStart.MatchString(line) {
		if at := anyLogger.FindStringIndex(line); at != nil && strings.TrimSpace(line[at[1]:]) == "" {
			return line
		}
	}
	return restore(line)
}

// isStructured reports whether a line is JSON or key=value pairs, whose escapes its parser needs.
func isStructured(line string) bool {
	if at := objectBegin(line); at >= 0 {
		return json.NewDecoder(strings.NewReader(line[at:])).Decode(new(json.RawMessage)) == nil
	}
	return strings.Contains(line, " msg=")
}

var (
	// markup matches colours, whose escape character may be lost or spelled out, and the tags of web pages.
	markup = regexp.MustCompile(`(?:\x1b|\^\[|␛|\x{fffd}|\\u001[bB]|\\x1[bB]|[\\#]033)?\[\d\d?(?:;\d+)*m|` +
		`\x1b\[[\d;]*[A-Za-z]|</?(?:pre|code|p)>`)
	// colourCode is a part of markup that is fast to search for.
	colourCode = regexp.MustCompile(`\[\d\d?[;m]`)
	// These match the quotation marks of forums, the frames of terminal programs, and the rest of a JSON wrapper.
	leftBorder  = regexp.MustCompile(`^(?:(?: *[>│*\x60])+ ?|\{"log": ?")`)
	rightBorder = regexp.MustCompile(`(?:\s*[│\x60]|\*\*|", ?"\w+": ?.*|"\}+,?)+\s*$`)
	// escapes undoes the quoting of JSON, test frameworks and syslog. It would damage a line with a windowsPath.
	escapes = strings.NewReplacer(`\r`, "", `\n`, "\n", `\t`, "\t", `\"`, `"`, `\u003d`, "=", `\u003c`, "<",
		`\u003e`, ">", `\u0027`, "'", "#012", "\n", "#011", "\t", "<br>", "\n")
	windowsPath = regexp.MustCompile(`\b[A-Za-z]:\\[\w\\]|\\tmp\\`)
)

func trimBorder(line string) string {
	line = line[len(leftBorder.FindString(line)):]
	if !containsAny(line, "│", "`", "**", `",`, `"}`) || closingLogger(line) != "" {
		return line
	}
	return rightBorder.ReplaceAllString(line, "")
}

// decode removes the markup and the escapes of a line. The result may have several lines.
func decode(line string, alone bool) string {
	if isStructured(line) {
		return line
	}
	line = strings.ToValidUTF8(line, "")
	if containsAny(line, "\x1b", "p>", "e>") || colourCode.MatchString(line) {
		line = markup.ReplaceAllString(line, "")
	}
	line = plain(line)
	if !strings.ContainsAny(line, `&\#<`) { // one of these begins each escape
		return line
	}
	return restoreBreaks(line, alone, func(part string) string {
		part = plain(html.UnescapeString(part))
		if strings.Contains(line, `\`) && windowsPath.MatchString(line) {
			return part
		}
		return escapes.Replace(part)
	})
}

// withoutDocker returns the time and the text in a line of Docker's JSON log, or else the line itself.
func withoutDocker(line string) string {
	var wrapper struct{ Log, Stream, Time string }
	d := json.NewDecoder(strings.NewReader(line))
	d.DisallowUnknownFields() // they may name the source
	if !strings.HasPrefix(line, `{"log":`) || d.Decode(&wrapper) != nil || d.More() {
		return line
	}
	return strings.TrimPrefix(wrapper.Time+" "+wrapper.Log, " ")
}

// lineStart matches text that only occurs at the start of a line.
var lineStart = regexp.MustCompile(`\bat (?:[\w$./@-]+\.[\w$<>]+\([^()]*\)?|[a-z./]+\.[A-Z][\w$.<>]*$)|\.\.\. \d+ more|` +
	`Caused by: |Suppressed: |Exception in thread |===> |Command \[|` +
	`\[\d{4}-\d\d-\d\d ` + timeOfDay + `|\bkafka ` + timeOfDay + `\.\d`)

// These are parts of lineStart that are fast to search for.
var (
	frameStart = regexp.MustCompile(`at [\w$/@-]*\.`)
	dateStart  = regexp.MustCompile(`\[\d{4}-`)
)

// mayBeJoined reports false for most lines that splitJoined would not change.
func mayBeJoined(text string) bool {
	return text == "" || dateStart.MatchString(text[1:]) || frameStart.MatchString(text) ||
		containsAny(text, "|", "... ", "Caused by: ", "Suppressed: ", "Exception in thread ", "===> ", "Command [", "kafka ")
}

// splitJoined splits text that has lost its line breaks.
func splitJoined(text string, alone bool) (lines []string) {
	if !mayBeJoined(text) {
		return []string{text}
	}
	body := trimPrefix(text)
	prefix := text[:len(text)-len(body)]
	name, _, ofCompose := strings.Cut(prefix, "|")
	if at := lineStart.FindStringIndex(body); at != nil && isPrefix(body[:at[0]]) {
		prefix += body[:at[0]]
	}
	text = restoreBreaks(text, alone, func(part string) string {
		body, first := strings.CutPrefix(part, prefix)
		if ofCompose { // its prefix has begun each line
			body = strings.ReplaceAll(body, " "+name+"|", "\n")
		}
		body = lineStart.ReplaceAllStringFunc(body, func(start string) string {
			if isFrame(start) {
				return "\n" + start + "\n"
			}
			return "\n" + start
		})
		if first {
			return prefix + strings.TrimPrefix(body, "\n")
		}
		return body
	})
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
}

// isPrefix reports whether text is no more than the name of a source.
func isPrefix(text string) bool {
	name := namePrefix.FindString(text) + syslogPrefix.FindString(text)
	return strings.TrimSpace(name) == strings.TrimSpace(text)
}

// The widths at which terminals and web pages wrap lines.
const narrowest, usualTerminal, widestPage, widest = 50, 80, 100, 250

// margin is the length of the longest line of a text, and the number of lines that reach it.
type margin struct{ width, lines int }

// unwrap joins the lines that a terminal has wrapped at its last column, or a page between words.
func unwrap(rows []numbered) (lines []numbered) {
	var m margin
	for _, row := range rows {
		if n := utf8.RuneCountInString(row.text); n > m.width {
			m = margin{n, 1}
		} else if n == m.width {
			m.lines++
		}
	}
	sources := map[string]bool{}
	for i, row := range rows {
		name := namePrefix.FindStringSubmatch(row.text)
		if name != nil && name[2] != "" {
			sources[name[1]] = true
		}
		begins := name != nil && sources[name[1]] || beginsLine(row.text)
		if i == 0 || begins || len(lines[len(lines)-1].text) > maxMessage {
			lines = append(lines, row)
			continue
		}
		open, previous := &lines[len(lines)-1], rows[i-1].text
		text := bare(row.text)
		// In a log that repeats an error, several whole lines have the greatest width.
		beginsTrace := strings.HasPrefix(text, "org.apache.") && ExceptionIn(text) == text
		switch {
		case m.cutsOff(previous) && !strings.HasPrefix(text, "==") && !beginsTrace:
			open.text += row.text
		case m.breaksSentence(bare(open.text), previous, text):
			open.text = strings.TrimRight(open.text, " │") + " " + text
		default:
			lines = append(lines, row)
		}
	}
	return lines
}

func bare(row string) string { return strings.TrimSpace(trimPrefix(trimBorder(row))) }

// beginsLine reports whether a row is certainly not the rest of a wrapped line.
func beginsLine(row string) bool {
	text := bare(row)
	if text == "" || row[0] == '\t' || isStructured(row) {
		return true
	}
	if isFrame(text) || strings.HasPrefix(text, "Caused by") {
		return true
	}
	stamped := strings.ContainsAny(linePrefix.FindString(trimBorder(row)), "|0123456789")
	stamped = stamped || syslogPrefix.MatchString(row)
	markBegin, markEnd := new(Entry).findMark(text)
	marked := markBegin == 0 && markEnd > 0
	return stamped || marked || hasLevel(text[:min(len(text), narrowest)])
}

// cutsOff reports whether a row ends at the last column of a terminal.
func (m margin) cutsOff(row string) bool {
	several := m.lines > 2 && m.width >= narrowest && m.width <= widest
	full := utf8.RuneCountInString(row) == m.width && strings.Contains(row, " ")
	return full && (several || m.width == usualTerminal)
}

// ownLine matches text that is more likely a line of its own than the rest of a sentence.
var ownLine = regexp.MustCompile(`^(?:Exception in |Error\b|=+> |[$#+-] |[\w./-]+: |[\w.]+(?: = |\s?=\s?\S*$)|` +
	`\S+ exited with|kraftd |\S*(?:Exception|Error)(?::|$))`)

// breaksSentence reports whether next continues a line, whose last row is given, after a break between words.
func (m margin) breaksSentence(line, row, next string) bool {
	finished := line == "" || isFrame(line) || strings.ContainsAny(line[len(line)-1:], ".!)]")
	if finished || ownLine.MatchString(next) || isStructured(row) {
		return false
	}
	length := utf8.RuneCountInString(row)
	lacksMessage := strings.HasSuffix(line, ":") && (NamesException(line) || !hasLevel(line))
	if lacksMessage || length >= narrowest && unicode.IsLower(rune(next[0])) {
		return true
	}
	word, _, _ := strings.Cut(next, " ")
	overflows := m.width >= narrowest && m.width <= widestPage && length+1+len(word) > m.width
	return overflows && !strings.HasSuffix(line, ":") && (NamesException(line) || hasLevel(line))
}
