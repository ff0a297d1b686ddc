// Package schema is what a registry needs of a language of schemas. Packages avro, jsonschema
// and protobuf are one [Language] each.
package schema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// Language of schemas.
type Language interface {
	// Parse reads a schema and what it refers to. What the text leaves unsaid, and what is
	// wrong in it, is an error for whoever wrote it.
	Parse(text string, refs []Reference) (Schema, error)
}

// Tolerant is a [Language] in which other registries have let mistakes pass.
type Tolerant interface {
	// ParseFlawed is Parse that takes those too.
	ParseFlawed(text string, refs []Reference) (Schema, error)
}

// Flaw is the mistake in a schema that only [Tolerant.ParseFlawed] takes, nil if it has none.
func Flaw(s Schema) error {
	if f, ok := s.(interface{ Flaw() error }); ok {
		return f.Flaw()
	}
	return nil
}

// Reference is a schema that others refer to by a name. Of two in a list, the one that the
// other refers to is first.
type Reference struct{ Name, Text string }

// Schema that was parsed.
type Schema interface {
	// Text is what a registry keeps: all that was said, in the usual form.
	Text() string
	// Normal is the same for all schemas that say the same, in whatever order.
	Normal() string
	// As is the text in another form, which a language names; ErrForm if it does not.
	As(form string) (string, error)
	// CannotRead says why data that was written with another schema of the same language
	// cannot be read with this one: nothing if it can. Lenient takes it that writers write
	// only what their schema names, and that readers pass over what theirs does not.
	CannotRead(writer Schema, lenient bool) []string
}

// ErrForm: a schema has no such form.
var ErrForm = errors.New("unknown format")

// NoForm is ErrForm with the name.
func NoForm(form string) error { return fmt.Errorf("%w %q", ErrForm, form) }

// JSON is a value that was read from JSON as text, with sorted keys and without blanks.
func JSON(v any) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		panic(fmt.Sprintf("a value that was read from JSON has none: %v", err))
	}
	return strings.TrimSuffix(b.String(), "\n")
}
