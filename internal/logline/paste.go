package logline

import (
	"html"
	"os"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/traces/event/ndjson"
)

// MaxPaste is the size of the largest file that is read as a paste, and maxMessage the size that is kept of a message.
const MaxPaste, maxMessage = 128 << 10, 4 << 10

const (
	timeOfDay  = `\d\d:\d\d:\d\d`
	javaFrame  = `at (?:[\w$./@-]+\.[\w$<>]+\(|[a-z./]+\.[A-Z][\w$.<>]*$)`
	JavaLogger = `\((?:[a-z]\w*\.)+(?:[A-Z][\w$]*|logger)\)`
)

var (
	// LevelWord matches a level in a line of any origin, and AnyException an exception with or without its package.
	LevelWord    = regexp.MustCompile(`(?:^|[\s\[|])(TRACE|DEBUG|INFO|WARN|WARNING|ERROR|FATAL)[\s\]:|]+`)
	AnyException = regexp.MustCompile(`\b(?:[a-z]\w*\.)*([A-Z][\w$]*(?:Exception|Error|TerseFailure))(?:\$\w+)?(?:: *(.*)|$)`)
	// markup matches colours, whose escape character may be lost or spelled out, and the tags of web pages.
	markup = regexp.MustCompile(`(?:\x1b|\^\[|␛|\x{fffd}|\\u001[bB]|\\x1[bB]|[\\#]033)?\[\d\d?(?:;\d+)*m|\x1b\[[\d;]*[A-Za-z]|</?(?:pre|code|p)>`)
	// escapes undoes the quoting of JSON, test frameworks and syslog. It would damage a line with a windowsPath.
	escapes     = strings.NewReplacer(`\r`, "", `\n`, "\n", `\t`, " ", `\"`, `"`, `\u003d`, "=", `\u003c`, "<", `\u003e`, ">", `\u0027`, "'", "#012", "\n", "#011", " ", "<br>", "\n")
	windowsPath = regexp.MustCompile(`\b[A-Za-z]:\\[\w\\]|\\tmp\\`)
	// linePrefix matches what forums, Compose, Kubernetes, the journal and layouts put before a message, in any order.
	linePrefix = regexp.MustCompile(`^(?:[\s>│*\x60]+|[\w.-]+\s*\|(?:\s|$)|\[pod/\S+\]|\{"log": ?"|STD(?:OUT|ERR):|(?:.{0,30}` + timeOfDay + `\S* \S+ )?[\w.@-]+\[\d+\]:|` +
		`\[?\d{4}[-/]\d\d[-/]\d\d[T ]` + timeOfDay + `\S*(?: std(?:out|err) [FP])?|(?:[\w-]+ )?` + timeOfDay + `\S*)+`)
	lineSuffix = regexp.MustCompile(`(?:[\s│*\x60]|", ?"\w+": ?.*|"\}+,?)+$`)
	// container matches the name that Compose puts before a line, and kafkaName the names that people give to nodes.
	container = regexp.MustCompile(`^\W*([a-z][\w.-]*)\s+\|\s`)
	kafkaName = regexp.MustCompile(`kafka|broker|controller|kraft`)
	// lostBreak matches the text that begins a line, and in its group the text that ends one.
	lostBreak = regexp.MustCompile(`\b` + javaFrame + `|Caused by: |Suppressed: |Exception in thread |\[\d{4}-\d\d-\d\d ` + timeOfDay + `|===> |\bkafka ` + timeOfDay + `\.\d|` +
		`\.\.\. \d+ more|Command \[|\s[\w.-]+ +\| |(` + JavaLogger + `|\(\w+\.(?:java|scala):\d+\))`)
	// newLine matches the lines that do not continue a wrapped one.
	newLine = regexp.MustCompile(`^(?:at |\.\.\. |Caused by|Exception in |Error\b|=+> |[$#+-] |[\w./-]+: |[\w.]+ ?= ?\S*$|\S+ exited with)|^\S*(?:Exception|Error)(?::|$)`)
)

// PastedLine is a message, with the number of the line on which it begins.
type PastedLine struct {
	Text   string
	Number int64
}

// PastedLines returns the lines of a small file as Kafka and its scripts wrote them: without prefixes and colours, with
// wrapped lines joined and lost line breaks restored. It omits the lines of other programs' containers.
func PastedLines(f bundle.File) (lines []PastedLine) {
	raw := rawLines(f)
	ofKafka := map[string]bool{}
	for _, l := range raw {
		if m := container.FindStringSubmatch(l.Text); m != nil && kafkaName.MatchString(l.Text) && (kafkaName.MatchString(m[1]) || strings.Contains(l.Text, "(kafka.")) {
			ofKafka[m[1]] = true
		}
	}
	for _, l := range unwrap(raw) {
		if m := container.FindStringSubmatch(l.Text); m != nil && len(ofKafka) > 0 && !ofKafka[m[1]] {
			continue
		}
		broken := lostBreak.ReplaceAllStringFunc(trimLine(l.Text), func(match string) string {
			if match[0] == '(' {
				return match + "\n"
			}
			return "\n" + match
		})
		for text := range strings.SplitSeq(broken, "\n") {
			if text = trimLine(text); text != "" {
				lines = append(lines, PastedLine{strings.ToValidUTF8(text[:min(len(text), maxMessage)], ""), l.Number})
			}
		}
	}
	return lines
}

func trimLine(text string) string {
	return lineSuffix.ReplaceAllString(linePrefix.ReplaceAllString(text, ""), "")
}

// rawLines returns the decoded lines of a file that are not blank. The log reader reports any error.
func rawLines(f bundle.File) (lines []PastedLine) {
	file, err := os.Open(f.Path)
	if err != nil {
		return nil
	}
	defer file.Close()
	in, err := ndjson.NewLines(file, f.Name)
	if err != nil {
		return nil
	}
	defer in.Close()
	for size := 0; ; {
		b, err := in.Next()
		if size += len(b); size > MaxPaste || slices.Contains(b, 0) {
			return nil
		} else if err != nil {
			return lines
		}
		whole := strings.ReplaceAll(html.UnescapeString(markup.ReplaceAllString(strings.ToValidUTF8(string(b), ""), "")), "\u00a0", " ")
		if !windowsPath.MatchString(whole) {
			whole = escapes.Replace(whole)
		}
		for text := range strings.SplitSeq(whole, "\n") {
			if text = strings.TrimRight(text, "\r"); strings.TrimSpace(text) != "" {
				lines = append(lines, PastedLine{text, in.Line()})
			}
		}
	}
}

// unwrap joins the lines that a terminal has wrapped at its last column, or a page between words.
func unwrap(raw []PastedLine) (lines []PastedLine) {
	const narrowest, widestPage, widest = 50, 100, 250
	width, full := 0, 0 // full counts the lines of that width
	for _, l := range raw {
		if n := utf8.RuneCountInString(l.Text); n > width {
			width, full = n, 1
		} else if n == width {
			full++
		}
	}
	for i, l := range raw {
		text := trimLine(l.Text)
		if i == 0 || text == "" || len(lines[len(lines)-1].Text) > maxMessage || strings.ContainsFunc(linePrefix.FindString(l.Text), func(r rune) bool { return r == '|' || unicode.IsDigit(r) }) {
			lines = append(lines, l)
			continue
		}
		open := &lines[len(lines)-1]
		before, length := trimLine(open.Text), utf8.RuneCountInString(raw[i-1].Text)
		word, _, _ := strings.Cut(text, " ")
		atEdge := width >= narrowest && width <= widest && length+1+len(word) > width
		unfinished := before != "" && !strings.HasPrefix(before, "at ") && !strings.ContainsAny(before[len(before)-1:], ".!)]")
		switch at := LevelWord.FindStringIndex(text); {
		case at != nil && at[0] < narrowest, strings.HasPrefix(text, "at "), strings.HasPrefix(text, "Caused by"):
			lines = append(lines, l)
		case atEdge && length == width && (full > 2 || width == 80) && !strings.HasPrefix(text, "==") && strings.Contains(raw[i-1].Text, " "):
			open.Text += l.Text
		case unfinished && !newLine.MatchString(text) && (strings.HasSuffix(before, ":") || length >= narrowest && unicode.IsLower(rune(text[0])) || atEdge && width <= widestPage && (AnyException.MatchString(before) || LevelWord.MatchString(before))):
			open.Text = strings.TrimRight(open.Text, " │") + " " + text
		default:
			lines = append(lines, l)
		}
	}
	return lines
}
