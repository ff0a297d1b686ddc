package timeline

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// Kafka logs many lasting failures as WARN or INFO, and no list of messages covers them. Such lines are grouped by
// template instead, and a group is reported if it continues to the end of the log.

const (
	// A group needs minRepeats lines over at least minSpan, which distinguishes it from the retries of one start or
	// one election. It ends at a pause of maxPause.
	minRepeats = 4
	minSpan    = int64(patience)
	maxPause   = int64(2 * time.Minute)
	// An input of at most maxExcerpt entries that shows no role is an excerpt, which someone chose for its errors.
	maxExcerpt = 100
	// maxTemplates bounds the memory.
	maxTemplates = 10_000
)

// template identifies the lines of a node that differ only in names and numbers.
type template struct {
	node         int32
	words, error string
}

// repetition is the latest group of lines with one template.
type repetition struct {
	first, last, longestPause int64
	count                     int
	file                      string
	line                      int64
	text, exception           string
}

// recurring holds the latest group of each template.
type recurring map[template]*repetition

// errorName matches the name of an exception, or of an error code after a word such as "error".
var errorName = regexp.MustCompile(`\b[A-Z]\w+Exception\b|(?:[Ee]rror|ailed|ailure)[\w ]{0,20}?[ :='"(\[{]+([A-Z]{3,}(?:_[A-Z]+)+)\b`)

// errorOf returns the error that an entry carries, or "".
func errorOf(l *logline.Entry) string {
	if l.Exception != "" {
		class, _, _ := strings.Cut(l.Exception, ":")
		return class
	}
	mentions := strings.Contains(l.Text, "rror") || strings.Contains(l.Text, "ail")
	if strings.Contains(l.Text, "Exception") || mentions && strings.Contains(l.Text, "_") {
		if m := errorName.FindStringSubmatch(diagnosis.WithoutTopics(l.Text[:min(len(l.Text), 1000)])); m != nil {
			return cmp.Or(m[1], m[0])
		}
	}
	if l.Level != "WARN" {
		return ""
	}
	// The words that tell a failure may have followed a client's text.
	if l.QuotesClient || containsAny(diagnosis.WithoutTopics(l.Text), "rror", "ail", "could not", "nable to") {
		return l.Level
	}
	return ""
}

// firstWords returns the first words of a message that consist only of letters.
func firstWords(text string) string {
	var words []string
	for word := range strings.FieldsSeq(text) {
		if strings.ContainsFunc(strings.TrimRight(word, ":,."), func(r rune) bool { return r|0x20 < 'a' || r|0x20 > 'z' }) {
			continue
		}
		words = append(words, word)
		if len(words) == 3 {
			break
		}
	}
	return strings.Clone(strings.Join(words, " "))
}

// add processes an entry. Errors are symptoms already, and kraftd logs a lasting problem only once.
func (r *recurring) add(l *logline.Entry) {
	if l.Level == "ERROR" || l.Level == "FATAL" || l.Level == "DEBUG" || l.Level == "TRACE" || l.Context == logline.Kraftd {
		return
	}
	name := errorOf(l)
	if name == "" {
		return
	}
	key := template{l.Node, firstWords(l.Text), name}
	switch g := (*r)[key]; {
	case g != nil && l.When <= g.last: // the same instant, or a copy of the line in another file
	case g != nil && l.When-g.last < maxPause:
		g.count, g.longestPause, g.last = g.count+1, max(g.longestPause, l.When-g.last), l.When
	default:
		if *r == nil {
			*r = recurring{}
		} else if len(*r) >= maxTemplates {
			maps.DeleteFunc(*r, func(_ template, g *repetition) bool { return g.count < minRepeats || l.When-g.last >= maxPause })
		}
		key.error = strings.Clone(name)
		if len(*r) < maxTemplates {
			(*r)[key] = &repetition{first: l.When, last: l.When, count: 1, file: l.File, line: l.Line, text: logline.Shorten(l.Text), exception: l.Thrown()}
		}
	}
}

// recurringErrors returns the groups that continue to the end, or all groups of an excerpt, and then all groups. It
// omits those that are symptoms of the timeline, or precede their node's last start.
func (t *Builder) recurringErrors(a *Timeline) (list, all []Symptom) {
	excerpt := t.entries <= maxExcerpt && !a.roles
	for key, g := range t.recurring {
		end := t.to
		if n := t.nodes[key.node]; n != nil {
			end = n.end
			if n.started > g.last {
				continue
			}
		}
		// The group continues if the next line is not overdue.
		continues := end-g.last <= 2*g.longestPause && end-g.last <= 3*(g.last-g.first)/int64(g.count) && t.to-g.last < recent
		cause := diagnosis.Classify(g.text + " " + g.exception)
		if cause == diagnosis.Transient || slices.ContainsFunc(a.Signs, func(s Symptom) bool { return s.File == g.file && s.Line == g.line }) {
			continue
		}
		all = append(all, Symptom{
			At: logline.Moment(g.first), Last: logline.Moment(g.last), Node: key.node, Kind: Reported, Peer: -1, Text: g.text, Exception: g.exception,
			Cause: cause, Ongoing: excerpt || g.count >= minRepeats && g.last-g.first >= minSpan && continues, Count: g.count, File: g.file, Line: g.line,
		})
	}
	slices.SortFunc(all, func(a, b Symptom) int {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	return slices.DeleteFunc(slices.Clone(all), func(s Symptom) bool { return !s.Ongoing }), all
}
