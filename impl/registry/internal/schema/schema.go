// Package schema defines the interface of a schema language. Packages avro, jsonschema and protobuf each implement
// [Language].
package schema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// Language is a schema language, such as Avro.
type Language interface {
	// Parse parses a schema with its references. An incomplete or invalid schema is an error, meant for its author.
	Parse(text string, refs []Reference) (Schema, error)
}

// Tolerant is a [Language] in which other registries have accepted invalid schemas.
type Tolerant interface {
	// ParseFlawed is like Parse, but also accepts those invalid schemas.
	ParseFlawed(text string, refs []Reference) (Schema, error)
}

// Flaw returns the mistake in a schema that only [Tolerant.ParseFlawed] accepts, or nil.
func Flaw(s Schema) error {
	if f, ok := s.(interface{ Flaw() error }); ok {
		return f.Flaw()
	}
	return nil
}

// Reference is a schema that others refer to by name. In a list, each comes before those that refer to it.
type Reference struct{ Name, Text string }

// Schema is a parsed schema.
type Schema interface {
	// Text returns the text that a registry stores: the whole schema, in the usual form.
	Text() string
	// Normal returns a text that is equal for equivalent schemas, whatever their order.
	Normal() string
	// As returns the schema in another form of its language, or ErrForm if there is no such form.
	As(form string) (string, error)
	// CannotRead returns the reasons why this schema cannot read data written with another one of the same
	// language, or nil if it can. With lenient, it assumes that writers write only the fields of their schema, and
	// that readers skip unknown ones.
	CannotRead(writer Schema, lenient bool) []string
}

// ErrForm means that the language has no such form.
var ErrForm = errors.New("unknown format")

// NoForm returns ErrForm with the form's name.
func NoForm(form string) error { return fmt.Errorf("%w %q", ErrForm, form) }

// JSON formats a decoded JSON value, with sorted keys and without spaces.
func JSON(v any) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		panic(fmt.Sprintf("cannot encode a value that was decoded from JSON: %v", err))
	}
	return strings.TrimSuffix(b.String(), "\n")
}
