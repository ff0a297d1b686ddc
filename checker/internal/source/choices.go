package source

// This file recognizes the places at which Go makes a choice, and names them.

import (
	"fmt"
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

// Finding is a place at which Go makes a choice that may matter.
type Finding struct {
	// Name is unique in its package. It has no line, so that it survives edits.
	Name string
	// Problem begins with the file and the line. Remedy is a clause that says how to remove it.
	Problem, Remedy string
	// IsAssumption is set if the choice matters only for unusual keys.
	IsAssumption bool
}

// chances are the beginnings of the names in the standard library whose results vary.
var chances = []string{
	"math/rand.", "math/rand/v2.", "crypto/rand.", "uuid.New", "hash/maphash.MakeSeed", "(*hash/maphash.Hash).",
	"time.Now", "time.Since", "time.Until", "(*sync.Map).Range",
	"(reflect.Value).MapKeys", "(reflect.Value).MapRange", "(reflect.Value).Seq",
}

// encoders write the entries of a map in any order.
var encoders = []string{"(*encoding/gob.Encoder).Encode", "encoding/json/v2.Marshal"}

// mapLoops are the functions of package maps that show the order.
var mapLoops = []string{"maps.Keys", "maps.Values", "maps.All", "maps.DeleteFunc", "maps.EqualFunc"}

func hasPrefixIn(name string, list []string) bool {
	return slices.ContainsFunc(list, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

func isOfRand(o types.Object) bool { return strings.HasPrefix(packageOf(o), "math/rand") }

// choiceAt returns what Go chooses at a node, or "". isLoop is set if the form of the code may show that it is harmless.
func (p *program) choiceAt(n ast.Node) (subject string, isLoop bool) {
	if r, ok := n.(*ast.RangeStmt); ok && mayBe[*types.Map](p.under(r.X)) {
		return "order of " + types.ExprString(r.X), true
	}
	name, ok := n.(*ast.Ident)
	if !ok || p.Uses[name] == nil || is[*types.TypeName](p.Uses[name]) {
		return "", false
	}
	o, e := p.Uses[name], p.whole(name)
	full, call := fullName(o), p.callOf(e)
	holdsMap := func(e ast.Expr) bool {
		return slices.ContainsFunc(p.parts(p.under(e)), func(t types.Type) bool {
			return mayBe[*types.Map](t) || types.IsInterface(t)
		})
	}
	switch {
	case slices.Contains(mapLoops, full) && call != nil:
		return "order of " + types.ExprString(call.Args[0]), true
	case isOfRand(o) && strings.HasPrefix(o.Name(), "New"): // A generator with its own seed repeats.
	case slices.Contains(mapLoops, full), hasPrefixIn(full, chances),
		hasPrefixIn(full, encoders) && (call == nil || slices.ContainsFunc(call.Args, holdsMap)):
		return types.ExprString(e), false
	}
	return "", false
}

// judge adds a finding if Go makes a choice at a node that may matter.
func (s *search) judge(n ast.Node) {
	subject, isLoop := s.choiceAt(n)
	if subject == "" {
		return
	}
	if !isLoop {
		s.addChance(n, subject, "uses "+subject+", whose result varies")
		return
	}
	var j judgement
	if r, ok := n.(*ast.RangeStmt); ok {
		j = s.judgeRange(r, r.X, r.Key, r.Value)
	} else {
		j = s.judgeCall(s.callOf(s.whole(n.(*ast.Ident))))
	}
	switch {
	case j.why != "":
		s.findings = append(s.findings, Finding{
			Name:    s.nameOf(n, subject),
			Problem: s.place(n) + " loops over a Go map, and the result may depend on the order: " + j.why,
			Remedy: "offer the entries with model.Choice if your program may take any, " +
				"or else loop over slices.Sorted(maps.Keys(m)) or a model.Map " +
				"(to keep the best entry, write: if n > most || n == most && key < best { best, most = key, n })",
		})
	case j.noKeys != nil:
		s.findings = append(s.findings, Finding{
			Name:    s.nameOf(n, subject),
			Problem: s.place(n) + " keeps the best entry of a Go map, which needs that no key is " + strings.Join(j.noKeys, " or "),
			Remedy:  "test a flag, as in !found, to take the first entry",

			IsAssumption: true,
		})
	}
}

// noteGenerator notes a variable from before the search if it holds a generator of random numbers.
func (s *search) noteGenerator(name *ast.Ident) {
	isGenerator := func(t types.Type) bool { return isOfRand(typeName(t)) }
	if v := s.variable(name); v != nil && s.isNew(v) && slices.ContainsFunc(s.parts(v.Type()), isGenerator) {
		s.generators = append(s.generators, name)
	}
}

// judgeGenerators refuses those variables. Even with a seed, each call draws other numbers from one.
func (s *search) judgeGenerators() {
	for i := 0; i < len(s.generators) && s.draws; i++ {
		name := s.generators[i]
		s.addChance(name, name.Name, "uses "+name.Name+", whose random numbers differ from call to call")
	}
}

// judgeHandedIn refuses the generators and iterators of the standard library that the code may call without naming
// them, through an interface or a function value from before the search. The checker reads none of their source.
func (s *search) judgeHandedIn(inScope map[ast.Node]bool) {
	for o, names := range s.mentions {
		isIterator := slices.Contains(mapLoops, fullName(o))
		if is[*types.TypeName](o) || !isIterator && !isOfRand(o) && packageOf(o) != "crypto/rand" {
			continue
		}
		for _, name := range names {
			e := s.whole(name)
			subject := types.ExprString(e)
			if call := s.callOf(e); call != nil {
				e = call
			}
			if inScope[s.declaration(name)] && !s.seen[ast.Node(name)] && !s.isUsedAtOnce(e) && s.mayCall(e) {
				s.addChance(name, subject, "passes "+subject+" on, whose results vary, and a step may call it")
			}
		}
	}
}

// isUsedAtOnce reports whether a value goes into a loop or to the standard library, and so into no model.
func (p *program) isUsedAtOnce(e ast.Expr) bool {
	call, isArgument := p.parent[e].(*ast.CallExpr)
	return is[*ast.RangeStmt](p.parent[e]) || isArgument && slices.Contains([]string{"slices", "maps"}, packageOf(p.named(call.Fun)))
}

// mayCall reports whether a value fits an unknown function or method that the code calls.
func (s *search) mayCall(e ast.Expr) bool {
	if is[*types.Signature](s.under(e)) {
		return slices.ContainsFunc(s.signatures, func(key string) bool {
			return key == "" || mayBeEqual(key, s.signatureOf(e))
		})
	}
	for name := range s.names {
		method, _, _ := types.LookupFieldOrMethod(s.TypeOf(e), true, nil, name)
		if is[*types.Func](method) && !slices.Contains(formatters, name) {
			return true
		}
	}
	return false
}

func (s *search) addChance(n ast.Node, subject, problem string) {
	s.findings = append(s.findings, Finding{
		Name:    s.nameOf(n, subject),
		Problem: s.place(n) + " " + problem,
		Remedy:  "make that value an argument of the step, or keep it in the state",
	})
}

// nameOf returns a name such as "order of s.Votes in main.winner". Later choices with the same name are numbered, so
// that an assumption covers only one.
func (p *program) nameOf(choice ast.Node, subject string) string {
	own, earlier := p.title(p.declaration(choice)), 0
	for _, f := range p.fileAt(choice).pkg.files {
		for n := range ast.Preorder(f.File) {
			if n.Pos() >= choice.Pos() {
				break
			}
			if other, _ := p.choiceAt(n); other == subject && p.title(p.declaration(n)) == own {
				earlier++
			}
		}
	}
	name := subject + " in " + p.fileAt(choice).Name.Name + "." + own
	if earlier > 0 {
		name += fmt.Sprint(" #", earlier+1)
	}
	return name
}

func (p *program) title(declaration ast.Node) string {
	switch d := declaration.(type) {
	case *ast.FuncDecl:
		if d.Recv != nil {
			return typeName(p.TypeOf(d.Recv.List[0].Type)).Name() + "." + d.Name.Name
		}
		return d.Name.Name
	case *ast.ValueSpec:
		return d.Names[0].Name
	}
	return ""
}
