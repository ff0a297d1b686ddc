package value

// This file compares small Go maps by their memory, which is many times faster than a loop over their entries.
//
// It only reads the runtime's structures, and only in the release of Go whose layout is copied here, after a test of that
// layout. Otherwise no map counts as small, so callers copy and scan each one.

import (
	"go/version"
	"reflect"
	"runtime"
	"slices"
	"unsafe"

	"github.com/quorate/quorate/checker/internal/maploop"
)

// knowsMapLayout reports whether mapHeader and mapDescriptor match the runtime. TestKnowsMapLayout fails with a new release.
var knowsMapLayout = version.Lang(runtime.Version()) == "go1.27" && probeMapLayout()

// probeMapLayout looks for known values in a real map and its type. It follows no pointer before the numbers around it are right.
func probeMapLayout() bool {
	const wordsOfGroup = 1 + 2*maploop.Slots // the control bytes, and a key and an element in each slot
	m, marks := make(map[uint64]uint64, 1), []uint64(nil)
	for key := range uint64(maploop.Slots) {
		m[key+100], marks = key+200, append(marks, key+100, key+200)
	}
	header := (*mapHeader)(reflect.ValueOf(m).UnsafePointer())
	if header.entries != maploop.Slots || header.tables != 0 || descriptorOf(reflect.TypeOf(m)).groupSize != 8*wordsOfGroup {
		return false
	}
	group := (*[wordsOfGroup]uint64)(header.group)
	isMissing := func(mark uint64) bool { return !slices.Contains(group[:], mark) }
	if slices.ContainsFunc(marks, isMissing) {
		return false
	}
	m[0] = 0
	return header.tables > 0
}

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

func descriptorOf(mapType reflect.Type) *mapDescriptor {
	return (*mapDescriptor)(reflect.ValueOf(mapType).UnsafePointer())
}

// groupSizeOf returns the size in bytes of the slots of a small map.
func groupSizeOf(mapType reflect.Type) int {
	if !knowsMapLayout {
		return 0
	}
	return descriptorOf(mapType).groupSize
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
