package jsonschema

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/registry/internal/schema"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/stretchr/testify/require"
)

func parse(t *testing.T, text string, refs ...schema.Reference) *parsed {
	t.Helper()
	s, err := Language{}.Parse(text, refs)
	require.NoError(t, err, text)
	return s.(*parsed)
}

func TestParse(t *testing.T) {
	for _, bad := range []string{`{"type":12}`, `{`, `{"type":"what"}`, `{"$ref":"other.json"}`, `{"$ref":"file:///etc/hostname"}`, `{"pattern":"("}`, `{"properties":[]}`, `3`} {
		_, err := Language{}.Parse(bad, nil)
		require.Error(t, err, bad)
	}
	s := parse(t, ` {"type": "object", "properties": {"x": {"$ref": "other.json#/definitions/a"}}, "$schema": "http://json-schema.org/draft-07/schema#"} `,
		schema.Reference{Name: "other.json", Text: `{"definitions":{"a":{"type":"string","pattern":"^(?!x)<"}}}`})
	require.Equal(t, `{"type":"object","properties":{"x":{"$ref":"other.json#/definitions/a"}},"$schema":"http://json-schema.org/draft-07/schema#"}`, s.Text())
	require.Equal(t, `{"$schema":"http://json-schema.org/draft-07/schema#","properties":{"x":{"$ref":"other.json#/definitions/a"}},"type":"object"}`, s.Normal())
	require.Error(t, s.Validate(map[string]any{"x": "x<"}))
	s = parse(t, `{"items":{"$ref":"d/a.json"}}`, schema.Reference{Name: "a.json", Text: `false`}, schema.Reference{Name: "d/a.json", Text: `true`})
	require.NoError(t, s.Validate([]any{"x"}))
	parse(t, `{"$id":"http://example.com/a.json","items":{"$ref":"b/c.json"}}`, schema.Reference{Name: "http://example.com/b/c.json", Text: `{}`})
}

// many returns n copies of part, with # replaced by the index.
func many(n int, part string) string {
	all := make([]string, n)
	for i := range all {
		all[i] = strings.ReplaceAll(part, "#", strconv.Itoa(i))
	}
	return strings.Join(all, ",")
}

// A schema's cost is proportional to its size, or it is refused.
func TestLarge(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // uncollected memory counts too
	const symbols = 60_001
	before, after := parse(t, `{"enum":[`+many(symbols, `"S#"`)+`]}`), parse(t, `{"enum":[`+many(symbols+1, `"S#"`)+`]}`)
	used := cpu(t, func() {
		require.Empty(t, after.CannotRead(before, false))
		require.Len(t, before.CannotRead(after, false), 1)
		// Every alternative of one schema is compared with every alternative of the other.
		before, after = parse(t, `{"oneOf":[`+many(100, `{"const":"S#"}`)+`]}`), parse(t, `{"oneOf":[`+many(101, `{"const":"S#"}`)+`]}`)
		require.Empty(t, after.CannotRead(before, false))
		before, after = parse(t, `{"oneOf":[`+many(3000, `{"minLength":#}`)+`]}`), parse(t, `{"oneOf":[`+many(3001, `{"minLength":#}`)+`]}`)
		require.Equal(t, []string{"#: the schemas are too large to be compared"}, after.CannotRead(before, false))
	})
	require.Less(t, used, 5*time.Second)
	used = cpu(t, func() {
		// One match of such a pattern would take years.
		before, after := parse(t, `{"enum":["`+strings.Repeat("a", 60)+`!"]}`), parse(t, `{"allOf":[`+many(100, `{"pattern":"^(a+)+#$"}`)+`]}`)
		require.Equal(t, []string{"#: the schemas are too large to be compared"}, after.CannotRead(before, false))
	})
	require.Less(t, used, 10*time.Second, "one match that is given up, and not a hundred")
	require.Less(t, rusage(t).Maxrss, int64(256<<10), "KiB")
	_, err := Language{}.Parse(strings.Repeat(`{"items":`, 1000)+"{}"+strings.Repeat("}", 1000), nil)
	require.ErrorContains(t, err, "nested 1000 levels deep; the limit is 200")
	_, err = Language{}.Parse(`{"properties":{`+many(maxParts, `"S#":true`)+`}}`, nil)
	require.ErrorContains(t, err, "the limit is 30000")
	defs := func(n int) string {
		return many(n, `"S#":{}`) + `},"properties":{` + many(n, `"S#":{"$ref":"@/$defs/S#"}`) + `}}`
	}
	text := strings.ReplaceAll(`{"$defs":{`+defs(maxHidden+1), "@", "#")
	_, err = Language{}.Parse(text, nil)
	require.ErrorContains(t, err, "the limit is 1000")
	parse(t, `{"$schema":"https://json-schema.org/draft/2020-12/schema",`+text[1:])
}

// cpu returns the CPU time of a function.
func cpu(t *testing.T, f func()) time.Duration {
	t.Helper()
	used := func() time.Duration { u := rusage(t); return time.Duration(u.Utime.Nano() + u.Stime.Nano()) }
	began := used()
	f()
	return used() - began
}

func rusage(t *testing.T) (u syscall.Rusage) {
	t.Helper()
	require.NoError(t, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return u
}

func TestCompatible(t *testing.T) {
	for _, c := range []struct {
		reader, writer string
		ok, lenient    bool
	}{
		{`{}`, `{"type":"string"}`, true, true},
		{`{"type":"number"}`, `{"type":"integer"}`, true, true},
		{`{"type":"integer"}`, `{"type":"number"}`, false, false},
		{`{"type":"integer"}`, `{"type":"string"}`, false, false},
		// Adding an optional property is incompatible, since old writers could have given it any value.
		{`{"type":"object","properties":{"a":{},"b":{"type":"string"}}}`, `{"type":"object","properties":{"a":{}}}`, false, true},
		{`{"type":"object","properties":{"a":{},"b":{"type":"string"}},"additionalProperties":false}`, `{"type":"object","properties":{"a":{}},"additionalProperties":false}`, true, true},
		{`{"type":"object","properties":{"a":{}},"additionalProperties":false}`, `{"type":"object","properties":{"a":{},"b":{}},"additionalProperties":false}`, false, true},
		{`{"type":"object","properties":{"a":{"type":"string"}}}`, `{"type":"object","properties":{"a":{"type":"integer"}}}`, false, false},
		{`{"type":"object","properties":{"a":{}}}`, `{"type":"object","properties":{"a":{},"b":{}}}`, true, true},
		{`{"type":"object","required":["a"]}`, `{"type":"object"}`, false, false},
		{`{"type":"object"}`, `{"type":"object","required":["a"]}`, true, true},
		{`{"oneOf":[{"type":"string"},{"type":"null"}]}`, `{"type":"string"}`, true, true},
		{`{"oneOf":[{"type":"string"},{"type":"null"},{"type":"integer"}]}`, `{"oneOf":[{"type":"null"},{"type":"string"}]}`, true, true},
		{`{"oneOf":[{"properties":{"a":{"type":"string"}}},{"properties":{"b":{"type":"string"}}}],"title":"new"}`, `{"oneOf":[{"properties":{"a":{"type":"string"}}},{"properties":{"b":{"type":"string"}}}]}`, true, true},
		{`{"enum":["a","b","c"]}`, `{"enum":["a","b"]}`, true, true},
		{`{"enum":["a"]}`, `{"enum":["a","b"]}`, false, false},
		{`{"$schema":"https://json-schema.org/draft/2020-12/schema","properties":{"a/b":{"unevaluatedProperties":false}},"title":"new"}`, `{"$schema":"https://json-schema.org/draft/2020-12/schema","properties":{"a/b":{"unevaluatedProperties":false}}}`, true, true},
		{`{"definitions":{"n":{"type":"object","properties":{"next":{"$ref":"#/definitions/n"}}}},"$ref":"#/definitions/n"}`,
			`{"definitions":{"n":{"type":"object","properties":{"next":{"$ref":"#/definitions/n"}},"required":["next"]}},"$ref":"#/definitions/n"}`, true, true},
	} {
		r, w := parse(t, c.reader), parse(t, c.writer)
		require.Equal(t, c.ok, len(r.CannotRead(w, false)) == 0, "%s reads %s: %v", c.reader, c.writer, r.CannotRead(w, false))
		require.Equal(t, c.lenient, len(r.CannotRead(w, true)) == 0, "%s reads %s", c.reader, c.writer)
	}
}

// maker generates schemas and documents from a small vocabulary, so that they often match.
type maker struct{ *rand.Rand }

func pick[T any](m maker, all ...T) T { return all[m.IntN(len(all))] }

func (m maker) document(depth int) any {
	switch n := m.IntN(8); {
	case n < 2:
		return json.Number(pick(m, "0", "1", "2", "1.5", "5", "-1"))
	case n < 4:
		return pick(m, "", "a", "b", "abc")
	case n == 4:
		return pick[any](m, nil, true, false)
	case n == 5 && depth > 0:
		all := []any{}
		for range m.IntN(4) {
			all = append(all, m.document(depth-1))
		}
		return all
	case depth > 0:
		all := map[string]any{}
		for _, name := range []string{"a", "b", "c", "x1"} {
			if m.IntN(2) == 0 {
				all[name] = m.document(depth - 1)
			}
		}
		return all
	}
	return "a"
}

func (m maker) schema(depth int) any {
	if m.IntN(12) == 0 {
		return m.IntN(3) > 0
	}
	s := map[string]any{}
	if m.IntN(5) > 0 {
		s["type"] = pick[any](m, "object", "object", "object", "array", "string", "integer", "number", "boolean", "null", []any{"string", "null"}, []any{"object", "integer"})
	}
	some := func(name string, one int, v func() any) {
		if m.IntN(one) == 0 {
			s[name] = v()
		}
	}
	for _, name := range []string{"minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "minLength", "maxLength", "minItems", "maxItems", "minProperties", "maxProperties"} {
		some(name, 12, func() any { return m.IntN(4) })
	}
	some("multipleOf", 15, func() any { return pick[any](m, 1, 2, 0.5) })
	some("pattern", 15, func() any { return pick(m, "a", "^b") })
	some("uniqueItems", 15, func() any { return true })
	some("enum", 15, func() any { return pick(m, []any{"a", "b"}, []any{"b", 1, nil}, []any{0, "abc", false}) })
	some("const", 25, func() any { return m.document(1) })
	some("required", 4, func() any { return []any{pick(m, "a", "b", "c")} })
	if depth == 0 {
		return s
	}
	sub := func() any { return m.schema(depth - 1) }
	list := func() any { return []any{sub(), sub()} }
	some("properties", 2, func() any { return map[string]any{pick(m, "a", "b"): sub(), pick(m, "b", "c"): sub()} })
	some("additionalProperties", 3, func() any { return pick(m, any(false), sub()) })
	some("patternProperties", 10, func() any { return map[string]any{pick(m, "^x", "[ab]"): sub()} })
	some("propertyNames", 25, func() any { return map[string]any{"maxLength": 1} })
	some("dependencies", 15, func() any { return map[string]any{"a": pick(m, any([]any{"b"}), sub())} })
	some("items", 4, func() any { return pick(m, sub(), list()) })
	some("additionalItems", 8, sub)
	some("contains", 20, sub)
	some("anyOf", 10, list)
	some("oneOf", 10, list)
	some("allOf", 12, list)
	some("not", 20, sub)
	some("if", 20, sub)
	some("then", 20, sub)
	some("else", 20, sub)
	return s
}

// change modifies a schema in a random place.
func (m maker) change(v any, depth int) any {
	s, ok := v.(map[string]any)
	if !ok || m.IntN(6) == 0 {
		return m.schema(depth)
	}
	s = maps.Clone(s)
	names := slices.Sorted(maps.Keys(s))
	other, _ := m.schema(depth).(map[string]any)
	switch n := m.IntN(4); {
	case n == 0 && len(names) > 0:
		delete(s, pick(m, names...))
	case n == 1 && len(other) > 0:
		name := pick(m, slices.Sorted(maps.Keys(other))...)
		s[name] = other[name]
	default:
		if p, ok := s["properties"].(map[string]any); ok && depth > 0 {
			p = maps.Clone(p)
			name := pick(m, "a", "b", "c")
			if p[name] == nil {
				p[name] = m.schema(depth - 1)
			} else {
				p[name] = m.change(p[name], depth-1)
			}
			s["properties"] = p
		}
	}
	return s
}

// A compatible reader accepts every document that the writer's schema does. The documents and their validator are
// independent of the comparison.
func TestCompatibleWithDocuments(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	m := maker{rand.New(rand.NewPCG(1, 2))}
	documents := make([]any, 300)
	for i := range documents {
		documents[i] = m.document(2)
	}
	pairs, compatible, witnessed := 0, 0, 0
	for pairs < 1500 {
		old := m.schema(2)
		r, w := parse(t, schema.JSON(m.change(old, 2))), parse(t, schema.JSON(old))
		if r.Normal() == w.Normal() {
			continue
		}
		pairs++
		gaps := r.CannotRead(w, false)
		i := slices.IndexFunc(documents, func(d any) bool { return w.Validate(d) == nil && r.Validate(d) != nil })
		if len(gaps) == 0 {
			compatible++
			if i >= 0 {
				t.Errorf("%s\nis said to read\n%s\nand refuses %s", r.Normal(), w.Normal(), schema.JSON(documents[i]))
			}
		} else if i >= 0 {
			witnessed++
		}
	}
	t.Logf("%d pairs: %d compatible, %d not, of which a document shows it for %d", pairs, compatible, pairs-compatible, witnessed)
	require.Greater(t, compatible, pairs/4)
	require.Greater(t, witnessed*100, (pairs-compatible)*75)
}

// Patterns are accepted if Java, Python and JavaScript without the u flag accept them.
func TestLoosePatterns(t *testing.T) {
	for pattern, matches := range map[string]string{`^[a-z\-\_]+$`: "a-_", `^[\w-.]+\@x$`: "a-.@x", `^\p{L}$`: "é"} {
		s := parse(t, schema.JSON(map[string]any{"pattern": pattern}))
		require.NoError(t, s.Validate(matches), pattern)
		require.Error(t, s.Validate("!"), pattern)
	}
}

// A number too large for exact arithmetic is rejected anywhere in a schema.
func TestLongNumbers(t *testing.T) {
	for _, shape := range []string{`{"multipleOf":N}`, `{"maximum":N}`, `{"minLength":N}`, `{"enum":[N,1]}`, `{"items":{"const":[N]}}`} {
		for _, n := range []string{"1e9999999", "1E-9999999", "1e99999999999999999999", "1" + strings.Repeat("0", maxDigits)} {
			text := strings.Replace(shape, "N", n, 1)
			_, err := Language{}.Parse(text, nil)
			require.ErrorContains(t, err, "more than 5000 digits")
			_, err = Language{}.Parse(`{"$ref":"n.json"}`, []schema.Reference{{Name: "n.json", Text: text}})
			require.ErrorContains(t, err, "more than 5000 digits")
		}
	}
	s, err := Language{}.Parse(`{"multipleOf":1e-4000,"maximum":1.8e308}`, nil)
	require.NoError(t, err)
	require.Empty(t, s.CannotRead(s, false))
}
