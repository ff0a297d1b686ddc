package ndjson

import (
	"bytes"
	"fmt"
	"math"
	"unicode/utf8"
)

// Error is an error in a line, with its field and byte.
type Error struct {
	// Field is the path of the field, as in recv.conn.from; empty for the line.
	Field string
	// Offset is the byte offset of the error in the line.
	Offset int
	// Msg describes the expected and the actual input.
	Msg string
	// Torn is set if the line is a prefix of a well-formed line, as when its writer was killed.
	Torn bool
}

// Error returns the field, the cause and the byte offset.
func (e *Error) Error() string {
	if e.Field == "" {
		return fmt.Sprintf("%s (byte %d of the line)", e.Msg, e.Offset)
	}
	return fmt.Sprintf("%s: %s (byte %d of the line)", e.Field, e.Msg, e.Offset)
}

// Scanner parses one line. After the first error, every call does nothing and returns a zero value, so a decoder
// checks for errors only once. Read an object like this:
//
//	s.Object()
//	for key := s.Key(true); key != nil; key = s.Key(false) {
//		switch string(key) {
//		case "offset":
//			s.Once(&seen, 1<<0)
//			x.Offset = s.Int(0, math.MaxInt64)
//		default:
//			s.Unknown()
//		}
//		if s.Failed() {
//			s.In(key)
//			return
//		}
//	}
type Scanner struct {
	// Cache belongs to the functions that read fields, for example to keep a [Recent] from line to line.
	Cache any

	b       []byte
	i       int
	err     *Error
	scratch []byte
	names   map[string]string
	// recentNames is a faster cache of names.
	recentNames [64]string
	common      [256]string // names without escapes, by a hash
}

// Reset starts parsing a line, given without its newline.
func (s *Scanner) Reset(line []byte) {
	s.b, s.i, s.err = line, 0, nil
}

// Failed reports whether there was an error.
func (s *Scanner) Failed() bool { return s.err != nil }

// Err returns the first error, or nil.
func (s *Scanner) Err() error {
	if s.err == nil {
		return nil
	}
	return s.err
}

// Fail records an error at the current position.
func (s *Scanner) Fail(format string, args ...any) { s.failAt(s.i, format, args...) }

func (s *Scanner) failAt(at int, format string, args ...any) {
	if s.err == nil {
		s.err = &Error{Offset: at, Msg: fmt.Sprintf(format, args...)}
	}
}

func (s *Scanner) torn() {
	if s.err == nil {
		s.err = &Error{Offset: len(s.b), Msg: "unexpected end of line", Torn: true}
	}
}

// In prefixes the error's path with the name of an enclosing field.
func (s *Scanner) In(name []byte) {
	if s.err.Field == "" {
		s.err.Field = string(name)
	} else if s.err.Field[0] == '[' {
		s.err.Field = string(name) + s.err.Field
	} else {
		s.err.Field = string(name) + "." + s.err.Field
	}
}

// InElement prefixes the error's path with the index in an enclosing array.
func (s *Scanner) InElement(i int) { s.In(fmt.Appendf(nil, "[%d]", i)) }

func (s *Scanner) space() {
	for s.i < len(s.b) {
		switch s.b[s.i] {
		case ' ', '\t', '\r', '\n':
			s.i++
		default:
			return
		}
	}
}

// peek returns the next byte that is not a space. At the end of the line it records an error and returns 0.
func (s *Scanner) peek() byte {
	if s.i < len(s.b) && s.b[s.i] > ' ' {
		return s.b[s.i]
	}
	s.space()
	if s.i == len(s.b) {
		s.torn()
		return 0
	}
	return s.b[s.i]
}

func (s *Scanner) open(c byte, want string) {
	if s.err != nil {
		return
	}
	if got := s.peek(); got == c {
		s.i++
	} else {
		s.want(want, got)
	}
}

// want records an error for an unexpected byte.
func (s *Scanner) want(want string, got byte) {
	if s.err != nil {
		return
	}
	found := fmt.Sprintf("%q", rune(got))
	switch {
	case got == '{':
		found = "an object"
	case got == '[':
		found = "an array"
	case got == '"':
		found = "a string"
	case got == 't' || got == 'f':
		found = "a boolean"
	case got == 'n':
		found = "null"
	case got == '-' || '0' <= got && got <= '9':
		found = "a number"
	}
	s.Fail("want %s, found %s", want, found)
}

// Object enters an object.
func (s *Scanner) Object() { s.open('{', "an object") }

// Array enters an array.
func (s *Scanner) Array() { s.open('[', "an array") }

// Key advances to the next field of an object and returns its raw name. It returns nil at the end of the object or
// after an error. Set first for the first field.
func (s *Scanner) Key(first bool) []byte {
	if !s.more('}', first) {
		return nil
	}
	if got := s.peek(); got != '"' {
		s.want("a field name", got)
		return nil
	}
	start := s.i + 1
	for j := start; j < len(s.b); j++ {
		switch c := s.b[j]; {
		case c == '"':
			s.i = j + 1
			if got := s.peek(); got != ':' {
				s.want("a colon", got)
				return nil
			}
			s.i++
			return s.b[start:j]
		case c == '\\' || c < ' ':
			s.failAt(j, "the field name contains %q", rune(c))
			return nil
		}
	}
	s.torn()
	return nil
}

// Element advances to the next element of an array, and reports whether there is one.
func (s *Scanner) Element(first bool) bool { return s.more(']', first) }

func (s *Scanner) more(end byte, first bool) bool {
	if s.err != nil {
		return false
	}
	switch got := s.peek(); {
	case s.err != nil:
		return false
	case got == end:
		s.i++
		return false
	case first:
		return true
	case got == ',':
		s.i++
		return true
	default:
		s.Fail("want a comma or %q, found %q", rune(end), rune(got))
		return false
	}
}

// Once marks a field as read and fails if it was read before.
func (s *Scanner) Once(seen *uint32, bit uint32) {
	if *seen&bit != 0 {
		s.Fail("duplicate field")
	}
	*seen |= bit
}

// Unknown records an error for a field that is not in the schema.
func (s *Scanner) Unknown() { s.Fail("unknown field") }

// Need records an error if a required field was not read.
func (s *Scanner) Need(seen, bit uint32, name string) {
	if seen&bit == 0 {
		s.failAt(max(s.i-1, 0), "the field %q is missing", name)
	}
}

// Int reads an integer from min to max.
func (s *Scanner) Int(min, max int64) int64 {
	// Nearly all numbers are short and positive, and end at a comma or a bracket.
	rest, v := s.b[s.i:], int64(0)
	for i, c := range rest {
		if c-'0' <= 9 {
			v = v*10 + int64(c-'0')
			continue
		}
		if (c == ',' || c|0x20 == '}') && (i == 1 || uint(i-1) < 18 && rest[0] != '0') && min <= v && v <= max && s.err == nil {
			s.i += i
			return v
		}
		break
	}
	return s.anyInt(min, max)
}

func (s *Scanner) anyInt(min, max int64) int64 {
	if s.err != nil {
		return 0
	}
	got := s.peek()
	start, i := s.i, s.i
	neg := got == '-'
	if neg {
		i++
	}
	if i == len(s.b) {
		s.torn()
		return 0
	}
	if s.b[i] < '0' || s.b[i] > '9' {
		s.want("an integer", got)
		return 0
	}
	digits := i
	var n uint64
	for ; i < len(s.b); i++ {
		c := s.b[i] - '0'
		if c > 9 {
			break
		}
		if n > (math.MaxUint64-9)/10 {
			s.failAt(start, "the number is out of range (%d to %d)", min, max)
			return 0
		}
		n = n*10 + uint64(c)
	}
	switch {
	case i == len(s.b):
		s.torn()
		return 0
	case s.b[digits] == '0' && i > digits+1:
		s.failAt(start, "the number has a leading zero")
		return 0
	case s.b[i] == '.' || s.b[i]|0x20 == 'e':
		s.failAt(start, "want an integer, without fraction or exponent")
		return 0
	}
	v := int64(n)
	bad := n > math.MaxInt64
	if neg {
		v, bad = -v, n > math.MaxInt64+1
	}
	if bad || v < min || v > max {
		s.failAt(start, "%s is out of range (%d to %d)", s.b[start:i], min, max)
		return 0
	}
	s.i = i
	return v
}

// Natural reads an integer that is not negative.
func (s *Scanner) Natural() int64 { return s.Int(0, math.MaxInt64) }

// Int32 reads a 32-bit integer that is greater than or equal to least.
func (s *Scanner) Int32(least int32) int32 { return int32(s.Int(int64(least), math.MaxInt32)) }

// Bool reads true or false.
func (s *Scanner) Bool() bool {
	if s.err != nil {
		return false
	}
	got := s.peek()
	for _, word := range [...]string{"true", "false"} {
		if got != word[0] {
			continue
		}
		for j := range len(word) {
			if s.i+j == len(s.b) {
				s.torn()
				return false
			}
			if s.b[s.i+j] != word[j] {
				s.Fail("want true or false")
				return false
			}
		}
		s.i += len(word)
		return word == "true"
	}
	s.want("a boolean", got)
	return false
}

// Text reads a string. The bytes are valid until the next call.
func (s *Scanner) Text() []byte {
	if s.err != nil {
		return nil
	}
	if got := s.peek(); got != '"' {
		s.want("a string", got)
		return nil
	}
	start := s.i + 1
	escaped, wide := false, false
	for j := start; j < len(s.b); j++ {
		switch c := s.b[j]; {
		case c == '"':
			raw := s.b[start:j]
			s.i = j + 1
			if wide && !utf8.Valid(raw) {
				s.failAt(start, "the string is not valid UTF-8")
				return nil
			}
			if escaped {
				return s.unescape(raw, start)
			}
			return raw
		case c == '\\':
			escaped = true
			j++
		case c < ' ':
			s.failAt(j, "the string contains a control character")
			return nil
		case c >= utf8.RuneSelf:
			wide = true
		}
	}
	s.torn()
	return nil
}

// Version reads a schema version, and fails unless it is want.
func (s *Scanner) Version(want int64) {
	if got := s.Int(math.MinInt64, math.MaxInt64); got != want && !s.Failed() {
		s.Fail("unsupported schema version %d: this program reads only version %d", got, want)
	}
}

// Word reads a string that must be one of words, and returns its index.
func (s *Scanner) Word(words ...string) int {
	rest := s.b[s.i:]
	for i, w := range words {
		if end := len(w) + 1; len(rest) > end && rest[0] == '"' && rest[end] == '"' && string(rest[1:end]) == w && s.err == nil {
			s.i += end + 1
			return i
		}
	}
	text := s.Text()
	for i, w := range words {
		if string(text) == w {
			return i
		}
	}
	if !s.Failed() {
		s.Fail("want %q or %q, found %q", words[0], words[1], text)
	}
	return 0
}

// Name reads a string that many lines repeat, and interns it.
func (s *Scanner) Name() string {
	rest := s.b[s.i:]
	if len(rest) < 2 || rest[0] != '"' || s.err != nil {
		return s.Keep(s.Text())
	}
	raw := rest[1 : 1+max(0, bytes.IndexByte(rest[1:], '"'))]
	if len(raw) == 0 || len(raw) > maxNameLen {
		return s.Keep(s.Text())
	}
	common := &s.common[byte(len(raw))*29+raw[0]*7+raw[len(raw)/2]+raw[len(raw)-1]*3]
	if *common == string(raw) {
		s.i += len(raw) + 2
		return *common
	}
	name := s.Keep(s.Text())
	if s.err == nil && bytes.IndexByte(raw, '\\') < 0 {
		*common = name
	}
	return name
}

// maxNames and maxNameLen bound the table of interned strings.
const maxNames, maxNameLen = 256, 64

// Keep returns text as an interned string.
func (s *Scanner) Keep(text []byte) string {
	if len(text) == 0 {
		return ""
	}
	recent := &s.recentNames[(len(text)*7+int(text[len(text)-1]))%len(s.recentNames)]
	if *recent == string(text) {
		return *recent
	}
	if kept, ok := s.names[string(text)]; ok {
		*recent = kept
		return kept
	}
	name := string(text)
	if s.names == nil || len(s.names) >= maxNames {
		s.names = make(map[string]string)
	}
	if len(name) <= maxNameLen {
		s.names[name] = name
	}
	return name
}

// Hex reads a string of exactly 16 lower-case hexadecimal digits.
func (s *Scanner) Hex() uint64 {
	text := s.Text()
	if s.err != nil {
		return 0
	}
	var v uint64
	for _, c := range text {
		switch {
		case '0' <= c && c <= '9':
			v = v<<4 | uint64(c-'0')
		case 'a' <= c && c <= 'f':
			v = v<<4 | uint64(c-'a'+10)
		default:
			s.failAt(s.i-len(text)-1, "want 16 hexadecimal digits in lower case")
			return 0
		}
	}
	if len(text) != 16 {
		s.failAt(s.i-len(text)-1, "want 16 hexadecimal digits, found %d", len(text))
		return 0
	}
	return v
}

// End records an error if anything other than white space remains.
func (s *Scanner) End() {
	if s.err != nil {
		return
	}
	s.space()
	if s.i < len(s.b) {
		s.Fail("unexpected data after the object")
	}
}
