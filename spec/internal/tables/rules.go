package tables

import (
	"go/ast"
	"slices"
	"strings"
)

// rule is a function, or a boolean constant, with the directive //spec:rule. The field of Rules that has its name begins with that
// value, and a mutation may replace it.
type rule struct{ Name, Value, Type string }

// withRule adds the rule of a directive to a list.
func (s *source) withRule(list []rule, d directive) []rule {
	var r rule
	switch {
	case d.on != nil && d.on.Recv == nil:
		r.Value = d.on.Name.Name
		r.Type = "func" + strings.TrimPrefix(s.code(d.on.Type), "func "+r.Value)
		s.rules[upperFirst(r.Value)] = d.on.Body
	case d.constant != nil && len(d.constant.Values) == 1 && isBoolean(d.constant.Values[0]):
		r.Value, r.Type = d.constant.Names[0].Name, "bool"
		s.rules[upperFirst(r.Value)] = d.constant
	default:
		s.refuse(d, "//spec:rule belongs in the comment of a function, or of a constant that is true or false")
		return list
	}
	r.Name = upperFirst(r.Value)
	if slices.ContainsFunc(list, func(other rule) bool { return other.Name == r.Name }) {
		s.refuse(d, "there is another rule %s: rename one", r.Name)
	}
	return append(list, r)
}

func isBoolean(e ast.Expr) bool { return typeName(e) == "true" || typeName(e) == "false" }
