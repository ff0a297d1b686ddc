package rounds

import (
	"crypto/sha256"
	_ "embed"
	"fmt"
	"go/ast"
	"go/scanner"
	"go/token"
	"go/types"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// docs/rounds.md argues, for the history and for each guarantee that relates replicas, that sorting hides no violation. No test can
// do that. So this file requires that those declarations are the ones for which the argument was made. A draft's formulas are not
// among them: their option sorted is their author's promise.

// argued has a line for each such declaration, with its name and the digest of its code. TestArgued writes it.
//
//go:embed argued.txt
var argued string

// historyFunctions are the functions that keep the history, on which all those guarantees depend.
var historyFunctions = []string{"Concerns", "Ghost.Note"}

// declaration is a hand-written function, method or constant of package kraft.
type declaration struct {
	name string
	node ast.Node
	// doc is the comment of a function.
	doc *ast.CommentGroup
}

// sortedDirective matches the directive of a sorted formula. Its groups are the verb, and the property of a part.
var sortedDirective = regexp.MustCompile(`^//spec:(always|invariant|part) +([^:]*):.*\bsorted\b`)

// unargued names the first declaration that differs from the argued one, and the guarantees concerned, or one that is gone. It is ""
// if there is none.
func (c *compiled) unargued() string {
	known := strings.Split(strings.ReplaceAll(argued, "\r\n", "\n"), "\n")
	users := c.arguedDeclarations()
	var present []string
	for _, d := range slices.SortedFunc(maps.Keys(users), byName) {
		if present = append(present, c.lineOf(d)); !slices.Contains(known, c.lineOf(d)) {
			at := c.positions.PositionFor(d.node.Pos(), false)
			return fmt.Sprintf("%s (%s:%d) has changed since a maintainer has argued that sorting by epoch hides no violation, so there "+
				"is no verdict on %s (docs/rounds.md#after-a-change-of-the-history-or-a-guarantee)",
				d.name, at.Filename, at.Line, strings.Join(users[d], ", "))
		}
	}
	for _, line := range known {
		if name, _, _ := strings.Cut(line, " "); name != "" && !slices.Contains(present, line) {
			return name + " is no longer part of the protocol's sorted guarantees, although the argument rests on it, so there is no " +
				"verdict (docs/rounds.md#after-a-change-of-the-history-or-a-guarantee)"
		}
	}
	return ""
}

func byName(a, b *declaration) int { return strings.Compare(a.name, b.name) }

// arguedDeclarations returns the history, the sorted formulas outside drafts, and all that those use. Each has the names of the
// guarantees that depend on it.
func (c *compiled) arguedDeclarations() map[*declaration][]string {
	all := c.declarations()
	users := map[*declaration][]string{}
	var add func(d *declaration, guarantee string)
	add = func(d *declaration, guarantee string) {
		if d == nil || slices.Contains(users[d], guarantee) {
			return
		}
		users[d] = append(users[d], guarantee)
		for n := range ast.Preorder(d.node) {
			if name, ok := n.(*ast.Ident); ok {
				add(all[c.info.Uses[name]], guarantee)
			}
		}
	}
	inOrder := slices.SortedFunc(maps.Values(all), byName)
	for _, d := range inOrder {
		guarantee := c.sortedGuarantee(d)
		if guarantee == "" {
			continue
		}
		add(d, guarantee)
		for _, keeper := range inOrder {
			if slices.Contains(historyFunctions, keeper.name) {
				add(keeper, guarantee)
			}
		}
	}
	return users
}

// sortedGuarantee returns the guarantee of which d is a sorted formula, or "" if it is none or belongs to a draft.
func (c *compiled) sortedGuarantee(d *declaration) string {
	if d.doc == nil || strings.HasPrefix(c.baseOf(d.node), "kip") {
		return ""
	}
	for _, line := range d.doc.List {
		switch directive := sortedDirective.FindStringSubmatch(line.Text); {
		case directive == nil:
		case directive[1] == "part":
			return strings.TrimSpace(directive[2])
		default:
			return strings.ToUpper(d.name[:1]) + d.name[1:]
		}
	}
	return ""
}

func (c *compiled) baseOf(n ast.Node) string {
	return path.Base(c.positions.PositionFor(n.Pos(), false).Filename)
}

// declarations returns the hand-written ones, by the objects that they declare.
func (c *compiled) declarations() map[types.Object]*declaration {
	all := map[types.Object]*declaration{}
	for _, file := range c.files {
		if strings.HasSuffix(c.baseOf(file), "_derived.go") {
			continue
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				name := n.Name.Name
				if n.Recv != nil {
					name = strings.TrimPrefix(types.ExprString(n.Recv.List[0].Type), "*") + "." + name
				}
				all[c.info.Defs[n.Name]] = &declaration{name, n, n.Doc}
				return false
			case *ast.ValueSpec:
				for _, name := range n.Names {
					all[c.info.Defs[name]] = &declaration{name: name.Name, node: n}
				}
			}
			return true
		})
	}
	return all
}

// lineOf returns the line of argued.txt for a declaration. Its digest covers the code and the directives, but no other comment.
func (c *compiled) lineOf(d *declaration) string {
	from, to := c.positions.PositionFor(d.node.Pos(), false), c.positions.PositionFor(d.node.End(), false)
	code := []byte(c.texts[from.Filename][from.Offset:to.Offset])
	sum := sha256.New()

	var tokens scanner.Scanner
	tokens.Init(token.NewFileSet().AddFile("", -1, len(code)), code, nil, 0)
	for _, kind, text := tokens.Scan(); kind != token.EOF; _, kind, text = tokens.Scan() {
		fmt.Fprintln(sum, kind, strings.Trim(text, ";\n"))
	}
	if d.doc != nil {
		for _, line := range d.doc.List {
			if strings.HasPrefix(line.Text, "//spec:") {
				fmt.Fprintln(sum, strings.Fields(line.Text))
			}
		}
	}
	return fmt.Sprintf("%s %.8x", d.name, sum.Sum(nil))
}
