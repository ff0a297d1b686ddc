package protobuf

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/types/descriptorpb"
)

// Numbers of the fields of descriptors, of which the paths to their parts are made.
const (
	fileMessages  = 4
	messageFields = 2
	messageNested = 3
	messageOneofs = 8
)

// keepPlaces has a descriptor printed with its nested messages in their order, by which writers
// name them. The entry of a map is one, and stands where its field does; fields are printed first
// unless the descriptor says on which lines things stood. So it is made to say that.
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
