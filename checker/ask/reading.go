package ask

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"

	"github.com/quorate/quorate/checker/contract"
)

// This file finds the fields that a predicate reads of processes and messages. It follows only the forms that it knows, and gives up
// if an element reaches any other, such as a comparison of two whole elements.

// shape says whether a value holds elements of the lists in [contract.Info.Elementwise].
type shape int

const (
	plain shape = iota
	element
	listOfElements
)

// reading is what a predicate reads of the elements.
type reading struct {
	fields []string
	// isOpaque is set if it may read more than those.
	isOpaque bool
}

// scope has the shapes of the names, and that of the pointer # under its own name.
type scope map[string]shape

func (s scope) with(name string, of shape) scope {
	inner := maps.Clone(s)
	inner[name] = of
	return inner
}

// readingOf returns what the text of a predicate reads.
func (q *query) readingOf(text string) *reading {
	tree, err := parser.Parse(text)
	if err != nil {
		return &reading{isOpaque: true}
	}
	ast.Walk(&tree.Node, q.processNames(text))
	r, names := new(reading), scope{}
	for _, name := range q.spec.Info().Elementwise {
		names[name] = listOfElements
	}
	r.requirePlain(names, tree.Node)
	for _, name := range r.fields {
		if meant := q.synonyms.Meant[name]; meant != "" {
			r.fields = append(r.fields, meant)
		}
	}
	return r
}

func (r *reading) requirePlain(in scope, nodes ...ast.Node) shape {
	for _, n := range nodes {
		if r.shapeOf(in, n) != plain {
			r.isOpaque = true
		}
	}
	return plain
}

func (r *reading) shapeOf(in scope, node ast.Node) shape {
	switch n := node.(type) {
	case nil, *ast.NilNode, *ast.BoolNode, *ast.IntegerNode, *ast.FloatNode, *ast.StringNode:
		return plain
	case *ast.IdentifierNode:
		return in[n.Value]
	case *ast.PointerNode:
		return in["#"+n.Name]
	case *ast.ChainNode:
		return r.shapeOf(in, n.Node)
	case *ast.PredicateNode:
		return r.shapeOf(in, n.Node)
	case *ast.VariableDeclaratorNode:
		return r.shapeOf(in.with(n.Name, r.shapeOf(in, n.Value)), n.Expr)
	case *ast.MemberNode:
		return r.shapeOfMember(in, n)
	case *ast.BuiltinNode:
		return r.shapeOfBuiltin(in, n)
	case *ast.UnaryNode:
		return r.requirePlain(in, n.Node)
	case *ast.BinaryNode:
		if _, isNil := n.Right.(*ast.NilNode); isNil && (n.Operator == "==" || n.Operator == "!=") {
			r.shapeOf(in, n.Left)
			return plain
		}
		return r.requirePlain(in, n.Left, n.Right)
	case *ast.ConditionalNode:
		return r.requirePlain(in, n.Cond, n.Exp1, n.Exp2)
	case *ast.ArrayNode:
		return r.requirePlain(in, n.Nodes...)
	case *ast.SliceNode:
		r.requirePlain(in, n.From, n.To)
		return r.shapeOf(in, n.Node)
	}
	r.isOpaque = true
	return plain
}

func (r *reading) shapeOfMember(in scope, n *ast.MemberNode) shape {
	r.requirePlain(in, n.Property)
	switch of := r.shapeOf(in, n.Node); of {
	case listOfElements:
		return element
	case element:
		if name, ok := n.Property.(*ast.StringNode); ok {
			r.fields = append(r.fields, name.Value)
		} else {
			r.isOpaque = true
		}
	}
	return plain
}

// The builtins that pass the elements of a list only to their predicate, with the shapes of their results.
var (
	withPredicate = map[string]shape{
		"all": plain, "any": plain, "none": plain, "one": plain, "count": plain, "sum": plain, "map": plain, "findIndex": plain,
		"findLastIndex": plain, "find": element, "findLast": element, "filter": listOfElements, "sortBy": listOfElements,
	}
	withoutPredicate = map[string]shape{"len": plain, "first": element, "last": element, "reverse": listOfElements}
)

func (r *reading) shapeOfBuiltin(in scope, n *ast.BuiltinNode) shape {
	if len(n.Arguments) == 0 {
		return plain
	}
	of, rest := r.shapeOf(in, n.Arguments[0]), n.Arguments[1:]
	if of == plain {
		for _, argument := range rest {
			if _, isPredicate := argument.(*ast.PredicateNode); isPredicate {
				r.requirePlain(in.with("#", plain), argument)
			} else {
				r.requirePlain(in, argument)
			}
		}
		return plain
	}
	results := withPredicate
	if len(rest) == 0 {
		results = withoutPredicate
	}
	result, isKnown := results[n.Name]
	r.isOpaque = r.isOpaque || !isKnown || of != listOfElements
	r.requirePlain(in.with("#", element), rest...)
	return result
}

// textOf returns the values of the fields that the predicate reads of an element.
func (r *reading) textOf(element any) string {
	var text strings.Builder
	value := reflect.Indirect(reflect.ValueOf(element))
	for _, f := range reflect.VisibleFields(value.Type()) {
		if f.IsExported() && (slices.Contains(r.fields, f.Tag.Get("expr")) || slices.Contains(r.fields, f.Name)) {
			fmt.Fprintf(&text, "%#v,", value.FieldByIndex(f.Index).Interface())
		}
	}
	for _, name := range variableNames(value.Type()) {
		if slices.Contains(r.fields, name) {
			fmt.Fprintf(&text, "%#v,", element.(contract.Variables).Variable(name))
		}
	}
	return text.String()
}
