// Package protobuf implements [schema.Language] for Protobuf. A schema arrives as text or, from some clients, as a
// serialized descriptor in base64. It is stored as text.
package protobuf

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile"
	"github.com/jhump/protoreflect/v2/protoprint"
	"github.com/quorate/quorate/impl/registry/internal/schema"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
)

// Language implements [schema.Language] for Protobuf.
type Language struct{}

// root is the file name given to a schema.
const root = "default"

type parsed struct {
	file         protoreflect.FileDescriptor
	text, normal string
}

// Parse implements [schema.Language].
func (Language) Parse(text string, refs []schema.Reference) (schema.Schema, error) {
	sources := map[string]string{root: text}
	for _, r := range refs {
		sources[r.Name] = r.Text
	}
	files, err := (&protocompile.Compiler{
		Resolver: protocompile.WithStandardImports(protocompile.ResolverFunc(func(path string) (protocompile.SearchResult, error) {
			source, ok := sources[path]
			if r, is := knownFile(path); is && !ok {
				return r, nil
			}
			if !ok {
				return protocompile.SearchResult{}, fmt.Errorf("import %q: the schema has no reference of this name", path)
			}
			if d := serialized(source); d != nil {
				d.Name = &path
				return protocompile.SearchResult{Proto: d}, nil
			}
			return protocompile.SearchResult{Source: strings.NewReader(source)}, checkLines(source)
		})),
		SourceInfoMode: protocompile.SourceInfoStandard,
	}).Compile(context.Background(), root)
	if err != nil {
		return nil, err
	}
	p := &parsed{file: files[0]}
	if p.text, err = (&protoprint.Printer{Compact: true}).PrintProtoToString(p.file); err != nil {
		return nil, err
	}
	p.normal, err = normal(p.file)
	return p, err
}

// maxLine is the length limit in bytes for a schema with a single long line. The compiler rescans a line for each
// of its tokens.
const maxLine = 100_000

func checkLines(source string) error {
	longest, squares := 0, 0
	for line := range strings.Lines(source) {
		longest = max(longest, len(line))
		squares += len(line) * len(line)
	}
	if squares > maxLine*maxLine {
		return fmt.Errorf("the schema has lines of up to %d bytes, which take too long to parse: add line breaks", longest)
	}
	return nil
}

// serialized decodes a base64 descriptor, or returns nil if the text is source code.
func serialized(text string) *descriptorpb.FileDescriptorProto {
	b, err := base64.StdEncoding.DecodeString(text)
	d := new(descriptorpb.FileDescriptorProto)
	if err != nil || len(b) == 0 || proto.Unmarshal(b, d) != nil {
		return nil
	}
	nameFields(d.MessageType)
	keepPlaces(d)
	return d
}

// nameFields sets the fields' JSON names. Descriptors embedded in programs lack them, and the compiler would treat
// them all as "".
func nameFields(all []*descriptorpb.DescriptorProto) {
	for _, m := range all {
		for _, f := range m.Field {
			if f.JsonName == nil {
				first, rest, _ := strings.Cut(f.GetName(), "_")
				for rest != "" {
					var word string
					word, rest, _ = strings.Cut(rest, "_")
					if word != "" {
						first += strings.ToUpper(word[:1]) + word[1:]
					}
				}
				f.JsonName = &first
			}
		}
		nameFields(m.NestedType)
	}
}

// normal prints a file without comments, with sorted imports and fields. Messages keep their order, since writers
// refer to them by position.
func normal(file protoreflect.FileDescriptor) (string, error) {
	d := protodesc.ToFileDescriptorProto(file)
	d.SourceCodeInfo = nil                                  // it records the original positions
	if len(d.PublicDependency)+len(d.WeakDependency) == 0 { // these refer to imports by position
		slices.Sort(d.Dependency)
	}
	var sort func([]*descriptorpb.DescriptorProto)
	sort = func(all []*descriptorpb.DescriptorProto) {
		for _, m := range all {
			sortFields(m.Field)
			sort(m.NestedType)
		}
	}
	sort(d.MessageType)
	files := new(protoregistry.Files)
	if err := register(files, file.Imports()); err != nil {
		return "", err
	}
	sorted, err := protodesc.NewFile(d, files)
	if err != nil {
		return "", err
	}
	return (&protoprint.Printer{Compact: true, OmitComments: protoprint.CommentsAll}).PrintProtoToString(sorted)
}

// sortFields sorts fields by number. The fields of a oneof stay together, at the position of its first.
func sortFields(fields []*descriptorpb.FieldDescriptorProto) {
	slices.SortFunc(fields, func(a, b *descriptorpb.FieldDescriptorProto) int { return cmp.Compare(a.GetNumber(), b.GetNumber()) })
	first := map[int32]int32{}
	for _, f := range slices.Backward(fields) {
		if f.OneofIndex != nil {
			first[f.GetOneofIndex()] = f.GetNumber()
		}
	}
	place := func(f *descriptorpb.FieldDescriptorProto) int32 {
		if f.OneofIndex != nil {
			return first[f.GetOneofIndex()]
		}
		return f.GetNumber()
	}
	slices.SortStableFunc(fields, func(a, b *descriptorpb.FieldDescriptorProto) int { return cmp.Compare(place(a), place(b)) })
}

// register registers files with all that they import.
func register(files *protoregistry.Files, imports protoreflect.FileImports) error {
	for i := range imports.Len() {
		f := imports.Get(i).FileDescriptor
		if _, err := files.FindFileByPath(f.Path()); err == nil {
			continue
		}
		if err := register(files, f.Imports()); err != nil {
			return err
		}
		if err := files.RegisterFile(f); err != nil {
			return err
		}
	}
	return nil
}

// Text implements [schema.Schema].
func (p *parsed) Text() string { return p.text }

// Normal implements [schema.Schema].
func (p *parsed) Normal() string { return p.normal }

// As implements [schema.Schema]. The form "serialized" is the descriptor in base64.
func (p *parsed) As(form string) (string, error) {
	if form != "serialized" {
		return "", schema.NoForm(form)
	}
	d := protodesc.ToFileDescriptorProto(p.file)
	d.SourceCodeInfo = nil
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(d)
	return base64.StdEncoding.EncodeToString(b), err
}
