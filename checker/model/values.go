package model

import (
	"fmt"
	"reflect"
	"strings"
	"sync"

	"github.com/quorate/quorate/checker/internal/machine"
	"github.com/quorate/quorate/checker/internal/value"
)

// codecs caches the codec of each type.
var codecs sync.Map

// codecOf returns nil for a type that a state cannot hold, which Build reports.
func codecOf[T any]() *value.Codec {
	c, ok := codecs.Load(reflect.TypeFor[T]())
	if !ok {
		c, _ = value.Compile(reflect.TypeFor[T]())
		codecs.Store(reflect.TypeFor[T](), c)
	}
	return c.(*value.Codec)
}

// Clone returns a deep copy of a state, or of a part of one. A function that keeps something of its state after it
// has returned must clone it, since the checker reuses that memory.
func Clone[T any](v T) T {
	codec := codecOf[T]()
	if codec == nil {
		panic(fmt.Sprintf("Clone: a state cannot hold the type %s", reflect.TypeFor[T]()))
	}
	return value.Clone(codec, &v)
}

func format(v any) string { return value.Format(reflect.ValueOf(v)) }

// kindOf returns the function that finds the kind of a message, or nil if messages of this type have none.
func kindOf[M any]() func(*Envelope[M]) reflect.Value {
	body, _ := reflect.TypeFor[Envelope[M]]().FieldByName("Body")
	t, index := body.Type, body.Index
	isNumber := reflect.Zero(t).CanInt() || reflect.Zero(t).CanUint()
	isEnum := isNumber && t.PkgPath() != "" && t != reflect.TypeFor[Actor]()
	isOwnKind := t.Kind() == reflect.String || isEnum
	if t.Kind() == reflect.Struct && isKind(t, machine.KindField(t)) {
		index = append(index, machine.KindField(t)...)
	} else if !isOwnKind {
		return nil
	}
	return func(e *Envelope[M]) reflect.Value { return value.FieldAt(reflect.ValueOf(e).Elem(), index) }
}

// isKind reports whether a field has the name or the position of a kind. A later string is more likely to be data.
func isKind(body reflect.Type, index []int) bool {
	if index == nil {
		return false
	}
	name := strings.ToLower(body.FieldByIndex(index).Name)
	return index[0] == 0 || strings.HasSuffix(name, "kind") || strings.HasSuffix(name, "type")
}
