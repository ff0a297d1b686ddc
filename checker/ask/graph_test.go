package ask

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"gonum.org/v1/gonum/graph/encoding"
	"gonum.org/v1/gonum/graph/encoding/dot"
	"gonum.org/v1/gonum/graph/multi"

	"github.com/quorate/quorate/checker/internal/sample"
)

func TestGraphHasEveryStep(t *testing.T) {
	g, err := Graph(newGrid(sample.Grid{Side: 3}), 16)
	require.NoError(t, err)
	assert.Equal(t, 16, g.DirectedGraph.Nodes().Len())
	assert.Len(t, g.Steps, 24)
	assert.Equal(t, 6, g.Nodes[15].Depth)
	assert.Equal(t, 2, g.From(0).Len())
	text, err := g.DOT()
	require.NoError(t, err)
	assert.Contains(t, string(text), `label="0: Right(0)"`)
	assert.Len(t, regexp.MustCompile(`(?m)^\s+\d+ -> \d+ \[`).FindAllString(string(text), -1), 24)
	encoded, err := json.Marshal(g)
	require.NoError(t, err)
	var back struct {
		States []StateNode
		Steps  []struct{ From, To int64 }
	}
	require.NoError(t, json.Unmarshal(encoded, &back))
	assert.Len(t, back.States, 16)
	assert.Len(t, back.Steps, 24)
	assert.True(t, back.States[0].Initial)

	_, err = Graph(newGrid(sample.Grid{Side: 3}), 15)
	assert.ErrorIs(t, err, ErrTooManyStates)
}

// A graph marks violating states and terminal states.
func TestGraphMarksStates(t *testing.T) {
	g, err := Graph(newGrid(sample.Grid{Side: 2, Wall: 2}), 100)
	require.NoError(t, err)
	violating := 0
	for _, n := range g.Nodes {
		if len(n.Violates) > 0 {
			violating++
			assert.Equal(t, g.Nodes[n.Number].Fields[0].Value, "2")
		}
	}
	assert.Positive(t, violating)
	text, err := g.DOT()
	require.NoError(t, err)
	dot := string(text)
	assert.Equal(t, violating, strings.Count(dot, "#ffcdd2"))
	assert.Equal(t, 1, strings.Count(dot, "peripheries=2"))
	assert.Contains(t, dot, `label=<<b>0</b><br/>x: 0<br align="left"/>y: 0<br align="left"/>>`)
}

type withDefaults struct{ *multi.DirectedGraph }

func (withDefaults) DOTAttributers() (g, node, edge encoding.Attributer) {
	font := encoding.Attributes{{Key: "fontname", Value: "monospace"}, {Key: "fontsize", Value: "10"}}
	box := encoding.Attributes{
		{Key: "shape", Value: "box"}, {Key: "style", Value: "rounded,filled"}, {Key: "fillcolor", Value: "#ffffff"},
	}
	return &encoding.Attributes{{Key: "ranksep", Value: "0.6"}}, new(append(box, font...)),
		new(append(font, encoding.Attribute{Key: "color", Value: "#607d8b"}))
}

// DOT writes what gonum's encoder does, also for text that needs escapes and for a node that the caller adds.
func TestDOTEqualsGonums(t *testing.T) {
	g, err := Graph(newGrid(sample.Grid{Side: 2, Wall: 2}), 100)
	require.NoError(t, err)
	const odd = "a \"b\" \\ <c> é\n"
	g.Name, g.Steps[0].Step, g.Nodes[0].Fields[0].Value = odd, odd, odd
	added := g.NewNode()
	g.AddNode(added)
	g.SetLine(g.NewLine(g.Nodes[0], added))
	want, err := dot.MarshalMulti(withDefaults{g.DirectedGraph}, odd, "", "\t")
	require.NoError(t, err)
	got, err := g.DOT()
	require.NoError(t, err)
	assert.Equal(t, string(want), string(got))
}
