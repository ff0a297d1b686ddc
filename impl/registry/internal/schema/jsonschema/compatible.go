package jsonschema

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"math/big"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/registry/internal/schema"
	"github.com/santhosh-tekuri/jsonschema/v6"
)

// comparison decides whether a reader's schema accepts every value that a writer's schema allows. It is
// conservative: it relies only on the keywords, so it rejects some compatible pairs.
type comparison struct {
	*effort
	docs    map[string]any // the documents of both schemas, by location
	texts   map[*jsonschema.Schema]string
	lenient bool
	seen    map[string]bool // the pairs being compared, which recursive references assume to hold
}

// gaps returns the reasons why a reader does not accept a writer's values.
func (c *comparison) gaps(at string, r *jsonschema.Schema, w writes) []string {
	if r == nil || w.kinds == 0 || slices.Contains(w.all, r) || c.unchanged(r, w) {
		return nil
	}
	if _, counted := w.values(); counted {
		return c.direct(at, r, w)
	}
	c.spend(1000 + 100*(len(w.all)+len(w.none)+len(w.parted)))
	key := fmt.Sprintf("%p %d", r, w.kinds)
	for _, list := range [][]*jsonschema.Schema{w.all, w.none, w.parted} {
		for _, s := range list {
			key += fmt.Sprintf(" %p", s)
		}
		key += ";"
	}
	if c.seen[key] {
		return nil
	}
	c.seen[key] = true
	defer delete(c.seen, key)
	gaps := c.direct(at, r, w)
	if len(gaps) == 0 {
		return nil
	}
	cases := w.cases()
	for _, part := range cases {
		if g := c.gaps(at, r, part); len(g) > 0 {
			return g
		}
	}
	if cases != nil {
		return nil
	}
	return gaps
}

// unchanged reports whether a schema has the same text as one of the writer's, and no references.
func (c *comparison) unchanged(r *jsonschema.Schema, w writes) bool {
	text := c.text(r)
	return text != "" && w.some(func(s *jsonschema.Schema) bool { return text == c.text(s) })
}

// text returns a key for a subschema's text, or "" if it is in another document or has references.
func (c *comparison) text(s *jsonschema.Schema) string {
	text, ok := c.texts[s]
	if !ok {
		text = c.textOf(s)
		c.texts[s] = text
	}
	return text
}

func (c *comparison) textOf(s *jsonschema.Schema) string {
	root, pointer, _ := strings.Cut(s.Location, "#")
	doc, ok := c.docs[root]
	if !ok {
		return ""
	}
	for _, name := range strings.Split(pointer, "/")[1:] {
		name, err := url.PathUnescape(name)
		if err != nil {
			return ""
		}
		name = strings.NewReplacer("~1", "/", "~0", "~").Replace(name)
		switch v := doc.(type) {
		case map[string]any:
			doc = v[name]
		case []any:
			i, err := strconv.Atoi(name)
			if err != nil || i >= len(v) {
				return ""
			}
			doc = v[i]
		}
	}
	text := schema.JSON(doc)
	c.spend(len(text))
	if !strings.Contains(text, `Ref"`) && !strings.Contains(text, `"$ref"`) {
		sum := sha256.Sum256([]byte(text))
		return string(sum[:])
	}
	return ""
}

// direct returns the gaps without splitting the writer's alternatives.
func (c *comparison) direct(at string, r *jsonschema.Schema, w writes) (gaps []string) {
	gap := func(format string, args ...any) { gaps = append(gaps, at+": "+fmt.Sprintf(format, args...)) }
	if values, ok := w.values(); ok {
		for _, v := range values {
			if !c.accepts(r, v) {
				gap("%s is no longer accepted", schema.JSON(v))
			}
		}
		return gaps
	}
	if r.Bool != nil {
		if !*r.Bool {
			gap("no value is accepted any more")
		}
		return gaps
	}
	if more := w.kinds &^ kindsOf(r); more != 0 {
		gap("values of type %s are no longer accepted", more)
		return gaps
	}
	if r.Enum != nil || r.Const != nil {
		gap("the reader accepts only certain values, but the writer allows others")
	}
	for _, part := range append([]*jsonschema.Schema{r.Ref, r.RecursiveRef}, r.AllOf...) {
		gaps = append(gaps, c.gaps(at, part, w)...)
	}
	if r.DynamicRef != nil {
		gaps = append(gaps, c.gaps(at, r.DynamicRef.Ref, w)...)
	}
	if len(r.AnyOf) > 0 && !c.oneOf(at, r.AnyOf, w, false) {
		gap("a written value may match none of the alternatives of anyOf")
	}
	if len(r.OneOf) > 0 && !c.oneOf(at, r.OneOf, w, true) {
		gap("a written value may not match exactly one of the alternatives of oneOf")
	}
	if r.Not != nil && !c.never(at, w, r.Not) {
		gap("a written value may match the schema that \"not\" excludes")
	}
	if r.If != nil && !c.conditional(at, r, w) {
		gap("a written value may not satisfy the if/then/else condition")
	}
	if w.kinds&(integer|fraction) != 0 {
		gaps = append(gaps, numbers(at, r, w)...)
	}
	if w.kinds&text != 0 {
		gaps = append(gaps, texts(at, r, w)...)
	}
	if w.kinds&array != 0 {
		gaps = append(gaps, c.arrays(at, r, w)...)
	}
	if w.kinds&object != 0 {
		gaps = append(gaps, c.objects(at, r, w)...)
	}
	return gaps
}

// String implements [fmt.Stringer].
func (k kinds) String() string {
	var names []string
	for _, name := range []string{"null", "boolean", "number", "integer", "string", "array", "object"} {
		if of := kindNames[name]; k&of == of {
			names = append(names, name)
			k &^= of
		}
	}
	if k != 0 {
		names = append(names, "number")
	}
	return strings.Join(names, ", ")
}

// oneOf reports whether every written value matches one of some alternatives, and no other if they are exclusive.
func (c *comparison) oneOf(at string, all []*jsonschema.Schema, w writes, only bool) bool {
	if values, ok := w.values(); ok {
		return !slices.ContainsFunc(values, func(v any) bool {
			n := 0
			for _, a := range all {
				if c.accepts(a, v) {
					n++
				}
			}
			return n == 0 || only && n > 1
		})
	}
	for i, a := range all {
		others := slices.Concat(all[:i], all[i+1:])
		if len(c.gaps(at, a, w)) == 0 && (!only || !slices.ContainsFunc(others, func(o *jsonschema.Schema) bool { return !c.never(at, w, o) })) {
			return true
		}
	}
	parts := w.cases()
	if parts == nil {
		parts = w.byKind()
	}
	return parts != nil && !slices.ContainsFunc(parts, func(part writes) bool { return part.kinds != 0 && !c.oneOf(at, all, part, only) })
}

// never reports whether a schema accepts none of the written values.
func (c *comparison) never(at string, w writes, s *jsonschema.Schema) bool {
	if c.disjoint(w, c.written(s), 4) {
		return true
	}
	lenient := c.lenient
	c.lenient = false
	defer func() { c.lenient = lenient }()
	return slices.ContainsFunc(w.none, func(n *jsonschema.Schema) bool { return len(c.gaps(at, n, c.written(s))) == 0 })
}

// disjoint reports whether two sets of values have no value in common.
func (e *effort) disjoint(a, b writes, depth int) bool {
	e.spend(10)
	if a.kinds&b.kinds == 0 {
		return true
	}
	for _, pair := range [][2]writes{{a, b}, {b, a}} {
		if values, ok := pair[0].values(); ok && !slices.ContainsFunc(values, pair[1].has) {
			return true
		}
	}
	if a.kinds&b.kinds != object || depth == 0 {
		return false
	}
	for _, s := range slices.Concat(a.all, b.all) {
		for _, name := range s.Required {
			in, _ := a.member(name)
			of, _ := b.member(name)
			if e.disjoint(in, of, depth-1) {
				return true
			}
		}
	}
	return false
}

func (c *comparison) conditional(at string, r *jsonschema.Schema, w writes) bool {
	if len(c.gaps(at, r.Then, w)) == 0 && len(c.gaps(at, r.Else, w)) == 0 {
		return true
	}
	return w.some(func(s *jsonschema.Schema) bool {
		if s.If == nil || len(c.gaps(at, r.If, c.written(s.If))) > 0 || len(c.gaps(at, s.If, c.written(r.If))) > 0 {
			return false
		}
		return len(c.gaps(at, r.Then, w.and(s.If, s.Then))) == 0 && len(c.gaps(at, r.Else, w.and(s.Else))) == 0
	})
}

func rational(text string) *big.Rat {
	r, ok := new(big.Rat).SetString(text)
	if !ok {
		return nil
	}
	return r
}

func numbers(at string, r *jsonschema.Schema, w writes) (gaps []string) {
	// sign is -1 for upper bounds.
	bound := func(what string, sign int, limit *big.Rat, exclusive bool, of func(*jsonschema.Schema) (in, ex *big.Rat)) {
		if limit != nil && !w.some(func(s *jsonschema.Schema) bool {
			in, ex := of(s)
			return in != nil && (sign*in.Cmp(limit) > 0 || !exclusive && in.Cmp(limit) == 0) || ex != nil && sign*ex.Cmp(limit) >= 0
		}) {
			gaps = append(gaps, fmt.Sprintf("%s: %s is %s, which is stricter than the writer's", at, what, limit.RatString()))
		}
	}
	lower := func(s *jsonschema.Schema) (in, ex *big.Rat) { return s.Minimum, s.ExclusiveMinimum }
	upper := func(s *jsonschema.Schema) (in, ex *big.Rat) { return s.Maximum, s.ExclusiveMaximum }
	bound("minimum", 1, r.Minimum, false, lower)
	bound("exclusiveMinimum", 1, r.ExclusiveMinimum, true, lower)
	bound("maximum", -1, r.Maximum, false, upper)
	bound("exclusiveMaximum", -1, r.ExclusiveMaximum, true, upper)
	if m := r.MultipleOf; m != nil && (w.kinds&fraction != 0 || !new(big.Rat).Inv(m).IsInt()) &&
		!w.some(func(s *jsonschema.Schema) bool {
			return s.MultipleOf != nil && new(big.Rat).Quo(s.MultipleOf, m).IsInt()
		}) {
		gaps = append(gaps, fmt.Sprintf("%s: multipleOf is %s, which is stricter than the writer's", at, m.RatString()))
	}
	return gaps
}

// limits compares a minimum and a maximum count.
func limits(at, what string, r *jsonschema.Schema, w writes, of func(*jsonschema.Schema) (least, most *int)) (gaps []string) {
	least, most := of(r)
	if least != nil && *least > 0 && !w.some(func(s *jsonschema.Schema) bool { l, _ := of(s); return l != nil && *l >= *least }) {
		gaps = append(gaps, fmt.Sprintf("%s: at least %d %s are required, but the writer allows fewer", at, *least, what))
	}
	if most != nil && !w.some(func(s *jsonschema.Schema) bool { _, m := of(s); return m != nil && *m <= *most }) {
		gaps = append(gaps, fmt.Sprintf("%s: at most %d %s are accepted, but the writer allows more", at, *most, what))
	}
	return gaps
}

func texts(at string, r *jsonschema.Schema, w writes) []string {
	gaps := limits(at, "characters", r, w, func(s *jsonschema.Schema) (least, most *int) { return s.MinLength, s.MaxLength })
	if r.Pattern != nil && !w.some(func(s *jsonschema.Schema) bool { return s.Pattern != nil && s.Pattern.String() == r.Pattern.String() }) {
		gaps = append(gaps, fmt.Sprintf("%s: the pattern %s differs from the writer's", at, r.Pattern))
	}
	return gaps
}

func (c *comparison) arrays(at string, r *jsonschema.Schema, w writes) []string {
	gaps := limits(at, "items", r, w, func(s *jsonschema.Schema) (least, most *int) { return s.MinItems, s.MaxItems })
	if r.UniqueItems && !w.some(func(s *jsonschema.Schema) bool { return s.UniqueItems }) {
		gaps = append(gaps, at+": items must be unique, but the writer allows duplicates")
	}
	if r.Contains != nil && !w.some(func(s *jsonschema.Schema) bool {
		return s.Contains != nil && len(c.gaps(at, r.Contains, c.written(s.Contains))) == 0 && len(c.gaps(at, s.Contains, c.written(r.Contains))) == 0 &&
			equal(r.MinContains, s.MinContains) && equal(r.MaxContains, s.MaxContains)
	}) {
		gaps = append(gaps, at+": \"contains\" differs from the writer's")
	}
	if r.UnevaluatedItems != nil {
		gaps = append(gaps, at+": unevaluatedItems cannot be compared")
	}
	// Compare each position that a schema names, and one for all later positions.
	places, most := placesOf(r), -1
	for _, s := range w.all {
		places = max(places, placesOf(s))
		if s.MaxItems != nil && (most < 0 || *s.MaxItems < most) {
			most = *s.MaxItems
		}
	}
	for i := range places + 1 {
		if most >= 0 && i >= most {
			break
		}
		values := w.element(i)
		for _, s := range ofElement(r, i) {
			gaps = append(gaps, c.gaps(fmt.Sprintf("%s/%d", at, i), s, values)...)
		}
		if values.kinds == 0 {
			break // the array cannot be this long
		}
	}
	return gaps
}

func equal(a, b *int) bool { return a == b || a != nil && b != nil && *a == *b }

func placesOf(s *jsonschema.Schema) int {
	first, _ := places(s)
	return len(first)
}

func (c *comparison) objects(at string, r *jsonschema.Schema, w writes) []string {
	gaps := limits(at, "properties", r, w, func(s *jsonschema.Schema) (least, most *int) { return s.MinProperties, s.MaxProperties })
	required := map[string]bool{}
	for _, s := range w.all {
		for _, name := range s.Required {
			required[name] = true
		}
	}
	for _, name := range r.Required {
		if !required[name] {
			gaps = append(gaps, fmt.Sprintf("%s: property %s is required, but is optional for the writer", at, name))
		}
	}
	gaps = append(gaps, c.dependent(at, r, w)...)
	if r.PropertyNames != nil && !w.some(func(s *jsonschema.Schema) bool {
		return s.PropertyNames != nil && len(c.gaps(at, r.PropertyNames, c.written(s.PropertyNames))) == 0
	}) {
		gaps = append(gaps, at+": propertyNames is stricter than the writer's")
	}
	if r.UnevaluatedProperties != nil {
		gaps = append(gaps, at+": unevaluatedProperties cannot be compared")
	}
	names := map[string]bool{}
	for _, s := range append(slices.Clip(w.all), r) {
		for name := range s.Properties {
			names[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		values, named := w.member(name)
		apply, byReader := ofMember(r, name)
		if c.lenient && (!named || !byReader) {
			continue
		}
		for _, s := range apply {
			switch g := c.gaps(at+"/"+name, s, values); {
			case len(g) > 0 && !named:
				gaps = append(gaps, fmt.Sprintf("%s: property %s is new, but the writer allows any value for it because additionalProperties is not false", at, name))
			case len(g) > 0 && !byReader && s == nothing:
				gaps = append(gaps, fmt.Sprintf("%s: property %s was removed, and additionalProperties is false", at, name))
			default:
				gaps = append(gaps, g...)
			}
		}
	}
	return append(gaps, c.others(at, r, w)...)
}

// others compares the properties that neither schema names.
func (c *comparison) others(at string, r *jsonschema.Schema, w writes) (gaps []string) {
	rest := asSchema(r.AdditionalProperties)
	if c.lenient {
		rest = nil
	}
	if len(rest)+len(r.PatternProperties) == 0 {
		return nil
	}
	same := func(of map[jsonschema.Regexp]*jsonschema.Schema, re jsonschema.Regexp) *jsonschema.Schema {
		c.spend(10 * len(of))
		for other, s := range of {
			if other.String() == re.String() {
				return s
			}
		}
		return nil
	}
	// accepted reports whether a schema accepts all additional properties that one of the writer's schemas allows,
	// except those that match a pattern of the reader.
	accepted := func(s, by *jsonschema.Schema, except map[jsonschema.Regexp]*jsonschema.Schema) bool {
		for re, p := range by.PatternProperties {
			if same(except, re) == nil && len(c.gaps(at+"/*", s, c.written(p))) > 0 {
				return false
			}
		}
		open := asSchema(by.AdditionalProperties)
		return c.lenient && len(open) == 0 || len(c.gaps(at+"/*", s, c.written(open...))) == 0
	}
	for _, s := range rest {
		if !w.some(func(by *jsonschema.Schema) bool { return accepted(s, by, r.PatternProperties) }) {
			gaps = append(gaps, at+": additionalProperties is stricter than the writer's")
		}
	}
	for re, s := range r.PatternProperties {
		if !w.some(func(by *jsonschema.Schema) bool {
			p := same(by.PatternProperties, re)
			return p != nil && len(c.gaps(at+"/*", s, c.written(p))) == 0 || accepted(s, by, nil)
		}) {
			gaps = append(gaps, fmt.Sprintf("%s: the writer allows other values for properties that match %s", at, re))
		}
	}
	return gaps
}

// dependent compares the requirements that the presence of a property triggers.
func (c *comparison) dependent(at string, r *jsonschema.Schema, w writes) (gaps []string) {
	asked, before := dependencies(r), map[string][]*jsonschema.Schema{}
	for _, s := range w.all {
		for name, of := range dependencies(s) {
			before[name] = append(before[name], of...)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(asked)) {
		if values, _ := w.member(name); values.kinds == 0 {
			continue // no written object has this property
		}
		with := w.and(&jsonschema.Schema{Required: []string{name}}).and(before[name]...)
		for _, s := range asked[name] {
			if len(c.gaps(at, s, with)) > 0 {
				gaps = append(gaps, fmt.Sprintf("%s: objects with property %s have stricter requirements than the writer's", at, name))
			}
		}
	}
	return gaps
}

// dependencies returns the schemas that apply when a property is present.
func dependencies(s *jsonschema.Schema) map[string][]*jsonschema.Schema {
	all := map[string][]*jsonschema.Schema{}
	for name, v := range s.Dependencies {
		if names, ok := v.([]string); ok {
			all[name] = append(all[name], &jsonschema.Schema{Required: names})
		} else {
			all[name] = append(all[name], asSchema(v)...)
		}
	}
	for name, names := range s.DependentRequired {
		all[name] = append(all[name], &jsonschema.Schema{Required: names})
	}
	for name, d := range s.DependentSchemas {
		all[name] = append(all[name], d)
	}
	return all
}
