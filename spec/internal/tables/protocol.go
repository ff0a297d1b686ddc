package tables

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// protocol holds the declarations of spec/kraft. The templates read its exported fields.
type protocol struct {
	*source
	Actions           []*action
	Guards, Kinds     []string
	Budgets, Switches []*constant
	Variables, Fields []*field // of Replica, and of Msg
	Properties        []*property
	Helpers           []helper
	Rules             []rule

	// subjects has the other packages, by their names.
	subjects map[string]*subject
	required []requirement
	// conditions has the result of [Conditions].
	conditions map[string]string
	// args has the type of each field of Args, by its name.
	args map[string]string
	// numbered has the constants of the previous output in their order, by the name of their type.
	numbered map[string][]string
	// declared has the place of each name of the package, including the generated ones.
	declared map[string]ast.Node
	// changes lists the names that the previous output lacks, or that only it has.
	changes []string
}

// constant is a budget or a switch: a field of Model, which -set knows by Name.
type constant struct {
	Field, Name, Text string
	OfKIP, Named      bool
	// files lists those that declare it.
	files []string
}

// The limits of the types that number these things.
const maxSwitches, maxKinds, maxGuards, maxProperties = 16, 31, 255, 127

// readProtocol reads the directory spec. Its error lists every mistake.
func readProtocol(texts texts) (*protocol, error) {
	s, err := texts.parse("kraft", modelFile, offersFile, "kraft/system/system.go", "kraft/runner/properties.go")
	if err != nil {
		return nil, err
	}
	p := &protocol{
		source: s, subjects: map[string]*subject{}, conditions: map[string]string{}, args: map[string]string{},
		numbered: map[string][]string{}, declared: map[string]ast.Node{},
	}
	err = errors.Join(p.readNumbers(namesFile), p.readNumbers(propertiesFile), p.readNumbers(runnerFile))
	if err != nil {
		return nil, err
	}
	p.readDeclarations()
	p.readActions()
	var parts []directive
	for _, d := range p.directives() {
		switch d.verb {
		case "budget", "switch":
			p.readConstant(d)
		case "breaks", "stalls", "spares", "unmodelled":
			p.readRow(d)
		case "invariant", "always", "goal":
			p.readProperty(d)
		case "rule":
			p.Rules = p.withRule(p.Rules, d)
		case "range":
			p.readRange(d)
		case "timer":
			p.readTimer(d)
		case "says":
			p.readSentence(d)
		case "helper":
			p.readHelper(d)
		case "part":
			parts = append(parts, d)
		default:
			p.refuse(d, "there is no directive %q: use budget, switch, range, timer, says, rule, invariant, always, part, helper, goal, "+
				"guards, breaks, stalls, spares or unmodelled", d.verb)
		}
	}
	p.deriveChoices()
	p.completeProperties(parts)
	p.shareRows()
	p.number()
	for _, r := range p.required {
		p.addCondition("election "+r.guard, p.source, r.call)
	}
	for _, name := range slices.Sorted(maps.Keys(abstractLogs)) {
		p.subjects[name], err = p.readSubject(name)
		p.mistakes = append(p.mistakes, err)
	}
	return p, errors.Join(p.mistakes...)
}

// readNumbers reads the constants of a previous output. A group of them has the type of its first one.
func (p *protocol) readNumbers(name string) error {
	text, exists := p.text[name]
	if !exists {
		return fmt.Errorf("spec/%s is missing: restore it with git checkout, since it has the numbers that checkpoints use", name)
	}
	file, err := parser.ParseFile(token.NewFileSet(), "spec/"+name, text, parser.SkipObjectResolution)
	if err != nil {
		return fmt.Errorf("%w: after a conflict, keep the version of the main branch", err)
	}
	for _, declaration := range file.Decls {
		if group, ok := declaration.(*ast.GenDecl); ok && group.Tok == token.CONST && len(group.Specs) > 0 {
			of := group.Specs[0].(*ast.ValueSpec).Type
			if qualified, ok := of.(*ast.SelectorExpr); ok {
				of = qualified.Sel
			}
			for _, constant := range group.Specs {
				p.numbered[typeName(of)] = append(p.numbered[typeName(of)], constant.(*ast.ValueSpec).Names[0].Name)
			}
		}
	}
	return nil
}

// readDeclarations notes the names of the package, and reads the fields of Replica and Msg.
func (p *protocol) readDeclarations() {
	for name, fn := range p.byName {
		p.declared[name] = fn
	}
	for _, file := range p.parsed {
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.ValueSpec:
				for _, name := range n.Names {
					p.declared[name.Name] = n
				}
			case *ast.TypeSpec:
				p.declared[n.Name.Name] = n
				p.readFields(n)
			}
			_, isFunction := n.(*ast.FuncDecl)
			return !isFunction
		})
	}
}

// declare reserves a name for a generated constant.
func (p *protocol) declare(at ast.Node, what, name string) {
	if !token.IsIdentifier(name) || !token.IsExported(name) {
		p.refuse(at, "%q cannot name a %s: use a Go name with a capital first letter", name, what)
	} else if other := p.declared[name]; other != nil {
		p.refuse(at, "the %s %s has the name of something at %s: choose another", what, name, p.positions.Position(other.Pos()))
	}
	p.declared[name] = at
}

var capital = regexp.MustCompile(`\B[A-Z]`)

// readConstant reads "budget FIELD [NAME]: text" or "switch FIELD [NAME]: text". Several actions may name one budget.
func (p *protocol) readConstant(d directive) {
	if len(d.words) < 1 || len(d.words) > 2 || !token.IsExported(d.words[0]) || d.verb == "switch" && d.text == "" {
		p.refuse(d, "write //spec:%s Name: a few words. The name has a capital first letter", d.verb)
		return
	}
	list, field := &p.Budgets, d.words[0]
	if d.verb == "switch" {
		list = &p.Switches
	} else if a := p.actionOf(d.on); a != nil && a.Handles == "" && a.Budget == "" {
		a.Budget = field
	} else if d.on != p.byName["System.Network"] {
		p.refuse(d, "a budget belongs in the comment of an action that handles no message, which may have one")
	}
	i := slices.IndexFunc(*list, func(c *constant) bool { return c.Field == field })
	if i < 0 || d.verb == "switch" {
		p.declare(d, d.verb, map[string]string{"budget": "Budget"}[d.verb]+field)
		i, *list = len(*list), append(*list, &constant{Field: field, OfKIP: true, Named: !slices.Contains(inEvents["Replica"], field)})
	}
	c := (*list)[i]
	c.OfKIP, c.files = c.OfKIP && p.isOfKIP(d), append(c.files, p.fileOf(d))
	c.Name = cmp.Or(strings.Join(d.words[1:], ""), c.Name, strings.ToLower(capital.ReplaceAllString(field, "-$0")))
	c.Text = cmp.Or(d.text, c.Text)
}

// number gives each name its previous number, and checks that the numbers fit their types.
func (p *protocol) number() {
	itself := func(name string) string { return name }
	inOrder(p, "action", p.Actions, func(a *action) string { return "Action" + a.Name }, "ActionID")
	inOrder(p, "guard", p.Guards, itself, "Guard")
	inOrder(p, "kind of message", p.Kinds, itself, "Kind")
	inOrder(p, "budget", p.Budgets, func(c *constant) string { return "Budget" + c.Field }, "Budget")
	inOrder(p, "switch", p.Switches, func(c *constant) string { return c.Field }, "Version")
	inOrder(p, "property", p.Properties, func(q *property) string { return q.Name }, "Props", "MoreProps")
	for i, q := range p.Properties {
		q.IsMore = i >= 64
	}
	if len(p.Switches) > maxSwitches || len(p.Kinds) > maxKinds || len(p.Guards) >= maxGuards || len(p.Properties) > maxProperties {
		p.mistakes = append(p.mistakes, fmt.Errorf("there may be %d switches, %d kinds of messages, %d guards and %d properties: remove those of a draft",
			maxSwitches, maxKinds, maxGuards-1, maxProperties))
	}
}

// inOrder sorts a list as the previous output has the constants of some types, and notes the differences.
func inOrder[T any](p *protocol, what string, list []T, nameOf func(T) string, types ...string) {
	var before []string
	for _, t := range types {
		before = append(before, p.numbered[t]...)
	}
	position := func(x T) uint { return uint(slices.Index(before, nameOf(x))) } // a new name has the largest
	slices.SortStableFunc(list, func(a, b T) int { return cmp.Compare(position(a), position(b)) })
	for _, x := range list {
		if !slices.Contains(before, nameOf(x)) {
			p.changes = append(p.changes, fmt.Sprintf("new %s: %s", what, nameOf(x)))
		}
	}
	for _, name := range before {
		if !slices.ContainsFunc(list, func(x T) bool { return nameOf(x) == name }) {
			p.changes = append(p.changes, fmt.Sprintf("removed %s: %s", what, name))
		}
	}
}
