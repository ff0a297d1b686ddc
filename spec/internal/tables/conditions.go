package tables

import (
	"crypto/sha256"
	"fmt"
	"go/ast"
	"io/fs"
	"strings"
)

// Conditions returns a digest of the code of each guard in the directory spec, with the rules that it calls. A key has the form
// "election Action.Guard" for the replica, and "module Guard" for the other subjects, whose guards are not told apart by action.
func Conditions(spec fs.FS) (map[string]string, error) {
	texts, err := readInputs(spec)
	if err != nil {
		return nil, err
	}
	p, err := readProtocol(texts)
	if err != nil {
		return nil, err
	}
	return p.conditions, nil
}

// addCondition adds a call of Require to a guard's digest.
func (p *protocol) addCondition(key string, s *source, call *ast.CallExpr) {
	code := s.code(call)
	for n := range ast.Preorder(call) {
		if selector, ok := n.(*ast.SelectorExpr); ok && s.rules[selector.Sel.Name] != nil {
			code += s.code(s.rules[selector.Sel.Name])
		}
	}
	sum := sha256.Sum256([]byte(p.conditions[key] + strings.Join(strings.Fields(code), " ")))
	p.conditions[key] = fmt.Sprintf("%x", sum[:4])
}
