package kraft

import (
	"errors"
	"fmt"
	"go/ast"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/spec/internal/guards"
)

// This file prints the section of an action in docs/protocol.md: its code, the reasons for its guards, Kafka's differences
// and the known bugs.

// notes holds what the page says about actions besides their code.
type notes struct {
	// core is the implementation of the replica. implementations has the files that cannot be found by an action's name.
	core            *source
	implementations map[*ast.FuncDecl]string
	// differences has the sentences on Kafka that are not printed yet. placed holds the switches that have an action.
	differences map[*ast.FuncDecl][]string
	placed      map[string]bool
	// bugs lists the mutations of each package.
	bugs map[*subject][]knownBug
	// postponed holds the guards whose rows do not follow their actions.
	postponed []string
	// postponedBugs lists the bugs of extensions that are in other actions.
	postponedBugs []string
	guarantees    []guarantee
}

// knownBug is a mutation. It belongs to the action that it names, or else to the first one that uses the first rule
// which it overrides.
type knownBug struct {
	id, title, action, model string
	rule                     types.Object
}

func (b knownBug) String() string { return fmt.Sprintf("`%s`: %s", b.id, b.title) }

type guarantee struct {
	of   *subject
	name string
}

func (p *page) readNotes(t *testing.T) {
	p.notes = notes{
		core:            readSource(t, "../../impl/core"),
		implementations: map[*ast.FuncDecl]string{},
		differences:     map[*ast.FuncDecl][]string{},
		placed:          map[string]bool{},
		bugs:            map[*subject][]knownBug{},
	}
	for _, s := range p.subjects {
		p.bugs[s] = s.mutations()
	}
	p.bugs[p.subjects["kraft"]] = p.replicaMutations(readSource(t, "models"))
}

// replicaMutations reads the mutations of package models, which imports this package.
func (p *page) replicaMutations(models *source) (bugs []knownBug) {
	for _, file := range models.fileNames() {
		ast.Inspect(models.files[file], func(n ast.Node) bool {
			if literal, ok := n.(*ast.CompositeLit); ok && isKeyed(literal) {
				fields := models.fields(literal)
				if action, ok := strings.CutPrefix(fields["Action"], "kraft.Action"); ok && fields["ID"] != "" {
					id, title := p.textOf(fields["ID"]), p.textOf(fields["Title"])
					bugs = append(bugs, knownBug{id: id, title: title, action: action, model: fields["Model"]})
				}
			}
			return true
		})
	}
	return bugs
}

// textOf returns the text of a field such as kraft.EmptyVoterSet.Title, or any other text unchanged.
func (p *page) textOf(value string) string {
	names := strings.Split(value, ".")
	if len(names) != 3 || names[0] != "kraft" {
		return value
	}
	address := p.initialValue(p.subjects["kraft"].types.Scope().Lookup(names[1]).Pos()).(*ast.UnaryExpr)
	return p.fields(address.X.(*ast.CompositeLit))[names[2]]
}

// mutations reads the calls of the function mutation, which begin with an id and a title.
func (s *subject) mutations() (bugs []knownBug) {
	file := s.files[filepath.Join("..", s.name, "mutations.go")]
	if file == nil {
		return nil
	}
	ast.Inspect(file, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok || s.code(call.Fun) != "mutation" {
			return true
		}
		var bug knownBug
		bug.id, _ = strconv.Unquote(s.code(call.Args[0]))
		bug.title, _ = strconv.Unquote(s.code(call.Args[1]))
		ast.Inspect(call, func(n ast.Node) bool {
			if override, ok := n.(*ast.AssignStmt); ok && bug.rule == nil && s.isRule(override.Lhs[0]) {
				bug.rule = s.objectOf(override.Lhs[0])
			}
			return true
		})
		bugs = append(bugs, bug)
		return false
	})
	return bugs
}

// Implements names the file in impl that has the code of some actions.
func (p *page) Implements(file, names string) string {
	for _, fn := range p.current.matching(names) {
		p.implementations[fn] = file
	}
	return ""
}

// Switches places some of Kafka's differences, given by their ids, under an action.
func (p *page) Switches(action, ids string) string {
	all := slices.Concat(Switches, ControllerSwitches)
	for id := range strings.FieldsSeq(ids) {
		i := slices.IndexFunc(all, func(s *Switch) bool { return s.ID == id })
		if i < 0 {
			p.current.lacks(id)
		}
		s, remark := all[i], "`"+id+"`"
		if s.Bug {
			remark += ", a bug"
		}
		if s.From != 0 && s.From != s.To {
			remark += ", from " + s.From.String()
		}
		if s.To != 0 && s.From != s.To {
			remark += ", up to " + s.To.String()
		} else if s.To != 0 {
			remark += ", in " + s.To.String()
		}
		p.placed[id] = true
		p.Differs(action, fmt.Sprintf("%s (%s)", s.Title, remark))
	}
	return ""
}

// Differs places a difference from Kafka that is no switch under an action.
func (p *page) Differs(action, text string) string {
	fn := p.current.lookUp(action)
	p.differences[fn] = append(p.differences[fn], text)
	return ""
}

// Postpone keeps the row of a guard from following its action. Postponed prints it.
func (p *page) Postpone(guard string) string {
	p.postponed = append(p.postponed, guard)
	return ""
}

// PostponeBugs keeps the bugs that some models catch from following their actions. The models are given by patterns.
func (p *page) PostponeBugs(models string) string {
	p.bugs[p.current] = slices.DeleteFunc(p.bugs[p.current], func(bug knownBug) bool {
		matches := slices.ContainsFunc(strings.Fields(models), func(pattern string) bool {
			matches, _ := filepath.Match(pattern, bug.model)
			return matches
		})
		if matches && !p.isExtension(p.current.lookUp(bug.action)) {
			p.postponedBugs = append(p.postponedBugs, fmt.Sprintf("%s (`%s`)", bug, bug.action))
			return true
		}
		return false
	})
	return ""
}

// Postponed prints the postponed rows and bugs.
func (p *page) Postponed() string {
	rows := slices.DeleteFunc(slices.Clone(guards.Table[p.module()]), func(r guards.Row) bool {
		return !slices.Contains(p.postponed, r.Guard)
	})
	return p.guardTable("", rows) + "\n\n" + bulleted("Known bugs in these changes:", p.postponedBugs)
}

// GuardsOf prints the rows of the guards of a function that is no action.
func (p *page) GuardsOf(name string) string {
	return p.guardTable("", p.rowsOf(p.current.lookUp(name)))
}

// unplaced returns an error for each difference from Kafka that is under no action, and each guarantee without a formula.
func (p *page) unplaced() (err error) {
	for _, s := range slices.Concat(Switches, ControllerSwitches) {
		if !p.placed[s.ID] {
			err = errors.Join(err, fmt.Errorf("the switch %s is under no action: add it to %s", s.ID, pageTemplate))
		}
	}
	for fn := range p.differences {
		err = errors.Join(err, fmt.Errorf("%s has a difference from Kafka for %s, but does not show that action", pageTemplate, fn.Name))
	}
	for _, g := range p.guarantees {
		formula := regexp.MustCompile(`never\b.*` + remarkMark + g.name + `\b`)
		defines := func(d printed) bool {
			return p.subjectOf(d.node) == g.of && slices.ContainsFunc(d.lines, formula.MatchString)
		}
		if !slices.ContainsFunc(p.printed, defines) {
			err = errors.Join(err, fmt.Errorf("the page has no formula that evaluates %s.%s", g.of.name, g.name))
		}
	}
	return err
}

// Actions prints some actions, which are given as for subject.matching. It skips those that the page has.
func (p *page) Actions(names string) string {
	var blocks []string
	for _, fn := range p.current.matching(names) {
		isDue := p.withExtensions || !p.isExtension(fn)
		if isDue && p.isAction(fn) && !p.shown[fn] {
			blocks = append(blocks, p.action(fn))
		}
	}
	return strings.Join(blocks, "\n\n")
}

func (p *page) action(fn *ast.FuncDecl) string {
	name, part := capitalized(fn.Name.Name), p.parts[len(p.parts)-1]
	heading := strings.TrimSpace(name + " " + p.label)
	p.actions[part] = append(p.actions[part], fmt.Sprintf("[%s](#%s)", name, anchor(heading)))
	links := fmt.Sprintf("Source: [%s](../spec/%s/%[1]s).", p.base(fn), p.current.name)
	if file := p.implementation(fn); file != "" {
		links += fmt.Sprintf(" Code: [impl/%s](../impl/%[1]s).", file)
	} else {
		links += " It has no code in `impl`."
	}
	code := fenced(p.print(helper{fn.Name.Name, fn}))
	sections := []string{
		fmt.Sprintf("#### %s\n%s %s\n%s", heading, prose(capitalized(comment(fn))), links, code),
		fenced(p.helpers()),
		p.guardTable(name, p.rowsOf(fn)),
		bulleted("In Kafka:", p.differences[fn]),
		bulleted("Known bugs:", p.bugsOf(fn)),
	}
	delete(p.differences, fn)
	return strings.Replace(strings.Join(sections, "\n\n"), "\n```\n\n```go\n", "\n\n", 1)
}

func bulleted(title string, items []string) string {
	if len(items) == 0 {
		return ""
	}
	return title + "\n- " + strings.Join(items, "\n- ")
}

// implementation returns the file in impl that has the code of an action, or "". The core has a method of the same name.
func (p *page) implementation(action *ast.FuncDecl) string {
	if file, ok := p.implementations[action]; ok || p.current.name != "kraft" {
		return file
	}
	for _, fn := range p.core.functions {
		isOfReplica := fn.Recv != nil && p.core.code(fn.Recv.List[0].Type) == "*Replica"
		if isOfReplica && !fn.Name.IsExported() && capitalized(fn.Name.Name) == action.Name.Name {
			return "core/" + filepath.Base(p.core.file(fn))
		}
	}
	return ""
}

// module returns the name under which the checker knows the current package.
func (p *page) module() string {
	if p.current.name == "kraft" {
		return "election"
	}
	return p.current.name
}

// rowsOf returns the rows of the guards that an action requires, in the order of its code.
func (p *page) rowsOf(fn *ast.FuncDecl) (rows []guards.Row) {
	p.reach(fn, func(n ast.Node) {
		if call, ok := n.(*ast.CallExpr); ok && isGuard(call) {
			for _, r := range p.rowsOfGuard(fn, call) {
				if !slices.Contains(rows, r) && !slices.Contains(p.postponed, r.Guard) {
					rows = append(rows, r)
				}
			}
		}
	})
	return rows
}

// rowsOfGuard returns the row of one call of Require in an action. If that names its action by a variable, it returns the
// rows of the guard for all actions that have no function of their own.
func (p *page) rowsOfGuard(fn *ast.FuncDecl, call *ast.CallExpr) []guards.Row {
	guard, _ := formula{subject: p.current}.guard(call)
	action := fn.Name.Name
	if len(call.Args) == 3 {
		action = strings.TrimPrefix(p.code(call.Args[0]), "action")
	}
	_, isVariable := p.objectOf(call.Args[0]).(*types.Var)
	rows := slices.DeleteFunc(slices.Clone(guards.Table[p.module()]), func(r guards.Row) bool {
		other, name, _ := strings.Cut(r.Guard, ".")
		hasFunction := slices.ContainsFunc(p.current.own.functions, func(fn *ast.FuncDecl) bool { return fn.Name.Name == other })
		return name != guard || other != action && (!isVariable || hasFunction)
	})
	if len(rows) == 0 { // a test of package audit requires the row
		return []guards.Row{{Guard: action + "." + guard, Text: "not explained yet"}}
	}
	return rows
}

// guardTable prints rows under an action.
func (p *page) guardTable(action string, rows []guards.Row) string {
	if len(rows) == 0 {
		return ""
	}
	lines := []string{"| without | what happens | breaks |", "|---|---|---|"}
	for _, r := range rows {
		broken := r.VerdictIn(p.module())
		if r.HasStory() {
			broken = fmt.Sprintf("[%s](without.md#%s)", r.Property, anchor(guards.Heading(p.module(), r.Guard)))
		}
		lines = append(lines, fmt.Sprintf("| `%s` | %s | %s |", strings.TrimPrefix(r.Guard, action+"."), cell(r.Text), broken))
	}
	return strings.Join(lines, "\n")
}

// bugsOf describes the known bugs of an action, and takes them off the list. Those of an omitted action stay off the page.
func (p *page) bugsOf(fn *ast.FuncDecl) (lines []string) {
	own := p.rulesOf(fn)
	omitted := p.rulesOf(slices.DeleteFunc(slices.Clone(p.omitted), func(fn *ast.FuncDecl) bool { return !p.isAction(fn) })...)
	p.bugs[p.current] = slices.DeleteFunc(p.bugs[p.current], func(bug knownBug) bool {
		isOwn := bug.action == fn.Name.Name || own[bug.rule] && !omitted[bug.rule]
		if isOwn {
			lines = append(lines, bug.String())
		}
		return isOwn
	})
	return lines
}

// rulesOf returns the rules that some actions use.
func (p *page) rulesOf(actions ...*ast.FuncDecl) map[types.Object]bool {
	used := map[types.Object]bool{}
	for _, fn := range actions {
		p.reach(fn, func(n ast.Node) {
			if e, ok := n.(ast.Expr); ok && p.isRule(e) {
				used[p.objectOf(e)] = true
			}
		})
	}
	return used
}
