//go:build interop

package interop

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/registry/internal/schema"
	"github.com/quorate/quorate/impl/registry/internal/schema/avro"
	"github.com/quorate/quorate/impl/registry/internal/schema/protobuf"
	"github.com/stretchr/testify/require"
)

const pairs = 1000

type maker struct {
	*rand.Rand
	names int
}

func pick[T any](m *maker, all ...T) T { return all[m.IntN(len(all))] }

// avro returns a random Avro type. Names repeat across schemas, but not within one schema.
func (m *maker) avro(depth int) any {
	if depth == 0 || m.IntN(3) > 0 {
		return pick(m, "int", "long", "float", "double", "string", "bytes", "boolean", "null")
	}
	m.names++
	name := fmt.Sprint("N", m.names)
	switch m.IntN(7) {
	case 0:
		return map[string]any{"type": "array", "items": m.avro(depth - 1)}
	case 1:
		return map[string]any{"type": "map", "values": m.avro(depth - 1)}
	case 2:
		e := map[string]any{"type": "enum", "name": name, "symbols": pick(m, []any{"A"}, []any{"A", "B"}, []any{"B", "C", "A"})}
		if m.IntN(2) == 0 {
			e["default"] = "A"
		}
		return e
	case 3:
		return map[string]any{"type": "fixed", "name": name, "size": 1 + m.IntN(2)}
	case 4:
		return []any{"null", pick[any](m, "int", "string", map[string]any{"type": "array", "items": "int"})}
	}
	fields := []any{}
	for _, f := range []string{"a", "b", "c"}[:1+m.IntN(3)] {
		field := map[string]any{"name": f, "type": m.avro(depth - 1)}
		switch field["type"] {
		case "int", "long":
			field["default"] = 0
		case "string":
			if m.IntN(2) == 0 {
				field["default"] = ""
			}
		}
		if m.IntN(6) == 0 {
			field["aliases"] = []any{f + "x"}
		}
		fields = append(fields, field)
	}
	return map[string]any{"type": "record", "name": name, "namespace": pick(m, "x", "x", "y"), "doc": "<d>", "fields": fields}
}

// change modifies a type in one place.
func (m *maker) change(v any, depth int) any {
	switch v := v.(type) {
	case map[string]any:
		v = maps.Clone(v)
		switch v["type"] {
		case "record":
			fields := slices.Clone(v["fields"].([]any))
			i := m.IntN(len(fields))
			f := maps.Clone(fields[i].(map[string]any))
			switch m.IntN(5) {
			case 0:
				fields = slices.Delete(fields, i, i+1)
			case 1:
				f["name"] = f["name"].(string) + "x"
			default:
				f["type"] = m.change(f["type"], depth-1)
				delete(f, "default")
			}
			if len(fields) > i && m.IntN(5) > 0 {
				fields[i] = f
			}
			v["fields"] = fields
			return v
		case "array":
			v["items"] = m.change(v["items"], depth-1)
			return v
		case "map":
			v["values"] = m.change(v["values"], depth-1)
			return v
		case "enum":
			v["symbols"] = pick(m, []any{"A"}, []any{"A", "B"}, []any{"B", "C", "A"})
			return v
		}
	case []any:
		if m.IntN(2) == 0 {
			return v[1]
		}
	case string:
		if m.IntN(3) == 0 {
			return []any{"null", strings.Replace(v, "null", "int", 1)}
		}
	}
	return m.avro(max(depth, 0))
}

// Avro's Java library gives the same verdicts on random pairs of schemas, and prints them the same.
func TestAvroPairs(t *testing.T) {
	dir := java.dir(t)
	m := &maker{Rand: rand.New(rand.NewPCG(3, 4))}
	var in strings.Builder
	var all [][2]schema.Schema
	for len(all) < pairs {
		m.names = 0
		writer := m.avro(3)
		reader := m.change(writer, 3)
		var pair [2]schema.Schema
		var err error
		for i, v := range []any{reader, writer} {
			var e error
			pair[i], e = avro.Language{}.Parse(schema.JSON(v), nil)
			err = errors.Join(err, e)
		}
		if err != nil || pair[0].Text() == pair[1].Text() {
			continue // a name was defined twice
		}
		all = append(all, pair)
		fmt.Fprintf(&in, "%s\t%s\n", schema.JSON(reader), schema.JSON(writer))
	}
	out := strings.Split(strings.TrimSpace(run(t, dir, strings.NewReader(in.String()), "java", "-cp", filepath.Join(dir, "jars", "*"), here(t, "Judge.java"))), "\n")
	require.Len(t, out, pairs)
	compatible := 0
	for i, line := range out {
		says, printed, _ := strings.Cut(line, "\t")
		gaps := all[i][0].CannotRead(all[i][1], false)
		if fmt.Sprint(len(gaps) == 0) != says {
			t.Errorf("%s reads\n%s: Avro says %s, and we %v", all[i][0].Text(), all[i][1].Text(), line, gaps)
		} else if printed != all[i][0].Text() {
			t.Errorf("Avro prints\n%s, and we\n%s", printed, all[i][0].Text())
		}
		if len(gaps) == 0 {
			compatible++
		}
	}
	fmt.Printf("interop: Avro: %d pairs of schemas, of which %d are compatible\n", pairs, compatible)
}

// fields returns the fields of a random message.
func (m *maker) fields() map[int]string {
	all := map[int]string{}
	for n := 1; n < 5; n++ {
		if m.IntN(4) > 0 {
			all[n] = m.field()
		}
	}
	return all
}

func (m *maker) field() string {
	kind := pick(m, "int32", "int64", "uint32", "uint64", "sint32", "sint64", "fixed32", "sfixed32", "fixed64", "sfixed64", "float", "double", "bool", "string", "bytes", "P", "Q", "E")
	return pick(m, "", "", "", "", "repeated ", "optional ") + kind
}

func message(fields map[int]string) string {
	var b strings.Builder
	b.WriteString("message M {\n")
	for _, n := range slices.Sorted(maps.Keys(fields)) {
		fmt.Fprintf(&b, "  %s f%d = %d;\n", fields[n], n, n)
	}
	return b.String() + "}\nmessage P { int32 a = 1; }\nmessage Q { string a = 1; }\nenum E { NONE = 0; }\n"
}

// bufRules selects buf's rules for wire compatibility.
const bufRules = `version: v2
breaking:
  use: [FIELD_WIRE_COMPATIBLE_TYPE, FIELD_WIRE_COMPATIBLE_CARDINALITY, FIELD_SAME_ONEOF, MESSAGE_SAME_REQUIRED_FIELDS]
`

// enumOrInteger matches a change that buf refuses, although Protobuf's guide allows it.
var enumOrInteger = regexp.MustCompile(`changed type from ("enum" to "u?int(32|64)"|"u?int(32|64)" to "enum")`)

// buf gives the same verdicts on random pairs of schemas.
func TestProtobufPairs(t *testing.T) {
	buf := filepath.Join(node.dir(t), "node_modules", ".bin", "buf")
	m := &maker{Rand: rand.New(rand.NewPCG(5, 6))}
	old, changed := t.TempDir(), t.TempDir()
	for _, dir := range []string{old, changed} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "buf.yaml"), []byte(bufRules), 0o644))
	}
	ours := map[string][]string{}
	texts := map[string]string{}
	for i := range pairs {
		writer := m.fields()
		reader := maps.Clone(writer)
		for range 1 + m.IntN(2) {
			if n := 1 + m.IntN(4); m.IntN(4) == 0 {
				delete(reader, n)
			} else {
				reader[n] = m.field()
			}
		}
		file := fmt.Sprintf("p%d.proto", i)
		var parsed []schema.Schema
		for _, side := range []struct {
			dir    string
			fields map[int]string
		}{{changed, reader}, {old, writer}} {
			text := fmt.Sprintf("syntax = \"proto3\";\npackage p%d;\n%s", i, message(side.fields))
			require.NoError(t, os.WriteFile(filepath.Join(side.dir, file), []byte(text), 0o644))
			s, err := protobuf.Language{}.Parse(text, nil)
			require.NoError(t, err)
			parsed = append(parsed, s)
			texts[file] += text
		}
		ours[file] = parsed[0].CannotRead(parsed[1], false)
	}
	cmd := exec.CommandContext(t.Context(), buf, "breaking", changed, "--against", old, "--error-format", "json")
	out, err := cmd.Output()
	if exit := (*exec.ExitError)(nil); !errors.As(err, &exit) || exit.ExitCode() != 100 {
		t.Fatalf("%v: %s", err, out)
	}
	theirs := map[string]string{}
	for line := range strings.Lines(string(out)) {
		var e struct{ Path, Type, Message string }
		require.NoError(t, json.Unmarshal([]byte(line), &e))
		if enumOrInteger.MatchString(e.Message) {
			continue
		}
		theirs[filepath.Base(e.Path)] += e.Type + ": " + e.Message + "\n"
	}
	compatible := 0
	for file, gaps := range ours {
		if (len(gaps) == 0) != (theirs[file] == "") {
			t.Errorf("%s\nbuf says %q, and we %v", texts[file], theirs[file], gaps)
		}
		if len(gaps) == 0 {
			compatible++
		}
	}
	fmt.Printf("interop: Protobuf: %d pairs of schemas, of which %d are compatible\n", pairs, compatible)
}
