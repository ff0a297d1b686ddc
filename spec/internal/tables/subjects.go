package tables

import (
	"errors"
	"go/ast"
	"slices"
	"strings"
)

// This file reads the subjects other than the replica. Their actions are numbered by hand, and name themselves in each call of Require.

// subject holds the declarations of one of those packages. subject.tmpl reads its exported fields.
type subject struct {
	*source
	Package string
	// Actions has the package's own actions. Those of package composed follow the replica's.
	Actions []string
	Guards  []string
	// Guarded has each action with guards, which may be one of the replica.
	Guarded []*guarded
	Rules   []rule
}

// guarded is an action with its guards, in the order of the source.
type guarded struct {
	// Action is a Go expression.
	Action string
	Guards []string
}

// abstractLogs has, for each such subject, the files of its models that have further actions.
var abstractLogs = map[string][]string{
	"bootstrap": {"bootstrap/system/raft.go"},
	"clusterid": {"clusterid/system/cluster.go"},
	"composed":  nil,
}

// readSubject reads a package, and adds the digests of its guards to those of p.
func (p *protocol) readSubject(name string) (*subject, error) {
	parsed, err := p.text.parse(name, abstractLogs[name]...)
	if err != nil {
		return nil, err
	}
	s := &subject{source: parsed, Package: name}
	s.readActionNames()
	standsFor := map[*ast.FuncDecl][]string{}
	for _, d := range s.directives() {
		switch {
		case d.verb == "rule":
			s.Rules = s.withRule(s.Rules, d)
		case d.verb == "for" && d.on != nil:
			standsFor[d.on] = d.words
		default:
			s.refuse(d, "package %s has only the directives //spec:rule, and //spec:for in the comment of a function", name)
		}
	}
	for _, fn := range s.functions {
		for n := range ast.Preorder(fn.Body) {
			if call, ok := n.(*ast.CallExpr); ok && len(call.Args) == 3 && strings.HasSuffix(s.code(call.Fun), ".Require") {
				guard := s.readGuard(call, standsFor[fn])
				p.addCondition(name+" "+guard, s.source, call)
			}
		}
	}
	return s, errors.Join(s.mistakes...)
}

// readActionNames reads the group of constants that begins with one of the type Action.
func (s *subject) readActionNames() {
	for _, file := range s.parsed {
		for _, declaration := range file.Decls {
			group, ok := declaration.(*ast.GenDecl)
			if !ok || len(group.Specs) == 0 {
				continue
			}
			if first, ok := group.Specs[0].(*ast.ValueSpec); ok && typeName(first.Type) == "Action" {
				for _, constant := range group.Specs {
					s.Actions = append(s.Actions, constant.(*ast.ValueSpec).Names[0].Name)
				}
			}
		}
	}
}

// readGuard reads a call of Require, and returns its guard. If the call names its action by a variable, standsFor has the values.
func (s *subject) readGuard(call *ast.CallExpr, standsFor []string) (guard string) {
	unqualified := func(e ast.Expr) string { return strings.TrimPrefix(s.code(e), s.Package+".") }
	guard = unqualified(call.Args[1])
	s.Guards = withNew(s.Guards, guard)

	actions := []string{strings.TrimPrefix(unqualified(call.Args[0]), "action")}
	if !ast.IsExported(actions[0]) {
		if actions = standsFor; actions == nil {
			s.refuse(call, "cannot tell which actions require %s: list them in the function's comment, after //spec:for", guard)
		}
	}
	for _, action := range actions {
		if !slices.Contains(s.Actions, action) {
			action = "Action(kraft.Action" + action + ")"
		}
		entry := find(s.Guarded, func(g *guarded) bool { return g.Action == action })
		if entry == nil {
			entry = &guarded{Action: action}
			s.Guarded = append(s.Guarded, entry)
		}
		entry.Guards = withNew(entry.Guards, guard)
	}
	return guard
}

// IsComposed reports whether the subject is the process, which has the actions and the rules of the other three too.
func (s *subject) IsComposed() bool { return s.Package == "composed" }

func withNew(list []string, name string) []string {
	if slices.Contains(list, name) {
		return list
	}
	return append(list, name)
}
