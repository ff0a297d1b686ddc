package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/types"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/spec/kraft/models"
	"github.com/quorate/quorate/spec/kraft/runner"
	"github.com/quorate/quorate/spec/kraft/system"
)

// This file prints the page of a draft: all that differs between the protocol with it and without it, and what was checked.

// Drafts writes a page for each draft, after those of the protocol.
func (p *page) Drafts() string {
	var links []string
	p.withoutDrafts = p.drafting
	for _, file := range p.draftFiles() {
		links = append(links, p.writeDraft(file))
	}
	if links != nil {
		p.entries = append(p.entries, "- **Drafts,** which are no part of the protocol: "+strings.Join(links, ", "))
	}
	return ""
}

// writeDraft writes the page of a draft, and returns a link to it. A comment below the package clause gives its title and introduction.
func (p *page) writeDraft(file *ast.File) (link string) {
	if len(file.Comments) == 0 || len(file.Decls) > 0 && positions.Position(file.Comments[0].End()).Line+1 >= positions.Position(file.Decls[0].Pos()).Line {
		refuse(file.Name, "add a comment below this line, and a blank line after it. Its first line is the title of the KIP's page")
	}
	title, _, _ := strings.Cut(file.Comments[0].Text(), "\n")
	name, title := strings.TrimSuffix(p.base(file), ".go"), strings.TrimSuffix(title, ".")

	// The page leaves no trace in those of other drafts.
	folding, shown, entries := p.folding, maps.Clone(p.shown), p.entries
	p.enable(p.base(file))
	p.withExtensions = p.usesExtension(file)
	p.write(name, title, "kip")
	p.folding, p.shown, p.entries, p.drafting = folding, shown, entries, p.withoutDrafts
	return fmt.Sprintf("[%s](%s%s.md)", title, pagesDir, name)
}

// usesExtension reports whether some code names a field or a function of an extension, so that its page must not hide those.
func (p *program) usesExtension(code ast.Node) (uses bool) {
	p.eachName(code, func(o types.Object) {
		fn := p.declared[o]
		uses = uses || p.hidden[o] == ofExtension || p.absent[o] == ofExtension || fn != nil && p.isExtension(fn)
	})
	return uses
}

// File returns the source file of the draft whose page is being written.
func (p *page) File() string { return p.name + ".go" }

func (p *page) draftFile() *ast.File { return p.files[filepath.Join("..", p.current.name, p.File())] }

// Introduction returns the first comment of that file, without the title.
func (p *page) Introduction() string {
	_, text, _ := strings.Cut(p.draftFile().Comments[0].Text(), "\n")
	return prose(text)
}

// isNew reports whether a name is in use with the page's draft, and not without it.
func (p *page) isNew(o types.Object) bool {
	_, wasDisabled := p.withoutDrafts.disabled[o]
	return wasDisabled && !p.isDisabled(o)
}

func table(head string, rows []string) string {
	if rows == nil {
		return ""
	}
	return head + "\n" + strings.Repeat("|---", strings.Count(head, "|")-1) + "|\n" + strings.Join(rows, "\n")
}

// NewNames prints the draft's switches, budgets, variables, fields, parameters, kinds of messages and error codes.
func (p *page) NewNames() string {
	var rows []string
	add := func(what, name, meaning string) {
		rows = append(rows, fmt.Sprintf("| %s | %s | %s |", what, name, meaning))
	}
	for _, verb := range []string{"switch", "budget"} {
		for _, text := range slices.Compact(directivesIn(p.draftFile().Comments, verb)) {
			_, words, _ := strings.Cut(text, ":")
			add(verb, "`"+strings.FieldsFunc(text, isSeparator)[0]+"`", cell(words))
		}
	}
	for _, owner := range [][2]string{{"Replica", "variable"}, {"Msg", "field of a message"}, {"Args", "parameter"}} {
		declared, _ := p.declaredStruct(owner[0])
		delete(p.tabled, declared) // the appendix has the other fields
		for _, r := range p.rows(declared, "") {
			if p.isNew(p.current.field(owner[0] + "." + r.names[0])) {
				add(owner[1]+report.Prefixed(", ", r.lifetime()), "`"+strings.Join(r.names, ", ")+" "+r.types[0]+"`", r.meaning)
			}
		}
	}
	for _, name := range p.current.types.Scope().Names() {
		o := p.current.types.Scope().Lookup(name)
		if what := map[string]string{"kraft.Kind": "kind of message", "kraft.Error": "error code"}[o.Type().String()]; what != "" && p.isNew(o) {
			add(what, "`"+name+"`", "")
		}
	}
	return table("| what | name | meaning |", rows)
}

// patch prints lines that are marked as in a patch.
func patch(lines []string) string { return "```diff\n" + strings.Join(lines, "\n") + "\n```" }

// added prints new code as a difference.
func added(code []string) string { return patch(difference(nil, foldedLines(code), true)) }

// Changes prints each definition of the protocol that the draft changes as a difference, and then the new guards of its actions.
func (p *page) Changes() string {
	var sections []string
	for _, h := range p.defined {
		if p.subjectOf(h.node) != p.current || p.isOfDraft(h.node) || isDerived(p.base(h.node)) {
			continue
		}
		if lines := p.changeOf(h); lines != nil {
			code := append(lines, difference(nil, foldedHelpers(p.helpers(p.current)), true)...)
			sections = append(sections, fmt.Sprintf("#### %s\n%s\n\n%s", h.name, p.placeOf(h), patch(code)))
		}
	}
	var rows []explained
	for _, fn := range p.current.own.functions {
		if p.isAction(fn) && !p.isOfDraft(fn) {
			var before []explained
			p.withoutTheDraft(func() { before = p.rowsOf(fn) })
			rows = append(rows, slices.DeleteFunc(p.rowsOf(fn), func(r explained) bool { return slices.Contains(before, r) })...)
		}
	}
	return strings.TrimSpace(strings.Join(append(sections, draftGuardTable("", rows)), "\n\n"))
}

// foldedHelpers folds the lines of some helpers, and keeps the blank line before them.
func foldedHelpers(lines []string) []string {
	if lines == nil {
		return nil
	}
	return append([]string{""}, foldedLines(lines)...)
}

func (p *page) withoutTheDraft(run func()) {
	with := p.drafting
	p.drafting = p.withoutDrafts
	run()
	p.drafting = with
}

// changeOf returns all lines of a definition, marked as in a patch, or nil if the draft changes none. It shows the extensions only if
// the change concerns nothing else. Of the helpers, only new ones count as used.
func (p *page) changeOf(h helper) []string {
	withExtensions, used, fields := p.withExtensions, len(p.pending), maps.Clone(p.usedFields)
	defer func() { p.withExtensions, p.usedFields = withExtensions, fields }()
	for _, p.withExtensions = range []bool{p.isExtension(h.node) || !p.isPrinted(h.node), true} {
		var before []string
		p.withoutTheDraft(func() { before = p.plainLines(h) })
		p.pending = p.pending[:used]
		if now := p.plainLines(h); !slices.Equal(before, now) {
			isOfProtocol := func(h helper) bool { return h.node == nil || p.isDefined(h.node) || p.shown[h.node] }
			p.pending = append(p.pending[:used], slices.DeleteFunc(p.pending[used:], isOfProtocol)...)
			p.onPage[h.node] = true
			return difference(before, now, true)
		}
		p.pending = p.pending[:used]
	}
	return nil
}

func (p *page) plainLines(h helper) []string {
	return foldedLines([]string{strings.ReplaceAll(strings.Join(p.definition(h), "\n"), ghostMark, "")})
}

// placeOf names the source of a definition, and the actions that use it if it is a helper.
func (p *page) placeOf(h helper) string {
	fn, ok := h.node.(*ast.FuncDecl)
	if !ok {
		return "It is a rule."
	}
	if p.isAction(fn) {
		return fmt.Sprintf("%s Source: %s.", prose(comment(fn)), p.sourceLink(fn))
	}
	var users []string
	for _, action := range p.current.own.functions {
		uses := false
		if p.isAction(action) && !p.isOfDisabledDraft(action) {
			p.reach(action, func(n ast.Node) { uses = uses || n == fn.Body })
		}
		if uses {
			users = append(users, "`"+action.Name.Name+"`")
		}
	}
	return fmt.Sprintf("It is a part of %s. Source: %s.", cmp.Or(strings.Join(users, ", "), "the properties"), p.sourceLink(fn))
}

// draftGuardTable prints the rows of a draft's guards in full, since the pages of the protocol have none of them.
func draftGuardTable(action string, rows []explained) string {
	var lines []string
	for _, r := range rows {
		broken := r.VerdictIn(r.module)
		if r.HasStory() {
			model := strings.ReplaceAll(r.Model, " ", " -set ")
			broken = fmt.Sprintf("%s: `quorate check -model %s -drop-guard %s -property %[1]s`", r.Property, model, r.Guard)
		}
		lines = append(lines, fmt.Sprintf("| `%s` | %s | %s |", strings.TrimPrefix(r.Guard, action+"."), cell(r.Text), broken))
	}
	return table("| without | what happens | breaks |", lines)
}

// formulaKinds has, for each directive of a formula, where it must hold.
var formulaKinds = [][2]string{
	{"invariant", "in each state"}, {"always", "in each step"}, {"part", "as a part of "}, {"goal", "in some step"},
}

// kindOfFormula says where a function must hold, or is "" if it is no formula.
func kindOfFormula(fn *ast.FuncDecl) string {
	for _, kind := range formulaKinds {
		if texts := directivesIn([]*ast.CommentGroup{fn.Doc}, kind[0]); texts != nil && kind[0] == "part" {
			return kind[1] + "`" + strings.FieldsFunc(texts[0], isSeparator)[0] + "`"
		} else if texts != nil {
			return kind[1]
		}
	}
	return ""
}

// isFormulaOfDraft reports whether a draft declares a formula with the name of a property.
func (s *subject) isFormulaOfDraft(property string) bool {
	return slices.ContainsFunc(s.own.functions, func(fn *ast.FuncDecl) bool {
		return s.isOfDraft(fn) && capitalized(fn.Name.Name) == property && kindOfFormula(fn) != ""
	})
}

// Formulas prints the draft's guarantees and goals, and their code.
func (p *page) Formulas() string {
	var rows, names []string
	for _, fn := range p.current.matching(p.File()) {
		if kind := kindOfFormula(fn); kind != "" {
			_, meaning, _ := strings.Cut(cell(comment(fn)), " holds if ")
			meaning, _, _ = strings.Cut(meaning+" ", ". ")
			rows = append(rows, fmt.Sprintf("| `%s` | %s | %s |", capitalized(fn.Name.Name), kind, strings.TrimSpace(meaning)))
			names = append(names, fn.Name.Name)
		}
	}
	return strings.TrimSpace(table("| property | holds | meaning |", rows) + "\n\n" + p.Show(strings.Join(names, " ")))
}

// hasDraft reports whether a model enables the page's draft.
func (p *page) hasDraft(m *system.Model) bool {
	i := slices.IndexFunc(runner.Drafts, func(d runner.Draft) bool { return d.File == p.File() })
	return i >= 0 && m.HasKIP() && m.Enabling().Enables(&runner.Drafts[i])
}

// Models prints the models that enable the draft. A model gets its pin only when its properties hold.
func (p *page) Models() string {
	var rows []string
	for i := range models.Models {
		if m := &models.Models[i]; p.hasDraft(m) {
			rows = append(rows, fmt.Sprintf("| `%s` | %s | %s | %s |", m.Name, cell(m.Why), cell(m.Constants()), verdictOf(m)))
		}
	}
	return table("| model | purpose | bounds | verdict |", rows)
}

func verdictOf(m *system.Model) string {
	pin, isPinned := m.Pin()
	switch {
	case m.Unsafe != "":
		return "it is meant to violate `" + m.Unsafe + "`"
	case !isPinned || pin.Distinct == 0:
		return "not checked yet"
	}
	return "holds in " + report.Thousands(pin.Distinct) + " states"
}

// Mistakes prints the mutations that the draft's models catch.
func (p *page) Mistakes() string {
	var rows []string
	for _, mu := range models.Mutations {
		if m, ok := models.ModelNamed(mu.Model); ok && p.hasDraft(m) {
			verdict := fmt.Sprintf("`%s` violates `%s` in %s", mu.Model, mu.Property, report.StepsText(mu.Steps))
			if mu.Steps == 0 {
				verdict = fmt.Sprintf("`%s` never reaches `%s`", mu.Model, mu.Property)
			}
			rows = append(rows, fmt.Sprintf("| `%s`: %s | %s | %s |", mu.ID, cell(mu.Title), cell(mu.Story), verdict))
		}
	}
	return table("| mistake | what happens | verdict |", rows)
}

// isMistakeOfDraft reports whether a mutation is caught in a draft's model.
func isMistakeOfDraft(bug knownBug) bool {
	mu, ok := models.MutationNamed(bug.id)
	return ok && models.IsOfKIP(mu)
}
