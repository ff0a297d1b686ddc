package tables

import (
	"cmp"
	"go/ast"
	"slices"
	"strings"
)

// row explains one guard of an action. Verb is the function of package guards that makes it from Arguments.
type row struct {
	guard     string
	Verb      string
	Arguments []string
}

// requirement is a call of Require that an action reaches. Its guard is named as Action.Guard.
type requirement struct {
	guard string
	call  *ast.CallExpr
}

func (p *protocol) readGuard(a *action, in *ast.FuncDecl, call *ast.CallExpr) {
	guard := typeName(call.Args[0])
	if !slices.Contains(p.Guards, guard) {
		p.Guards = append(p.Guards, guard)
		p.declare(call, "guard", guard)
	}
	if a.requiredIn[guard] == nil {
		a.Guards, a.requiredIn[guard] = append(a.Guards, guard), in
	}
	p.required = append(p.required, requirement{a.Name + "." + guard, call})
}

// readRow reads "breaks GUARD PROPERTY MODEL [SETTINGS]: text", or another verb with only a guard and a reason.
func (p *protocol) readRow(d directive) {
	a := p.actionOf(d.on)
	switch {
	case a == nil:
		p.refuse(d, "//spec:%s belongs in the comment of an action, or below //spec:guards ACTION, also if a helper requires the guard", d.verb)
	case d.verb == "breaks" && (len(d.words) < 3 || d.text == ""):
		p.refuse(d, "write //spec:breaks Guard Property model: what happens without the guard")
	case d.verb != "breaks" && (len(d.words) != 1 || d.text == ""):
		p.refuse(d, "write //spec:%s Guard: why nothing is lost without the guard", d.verb)
	case a.requiredIn[d.words[0]] == nil:
		p.refuse(d, "%s does not require %s: name one of %s", a.Name, d.words[0], strings.Join(a.Guards, ", "))
	case a.rowOf(d.words[0]) != nil:
		p.refuse(d, "%s of %s is explained twice: delete one line", d.words[0], a.Name)
	default:
		arguments := []string{a.Name + "." + d.words[0]}
		if d.verb == "breaks" {
			arguments = append(arguments, d.words[1], strings.Join(d.words[2:], " "))
		}
		a.Rows = append(a.Rows, &row{d.words[0], d.verb, append(arguments, d.text)})
	}
}

func (a *action) rowOf(guard string) *row {
	return find(a.Rows, func(r *row) bool { return r.guard == guard })
}

// shareRows excuses an action from explaining the guards of a helper, if another of its callers explains them.
func (p *protocol) shareRows() {
	for _, a := range p.Actions {
		for _, guard := range a.Guards {
			explainer := find(p.Actions, func(other *action) bool {
				return other.requiredIn[guard] == a.requiredIn[guard] && other.rowOf(guard) != nil && other.rowOf(guard).Verb != "shared"
			})
			if a.rowOf(guard) == nil && explainer != nil {
				a.Rows = append(a.Rows, &row{guard, "shared", []string{a.Name + "." + guard, a.requiredIn[guard].Name.Name, explainer.Name}})
			}
		}
	}
}

// Rows returns all rows, in the order in which doc.go lists the files of their actions.
func (p *protocol) Rows() (rows []*row) {
	listedAt := func(a *action) uint {
		return uint(strings.Index(p.text["kraft/doc.go"], strings.TrimPrefix(p.fileOf(a.fn), "kraft/")))
	}
	for _, a := range slices.SortedFunc(slices.Values(p.Actions), func(a, b *action) int {
		return cmp.Or(cmp.Compare(listedAt(a), listedAt(b)), cmp.Compare(a.fn.Pos(), b.fn.Pos()))
	}) {
		rows = append(rows, a.Rows...)
	}
	return rows
}
