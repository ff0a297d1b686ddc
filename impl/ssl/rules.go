package ssl

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"
)

// rule is one of ssl.principal.mapping.rules: DEFAULT, or RULE:pattern/replacement/[LU].
type rule struct {
	// whole matches a complete name, and is nil for DEFAULT. first finds the first match. next finds a match after
	// the first character of its input. In first and next, group 1 is the match.
	whole, first, next *regexp.Regexp
	template           string // for Regexp.Expand
	letterCase         string // L, U or empty
}

var ruleSyntax = regexp.MustCompile(`^(?:DEFAULT|RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?))\s*(?:,|$)`)

func parseRules(text string) (rules []rule, err error) {
	if text == "" {
		return []rule{{}}, nil
	}
	for {
		text = strings.TrimLeft(text, ", \t\r\n")
		if text == "" {
			return rules, nil
		}
		m := ruleSyntax.FindStringSubmatch(text)
		if m == nil {
			return nil, fmt.Errorf("rule %d is neither DEFAULT nor RULE:pattern/replacement/ with an optional L or U", len(rules)+1)
		}
		var r rule
		if strings.HasPrefix(text, "RULE:") {
			if r, err = newRule(m[1], m[2], m[3]); err != nil {
				return nil, fmt.Errorf("rule %d: %w", len(rules)+1, err)
			}
		}
		rules, text = append(rules, r), text[len(m[0]):]
	}
}

// setOperation matches a union or intersection inside a character class, which Go would read as
// ordinary characters.
var setOperation = regexp.MustCompile(`^(?:\\.|[^\\])*?\[(?:\\.|[^\\\]])*(?:\[|&&)`)

func newRule(pattern, replacement, letterCase string) (r rule, err error) {
	const remedy = "rewrite the pattern without lookaround, back references, possessive quantifiers and nested classes"
	plain, err := regexp.Compile(pattern)
	if err != nil {
		return r, fmt.Errorf("%w: %s", err, remedy)
	}
	if setOperation.MatchString(pattern) {
		return r, errors.New("a character class contains [ or &&: " + remedy)
	}
	r.letterCase = letterCase
	for format, to := range map[string]**regexp.Regexp{`^(%s)$`: &r.whole, `(%s)`: &r.first, `(?s:.)(%s)`: &r.next} {
		if *to, err = regexp.Compile(fmt.Sprintf(format, pattern)); err != nil {
			return r, err
		}
	}
	r.template, err = template(replacement, plain)
	return r, err
}

var replacementToken = regexp.MustCompile(`(?s)\\.|\$\d+|\$\{\w+\}|.`)

// template translates a replacement of Java's Matcher. As in Kafka, a reference to a group that the
// pattern lacks is ordinary text.
func template(replacement string, pattern *regexp.Regexp) (string, error) {
	var b strings.Builder
	groups := pattern.NumSubexp()
	for _, token := range replacementToken.FindAllString(replacement, -1) {
		switch {
		case token[0] != '$':
			b.WriteString(strings.ReplaceAll(strings.TrimPrefix(token, `\`), "$", "$$"))
		case strings.HasPrefix(token, "${") && pattern.SubexpIndex(token[2:len(token)-1]) > 0:
			b.WriteString(token)
		case token == "$", token[1] == '{', groups == 0 && token[1] != '0':
			return "", fmt.Errorf(`%s in the replacement names no group of the pattern: write \$ for a dollar sign`, token)
		case int(token[1]-'0') > groups:
			b.WriteString("$" + token)
		default: // consume digits while the number still names a group
			n, rest := 0, token[1:]
			for rest != "" && 10*n+int(rest[0]-'0') <= groups {
				n, rest = 10*n+int(rest[0]-'0'), rest[1:]
			}
			fmt.Fprintf(&b, "${%d}%s", n+1, rest)
		}
	}
	return b.String(), nil
}

// apply returns the name that the rule gives to a distinguished name, or false if it does not match.
func (r *rule) apply(name string) (string, bool) {
	if r.whole == nil {
		return name, true
	}
	if !r.whole.MatchString(name) {
		return "", false
	}
	name = r.replaceAll(name)
	switch r.letterCase {
	case "L":
		name = strings.ToLower(name)
	case "U":
		name = strings.ToUpper(strings.ReplaceAll(name, "ß", "SS"))
	}
	return name, true
}

// replaceAll implements Java's String.replaceAll. Unlike Go, Java also replaces an empty match that directly
// follows another match: RULE:.*/x/ yields xx.
func (r *rule) replaceAll(s string) string {
	var out []byte
	copied := 0
	for from := 0; from <= len(s); {
		pattern, base := r.first, 0
		if from > 0 {
			_, width := utf8.DecodeLastRuneInString(s[:from])
			pattern, base = r.next, from-width
		}
		m := pattern.FindStringSubmatchIndex(s[base:])
		if m == nil {
			break
		}
		out = pattern.ExpandString(append(out, s[copied:base+m[2]]...), r.template, s[base:], m)
		copied, from = base+m[3], base+m[3]
		if m[2] == m[3] {
			_, width := utf8.DecodeRuneInString(s[from:])
			from += max(1, width)
		}
	}
	return string(out) + s[copied:]
}

// mapName applies the first rule that matches.
func mapName(rules []rule, name string) (string, error) {
	for _, r := range rules {
		if mapped, ok := r.apply(name); ok {
			return mapped, nil
		}
	}
	return "", fmt.Errorf("no rule of ssl.principal.mapping.rules matches %s", name)
}
