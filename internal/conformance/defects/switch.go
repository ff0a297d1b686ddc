package defects

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/shared/overlay"
)

// Switch is the environment variable that selects the defect of a process.
const Switch = "QUORATE_DEFECT"

// switches holds sources that contain all defects, each behind a switch. A changed function gets one copy of its
// body for each defect, and begins by testing the switches:
//
//	func majorityOffset(ends []int64) int64 {
//		if defect2 { return func() int64 { … changed … }() }
//		… original body …
type switches struct {
	root    string
	clean   overlay.Files
	names   []string
	bodies  map[string]map[int]string // keyed by file and by the offset of the function body
	defined map[string]string         // declarations of switches, by package directory
}

func newSwitches(root string) *switches {
	return &switches{root: root, clean: overlay.Files{}, bodies: map[string]map[int]string{}, defined: map[string]string{}}
}

// add adds a defect, given as the changed files.
func (s *switches) add(name string, changed overlay.Files) error {
	if slices.Contains(s.names, name) {
		return fmt.Errorf("defect %s is defined twice", name)
	}
	number := len(s.names)
	s.names = append(s.names, name)
	for file, text := range changed {
		if err := s.clean.Load(s.root, file); err != nil {
			return err
		}
		if err := s.compare(name, number, file, text); err != nil {
			return fmt.Errorf("defect %s: %w", name, err)
		}
	}
	return nil
}

// compare collects the functions of a file that a defect changes.
func (s *switches) compare(name string, number int, file, changed string) error {
	fset, clean := token.NewFileSet(), s.clean[file]
	was, err := parser.ParseFile(fset, file, clean, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	is, err := parser.ParseFile(fset, file, changed, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	place := func(p token.Pos) int { return fset.Position(p).Offset }
	if len(is.Decls) != len(was.Decls) {
		return fmt.Errorf("%s: the defect changes code outside functions", file)
	}
	if s.bodies[file] == nil {
		s.bodies[file] = map[int]string{}
	}
	differ := false
	for i, d := range was.Decls {
		if clean[place(d.Pos()):place(d.End())] == changed[place(is.Decls[i].Pos()):place(is.Decls[i].End())] {
			continue
		}
		from, ok := d.(*ast.FuncDecl)
		to, also := is.Decls[i].(*ast.FuncDecl)
		if !ok || !also || clean[place(from.Pos()):place(from.Body.Pos())] != changed[place(to.Pos()):place(to.Body.Pos())] {
			return fmt.Errorf("%s: the defect changes more than the body of a function", file)
		}
		differ = true
		body := changed[place(to.Body.Pos()):place(to.Body.End())]
		call := "func() " + body + "(); return"
		if r := to.Type.Results; r != nil {
			call = "return func() " + changed[place(r.Pos()):place(r.End())] + body + "()"
		}
		// Compiler errors in the body refer to a file named after the defect.
		s.bodies[file][place(from.Body.Pos())] += fmt.Sprintf("\n//line %s:%d\nif defect%d { %s }", strings.ReplaceAll(name, ":", "-"), fset.Position(to.Body.Pos()).Line, number, call)
	}
	if !differ {
		return fmt.Errorf("%s: the defect changes no function", file)
	}
	folder := path.Dir(file)
	if s.defined[folder] == "" {
		s.defined[folder] = "package " + was.Name.Name + "\n\nimport \"os\"\n\n"
	}
	if define := fmt.Sprintf("var defect%d = os.Getenv(%q) == %q\n", number, Switch, name); !strings.Contains(s.defined[folder], define) {
		s.defined[folder] += define
	}
	return nil
}

// sources returns the files with all defects compiled in.
func (s *switches) sources() overlay.Files {
	all := overlay.Files{}
	for file, bodies := range s.bodies {
		text := s.clean[file]
		var b strings.Builder
		for i := range len(text) {
			b.WriteByte(text[i])
			if more := bodies[i]; more != "" {
				fmt.Fprintf(&b, "%s\n//line %s:%d\n", more, path.Base(file), 1+strings.Count(text[:i], "\n"))
			}
		}
		all[file] = b.String()
	}
	for folder, text := range s.defined {
		all[folder+"/defects_switches.go"] = text
	}
	return all
}
