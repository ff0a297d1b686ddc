package kraft

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var updateQuotes = flag.Bool("update", false, "rewrite the rules that comments quote, and the pages of the protocol")

const (
	quoteHeading = "//\n// Rules:\n//\n"
	updateAdvice = "run make protocol"
)

var ruleCall = regexp.MustCompile(`\bc\.Rules\.(\w+)\(`)

// positions is shared by all sources, so that one can print the code of another.
var positions = token.NewFileSet()

// source holds the parsed files of a package, without its tests.
type source struct {
	text      map[string]string // by file
	files     map[string]*ast.File
	functions []*ast.FuncDecl
}

func readSource(t *testing.T, dir string) *source {
	names, err := filepath.Glob(filepath.Join(dir, "*.go"))
	require.NoError(t, err)
	s := &source{text: map[string]string{}, files: map[string]*ast.File{}}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		s.text[name] = readText(t, name)
		f, err := parser.ParseFile(positions, name, s.text[name], parser.ParseComments)
		require.NoError(t, err)
		s.files[name] = f
		for _, d := range f.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok {
				s.functions = append(s.functions, fn)
			}
		}
	}
	return s
}

func (s *source) fileNames() []string { return slices.Sorted(maps.Keys(s.files)) }

func (s *source) file(n ast.Node) string { return positions.Position(n.Pos()).Filename }

func (s *source) offset(p token.Pos) int { return positions.Position(p).Offset }

func (s *source) code(n ast.Node) string {
	return s.text[s.file(n)][s.offset(n.Pos()):s.offset(n.End())]
}

func (s *source) function(name string) *ast.FuncDecl {
	return s.functions[slices.IndexFunc(s.functions, func(fn *ast.FuncDecl) bool { return fn.Recv == nil && fn.Name.Name == name })]
}

// definitions returns the text that quotes each rule of CleanRules.
func (s *source) definitions() map[string]string {
	all := map[string]string{}
	ast.Inspect(s.function("CleanRules"), func(n ast.Node) bool {
		rule, ok := n.(*ast.KeyValueExpr)
		if !ok {
			return true
		}
		name := s.code(rule.Key)
		switch value := rule.Value.(type) {
		case *ast.FuncLit:
			all[name] = name + s.formula(value)
		case *ast.Ident: // a long rule, which has a comment of its own
			all[name] = fmt.Sprintf("%s = %s, in %s", name, value.Name, s.file(s.function(value.Name)))
		default:
			all[name] = name + " = " + s.code(value)
		}
		return false
	})
	return all
}

// formula formats a function's parameters and body, without types.
func (s *source) formula(f *ast.FuncLit) string {
	if len(f.Body.List) == 0 {
		return " does nothing"
	}
	var names []string
	for _, field := range f.Type.Params.List {
		for _, name := range field.Names {
			names = append(names, name.Name)
		}
	}
	params := ""
	if len(names) > 0 {
		params = "(" + strings.Join(names, ", ") + ")"
	}
	if only, ok := f.Body.List[0].(*ast.ReturnStmt); ok {
		return params + " =" + strings.TrimPrefix(s.code(only), "return")
	}
	return params + " " + strings.ReplaceAll(s.code(f.Body), "\n\t\t", "\n")
}

// quotes returns the definitions of the rules that code calls, directly or through other rules.
func quotes(code string, definitions map[string]string, seen map[string]bool) (list []string) {
	for _, call := range ruleCall.FindAllStringSubmatch(code, -1) {
		if name := call[1]; !seen[name] {
			seen[name] = true
			list = append(list, strings.ReplaceAll(definitions[name], "c.Rules.", ""))
			list = append(list, quotes(definitions[name], definitions, seen)...)
		}
	}
	return list
}

// A reader need not look up the rules, either in the source or on the pages of the protocol.
func TestRulesAreQuoted(t *testing.T) {
	t.Run("comments", checkComments)
	t.Run("pages", checkPages)
}

// checkComments checks that the comment of each function of the protocol ends with the rules that it calls.
func checkComments(t *testing.T) {
	s := readSource(t, ".")
	definitions := s.definitions()
	require.NotEmpty(t, definitions)
	for _, fn := range slices.Backward(s.functions) { // so that an update keeps the offsets of the others
		file := s.file(fn)
		isProtocol := !strings.Contains(strings.TrimPrefix(file, "ext_"), "_")
		if !isProtocol || file == "rules.go" || file == "released.go" {
			continue
		}
		from, to := s.offset(fn.Pos()), s.offset(fn.Pos())
		if fn.Doc != nil {
			from = s.offset(fn.Doc.Pos())
		}
		comment := s.text[file][from:to]
		text, directives := comment, ""
		if at := strings.Index(comment, "//\n//spec:"); at >= 0 { // gofmt keeps them last
			text, directives = comment[:at], comment[at:]
		}
		want, _, _ := strings.Cut(text, quoteHeading)
		if list := quotes(s.code(fn.Body), definitions, map[string]bool{}); len(list) > 0 {
			require.NotNil(t, fn.Doc, "%s needs a comment", fn.Name)
			want += quoteHeading + "//\t" + strings.ReplaceAll(strings.Join(list, "\n"), "\n", "\n//\t") + "\n"
		}
		if want += directives; *updateQuotes && want != comment {
			s.text[file] = s.text[file][:from] + want + s.text[file][to:]
			require.NoError(t, os.WriteFile(file, []byte(s.text[file]), 0o644))
			continue
		}
		assert.Equal(t, want, comment, updateAdvice)
	}
}

// A file either has a prefix that names its job, or is listed as a part of the protocol.
func TestEveryFileIsListed(t *testing.T) {
	s := readSource(t, ".")
	_, list, _ := strings.Cut(s.text["doc.go"], "# Files")
	listed := map[string]bool{"doc.go": true}
	for _, pattern := range regexp.MustCompile(`[\w*]+\.go`).FindAllString(list, -1) {
		names, err := filepath.Glob(pattern)
		require.NoError(t, err)
		assert.True(t, len(names) > 0 || pattern == kipFiles, "doc.go lists %s", pattern)
		for _, name := range names {
			listed[name] = true
		}
	}
	for name := range s.text {
		assert.True(t, listed[name], "list %s in doc.go, or give it one of the prefixes there", name)
	}
}
