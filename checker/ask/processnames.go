package ask

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/ast"

	"github.com/quorate/quorate/checker/contract"
)

// This file lets a predicate name a process as counterexamples do: C.role is replicas[2].role, and "C" in "ABC" holds.

// processList returns the name of the list that has an element for each process, or "".
func processList(info *contract.Info) string {
	for _, name := range info.Elementwise {
		if info.Sources[name] == contract.FromProcesses {
			return name
		}
	}
	return ""
}

// processNames rewrites the name of a process as an element of that list.
type processNames struct {
	list string
	// index has the processes whose names mean nothing else in the predicate.
	index map[string]int
}

func (q *query) processNames(text string) *processNames {
	info := q.spec.Info()
	p := &processNames{list: processList(info), index: map[string]int{}}
	for i, name := range info.Processes {
		_, isTaken := q.names[name]
		if p.list != "" && !isTaken && !regexp.MustCompile(`\blet\s+`+regexp.QuoteMeta(name)+`\b`).MatchString(text) {
			p.index[name] = i
		}
	}
	return p
}

// Visit implements ast.Visitor.
func (p *processNames) Visit(node *ast.Node) {
	var name string
	var list ast.Node = &ast.IdentifierNode{Value: p.list}
	switch n := (*node).(type) {
	case *ast.IdentifierNode:
		name = n.Value
	case *ast.MemberNode:
		if property, ok := n.Property.(*ast.StringNode); ok && n.Node.String() == nameBefore {
			name, list = property.Value, &ast.MemberNode{Node: n.Node, Property: &ast.StringNode{Value: p.list}}
		}
	}
	if i, ok := p.index[name]; ok {
		ast.Patch(node, &ast.MemberNode{Node: list, Property: &ast.IntegerNode{Value: i}})
	}
}

// lettersOf is the function that turns a string into the list of its letters. It leaves other values alone.
// Its second argument, if any, is the literal that is sought. That must name a process, since the answer would otherwise always be no.
const lettersOf = "lettersOf"

// letterSets returns the options that make the operator in accept a string, if each process is named by one letter.
func letterSets(info *contract.Info) []expr.Option {
	if processList(info) == "" || slices.ContainsFunc(info.Processes, func(name string) bool { return len(name) != 1 }) {
		return nil
	}
	return []expr.Option{expr.Patch(inLetters{}), expr.Function(lettersOf, func(values ...any) (any, error) {
		text, ok := values[0].(string)
		if !ok {
			return values[0], nil
		}
		if len(values) > 1 && !slices.Contains(info.Processes, values[1].(string)) {
			return nil, fmt.Errorf("%q is none of %s: in a string, the operator in looks for one process, and contains for any text",
				values[1], strings.Join(info.Processes, ", "))
		}
		return strings.Split(text, ""), nil
	})}
}

type inLetters struct{}

// Visit implements ast.Visitor.
func (inLetters) Visit(node *ast.Node) {
	n, ok := (*node).(*ast.BinaryNode)
	if !ok || n.Operator != "in" {
		return
	}
	if t := n.Right.Type(); t == nil || t.Kind() == reflect.String || t.Kind() == reflect.Interface {
		arguments := []ast.Node{n.Right}
		if sought, isLiteral := n.Left.(*ast.StringNode); isLiteral {
			arguments = append(arguments, &ast.StringNode{Value: sought.Value})
		}
		n.Right = &ast.CallNode{Callee: &ast.IdentifierNode{Value: lettersOf}, Arguments: arguments}
	}
}
