package explore

// This file finds the bytes of a value that are no part of it, so that equal values have equal bytes.

import (
	"reflect"
	"unsafe"
)

// byteLayout describes the bytes of a process, message or ghost that are not part of its value.
// The compiler leaves arbitrary bytes in padding, so they are cleared before a value is hashed
// or compared.
type byteLayout struct {
	size     uintptr
	padding  []uintptr // offsets of padding bytes
	pointers []pointerField
}

// pointerField locates a field that holds a pointer.
type pointerField struct {
	name         string
	offset, size uintptr
}

func byteLayoutOf(t reflect.Type) byteLayout {
	l := byteLayout{size: t.Size()}
	l.add(t, 0, t.Name())
	return l
}

func (l *byteLayout) add(t reflect.Type, at uintptr, name string) {
	switch t.Kind() {
	case reflect.Pointer, reflect.UnsafePointer:
		l.pointers = append(l.pointers, pointerField{name, at, t.Size()})
	case reflect.Array:
		for i := range uintptr(t.Len()) {
			l.add(t.Elem(), at+i*t.Elem().Size(), name)
		}
	case reflect.Struct:
		end := uintptr(0)
		padTo := func(offset uintptr) {
			for ; end < offset; end++ {
				l.padding = append(l.padding, at+end)
			}
		}
		for f := range t.Fields() {
			if f.Name != "_" { // assignments need not copy blank fields
				padTo(f.Offset)
				l.add(f.Type, at+f.Offset, name+"."+f.Name)
				end += f.Type.Size()
			}
		}
		padTo(t.Size())
	}
}

// raw returns the memory of x.
func (l *byteLayout) raw(x value) []byte { return unsafe.Slice((*byte)(x), l.size) }

// cleared clears the padding of x and returns its memory. It does not write if the padding is already zero, so
// workers may share such a value.
func (l *byteLayout) cleared(x value) []byte {
	b := l.raw(x)
	for _, i := range l.padding {
		if b[i] != 0 {
			b[i] = 0
		}
	}
	return b
}

// requireNilPointers panics if x holds a pointer. States are compared by their bytes, so a
// change behind a pointer would go unnoticed.
func (l *byteLayout) requireNilPointers(x value) {
	for _, p := range l.pointers {
		for _, b := range l.raw(x)[p.offset:][:p.size] {
			if b != 0 {
				panic(ModelErrorf("field %s holds a pointer, so states would share what it points to: store the value itself", p.name))
			}
		}
	}
}

// layout is the byteLayout of type T.
type layout[T any] struct{ byteLayout }

func layoutOf[T any]() layout[T] { return layout[T]{byteLayoutOf(reflect.TypeFor[T]())} }

func (l *layout[T]) bytes(x *T) []byte { return l.cleared(value(x)) }

// layouts holds the layouts of a System's components.
type layouts[R, M, G any] struct {
	process layout[R]
	message layout[M]
	ghost   layout[G]
}

func layoutsOf[R, M, G any]() layouts[R, M, G] {
	return layouts[R, M, G]{layoutOf[R](), layoutOf[M](), layoutOf[G]()}
}
