package value

// This file compares small Go maps by their memory, which is many times faster than a loop over their entries.
//
// It only reads the runtime's structures, and only in the release of Go whose layout is copied here. With any other release
// no map counts as small, so callers copy and scan each one.

import (
	"go/version"
	"reflect"
	"runtime"
	"unsafe"
)

// knowsMapLayout reports whether mapHeader and mapDescriptor match the runtime. TestKnowsMapLayout fails with a new release.
var knowsMapLayout = version.Lang(runtime.Version()) == "go1.27"

// largestInSlot is the size in bytes of the largest key or element that a slot holds itself.
const largestInSlot = 128

// mapHeader is the beginning of internal/runtime/maps.Map, to which a map's value points.
type mapHeader struct {
	entries uint64
	_       uintptr        // the seed
	group   unsafe.Pointer // if tables is 0: the control bytes, keys and elements of all slots
	tables  int
}

// mapDescriptor is the beginning of internal/abi.MapType.
type mapDescriptor struct {
	_         [2]uintptr // these four are internal/abi.Type
	_         [2]uint32
	_         [2]uintptr
	_         [2]int32
	_         [4]uintptr // the types of a key, an element and a group, and the hash function
	groupSize int
}

// groupSizeOf returns the size in bytes of the slots of a small map.
func groupSizeOf(mapType reflect.Type) int {
	if !knowsMapLayout {
		return 0
	}
	return (*mapDescriptor)(reflect.ValueOf(mapType).UnsafePointer()).groupSize
}

// isSmallMap reports whether a map is not nil, and has never outgrown one group of maploop.Slots entries.
func isSmallMap(m unsafe.Pointer) bool {
	return knowsMapLayout && m != nil && (*mapHeader)(m).tables == 0
}

// isSameSmallMap reports true only if two small maps have the same entries in the same slots. That holds for a map and its
// clone until either changes, unless a key or element is larger than largestInSlot.
func isSameSmallMap(a, b unsafe.Pointer, groupSize int) bool {
	if !isSmallMap(a) || !isSmallMap(b) {
		return false
	}
	x, y := (*mapHeader)(a), (*mapHeader)(b)
	if x.entries == 0 || y.entries == 0 { // An empty map may have no group.
		return x.entries == y.entries
	}
	return unsafe.String((*byte)(x.group), groupSize) == unsafe.String((*byte)(y.group), groupSize)
}
