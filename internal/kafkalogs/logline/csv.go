package logline

// This file reads the CSV export of a log search.

import (
	"cmp"
	"encoding/csv"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/shared/dates"
)

// table reads the CSV export of a log search: a header, and a row for each line or entry.
type table struct {
	comma rune
	// These are column numbers. time and level are -1 if there is no such column.
	message, time, level int
	sources              []int
	// record holds the lines of a row that a quoted line break continues, from the line begun on.
	record       strings.Builder
	begun        int64
	inQuotes     bool
	rows         []row
	bufferedSize int
}

type row struct {
	source string
	numbered
}

// maxHeaderLine is the last line that may be the header. Blank lines, or "sep=;", may precede it.
const maxHeaderLine = 3

// maxReversed is the size of the largest export that is put in order if its newest row comes first.
const maxReversed = 32 << 20

// newTable returns the table that a file's first line begins, or nil if that line is no header with a message column.
func newTable(header string) *table {
	if len(header) > Longest || dates.Last(header) != 0 {
		return nil
	}
	for _, comma := range ",;\t" {
		t := &table{comma: comma, message: -1, time: -1, level: -1}
		names := t.split(header)
		for i, name := range names {
			name = strings.ToLower(strings.TrimSpace(name))
			name = strings.ReplaceAll(strings.TrimSuffix(name, ".name"), " ", "_")
			name = name[strings.LastIndexByte(name, '.')+1:]
			switch {
			case slices.Contains(messageKeys, name), name == "content":
				t.message = i
			case slices.Contains(dateKeys, strings.Trim(name, "@_")):
				t.time = i
			case name == "level":
				t.level = i
			case slices.Contains(sourceFields, name):
				t.sources = append(t.sources, i)
			}
		}
		if t.message >= 0 && len(names) > 1 {
			return t
		}
	}
	return nil
}

func (t *table) split(record string) []string {
	r := csv.NewReader(strings.NewReader(record))
	r.Comma, r.LazyQuotes = t.comma, true
	cells, _ := r.Read() // with lazy quotes, only an empty record fails
	return cells
}

// add takes a line of the file.
func (t *table) add(n numbered, to *streams) {
	if t.record.Len() == 0 {
		t.begun = n.line
	}
	t.record.WriteString(strings.TrimRight(n.text, "\r\n") + "\n")
	t.inQuotes = t.inQuotes != (strings.Count(n.text, `"`)%2 == 1)
	if t.inQuotes && t.record.Len() < maxObject {
		return
	}
	cells := t.split(t.record.String())
	t.bufferedSize += t.record.Len()
	t.record.Reset()
	t.inQuotes = false
	cell := func(i int) string {
		if i < 0 || i >= len(cells) {
			return ""
		}
		return cells[i]
	}
	r := row{numbered: numbered{cell(t.message), t.begun}}
	for _, i := range t.sources {
		r.source += cell(i) + "/"
	}
	if first, _, _ := strings.Cut(r.text, "\n"); cell(t.level) != "" && !hasLevel(first) && !isFrame(first) && ExceptionIn(first) != first {
		r.text = cell(t.time) + " " + strings.ToUpper(cell(t.level)) + " " + r.text
	}
	t.rows = append(t.rows, r)
	if t.bufferedSize > maxReversed {
		t.flush(to)
	}
}

// flush passes the buffered rows on, the oldest first.
func (t *table) flush(to *streams) {
	var first, last int64
	for _, r := range t.rows {
		if when := dates.Last(r.text[:min(len(r.text), longestMark)]); when != 0 {
			first, last = cmp.Or(first, when), when
		}
	}
	if first > last {
		slices.Reverse(t.rows)
	}
	for _, r := range t.rows {
		for line := range strings.SplitSeq(r.text, "\n") {
			to.add(r.source, numbered{line, r.line})
		}
	}
	t.rows, t.bufferedSize = nil, 0
}
