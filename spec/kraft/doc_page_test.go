package kraft

import (
	"errors"
	"fmt"
	"go/ast"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"text/template"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// This file generates docs/protocol.md from the source of the five subjects and a template, which has the order and the prose.

const (
	pageFile     = "../../docs/protocol.md"
	pageTemplate = "../kraft/testdata/protocol.md.tmpl"
	kipFiles     = "kip*.go"
)

// checkPage compares the page with the source, or rewrites it.
func checkPage(t *testing.T) {
	want, err := generatePage(t)
	require.NoError(t, err)
	require.NotRegexp(t, `Rules\.\w+\(|[rR]equire\(`, want, "a rule or a guard is not written in place")
	require.NotRegexp(t, `NewLarge|meta != n\.Meta`, want, "the page has code that the protocol never runs")
	if *updateQuotes {
		require.NoError(t, os.WriteFile(pageFile, []byte(want), 0o644))
	}
	assert.Equal(t, want, readText(t, pageFile), updateAdvice)
}

// editedFiles replaces the text of some files, by their paths.
var editedFiles map[string]string

func readText(t *testing.T, name string) string {
	if text, ok := editedFiles[name]; ok {
		return text
	}
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	return strings.ReplaceAll(string(text), "\r\n", "\n")
}

// page has the methods that the template calls.
type page struct {
	*program
	// current is the package of the part that is being written. label distinguishes its actions from those of other packages.
	current *subject
	label   string
	// actions has a link to each action, by the title of its part.
	actions map[string][]string
	parts   []string
	// omitted lists the functions that the page neither shows nor describes.
	omitted []*ast.FuncDecl
	notes
}

// generatePage returns the page, or an error if it would be incomplete or would misstate some code.
func generatePage(t *testing.T) (_ string, err error) {
	defer func() {
		if refusal := recover(); refusal != nil {
			err = fmt.Errorf("%v", refusal)
		}
	}()
	p := &page{program: readProgram(t, "kraft", "bootstrap", "clusterid", "composed"), actions: map[string][]string{}}
	p.readNotes(t)
	var b strings.Builder
	if err := template.Must(template.New(pageTemplate).Parse(readText(t, pageTemplate))).Execute(&b, p); err != nil {
		return "", err
	}
	text := strings.Replace(b.String(), "<next>", p.next(), 1)
	for name, s := range p.subjects {
		text = strings.Replace(text, "<operators of "+name+">", s.operators(), 1)
	}
	text += fmt.Sprintf("\n<!-- The functions that this page leaves out: %s -->", p.checksum(p.omitted...))
	text = strings.TrimSpace(regexp.MustCompile(`\n{3,}`).ReplaceAllString(text, "\n\n")) + "\n"
	return text, errors.Join(p.unshown(), p.unplaced())
}

// unshown returns an error for each action, and each used definition, that the page lacks.
func (p *page) unshown() (err error) {
	clear(p.deferred)
	if lines := p.helpers(); len(lines) > 0 {
		err = fmt.Errorf("%s lacks these definitions:%s", pageTemplate, strings.Join(lines, "\n"))
	}
	for name, s := range p.subjects {
		for _, fn := range s.own.functions {
			if s.isAction(fn) && !s.shown[fn] {
				err = errors.Join(err, fmt.Errorf("%s.%s is not on the page: move it to a file "+kipFiles+", or add it to %s", name, fn.Name, pageTemplate))
			}
		}
	}
	return err
}

// Part begins a part of the page, which shows one package.
func (p *page) Part(title, name, label string) string {
	p.parts = append(p.parts, title)
	p.label = label
	return p.In(name) + "## " + title
}

// KIPs prints a part for each file of a KIP. A comment below the file's package clause gives its title and introduction.
func (p *page) KIPs() string {
	var parts []string
	for _, path := range p.current.own.fileNames() {
		name, file := filepath.Base(path), p.files[path]
		if isKIP, _ := filepath.Match(kipFiles, name); !isKIP {
			continue
		}
		if len(file.Comments) == 0 || len(file.Decls) > 0 && positions.Position(file.Comments[0].End()).Line+1 >= positions.Position(file.Decls[0].Pos()).Line {
			refuse(file.Name, "add a comment below this line, and a blank line after it. Its first line is the title of the KIP's chapter")
		}
		title, introduction, _ := strings.Cut(file.Comments[0].Text(), "\n")
		parts = append(parts, p.Part(strings.TrimSuffix(title, "."), p.current.name, ""), prose(introduction), p.Actions(name))
	}
	return strings.Join(parts, "\n\n")
}

// In selects the package whose names the template uses.
func (p *page) In(name string) string {
	p.current = p.subjects[name]
	return ""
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

// Omit leaves out functions, which are given as for subject.matching. Only their checksum is on the page.
func (p *page) Omit(names string) string {
	for _, fn := range p.current.matching(names) {
		if !p.described[fn] {
			p.shown[fn] = true
			p.omitted = append(p.omitted, fn)
		}
	}
	return ""
}

// Describe lists functions among the operators, with their comments in place of their code.
func (p *page) Describe(names string) string {
	for _, fn := range p.current.matching(names) {
		p.described[fn] = true
	}
	return ""
}

// Defer keeps helpers from following their first use. The template must show them later.
func (p *page) Defer(names string) string {
	for _, fn := range p.current.matching(names) {
		p.deferred[fn] = true
	}
	return ""
}

// Show prints the functions that are no actions and are not on the page yet, and the helpers that they are the first to use.
func (p *page) Show(names string) string {
	var lines []string
	for _, fn := range p.current.matching(names) {
		if !p.shown[fn] && !p.isAction(fn) {
			lines = append(append(lines, ""), p.print(helper{p.qualified(fn), fn})...)
		}
	}
	return fenced(append(lines, p.helpers()...))
}

func foldedLines(lines []string) (code []string) {
	for line := range strings.SplitSeq(strings.TrimSpace(strings.Join(lines, "\n")), "\n") {
		code = append(code, folded(line)...)
	}
	return code
}

func fenced(lines []string) string {
	code := foldedLines(lines)
	if code[0] == "" {
		return ""
	}
	return "```go\n" + strings.Join(code, "\n") + "\n```"
}

var docLink = regexp.MustCompile(`\[(?:Ctx\.|Rules\.)?([A-Za-z][\w.]*)\]`)

// prose converts a comment to Markdown.
func prose(text string) string { return docLink.ReplaceAllString(strings.TrimSpace(text), "`$1`") }

// cell converts a comment to one line of a table.
func cell(text string) string {
	return strings.ReplaceAll(strings.Join(strings.Fields(prose(text)), " "), "|", `\|`)
}
