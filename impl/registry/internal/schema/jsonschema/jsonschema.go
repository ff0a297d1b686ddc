// Package jsonschema implements [schema.Language] for JSON Schema.
package jsonschema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/dlclark/regexp2/v2"
	"github.com/quorate/quorate/impl/registry/internal/schema"
	"github.com/santhosh-tekuri/jsonschema/v6"
)

// Language is JSON Schema. A schema without a draft is read as draft 7, as registry clients do.
type Language struct{}

// count numbers the parsed schemas. Each gets a unique location, which identifies the schema that a subschema
// belongs to.
var count atomic.Int64

type parsed struct {
	*jsonschema.Schema
	root         string // its location, unless it declares one
	doc          any
	text, normal string
}

// Parse implements [schema.Language].
func (Language) Parse(text string, refs []schema.Reference) (schema.Schema, error) {
	doc, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
	if err != nil {
		return nil, err
	}
	if err := checkShape(doc); err != nil {
		return nil, err
	}
	root := fmt.Sprintf("registry:///schema?%d", count.Add(1))
	c := jsonschema.NewCompiler()
	c.DefaultDraft(jsonschema.Draft7)
	c.UseRegexpEngine(expression)
	c.UseLoader(references(refs)) // never load from files or the network
	if err := c.AddResource(root, doc); err != nil {
		return nil, err
	}
	var s *jsonschema.Schema
	if !bounded(func() { s, err = c.Compile(root) }) {
		return nil, errors.New("a pattern in the schema's $schema takes too long to match")
	}
	if err != nil {
		return nil, errors.New(strings.ReplaceAll(err.Error(), root, ""))
	}
	var compact bytes.Buffer
	err = json.Compact(&compact, []byte(text))
	return &parsed{s, root, doc, compact.String(), schema.JSON(doc)}, err
}

// Beyond these limits, compiling is slow. For each subschema the compiler searches all others, it repeats that for
// locations unknown to the draft, and it traverses nested schemas once for each level.
const (
	maxDepth  = 200
	maxHidden = 1000
	maxParts  = 30_000
	// Numbers are computed exactly, so an exponent costs as much as that many digits.
	maxDigits = 5000
)

// digits returns an upper bound for the length of a number written without an exponent.
func digits(n json.Number) int {
	mantissa, exponent, ok := strings.Cut(strings.ToLower(string(n)), "e")
	if !ok {
		return len(mantissa)
	}
	e, _ := strconv.ParseInt(exponent, 10, 24) // saturates if it is out of range
	return len(mantissa) + int(max(e, -e))
}

// checkShape refuses a schema with too deep a nesting, too many subschemas, or too long a number. It also limits
// references to places where the draft has no schemas, such as $defs before 2019-09.
func checkShape(doc any) error {
	places, deepest, parts := map[string]bool{}, 0, 0
	var long json.Number
	known := []string{"definitions", "$defs"}
	if o, ok := doc.(map[string]any); ok {
		if draft, _ := o["$schema"].(string); !strings.Contains(draft, "/draft/20") {
			known = known[:1]
		}
	}
	var look func(v any, depth int)
	look = func(v any, depth int) {
		deepest = max(deepest, depth)
		switch v := v.(type) {
		case json.Number:
			if digits(v) > maxDigits {
				long = v
			}
		case bool:
			parts++
		case []any:
			for _, e := range v {
				look(e, depth+1)
			}
		case map[string]any:
			parts++
			for _, e := range v {
				look(e, depth+1)
			}
			if ref, _ := v["$ref"].(string); strings.HasPrefix(ref, "#/") {
				if in, _, _ := strings.Cut(ref[2:], "/"); !slices.Contains(known, in) {
					places[ref] = true
				}
			}
		}
	}
	look(doc, 0)
	switch {
	case long != "":
		return fmt.Errorf("the number %.40s has more than %d digits when written without an exponent", long, maxDigits)
	case deepest > maxDepth:
		return fmt.Errorf("the schema is nested %d levels deep; the limit is %d", deepest, maxDepth)
	case parts > maxParts:
		return fmt.Errorf("the schema has %d subschemas; the limit is %d: split it, and use references", parts, maxParts)
	case len(places) > maxHidden:
		return fmt.Errorf("the schema refers to %d locations that its draft does not treat as schemas; the limit is %d: "+
			"use definitions instead of $defs, or set $schema to draft 2019-09 or later", len(places), maxHidden)
	}
	return nil
}

// references are the schemas that a schema may refer to, by absolute or relative name.
type references []schema.Reference

// Load implements [jsonschema.URLLoader]. If an address ends with two of the names, the longer one wins.
func (all references) Load(address string) (any, error) {
	best, found := schema.Reference{}, false
	for _, r := range all {
		name := strings.TrimPrefix(r.Name, "./")
		ends := strings.HasSuffix(address, "/"+strings.TrimPrefix((&url.URL{Path: name}).EscapedPath(), "/"))
		if address == name || ends && len(r.Name) > len(best.Name) {
			best, found = r, true
		}
		if address == name {
			break
		}
	}
	if !found {
		return nil, fmt.Errorf("the schema has no reference named %q", strings.TrimPrefix(address, "registry:///"))
	}
	doc, err := jsonschema.UnmarshalJSON(strings.NewReader(best.Text))
	if err != nil {
		return nil, err
	}
	return doc, checkShape(doc)
}

// ecma is an ECMAScript regular expression, which Go's regexp cannot always express.
type ecma struct{ *regexp2.Regexp }

func expression(text string) (jsonschema.Regexp, error) {
	re, err := regexp2.Compile(text, regexp2.ECMAScript|regexp2.Unicode)
	if err != nil {
		// Allow needless escapes and a dash after \w. Most validators accept them, so real schemas have them.
		re, err = regexp2.Compile(text, regexp2.ECMAScript)
	}
	if err != nil {
		return nil, err
	}
	re.MatchTimeout = time.Second
	return ecma{re}, nil
}

// MatchString implements [jsonschema.Regexp]. It panics with exhausted after a match times out, since a schema may
// have many slow expressions.
func (e ecma) MatchString(s string) bool {
	ok, err := e.Regexp.MatchString(s)
	if err != nil {
		panic(exhausted{})
	}
	return ok
}

// Text implements [schema.Schema].
func (p *parsed) Text() string { return p.text }

// Normal implements [schema.Schema].
func (p *parsed) Normal() string { return p.normal }

// As implements [schema.Schema]. There is no other form.
func (p *parsed) As(form string) (string, error) { return "", schema.NoForm(form) }

// CannotRead implements [schema.Schema]. This schema must accept every value that the writer's allows. Anything
// undecidable counts as a reason.
func (p *parsed) CannotRead(writer schema.Schema, lenient bool) (gaps []string) {
	w := writer.(*parsed)
	c := comparison{effort: newEffort(maxEffort), docs: map[string]any{p.root: p.doc, w.root: w.doc}, texts: map[*jsonschema.Schema]string{}, lenient: lenient, seen: map[string]bool{}}
	if !bounded(func() { gaps = c.gaps("#", p.Schema, c.written(w.Schema)) }) {
		return []string{"#: the schemas are too large to be compared"}
	}
	return gaps
}
