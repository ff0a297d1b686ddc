package value

import (
	"maps"
	"reflect"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/internal/maploop"
)

// If a new release of Go fails this test, checks of models with Go maps are only slower. Compare mapmemory.go with that runtime.
func TestKnowsMapLayout(t *testing.T) { require.True(t, knowsMapLayout) }

func isSameMap[M ~map[K]V, K comparable, V any](a, b M) bool {
	pointer := func(m M) unsafe.Pointer { return reflect.ValueOf(m).UnsafePointer() }
	return isSameSmallMap(pointer(a), pointer(b), groupSizeOf(reflect.TypeFor[M]()))
}

// requireWritesShow changes each slot of maps of every size. Its two elements differ only in their last byte, unless they take no memory.
func requireWritesShow[K, V comparable](t *testing.T, key func(int) K, elem, otherElem V, isInSlots bool) {
	m := map[K]V{}
	require.True(t, isSameMap(m, map[K]V{}))
	require.False(t, isSameMap(m, nil))
	for size := 1; size <= maploop.Slots+1; size++ {
		m[key(size)] = elem
		require.Equal(t, isInSlots && size <= maploop.Slots, isSameMap(m, maps.Clone(m)), "%T of %d entries", m, size)
		for k := range m {
			for name, write := range map[string]func(map[K]V){
				"overwrite": func(c map[K]V) { c[k] = otherElem },
				"delete":    func(c map[K]V) { delete(c, k) },
				"replace":   func(c map[K]V) { delete(c, k); c[key(0)] = elem },
				"insert":    func(c map[K]V) { c[key(0)] = elem },
				"clear":     func(c map[K]V) { clear(c) },
			} {
				c := maps.Clone(m)
				write(c)
				require.True(t, maps.Equal(m, c) || !isSameMap(m, c) && !isSameMap(c, m), "%s %v in a %T of %d entries", name, k, m, size)
			}
		}
	}
	clear(m)
	require.False(t, isSameMap(m, map[K]V{}), "its next entries would not lie in the order of their insertion")
}

func TestEveryWriteToASmallMapShows(t *testing.T) {
	number := func(n int) int { return n }
	requireWritesShow(t, number, false, true, true)
	requireWritesShow(t, number, struct{}{}, struct{}{}, true)
	requireWritesShow(t, func(n int) uint8 { return uint8(n) }, [3]byte{}, [3]byte{2: 1}, true)
	requireWritesShow(t, func(n int) string { return string(rune('a' + n)) }, "ab", "ac", true)
	requireWritesShow(t, number, [128]byte{}, [128]byte{127: 1}, true)
	requireWritesShow(t, number, [129]byte{}, [129]byte{128: 1}, false)
	requireWritesShow(t, func(n int) [129]byte { return [129]byte{128: byte(n)} }, 0, 1, false)
}
