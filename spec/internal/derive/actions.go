package main

import (
	"go/ast"
	"regexp"
	"slices"
	"strings"
)

// action is an exported method of Ctx with the parameters of kraft.Action or kraft.Handler.
type action struct {
	fn   *ast.FuncDecl
	Name string
	// Handles and Sends are kinds of messages, or empty. Response is set if it handles a response.
	Handles, Sends string
	Response       bool
	// TakesVoter is set if it reads Args.Voter.
	TakesVoter bool
	Budget     string
	OfKIP      bool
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
const queued = "queued"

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
		var types []string
		for _, parameter := range parametersIn(fn.Recv, fn.Type.Params) {
			types = append(types, parameter.typeName)
		}
		signature, handles := strings.Join(types, " "), handlerName.FindStringSubmatch(fn.Name.Name)
		switch {
		case !fn.Name.IsExported() || !strings.HasPrefix(signature, "Ctx Replica") || !strings.HasSuffix(signature, "Outbox"):
		case handles == nil && signature == "Ctx Replica Args Outbox":
			p.readAction(&action{fn: fn})
		case handles != nil && signature == "Ctx Replica Msg Args Outbox":
			p.readAction(&action{fn: fn, Handles: handles[1], Response: handles[2] == "Response"})
		default:
			p.refuse(fn, "an action takes (r *Replica, a Args, out *Outbox). Only HandleKINDRequest and HandleKINDResponse also take m *Msg, after r")
		}
	}
	for _, a := range p.Actions {
		p.readKind(a, a.Handles)
		p.readKind(a, a.Sends)
	}
}

func (p *protocol) readAction(a *action) {
	a.Name, a.OfKIP, a.requiredIn = a.fn.Name.Name, p.isOfKIP(a.fn), map[string]*ast.FuncDecl{}
	p.Actions = append(p.Actions, a)
	p.reach(a.fn, func(in *ast.FuncDecl, n ast.Node) {
		a.TakesVoter = a.TakesVoter || member(in, n) == "Args.Voter"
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
		p.refuse(user.fn, "no action sends a %s request: add one that calls out.send(request(r, %[1]s, a.Dst))", kind)
	}
	for _, handler := range []string{"Handle" + kind + "Request", "Handle" + kind + "Response"} {
		if find(p.Actions, func(a *action) bool { return a.Name == handler }) == nil {
			p.refuse(user.fn, "the kind of message %s needs the action %s", kind, handler)
		}
	}
}
