package edn

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func read(text string) (list []string, err error) {
	r := NewReader(strings.NewReader(text), "f")
	for {
		v, err := r.Next()
		if err == io.EOF {
			return list, nil
		} else if err != nil {
			return list, err
		}
		list = append(list, v.String())
	}
}

// TestForms checks that forms printed by Clojure and forms written by hand have the same canonical text.
func TestForms(t *testing.T) {
	for text, want := range map[string][]string{
		"":                                       nil,
		" ; nothing":                             nil,
		"{:a 1}\r\n\r\n{:a,2,}":                  {"{:a 1}", "{:a 2}"},
		"({:a 1}\n ; between\n {:a nil})\n":      {"{:a 1}", "{:a nil}"},
		"[{:a [1 2]} #_{:a 3} [4]]":              {"{:a [1 2]}", "[4]"},
		`#jepsen.history.Op{:f :read, :t true}`:  {"#jepsen.history.Op {:f :read :t true}"},
		`#inst "2020-01-01" #{1 #_ #_ 2 3}`:      {`#inst "2020-01-01"`, "#{1}"},
		`+5 -5 5N 1.50M 1e3 ##Inf - a/b \( \a`:   {"5", "-5", "5", "1.5", "1000.0", "##Inf", "-", "a/b", `\(`, `\a`},
		`"a\"b\\c\u00e9" "\n" "" #"a+"`:          {`"a\"b\\cé"`, "\"\n\"", `""`, `# "a+"`},
		`#object[java.lang.Object 0x1f "x"] nil`: {`#object [java.lang.Object 0x1f "x"]`, "nil"},
	} {
		got, err := read(text)
		require.NoError(t, err, text)
		assert.Equal(t, want, got, text)
	}
}

func TestFaults(t *testing.T) {
	for text, want := range map[string]string{
		"{:a 1}\n{:a":                   "f:2: byte 7: unexpected end of file in the form that begins here",
		"({:a 1}\n":                     `f:2: byte 7: unexpected end of file: missing ')'`,
		"({:a 1}) {}":                   `unexpected data after the final ')'`,
		"{:a}":                          "the last key of the map has no value",
		"{:a 1]":                        `f:1: byte 5: want a form, found ']'`,
		`{:a "b`:                        "in a string of the form",
		`"\q"`:                          `unknown escape sequence: \q`,
		`"\u12"`:                        `invalid \u escape`,
		`"\ud83d\ude00"`:                `invalid \u escape`,
		"\"\xe9\"":                      "the text is not valid UTF-8",
		"1 " + strings.Repeat("[", 1e6): "forms are nested more than 100 deep",
		strings.Repeat("a", 2e6):        "the form is longer than 1048576 bytes",
		`"` + strings.Repeat("a", 2e6):  "the form is longer than 1048576 bytes",
		"{" + strings.Repeat("1 ", 1e6): "the form is longer than 1048576 bytes",
	} {
		_, err := read(text)
		assert.ErrorContains(t, err, want, "%.30s", text)
	}
}

func TestGet(t *testing.T) {
	v, err := NewReader(strings.NewReader(`#a #b{:x 1, "y" 2}`), "f").Next()
	require.NoError(t, err)
	assert.Equal(t, "1", v.Get(":x").String())
	assert.Equal(t, Value{}, v.Get("y"))
	assert.Equal(t, Value{}, v.Items[0].Items[0].Items[1].Get(":x"), "of a number")
}
