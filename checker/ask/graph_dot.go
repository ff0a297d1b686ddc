package ask

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"gonum.org/v1/gonum/graph"
	"gonum.org/v1/gonum/graph/encoding"
)

// Gonum's DOT package is not used here, because it brings a parser of 11,000 lines into the build of every model.

// dotDefaults are the attributes of the graph, and of all its nodes and edges.
const dotDefaults = `	graph [
		ranksep=0.6
	];
	node [
		shape=box
		style="rounded,filled"
		fillcolor="#ffffff"
		fontname=monospace
		fontsize=10
	];
	edge [
		fontname=monospace
		fontsize=10
		color="#607d8b"
	];
`

// DOT encodes the graph for Graphviz. Initial states have a double border, states that violate an invariant are
// red, and states without successors are grey. In formats with tooltips, hovering over a state shows all its
// fields.
func (g *StateGraph) DOT() ([]byte, error) {
	var b bytes.Buffer
	fmt.Fprintf(&b, "digraph %s {\n%s", quote(g.Name), dotDefaults)
	nodes := byID(graph.NodesOf(g.DirectedGraph.Nodes()))
	if len(nodes) > 0 {
		b.WriteString("\n\t// Node definitions.")
	}
	for _, n := range nodes {
		writeStatement(&b, fmt.Sprint(n.ID()), n)
	}
	heading := "\n\n\t// Edge definitions."
	for _, from := range nodes {
		for _, to := range byID(graph.NodesOf(g.From(from.ID()))) {
			for _, line := range byID(graph.LinesOf(g.Lines(from.ID(), to.ID()))) {
				b.WriteString(heading)
				heading = ""
				writeStatement(&b, fmt.Sprintf("%d -> %d", from.ID(), to.ID()), line)
			}
		}
	}
	b.WriteString("\n}")
	return b.Bytes(), nil
}

func byID[T interface{ ID() int64 }](list []T) []T {
	slices.SortFunc(list, func(a, b T) int { return cmp.Compare(a.ID(), b.ID()) })
	return list
}

// writeStatement writes a node or an edge with its attributes.
func writeStatement(b *bytes.Buffer, name string, item any) {
	var attributes []encoding.Attribute
	if a, ok := item.(encoding.Attributer); ok {
		attributes = a.Attributes()
	}
	b.WriteString("\n\t" + name)
	switch len(attributes) {
	case 0:
	case 1:
		fmt.Fprintf(b, " [%s=%s]", attributes[0].Key, dotValue(attributes[0].Value))
	default:
		b.WriteString(" [")
		for _, a := range attributes {
			fmt.Fprintf(b, "\n\t\t%s=%s", a.Key, dotValue(a.Value))
		}
		b.WriteString("\n\t]")
	}
	b.WriteByte(';')
}

// dotID matches a name, a number, a quoted string or an HTML label.
var dotID = regexp.MustCompile(`(?s)^([A-Za-z_]\w*|\d+|"([^"\\]|\\.)*"|<.*>)$`)

// dotValue quotes a value if it needs that, as one of a node that the caller has added may.
func dotValue(text string) string {
	if dotID.MatchString(text) {
		return text
	}
	return strconv.Quote(text)
}
