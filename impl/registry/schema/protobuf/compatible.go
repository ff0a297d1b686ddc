package protobuf

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/registry/schema"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// alike are kinds that the wire does not tell apart, as Protobuf's guide for changes has them.
var alike = [][]protoreflect.Kind{
	{protoreflect.Int32Kind, protoreflect.Int64Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.BoolKind},
	{protoreflect.Int32Kind, protoreflect.Int64Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.EnumKind},
	{protoreflect.Sint32Kind, protoreflect.Sint64Kind},
	{protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind},
	{protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind},
	{protoreflect.StringKind, protoreflect.BytesKind},
}

// CannotRead implements [schema.Schema]. Fields that a reader does not know are passed over,
// so it is the same whether lenient or not.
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

// messages compares those of a file, or within another. Who reads finds one by its name,
// whatever the package is.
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
			continue // it is compared as its field
		}
		r := of[w.Name()]
		if r == nil {
			c.gap("message %s is gone", w.FullName())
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
				c.gap("field %s is required, and gone", w.FullName())
			}
			if o := oneof(w); o != nil && kept[o.Name()] {
				c.gap("field %s of oneof %s was removed: a reader would take the oneof for unset", w.FullName(), o.Name())
			}
			continue
		}
		c.field(r, w)
	}
	for i := range reader.Fields().Len() {
		r := reader.Fields().Get(i)
		if w := ofWriter[r.Number()]; r.Cardinality() == protoreflect.Required && (w == nil || w.Cardinality() != protoreflect.Required) {
			c.gap("field %s is required, and was not", r.FullName())
		}
	}
	// Of the fields of a oneof only the last is kept.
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
				c.gap("fields %s and %s are in one oneof, and could both be set", before[0].FullName(), w.FullName())
				break
			}
		}
	}
}

// byNumber are the fields of a message. (Its own ByNumber looks at one after the other.)
func byNumber(m protoreflect.MessageDescriptor) map[protoreflect.FieldNumber]protoreflect.FieldDescriptor {
	all := make(map[protoreflect.FieldNumber]protoreflect.FieldDescriptor, m.Fields().Len())
	for i := range m.Fields().Len() {
		all[m.Fields().Get(i).Number()] = m.Fields().Get(i)
	}
	return all
}

// oneof of a field, nil if it has none but that of an optional field.
func oneof(f protoreflect.FieldDescriptor) protoreflect.OneofDescriptor {
	if o := f.ContainingOneof(); o != nil && !o.IsSynthetic() {
		return o
	}
	return nil
}

// field compares two of the same number.
func (c *comparison) field(r, w protoreflect.FieldDescriptor) {
	if r.IsMap() != w.IsMap() || r.IsList() != w.IsList() {
		c.gap("field %s was %s, and is %s", w.FullName(), typeOf(w), typeOf(r))
		return
	}
	if r.IsMap() {
		c.field(r.MapKey(), w.MapKey())
		c.field(r.MapValue(), w.MapValue())
		return
	}
	same := r.Kind() == w.Kind() || slices.ContainsFunc(alike, func(group []protoreflect.Kind) bool {
		return slices.Contains(group, r.Kind()) && slices.Contains(group, w.Kind())
	})
	if same && r.Message() != nil {
		same = within(r.Message()) == within(w.Message())
	}
	if !same {
		c.gap("field %s was %s, and is %s", w.FullName(), typeOf(w), typeOf(r))
		return
	}
	if r.Message() != nil {
		c.fields(r.Message(), w.Message()) // which may be of another file
	}
}

// within is the name of a type, without the package if it is of the schema itself.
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
