package explore

// This file detects a specification whose Next writes to shared memory, and then limits the search to one worker.

import (
	"fmt"
	"reflect"
	"strings"
	"unsafe"

	"github.com/quorate/quorate/checker/internal/store"
)

// memoryHash hashes the memory that a value refers to. It is used to detect whether Next writes to its
// specification, in which case workers would overwrite each other's data. It skips maps, the types of package sync,
// and data that is more than depth pointers away.
func memoryHash(v reflect.Value, depth int) (h uint64) {
	const maxElements = 256
	if depth == 0 || !v.IsValid() || strings.HasPrefix(v.Type().PkgPath(), "sync") {
		return 0
	}
	add := func(x uint64) { h = store.Mix(h^store.HashK0, x^store.HashK1) }
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return memoryHash(v.Elem(), depth-1)
	case reflect.Struct:
		for i := range v.NumField() {
			add(memoryHash(v.Field(i), depth))
		}
	case reflect.Slice:
		add(uint64(v.Len()))
		v, depth = v.Slice(0, v.Cap()), depth-1
		fallthrough
	case reflect.Array:
		for i := range min(v.Len(), maxElements) {
			add(memoryHash(v.Index(i), depth))
		}
	case reflect.Map, reflect.Func, reflect.Chan:
	default:
		if v.CanAddr() {
			return store.HashBytes(unsafe.Slice((*byte)(v.Addr().UnsafePointer()), v.Type().Size()), 0)
		}
	}
	return h
}

// watchSharing is called before a level that one worker expands. The function that it returns
// is called afterwards, and limits the search to one worker if the specification has changed.
func (s *search) watchSharing() func() {
	const levels, depth = 16, 4
	forks := s.spec.fork != nil
	_, locks := s.spec.Original.(interface{ locks() })
	if forks || locks || s.opt.SkipValidation || s.serial || len(s.workers) == 1 || s.depth > levels {
		return func() {}
	}
	before := memoryHash(reflect.ValueOf(s.spec.Original), depth)
	return func() {
		s.serial = memoryHash(reflect.ValueOf(s.spec.Original), depth) != before
		if s.serial && s.opt.Notes != nil {
			fmt.Fprintf(s.opt.Notes, "%s: using one worker, since Next or Check writes to the specification's own fields; use local variables instead\n", s.info.Name)
		}
	}
}
