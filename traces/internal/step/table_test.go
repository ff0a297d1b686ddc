package step

import (
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func equalInts(a, b int) bool { return a == b }

// Go's maps are the oracle.
func TestTableAgreesWithMaps(t *testing.T) {
	for _, keys := range []int{3, 2 * maxFlatCopy, 3 * fanOut * fanOut} {
		random := rand.New(rand.NewPCG(1, uint64(keys)))
		var tables [3]*Table[int, int]
		var oracles [3]map[int]int
		for i := range tables {
			tables[i], oracles[i] = NewTable(map[int]int{}), map[int]int{}
		}
		equal := 0
		for range 20_000 {
			i, j, key := random.IntN(3), random.IntN(3), random.IntN(keys)
			switch choice := random.IntN(100); {
			case choice < 60:
				oracles[i][key] = choice % 2
				tables[i].Set(key, choice%2)
			case choice < 90:
				delete(oracles[i], key)
				tables[i].Delete(key)
			case choice < 95:
				tables[i], oracles[i] = tables[j].Copy(), maps.Clone(oracles[j])
			case choice < 96:
				require.Equal(t, oracles[i], maps.Collect(tables[i].All()))
			}
			value, ok := tables[j].Lookup(key)
			want, has := oracles[j][key]
			require.True(t, value == want && ok == has && tables[j].Len() == len(oracles[j]))
			isEqual := tables[i].EqualFunc(tables[j], equalInts)
			require.Equal(t, maps.Equal(oracles[i], oracles[j]), isEqual)
			if isEqual && i != j {
				equal++
			}
		}
		assert.Greater(t, equal, 100)
	}
}

func TestTablesCompareOnlyWhatDiffers(t *testing.T) {
	const size = 100_000
	a := NewTable(map[int]int{})
	for key := range size {
		a.Set(key, key)
	}
	b := a.Copy()
	b.Set(1, 1)
	compared := 0
	assert.True(t, a.EqualFunc(b, func(x, y int) bool { compared++; return x == y }))
	assert.Less(t, compared, size/1000)

	for key := range b.All() {
		b.Delete(key)
	}
	assert.Equal(t, []int{size, 0}, []int{a.Len(), b.Len()})
}
