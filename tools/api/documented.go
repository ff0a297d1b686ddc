package main

import (
	"errors"
	"io/fs"
	"path"
	"regexp"
	"strings"
)

// manual is what the pages and the examples of a checkout show of its API.
type manual struct {
	// packages has the packages that users are told to import.
	packages map[string]bool
	// names has each "package.Name", and each name that begins a quotation of code. words also has the names that follow a
	// dot or precede a colon, as fields and methods do.
	names, words map[string]bool
}

// The table under this heading is the only list of the packages that are promised.
const importsPage, importsHeading = "docs/architecture.md", "\n## What to import\n"

var (
	quoted      = regexp.MustCompile("`([a-z/]+)`")
	selector    = regexp.MustCompile("(\\b[a-z]+\\.|`)[A-Z]\\w*")
	word        = regexp.MustCompile("[.`]([A-Z]\\w*)|\\b([A-Z]\\w*):")
	featureName = regexp.MustCompile(`^\(?\*?([\w/]+)\.(\w+)\)?(?:\.(\w+))?`)
)

// isShown reports whether users learn the API from a file. The changelog also names what is gone.
func isShown(name string) bool {
	if strings.HasSuffix(name, ".md") {
		return name != "docs/upgrade.md" && name != "CONTRIBUTING.md"
	}
	return strings.HasSuffix(name, ".go") && (strings.Contains(name, "examples/") || strings.HasPrefix(path.Base(name), "example"))
}

func readManual(checkout fs.FS) (*manual, error) {
	m := &manual{packages: map[string]bool{}, names: map[string]bool{}, words: map[string]bool{}}
	page, err := fs.ReadFile(checkout, importsPage)
	if err != nil {
		return nil, err
	}
	_, section, _ := strings.Cut(string(page), importsHeading)
	section, _, _ = strings.Cut(section, "\n## ")
	for line := range strings.Lines(section) {
		if !strings.HasPrefix(line, "|") {
			continue
		}
		for _, match := range quoted.FindAllStringSubmatch(line, -1) {
			m.packages[match[1]] = true
		}
	}
	if len(m.packages) == 0 {
		return nil, errors.New(importsPage + " has no table of the packages to import")
	}
	return m, fs.WalkDir(checkout, ".", func(name string, _ fs.DirEntry, err error) error {
		if name == "out" {
			return fs.SkipDir
		}
		if err != nil || !isShown(name) {
			return err
		}
		text, err := fs.ReadFile(checkout, name)
		for _, match := range selector.FindAllString(string(text), -1) {
			m.names[strings.TrimPrefix(match, "`")] = true
		}
		for _, match := range word.FindAllStringSubmatch(string(text), -1) {
			m.words[match[1]+match[2]] = true
		}
		return err
	})
}

// documented returns the features that the manual shows: the names that it uses from the promised packages, the types that
// their signatures lead to, and those fields and methods of the types that it names.
func (m *manual) documented(features map[string]string) map[string]string {
	shown, reached := map[string]string{}, map[string]bool{}
	for grew := true; grew; {
		grew = false
		for key, signature := range features {
			parts := featureName.FindStringSubmatch(key)
			pkg, name, member := parts[1], parts[2], parts[3]
			isNamed := m.packages[pkg] && (m.names[path.Base(pkg)+"."+name] || m.names[name])
			if _, known := shown[key]; known || !isNamed && !reached[pkg+"."+name] || member != "" && !m.words[member] {
				continue
			}
			shown[key], grew = signature, true
			for _, used := range qualifiedName.FindAllString(signature, -1) {
				reached[used] = true
			}
		}
	}
	return shown
}
