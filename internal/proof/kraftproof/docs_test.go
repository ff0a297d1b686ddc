package kraftproof

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/proof/logic"
)

var update = flag.Bool("update", false, "regenerate the tables and the picture in docs/proofs")

func TestGuide(t *testing.T) {
	facts := slices.DeleteFunc(slices.Clone(wholeTheory(t).Facts), func(f *logic.Fact) bool { return f.Kind == "axiom" })
	tables := map[string]string{"theorems": "| theorem | statement |\n|---|---|\n"}
	for _, f := range facts {
		assert.NotEmpty(t, f.Doc, "%s has no comment", f.Name)
		if f.Kind == "theorem" {
			tables["theorems"] += fmt.Sprintf("| `%s` | %s |\n", f.Name, f.Doc)
		}
	}
	const guide, svg = "../../../docs/proofs/README.md", "../../../docs/proofs/dependencies.svg"
	text, err := os.ReadFile(guide)
	require.NoError(t, err)
	for name, table := range tables {
		block := regexp.MustCompile(`(?s)<!-- ` + name + ` -->.*?<!-- end -->`)
		require.True(t, block.Match(text), "the guide has no table of %s", name)
		text = block.ReplaceAllLiteral(text, []byte("<!-- "+name+" -->\n"+table+"<!-- end -->"))
	}
	for path, want := range map[string]string{guide: string(text), svg: picture(facts)} {
		if *update {
			require.NoError(t, os.WriteFile(path, []byte(want), 0o644))
		}
		have, err := os.ReadFile(path)
		require.NoError(t, err)
		assert.True(t, string(have) == want, "%s is out of date: run go test ./internal/proof/kraftproof -update", path)
	}
}

// picture draws the dependencies between facts as a matrix, with a block for each section of the proof.
func picture(facts []*logic.Fact) string {
	const cell, labels, legend = 13, 170, 130
	var b strings.Builder
	end := labels + cell*len(facts)
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="11">`+"\n", end+legend, end+8)
	b.WriteString(`<rect width="100%" height="100%" fill="white"/>` + "\n")
	fmt.Fprintf(&b, `<text x="8" y="%d">The proof of a row uses the</text><text x="8" y="%d">columns that have a dot.</text><text x="8" y="%d">Theorems are bold.</text>`+"\n", labels-60, labels-46, labels-32)
	for i, f := range facts {
		at := labels + cell*i
		if i == 0 || f.Section != facts[i-1].Section {
			n := len(slices.DeleteFunc(slices.Clone(facts), func(g *logic.Fact) bool { return g.Section != f.Section }))
			fmt.Fprintf(&b, `<rect x="%d" y="%[1]d" width="%d" height="%[2]d" fill="#dde8f5"/><path d="M0 %[1]dH%[3]d" stroke="#888"/><text x="%d" y="%d">%s</text>`+"\n",
				at, cell*n, end+legend, end+8, at+cell-2, f.Section)
		}
		weight := "normal"
		if f.Kind == "theorem" {
			weight = "bold"
		}
		fmt.Fprintf(&b, `<g font-weight="%s"><text x="%d" y="%d" text-anchor="end">%s</text><text transform="translate(%[3]d %[2]d) rotate(-90)">%[4]s</text></g>`, weight, labels-4, at+cell-3, f.Name)
		fmt.Fprintf(&b, `<path d="M%d %dH%dM%[2]d %[1]dV%[3]d" stroke="#0002"/>`+"\n", labels, at+cell/2, end)
	}
	b.WriteString(`<g fill="#14467a">`)
	for i, f := range facts {
		for j, g := range facts {
			if f.Uses(g) {
				fmt.Fprintf(&b, `<circle cx="%d" cy="%d" r="4"/>`, labels+cell*j+cell/2, labels+cell*i+cell/2)
			}
		}
		b.WriteString("\n")
	}
	return b.String() + "</g></svg>\n"
}

// The index of the specifications has each subject's theorems, and links each name to the file that has it.
func TestIndexOfSpecifications(t *testing.T) {
	const dir = "../../../spec/"
	index, err := os.ReadFile(dir + "README.md")
	require.NoError(t, err)
	for _, s := range Subjects() {
		for _, theorem := range s.Theorems {
			assert.Regexp(t, `(?m)^\| `+s.Name+` \|.*`+"`"+theorem+"`"+`[^]]*]\([^)]+\.fol\)`, string(index))
		}
	}
	for _, link := range regexp.MustCompile("\\[`([^]]+)`]\\(([^)]+)\\)").FindAllStringSubmatch(string(index), -1) {
		text, err := os.ReadFile(dir + link[2])
		require.NoError(t, err)
		for name := range strings.SplitSeq(link[1], "`, `") {
			declaration := regexp.MustCompile(`"` + name + `"|(theorem|func) (?i:` + name + `)\(`)
			assert.True(t, declaration.Match(text), "%s lacks %s", link[2], name)
		}
	}
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	for _, e := range entries {
		if e.IsDir() && e.Name() != "internal" {
			assert.Regexp(t, `\]\(`+e.Name()+`[/)]`, string(index))
		}
	}
}
