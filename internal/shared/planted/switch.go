package planted

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/shared/overlay"
)

// Switch is the environment variable that selects the fault of a process.
const Switch = "QUORATE_FAULT"

// Switched returns sources that contain all faults, each behind a switch, so that one build serves them all. The faults
// may change only the bodies of functions. A changed function gets one copy of its body for each fault, and begins by
// testing the switches:
//
//	func majorityOffset(ends []int64) int64 {
//		if fault2 { return func() int64 { … changed … }() }
//		… original body …
func Switched(root string, faults ...Fault) (overlay.Files, error) {
	s := &switches{root: root, clean: overlay.Files{}, bodies: map[string]map[int]string{}, defined: map[string]string{}}
	for _, f := range faults {
		if err := s.add(f); err != nil {
			return nil, fmt.Errorf("fault %s: %w", f.Name, err)
		}
	}
	return s.sources(), nil
}

// switches collects the changed functions.
type switches struct {
	root    string
	clean   overlay.Files
	names   []string
	bodies  map[string]map[int]string // keyed by file and by the offset of the function body
	defined map[string]string         // declarations of switches, by package directory
}

func (s *switches) add(f Fault) error {
	if slices.Contains(s.names, f.Name) {
		return errors.New("it is defined twice")
	}
	changed, err := f.Apply(s.root)
	if err != nil {
		return err
	}
	number := len(s.names)
	s.names = append(s.names, f.Name)
	for file, text := range changed {
		if err := s.clean.Load(s.root, file); err != nil {
			return err
		}
		if err := s.compare(f.Name, number, file, text); err != nil {
			return err
		}
	}
	return nil
}

// compare collects the functions of a file that a fault changes.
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
		return fmt.Errorf("%s: the fault changes code outside functions", file)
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
			return fmt.Errorf("%s: the fault changes more than the body of a function", file)
		}
		differ = true
		body := changed[place(to.Body.Pos()):place(to.Body.End())]
		call := "func() " + body + "(); return"
		if r := to.Type.Results; r != nil {
			call = "return func() " + changed[place(r.Pos()):place(r.End())] + body + "()"
		}
		// Compiler errors in the body refer to a file named after the fault.
		s.bodies[file][place(from.Body.Pos())] += fmt.Sprintf("\n//line %s:%d\nif fault%d { %s }", strings.ReplaceAll(name, ":", "-"), fset.Position(to.Body.Pos()).Line, number, call)
	}
	if !differ {
		return fmt.Errorf("%s: the fault changes no function", file)
	}
	folder := path.Dir(file)
	if s.defined[folder] == "" {
		s.defined[folder] = "package " + was.Name.Name + "\n\nimport \"os\"\n\n"
	}
	if define := fmt.Sprintf("var fault%d = os.Getenv(%q) == %q\n", number, Switch, name); !strings.Contains(s.defined[folder], define) {
		s.defined[folder] += define
	}
	return nil
}

// sources returns the files with all faults compiled in.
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
		all[folder+"/planted_switches.go"] = text
	}
	return all
}
