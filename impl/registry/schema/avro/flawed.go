package avro

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/registry/schema"
	"github.com/twmb/avro"
)

// ParseFlawed implements [schema.Tolerant]. It takes names with any characters, and defaults that
// are not of their field's type. Such a schema is compared as if it lacked those defaults that
// are null, or all if that is not enough.
func (l Language) ParseFlawed(text string, refs []schema.Reference) (schema.Schema, error) {
	s, flaw := l.Parse(text, refs)
	if flaw == nil {
		return s, nil
	}
	for _, drop := range []func(field map[string]any) bool{wrongNull, func(map[string]any) bool { return true }} {
		p, err := parse(text, refs, func(text string) string { return withoutDefaults(text, drop) }, avro.WithLaxNames(nil))
		if err == nil {
			p.flaw = flaw
			return p, nil
		}
	}
	return nil, flaw
}

// Flaw is what [schema.Flaw] returns.
func (p *parsed) Flaw() error { return p.flaw }

// wrongNull says whether a field that cannot be null has no other default.
func wrongNull(field map[string]any) bool {
	union, _ := field["type"].([]any)
	return field["default"] == nil && field["type"] != "null" && !slices.Contains(union, any("null"))
}

// withoutDefaults is a schema without the defaults of some fields.
func withoutDefaults(text string, drop func(field map[string]any) bool) string {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	var root any
	if !json.Valid([]byte(text)) || d.Decode(&root) != nil {
		return text
	}
	var walk func(v any)
	walk = func(v any) {
		switch v := v.(type) {
		case []any:
			for _, e := range v {
				walk(e)
			}
		case map[string]any:
			fields, _ := v["fields"].([]any)
			for _, f := range fields {
				if f, ok := f.(map[string]any); ok && drop(f) {
					delete(f, "default")
				}
			}
			for _, name := range []string{"type", "fields", "items", "values"} {
				walk(v[name])
			}
		}
	}
	walk(root)
	return schema.JSON(root)
}
