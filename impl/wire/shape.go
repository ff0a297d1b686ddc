package wire

import (
	"reflect"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// kmsg has no schemas at run time. The shape of a request is therefore derived from its Go type, and kmsg's encoder
// shows which fields each version has. This keeps the shape consistent with the decoder.

type shapeKind uint8

const (
	fixedKind shapeKind = iota
	stringKind
	bytesKind
	arrayKind
	structKind
)

// shape describes the encoding of a value.
type shape struct {
	kind shapeKind
	size int // the size of a fixedKind value, in bytes
	// parts are the element of an array, or the untagged fields of a struct.
	parts []*shape
}

var shapes sync.Map // maps a Header with only API and Version set to its *shape

// shapeOf returns the shape of a request's body, or nil if the request has a struct outside an array.
func shapeOf(h Header) *shape {
	key := Header{API: h.API, Version: h.Version}
	l, ok := shapes.Load(key)
	if !ok {
		q := requestOf(h)
		l = derive(q, reflect.ValueOf(q).Elem())
		shapes.Store(key, l)
	}
	return l.(*shape)
}

// derive returns the shape of v, which is a part of q. It may modify v.
func derive(q kmsg.Request, v reflect.Value) *shape {
	switch t := v.Type(); t.Kind() {
	case reflect.String:
		return &shape{kind: stringKind}
	case reflect.Pointer:
		if t.Elem().Kind() != reflect.String {
			return nil
		}
		return &shape{kind: stringKind}
	case reflect.Slice:
		if t.Elem().Kind() == reflect.Uint8 {
			return &shape{kind: bytesKind}
		}
		vary(v, 1)
		element := derive(q, v.Index(0))
		if element == nil {
			return nil
		}
		return &shape{kind: arrayKind, parts: []*shape{element}}
	case reflect.Struct:
		return deriveStruct(q, v)
	default:
		return &shape{kind: fixedKind, size: int(t.Size())}
	}
}

func deriveStruct(q kmsg.Request, v reflect.Value) *shape {
	l := &shape{kind: structKind}
	for i := range v.NumField() {
		field := v.Field(i)
		switch {
		case field.Type() == reflect.TypeFor[kmsg.Tags](), i == 0 && v.Addr().Interface() == q: // the request's Version
			continue
		case field.Kind() == reflect.Struct, field.Kind() == reflect.Pointer && field.Type().Elem().Kind() != reflect.String:
			return nil
		}
		// A tagged field is left out while it has its default, so its first change costs more bytes.
		var encoded [3][]byte
		for n := range encoded {
			if n > 0 {
				vary(field, n)
			}
			encoded[n] = q.AppendTo(nil)
		}
		absent := slices.Equal(encoded[0], encoded[1])
		if tagged := len(encoded[1])-len(encoded[0]) != len(encoded[2])-len(encoded[1]); absent || tagged {
			continue
		}
		part := derive(q, field)
		if part == nil {
			return nil
		}
		l.parts = append(l.parts, part)
	}
	return l
}

// vary changes a value. A variable-length value gets length n, and any other value gets a different value.
func vary(v reflect.Value, n int) {
	switch v.Kind() {
	case reflect.String:
		v.SetString("xx"[:n])
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		vary(v.Elem(), n)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			if element, ok := v.Index(i).Addr().Interface().(interface{ Default() }); ok {
				element.Default()
			}
		}
	case reflect.Array:
		vary(v.Index(0), n)
	case reflect.Bool:
		v.SetBool(n == 2 && v.Bool() || n == 1 && !v.Bool())
	case reflect.Float64:
		v.SetFloat(v.Float() + 1)
	case reflect.Uint8, reflect.Uint16, reflect.Uint32:
		v.SetUint(v.Uint() + 1)
	default:
		v.SetInt(v.Int() + 1)
	}
}
