package avro

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/quorate/quorate/impl/registry/internal/schema"
)

// node is a type. Logical types are not kept: they affect neither validity nor compatibility.
type node struct {
	kind string // a primitive, record, enum, fixed, array, map or union

	name    string         // the full name of a record, enum or fixed
	aliases []string       // full names
	doc     map[string]any // the JSON that defines it
	source  int            // which of the parser's texts defines it

	fields     []*field
	byName     map[string]*field
	symbols    map[string]bool
	hasDefault bool // an enum has a default symbol
	size       int64
	element    *node // set for an array or map
	branches   []*node
	byLabel    map[string]*node // the branches
}

// label returns the full name of a named type, and the kind of any other.
func (n *node) label() string {
	if n.name != "" {
		return n.name
	}
	return n.kind
}

type field struct {
	name       string
	aliases    []string
	typ        *node
	hasDefault bool // whether the field has a valid default
}

var primitives = []string{"null", "boolean", "int", "long", "float", "double", "bytes", "string"}

// maxSteps bounds the work of validating defaults and of comparing schemas, which nested unions multiply.
const maxSteps = 20_000_000

// parser reads a schema and its references.
type parser struct {
	named map[string]*node
	texts int
	// links, then checks, run at the end of a text, because a name may be used before its definition.
	links, checks []func()
	steps         int
	err           error // the first error that leaves the type unknown
	flaw          error // the first other error
}

func (p *parser) fail(format string, args ...any) {
	if p.err == nil {
		p.err = fmt.Errorf(format, args...)
	}
}

func (p *parser) flawed(format string, args ...any) {
	if p.flaw == nil {
		p.flaw = fmt.Errorf(format, args...)
	}
}

// stringOrComment matches a JSON string, or a comment in the style of Java.
var stringOrComment = regexp.MustCompile(`(?s)"(?:[^"\\]|\\.)*"|//[^\r\n]*|/\*.*?\*/|/\*.*`)

// decode returns the value of a JSON text that may have comments.
func decode(text string) (doc any, err error) {
	if !json.Valid([]byte(text)) {
		text = stringOrComment.ReplaceAllStringFunc(text, func(s string) string {
			if s[0] == '"' || s[1] == '*' && !strings.HasSuffix(s[2:], "*/") {
				return s
			}
			return " "
		})
	}
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&doc); err != nil {
		return nil, err
	}
	if strings.TrimSpace(text[d.InputOffset():]) != "" {
		return nil, errors.New("unexpected text after the end of the schema")
	}
	return doc, nil
}

// parse returns the type of a text, and its JSON.
func (p *parser) parse(text string) (root *node, doc any) {
	doc, err := decode(text)
	if err != nil {
		p.fail("invalid JSON: %w", err)
		return nil, nil
	}
	p.texts, p.links, p.checks = p.texts+1, nil, nil
	p.schema(doc, "", &root)
	for _, f := range slices.Concat(p.links, p.checks) {
		if p.err == nil {
			f()
		}
	}
	return root, doc
}

// lookup returns the type that a name denotes within a namespace, or nil.
func lookup(named map[string]*node, name, space string) *node {
	if n := named[qualify(name, space)]; n != nil {
		return n
	}
	return named[name]
}

// qualify returns the full name of a name within a namespace.
func qualify(name, space string) string {
	if strings.Contains(name, ".") {
		space, name = split(name)
	}
	if space == "" {
		return name
	}
	return space + "." + name
}

// fullName returns the full name that a definition within a namespace declares.
func fullName(v map[string]any, space string) string {
	if s, ok := v["namespace"].(string); ok {
		space = s
	}
	name, _ := v["name"].(string)
	return qualify(name, space)
}

// schema stores the type of v in *to, at the latest when the links have run.
func (p *parser) schema(v any, space string, to **node) {
	switch v := v.(type) {
	case string:
		if slices.Contains(primitives, v) {
			*to = &node{kind: v}
		} else if *to = lookup(p.named, v, space); *to == nil {
			p.links = append(p.links, func() {
				*to = lookup(p.named, v, space)
				if *to == nil && attributes[v] != nil {
					p.fail(`%q is not a type name: write {"type": %[1]q, …} in its place`, v)
				} else if *to == nil {
					p.fail("unknown type %q", v)
				}
			})
		}
	case []any:
		*to = p.union(v, space)
	case map[string]any:
		kind, ok := v["type"].(string)
		switch {
		case v["type"] == nil:
			p.fail("%s has no type", schema.JSON(v))
		case !ok:
			p.flawed("the type of a schema object must be a string: remove the enclosing object")
			p.schema(v["type"], space, to)
		case kind == "array" || kind == "map":
			*to = &node{kind: kind}
			if element := attributes[kind][0]; v[element] == nil {
				p.fail("%s has no %s", kind, element)
			} else {
				p.schema(v[element], space, &(*to).element)
			}
		case attributes[kind] != nil:
			*to = p.define(v, kind, space)
		default:
			if !slices.Contains(primitives, kind) {
				p.flawed("a schema object cannot refer to the type %q: write the name without the enclosing object", kind)
			}
			p.schema(kind, space, to)
		}
	default:
		p.fail("%s is not a schema", schema.JSON(v))
	}
}

func (p *parser) union(v []any, space string) *node {
	n := &node{kind: "union", branches: make([]*node, len(v)), byLabel: map[string]*node{}}
	for i, b := range v {
		p.schema(b, space, &n.branches[i])
	}
	p.checks = append(p.checks, func() {
		for _, b := range n.branches {
			if b.kind == "union" {
				p.fail("a union directly contains another union")
			} else if n.byLabel[b.label()] != nil {
				p.fail("a union contains %s twice", b.label())
			}
			n.byLabel[b.label()] = b
		}
	})
	return n
}

// define returns the record, enum or fixed that v defines.
func (p *parser) define(v map[string]any, kind, space string) *node {
	n := &node{kind: kind, name: fullName(v, space), doc: v, source: p.texts}
	space, name := split(n.name)
	if name == "" {
		p.fail("%s has no name", kind)
	} else if slices.Contains(primitives, n.name) {
		p.fail("%s %q has the name of a primitive type", kind, n.name)
	}
	for part := range strings.SplitSeq(n.name, ".") {
		p.checkName(part, kind, n.name)
	}
	for _, alias := range p.aliases(v, n.name) {
		full := qualify(alias, space)
		within, short := split(full)
		p.checkName(short, "alias", alias)
		if within != "" || space == "" { // Java matches no writer to an alias such as ".A" inside a namespace
			n.aliases = append(n.aliases, full)
		}
	}
	first := p.named[n.name]
	if first == nil {
		p.named[n.name] = n
	}
	switch kind {
	case "enum":
		p.enum(n, v)
	case "fixed":
		size, err := strconv.ParseInt(fmt.Sprint(v["size"]), 10, 64)
		n.size = size
		if err != nil || size < 0 {
			p.fail("fixed %s: size %s is not a non-negative integer", n.name, schema.JSON(v["size"]))
		} else if _, ok := v["size"].(string); ok || size > math.MaxInt32 {
			p.flawed("fixed %s: size must be a JSON number up to %d", n.name, math.MaxInt32)
		}
	default:
		n.kind = "record"
		p.record(n, v, space)
	}
	if first == nil {
		return n
	}
	// An enum or fixed may be repeated; a record only by another text.
	if first.kind != n.kind || first.size != n.size || !reflect.DeepEqual(first.doc["symbols"], v["symbols"]) ||
		n.kind == "record" && (first.source == n.source || !reflect.DeepEqual(first.doc["fields"], v["fields"])) {
		p.fail("type %s is defined twice", n.name)
	}
	return first
}

// checkName validates one part of a name. whole is the name, and what is the kind of thing it names.
func (p *parser) checkName(part, what, whole string) {
	valid := part != ""
	for i, r := range part {
		// Java examines UTF-16 units, so it knows no letters above U+FFFF.
		valid = valid && r <= 0xffff && (r == '_' || unicode.IsLetter(r) || i > 0 && unicode.IsDigit(r))
	}
	if !valid {
		p.flawed("invalid %s name %q: use letters, digits and underscores, and do not start with a digit", what, whole)
	}
}

func (p *parser) aliases(v map[string]any, of string) (names []string) {
	value, present := v["aliases"]
	list, ok := value.([]any)
	for _, a := range list {
		if name, ok := a.(string); ok {
			names = append(names, name)
		}
	}
	if present && (!ok || len(names) < len(list)) {
		p.flawed("the aliases of %s must be an array of strings", of)
	}
	return names
}

func (p *parser) enum(n *node, v map[string]any) {
	symbols, ok := v["symbols"].([]any)
	if !ok {
		p.fail("enum %s has no array of symbols", n.name)
	}
	n.symbols = map[string]bool{}
	for _, s := range symbols {
		symbol, ok := s.(string)
		if !ok {
			p.fail("enum %s: symbol %s is not a string", n.name, schema.JSON(s))
		} else if n.symbols[symbol] {
			p.fail("enum %s has the symbol %s twice", n.name, symbol)
		}
		p.checkName(symbol, "symbol", symbol)
		n.symbols[symbol] = true
	}
	if symbol, ok := v["default"].(string); ok {
		n.hasDefault = n.symbols[symbol]
		if !n.hasDefault {
			p.flawed("enum %s: the default %q is not one of its symbols", n.name, symbol)
		}
	}
}

func (p *parser) record(n *node, v map[string]any, space string) {
	fields, ok := v["fields"].([]any)
	if !ok {
		p.fail("record %s has no array of fields", n.name)
	}
	n.byName = map[string]*field{}
	for _, v := range fields {
		v, _ := v.(map[string]any)
		name, ok := v["name"].(string)
		if !ok || v["type"] == nil {
			p.fail("record %s: each field needs a name and a type", n.name)
			return
		} else if n.byName[name] != nil {
			p.fail("record %s has the field %s twice", n.name, name)
		}
		p.checkName(name, "field", name)
		f := &field{name: name, aliases: p.aliases(v, name)}
		n.fields, n.byName[name] = append(n.fields, f), f
		p.schema(v["type"], space, &f.typ)
		if value, ok := v["order"]; ok && order(value) == "" {
			p.flawed("field %s of %s: order %s is not ascending, descending or ignore", name, n.name, schema.JSON(value))
		}
		if value, ok := v["default"]; ok {
			p.checks = append(p.checks, func() {
				text, _ := value.(string)
				f.hasDefault = (f.typ.kind == "float" || f.typ.kind == "double") && javaDouble.MatchString(text) || p.isValue(value, f.typ)
				if p.steps > maxSteps {
					p.fail("field %s of %s: the default takes too long to validate", name, n.name)
				} else if !f.hasDefault {
					p.flawed("field %s of %s: invalid default %s for type %s", name, n.name, schema.JSON(value), f.typ.label())
				}
			})
		}
	}
}

// order returns the sort order of a field in lower case, or "" if v is none.
func order(v any) string {
	s, _ := v.(string)
	s = strings.ToLower(s)
	if s == "ascending" || s == "descending" || s == "ignore" {
		return s
	}
	return ""
}

// javaDouble matches the strings that Java reads as the default of a float or double field.
var javaDouble = regexp.MustCompile(`^\s*[+-]?(NaN|Infinity|((\d+\.?\d*|\.\d+)([eE][+-]?\d+)?|0[xX]([[:xdigit:]]+\.?[[:xdigit:]]*|\.[[:xdigit:]]+)[pP][+-]?\d+)[fFdD]?)\s*$`)

// isValue reports whether v is a valid default of type n. As in Java, any string is valid for an enum or fixed.
func (p *parser) isValue(v any, n *node) bool {
	p.steps++
	if p.steps > maxSteps {
		return false
	}
	if n.kind == "union" {
		return slices.ContainsFunc(n.branches, func(b *node) bool { return p.isValue(v, b) })
	}
	switch v := v.(type) {
	case nil:
		return n.kind == "null"
	case bool:
		return n.kind == "boolean"
	case string:
		return n.kind == "string" || n.kind == "bytes" || n.kind == "enum" || n.kind == "fixed"
	case json.Number:
		i, err := v.Int64()
		return n.kind == "float" || n.kind == "double" || err == nil && (n.kind == "long" || n.kind == "int" && i == int64(int32(i)))
	case []any:
		return n.kind == "array" && !slices.ContainsFunc(v, func(e any) bool { return !p.isValue(e, n.element) })
	case map[string]any:
		if n.kind == "map" {
			for _, e := range v {
				if !p.isValue(e, n.element) {
					return false
				}
			}
			return true
		}
		p.steps += len(n.fields)
		return n.kind == "record" && !slices.ContainsFunc(n.fields, func(f *field) bool {
			e, ok := v[f.name]
			return ok && !p.isValue(e, f.typ) || !ok && !f.hasDefault
		})
	}
	return false
}
