package configdef

import (
	"math"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/quorate/quorate/kafka/records"
)

// Brokers parse values with Java's library, which differs from Go's in both directions.

// trim implements Java's String.trim: it removes control characters and spaces, but no other Unicode white space.
func trim(s string) string { return strings.TrimFunc(s, func(r rune) bool { return r <= ' ' }) }

// splitList splits a list as ConfigDef.parseType does. Empty elements are kept.
func splitList(value string) []string {
	value = trim(value)
	if value == "" {
		return nil
	}
	all := strings.Split(value, ",")
	for i, e := range all {
		all[i] = strings.Trim(e, " \t\n\v\f\r")
	}
	return all
}

// Split implements Java's String.split for a plain separator: it trims nothing, and drops trailing empty elements.
func Split(value, separator string) []string {
	all := strings.Split(value, separator)
	for value != "" && len(all) > 0 && all[len(all)-1] == "" {
		all = all[:len(all)-1]
	}
	return all
}

// ParseInt implements Java's Long.parseLong for a number of the given size. Java accepts the digits of any script.
func ParseInt(s string, bits int) (int64, bool) { return records.ParseInt(s, bits) }

var javaDouble = regexp.MustCompile(`^(?:[+-]?(NaN)|([+-]?Infinity)|` +
	`([+-]?(?:(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?|0[xX](?:[[:xdigit:]]+\.?[[:xdigit:]]*|\.[[:xdigit:]]+)[pP][+-]?\d+))[fFdD]?)$`)

// parseDouble implements Java's Double.parseDouble.
func parseDouble(s string) (float64, bool) {
	m := javaDouble.FindStringSubmatch(s)
	if m == nil {
		return 0, false
	}
	f, _ := strconv.ParseFloat(m[1]+m[2]+m[3], 64) // an overflow is infinite in both languages
	return f, true
}

// formatDouble implements Java's Double.toString.
func formatDouble(f float64) string {
	withPoint := func(s string) string {
		if strings.Contains(s, ".") {
			return s
		}
		return s + ".0"
	}
	switch size := math.Abs(f); {
	case math.IsNaN(f) || math.IsInf(f, 0):
		return strings.NewReplacer("+", "", "Inf", "Infinity").Replace(strconv.FormatFloat(f, 'f', -1, 64))
	case size == 0 || size >= 1e-3 && size < 1e7:
		return withPoint(strconv.FormatFloat(f, 'f', -1, 64))
	}
	digits, exponent, _ := strings.Cut(strconv.FormatFloat(f, 'e', -1, 64), "e")
	n, _ := strconv.Atoi(exponent)
	return withPoint(digits) + "E" + strconv.Itoa(n)
}

var javaDuration = regexp.MustCompile(`^([-+]?)[Pp](?:([-+]?\d+)[Dd])?([Tt](?:([-+]?\d+)[Hh])?(?:([-+]?\d+)[Mm])?(?:([-+]?\d+(?:[.,]\d{0,9})?)[Ss])?)?$`)

// validDuration reports whether Duration.parse accepts s, and the duration is not negative.
func validDuration(s string) bool {
	m := javaDuration.FindStringSubmatch(s)
	if m == nil || len(m[3]) == 1 || m[2]+m[3] == "" {
		return false
	}
	seconds, size := 0.0, 0.0
	for i, unit := range []float64{2: 86400, 4: 3600, 5: 60, 6: 1} {
		n, _ := strconv.ParseFloat(strings.Replace(m[i], ",", ".", 1), 64)
		seconds, size = seconds+n*unit, size+math.Abs(n*unit)
	}
	return size < math.MaxInt64 && (seconds == 0 || seconds > 0 == (m[1] != "-"))
}

// patternToken matches the next token of a Java regular expression.
var patternToken = regexp.MustCompile(`(?s)^(?:\\Q.*?(?:\\E|$)|\\[pP](?:\{\w*\}|.)|\\u[[:xdigit:]]{4}|\\x(?:[[:xdigit:]]{2}|\{[[:xdigit:]]+\})|\\0[0-7]|\\.|.)`)

// These patterns match the start of a Java regular expression, outside a character class.
var (
	patternGroup  = regexp.MustCompile(`^\(\?(?:[=!>]|<[=!]|<[a-zA-Z][a-zA-Z0-9]*>|[imsdu]*(?:-[imsdu]+)?[:)])`)
	patternRepeat = regexp.MustCompile(`^(?:[*+?]|\{\d{1,9}\})[?+]?`)
	patternClass  = regexp.MustCompile(`^\[\^?\]?`)
	fixedLength   = regexp.MustCompile(`^[^()*+{\\]*\)`)
)

var posixClasses = strings.Fields("Lower Upper ASCII Alpha Digit Alnum Punct Graph Print Blank Cntrl XDigit Space")

// validPattern reports whether Pattern.compile accepts a regular expression. It replaces the syntax that
// only Java has, and parses the rest as Go does. It rejects a few rare constructs that Java accepts.
func validPattern(pattern string) bool {
	var out strings.Builder
	named, depth := map[string]bool{}, 0 // depth of character classes
	for rest := pattern; rest != ""; {
		token := patternToken.FindString(rest)
		as := token
		switch {
		case token[0] == '\\':
			as = goEscape(token, depth > 0)
		case token == "[":
			token, as = patternClass.FindString(rest), `\w`
			depth++
			if depth == 1 {
				as = "["
			}
			if strings.HasSuffix(token, "]") {
				as += `\]`
			}
		case token == "]" && depth > 0:
			depth--
			if depth > 0 {
				as = `\w`
			}
		case depth > 0:
			if token == "^" || token == ":" {
				as = `\` + token
			} else if strings.HasPrefix(rest, "&&") || token == "-" && (strings.HasPrefix(rest, "-[") || strings.HasSuffix(out.String(), `\w`)) && !strings.HasPrefix(rest, "-]") {
				return false
			}
		case strings.HasPrefix(rest, "(?"):
			token, as = patternGroup.FindString(rest), "(?:"
			behind := token == "(?<=" || token == "(?<!"
			if token == "" || named[token] || behind && !fixedLength.MatchString(rest[len(token):]) {
				return false
			}
			named[token] = len(token) > len("(?<>") && token[2] == '<'
			if strings.HasSuffix(token, ")") {
				as = "|" // flags cannot be repeated
			}
		case strings.Contains("*+?{", token):
			token, as = patternRepeat.FindString(rest), "*"
			if token == "" {
				return false
			}
		}
		out.WriteString(as)
		rest = rest[len(token):]
	}
	_, err := syntax.Parse(out.String(), syntax.Perl)
	return err == nil && depth == 0
}

// goEscape returns Go's syntax for an escape sequence of Java, or invalid syntax if Java rejects it.
func goEscape(token string, inClass bool) string {
	const invalid = `\y`
	if len(token) < 2 {
		return invalid
	}
	letter, rest := token[1], token[2:]
	switch {
	case letter == 'Q':
		rest = strings.TrimSuffix(rest, `\E`)
		if inClass || rest == "" {
			return invalid
		}
		return "a"
	case letter == 'p' || letter == 'P':
		name := strings.Trim(rest, "{}")
		if script, ok := strings.CutPrefix(name, "Is"); unicode.Categories[name] != nil || slices.Contains(posixClasses, name) ||
			ok && slices.Contains([]string{"Latin", "Greek", "Cyrillic", "Han", "Alphabetic", "Letter", "Digit"}, script) {
			return `\w`
		}
		return invalid
	case letter == 'u' && rest != "":
		return `\x{` + rest + `}`
	case letter == '0' && rest != "", letter == 'x' && rest != "", strings.IndexByte("tnrfa", letter) >= 0:
		return token
	case strings.IndexByte("dDsSwWhHvV", letter) >= 0:
		return `\w`
	case strings.IndexByte("bBAGZzRX123456789", letter) >= 0 && !inClass:
		return "a"
	case letter > unicode.MaxASCII:
		return token[1:]
	case unicode.IsLetter(rune(letter)) || unicode.IsDigit(rune(letter)):
		return invalid
	}
	return `\x{` + strconv.FormatInt(int64(letter), 16) + `}`
}
