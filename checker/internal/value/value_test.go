package value

import (
	"math/rand"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/quick"
	"time"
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

// A number in quotes is that number, unless its type has names, which may be digits too.
func TestMatchesAQuotedNumber(t *testing.T) {
	for logged, want := range map[string]bool{`"12"`: true, `"12.0"`: true, `"13"`: false, `"12x"`: false, `""`: false} {
		require.Equal(t, want, Matches(reflect.ValueOf(12), gjson.Parse(logged)), logged)
	}
	require.False(t, Matches(reflect.ValueOf(time.March), gjson.Parse(`"3"`)))
}

type numbered struct {
	A, B  int
	Small uint8
	Names [2]string
	Set   Collection[struct {
		Kind uint8
		Name string
	}]
	Table map[uint8]bool
}

// TestDictionariesKeepValues uses integers of one byte and of more, strings with and without a number at changing
// addresses, and more items than a numberer remembers.
func TestDictionariesKeepValues(t *testing.T) {
	plain, err := Compile(reflect.TypeFor[numbered]())
	require.NoError(t, err)
	r := rand.New(rand.NewSource(1))
	random := func(kinds int) *numbered {
		name := func() string { return strings.Repeat("x", r.Intn(kinds)) + "y" }
		v := &numbered{A: r.Intn(140) - 70, B: r.Intn(3), Small: uint8(r.Int()), Names: [2]string{name(), name()}, Table: map[uint8]bool{}}
		v.Set.Items = slices.Grow(v.Set.Items, 1)[:1:1]
		v.Set.Items[0].Kind, v.Set.Items[0].Name = uint8(r.Intn(kinds)), name()
		for range r.Intn(40) {
			v.Table[uint8(r.Intn(10*kinds))] = r.Intn(2) == 0
		}
		return v
	}
	encode := func(v *numbered) []byte { return new(Scratch).Append(nil, plain, unsafe.Pointer(v)) }
	d := NewDictionaries(plain)
	for range 100 {
		d.Learn(encode(random(4)))
	}
	d.Freeze()
	var scratch Scratch
	c := d.Codec(&scratch)
	for range 3 * maxRemembered {
		scratch.Reset()
		v, decoded, fresh := random(4+r.Intn(2)), new(numbered), new(Scratch)
		encoded := scratch.Append(make([]byte, 0, 64), c, unsafe.Pointer(v))
		require.Equal(t, fresh.Append(nil, d.Codec(fresh), unsafe.Pointer(v)), encoded)
		require.Empty(t, scratch.Decode(encoded, c, unsafe.Pointer(decoded)))
		require.Equal(t, encode(v), encode(decoded))
		for range 8 {
			item := random(5).Set.Items[0]
			had := slices.Contains(decoded.Set.Items, item)
			require.Equal(t, had, Index(&decoded.Set, item) >= 0)
			require.Equal(t, !had, Add(&decoded.Set, item))
		}
		v = new(*decoded)
		scratch.Decode(scratch.Append(nil, c, unsafe.Pointer(v)), c, unsafe.Pointer(decoded))
		require.Equal(t, encode(v), encode(decoded))
	}
}
