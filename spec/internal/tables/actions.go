package tables

import (
	"go/ast"
	"regexp"
	"slices"
	"strings"
)

// action is an exported method of Ctx that takes a replica and returns a bool, unless it only "reports whether".
type action struct {
	fn   *ast.FuncDecl
	Name string
	// Handles and Sends are kinds of messages, or empty. Response is set if it handles a response.
	Handles, Sends string
	Response       bool
	// Params has the fields of Args that it reads, and readAt the first place of each. Arguments has those of its call after r.
	Params    []string
	readAt    map[string]ast.Node
	Arguments string
	// Choices has the parameters whose values follow from their types or from //spec:range.
	Choices []*choice
	Budget  string
	// Sentence and IsTimed come from //spec:says and //spec:timer.
	Sentence       string
	IsTimed, OfKIP bool
	// Guards lists those that it requires, and Rows has the directive that explains each.
	Guards []string
	Rows   []*row
	// requiredIn has the function that first requires each guard.
	requiredIn map[string]*ast.FuncDecl
	// names has the identifiers in its code, and in that of its helpers. callsKIP is set if a file of a KIP has some of that code.
	names    []string
	callsKIP bool
}

// queued is the kind of a leader's messages to itself, which are no requests.
const queued = "Queued"

var handlerName = regexp.MustCompile(`^Handle(\w+)(Request|Response)$`)

func (p *protocol) actionOf(fn *ast.FuncDecl) *action {
	return find(p.Actions, func(a *action) bool { return a.fn == fn })
}

func find[T any](list []*T, is func(*T) bool) *T {
	if i := slices.IndexFunc(list, is); i >= 0 {
		return list[i]
	}
	return nil
}

// readActions finds the actions, and the guards and kinds of messages that they use.
func (p *protocol) readActions() {
	p.Kinds = []string{queued}
	for _, fn := range p.functions {
		all, results := parametersIn(fn.Recv, fn.Type.Params), fn.Type.Results
		isOfReplica := len(all) >= 2 && fn.Recv != nil && all[0].typeName == "Ctx" && all[1].typeName == "Replica"
		isPredicate := strings.HasPrefix(fn.Doc.Text(), fn.Name.Name+" reports whether")
		if fn.Name.IsExported() && isOfReplica && !isPredicate && results.NumFields() == 1 && typeName(results.List[0].Type) == "bool" {
			p.readAction(fn, all[2:])
		}
	}
	p.refuseUnused()
	for _, a := range p.Actions {
		p.readKind(a, a.Handles)
		p.readKind(a, a.Sends)
	}
}

// usedElsewhere has the methods of Ctx that only other packages call.
var usedElsewhere = []string{"OmitLeader", "ReadVoters"}

// refuseUnused refuses each exported method of Ctx that is neither an action nor a helper. Its author has meant it as an action, and
// models would hold without taking it.
func (p *protocol) refuseUnused() {
	used := slices.Clone(usedElsewhere)
	for _, file := range p.parsed {
		for n := range ast.Preorder(file) {
			if selector, ok := n.(*ast.SelectorExpr); ok {
				used = append(used, selector.Sel.Name)
			}
		}
	}
	for _, fn := range p.functions {
		isOfCtx := fn.Recv != nil && typeName(fn.Recv.List[0].Type) == "Ctx"
		if name := fn.Name.Name; isOfCtx && fn.Name.IsExported() && p.actionOf(fn) == nil && !slices.Contains(used, name) {
			p.refuse(fn, `%s is no action, and nothing calls it: write func (c *Ctx) %[1]s(r *Replica, …) bool, `+
				`and do not begin its comment with "%[1]s reports whether"`, name)
		}
	}
}

// readAction reads an action with its parameters after r.
func (p *protocol) readAction(fn *ast.FuncDecl, parameters []parameter) {
	a := &action{fn: fn, Name: fn.Name.Name, OfKIP: p.isOfKIP(fn), requiredIn: map[string]*ast.FuncDecl{}, readAt: map[string]ast.Node{}}
	p.Actions = append(p.Actions, a)
	if handles := handlerName.FindStringSubmatch(a.Name); handles != nil {
		a.Handles, a.Response = handles[1], handles[2] == "Response"
	}
	for _, parameter := range parameters {
		p.readParameter(a, parameter)
	}
	p.readFieldsOfArgs(a)
	p.reach(a.fn, func(in *ast.FuncDecl, n ast.Node) {
		a.callsKIP = a.callsKIP || p.isOfKIP(in)
		if name, ok := n.(*ast.Ident); ok {
			a.names = append(a.names, name.Name)
		}
		call, ok := n.(*ast.CallExpr)
		if !ok || len(call.Args) < 2 {
			return
		}
		switch member(in, call.Fun) {
		case "Ctx.Require":
			p.readGuard(a, in, call)
		case "request":
			if kind := typeName(call.Args[1]); a.Handles != "" {
				p.refuse(call, "%s handles a message, so it may only respond: send the request in an action of its own", a.Name)
			} else if kind != queued {
				a.Sends = kind
			}
		}
	})
}

// UsesKIP reports whether a KIP has added or changed an action.
func (p *protocol) UsesKIP(a *action) bool {
	return a.callsKIP || slices.ContainsFunc(p.Switches, func(s *constant) bool { return s.OfKIP && slices.Contains(a.names, s.Field) })
}

// readKind notes a kind of message that an action uses. It needs a sender and two handlers.
func (p *protocol) readKind(user *action, kind string) {
	if kind == "" || slices.Contains(p.Kinds, kind) {
		return
	}
	p.Kinds = append(p.Kinds, kind)
	p.declare(user.fn, "kind of message", kind)
	if find(p.Actions, func(a *action) bool { return a.Sends == kind }) == nil {
		p.refuse(user.fn, "no action sends a %s request: add one that calls out.send(request(r, %[1]s, dst))", kind)
	}
	for _, handler := range []string{"Handle" + kind + "Request", "Handle" + kind + "Response"} {
		if find(p.Actions, func(a *action) bool { return a.Name == handler }) == nil {
			p.refuse(user.fn, "the kind of message %s needs the action %s", kind, handler)
		}
	}
}
