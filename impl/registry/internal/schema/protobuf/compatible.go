package protobuf

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/registry/internal/schema"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// compatibleKinds groups the kinds that are compatible on the wire, according to Protobuf's guide.
var compatibleKinds = [][]protoreflect.Kind{
	{protoreflect.Int32Kind, protoreflect.Int64Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.BoolKind},
	{protoreflect.Int32Kind, protoreflect.Int64Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.EnumKind},
	{protoreflect.Sint32Kind, protoreflect.Sint64Kind},
	{protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind},
	{protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind},
	{protoreflect.StringKind, protoreflect.BytesKind},
}

// CannotRead implements [schema.Schema]. Readers skip unknown fields, so lenient changes nothing.
func (p *parsed) CannotRead(writer schema.Schema, _ bool) []string {
	c := comparison{seen: map[protoreflect.FullName]bool{}}
	c.messages(p.file, writer.(*parsed).file)
	return c.gaps
}

type comparison struct {
	gaps []string
	seen map[protoreflect.FullName]bool // messages of the reader that were compared
}

func (c *comparison) gap(format string, args ...any) {
	c.gaps = append(c.gaps, fmt.Sprintf(format, args...))
}

// messages compares the messages of a file, or the nested ones of a message. Readers look them up by name, ignoring
// the package.
func (c *comparison) messages(reader, writer interface {
	Messages() protoreflect.MessageDescriptors
}) {
	of := map[protoreflect.Name]protoreflect.MessageDescriptor{}
	for i := range reader.Messages().Len() {
		of[reader.Messages().Get(i).Name()] = reader.Messages().Get(i)
	}
	for i := range writer.Messages().Len() {
		w := writer.Messages().Get(i)
		if w.IsMapEntry() {
			continue // a map entry is compared with its field
		}
		r := of[w.Name()]
		if r == nil {
			c.gap("message %s was removed", w.FullName())
			continue
		}
		c.fields(r, w)
		c.messages(r, w)
	}
}

func (c *comparison) fields(reader, writer protoreflect.MessageDescriptor) {
	if c.seen[reader.FullName()] {
		return
	}
	c.seen[reader.FullName()] = true
	ofReader, ofWriter := byNumber(reader), byNumber(writer)
	// A oneof of the writer is kept if the reader has its name, or has one of its fields in a oneof.
	kept := map[protoreflect.Name]bool{}
	for _, r := range ofReader {
		if o := oneof(r); o != nil {
			kept[o.Name()] = true
			if w := ofWriter[r.Number()]; w != nil && oneof(w) != nil {
				kept[oneof(w).Name()] = true
			}
		}
	}
	for i := range writer.Fields().Len() {
		w := writer.Fields().Get(i)
		r := ofReader[w.Number()]
		if r == nil {
			if w.Cardinality() == protoreflect.Required {
				c.gap("required field %s was removed", w.FullName())
			}
			if o := oneof(w); o != nil && kept[o.Name()] {
				c.gap("field %s of oneof %s was removed: a reader would treat the oneof as unset", w.FullName(), o.Name())
			}
			continue
		}
		c.field(r, w)
	}
	for i := range reader.Fields().Len() {
		r := reader.Fields().Get(i)
		if w := ofWriter[r.Number()]; r.Cardinality() == protoreflect.Required && (w == nil || w.Cardinality() != protoreflect.Required) {
			c.gap("field %s is required, but is not required for the writer", r.FullName())
		}
	}
	// A reader keeps only the last field of a oneof.
	for i := range reader.Oneofs().Len() {
		o := reader.Oneofs().Get(i)
		if o.IsSynthetic() {
			continue
		}
		var before []protoreflect.FieldDescriptor
		for k := range o.Fields().Len() {
			if w := ofWriter[o.Fields().Get(k).Number()]; w != nil {
				before = append(before, w)
			}
		}
		for _, w := range before[min(1, len(before)):] {
			if oneof(w) == nil || oneof(w) != oneof(before[0]) {
				c.gap("fields %s and %s are in one oneof, but the writer may set both", before[0].FullName(), w.FullName())
				break
			}
		}
	}
}

// byNumber indexes a message's fields. The descriptor's own ByNumber is a linear search.
func byNumber(m protoreflect.MessageDescriptor) map[protoreflect.FieldNumber]protoreflect.FieldDescriptor {
	all := make(map[protoreflect.FieldNumber]protoreflect.FieldDescriptor, m.Fields().Len())
	for i := range m.Fields().Len() {
		all[m.Fields().Get(i).Number()] = m.Fields().Get(i)
	}
	return all
}

// oneof returns a field's oneof, or nil if it has none or only the synthetic one of an optional field.
func oneof(f protoreflect.FieldDescriptor) protoreflect.OneofDescriptor {
	if o := f.ContainingOneof(); o != nil && !o.IsSynthetic() {
		return o
	}
	return nil
}

// field compares two fields with the same number.
func (c *comparison) field(r, w protoreflect.FieldDescriptor) {
	if r.IsMap() != w.IsMap() || r.IsList() != w.IsList() {
		c.gap("field %s changed from %s to %s", w.FullName(), typeOf(w), typeOf(r))
		return
	}
	if r.IsMap() {
		c.field(r.MapKey(), w.MapKey())
		c.field(r.MapValue(), w.MapValue())
		return
	}
	same := r.Kind() == w.Kind() || slices.ContainsFunc(compatibleKinds, func(group []protoreflect.Kind) bool {
		return slices.Contains(group, r.Kind()) && slices.Contains(group, w.Kind())
	})
	if same && r.Message() != nil {
		same = within(r.Message()) == within(w.Message())
	}
	if !same {
		c.gap("field %s changed from %s to %s", w.FullName(), typeOf(w), typeOf(r))
		return
	}
	if r.Message() != nil {
		c.fields(r.Message(), w.Message()) // the type may be in another file
	}
}

// within returns a type's name, without the package if that is the schema's own.
func within(d protoreflect.Descriptor) string {
	name := string(d.FullName())
	if p := d.ParentFile().Package(); p != "" && d.ParentFile().Path() == root {
		name = name[len(p)+1:]
	}
	return name
}

func typeOf(f protoreflect.FieldDescriptor) string {
	name := f.Kind().String()
	switch {
	case f.IsMap():
		return fmt.Sprintf("map<%s, %s>", typeOf(f.MapKey()), typeOf(f.MapValue()))
	case f.Message() != nil:
		name = string(f.Message().FullName())
	case f.Enum() != nil:
		name = string(f.Enum().FullName())
	}
	if f.IsList() {
		return "repeated " + name
	}
	return name
}
