package kraft

import (
	"fmt"
	"go/ast"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/template"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// This file generates docs/protocol.md from the source of the five subjects and a template, which has the order and the prose.

const (
	pageFile     = "../../docs/protocol.md"
	pageTemplate = "testdata/protocol.md.tmpl"
)

// checkPage compares the page with the source, or rewrites it.
func checkPage(t *testing.T) {
	want := renderPage(t)
	assert.NotRegexp(t, `Rules\.\w+\(|Require\(`, want, "a rule or a guard is not written in place")
	assert.NotRegexp(t, `NewLarge|meta != n\.Meta`, want, "the page has code that the protocol never runs")
	if *updateQuotes {
		require.NoError(t, os.WriteFile(pageFile, []byte(want), 0o644))
	}
	assert.Equal(t, want, readText(t, pageFile), updateAdvice)
}

func readText(t *testing.T, name string) string {
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	return strings.ReplaceAll(string(text), "\r\n", "\n")
}

// page has the methods that the template calls.
type page struct {
	subjects map[string]*subject
	// current is the package of the part that is being written. label distinguishes its actions from those of other packages.
	current *subject
	label   string
	// inExtensions is set once the page has reached Quorate's extensions.
	inExtensions bool
	// core is the implementation of the replica. implementations has the files that cannot be found by an action's name.
	core            *source
	implementations map[string]string
	// actions has a link to each action, by the title of its part.
	actions map[string][]string
	parts   []string
}

func renderPage(t *testing.T) string {
	p := &page{subjects: map[string]*subject{}, core: readSource(t, "../../impl/core"), implementations: map[string]string{}, actions: map[string][]string{}}
	for _, name := range []string{"kraft", "bootstrap", "clusterid"} {
		p.subjects[name] = readSubject(t, name)
	}
	var b strings.Builder
	require.NoError(t, template.Must(template.New(pageTemplate).Parse(readText(t, pageTemplate))).Execute(&b, p))
	text := strings.Replace(b.String(), "<next>", p.next(), 1)
	for name, s := range p.subjects {
		text = strings.Replace(text, "<operators of "+name+">", s.operators(), 1)
		assert.Empty(t, s.helpers(true), "%s: the page lacks these definitions", name)
		for _, fn := range s.functions {
			assert.False(t, s.isAction(fn) && !s.shown[fn], "%s.%s is not on the page: add it to %s", name, fn.Name, pageTemplate)
		}
	}
	return strings.TrimSpace(regexp.MustCompile(`\n{3,}`).ReplaceAllString(text, "\n\n")) + "\n"
}

// Part begins a part of the page, which shows one package.
func (p *page) Part(title, name, label string) string {
	p.current, p.label, p.parts = p.subjects[name], label, append(p.parts, title)
	p.inExtensions = p.inExtensions || strings.Contains(title, "extensions")
	return "## " + title
}

// next lists the actions of each part.
func (p *page) next() string {
	var lines []string
	for _, title := range p.parts {
		if links := p.actions[title]; links != nil {
			lines = append(lines, fmt.Sprintf("- **[%s](#%s):** %s", title, anchor(title), strings.Join(links, ", ")))
		}
	}
	return strings.Join(lines, "\n")
}

func anchor(heading string) string {
	return strings.ReplaceAll(regexp.MustCompile(`[^\w -]`).ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
}

// Omit leaves out functions that the template explains in words, or not at all.
func (p *page) Omit(names string) string {
	for name := range strings.FieldsSeq(names) {
		p.current.shown[p.current.lookUp(name)] = true
	}
	return ""
}

// Implements names the file in impl that has the code of some actions.
func (p *page) Implements(file, names string) string {
	for name := range strings.FieldsSeq(names) {
		p.implementations[p.current.name+"."+p.current.lookUp(name).Name.Name] = file
	}
	return ""
}

// Show prints functions, and the helpers that they are the first to use.
func (p *page) Show(names string) string {
	var lines []string
	for name := range strings.FieldsSeq(names) {
		if fn := p.current.lookUp(name); !p.current.shown[fn] {
			lines = append(append(lines, ""), p.current.print(helper{name, fn})...)
		}
	}
	return fenced(append(lines, p.current.helpers(p.inExtensions)...))
}

// Formulas is Show for all functions of a file that are no actions, and are not on the page yet.
func (p *page) Formulas(file string) string {
	var names []string
	for _, fn := range p.current.functions {
		if s := p.current; s.base(fn) == file && !s.shown[fn] && !s.isAction(fn) {
			names = append(names, s.qualified(fn))
		}
	}
	return p.Show(strings.Join(names, " "))
}

// Rule prints a rule that the template's text refers to.
func (p *page) Rule(name string) string {
	return fenced(append(p.current.print(helper{name, p.current.rules[name]}), p.current.helpers(p.inExtensions)...))
}

func fenced(lines []string) string {
	var code []string
	for line := range strings.SplitSeq(strings.TrimSpace(strings.Join(lines, "\n")), "\n") {
		code = append(code, folded(line)...)
	}
	if code[0] == "" {
		return ""
	}
	return "```go\n" + strings.Join(code, "\n") + "\n```"
}

// Actions prints some actions, each given by its name or by a pattern for its file. It skips those that the page has.
func (p *page) Actions(names string) string {
	s := p.current
	var blocks []string
	for name := range strings.FieldsSeq(names) {
		for _, fn := range s.functions {
			inFile, _ := filepath.Match(name, s.base(fn))
			isDue := p.inExtensions || !strings.HasPrefix(s.base(fn), "ext_")
			if (inFile || fn.Name.Name == name) && isDue && s.isAction(fn) && !s.shown[fn] {
				blocks = append(blocks, p.action(fn))
			}
		}
	}
	return strings.Join(blocks, "\n\n")
}

func (p *page) action(fn *ast.FuncDecl) string {
	s, name, part := p.current, fn.Name.Name, p.parts[len(p.parts)-1]
	heading := strings.TrimSpace(name + " " + p.label)
	p.actions[part] = append(p.actions[part], fmt.Sprintf("[%s](#%s)", name, anchor(heading)))
	links := fmt.Sprintf("Source: [%s](../spec/%s/%[1]s).", s.base(fn), s.name)
	if file := p.implementation(name); file != "" {
		links += fmt.Sprintf(" Code: [impl/%s](../impl/%[1]s).", file)
	} else {
		links += " It has no code in `impl`."
	}
	code := append(s.print(helper{name, fn}), s.helpers(p.inExtensions)...)
	return fmt.Sprintf("#### %s\n%s %s\n%s", heading, prose(comment(fn)), links, fenced(code))
}

// implementation returns the file in impl that has the code of an action, or "". The core has a method of the same name.
func (p *page) implementation(action string) string {
	if file, ok := p.implementations[p.current.name+"."+action]; ok || p.current.name != "kraft" {
		return file
	}
	for _, fn := range p.core.functions {
		if fn.Recv != nil && p.core.code(fn.Recv.List[0].Type) == "*Replica" && fn.Name.Name == strings.ToLower(action[:1])+action[1:] {
			return "core/" + filepath.Base(p.core.file(fn))
		}
	}
	return ""
}

var docLink = regexp.MustCompile(`\[(?:Ctx\.|Rules\.)?([A-Za-z][\w.]*)\]`)

// prose converts a comment to Markdown.
func prose(text string) string { return docLink.ReplaceAllString(strings.TrimSpace(text), "`$1`") }

// cell converts a comment to one line of a table.
func cell(text string) string {
	return strings.ReplaceAll(strings.Join(strings.Fields(prose(text)), " "), "|", `\|`)
}

// operators lists the used functions whose code the page does not show.
func (s *subject) operators() string {
	var lines []string
	for _, fn := range s.functions {
		isUsed := slices.ContainsFunc(s.pending, func(h helper) bool { return h.node == fn })
		if isUsed && s.isOperator(fn) && !s.shown[fn] {
			lines = append(lines, fmt.Sprintf("- `%s`: %s", s.head(fn), cell(strings.TrimPrefix(comment(fn), fn.Name.Name))))
		}
	}
	return strings.Join(lines, "\n")
}

// declarations calls visit for each type, constant and variable of the current package, with its comment.
func (p *page) declarations(visit func(spec ast.Spec, doc string)) {
	for _, file := range p.current.fileNames() {
		for _, d := range p.current.files[file].Decls {
			group, ok := d.(*ast.GenDecl)
			if !ok {
				continue
			}
			for i, spec := range group.Specs {
				doc := ""
				if i == 0 {
					doc = group.Doc.Text()
				}
				if v, ok := spec.(*ast.ValueSpec); ok {
					doc += v.Doc.Text()
					if v.Comment != nil {
						doc += v.Names[0].Name + ": " + strings.TrimSpace(v.Comment.Text()) + ".\n"
					}
				}
				visit(spec, doc)
			}
		}
	}
}

// Struct prints the variables of a struct as a table, except for the omitted ones.
func (p *page) Struct(name, omitted string) string {
	var lines []string
	p.declarations(func(spec ast.Spec, doc string) {
		declared, ok := spec.(*ast.TypeSpec)
		if !ok || declared.Name.Name != name {
			return
		}
		lines = []string{strings.Replace(cell(doc), name, "**`"+name+"`**", 1), "", "| variable | type | meaning |", "|---|---|---|"}
		for _, row := range p.current.rows(declared.Type.(*ast.StructType), strings.Fields(omitted)) {
			lines = append(lines, fmt.Sprintf("| `%s` | `%s` | %s |", strings.Join(row.names, "`, `"), strings.Join(row.types, "`, `"), row.meaning))
		}
	})
	return strings.Join(lines, "\n")
}

// row has the variables that one comment describes.
type row struct {
	names, types []string
	meaning      string
}

// rows returns the exported fields of a struct. A field without a comment joins the row before it, if the comment of that
// row names it, or describes a group and so begins with no name.
func (s *subject) rows(t *ast.StructType, omitted []string) (rows []row) {
	for _, field := range t.Fields.List {
		next := row{types: []string{s.code(field.Type)}, meaning: cell(field.Doc.Text() + field.Comment.Text())}
		for _, name := range field.Names {
			if name.IsExported() && !slices.Contains(omitted, name.Name) {
				next.names = append(next.names, name.Name)
			}
		}
		switch last := len(rows) - 1; {
		case next.names == nil:
		case last >= 0 && next.meaning == "" && rows[last].describes(next.names[0]):
			rows[last].names, rows[last].types = append(rows[last].names, next.names...), append(rows[last].types, next.types...)
		default:
			rows = append(rows, next)
		}
	}
	return rows
}

func (r row) describes(name string) bool {
	isOfGroup := r.meaning != "" && !strings.HasPrefix(r.meaning, r.names[0])
	return isOfGroup || strings.Contains(r.meaning, name+" ")
}

// groupHeading matches the sentence that only introduces a group of constants.
var groupHeading = regexp.MustCompile(`^(Values of \w+|Kinds of records|Phases of a controller)\.\n? ?`)

// Values prints the constants of some types, with one line for each type.
func (p *page) Values(typeNames string) string {
	var lines []string
	for name := range strings.FieldsSeq(typeNames) {
		var values []string
		meaning, details := "", ""
		p.declarations(func(spec ast.Spec, doc string) {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				if spec.Name.Name == name {
					meaning = strings.TrimPrefix(doc, name)
				}
			case *ast.ValueSpec:
				first := spec.Names[0]
				if first.IsExported() && p.current.info.Defs[first].Type().String() == p.current.name+"."+name && first.Name != "LastKind" {
					values, details = append(values, "`"+first.Name+"`"), details+groupHeading.ReplaceAllString(doc, "")
				}
			}
		})
		if values != nil {
			meaning += "Values: " + strings.Join(values, ", ") + ".\n"
		}
		lines = append(lines, fmt.Sprintf("- **`%s`** %s", name, cell(meaning+details)))
	}
	return strings.Join(lines, "\n")
}

// Guarantees prints the safety properties of the current package as a table.
func (p *page) Guarantees() string {
	lines := []string{"| property | holds in each | meaning |", "|---|---|---|"}
	p.declarations(func(spec ast.Spec, _ string) {
		list, ok := spec.(*ast.ValueSpec)
		if !ok || len(list.Values) != 1 || !strings.HasPrefix(p.current.code(list.Values[0]), "[]contract.Property{") {
			return
		}
		for _, entry := range list.Values[0].(*ast.CompositeLit).Elts {
			fields := p.current.fields(entry.(*ast.CompositeLit))
			if of, isSafety := holdsIn[fields["Kind"]]; isSafety {
				lines = append(lines, fmt.Sprintf("| `%s` | %s | %s |", fields["Name"], of, fields["Doc"]))
			}
		}
	})
	return strings.Join(lines, "\n")
}

var holdsIn = map[string]string{"": "state", "contract.Invariant": "state", "contract.Always": "step"}

// fields returns the values of a struct's literal, with strings unquoted.
func (s *subject) fields(literal *ast.CompositeLit) map[string]string {
	values := map[string]string{}
	for _, element := range literal.Elts {
		field := element.(*ast.KeyValueExpr)
		value := s.code(field.Value)
		if basic, ok := field.Value.(*ast.BasicLit); ok && basic.Kind == token.STRING {
			value, _ = strconv.Unquote(value) // the parser has accepted it
		}
		values[s.code(field.Key)] = value
	}
	return values
}
