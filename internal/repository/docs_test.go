package repository

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	fenced   = regexp.MustCompile("(?ms)^```.*?^```$")
	heading  = regexp.MustCompile(`(?m)^#+ (.+)$`)
	link     = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	unspoken = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
)

// Every link in the documents points to an existing file and heading.
func TestLinks(t *testing.T) {
	t.Chdir(root)
	anchors := map[string]map[string]bool{}
	texts := map[string]string{}
	require.NoError(t, filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (path == "out" || path == "bin" || path == ".git") {
			return fs.SkipDir
		}
		if filepath.Ext(path) != ".md" {
			return nil
		}
		b, err := os.ReadFile(path)
		text := fenced.ReplaceAllString(string(b), "")
		texts[path], anchors[path] = text, map[string]bool{}
		for _, h := range heading.FindAllStringSubmatch(text, -1) {
			anchors[path][strings.ReplaceAll(unspoken.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-")] = true
		}
		return err
	}))
	require.Contains(t, texts, "README.md")
	for page, text := range texts {
		for _, l := range link.FindAllStringSubmatch(text, -1) {
			if strings.Contains(l[1], "://") {
				continue
			}
			file, anchor, _ := strings.Cut(l[1], "#")
			target := page
			if file != "" {
				target = filepath.Join(filepath.Dir(page), filepath.FromSlash(file))
			}
			_, err := os.Stat(target)
			assert.NoError(t, err, "%s links to %s", page, l[1])
			if anchor != "" && strings.HasSuffix(target, ".md") {
				assert.True(t, anchors[target][anchor], "%s links to %s, which has no such heading", page, l[1])
			}
		}
	}
}

// The tests, benchmarks and make targets that the documents name must exist. go test succeeds even with an unknown
// name, and many of these commands take too long to run here.
func TestNamesOfTheManual(t *testing.T) {
	t.Chdir(root)
	pages := map[string]string{}
	var functions strings.Builder
	declared := regexp.MustCompile(`(?m)^func (Test|Benchmark)\w+`)
	require.NoError(t, filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (path == "out" || path == "bin" || path == ".git") {
			return fs.SkipDir
		}
		page := filepath.Ext(path) == ".md"
		if !page && !strings.HasSuffix(path, "_test.go") {
			return nil
		}
		b, err := os.ReadFile(path)
		if page {
			pages[path] = string(b)
		} else {
			functions.WriteString(strings.Join(declared.FindAllString(string(b), -1), "\n"))
		}
		return err
	}))
	for _, kind := range []struct{ named, declared, in string }{
		{`\b(Test[A-Z]\w+)`, "func %s", functions.String()},
		{`-bench '?(\w+)`, "func Benchmark%s", functions.String()},
		{"(?m)(?:^|`)make ([a-z-]+)", "\n%s:", makefiles(t)},
	} {
		named := regexp.MustCompile(kind.named)
		for page, text := range pages {
			for _, m := range named.FindAllStringSubmatch(text, -1) {
				assert.True(t, strings.Contains(kind.in, fmt.Sprintf(kind.declared, m[1])), "%s names %s", page, m[0])
			}
		}
	}
}

// makefiles returns the text of the Makefile and of the files that it includes.
func makefiles(t *testing.T) string {
	included, err := filepath.Glob("tools/make/*.mk")
	require.NoError(t, err)
	var all strings.Builder
	for _, name := range append(included, "Makefile") {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		all.Write(text)
	}
	return all.String()
}
