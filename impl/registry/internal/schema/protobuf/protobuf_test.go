package protobuf

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/registry/internal/schema"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
)

func parse(t *testing.T, text string, refs ...schema.Reference) *parsed {
	t.Helper()
	s, err := Language{}.Parse(text, refs)
	require.NoError(t, err, text)
	return s.(*parsed)
}

// A text and its descriptor are the same schema, which is stored as text.
func TestForms(t *testing.T) {
	date := schema.Reference{Name: "date.proto", Text: `syntax = "proto3"; package d; message Date { int32 day = 1; }`}
	s := parse(t, `
syntax = "proto3";
// The package.
package shop;
import "google/protobuf/timestamp.proto";
import "date.proto";
option java_package = "com.shop";
// An order.
message Order {
  string given_name = 2;  // of the customer
  int64 id = 1;
  optional google.protobuf.Timestamp at = 3;
  map<string, d.Date> dates = 4;
  oneof how { string card = 5; bool cash = 6; }
  reserved 7 to 9;
  enum Kind { NONE = 0; }
  repeated Kind kinds = 10;
}`, date)
	require.Contains(t, s.Text(), "// An order.")
	b, err := s.As("serialized")
	require.NoError(t, err)
	again := parse(t, b, date)
	require.NotEqual(t, b, again.Text())
	require.Equal(t, s.Normal(), again.Normal())
	require.Equal(t, s.Normal(), parse(t, again.Text(), date).Normal())
	c, err := again.As("serialized")
	require.NoError(t, err)
	require.Equal(t, b, c)
	t.Log(s.Text())
	t.Log(s.Normal())
	// Descriptors embedded in a program have no JSON names.
	raw, err := base64.StdEncoding.DecodeString(b)
	require.NoError(t, err)
	var d descriptorpb.FileDescriptorProto
	require.NoError(t, proto.Unmarshal(raw, &d))
	for _, f := range d.MessageType[0].Field {
		f.JsonName = nil
	}
	raw, err = proto.Marshal(&d)
	require.NoError(t, err)
	require.Equal(t, again.Text(), parse(t, base64.StdEncoding.EncodeToString(raw), date).Text())
	_, err = s.As("what")
	require.ErrorIs(t, err, schema.ErrForm)
	for _, bad := range []string{`message X {`, `syntax = "proto3"; import "none.proto"; message A {}`, `syntax = "proto3"; message A { B b = 1; }`, `syntax = "proto3"; message A { int32 a = 1; int32 b = 1; }`} {
		_, err := Language{}.Parse(bad, nil)
		require.Error(t, err, bad)
	}
}

func TestCompatible(t *testing.T) {
	for _, c := range []struct {
		reader, writer string
		ok             bool
	}{
		{`int32 a = 1; string b = 2;`, `int32 a = 1;`, true},
		{`int32 a = 1;`, `int32 a = 1; string b = 2;`, true},
		{`string a = 1;`, `int32 a = 1;`, false},
		{`int64 a = 1;`, `int32 a = 1;`, true},
		{`int64 other = 1;`, `int32 a = 1;`, true},
		{`sint32 a = 1;`, `int32 a = 1;`, false},
		{`repeated int32 a = 1;`, `int32 a = 1;`, false},
		{`map<string, int32> a = 1;`, `map<string, string> a = 1;`, false},
		{`oneof o { int32 a = 1; int32 b = 2; }`, `int32 a = 1; int32 b = 2;`, false},
		{`oneof o { int32 a = 1; int32 b = 2; }`, `oneof o { int32 a = 1; }`, true},
		{`oneof o { int32 a = 1; }`, `int32 a = 1;`, true},
		{`oneof o { int32 a = 1; }`, `oneof o { int32 a = 1; int32 b = 2; }`, false},
		{`oneof p { int32 a = 1; int32 b = 2; }`, `oneof o { int32 a = 1; int32 b = 2; }`, true},
		{`oneof p { int32 a = 1; }`, `oneof o { int32 a = 1; int32 b = 2; }`, false},
		{`oneof p { int32 x = 1; int32 c = 3; }`, `oneof o { int32 a = 1; int32 b = 2; }`, false},
		{`oneof p { int32 a = 1; } oneof q { int32 b = 2; }`, `oneof o { int32 a = 1; int32 b = 2; int32 c = 3; }`, false},
		{`oneof p { int32 a = 1; } int32 b = 2;`, `oneof o { int32 a = 1; int32 b = 2; }`, true},
		{`oneof o { int32 c = 3; }`, `oneof o { int32 a = 1; }`, false},
		{`int32 c = 3;`, `oneof o { int32 a = 1; int32 b = 2; }`, true},
		{`message B { int32 x = 1; } B b = 1;`, `message B { string x = 1; } B b = 1;`, false},
		{`message B { int32 x = 1; } B b = 1;`, `message C { int32 x = 1; } C b = 1;`, false},
		{`M m = 1; int32 a = 2;`, `M m = 1;`, true},
	} {
		r, w := parse(t, `syntax = "proto3"; package a; message M { `+c.reader+` }`), parse(t, `syntax = "proto3"; package b; message M { `+c.writer+` }`)
		require.Equal(t, c.ok, len(r.CannotRead(w, false)) == 0, "%s reads %s: %v", c.reader, c.writer, r.CannotRead(w, false))
	}
	r, w := parse(t, `syntax = "proto2"; message M { required int32 a = 1; }`), parse(t, `syntax = "proto2"; message M { optional int32 a = 1; }`)
	require.Len(t, r.CannotRead(w, false), 1)
}

// Built-in files need no reference, and field tags survive in a descriptor, since encryption rules depend on them.
func TestKnownFiles(t *testing.T) {
	s := parse(t, `syntax = "proto3";
import "confluent/meta.proto";
import "confluent/types/decimal.proto";
import "google/type/money.proto";
message A {
  string name = 1 [(confluent.field_meta).tags = "PII", (confluent.field_meta).tags = "X"];
  google.type.Money price = 2;
  confluent.type.Decimal d = 3;
}`)
	require.Contains(t, s.Text(), "PII")
	b, err := s.As("serialized")
	require.NoError(t, err)
	again := parse(t, b)
	require.Contains(t, again.Text(), "PII")
	require.Equal(t, s.Normal(), again.Normal())
	t.Log(again.Text())
}

// The time to parse a line is quadratic in its length.
func TestLongLines(t *testing.T) {
	message := `syntax = "proto3"; message A {` + strings.Repeat(" ", 100)
	parse(t, message+strings.Repeat("\n", maxLine)+"}")
	_, err := Language{}.Parse(message+strings.Repeat(" ", maxLine)+"}", nil)
	require.ErrorContains(t, err, "lines of up to 100131 bytes, which take too long to parse: add line breaks")
}

// The field numbers of a oneof may be interleaved with those of other fields.
func TestOneofNumbers(t *testing.T) {
	a := parse(t, `syntax = "proto3"; message A { oneof o { int32 a = 1; int32 d = 4; } int32 b = 2; oneof p { int32 e = 5; int32 c = 3; } }`)
	b := parse(t, `syntax = "proto3"; message A { int32 b = 2; oneof o { int32 d = 4; int32 a = 1; } oneof p { int32 c = 3; int32 e = 5; } }`)
	require.Equal(t, a.Normal(), b.Normal())
}

// Writers identify a nested message by its index, which also counts map entries. The text stored for a descriptor
// must preserve these indexes.
func TestNestedPlaces(t *testing.T) {
	for _, body := range []string{
		`message In {} map<string, string> m = 1; message After {}`,
		`int32 a = 9; map<string, string> m = 2; message In { message Deep {} map<int32, int32> d = 1; } oneof o { int32 x = 4; int32 y = 3; } map<string, In> n = 1; optional int32 z = 5; enum E { NONE = 0; }`,
	} {
		sent, err := parse(t, `syntax = "proto3"; message Z { `+body+` } message A {}`).As("serialized")
		require.NoError(t, err)
		kept := parse(t, sent).Text()
		served, err := parse(t, kept).As("serialized")
		require.NoError(t, err)
		require.Equal(t, sent, served, kept)
	}
}
