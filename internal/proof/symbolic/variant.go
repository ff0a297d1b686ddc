package symbolic

import (
	"go/ast"
	"go/constant"
	"go/types"
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/spec/kraft/system"
)

// Variant is a change of the protocol's rules. The zero value is the protocol.
type Variant struct {
	// Differences has ids of Kafka's differences (package released). Mutation is the id of a mutation, which applies last.
	Differences []string
	Mutation    string
	// ProcessMutation is the id of a mutation of spec/composed, spec/bootstrap or spec/clusterid, and Of is that directory.
	ProcessMutation, Of string
	// DropGuard names a guard that is taken as true in the action DropAction.
	DropAction, DropGuard string
}

// RulesOf returns the ids of those differences that override a rule, and of the others, which the proof cannot apply.
// Those of a whole release include the differences that hold only for some replicas or at some times.
func RulesOf(d *system.Differences) (rules, others []string) {
	for _, s := range d.All() {
		if s.Override != nil && (!s.Conditional || d.Release == 0) {
			rules = append(rules, s.ID)
		} else {
			others = append(others, s.ID)
		}
	}
	return rules, others
}

const (
	releasedDir = kraftDir + "/released"
	modelsDir   = kraftDir + "/models"
)

// packages returns the directories that declare the variant.
func (v Variant) packages() (dirs []string) {
	if v.Differences != nil {
		dirs = append(dirs, releasedDir)
	}
	if v.Mutation != "" {
		dirs = append(dirs, modelsDir)
	}
	if v.ProcessMutation != "" {
		dirs = append(dirs, v.Of+"/system")
	}
	return dirs
}

// applyVariant replaces the functions that package meaning has for this purpose.
func (x *machine) applyVariant() {
	v := x.variant
	x.natives[x.function("ChangeRules")] = &native{func(rules tuple) value {
		x.readsGlobals = true // one override may call another
		for _, id := range v.Differences {
			x.call(x.override("Switch", id), rules)
		}
		if v.Mutation != "" {
			x.call(x.override("Mutation", v.Mutation), rules)
		}
		x.readsGlobals = false
		return tuple{}
	}}
	if v.ProcessMutation != "" {
		x.natives[x.function("ChangeProcessRules")] = &native{func(rules tuple) value {
			i := slices.Index([]string{composedDir, bootstrapDir, clusteridDir}, v.Of)
			return x.call(x.processOverride(), rules[i:i+1])
		}}
	}
	if v.DropGuard != "" {
		action, guard := number(x.count("Action"+v.DropAction)), number(x.count(v.DropGuard))
		x.natives[x.function("DropsGuard")] = &native{func(args tuple) value { return x.equal(args, tuple{action, guard}) }}
	}
}

// override returns the field Override of the literal that has a type and an ID.
func (x *machine) override(typeName, id string) value {
	for _, dir := range slices.Sorted(maps.Keys(x.files)) {
		for _, file := range x.files[dir] {
			for n := range ast.Preorder(file) {
				fields := x.fieldsOf(n, typeName)
				if c := x.Types[fields["ID"]].Value; c != nil && constant.StringVal(c) == id && fields["Override"] != nil {
					return x.eval(fields["Override"])
				}
			}
		}
	}
	panic(x.refusal("the " + typeName + " " + id + ": no literal has that ID and an Override"))
}

// processOverride returns the last argument of the call that declares the variant's mutation of a process.
func (x *machine) processOverride() value {
	for _, file := range x.files[x.variant.Of+"/system"] {
		for n := range ast.Preorder(file) {
			call, ok := n.(*ast.CallExpr)
			if ok && types.ExprString(call.Fun) == "mutation" && types.ExprString(call.Args[0]) == strconv.Quote(x.variant.ProcessMutation) {
				return x.eval(call.Args[len(call.Args)-1])
			}
		}
	}
	panic(x.refusal("the mutation " + x.variant.ProcessMutation + ": no call of mutation has that id"))
}

// fieldsOf returns the fields of a node by their names, if it is a literal of the named type.
func (p *Program) fieldsOf(n ast.Node, typeName string) map[string]ast.Expr {
	literal, ok := n.(*ast.CompositeLit)
	if !ok {
		return nil
	}
	if t, ok := p.TypeOf(literal).(*types.Named); !ok || t.Obj().Name() != typeName {
		return nil
	}
	fields := map[string]ast.Expr{}
	for _, e := range literal.Elts {
		if pair, ok := e.(*ast.KeyValueExpr); ok {
			fields[types.ExprString(pair.Key)] = pair.Value
		}
	}
	return fields
}
