//go:build interop

package interop

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/registry/internal/schema"
	"github.com/quorate/quorate/impl/registry/internal/schema/avro"
	"github.com/stretchr/testify/require"
)

// edges lists attribute values that are unusual or nearly valid.
var edges = map[string]string{
	"name":        `["größe", "名前", "𝒜", "a-b", "1a", "_", "", "a", "N1", "N2", "x.N1", "y.N2", ".N1", "x..N", "x.int", "int", "record", 1]`,
	"namespace":   `["", "x", "y", "ä.b", "a-b", "x.", null, 1]`,
	"aliases":     `[["N1"], ["N2"], ["x.N1"], ["y.N1"], [".N1"], ["a"], ["a", "b"], ["b"], ["a-b"], ["a-b.N1"], [], [1], "a", null]`,
	"order":       `["ASCENDING", "Descending", "ignore", "up", "", 1, null]`,
	"logicalType": `["decimal", "date", "uuid", "duration", "timestamp-millis", "other", 1]`,
	"precision":   `[10, 12, 0, -1, 1000, "4"]`,
	"scale":       `[2, 20, -1, 1.5]`,
	"size":        `[0, 16, -1, "2", 2.0, 3000000000]`,
	"doc":         `[1, null, "// /* */"]`,
	"symbols":     `[[], ["Ä"], ["A", "A"], ["a b"], [1], "A"]`,
	"default":     `[null, true, 1, 1.0, 1e2, 3000000000, 1e30, "A", "Z", "NaN", "1.5f", "€", [], [1], ["a"], {}, {"a": 1}, {"a": "", "b": null}]`,
	"type": `["N1", "x.N1", "error", "array", {"type": "int"}, {"type": {"type": "int"}}, [], ["int", "int"], ["int", ["long"]], ["string", "null"],
		["double", "int"], ["null", "N1"], {"type": "N1"}, {"type": "int", "logicalType": "uuid"}, {"type": "bytes", "logicalType": "decimal"},
		{"type": "bytes", "logicalType": "decimal", "precision": 10, "scale": 2}, {"type": "bytes", "logicalType": "decimal", "precision": 12, "scale": 3},
		["int", {"type": "int", "logicalType": "date"}], {"type": "fixed", "name": "F", "size": 1}, {"type": "enum", "name": "E", "symbols": ["A"], "default": "A"}]`,
}

// edge returns the text of a schema with one attribute of one object set to a value of edges.
func (m *maker) edge(t *testing.T, text string) string {
	decode := func(text string) (v any) {
		d := json.NewDecoder(strings.NewReader(text))
		d.UseNumber()
		require.NoError(t, d.Decode(&v))
		return v
	}
	var objects []map[string]any
	var walk func(v any)
	walk = func(v any) {
		switch v := v.(type) {
		case []any:
			for _, e := range v {
				walk(e)
			}
		case map[string]any:
			objects = append(objects, v)
			walk([]any{v["type"], v["fields"], v["items"], v["values"]})
		}
	}
	root := decode(text)
	walk(root)
	key := pick(m, append(slices.Sorted(maps.Keys(edges)), "type", "type", "default", "default", "name", "aliases")...)
	o := pick(m, objects...)
	o[key] = pick(m, decode(edges[key]).([]any)...)
	if aliases, _ := o["aliases"].([]any); slices.Contains(aliases, o["name"]) {
		delete(o, "aliases") // Java's comparison throws on a field that is its own alias, and so has no verdict
	}
	return schema.JSON(root)
}

// edgePairs returns pairs of a reader's and a writer's schema with unusual attributes.
func edgePairs(t *testing.T, n int) (all [][2]string) {
	m := &maker{Rand: rand.New(rand.NewPCG(7, 8))}
	for len(all) < n {
		m.names = 0
		writer := schema.JSON(m.avro(2))
		if writer[0] != '{' {
			continue
		}
		for range m.IntN(2) {
			writer = m.edge(t, writer)
		}
		reader := writer
		for range 1 + m.IntN(3) {
			reader = m.edge(t, reader)
		}
		if m.IntN(20) == 0 {
			reader = pick(m, `/* " */`, "/**/", "/*/", "# ") + reader + pick(m, "", " ", ",")
		}
		all = append(all, [2]string{reader, writer})
	}
	return all
}

// Avro's Java library accepts the same unusual schemas, and finds the same pairs of them compatible.
func TestAvroEdges(t *testing.T) {
	dir := java.dir(t)
	all := edgePairs(t, 20*pairs)
	var in strings.Builder
	for _, pair := range all {
		fmt.Fprintf(&in, "%s\t%s\n", pair[0], pair[1])
	}
	out := strings.Split(strings.TrimSpace(run(t, dir, strings.NewReader(in.String()), "java", "-cp", filepath.Join(dir, "jars", "*"), here(t, "Judge.java"))), "\n")
	require.Len(t, out, len(all))
	results := map[string]int{}
	for i, line := range out {
		ours, why := "invalid", any(nil)
		if reader, err := (avro.Language{}).Parse(all[i][0], nil); err != nil {
			why = err
		} else if writer, err := (avro.Language{}).Parse(all[i][1], nil); err != nil {
			why = err
		} else {
			gaps := reader.CannotRead(writer, false)
			ours, why = fmt.Sprint(len(gaps) == 0), gaps
		}
		if strings.HasSuffix(fmt.Sprint(why), "is defined twice") && !strings.HasPrefix(line, "invalid") {
			results["shadowed"]++ // Java silently drops a record that has the name of one around it
		} else if results[ours]++; !strings.HasPrefix(line, ours+"\t") {
			t.Errorf("%s reads\n%s\nJava: %.150s\nours: %s %v", all[i][0], all[i][1], line, ours, why)
		}
	}
	require.Less(t, results["shadowed"], 10)
	fmt.Printf("interop: Avro: %d unusual pairs: %d invalid, %d compatible, %d incompatible\n", len(all), results["invalid"], results["true"], results["false"])
}
