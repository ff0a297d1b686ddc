package command

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/gate"
)

func TestUpdatePins(t *testing.T) {
	t.Chdir(t.TempDir())
	files := map[string]string{
		"pins.go": `package p

var pins = map[string]module.Pin{
	"a":   {Distinct: 1, Depth: 2},
	"a-b": {Distinct: 1, Depth: 2},
}

var orbits = map[string]uint64{
	"a": 1_000,
}
`,
		"derived.go": `package p

var derived = []module.Derived{
	{Name: "c", Base: "a", Pin: module.Pin{Distinct: 1, Depth: 2}},
	{Name: "d", Base: "a", Pin: module.Pin{Distinct: 1, Depth: 2}},
}
`,
		"live.go": `package p

var lives = []module.Live{
	{
		Name: "e", Model: "a",
		Pin: module.LivePin{Distinct: 1, Suffix: 2, Fair: 3},
	},
}
`,
	}
	for name, text := range files {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o644))
	}
	read := func(name string) string {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		return string(text)
	}
	counts := map[string]uint64{"Distinct": 7, "Depth": 8}
	moved := []gate.MovedPin{
		{File: "pins.go", Model: "a", Counts: counts},
		{File: "pins.go", Model: "a", Counts: map[string]uint64{"": 7000}},
		{File: "pins.go", Model: "c", Counts: counts},
		{File: "pins.go", Model: "new", Counts: counts},
		{File: "live.go", Model: "e", Counts: map[string]uint64{"Distinct": 7, "Suffix": 8, "Fair": 9}},
	}

	err := updatePins(io.Discard, append(moved, gate.MovedPin{File: "live.go", Model: "unknown", Counts: counts}))
	assert.ErrorContains(t, err, "add {Distinct: 7, Depth: 8} by hand")
	assert.Equal(t, files["pins.go"], read("pins.go"), "a failure changes no file")

	require.NoError(t, updatePins(io.Discard, moved))
	assert.Contains(t, read("pins.go"), `	"a":   {Distinct: 7, Depth: 8},
	"a-b": {Distinct: 1, Depth: 2},
	"new": {Distinct: 7, Depth: 8},
}`)
	assert.Contains(t, read("pins.go"), `"a": 7_000,`)
	assert.Equal(t, strings.Replace(files["derived.go"], "1, Depth: 2", "7, Depth: 8", 1), read("derived.go"))
	assert.Contains(t, read("live.go"), "{Distinct: 7, Suffix: 8, Fair: 9}")
}
