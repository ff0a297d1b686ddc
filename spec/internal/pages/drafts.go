package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/spec/internal/tables"
)

// This file reduces the code to the protocol without drafts, or with one of them. The switch of a disabled draft reads as zero. So
// does each new field to which the remaining code gives no other value. Conditions then become constant, as for an extension.

// drafting says which drafts a page leaves out.
type drafting struct {
	hasDrafts bool
	// enabled is the file of the draft that the page shows, or "".
	enabled string
	// disabled holds the constants, fields, parameters and local variables that only the other drafts use. A variable has the
	// constant value that it gets without them.
	disabled map[types.Object]string
}

func (p *program) isOfDraft(n ast.Node) bool {
	is, _ := filepath.Match(kipFiles, p.base(n))
	return is
}

func (p *program) isOfDisabledDraft(n ast.Node) bool { return p.isOfDraft(n) && p.base(n) != p.enabled }

func (p *program) isDisabled(o types.Object) bool {
	_, is := p.disabled[o]
	return is
}

// draftFiles returns the drafts of the replica.
func (p *program) draftFiles() (files []*ast.File) {
	for _, name := range p.subjects["kraft"].own.fileNames() {
		if p.isOfDraft(p.files[name]) {
			files = append(files, p.files[name])
		}
	}
	return files
}

// enable disables all drafts but the one in a file, which may be "".
func (p *program) enable(file string) {
	p.drafting = drafting{hasDrafts: len(p.draftFiles()) > 0, enabled: file}
	if !p.hasDrafts {
		return
	}
	defer func(was bool) { p.withExtensions = was }(p.withExtensions)
	p.withExtensions = true // their code keeps a name in use too

	// Each name that is in use may bring more code to life, so this starts with none and repeats.
	s := p.subjects["kraft"]
	suspects := s.namesOfDrafts()
	for {
		p.disabled = maps.Clone(suspects)
		s.disableLocals()
		before := len(suspects)
		s.eachLiveName(func(o types.Object) { delete(suspects, o) })
		if len(suspects) == before {
			return
		}
	}
}

// namesOfDrafts returns the names that may belong to a disabled draft: the new fields, and the constants of some types.
func (s *subject) namesOfDrafts() map[types.Object]string {
	names := map[types.Object]string{}
	for _, owner := range []string{"Replica", "Msg", "Args"} {
		isAfterCount := false
		for field := range s.types.Scope().Lookup(owner).Type().Underlying().(*types.Struct).Fields() {
			if tables.IsNamed(owner, field.Name()) || isAfterCount {
				names[field] = ""
			}
			isAfterCount = isAfterCount || owner == "Args" && field.Name() == "Count"
		}
	}
	for _, file := range s.draftFiles() {
		for _, name := range directivesIn(file.Comments, "switch") {
			names[s.types.Scope().Lookup(strings.FieldsFunc(name, isSeparator)[0])] = ""
		}
	}
	for _, o := range s.info.Uses { // one that nothing uses is only a value of its type
		if c, ok := o.(*types.Const); ok && slices.Contains([]string{"kraft.Kind", "kraft.Error"}, c.Type().String()) {
			names[c] = ""
		}
	}
	for _, file := range s.draftFiles() {
		if s.base(file) == s.enabled {
			s.eachName(file, func(o types.Object) { delete(names, o) })
		}
	}
	return names
}

func isSeparator(r rune) bool { return r == ':' || r == ' ' }

// directivesIn returns the rest of each line "//spec:VERB …" in some comments.
func directivesIn(comments []*ast.CommentGroup, verb string) (texts []string) {
	for _, group := range comments {
		for i := 0; group != nil && i < len(group.List); i++ {
			if rest, ok := strings.CutPrefix(group.List[i].Text+" ", "//spec:"+verb); ok && isSeparator(rune(rest[0])) {
				texts = append(texts, strings.TrimSpace(rest))
			}
		}
	}
	return texts
}

func (p *program) eachName(code ast.Node, visit func(types.Object)) {
	for n := range ast.Preorder(code) {
		if name, ok := n.(*ast.Ident); ok && p.info.Uses[name] != nil {
			visit(p.info.Uses[name])
		}
	}
}

// disableLocals disables the parameters that stand for disabled fields of Args, and the variables that only test a disabled draft.
func (s *subject) disableLocals() {
	for _, fn := range s.own.functions {
		if s.isOfDraft(fn) {
			continue
		}
		for name, field := range s.parametersOf(fn) {
			if s.isDisabled(field) {
				s.disabled[name] = ""
			}
		}
		assigned := map[types.Object]bool{}
		for n := range ast.Preorder(fn) {
			for _, target := range s.written(n) {
				assigned[s.objectOf(target)] = true
			}
		}
		for n := range ast.Preorder(fn) {
			if d, ok := n.(*ast.AssignStmt); ok && d.Tok == token.DEFINE && len(d.Lhs) == 1 && !assigned[s.objectOf(d.Lhs[0])] {
				if value := s.foldsTo(d.Rhs[0]); value != "" && !s.hasEffect(d.Rhs[0]) {
					s.disabled[s.objectOf(d.Lhs[0])] = value
				}
			}
		}
	}
}

// parametersOf returns the field of Args for each parameter of an action that has one.
func (s *subject) parametersOf(fn *ast.FuncDecl) map[types.Object]types.Object {
	fields := map[types.Object]types.Object{}
	for i := 0; s.isAction(fn) && i < len(fn.Type.Params.List); i++ {
		for _, name := range fn.Type.Params.List[i].Names {
			if field, _, _ := types.LookupFieldOrMethod(s.types.Scope().Lookup("Args").Type(), true, s.types, capitalized(name.Name)); field != nil {
				fields[s.info.Defs[name]] = field
			}
		}
	}
	return fields
}

// eachLiveName visits the fields to which the remaining code gives a value, and the parameters and constants that it uses. A switch
// is never among them.
func (s *subject) eachLiveName(visit func(types.Object)) {
	f := formula{subject: s}
	assign := func(target, value ast.Expr) {
		if value != nil && (s.isZero(value) || s.mentionsDisabled(value) && zeroValue.MatchString(f.peek(value))) {
			return
		}
		for ; target != nil; target = outer(target) {
			visit(s.objectOf(target))
		}
	}
	for _, fn := range s.own.functions {
		if !fn.Name.IsExported() || s.isOfDisabledDraft(fn) || isDerived(s.base(fn)) || fn.Name.Name == "String" {
			continue
		}
		parameters := s.parametersOf(fn)
		s.reach(fn, func(n ast.Node) {
			switch n := n.(type) {
			case *ast.KeyValueExpr:
				assign(n.Key, n.Value)
			case *ast.SelectorExpr:
				if s.typeName(n.X) == "Args" {
					visit(s.objectOf(n))
				}
			case *ast.Ident:
				if c, ok := s.info.Uses[n].(*types.Const); ok && c.Type().String() != "kraft.Version" {
					visit(c)
				}
				visit(parameters[s.info.Uses[n]])
			}
			for i, target := range s.written(n) {
				if a, ok := n.(*ast.AssignStmt); ok && len(a.Lhs) == len(a.Rhs) {
					if !zeroValue.MatchString(s.code(a.Rhs[i])) {
						assign(target, a.Rhs[i])
					}
				} else {
					assign(target, nil)
				}
			}
		})
	}
}

func isDerived(file string) bool { return strings.HasSuffix(file, "_derived.go") }

// mentionsDisabled reports whether some code has a name of a disabled draft.
func (p *program) mentionsDisabled(code ast.Node) (mentions bool) {
	if !p.hasDrafts {
		return false
	}
	ast.Inspect(code, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			mentions = mentions || p.isDisabled(p.info.Uses[n])
		case *ast.CallExpr:
			mentions = mentions || p.callsDisabled(n)
		}
		return !mentions
	})
	return mentions
}

// callsDisabled reports whether a call runs a function of a disabled draft. The enabled draft may use those like its own.
func (p *program) callsDisabled(call *ast.CallExpr) bool {
	_, body := p.target(call)
	return body != nil && p.isOfDisabledDraft(body) && p.base(call) != p.enabled
}

// evaluatesDraft reports whether some code calls a function of any draft.
func (p *program) evaluatesDraft(code ast.Node) (does bool) {
	p.eachName(code, func(o types.Object) { does = does || p.declared[o] != nil && p.isOfDraft(p.declared[o]) })
	return does
}

// isDisabledConstant reports whether an expression names only constants of disabled drafts.
func (p *program) isDisabledConstant(e ast.Expr) bool {
	if union, ok := ast.Unparen(e).(*ast.BinaryExpr); ok && union.Op == token.OR {
		return p.isDisabledConstant(union.X) && p.isDisabledConstant(union.Y)
	}
	_, isConstant := p.objectOf(e).(*types.Const)
	return isConstant && p.isDisabled(p.objectOf(e))
}

// foldsTo returns "true" or "false" if a condition has that value because a draft is disabled, and otherwise "".
func (p *program) foldsTo(condition ast.Expr) string {
	if !p.mentionsDisabled(condition) {
		return ""
	}
	return formula{subject: p.subjectOf(condition)}.constantCondition(condition)
}

func (f formula) constantCondition(condition ast.Expr) string {
	if value := f.peek(condition); value == "true" || value == "false" {
		return value
	}
	return ""
}

// isDisabledGuard reports whether a call is that of a guard which only a disabled draft can make false.
func (f formula) isDisabledGuard(call *ast.CallExpr) bool {
	_, condition := f.guard(call)
	if condition == nil {
		return false
	}
	return (f.mentionsDisabled(condition) || f.isOfDisabledDraft(call) && f.arguments != nil) && f.constantCondition(condition) == "true"
}

// isDisabledCase reports whether only a disabled draft takes a case of a switch.
func (p *program) isDisabledCase(c *ast.CaseClause) bool {
	return c.List != nil && !slices.ContainsFunc(c.List, func(e ast.Expr) bool { return !p.isDisabledConstant(e) && p.foldsTo(e) != "false" })
}

// inspect is like [ast.Inspect], but leaves out the code that only a disabled draft runs.
func (p *program) inspect(code ast.Node, visit func(ast.Node) bool) {
	ast.Inspect(code, func(n ast.Node) bool {
		parts, isCut := p.remainder(n)
		if !isCut {
			return visit(n)
		}
		for _, part := range parts {
			if part != nil {
				p.inspect(part, visit)
			}
		}
		return false
	})
}

// remainder returns the parts of a node that run without the disabled drafts, if those are not all.
func (p *program) remainder(n ast.Node) (parts []ast.Node, isCut bool) {
	switch n := n.(type) {
	case *ast.IfStmt:
		taken := map[string]ast.Node{"true": n.Body, "false": n.Else}
		branch, isConstant := taken[p.foldsTo(n.Cond)]
		return []ast.Node{n.Init, n.Cond, branch}, isConstant
	case *ast.BlockStmt:
		for _, statement := range n.List {
			if parts = append(parts, statement); p.alwaysReturns(statement) {
				return parts, true
			}
		}
	case *ast.BinaryExpr:
		decisive := map[token.Token]string{token.LAND: "false", token.LOR: "true"}[n.Op]
		if decisive != "" && p.foldsTo(n.X) == decisive || p.isDisabledConstant(n.Y) {
			return []ast.Node{n.X}, true
		}
	case *ast.CaseClause:
		return nil, p.isDisabledCase(n)
	case *ast.CallExpr:
		return nil, p.callsDisabled(n) || formula{subject: p.subjectOf(n)}.isDisabledGuard(n)
	}
	return nil, false
}

// alwaysReturns reports whether a statement returns unless a disabled draft is on.
func (p *program) alwaysReturns(s ast.Stmt) bool {
	branch, ok := s.(*ast.IfStmt)
	if !ok || len(branch.Body.List) == 0 {
		return false
	}
	_, returns := branch.Body.List[len(branch.Body.List)-1].(*ast.ReturnStmt)
	return returns && p.foldsTo(branch.Cond) == "true"
}

var (
	localDefinition = regexp.MustCompile(`^(\w+(?:, \w+)*) := .*[^{]$`)
	simpleOperand   = regexp.MustCompile(`^[\w.]+(\(\))?$`)
)

// withoutDraft returns what remains of a call of a disabled draft's function: nothing, or the value that it returns. ok is false for
// another call, and for a function that does more. [program.refuseDisabled] refuses that one if a page would have it.
func (f formula) withoutDraft(call *ast.CallExpr) (result term, ok bool) {
	if !f.callsDisabled(call) {
		return term{}, false
	}
	signature, body := f.target(call)
	f.leaveOut(call.Args...)
	used := len(f.pending)
	lines := block{formula: f.bound(signature, call)}.lines(body.List)
	uses := slices.Clone(f.pending[used:])
	f.pending = f.pending[:used]

	var locals []string
	for len(lines) > 0 && localDefinition.MatchString(lines[0]) && !f.definesWithEffect(body) {
		locals = append(locals, strings.Split(localDefinition.FindStringSubmatch(lines[0])[1], ", ")...)
		lines = lines[1:]
	}
	if len(lines) == 0 || lines[0] == "return" {
		return term{}, true
	}
	text, returns := strings.CutPrefix(lines[0], "return ")
	has := func(name string) bool { return regexp.MustCompile(`\b` + name + `\b`).MatchString(text) }
	if !returns || slices.ContainsFunc(locals, has) {
		return term{}, false
	}
	f.pending = append(f.pending, slices.DeleteFunc(uses, func(h helper) bool { return !has(h.name) })...)
	if simpleOperand.MatchString(text) {
		return operand(text), true
	}
	return term{text: text, precedence: token.LowestPrec}, true
}

func (p *program) definesWithEffect(body *ast.BlockStmt) bool {
	return slices.ContainsFunc(body.List, func(s ast.Stmt) bool {
		d, ok := s.(*ast.AssignStmt)
		if !ok || d.Tok != token.DEFINE {
			return false
		}
		_, isFunction := d.Rhs[0].(*ast.FuncLit)
		return !isFunction && p.hasEffect(d)
	})
}

// refuseDisabled refuses a definition on a page of the protocol, if it belongs to a draft or still names one.
func (p *program) refuseDisabled(h helper, lines []string) {
	if p.enabled != "" {
		return
	}
	const remedy = "make it depend on the draft's switch, as in r.Version&Switch != 0"
	if p.isOfDraft(h.node) {
		refuse(h.node, "%s belongs to a draft, but acts without it: %s", h.name, remedy)
	}
	for _, line := range lines {
		code, _, _ := strings.Cut(line, "//")
		for o := range p.disabled {
			if _, isConstant := o.(*types.Const); isConstant && regexp.MustCompile(`\b`+o.Name()+`\b`).MatchString(code) {
				refuse(h.node, "%s uses %s without its draft: %s", h.name, o.Name(), remedy)
			}
		}
	}
}
