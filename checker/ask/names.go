package ask

// This file lists the names that a query may use.

import (
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"

	"github.com/quorate/quorate/checker/contract"
)

// namesOf lists the names that a query may use, including the fields of structured values.
func namesOf(env map[string]any) string {
	var list []string
	for _, name := range slices.Sorted(maps.Keys(env)) {
		if parts := partsOf(env[name]); len(parts) > 0 {
			name += " (" + strings.Join(parts, ", ") + ")"
		}
		list = append(list, name)
	}
	return strings.Join(list, ", ")
}

func partsOf(value any) []string {
	if m, ok := value.(map[string]any); ok {
		return slices.Sorted(maps.Keys(m))
	}
	t := elementOf(value)
	return append(fieldNames(t), variableNames(t)...)
}

// fieldNames lists the fields of t that predicates may use, if it is a struct.
func fieldNames(t reflect.Type) (parts []string) {
	if t == nil || t.Kind() != reflect.Struct {
		return nil
	}
	for f := range t.Fields() {
		name, ok := f.Tag.Lookup("expr")
		if !ok {
			name = f.Name
		}
		if f.IsExported() && name != "-" {
			parts = append(parts, name)
		}
	}
	return parts
}

// variableNames lists the [contract.Variables] of t that no field hides.
func variableNames(t reflect.Type) []string {
	if t != nil && t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t == nil || t.Kind() != reflect.Struct || !t.Implements(reflect.TypeFor[contract.Variables]()) {
		return nil
	}
	fields, names := fieldNames(t), reflect.Zero(t).Interface().(contract.Variables).VariableNames()
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(fields, name) })
}

// variableCalls rewrites each use of one of the [contract.Variables] as a call of its method.
type variableCalls struct{}

// Visit implements ast.Visitor.
func (variableCalls) Visit(node *ast.Node) {
	member, ok := (*node).(*ast.MemberNode)
	if !ok {
		return
	}
	if name, ok := member.Property.(*ast.StringNode); ok && slices.Contains(variableNames(member.Node.Type()), name.Value) {
		method := &ast.MemberNode{Node: member.Node, Property: &ast.StringNode{Value: "Variable"}, Method: true}
		ast.Patch(node, &ast.CallNode{Callee: method, Arguments: []ast.Node{name}})
	}
}

// noField matches the predicate language's error for an unknown field.
var noField = regexp.MustCompile(`type \*?(\S+) has no field (\w+)`)

// addKnownNames appends the list of valid names to a query's unknown-name error.
func addKnownNames(err error, env map[string]any) error {
	text := err.Error()
	if strings.Contains(text, "unknown name ") {
		return fmt.Errorf("%w\nThere are: %s", err, namesOf(env))
	}
	found := noField.FindStringSubmatch(text)
	if found == nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(env)) {
		if t := elementOf(env[name]); t == nil || t.String() != found[1] {
			continue
		}
		text = strings.Replace(text, found[0], "an element of "+name+" has no field "+found[2], 1)
		return fmt.Errorf("%s\nThere are: %s", text, strings.Join(partsOf(env[name]), ", "))
	}
	return err
}

// elementOf returns the type of a value, or its element type if it is a list.
func elementOf(value any) reflect.Type {
	t := reflect.TypeOf(value)
	for t != nil && (t.Kind() == reflect.Slice || t.Kind() == reflect.Pointer) {
		t = t.Elem()
	}
	return t
}
