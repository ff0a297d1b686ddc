package records

import (
	"strconv"
	"strings"
	"unicode"
)

// ParseInt implements Java's Long.parseLong for a number of the given size. Java accepts the digits of any script.
func ParseInt(s string, bits int) (int64, bool) {
	n, err := strconv.ParseInt(strings.Map(asciiDigit, s), 10, bits)
	return n, err == nil
}

// asciiDigit returns the ASCII digit with the value of r, or r if it is no digit.
func asciiDigit(r rune) rune {
	if r <= unicode.MaxASCII {
		return r
	}
	for _, digits := range unicode.Nd.R16 {
		if rune(digits.Lo) <= r && r <= rune(digits.Hi) {
			return '0' + (r-rune(digits.Lo))%10
		}
	}
	return r
}

// ConfigInt returns the number that Kafka reads in the value of a [ConfigRecord], which holds the text that the
// administrator sent: " 2", "+2" and "02" are all 2.
func ConfigInt(value string) (int, bool) {
	n, ok := ParseInt(strings.TrimFunc(value, func(r rune) bool { return r <= ' ' }), 32)
	return int(n), ok
}
