package formula

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
)

// Synonyms replaces, in predicates, the names that others give to fields.
type Synonyms struct {
	Meant map[string]string
	Call  string // a function that takes the path of a field
	used  []string
}

// Visit implements ast.Visitor.
func (s *Synonyms) Visit(node *ast.Node) {
	switch n := (*node).(type) {
	case *ast.MemberNode:
		s.replace(n.Property)
	case *ast.CallNode:
		if n.Callee.String() == s.Call && len(n.Arguments) == 1 {
			s.replace(n.Arguments[0])
		}
	}
}

func (s *Synonyms) replace(node ast.Node) {
	path, ok := node.(*ast.StringNode)
	if !ok {
		return
	}
	at := strings.LastIndex(path.Value, ".") + 1
	if name := path.Value[at:]; s.Meant[name] != "" {
		path.Value, s.used = path.Value[:at]+s.Meant[name], append(s.used, name)
	}
}

// Tell lists the replaced names, since the answer uses the new ones. w may be nil.
func (s *Synonyms) Tell(w io.Writer) {
	if w == nil {
		return
	}
	slices.Sort(s.used)
	for _, name := range slices.Compact(s.used) {
		fmt.Fprintf(w, "%s is called %s here\n", name, s.Meant[name])
	}
}
