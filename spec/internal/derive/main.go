// Command derive writes what follows from the declarations in spec/kraft: the tables of actions, guards, kinds of messages,
// budgets, switches, variables and properties. docs/add-a-kip.md describes the declarations.
//
//	go generate ./spec/kraft
//
// It only parses, since the package does not compile before its tables exist. Checkpoints store numbers, so a name keeps the
// number that it has in the previous output, and new names follow.
package main

import (
	"bytes"
	"embed"
	"fmt"
	"go/format"
	"log"
	"maps"
	"os"
	"slices"
	"strings"
	"text/template"
)

// The generated files, from the directory spec. In modelFile, only the lines from modelMark to the end of the struct are.
const (
	tablesFile     = "kraft/model_derived.go"
	propertiesFile = "kraft/prop_derived.go"
	guardsFile     = "internal/guards/replica_derived.go"
	modelFile      = "kraft/model.go"
	modelMark      = "\t// go generate writes the remaining fields"
)

//go:embed *.tmpl
var templateFiles embed.FS

var templates = template.Must(template.ParseFS(templateFiles, "*.tmpl"))

func main() {
	log.SetFlags(0)
	if err := os.Chdir(".."); err != nil { // go generate runs in spec/kraft
		log.Fatal(err)
	}
	p, err := readProtocol(os.DirFS("."))
	if err != nil {
		log.Fatal(err)
	}
	files, err := p.files()
	if err != nil {
		log.Fatal(err)
	}
	for _, change := range p.changes {
		fmt.Println(change)
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if old, _ := os.ReadFile(name); withoutCR(old) == files[name] { // a missing file differs
			continue
		}
		if err := os.WriteFile(name, []byte(files[name]), 0o644); err != nil {
			log.Fatal(err)
		}
		fmt.Println("wrote spec/" + name)
	}
}

func withoutCR(text []byte) string { return strings.ReplaceAll(string(text), "\r\n", "\n") }

// files returns the text of each generated file.
func (p *protocol) files() (map[string]string, error) {
	before, rest, _ := strings.Cut(p.text[modelFile], modelMark)
	_, after, isMarked := strings.Cut(rest, "\n}\n")
	if !isMarked {
		return nil, fmt.Errorf("spec/%s: the struct Model must end with the comment %q", modelFile, strings.TrimSpace(modelMark))
	}
	files := map[string]string{}
	for name, from := range map[string]string{tablesFile: "tables", propertiesFile: "properties", guardsFile: "guards", modelFile: "model"} {
		var b bytes.Buffer
		if err := templates.ExecuteTemplate(&b, from+".tmpl", p); err != nil {
			return nil, err
		}
		text := b.String()
		if name == modelFile {
			text = before + modelMark + text + after
		}
		code, err := format.Source([]byte(text))
		if err != nil {
			return nil, fmt.Errorf("spec/%s: %w", name, err)
		}
		files[name] = string(code)
	}
	return files, nil
}
