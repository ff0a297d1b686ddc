package logline

// This file has one entry of a log.

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Entry is one entry of a log.
type Entry struct {
	File string
	// Source is the container, pod or service that wrote the entry, if the file names one.
	Source string
	Line   int64 // from 1
	Row    int64 // the line number, counted across the node's files
	Node   int32 // the node that wrote the entry, or -1
	// Context is the word before the node's id, such as RaftManager.
	Context string
	// Level is TRACE, DEBUG, INFO, WARN, ERROR or FATAL, and Logger the name of the class. They are empty if the
	// layout omits them.
	Level, Logger string
	Text          string
	// When is the date of the entry in nanoseconds since 1970, 0 if it has none.
	When int64
	// Undated is set if the field When was copied from a neighbouring entry, and serves only for ordering.
	Undated bool
	// Unlogged is set for a line that no logger wrote, but a start script, a tool or the JVM.
	Unlogged bool
	// QuotesClient is set if the end of Text was omitted, because a client may have chosen it.
	QuotesClient bool
	StackTrace
	// LastLine is the line of the last exception, if that has a line of its own.
	LastLine int64
	// Attributes holds the key=value pairs of an entry logged by kraftd, or the settings that Kafka lists.
	Attributes map[string]string
}

// Place returns a line that has only the file, the number and the time of l.
func (l *Entry) Place() Entry {
	return Entry{File: l.File, Line: l.Line, When: l.When, Undated: l.Undated}
}

func (l *Entry) Fail(format string, args ...any) error {
	return &Error{File: l.File, Line: l.Line, Err: fmt.Errorf(format, args...)}
}

// Error is an error in a line of a log.
type Error struct {
	File string
	Line int64
	Err  error
}

func (e *Error) Error() string { return fmt.Sprintf("%s:%d: %v", e.File, e.Line, e.Err) }

// Unwrap returns the underlying error.
func (e *Error) Unwrap() error { return e.Err }

// Digits returns the number at the beginning of s, with its sign.
func Digits(s string) string {
	n := 0
	for n < len(s) && (s[n] >= '0' && s[n] <= '9' || n == 0 && s[n] == '-') {
		n++
	}
	return s[:n]
}

// Fields reads numbers from the output of Java's toString. It keeps the first error.
type Fields struct {
	Text string
	Err  error
}

// From drops everything before a mark.
func (f *Fields) From(mark string) *Fields {
	if _, rest, found := strings.Cut(f.Text, mark); found {
		f.Text = rest
	} else if f.Err == nil {
		f.Err = fmt.Errorf("the line does not contain %q", mark)
	}
	return f
}

func (f *Fields) Has(mark string) bool { return strings.Contains(f.Text, mark) }

func (f *Fields) int(key string, bits int) int64 {
	_, rest, found := strings.Cut(f.Text, key)
	n, err := strconv.ParseInt(Digits(rest), 10, bits)
	if f.Err == nil && (!found || err != nil) {
		f.Err = fmt.Errorf("no number after %q", key)
	}
	return n
}

func (f *Fields) Int64(key string) int64 { return f.int(key, 64) }
func (f *Fields) Int32(key string) int32 { return int32(f.int(key, 32)) }
func (f *Fields) Int16(key string) int16 { return int16(f.int(key, 16)) }

// OffsetAndEpoch parses OffsetAndEpoch(offset=1, epoch=2). Since Kafka 4.x the class is a Java record, and is
// printed with square brackets.
func (f *Fields) OffsetAndEpoch() (offset int64, epoch int32) {
	mark := "OffsetAndEpoch("
	if f.Has("OffsetAndEpoch[") {
		mark = "OffsetAndEpoch["
	}
	f.From(mark)
	return f.Int64("offset="), f.Int32("epoch=")
}

func (f *Fields) Bool(key string) bool {
	_, rest, found := strings.Cut(f.Text, key)
	yes, no := strings.HasPrefix(rest, "true"), strings.HasPrefix(rest, "false")
	if f.Err == nil && (!found || !yes && !no) {
		f.Err = fmt.Errorf("want true or false after %q", key)
	}
	return yes
}

// Moment converts the time of an entry. It returns the zero time for 0.
func Moment(when int64) time.Time {
	if when == 0 {
		return time.Time{}
	}
	return time.Unix(0, when).UTC()
}
