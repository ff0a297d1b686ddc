// Package avro implements [schema.Language] for Avro. It accepts the same schemas as Avro's Java library and finds
// the same pairs compatible, because clients use that library to read the data.
package avro

import (
	"fmt"

	"github.com/quorate/quorate/impl/registry/internal/schema"
)

// Language implements [schema.Language] for Avro.
type Language struct{}

type parsed struct {
	root  *node
	doc   any              // the JSON of the schema
	named map[string]*node // by full name, including those of references
	text  string
	flaw  error
}

// Parse implements [schema.Language].
func (l Language) Parse(text string, refs []schema.Reference) (schema.Schema, error) {
	s, err := l.ParseFlawed(text, refs)
	if err == nil {
		err = schema.Flaw(s)
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// ParseFlawed implements [schema.Tolerant]. It accepts mistakes that leave the type clear, such as
// invalid names and defaults. A field with an invalid default is compared as if it had none.
func (Language) ParseFlawed(text string, refs []schema.Reference) (schema.Schema, error) {
	p := parser{named: map[string]*node{}}
	seen := map[string]bool{}
	for _, r := range refs {
		if !seen[r.Text] {
			seen[r.Text] = true
			p.parse(r.Text)
			if p.err != nil {
				return nil, fmt.Errorf("reference %s: %w", r.Name, p.err)
			}
		}
	}
	root, doc := p.parse(text)
	if p.err != nil {
		return nil, p.err
	}
	var out printer
	out.schema(doc, "")
	return &parsed{root: root, doc: doc, named: p.named, text: out.String(), flaw: p.flaw}, nil
}

// Flaw implements [schema.Flaw].
func (p *parsed) Flaw() error { return p.flaw }

// Text implements [schema.Schema].
func (p *parsed) Text() string { return p.text }

// Normal implements [schema.Schema].
func (p *parsed) Normal() string { return p.text }

// As implements [schema.Schema]. The form "resolved" defines each type where it is first used,
// including the types of references.
func (p *parsed) As(form string) (string, error) {
	if form != "resolved" {
		return "", schema.NoForm(form)
	}
	out := printer{named: p.named, defined: map[string]bool{}}
	out.schema(p.doc, "")
	return out.String(), nil
}

// CannotRead implements [schema.Schema]. A record has only the fields of its schema, so lenient
// changes nothing.
func (p *parsed) CannotRead(writer schema.Schema, _ bool) []string {
	r := resolution{results: map[[2]*node]*mismatch{}}
	m := r.compare(p.root, writer.(*parsed).root)
	switch {
	case r.steps > maxSteps:
		return []string{"the schemas are too large to be compared"}
	case m != nil:
		return []string{m.String()}
	}
	return nil
}
