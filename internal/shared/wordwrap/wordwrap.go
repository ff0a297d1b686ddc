// Package wordwrap breaks text into lines.
package wordwrap

import "unicode/utf8"

// Lines joins words into lines of at most width characters, unless a word is longer. Every line but the first begins
// with indent. The word $ does not begin a line, since reports mark commands in that way.
func Lines(words []string, width int, indent string) (lines []string) {
	for i, word := range words {
		last := len(lines) - 1
		switch {
		case i == 0:
			lines = []string{word}
		case utf8.RuneCountInString(lines[last])+1+utf8.RuneCountInString(word) <= width || word == "$":
			lines[last] += " " + word
		default:
			lines = append(lines, indent+word)
		}
	}
	return lines
}
