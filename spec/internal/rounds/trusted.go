package rounds

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"go/types"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
)

// This file lists the code about which the argument in docs/rounds.md was made, and which no rule can test: how a model offers
// and delivers, the history, the guarantees, and a few primitives. The protocol's actions and rules are not among it.

// trustedDigest identifies that code, apart from its comments and texts. After a change, read the argument again, and then update this.
const trustedDigest = "b9471b200ca78f2e"

var (
	// All of these files is trusted, and so are the methods of these types. Actions cannot call such code without its being tested.
	trustedFiles = []string{
		"data_log.go", "data_longlog.go", "data_packedlog.go", "data_sets.go", "data_snapshots.go", "former_actions.go", "invariants.go",
		"model_error.go", "model_pack.go", "model_rounds.go", "model_script.go", "model_symmetry.go", "model_system.go",
		"prop_check.go", "prop_history.go",
	}
	trustedTypes = []string{"Ghost", "System"}
	trustedNames = []string{"Ctx.Take", "Model.MayStand", "Model.Size"}

	// primitives break a rule, but show no caller the value of an epoch or the writer of a record. The audit watches the first two.
	primitives = []string{
		"Ctx.nextEpoch", "Ctx.ownRun", "Ctx.Require", "Run.sameRecords",
		"CommonPrefix", "Log.Append", "Log.Runs", "Log.arrayRuns", "Log.pack", "Log.set", "Log.unpack",
	}

	// unused has the functions that are not followed, each with the only declaration that may refer to it. Model.Check refuses the
	// constants that offer the first three, and the audit their steps. The last sees no state.
	unused = map[string]string{"Ctx.SkipEpochs": "ActionTable", "skips": "offers", "Ctx.RestoreOldDisk": "ActionTable", "Model.HasKIP": "System.drafts"}

	// tables has the only variables of the package that hold functions which a search calls, and tableEntries the types of their entries.
	tables, tableEntries = []string{"ActionTable", "offers"}, []string{"actionInfo", "offer"}
)

// isTrusted reports whether the digest covers a declaration. It also covers each formula whose author promises what it needs or reads.
func (p *program) isTrusted(name string) bool {
	receiver, _, isMethod := strings.Cut(name, ".")
	file := path.Base(p.positions.Position(p.declarations[name].Pos()).Filename)
	return slices.Contains(trustedFiles, file) || isMethod && slices.Contains(trustedTypes, receiver) ||
		slices.Contains(primitives, name) || unused[name] != "" || slices.Contains(trustedNames, name) ||
		slices.ContainsFunc(directivesOf(p.declarations[name]), promise.MatchString)
}

var (
	formula = regexp.MustCompile(`^//spec:(always|invariant|part)\b`)
	promise = regexp.MustCompile(`:.*:.*\b(sorted|leaders)\b`)
)

// directivesOf returns those that make a function the formula of a guarantee.
func directivesOf(declaration ast.Node) (directives []string) {
	if f, ok := declaration.(*ast.FuncDecl); ok && f.Doc != nil {
		for _, line := range f.Doc.List {
			if formula.MatchString(line.Text) {
				directives = append(directives, line.Text)
			}
		}
	}
	return directives
}

// changeOfTrusted says what to do if the trusted code has changed, and is "" otherwise.
func (p *program) changeOfTrusted() string {
	sum := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(p.declarations)) {
		if !p.isTrusted(name) {
			continue
		}
		n := p.declarations[name]
		fmt.Fprintln(sum, name, directivesOf(n))
		file := p.positions.File(n.Pos())
		text := p.texts[file][file.Offset(n.Pos()):file.Offset(n.End())]
		var s scanner.Scanner
		s.Init(token.NewFileSet().AddFile("", -1, len(text)), text, nil, 0)
		for _, kind, literal := s.Scan(); kind != token.EOF; _, kind, literal = s.Scan() {
			if kind == token.STRING {
				literal = ""
			}
			fmt.Fprintln(sum, kind, literal)
		}
	}
	if digest := fmt.Sprintf("%.8x", sum.Sum(nil)); digest != trustedDigest {
		return "the model, its history or a guarantee has changed: if the argument in docs/rounds.md still holds, set trustedDigest in " +
			"spec/internal/rounds/trusted.go to " + digest
	}
	return ""
}

const ordered = "~int | ~int32 | ~int64 | ~uint8"

// declared has the declarations of other packages, by import path.
type declared map[string]string

// knownImports has all of them that tested code may use. None can turn a value into a number or a text. They are written out,
// because an installed program has no source of other packages. Their bodies are not read.
var knownImports = declared{
	"cmp":       "func Or[T comparable](...T) T {}; func Compare[T " + ordered + "](a, b T) int {}",
	"math/bits": `func OnesCount8(uint8) int {}; func TrailingZeros8(uint8) int {}; func Len8(uint8) int {}`,
	"sort":      "func Search(int, func(int) bool) int {}",
	"slices": `
		func Clone[S ~[]E, E any](S) S {}
		func Concat[S ~[]E, E any](...S) S {}
		func Contains[S ~[]E, E comparable](S, E) bool {}
		func ContainsFunc[S ~[]E, E any](S, func(E) bool) bool {}
		func DeleteFunc[S ~[]E, E any](S, func(E) bool) S {}
		func Equal[S ~[]E, E comparable](S, S) bool {}
		func Index[S ~[]E, E comparable](S, E) int {}
		func IndexFunc[S ~[]E, E any](S, func(E) bool) int {}
		func Insert[S ~[]E, E any](S, int, ...E) S {}
		func Max[S ~[]E, E ` + ordered + `](S) E {}
		func Min[S ~[]E, E ` + ordered + `](S) E {}
		func Reverse[S ~[]E, E any](S) {}
		func Sort[S ~[]E, E ` + ordered + `](S) {}
		func SortFunc[S ~[]E, E any](S, func(E, E) int) {}`,
	"github.com/quorate/quorate/checker/contract": fmt.Sprintf(`
		const MaxProcesses, MaxBudgets = %d, %d
		type Budget uint8
		type Props uint64
		type MoreProps uint64
		type PropSet struct { First Props; More MoreProps }
		func (Props) If(bool) Props {}
		func (MoreProps) If(bool) MoreProps {}
		func (PropSet) Or(PropSet) PropSet {}`, contract.MaxProcesses, contract.MaxBudgets),
}

// Import implements types.Importer.
func (d declared) Import(importPath string) (*types.Package, error) {
	if d[importPath] == "" {
		return nil, errors.New("not among the known imports")
	}
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "", "package "+path.Base(importPath)+"\n"+d[importPath], parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	return (&types.Config{IgnoreFuncBodies: true}).Check(importPath, positions, []*ast.File{file}, nil)
}
