package avro

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/registry/internal/schema"
)

// attributes lists each type's leading attributes, in the order in which Avro's library prints them. Others follow
// by name, and aliases come last.
var attributes = map[string][]string{
	"record": {"doc", "fields"}, "error": {"doc", "fields"}, "enum": {"doc", "symbols", "default"}, "fixed": {"doc", "size"},
	"array": {"items"}, "map": {"values"},
}

// printer writes the JSON of a parsed schema in a canonical form, so that attribute order and the spelling of names
// do not make equal schemas differ.
type printer struct {
	strings.Builder
	// If named is set, each type is defined where it is first used. defined lists those written.
	named   map[string]*node
	defined map[string]bool
}

// member writes the name of an object's member, after a comma unless it is the first.
func (p *printer) member(name string, first bool) {
	if !first {
		p.WriteByte(',')
	}
	p.WriteString(schema.JSON(name))
	p.WriteByte(':')
}

func (p *printer) value(name string, v any) {
	p.member(name, false)
	p.WriteString(schema.JSON(v))
}

func (p *printer) list(all []any, f func(any)) {
	p.WriteByte('[')
	for i, v := range all {
		if i > 0 {
			p.WriteByte(',')
		}
		f(v)
	}
	p.WriteByte(']')
}

// schema prints a schema that is nested in a namespace.
func (p *printer) schema(v any, space string) {
	switch v := v.(type) {
	case string:
		if n := lookup(p.named, v, space); n != nil && !p.defined[n.name] && !slices.Contains(primitives, v) {
			doc := maps.Clone(n.doc)
			doc["namespace"], doc["name"] = split(n.name)
			p.schema(doc, space)
			return
		}
		if within, name := split(v); within == space && !slices.Contains(primitives, name) {
			v = name
		}
		p.WriteString(schema.JSON(v))
	case []any:
		p.list(v, func(v any) { p.schema(v, space) })
	case map[string]any:
		kind, ok := v["type"].(string)
		if len(v) == 1 && attributes[kind] == nil {
			p.schema(v["type"], space)
			return
		}
		if name := fullName(v, space); p.named != nil && isNamed(kind) {
			if p.defined[name] {
				p.schema(name, space)
				return
			}
			p.defined[name] = true
		}
		p.WriteByte('{')
		p.member("type", true)
		if ok && attributes[kind] != nil {
			p.WriteString(schema.JSON(kind))
		} else {
			p.schema(v["type"], space)
		}
		p.object(v, kind, space)
		p.WriteByte('}')
	}
}

func isNamed(kind string) bool {
	return kind == "record" || kind == "error" || kind == "enum" || kind == "fixed"
}

// object writes the attributes of a type after its kind.
func (p *printer) object(v map[string]any, kind, space string) {
	done := []string{"type"}
	named := isNamed(kind)
	if named {
		within, name := split(fullName(v, space))
		p.value("name", name)
		if within != space {
			p.value("namespace", within)
		}
		space = within
		done = append(done, "name", "namespace", "aliases")
	}
	for _, name := range attributes[kind] {
		done = append(done, name)
		switch value, ok := v[name]; {
		case !ok:
		case name == "fields":
			p.member(name, false)
			fields, _ := value.([]any)
			p.list(fields, func(f any) { p.field(f.(map[string]any), space) })
		case name == "items", name == "values":
			p.member(name, false)
			p.schema(value, space)
		default:
			p.value(name, value)
		}
	}
	p.rest(v, done)
	if aliases, _ := v["aliases"].([]any); named && len(aliases) > 0 {
		p.value("aliases", aliases)
	}
}

func (p *printer) field(v map[string]any, space string) {
	p.WriteByte('{')
	p.member("name", true)
	p.WriteString(schema.JSON(v["name"]))
	p.member("type", false)
	p.schema(v["type"], space)
	for _, name := range []string{"doc", "default", "order", "aliases"} {
		value, ok := v[name]
		if name == "order" && order(value) != "" {
			value, ok = order(value), order(value) != "ascending"
		}
		if ok {
			p.value(name, value)
		}
	}
	p.rest(v, []string{"name", "type", "doc", "default", "order", "aliases"})
	p.WriteByte('}')
}

// rest writes the remaining attributes, sorted by name.
func (p *printer) rest(v map[string]any, done []string) {
	for _, name := range slices.Sorted(maps.Keys(v)) {
		if !slices.Contains(done, name) {
			p.value(name, v[name])
		}
	}
}

// split returns the namespace and the last part of a full name.
func split(full string) (space, name string) {
	i := strings.LastIndexByte(full, '.')
	if i < 0 {
		return "", full
	}
	return full[:i], full[i+1:]
}
