package config

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/shared/charset"
)

// loginModule is an entry of a JAAS configuration.
type loginModule struct {
	class   string
	options map[string]string
}

// jaasToken returns a pattern that matches one token of Java's StreamTokenizer, as configured for JAAS. The groups
// are: ignored text, a word, the content of "…" and of '…', and any other character.
func jaasToken(letters, singleQuote string) *regexp.Regexp {
	letters += `A-Za-z_$\x{a0}-\x{10ffff}`
	return regexp.MustCompile(`^(?:([\x00-\x20]+|/\*(?s:.*?)(?:\*/|$)|/[^\r\n]*)|([` + letters + `][-0-9.` + letters + `]*)` +
		`|"((?:[^"\\\r\n]|\\(?s:.))*)"?|` + singleQuote + `((?:[^'\\\r\n]|\\(?s:.))*)'?|(?s:(.)))`)
}

// In a file, the JDK allows * in words and has no single quotes.
var valueToken, fileToken = jaasToken("", "'"), jaasToken("*", `\z.`)

var jaasEscape = regexp.MustCompile(`\\(?:[0-3][0-7]{0,2}|[4-7][0-7]?|(?s:.))`)

func unescapeJAAS(escape string) string {
	if n, err := strconv.ParseUint(escape[1:], 8, 8); err == nil {
		return string(rune(n))
	}
	if i := strings.Index("abfnrtv", escape[1:]); i >= 0 {
		return "\a\b\f\n\r\t\v"[i : i+1]
	}
	return escape[1:]
}

// jaasParser reads JAAS text. Its errors never quote the text, which holds passwords.
type jaasParser struct {
	token *regexp.Regexp
	rest  string
	// The current token is either a word or quoted string in text, or a symbol. At the end, symbol is "end".
	text, symbol string
}

func (p *jaasParser) next() {
	for p.rest != "" {
		m := p.token.FindStringSubmatch(p.rest)
		p.rest = p.rest[len(m[0]):]
		if m[1] == "" {
			p.text, p.symbol = m[2]+jaasEscape.ReplaceAllStringFunc(m[3]+m[4], unescapeJAAS), m[5]
			return
		}
	}
	p.text, p.symbol = "", "end"
}

// take consumes the current token if it equals symbol. An empty symbol matches any text token.
func (p *jaasParser) take(symbol string) (text string, ok bool) {
	if text, ok = p.text, p.symbol == symbol; ok {
		p.next()
	}
	return text, ok
}

// module parses one login module, in the form "class flag key=value… ;".
func (p *jaasParser) module() (loginModule, error) {
	class, ok := p.take("")
	if !ok {
		return loginModule{}, errors.New("want the class name of a login module")
	}
	if flag, _ := p.take(""); !slices.Contains([]string{"required", "requisite", "sufficient", "optional"}, strings.ToLower(flag)) {
		return loginModule{}, errors.New(`want "required" after the login module`)
	}
	m := loginModule{class: class, options: map[string]string{}}
	for n := 1; ; n++ {
		if _, ok := p.take(";"); ok {
			return m, nil
		}
		if p.symbol == "end" || p.symbol == "}" {
			return m, errors.New("the login module does not end with a semicolon")
		}
		key, hasKey := p.take("")
		_, equals := p.take("=")
		value, hasValue := p.take("")
		if !hasKey || !equals || !hasValue {
			return m, fmt.Errorf(`option %d of the login module is not name="value"`, n)
		}
		m.options[key] = value
	}
}

// parseJAAS parses a value of sasl.jaas.config, which has exactly one module.
func parseJAAS(text string) (loginModule, error) {
	p := jaasParser{token: valueToken, rest: text}
	p.next()
	m, err := p.module()
	if err == nil && p.symbol != "end" {
		err = errors.New("text follows the semicolon: want exactly one login module")
	}
	return m, err
}

// parseJAASFile parses a JAAS file, whose sections have the form "Name { module… };".
func parseJAASFile(text string) (map[string][]loginModule, error) {
	text = charset.Decode(text)
	p := jaasParser{token: fileToken, rest: text}
	sections := map[string][]loginModule{}
	fail := func(err error) (map[string][]loginModule, error) {
		return nil, fmt.Errorf("line %d: %w", 1+strings.Count(text[:len(text)-len(p.rest)], "\n"), err)
	}
	for p.next(); p.symbol != "end"; {
		name, named := p.take("")
		if _, ok := p.take("{"); !ok || !named {
			return fail(errors.New("want a section, such as KafkaServer {"))
		}
		if sections[name] != nil {
			return fail(errors.New("the section is given twice"))
		}
		for _, closed := p.take("}"); !closed; _, closed = p.take("}") {
			m, err := p.module()
			if err != nil {
				return fail(err)
			}
			sections[name] = append(sections[name], m)
		}
		if _, ok := p.take(";"); !ok {
			return fail(errors.New("the section does not end with a semicolon"))
		}
	}
	return sections, nil
}
