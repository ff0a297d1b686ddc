package symbolic

import (
	"cmp"
	"go/ast"
	"go/constant"
	"go/types"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/workcopy"
)

// This file lists the functions, steps and assumptions of a proof, for its verdict. No goal depends on it.

// namesOf returns the [workcopy.Unit.ID] of some functions.
func (p *Program) namesOf(functions map[*ast.FuncDecl]bool) (names []string) {
	for d := range functions {
		names = append(names, workcopy.Unit{File: p.positions.File(d.Pos()).Name(), Function: workcopy.FunctionName(d)}.ID())
	}
	slices.Sort(names)
	return names
}

// Assumptions returns the names of all facts that limit the scope of the proof, in the order of the source.
func (p *Program) Assumptions() (names []string) {
	for _, file := range slices.Backward(p.files[meaningDir]) { // a replica's come before a process's
		if !strings.HasSuffix(path.Base(p.positions.File(file.Pos()).Name()), "scope.go") {
			continue
		}
		for n := range ast.Preorder(file) {
			call, ok := n.(*ast.CallExpr)
			if !ok || len(call.Args) == 0 {
				continue
			}
			fun, _ := call.Fun.(*ast.Ident)
			if name := p.Types[call.Args[0]].Value; fun != nil && fun.Name == "assume" && name != nil && !slices.Contains(names, constant.StringVal(name)) {
				names = append(names, constant.StringVal(name))
			}
		}
	}
	return names
}

// StepsOf returns the names of the actions of spec/bootstrap or spec/clusterid, in their order.
func (p *Program) StepsOf(dir string) (names []string) {
	scope := p.packages[dir].Scope()
	action := scope.Lookup("Action").Type()
	var steps []types.Object
	for _, name := range scope.Names() {
		if c, ok := scope.Lookup(name).(*types.Const); ok && c.Type() == action && name != "NumActions" {
			steps = append(steps, c)
		}
	}
	slices.SortFunc(steps, func(a, b types.Object) int { return cmp.Compare(a.Pos(), b.Pos()) })
	for _, step := range steps {
		names = append(names, step.Name())
	}
	return names
}
