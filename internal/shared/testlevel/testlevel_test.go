package testlevel

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLevelsIncludeLowerOnes(t *testing.T) {
	for name, want := range map[string][]Level{
		"":        {Quick},
		"quick":   {Quick},
		"merge":   {Quick, Merge},
		"release": {Quick, Merge, Release},
	} {
		t.Setenv(Variable, name)
		var ran []Level
		for l := range Release + 1 {
			t.Run(l.String(), func(t *testing.T) {
				Require(t, l)
				ran = append(ran, l)
			})
		}
		assert.Equal(t, want, ran, name)
		assert.Equal(t, len(want), Pick(1, 2, 3), name)
	}
}

func TestUnknownLevelIsRefused(t *testing.T) {
	t.Setenv(Variable, "deep")
	assert.PanicsWithValue(t, "TESTLEVEL=deep is not a level: use quick, merge or release", func() { Current() })
}
