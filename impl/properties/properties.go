// Package properties reads and writes the text format of java.util.Properties, which Kafka uses for configuration
// files and meta.properties.
//
// Unlike other libraries for this format, [Parse] keeps each entry's line number, so that callers can report where
// an error is. Text is UTF-8, which is how Kafka reads meta.properties. Kafka reads configuration files as ISO
// 8859-1, which is the same for ASCII.
package properties

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/shared/charset"
)

// Entry is a key with its value. If a key occurs twice, the last entry wins.
type Entry struct {
	Key, Value string
	// Line is the 1-based line on which the entry starts.
	Line int
}

// Error describes a syntax error and its 1-based line.
type Error struct {
	Line int
	// Key is the key of the invalid value. Reason quotes part of that value.
	Key    string
	Reason string
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Reason) }

// Parse returns the entries of a text in order. Like Java, it rejects a \u that is not followed by four hexadecimal
// digits. It also rejects invalid UTF-8. It differs from Java in two more ways: a lone backslash on the last line
// is not an entry, and a byte order mark is not part of the first key. The error is an [*Error].
func Parse(text []byte) ([]Entry, error) {
	var entries []Entry
	// Kafka cannot read UTF-16, in which every other byte of ASCII text is zero, and must be able to use the same files.
	if len(text) >= 6 && (text[2]|text[4] == 0) != (text[3]|text[5] == 0) {
		return nil, &Error{Line: 1, Reason: "is UTF-16: save it as UTF-8"}
	}
	r := reader{rest: string(charset.Decode(text)), line: 1}
	for {
		line, number, ok := r.next()
		if !ok {
			return entries, nil
		}
		if !utf8.ValidString(line) {
			return nil, &Error{Line: number, Reason: "is not UTF-8"}
		}
		key, value := split(line)
		e := Entry{Line: number}
		for _, part := range []struct {
			raw string
			to  *string
		}{{key, &e.Key}, {value, &e.Value}} {
			var bad string
			*part.to, bad = unescape(part.raw)
			if bad != "" {
				return nil, &Error{number, e.Key, fmt.Sprintf("%q is not a valid \\u escape: want four hexadecimal digits", bad)}
			}
		}
		entries = append(entries, e)
	}
}

// reader joins physical lines into logical lines.
type reader struct {
	rest string
	line int // the line number at the start of rest
}

// next returns the next logical line that is neither blank nor a comment, still escaped, and the number of its
// first physical line. A line that ends with an odd number of backslashes continues on the next line.
func (r *reader) next() (line string, number int, ok bool) {
	for r.rest != "" {
		number = r.line
		var whole strings.Builder
		natural := r.natural()
		for continued(natural) && !(whole.Len() == 0 && comment(natural)) {
			whole.WriteString(natural[:len(natural)-1])
			natural = r.natural()
		}
		if whole.Len() == 0 && comment(natural) {
			continue
		}
		whole.WriteString(natural)
		if whole.Len() > 0 {
			return whole.String(), number, true
		}
	}
	return "", 0, false
}

const space = " \t\f"

func comment(line string) bool { return line != "" && (line[0] == '#' || line[0] == '!') }

// natural consumes one physical line, and returns it without leading white space or the line ending.
func (r *reader) natural() string {
	i := strings.IndexAny(r.rest, "\r\n")
	if i < 0 {
		line := strings.TrimLeft(r.rest, space)
		r.rest = ""
		return line
	}
	line := strings.TrimLeft(r.rest[:i], space)
	if strings.HasPrefix(r.rest[i:], "\r\n") {
		i++
	}
	r.rest = r.rest[i+1:]
	r.line++
	return line
}

// continued reports whether a line ends with an odd number of backslashes. At the end of the text, such a backslash
// is dropped.
func continued(line string) bool {
	n := len(line) - len(strings.TrimRight(line, `\`))
	return n%2 == 1
}

// split cuts a logical line at the first '=', ':' or white space that is not escaped.
func split(line string) (key, value string) {
	end := len(line)
	for i := 0; i < len(line); i++ {
		if line[i] == '\\' {
			i++
		} else if strings.IndexByte("=:"+space, line[i]) >= 0 {
			end = i
			break
		}
	}
	value = strings.TrimLeft(line[end:], space)
	if value != "" && (value[0] == '=' || value[0] == ':') {
		value = strings.TrimLeft(value[1:], space)
	}
	return line[:end], value
}

// unescape replaces escape sequences, and returns any malformed sequence as bad. A \u is a UTF-16 code unit; an
// unpaired surrogate becomes U+FFFD.
func unescape(s string) (_ string, bad string) {
	if !strings.Contains(s, `\`) {
		return s, ""
	}
	var units []uint16
	for i := 0; i < len(s); {
		if s[i] != '\\' {
			r, n := utf8.DecodeRuneInString(s[i:])
			units = utf16.AppendRune(units, r)
			i += n
			continue
		}
		i++ // a backslash is never the last byte; see continued
		switch s[i] {
		case 'u':
			digits := s[i+1 : min(i+5, len(s))]
			n, err := strconv.ParseUint(digits, 16, 16)
			if err != nil || len(digits) < 4 {
				return "", s[i-1 : min(i+5, len(s))]
			}
			units = append(units, uint16(n))
			i += 5
		case 't', 'n', 'r', 'f':
			units = append(units, uint16("\t\n\r\f"[strings.IndexByte("tnrf", s[i])]))
			i++
		default: // copy any other byte, even part of a multibyte rune
			r, n := utf8.DecodeRuneInString(s[i:])
			units = utf16.AppendRune(units, r)
			i += n
		}
	}
	return string(utf16.Decode(units)), ""
}

// Append appends a line for each entry, in the order of the keys. Parse reads the
// same entries from it.
func Append(dst []byte, entries []Entry) []byte {
	entries = slices.Clone(entries)
	slices.SortStableFunc(entries, func(a, b Entry) int { return strings.Compare(a.Key, b.Key) })
	for _, e := range entries {
		dst = appendEscaped(dst, e.Key, true)
		dst = append(dst, '=')
		dst = appendEscaped(dst, e.Value, false)
		dst = append(dst, '\n')
	}
	return dst
}

// appendEscaped escapes text as Properties.store does. It escapes all spaces in a key, but only a leading space in
// a value.
func appendEscaped(dst []byte, s string, key bool) []byte {
	if rest, marked := strings.CutPrefix(s, "\ufeff"); marked && key { // Parse would drop a byte order mark
		dst, s = append(dst, `\uFEFF`...), rest
	}
	for i := 0; i < len(s); i++ {
		switch c := s[i]; c {
		case '\t', '\n', '\r', '\f':
			dst = append(dst, '\\', "tnrf"[strings.IndexByte("\t\n\r\f", c)])
		case '\\', '=', ':', '#', '!':
			dst = append(dst, '\\', c)
		case 0: // Parse would take zero bytes for UTF-16
			dst = append(dst, `\u0000`...)
		case ' ':
			if key || i == 0 {
				dst = append(dst, '\\')
			}
			dst = append(dst, c)
		default:
			dst = append(dst, c)
		}
	}
	return dst
}
