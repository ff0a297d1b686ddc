package diagnosis

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// reference matches a page of the manual, and the title of a section before or after it.
var reference = regexp.MustCompile(`(?:"([^"]+)" (?:in|of) )?(docs/[\w/-]+\.md)(?:,? "([^"]+)")?`)

// TestReferencesToTheManual follows those in the doctor's own texts, and in the messages of kraftd that it quotes.
func TestReferencesToTheManual(t *testing.T) {
	testlevel.Require(t, testlevel.Merge) // it reads the source of other packages
	const root = "../../../"
	pages, sections := 0, 0
	for _, dir := range []string{
		"internal/doctor", "internal/kafkalogs/diagnosis", "internal/kafkalogs/logline", "internal/kafkalogs/timeline",
		"traces/metadatalog", "impl/recovery", "internal/node/leaderless", "impl/kraftd", "impl/node", "impl/node/internal/*",
	} {
		names, _ := filepath.Glob(root + dir + "/*.go")
		require.NotEmpty(t, names, dir)
		for _, name := range names {
			for _, m := range reference.FindAllStringSubmatch(textsOf(t, name), -1) {
				page, err := os.ReadFile(root + m[2])
				assert.NoError(t, err, name)
				pages++
				if title := m[1] + m[3]; title != "" {
					sections++
					assert.True(t, strings.Contains(string(page), "# "+title+"\n"), "%s: %s has no section %q", name, m[2], title)
				}
			}
		}
	}
	assert.NotZero(t, pages)
	assert.NotZero(t, sections)
}

// textsOf joins the string literals of a source file that is no test and names the manual.
func textsOf(t *testing.T, name string) string {
	source, err := os.ReadFile(name)
	require.NoError(t, err)
	if strings.HasSuffix(name, "_test.go") || !strings.Contains(string(source), "docs/") {
		return ""
	}
	f, err := parser.ParseFile(token.NewFileSet(), name, source, 0)
	require.NoError(t, err)
	var texts strings.Builder
	ast.Inspect(f, func(n ast.Node) bool {
		if l, ok := n.(*ast.BasicLit); ok {
			texts.WriteString(literal(l))
		}
		return true
	})
	return texts.String()
}
