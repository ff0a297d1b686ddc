package main

// This file lists the mechanical mutations of a file.

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"
)

// mutation is one mechanical change of a file.
type mutation struct {
	file string
	line int
	// kind is one of the constants below, and text the source that it changes.
	kind, text string
	// key identifies the mutation whatever happens to the rest of its file.
	key string
	// before and after surround the source from start to end. Each may have a # for the mutation's number.
	start, end    int
	before, after string
	// operator, unless it is 0, is the offset of a comparison's operator, which becomes a comma.
	operator, operatorEnd int
}

const (
	madeFalse = "condition made false"
	madeTrue  = "condition made true"
	dropped   = "operand dropped"
	shifted   = "boundary shifted"
	removed   = "statement removed"
)

func (m mutation) String() string {
	return fmt.Sprintf("%s:%d: %s: %s", m.file, m.line, m.kind, m.text)
}

// silent matches the calls that decide nothing: they log, count for a simulation, or end a process that is already wrong.
var silent = regexp.MustCompile(`^(observe\.\w+|panic|(r\.)?assert\w*|.*\b(slog|log|logger|Logger|log\(\)|logger\(\))\.(Debug|Info|Warn|Error|Log)|(.*\.)?warn)$`)

func isSilent(s ast.Stmt) bool {
	if e, ok := s.(*ast.ExprStmt); ok {
		call, ok := e.X.(*ast.CallExpr)
		return ok && silent.MatchString(types.ExprString(call.Fun))
	}
	return false
}

func allSilent(body []ast.Stmt) bool {
	return len(body) > 0 && !slices.ContainsFunc(body, func(s ast.Stmt) bool { return !isSilent(s) })
}

var comparisons = map[token.Token]string{token.LSS: "Less", token.GTR: "Greater", token.LEQ: "LessOrEqual", token.GEQ: "GreaterOrEqual"}

// finder lists the mutations of a file.
type finder struct {
	file, source, function string
	positions              *token.File
	seen                   map[string]int
	found                  []mutation
}

// mutationsOf returns all mutations of a file's functions, except those of silent calls, of the conditions that only guard such
// calls, and of the core's assertions.
func mutationsOf(file, source string) ([]mutation, error) {
	fset := token.NewFileSet()
	parsed, err := parser.ParseFile(fset, file, source, parser.SkipObjectResolution)
	if err != nil || path.Base(file) == "assert.go" {
		return nil, err
	}
	f := &finder{file: file, source: source, positions: fset.File(parsed.Pos()), seen: map[string]int{}}
	for _, d := range parsed.Decls {
		if function, ok := d.(*ast.FuncDecl); ok && function.Body != nil {
			f.function = function.Name.Name
			ast.Inspect(function.Body, f.visit)
		}
	}
	return f.found, nil
}

func (f *finder) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.GenDecl:
		return n.Tok != token.CONST
	case *ast.ExprStmt:
		return !isSilent(n)
	case *ast.IfStmt:
		if n.Else == nil && allSilent(n.Body.List) {
			return false
		}
		f.condition(n.Cond)
	case *ast.SwitchStmt:
		for _, clause := range n.Body.List {
			if c := clause.(*ast.CaseClause); n.Tag == nil && !allSilent(c.Body) {
				f.condition(c.List...)
			}
		}
	case *ast.BinaryExpr:
		f.binary(n)
	case *ast.BlockStmt:
		f.statements(n.List)
	case *ast.CaseClause:
		f.statements(n.Body)
	case *ast.CommClause:
		f.statements(n.Body)
	}
	return true
}

// These suffixes ask for the mutation only if it changes the value.
const toFalse, toTrue = ") && !mutated_.On(#))", ") || mutated_.On(#))"

func (f *finder) condition(list ...ast.Expr) {
	for _, e := range list {
		f.add(e, madeFalse, "((", toFalse)
		f.add(e, madeTrue, "((", toTrue)
	}
}

func (f *finder) binary(e *ast.BinaryExpr) {
	if name := comparisons[e.Op]; name != "" {
		m := f.add(e, shifted, "mutated_."+name+"(#, ", ")")
		m.operator = f.positions.Offset(e.OpPos)
		m.operatorEnd = m.operator + len(e.Op.String())
	}
	neutral := map[token.Token]string{token.LAND: toTrue, token.LOR: toFalse}[e.Op]
	for _, operand := range []ast.Expr{e.X, e.Y} {
		if inner, isBinary := operand.(*ast.BinaryExpr); neutral != "" && (!isBinary || inner.Op != e.Op) {
			f.add(operand, dropped, "((", neutral)
		}
	}
}

func (f *finder) statements(list []ast.Stmt) {
	for _, s := range list {
		switch s := s.(type) {
		case *ast.AssignStmt:
			if s.Tok == token.DEFINE {
				continue
			}
		case *ast.ExprStmt, *ast.IncDecStmt, *ast.SendStmt, *ast.GoStmt, *ast.DeferStmt:
		default:
			continue
		}
		if !isSilent(s) {
			f.add(s, removed, "if !mutated_.On(#) { ", " }")
		}
	}
}

func (f *finder) add(n ast.Node, kind, before, after string) *mutation {
	m := mutation{
		file: f.file, line: f.positions.Line(n.Pos()), kind: kind,
		start: f.positions.Offset(n.Pos()), end: f.positions.Offset(n.End()), before: before, after: after,
	}
	m.text, _, _ = strings.Cut(f.source[m.start:m.end], "\n")
	name := strings.Join([]string{m.file, f.function, kind, m.text}, " ")
	f.seen[name]++
	m.key = fmt.Sprint(name, " ", f.seen[name])
	f.found = append(f.found, m)
	return &f.found[len(f.found)-1]
}

// sample returns some mutations, in the order of the source. An edit of the source replaces only those that it concerns.
func sample(all []mutation, seed uint64, count int) []mutation {
	ranks := map[string]string{}
	for _, m := range all {
		ranks[m.key] = hash(fmt.Append(nil, seed, " ", m.key))
	}
	all = slices.SortedFunc(slices.Values(all), func(a, b mutation) int { return cmp.Compare(ranks[a.key], ranks[b.key]) })
	return slices.SortedFunc(slices.Values(all[:min(count, len(all))]), func(a, b mutation) int {
		return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.start, b.start), cmp.Compare(b.end, a.end), cmp.Compare(a.kind, b.kind))
	})
}

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

// instrument adds a file's share of a sample to its source. A mutation's number is its index. The lines keep their numbers.
func instrument(file, source string, sample []mutation) string {
	opens, closes, commas := map[int]string{}, map[int]string{}, map[int]int{}
	// A comparison lies inside every other mutation of the same expression.
	for _, isComparison := range []bool{false, true} {
		for number, m := range sample {
			if m.file != file || (m.kind == shifted) != isComparison {
				continue
			}
			numbered := strings.NewReplacer("#", fmt.Sprint(number))
			opens[m.start] += numbered.Replace(m.before)
			closes[m.end] = numbered.Replace(m.after) + closes[m.end]
			commas[m.operator] = m.operatorEnd - m.operator
		}
	}
	opens[packageClause.FindStringIndex(source)[1]] = `; import mutated_ "` + module + `bench/reach/mutated"`
	var text strings.Builder
	for at := 0; at < len(source); at += max(1, commas[at]) {
		text.WriteString(closes[at] + opens[at])
		if commas[at] > 0 {
			text.WriteByte(',')
		} else {
			text.WriteByte(source[at])
		}
	}
	return text.String()
}
