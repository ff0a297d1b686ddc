package kraft

import (
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strings"
)

// This file prints the statements of docs/protocol.md. Guards become lines that begin with "when", violations lines that
// begin with "never", and goals are left out.

const (
	pageWidth = 120
	indent    = "    "
)

// block prints the statements of one function.
type block struct {
	formula
	// isGuarded is set if returning false refuses a step. isAction is set if returning true only ends it.
	isGuarded, isAction bool
}

func (b block) lines(list []ast.Stmt) (lines []string) {
	for _, statement := range list {
		used := b.pending
		own := b.statement(statement)
		if len(own) == 1 { // a function literal may have several lines
			own = strings.Split(own[0], "\n")
		}
		if len(own) > 0 && strings.Contains(own[0], ".large") { // the capacity of a log is no part of the protocol
			b.pending = used
			continue
		}
		if len(own) > 0 && b.arguments == nil {
			before, after := b.remarks(statement)
			own[0] = remarked(own[0], after)
			own = append(before, own...)
		}
		lines = append(lines, own...)
	}
	return withoutUnused(lines)
}

var definition = regexp.MustCompile(`^(\w+) := [\w.]+$`)

// withoutUnused drops each copy of a value that only a rule's unused parameter needed.
func withoutUnused(lines []string) (kept []string) {
	for i, line := range lines {
		defined := definition.FindStringSubmatch(line)
		if defined == nil || slices.ContainsFunc(lines[i+1:], regexp.MustCompile(`\b`+defined[1]+`\b`).MatchString) {
			kept = append(kept, line)
		}
	}
	return kept
}

func (b block) statement(statement ast.Stmt) []string {
	switch s := statement.(type) {
	case *ast.IfStmt:
		return b.ifStatement(s)
	case *ast.SwitchStmt:
		return b.switchStatement(s)
	case *ast.ForStmt:
		head := b.optional(s.Cond)
		if s.Init != nil || s.Post != nil {
			head = b.simple(s.Init) + "; " + head + "; " + b.simple(s.Post)
		}
		return braced("for "+head, b.lines(s.Body.List))
	case *ast.RangeStmt:
		names := b.text(s.Key)
		if s.Value != nil {
			names += ", " + b.text(s.Value)
		}
		return braced("for "+names+" := range "+b.text(s.X), b.lines(s.Body.List))
	case *ast.BlockStmt:
		return b.lines(s.List)
	case *ast.ReturnStmt:
		return b.returnStatement(s)
	case *ast.AssignStmt:
		return b.assignment(s)
	case *ast.ExprStmt:
		return b.callStatement(s.X.(*ast.CallExpr))
	case *ast.IncDecStmt:
		return []string{b.text(s.X) + s.Tok.String()}
	case *ast.DeclStmt, *ast.BranchStmt:
		return []string{strings.Join(strings.Fields(b.code(s)), " ")}
	}
	panic(fmt.Sprintf("%s: the page has no form for a %T: add one in doc_block_test.go", b.positions.Position(statement.Pos()), statement))
}

// simple prints a statement in the head of another.
func (b block) simple(s ast.Stmt) string {
	if s == nil {
		return ""
	}
	return strings.Join(b.statement(s), "; ")
}

func (b block) callStatement(call *ast.CallExpr) []string {
	if method(call) == "sometimes" {
		return nil
	}
	if inner, body := b.callee(call); body != nil && b.ruleName(call.Fun) != "" {
		return block{formula: inner}.lines(body.List)
	}
	return []string{b.text(call)}
}

func (b block) assignment(s *ast.AssignStmt) []string {
	switch b.code(s.Lhs[0]) {
	case "reached":
		return nil
	case "bad":
		return b.violations(s.Rhs[0])
	}
	var guards []string
	for _, value := range s.Rhs {
		guards = append(guards, b.term(value, false).guards...)
	}
	operator := " " + s.Tok.String() + " "
	if address, ok := s.Rhs[0].(*ast.UnaryExpr); ok && address.Op == token.AND {
		operator += "&"
	}
	return []string{named(b.list(s.Lhs)+operator+b.list(s.Rhs), guards)}
}

// violations prints a set of violated properties, such as P.If(x) | Q | check(s).
func (b block) violations(e ast.Expr) []string {
	switch e := e.(type) {
	case *ast.BinaryExpr:
		return append(b.violations(e.X), b.violations(e.Y)...)
	case *ast.CallExpr:
		if method(e) == "If" {
			return []string{remarked("never "+b.text(e.Args[0]), b.code(e.Fun.(*ast.SelectorExpr).X))}
		}
		return []string{b.text(e)}
	}
	if name := b.code(e); name != "bad" {
		return []string{remarked("never", name)}
	}
	return nil
}

func (b block) returnStatement(s *ast.ReturnStmt) []string {
	switch {
	case len(s.Results) > 0 && strings.HasPrefix(b.code(s.Results[0]), "bad"):
		return append(b.violations(s.Results[0]), "return")
	case len(s.Results) == 0 || b.isAction && b.code(s.Results[len(s.Results)-1]) == "true":
		return []string{"return"}
	case b.isAction:
		return []string{"when " + b.text(s.Results[len(s.Results)-1]), "return"}
	}
	return []string{named("return "+b.list(s.Results), b.term(s.Results[0], false).guards)}
}

func (b block) ifStatement(s *ast.IfStmt) []string {
	if b.refuses(s) {
		var lines []string
		for _, t := range b.conjuncts(s.Cond, true) {
			if t.text != "true" {
				lines = append(lines, named("when "+t.text, t.guards))
			}
		}
		return lines
	}
	var otherwise []string
	if s.Else != nil {
		otherwise = b.statement(s.Else)
	}
	if b.isConstant(s.Cond, "false") || b.differsFromItself(s) {
		return otherwise
	}
	// The body comes first, so that the helpers of a condition are not shown if the statement has no effect.
	body := b.lines(s.Body.List)
	if b.isConstant(s.Cond, "true") || len(body) == 0 && len(otherwise) == 0 {
		return body
	}
	condition, head := b.term(s.Cond, false), "if "
	if s.Init != nil {
		head += b.simple(s.Init) + "; "
	}
	head += condition.text
	if len(otherwise) == 0 {
		lines := braced(head, body)
		lines[0] = named(lines[0], condition.guards)
		return lines
	}
	return slices.Concat([]string{named(head+" {", condition.guards)}, indented(body), []string{"} else {"}, indented(otherwise), []string{"}"})
}

// isConstant reports whether the rules reduce a condition to a constant. Its helpers do not count as used.
func (b block) isConstant(condition ast.Expr, value string) bool {
	used := b.pending
	defer func() { b.pending = used }()
	return b.text(condition) == value
}

// differsFromItself reports whether the rules reduce a statement to "if x := y; x != y".
func (b block) differsFromItself(s *ast.IfStmt) bool {
	used := b.pending
	defer func() { b.pending = used }()
	return s.Init != nil && strings.Replace(b.simple(s.Init), " := ", " != ", 1) == b.text(s.Cond)
}

// refuses reports whether a statement is "if … { return false }" in a function with guards.
func (b block) refuses(s *ast.IfStmt) bool {
	if !b.isGuarded || s.Init != nil || s.Else != nil || len(s.Body.List) != 1 {
		return false
	}
	only, ok := s.Body.List[0].(*ast.ReturnStmt)
	return ok && len(only.Results) > 0 && b.code(only.Results[len(only.Results)-1]) == "false"
}

func (b block) switchStatement(s *ast.SwitchStmt) []string {
	head := "switch "
	if s.Init != nil {
		head += b.simple(s.Init) + "; "
	}
	lines := []string{strings.TrimSpace(head+b.optional(s.Tag)) + " {"}
	for _, clause := range s.Body.List {
		c := clause.(*ast.CaseClause)
		label, guards := "default:", []string(nil)
		if c.List != nil {
			label, guards = "case "+b.list(c.List)+":", b.term(c.List[0], false).guards
		}
		if label == "case false:" {
			continue
		}
		_, remark := b.remarks(c)
		own := b.lines(c.Body)
		if fitsAfter(label, own) {
			own = []string{label + " " + own[0]}
		} else {
			own = append([]string{label}, indented(own)...)
		}
		own[0] = remarked(named(own[0], guards), remark)
		lines = append(lines, own...)
	}
	return append(lines, "}")
}

// braced returns a head with a body, on one line if that is short. It returns nothing for an empty body.
func braced(head string, body []string) []string {
	switch {
	case len(body) == 0:
		return nil
	case fitsAfter(head, body):
		code, remark, _ := strings.Cut(body[0], remarkMark)
		return []string{remarked(head+" { "+code+" }", remark)}
	}
	return slices.Concat([]string{head + " {"}, indented(body), []string{"}"})
}

func fitsAfter(head string, body []string) bool {
	return len(body) == 1 && !strings.Contains(body[0], "{ ") && len(head)+len(body[0]) < pageWidth-20
}

func indented(lines []string) (result []string) {
	for _, line := range lines {
		result = append(result, indent+line)
	}
	return result
}

const remarkMark = "  // "

// named adds the names of guards to a line.
func named(line string, guards []string) string { return remarked(line, strings.Join(guards, ", ")) }

func remarked(line, remark string) string {
	switch {
	case remark == "":
		return line
	case strings.Contains(line, remarkMark):
		return line + "; " + remark
	}
	return line + remarkMark + remark
}

// remarks returns the comment lines just above a statement, and the comment at the end of its first line.
func (b block) remarks(n ast.Node) (before []string, after string) {
	line := func(p token.Pos) int { return b.positions.Position(p).Line }
	column := func(p token.Pos) int { return b.positions.Position(p).Column }
	for _, group := range b.files[b.file(n)].Comments {
		switch {
		case line(group.Pos()) == line(n.Pos()):
			after = strings.TrimSpace(group.Text())
		case line(group.End())+1 == line(n.Pos()) && column(group.Pos()) == column(n.Pos()):
			before = commentLines(group.Text())
		}
	}
	return before, after
}

func commentLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimRight(line, "\n"); line != "" {
			lines = append(lines, "// "+strings.ReplaceAll(line, "\t", indent))
		}
	}
	return lines
}

// folded breaks a line of code that is too long, after the last operator or comma that is least deeply nested.
func folded(line string) []string {
	code, _, _ := strings.Cut(line, remarkMark)
	margin := code[:len(code)-len(strings.TrimLeft(code, " "))]
	if len(code) <= pageWidth || strings.HasPrefix(code, margin+"//") {
		return []string{line}
	}
	at, least, depth := 0, len(code), 0
	for i := range pageWidth {
		depth += strings.Count("([{", code[i:i+1]) - strings.Count(")]}", code[i:i+1])
		isBreak := strings.HasSuffix(code[:i], "&& ") || strings.HasSuffix(code[:i], "|| ") || strings.HasSuffix(code[:i], ", ")
		if isBreak && i > pageWidth/3 && depth <= least+strings.Count("([{", code[i:i+1]) {
			at, least = i, depth-strings.Count("([{", code[i:i+1])
		}
	}
	if at == 0 {
		return []string{line}
	}
	return append([]string{line[:at-1]}, folded(margin+indent+line[at:])...)
}
