package formula

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A query of Find is a predicate, or several predicates joined by temporal operators:
//
//	query     = sequence
//	sequence  = binary { "then" binary [ "while" binary ] }
//	binary    = or [ ( "until" | "before" | "since" ) or ]
//	or        = and { ( "or" | "||" ) and }
//	and       = unary { ( "and" | "&&" ) unary }
//	unary     = ( "eventually" | "always" | "never" | "next" | "finally" | "not" | "!" ) unary
//	          | "(" query ")" | predicate
//
// Text without a temporal operator is a single expr-lang predicate.

// temporalOperators lists the temporal operators.
var temporalOperators = []string{"then", "while", "until", "before", "since", "eventually", "always", "never", "next", "finally"}

// QuestionError reports an invalid query and the position of the error.
type QuestionError struct {
	Text  string
	At    int // byte
	Cause string
}

func (e *QuestionError) Error() string {
	at := min(e.At, len(e.Text))
	line := strings.Count(e.Text[:at], "\n") + 1
	start := strings.LastIndexByte(e.Text[:at], '\n') + 1
	shown, _, _ := strings.Cut(e.Text[start:], "\n")
	column := utf8.RuneCountInString(e.Text[start:at])
	where := fmt.Sprintf("column %d", column+1)
	if strings.Contains(e.Text, "\n") {
		where = fmt.Sprintf("line %d, %s", line, where)
	}
	return fmt.Sprintf("query: %s (%s)\n | %s\n | %s^", e.Cause, where, shown, strings.Repeat(".", column))
}

// token is a lexical element of a query. The scanner distinguishes only enough to find temporal operators and
// brackets.
type token struct {
	at, end int
	text    string
	word    bool
	depth   int // the number of enclosing brackets; a bracket itself has the outer depth
	time    bool
}

// scan splits a query into tokens. Strings and comments follow the syntax of expr-lang.
func scan(text string) ([]token, error) {
	var list []token
	var open []token
	fail := func(at int, format string, args ...any) ([]token, error) {
		return nil, &QuestionError{text, at, fmt.Sprintf(format, args...)}
	}
	if !utf8.ValidString(text) {
		return nil, &QuestionError{strings.ToValidUTF8(text, "?"), 0, "the query is not valid UTF-8"}
	}
	for i := 0; i < len(text); {
		c, size := utf8.DecodeRuneInString(text[i:])
		t := token{at: i, end: i + size, depth: len(open)}
		switch {
		case unicode.IsSpace(c):
			i += size
			continue
		case strings.HasPrefix(text[i:], "//"):
			comment, _, _ := strings.Cut(text[i:], "\n")
			i += len(comment)
			continue
		case strings.HasPrefix(text[i:], "/*"):
			n := strings.Index(text[i:], "*/")
			if n < 0 {
				return fail(i, "unterminated comment")
			}
			i += n + 2
			continue
		case c == '"' || c == '\'' || c == '`':
			for t.end < len(text) && text[t.end] != byte(c) {
				if text[t.end] == '\\' && c != '`' {
					t.end++
				}
				t.end++
			}
			if t.end >= len(text) {
				return fail(i, "unterminated string")
			}
			t.end++
		case unicode.IsLetter(c) || c == '_' || c == '$':
			for t.end < len(text) {
				d, n := utf8.DecodeRuneInString(text[t.end:])
				if !unicode.IsLetter(d) && !unicode.IsDigit(d) && d != '_' && d != '$' {
					break
				}
				t.end += n
			}
			t.word = true
			name := len(list) > 0 && strings.HasSuffix(list[len(list)-1].text, ".")
			t.time = !name && slices.Contains(temporalOperators, text[i:t.end])
		case strings.ContainsRune("([{", c):
			t.text = string(c)
			open = append(open, t)
			if len(open) > maxNesting {
				return fail(i, "brackets are nested more than %d deep", maxNesting)
			}
		case strings.ContainsRune(")]}", c):
			if len(open) == 0 {
				return fail(i, "%q closes nothing", string(c))
			}
			if want := map[string]string{"(": ")", "[": "]", "{": "}"}[open[len(open)-1].text]; want != string(c) {
				return fail(i, "%q closes %q", string(c), open[len(open)-1].text)
			}
			open = open[:len(open)-1]
			t.depth = len(open)
		default:
			for _, op := range []string{"&&", "||", "??", "?.", "!=", "==", "<=", ">=", "..", "**"} {
				if strings.HasPrefix(text[i:], op) {
					t.end = i + len(op)
					break
				}
			}
		}
		t.text = text[t.at:t.end]
		list = append(list, t)
		i = t.end
	}
	if len(open) > 0 {
		return fail(open[len(open)-1].at, "%q is not closed", open[len(open)-1].text)
	}
	return list, nil
}

// maxNesting limits the nesting depth of brackets and prefix operators.
const maxNesting = 200

// Phrase is a parsed query: an operator with its operands, or a predicate.
type Phrase struct {
	Op      string // "", a temporal operator, "and", "or" or "not"
	Parts   []*Phrase
	Holding []*Phrase // for "then": the condition before part i, or nil
	At      int
	Text    string
}

// parser reads ranges of tokens.
type parser struct {
	text string
	list []token
	deep int
}

// ParseQuestion reads a query.
func ParseQuestion(text string) (*Phrase, error) {
	list, err := scan(text)
	if err != nil {
		return nil, err
	}
	p := &parser{text: text, list: list}
	return p.question(0, len(list))
}

func (p *parser) fail(at int, format string, args ...any) error {
	return &QuestionError{p.text, at, fmt.Sprintf(format, args...)}
}

// place returns the offset of token i, or the end of the text if there is no such token.
func (p *parser) place(i int) int {
	if i < len(p.list) {
		return p.list[i].at
	}
	return len(p.text)
}

// splits returns the indexes of the given operators in a range of tokens, outside brackets.
func (p *parser) splits(lo, hi int, ops ...string) []int {
	var at []int
	for i := lo; i < hi; i++ {
		t := &p.list[i]
		if t.depth == p.list[lo].depth && slices.Contains(ops, t.text) && (t.time || !slices.Contains(temporalOperators, t.text)) {
			at = append(at, i)
		}
	}
	return at
}

func (p *parser) question(lo, hi int) (*Phrase, error) {
	p.deep++
	if p.deep > 4*maxNesting {
		return nil, p.fail(p.place(lo), "operators are nested more than %d deep", 4*maxNesting)
	}
	defer func() { p.deep-- }()
	if lo >= hi {
		return nil, p.missing(lo)
	}
	word := lo + slices.IndexFunc(p.list[lo:hi], func(t token) bool { return t.time })
	if word < lo {
		return p.phrase("", lo, hi), nil
	}
	for _, i := range p.splits(lo, hi, "?", ";") {
		return nil, p.fail(p.place(i), "an operand of a temporal operator that contains %q must be in parentheses", p.list[i].text)
	}
	if at := p.splits(lo, hi, "then"); len(at) > 0 {
		return p.sequence(lo, hi, at)
	}
	if at := p.splits(lo, hi, "while"); len(at) > 0 {
		return nil, p.fail(p.place(at[0]), `"while" must follow a "then": P then Q while R`)
	}
	if at := p.splits(lo, hi, "until", "before", "since"); len(at) > 0 {
		if len(at) > 1 {
			return nil, p.fail(p.place(at[1]), "the precedence of %q and %q is ambiguous: add parentheses", p.list[at[0]].text, p.list[at[1]].text)
		}
		return p.joined(p.list[at[0]].text, lo, hi, at)
	}
	if at := p.splits(lo, hi, "or", "||"); len(at) > 0 {
		return p.joined("or", lo, hi, at)
	}
	if at := p.splits(lo, hi, "and", "&&"); len(at) > 0 {
		return p.joined("and", lo, hi, at)
	}
	first := p.list[lo]
	switch {
	case first.time || first.text == "not" || first.text == "!":
		inner, err := p.question(lo+1, hi)
		if err != nil {
			return nil, err
		}
		op := first.text
		if op == "!" {
			op = "not"
		}
		return p.phrase(op, lo, hi, inner), nil
	case first.text == "(" && p.closes(lo) == hi-1:
		return p.question(lo+1, hi-1)
	}
	return nil, p.fail(p.place(word), "%q cannot be used inside a predicate", p.list[word].text)
}

func (p *parser) missing(at int) error {
	if at > 0 {
		return p.fail(p.place(at), "a predicate is missing after %q", p.list[at-1].text)
	}
	return p.fail(p.place(at), "a predicate is missing")
}

// closes returns the index of the bracket that closes the one at i.
func (p *parser) closes(i int) int {
	for j := i + 1; j < len(p.list); j++ {
		if p.list[j].depth == p.list[i].depth {
			return j
		}
	}
	return -1
}

func (p *parser) phrase(op string, lo, hi int, parts ...*Phrase) *Phrase {
	return &Phrase{Op: op, Parts: parts, At: p.place(lo), Text: p.text[p.place(lo):p.list[hi-1].end]}
}

func (p *parser) joined(op string, lo, hi int, at []int) (*Phrase, error) {
	out := p.phrase(op, lo, hi)
	for _, i := range append(at, hi) {
		part, err := p.question(lo, i)
		if err != nil {
			return nil, err
		}
		out.Parts = append(out.Parts, part)
		lo = i + 1
	}
	return out, nil
}

func (p *parser) sequence(lo, hi int, at []int) (*Phrase, error) {
	out := p.phrase("then", lo, hi)
	for n, i := range append(at, hi) {
		if lo >= i {
			return nil, p.missing(lo)
		}
		end := i
		var holding *Phrase
		if w := p.splits(lo, i, "while"); len(w) > 0 {
			switch {
			case n == 0:
				return nil, p.fail(p.place(w[0]), `"while" must follow a "then": P then Q while R`)
			case len(w) > 1:
				return nil, p.fail(p.place(w[1]), `one "while" for each "then"`)
			}
			var err error
			if holding, err = p.question(w[0]+1, i); err != nil {
				return nil, err
			}
			end = w[0]
		}
		part, err := p.question(lo, end)
		if err != nil {
			return nil, err
		}
		out.Parts, out.Holding = append(out.Parts, part), append(out.Holding, holding)
		lo = i + 1
	}
	return out, nil
}
