package avro

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/registry/internal/schema"
	"github.com/stretchr/testify/require"
)

// A schema has one canonical text, whatever the order of its attributes.
func TestText(t *testing.T) {
	for text, want := range map[string]string{
		` {"type" : "string"} `: `"string"`,
		`{"fields":[{"type":{"type":"int"},"name":"a","order":"ascending","x":1}],"doc":"<d>","name":"b.C","type":"record","aliases":["D"],"z":{"b":1,"a":2.0}}`:
		/**/ `{"type":"record","name":"C","namespace":"b","doc":"<d>","fields":[{"name":"a","type":"int","x":1}],"z":{"a":2.0,"b":1},"aliases":["D"]}`,
		`{"type":"record","name":"C","namespace":"b","fields":[{"name":"a","type":["null","b.C"],"default":null},{"name":"e","type":{"name":"c.E","type":"enum","symbols":["X"]}},{"name":"f","type":"c.E"}]}`:
		/**/ `{"type":"record","name":"C","namespace":"b","fields":[{"name":"a","type":["null","C"],"default":null},{"name":"e","type":{"type":"enum","name":"E","namespace":"c","symbols":["X"]}},{"name":"f","type":"c.E"}]}`,
		`{"logicalType":"decimal","scale":2,"precision":4,"type":"bytes"}`: `{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}`,
	} {
		s, err := Language{}.Parse(text, nil)
		require.NoError(t, err, text)
		require.Equal(t, want, s.Text())
		again, err := Language{}.Parse(want, nil)
		require.NoError(t, err, want)
		require.Equal(t, want, again.Text())
	}
	for _, bad := range []string{`{"type":"what"}`, `{`, `{"type":"record","name":"A","fields":[{"name":"a","type":"array","items":"int"}]}`, `{"type":"record","name":"A","fields":[{"name":"a","type":"int","default":"x"}]}`, `"User"`, `12`} {
		_, err := Language{}.Parse(bad, nil)
		require.Error(t, err, bad)
	}
	s, err := Language{}.Parse(`{"type":"record","name":"T","fields":[{"name":"u","type":"User"}]}`, []schema.Reference{{Name: "User", Text: `{"type":"fixed","name":"User","size":2}`}})
	require.NoError(t, err)
	whole, err := s.As("resolved")
	require.NoError(t, err)
	require.Equal(t, `{"type":"record","name":"T","fields":[{"name":"u","type":{"type":"fixed","name":"User","size":2}}]}`, whole)
}

func TestCompatible(t *testing.T) {
	parse := func(text string) schema.Schema {
		s, err := Language{}.Parse(text, nil)
		require.NoError(t, err)
		return s
	}
	require.Empty(t, parse(`"long"`).CannotRead(parse(`"int"`), false))
	require.Len(t, parse(`"int"`).CannotRead(parse(`"long"`), false), 1)
}

// A schema with a mistake that other registries tolerate keeps all of its valid defaults.
func TestFlawed(t *testing.T) {
	record := func(fields string) string {
		return `{"type":"record","name":"A","namespace":"my-db","fields":[` + fields + `]}`
	}
	parse := func(text string) schema.Schema {
		s, err := Language{}.ParseFlawed(text, nil)
		require.NoError(t, err, text)
		require.Error(t, schema.Flaw(s))
		require.Equal(t, text, s.Text())
		return s
	}
	const wrong = `{"name":"a","type":"int","default":null}`
	require.Empty(t, parse(record(wrong+`,{"name":"b","type":["null","int"],"default":null}`)).CannotRead(parse(record(wrong)), false))
	require.NotEmpty(t, parse(record(wrong)).CannotRead(parse(record(``)), false))
	parse(record(`{"name":"a","type":"boolean","default":"false"}`))
	for _, bad := range []string{`{`, `"int" x`, record(`{"name":"a","type":"what"}`)} {
		_, err := Language{}.ParseFlawed(bad, nil)
		require.Error(t, err, bad)
	}
}

// The verdicts match those of Avro's Java library 1.12.2. "make clients" compares many more schemas.
func TestAsJava(t *testing.T) {
	record := func(attributes, fields string) string {
		return `{"type":"record",` + attributes + `,"fields":[` + fields + `]}`
	}
	field := func(attributes string) string { return record(`"name":"A"`, `{"name":"a",`+attributes+`}`) }
	for text, valid := range map[string]bool{
		`{"type":"bytes","logicalType":"decimal"}`:                         true,
		`{"type":"bytes","logicalType":"decimal","precision":2,"scale":3}`: true,
		"/* \" */ {\"type\": // a comment\n\"int\", \"doc\": \"// none\"}": true,
		`/* "int"`:                                 false,
		record(`"name":"größe"`, ``):               true,
		record(`"name":"a-b"`, ``):                 false,
		field(`"type":"int","order":"ASCENDING"`):  true,
		field(`"type":"int","order":"up"`):         false,
		field(`"type":"double","default":"NaN"`):   true,
		field(`"type":"int","default":1.0`):        false,
		field(`"type":["null","int"],"default":1`): true,
		field(`"type":{"type":{"type":"int"}}`):    false,
		field(`"type":["null",{"type":"A"}]`):      false,
		record(`"name":"A"`, `{"name":"a","type":"F"},{"name":"b","type":{"type":"fixed","name":"F","size":1}}`): true,
	} {
		_, err := Language{}.Parse(text, nil)
		require.Equal(t, valid, err == nil, "%s: %v", text, err)
	}
	const decimal = `{"type":"bytes","logicalType":"decimal","scale":2,"precision":`
	list := func(kind string) string {
		return record(`"name":"L"`, `{"name":"next","type":["null","L"]},{"name":"v","type":"`+kind+`"}`)
	}
	for _, c := range [][3]string{
		{decimal + `12}`, decimal + `10}`, ""},
		{record(`"name":"x.New","aliases":["y.Old"]`, ``), record(`"name":"y.Old"`, ``), ""},
		{record(`"name":"x.New","aliases":["Old"]`, ``), record(`"name":"x.Old"`, ``), ""},
		{record(`"name":"x.New","aliases":["Old"]`, ``), record(`"name":"y.Old"`, ``), "the reader's x.New cannot read the writer's y.Old"},
		{list("long"), list("int"), ""},
		{list("int"), list("long"), "field v: the reader's int cannot read the writer's long"},
		{`["null","double"]`, `["int","null"]`, ""},
		{`["null","int"]`, `"long"`, "the reader's union has no branch that reads the writer's long"},
		{`{"type":"enum","name":"E","symbols":["A"]}`, `{"type":"enum","name":"E","symbols":["A","B"]}`, "the reader's enum E has neither the symbol B nor a default"},
	} {
		reader, err := Language{}.Parse(c[0], nil)
		require.NoError(t, err)
		writer, err := Language{}.Parse(c[1], nil)
		require.NoError(t, err)
		require.Equal(t, c[2], strings.Join(reader.CannotRead(writer, false), "; "), "%s reads %s", c[0], c[1])
	}
}
