package formula

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
)

// Synonyms rewrites alternative field names in predicates to the specification's own names.
type Synonyms struct {
	Meant map[string]string
	Call  string // the name of a function whose argument is a field path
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

// Report writes the replaced names to w, since the output uses the new names. w may be nil.
func (s *Synonyms) Report(w io.Writer) {
	if w == nil {
		return
	}
	slices.Sort(s.used)
	for _, name := range slices.Compact(s.used) {
		fmt.Fprintf(w, "%s is called %s here\n", name, s.Meant[name])
	}
}
