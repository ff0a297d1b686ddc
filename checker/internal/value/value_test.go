package value

import (
	"math/rand"
	"reflect"
	"testing"
	"testing/quick"
	"unsafe"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

type sample struct {
	A     bool
	B     uint64
	C     [2]struct{ X int16 }
	D     [70]uint32
	E     [][]string
	F     map[string][]int8
	Empty []struct{}
}

// TestRoundTrip requires that random values keep their text through encoding and copying, and that
// a copy shares no memory with its original.
func TestRoundTrip(t *testing.T) {
	c, err := Compile(reflect.TypeFor[sample]())
	require.NoError(t, err)
	text := func(s *sample) string { return Format(reflect.ValueOf(s).Elem()) }
	var scratch Scratch
	var decoded sample
	require.NoError(t, quick.Check(func(s sample) bool {
		scratch.Reset()
		encoded := scratch.Append(nil, c, unsafe.Pointer(&s))
		require.Empty(t, scratch.Decode(encoded, c, unsafe.Pointer(&decoded)))
		own := decoded
		scratch.Detach(c, unsafe.Pointer(&own))
		require.Equal(t, encoded, scratch.Append(nil, c, unsafe.Pointer(&own)))
		for _, list := range own.E {
			clear(list)
		}
		for _, list := range own.F {
			clear(list)
		}
		clear(own.F)
		return text(&s) == text(&decoded)
	}, &quick.Config{MaxCount: 30, Rand: rand.New(rand.NewSource(1))}))
}

func TestMatchesASetInAnyOrder(t *testing.T) {
	type pair struct{ A, B int }
	set := reflect.ValueOf(struct{ c Collection[pair] }{Collection[pair]{Items: []pair{{1, 1}, {1, 2}}}})
	for logged, want := range map[string]bool{
		`[{"a":1},{"b":1}]`: true, `[{"b":1},{"b":1}]`: false, `[{"a":1}]`: false, `[{"a":1.5},{}]`: false, `[{"c":1},{}]`: false, `"x"`: false,
	} {
		require.Equal(t, want, Matches(set, gjson.Parse(logged)), logged)
	}
}
