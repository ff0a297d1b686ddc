package command

import (
	"cmp"
	"fmt"
	"go/format"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// This file writes new counts into the Go source that pins them.

// canUpdate reports whether each pin is in a Go file that the module names.
func canUpdate(moved []gate.MovedPin) bool {
	return !slices.ContainsFunc(moved, func(pin gate.MovedPin) bool { return filepath.Ext(pin.File) != ".go" })
}

// pinNew explores only the default models that are drafts or lack a pin, and pins them if their properties hold.
func (p *Program) pinNew(cmd *cobra.Command, f *runFlags) error {
	g := &gate.Gate{Out: cmd.OutOrStdout(), Options: f.options(cmd)}
	for _, m := range p.Modules {
		part := *m
		part.Partial = true
		part.Models = slices.DeleteFunc(slices.Clone(m.Models), func(x module.Model) bool { return x.Deep || x.Distinct > 0 && !x.Draft })
		if len(part.Models) == 0 || m.Pinned == "" {
			continue
		}
		if err := g.Models(&part, "New models of "+m.Name, ""); err != nil {
			return err
		}
	}
	if g.OnlyMoved() {
		return updatePins(g.Out, g.Moved)
	}
	verdict := g.Verdict()
	return cmp.Or(g.Counterexamples(p.Name), verdict.Err())
}

// updatePins rewrites the moved pins. It writes no file unless it has found a place for each.
func updatePins(out io.Writer, moved []gate.MovedPin) error {
	edited := sources{}
	for _, pin := range moved {
		if err := edited.update(pin); err != nil {
			return fmt.Errorf("-update-pins: model %s: %w", pin.Model, err)
		}
	}
	fmt.Fprintf(out, "\nNo model violates a property unexpectedly. Updated %s in:\n", report.Plural(len(moved), "pin"))
	for _, file := range slices.Sorted(maps.Keys(edited)) {
		if err := writeWhole(file, []byte(edited[file])); err != nil {
			return fmt.Errorf("-update-pins: %w", err)
		}
		fmt.Fprintf(out, "  %s\n", file)
	}
	return nil
}

// sources has the new text of each edited file.
type sources map[string]string

func (s sources) read(file string) (string, error) {
	if text, isEdited := s[file]; isEdited {
		return text, nil
	}
	text, err := os.ReadFile(file)
	return string(text), err
}

// update replaces a pin in its file, or in another one of that directory. A model without a pin gets a new entry.
func (s sources) update(pin gate.MovedPin) error {
	own, err := s.read(pin.File)
	if err != nil {
		return fmt.Errorf("%w: run the command in the repository's root", err)
	}
	siblings, _ := filepath.Glob(filepath.Join(filepath.Dir(pin.File), "*.go")) // a bad pattern matches no sibling
	for _, file := range append([]string{filepath.Clean(pin.File)}, siblings...) {
		text, err := s.read(file)
		if err != nil {
			return err
		}
		if at := pinPattern(pin, file).FindStringSubmatchIndex(text); at != nil {
			return s.replace(file, text, at[2], at[3], pinText(pin))
		}
	}
	at := pinTable.FindStringSubmatchIndex(own)
	if at == nil {
		return fmt.Errorf("%s has no pin of it, and no map of pins: add {%s} by hand", pin.File, pinText(pin))
	}
	return s.replace(filepath.Clean(pin.File), own, at[2], at[3], fmt.Sprintf("%q: {%s},\n", pin.Model, pinText(pin)))
}

func (s sources) replace(file, text string, from, to int, with string) error {
	formatted, err := format.Source([]byte(text[:from] + with + text[to:]))
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	s[file] = string(formatted)
	return nil
}

// pinTable matches a map of pins. Its group is the place of a new last entry.
var pinTable = regexp.MustCompile(`(?s)map\[string\]\w+\.Pin\{\r?\n(?:.*?\n)??()\}`)

// pinPattern matches the pin of a model in a file. Its group is the text of the counts.
func pinPattern(pin gate.MovedPin, file string) *regexp.Regexp {
	name := regexp.QuoteMeta(fmt.Sprintf("%q", pin.Model))
	if _, isNumber := pin.Counts[""]; isNumber {
		return regexp.MustCompile(name + `: +([\d_]+)`)
	}
	// The pin is the value of a map, or else a field of the model's entry. The entry of a live model has several lines. That of
	// a derived model has one, and other models in its directory have no such field.
	rest := `.*?`
	if _, isLive := pin.Counts["Suffix"]; isLive && file == filepath.Clean(pin.File) {
		rest = `(?s:.*?)`
	}
	return regexp.MustCompile(`(?:` + name + `: +|Name: +` + name + rest + `Pin: +[\w.]+)\{(Distinct: [^}]*)\}`)
}

// pinText returns the counts as they are written in a pin.
func pinText(pin gate.MovedPin) string {
	if n, isNumber := pin.Counts[""]; isNumber {
		return strings.ReplaceAll(gate.Count(n), ",", "_")
	}
	var fields []string
	for _, name := range []string{"Distinct", "Projected", "Depth", "Suffix", "Fair"} {
		if n, ok := pin.Counts[name]; ok {
			fields = append(fields, fmt.Sprintf("%s: %d", name, n))
		}
	}
	return strings.Join(fields, ", ")
}
