package protobuf

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/types/descriptorpb"
)

// Field numbers of descriptors, which make up the paths in source info.
const (
	fileMessages  = 4
	messageFields = 2
	messageNested = 3
	messageOneofs = 8
)

// keepPlaces adds line numbers to a descriptor, so that its nested messages print in their original order. Writers
// refer to messages by position. A map's entry is a nested message at its field's position, and without line
// numbers all fields would print first.
func keepPlaces(d *descriptorpb.FileDescriptorProto) {
	if len(d.GetSourceCodeInfo().GetLocation()) > 0 {
		return
	}
	var lines []*descriptorpb.SourceCodeInfo_Location
	var walk func(m *descriptorpb.DescriptorProto, path []int32)
	walk = func(m *descriptorpb.DescriptorProto, path []int32) {
		to := func(kind int32, i int) []int32 { return append(slices.Clone(path), kind, int32(i)) }
		line := func(kind int32, i int) {
			lines = append(lines, &descriptorpb.SourceCodeInfo_Location{Path: to(kind, i), Span: []int32{int32(len(lines)), 0, 1}})
		}
		entries, plain, moved := map[string]int{}, false, false
		for i, n := range m.NestedType {
			walk(n, to(messageNested, i))
			if n.GetOptions().GetMapEntry() {
				entries[n.GetName()], moved = i, plain
			} else {
				plain = true
			}
		}
		if !moved {
			return
		}
		next := 0
		nestedBefore := func(end int) {
			for ; next < end; next++ {
				line(messageNested, next)
			}
		}
		oneofs := map[int32]bool{}
		for i, f := range m.Field {
			name := f.GetTypeName()
			if entry, ok := entries[name[strings.LastIndexByte(name, '.')+1:]]; ok {
				nestedBefore(entry)
			}
			if o := f.GetOneofIndex(); f.OneofIndex != nil && !oneofs[o] {
				oneofs[o] = true
				line(messageOneofs, int(o))
			}
			line(messageFields, i)
		}
		nestedBefore(len(m.NestedType))
	}
	for i, m := range d.MessageType {
		walk(m, []int32{fileMessages, int32(i)})
	}
	if len(lines) > 0 {
		d.SourceCodeInfo = &descriptorpb.SourceCodeInfo{Location: lines}
	}
}
