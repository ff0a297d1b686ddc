package ask

// This file builds the state graph of a small model.

import (
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"slices"
	"strings"

	"gonum.org/v1/gonum/graph"
	"gonum.org/v1/gonum/graph/encoding"
	"gonum.org/v1/gonum/graph/multi"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// StateGraph is a gonum graph of all reachable states of a small model and the steps between them. Its nodes are
// *StateNode and its lines are *StepLine.
type StateGraph struct {
	*multi.DirectedGraph
	Name  string
	Nodes []*StateNode
	Steps []*StepLine
}

// StateNode is a state. Nodes are numbered in the order of their discovery,
// breadth first.
type StateNode struct {
	Number  int64            `json:"id"`
	Initial bool             `json:"initial,omitempty"`
	Depth   int              `json:"depth"`
	Fields  []contract.Field `json:"fields"`
	// Violates names the invariants that the state violates.
	Violates []string `json:"violates,omitempty"`

	changes string // the changes of the step that discovered it
	leaves  bool   // whether the state has a successor
}

// ID implements graph.Node.
func (n *StateNode) ID() int64 { return n.Number }

// Attributes implements encoding.Attributer.
func (n *StateNode) Attributes() []encoding.Attribute {
	text := n.changes
	if n.Initial {
		text = report.StateText(n.Fields)
	}
	for _, v := range n.Violates {
		text += "violates " + v + "\n"
	}
	a := []encoding.Attribute{
		{Key: "label", Value: label(fmt.Sprint(n.Number), text)},
		{Key: "tooltip", Value: quote(report.StateText(n.Fields))},
	}
	switch {
	case len(n.Violates) > 0:
		a = append(a, encoding.Attribute{Key: "fillcolor", Value: quote("#ffcdd2")}, encoding.Attribute{Key: "color", Value: quote("#b71c1c")})
	case n.Initial:
		a = append(a, encoding.Attribute{Key: "fillcolor", Value: quote("#e3f2fd")})
	case !n.leaves:
		a = append(a, encoding.Attribute{Key: "fillcolor", Value: quote("#eeeeee")})
	}
	if n.Initial {
		a = append(a, encoding.Attribute{Key: "peripheries", Value: "2"})
	}
	return a
}

// StepLine is an edge of a StateGraph and represents one step.
type StepLine struct {
	graph.Line `json:"-"`
	Source     int64  `json:"from"`
	Target     int64  `json:"to"`
	Actor      string `json:"actor"`
	Action     string `json:"action"`
	Step       string `json:"step"`
	Message    string `json:"message,omitempty"`
}

// Attributes implements encoding.Attributer.
func (l *StepLine) Attributes() []encoding.Attribute {
	return []encoding.Attribute{{Key: "label", Value: quote(l.Actor + ": " + l.Step)}}
}

// label returns a DOT HTML label with a bold, centred heading above left-aligned text.
func label(head, text string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "<<b>%s</b><br/>", html.EscapeString(head))
	for line := range strings.SplitSeq(strings.TrimSuffix(text, "\n"), "\n") {
		fmt.Fprintf(&b, `%s<br align="left"/>`, html.EscapeString(line))
	}
	b.WriteByte('>')
	return b.String()
}

func quote(s string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(s) + `"`
}

// ErrTooManyStates is returned by Graph for a model that exceeds its limit.
var ErrTooManyStates = errors.New("too many states for a graph")

// Graph builds the graph of the reachable states of spec. It fails if there are more than limit states.
func Graph[S any](spec explore.Spec[S], limit int) (*StateGraph, error) {
	return buildGraph(explore.Erase(spec), limit)
}

func buildGraph(spec *explore.Erased, limit int) (_ *StateGraph, err error) {
	defer explore.Recover(&err)
	info := spec.Info()
	if err := explore.CheckInfo(info); err != nil {
		return nil, err
	}
	g := &StateGraph{DirectedGraph: multi.NewDirectedGraph(), Name: info.Name}
	finger := func(s explore.State) uint64 { return store.HashBytes(spec.Type.Bytes(s), 0) }
	if spec.Fingerprint != nil {
		finger = spec.Fingerprint
	}
	known := map[uint64]*StateNode{}
	var states []explore.State // of g.Nodes
	var paths [][]uint32       // the path to each state, as successor numbers
	var steps []explore.Successor
	valid := explore.NewValidator(spec, &explore.Options{})
	sink := spec.NewSink(func(c explore.Successor) {
		c.State = spec.Type.Clone(c.State)
		steps = append(steps, c)
	})
	// expand adds a state's steps and successors. If from is nil, it adds the initial states.
	expand := func(from *StateNode, state explore.State) error {
		var path []uint32
		steps, sink.Edge = nil, 0
		if from == nil {
			valid.Init(sink)
		} else {
			path, paths[from.Number] = paths[from.Number], nil
			explore.Expand(spec, state, func() []uint32 { return path }, func() { valid.Next(state, sink) })
		}
		for _, c := range steps {
			fp := finger(c.State)
			if known[fp] == nil {
				if len(states) == limit {
					return fmt.Errorf("%s has more than %d states: %w", info.Name, limit, ErrTooManyStates)
				}
				var violated contract.PropSet
				way := append(slices.Clip(path), c.Edge)
				explore.Expand(spec, c.State, func() []uint32 { return way }, func() { violated, _ = explore.CheckAll(spec, spec.Type.Clone(c.State)) })
				known[fp] = g.addState(from, spec.Describe(c.State), namesIn(info, violated))
				states, paths = append(states, c.State), append(paths, way)
			}
			if to := known[fp]; from != nil {
				line := &StepLine{
					Line: g.NewLine(from, to), Source: from.Number, Target: to.Number,
					Actor: info.ProcessName(c.Process), Action: info.Actions[c.Instance.Action],
					Step: info.StepText(c.Process, c.Instance), Message: c.Detail.Message,
				}
				g.SetLine(line)
				from.leaves = true
				g.Steps = append(g.Steps, line)
			}
		}
		return nil
	}
	if err := expand(nil, nil); err != nil {
		return nil, err
	}
	for i := 0; i < len(states); i++ {
		if err := expand(g.Nodes[i], states[i]); err != nil {
			return nil, err
		}
	}
	valid.Finish()
	return g, nil
}

func (g *StateGraph) addState(from *StateNode, fields []contract.Field, violates []string) *StateNode {
	n := &StateNode{Number: int64(len(g.Nodes)), Initial: from == nil, Fields: fields, Violates: violates}
	if from != nil {
		n.Depth = from.Depth + 1
		for _, c := range report.Changes(from.Fields, n.Fields) {
			n.changes += c.String() + "\n"
		}
	}
	g.Nodes = append(g.Nodes, n)
	g.AddNode(n)
	return n
}

// namesIn returns the names of the properties in a set.
func namesIn(info *contract.Info, set contract.PropSet) (names []string) {
	for i, p := range info.Properties {
		if set.Has(i) {
			names = append(names, p.Name)
		}
	}
	return names
}

// MarshalJSON encodes the states, with all their fields, and the steps.
func (g *StateGraph) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		Name   string       `json:"name"`
		States []*StateNode `json:"states"`
		Steps  []*StepLine  `json:"steps"`
	}{g.Name, g.Nodes, g.Steps})
}
