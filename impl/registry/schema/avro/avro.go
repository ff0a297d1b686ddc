// Package avro is Avro as a [schema.Language].
package avro

import (
	"fmt"

	"github.com/quorate/quorate/impl/registry/schema"
	"github.com/twmb/avro"
)

// Language is Avro.
type Language struct{}

type parsed struct {
	*avro.Schema
	text string
	flaw error
}

// Parse implements [schema.Language].
func (Language) Parse(text string, refs []schema.Reference) (schema.Schema, error) {
	p, err := parse(text, refs, func(text string) string { return text })
	if err != nil {
		return nil, err
	}
	return p, nil
}

// parse parses what mend makes of the texts, and keeps the text as it was.
func parse(text string, refs []schema.Reference, mend func(string) string, options ...avro.SchemaOpt) (*parsed, error) {
	var cache avro.SchemaCache
	for _, r := range refs {
		if _, err := cache.Parse(mend(r.Text), options...); err != nil {
			return nil, fmt.Errorf("reference %s: %w", r.Name, err)
		}
	}
	s, err := cache.Parse(mend(text), options...)
	if err != nil {
		return nil, err
	}
	printed, err := printed(text)
	return &parsed{Schema: s, text: printed}, err
}

// Text implements [schema.Schema].
func (p *parsed) Text() string { return p.text }

// Normal implements [schema.Schema].
func (p *parsed) Normal() string { return p.text }

// As implements [schema.Schema]: "resolved" has what it refers to within it.
func (p *parsed) As(form string) (string, error) {
	if form != "resolved" {
		return "", schema.NoForm(form)
	}
	if p.flaw != nil {
		return "", p.flaw
	}
	whole, err := p.Root().Schema()
	if err != nil {
		return "", err
	}
	return printed(whole.String())
}

// CannotRead implements [schema.Schema]. A record never has more than its schema names, so
// it is the same whether lenient or not.
func (p *parsed) CannotRead(writer schema.Schema, _ bool) []string {
	if err := avro.CheckCompatibility(writer.(*parsed).Schema, p.Schema); err != nil {
		return []string{err.Error()}
	}
	return nil
}
