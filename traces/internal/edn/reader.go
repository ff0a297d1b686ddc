package edn

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/quorate/quorate/traces/event/ndjson"
)

// Limits of one form.
const (
	MaxForm  = 1 << 20 // bytes
	MaxDepth = 100     // maximum nesting of forms
)

// Reader reads the forms of a file.
type Reader struct {
	in       *bufio.Reader
	name     string
	at, line int64 // offset and line of the next byte
	begin    int64 // the offset and line of the current form
	beginsAt int64
	end      byte // the bracket that closes the list or vector around all forms, or 0
	some     bool // a form was read
	room     []byte
}

// NewReader returns a reader of r. The name appears in errors.
func NewReader(r io.Reader, name string) *Reader {
	return &Reader{in: bufio.NewReader(r), name: name, line: 1}
}

// Wrap adds the file, line and byte to an error in the last form.
func (r *Reader) Wrap(err error) error {
	at := r.At()
	at.Err = err
	return &at
}

// At returns the position of the last form.
func (r *Reader) At() ndjson.FileError {
	return ndjson.FileError{Name: r.name, Line: r.beginsAt, Offset: r.begin}
}

// Next returns the next form, or io.EOF.
func (r *Reader) Next() (Value, error) {
	for {
		c, err := r.skip()
		r.begin, r.beginsAt = r.at-1, r.line
		switch {
		case err == io.EOF && r.end > 0:
			return Value{}, r.Wrap(fmt.Errorf("unexpected end of file: missing %q", r.end))
		case err != nil:
			return Value{}, err
		case r.end > 0 && c == r.end:
			if _, err := r.skip(); err != io.EOF {
				return Value{}, r.fault("unexpected data after the final %q", c)
			}
			return Value{}, io.EOF
		case !r.some && (c == '(' || c == '['):
			r.end = closing[c]
			r.some = true
			continue
		}
		r.some = true
		v, err := r.form(c, 0)
		if err == errDiscarded {
			continue
		}
		return v, err
	}
}

var closing = map[byte]byte{'(': ')', '[': ']', '{': '}'}

// errDiscarded is returned for a form that #_ discards.
var errDiscarded = errors.New("discarded")

// fault returns an error at the last byte read.
func (r *Reader) fault(format string, args ...any) error {
	return &ndjson.FileError{Name: r.name, Line: r.line, Offset: max(r.at-1, 0), Err: fmt.Errorf(format, args...)}
}

func (r *Reader) byte() (byte, error) {
	c, err := r.in.ReadByte()
	if err != nil {
		if err != io.EOF {
			err = r.fault("%w", err)
		}
		return 0, err
	}
	r.at++
	if c == '\n' {
		r.line++
	}
	return c, nil
}

// back unreads the last byte.
func (r *Reader) back(c byte) {
	r.in.UnreadByte() // never fails after ReadByte
	r.at--
	if c == '\n' {
		r.line--
	}
}

func space(c byte) bool { return c == ' ' || c == ',' || '\t' <= c && c <= '\r' }

// skip returns the first byte after spaces and comments.
func (r *Reader) skip() (byte, error) {
	for comment := false; ; {
		c, err := r.byte()
		switch {
		case err != nil:
			return 0, err
		case comment:
			comment = c != '\n'
		case c == ';':
			comment = true
		case !space(c):
			return c, nil
		}
	}
}

// form reads the form that begins with c.
func (r *Reader) form(c byte, depth int) (Value, error) {
	switch {
	case depth > MaxDepth:
		return Value{}, r.fault("forms are nested more than %d deep", MaxDepth)
	case r.at-r.begin > MaxForm:
		return Value{}, r.fault("the form is longer than %d bytes", MaxForm)
	}
	switch c {
	case '(':
		return r.items(List, ')', depth)
	case '[':
		return r.items(Vector, ']', depth)
	case '{':
		v, err := r.items(Map, '}', depth)
		if err == nil && len(v.Items)%2 > 0 {
			err = r.fault("the last key of the map has no value")
		}
		return v, err
	case '"':
		text, err := r.text()
		return Value{Kind: String, Text: text}, err
	case '#':
		return r.dispatch(depth)
	case ')', ']', '}':
		return Value{}, r.fault("want a form, found %q", c)
	}
	word, err := r.word(c)
	v := Value{Text: word}
	switch {
	case err != nil:
		return v, err
	case word == "nil":
		v.Text = ""
	case c == ':':
		v.Kind = Keyword
	case c == '\\':
		v.Kind = Char
	case '0' <= c && c <= '9' || (c == '-' || c == '+') && len(word) > 1 && '0' <= word[1] && word[1] <= '9':
		v.Kind, v.Text = Number, numberText(word)
	default:
		v.Kind = Symbol
	}
	return v, nil
}

// numberText returns the text that equal numbers share. An integer equals no floating-point number.
func numberText(word string) string {
	text := strings.TrimRight(strings.TrimPrefix(word, "+"), "NM")
	if text == "-0" {
		return "0"
	}
	if !strings.ContainsAny(text, ".eE") {
		return text
	}
	if strings.HasSuffix(word, "M") { // exact, and so not rounded
		if strings.ContainsAny(text, "eE") {
			return text
		}
		return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return text
	}
	if text = strconv.FormatFloat(f, 'g', -1, 64); !strings.ContainsAny(text, ".e") {
		text += ".0"
	}
	return text
}

// items reads the forms up to a closing bracket.
func (r *Reader) items(kind Kind, end byte, depth int) (Value, error) {
	v := Value{Kind: kind}
	if kind == Map {
		v.Items = make([]Value, 0, 8)
	}
	for {
		c, err := r.within()
		if err != nil || c == end {
			return v, err
		}
		item, err := r.form(c, depth+1)
		if err == errDiscarded {
			continue
		} else if err != nil {
			return v, err
		}
		v.Items = append(v.Items, item)
	}
}

// within is like skip, but the end of the file is an error.
func (r *Reader) within() (byte, error) {
	c, err := r.skip()
	if err == io.EOF {
		err = r.Wrap(errors.New("unexpected end of file in the form that begins here"))
	}
	return c, err
}

// dispatch reads the form after a #: a set, a discarded form, a symbolic number, or a tag and its value.
func (r *Reader) dispatch(depth int) (Value, error) {
	c, err := r.within()
	switch {
	case err != nil:
		return Value{}, err
	case c == '{':
		return r.items(Set, '}', depth)
	case c == '"': // a pattern
		text, err := r.text()
		return Value{Kind: Tagged, Items: []Value{{Kind: String, Text: text}}}, err
	case c == '#':
		word, err := r.word(c)
		return Value{Kind: Number, Text: "#" + word}, err
	}
	tag := "_"
	if c != '_' {
		if tag, err = r.word(c); err != nil {
			return Value{}, err
		}
	}
	for {
		if c, err = r.within(); err != nil {
			return Value{}, err
		}
		v, err := r.form(c, depth+1)
		switch {
		case err == errDiscarded:
			continue
		case err == nil && tag == "_":
			err = errDiscarded
		}
		return Value{Kind: Tagged, Text: tag, Items: []Value{v}}, err
	}
}

// word reads from c up to the next space or bracket.
func (r *Reader) word(c byte) (string, error) {
	b := append(r.room[:0], c)
	defer func() { r.room = b }()
	for {
		c, err := r.byte()
		switch {
		case err == io.EOF:
			return r.valid(b)
		case err != nil:
			return "", err
		case (space(c) || strings.IndexByte(`()[]{}";`, c) >= 0) && string(b) != `\`:
			r.back(c)
			return r.valid(b)
		case len(b) > MaxForm:
			return "", r.fault("the form is longer than %d bytes", MaxForm)
		}
		b = append(b, c)
	}
}

func (r *Reader) valid(b []byte) (string, error) {
	if !utf8.Valid(b) {
		return "", r.fault("the text is not valid UTF-8")
	}
	return string(b), nil
}

// text reads a string after its opening quote.
func (r *Reader) text() (string, error) {
	var b []byte
	for {
		c, err := r.byte()
		switch {
		case err == io.EOF:
			return "", r.Wrap(errors.New("unexpected end of file in a string of the form that begins here"))
		case err != nil:
			return "", err
		case len(b) > MaxForm:
			return "", r.fault("the form is longer than %d bytes", MaxForm)
		case c == '"':
			return r.valid(b)
		case c != '\\':
			b = append(b, c)
			continue
		}
		if c, err = r.byte(); err != nil {
			continue // the byte is read again
		}
		at := strings.IndexByte(`tnrbf"\`, c)
		if c != 'u' && at < 0 {
			return "", r.fault(`unknown escape sequence: \%c`, c)
		} else if c != 'u' {
			b = append(b, "\t\n\r\b\f\"\\"[at])
			continue
		}
		var hex [4]byte
		for i := range hex {
			hex[i], _ = r.byte() // at the end of the file, the invalid digit causes an error below
		}
		n, err := strconv.ParseUint(string(hex[:]), 16, 16)
		if err != nil || utf16.IsSurrogate(rune(n)) {
			return "", r.fault(`invalid \u escape`)
		}
		b = append(b, string(rune(n))...)
	}
}
