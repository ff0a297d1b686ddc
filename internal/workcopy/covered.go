package workcopy

// This file finds the changes that the proof does not check. docs/proofs/README.md gives the reason for each trusted file.

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"github.com/quorate/quorate/spec"
)

// contracts has the Go for which the proof has a contract, and the files of those contracts.
func contracts() []string {
	places := []string{"internal/proof/meaning/*contracts.go", "internal/proof/meaning/guarantees.go", "spec/kraft/history.go", guardsFile}
	for _, pattern := range spec.ReviewedFiles() {
		places = append(places, "spec/"+pattern)
	}
	return places
}

// trusted has the other places in which a mistake could pass the proof.
var trusted = []string{
	"docs/proofs/", "internal/proof/meaning/", "spec/reviewed.go",
	"internal/proof/logic/", "internal/proof/symbolic/", "internal/shared/typecheck/",
	"internal/proof/kraftproof/files.go", "internal/proof/kraftproof/prove.go", "internal/proof/kraftproof/theory.go",
}

// checked has the exceptions: the solver checks all that these files say.
var checked = []string{
	"docs/proofs/local.fol", "docs/proofs/mutations.fol", "docs/proofs/files.go",
	"internal/proof/meaning/*explain.go", "internal/proof/meaning/*invariants.go", "internal/proof/meaning/mutations.go",
	"internal/proof/meaning/lemmas.go", "internal/proof/meaning/pinned.go",
}

// judges has the places in spec that take no step: models, pins, properties, wording and the checks of those.
var judges = []string{
	"spec/*.go", "spec/audit/", "spec/internal/", "spec/quorate/", "spec/kraft/models/", "spec/kraft/live/", "spec/kraft/wording/", "spec/kraft/catalogue/",
	"spec/*/invariants.go", "spec/*/goals.go", "spec/*/properties.go", "spec/kraft/runner/properties.go",
	"spec/*/system/models*.go", "spec/*/system/listed.go", "spec/*/system/pairs.go", "spec/*/system/live.go", "spec/*/system/pins.go",
	"spec/*/system/mutations.go", "spec/*/system/describe.go", "spec/*/system/narrate.go", "spec/kraft/system/orbits.go",
}

// Trusted returns the changed files that the proof takes on trust.
func (e *Edit) Trusted() []string {
	return slices.DeleteFunc(e.Files(), func(name string) bool { return !isTrusted(name) })
}

func isTrusted(name string) bool {
	return IsBelow(name, contracts()...) || IsBelow(name, trusted...) && !IsBelow(name, checked...)
}

// ChangesContracts reports whether a contract has changed, or the Go that it describes.
func (e *Edit) ChangesContracts() bool {
	return slices.ContainsFunc(e.Files(), func(name string) bool { return IsBelow(name, contracts()...) })
}

// ChangesModel reports whether a file of the proof's model has changed.
func (e *Edit) ChangesModel() bool {
	return slices.ContainsFunc(e.Files(), func(name string) bool { return IsBelow(name, "docs/proofs/*.fol") })
}

// partlyCovered has the files of the protocol in which a declaration may serve only steps that the proof does not cover.
// beyondScope has those about a second cluster and a shared node id, which the proof executes with both switched off.
var (
	partlyCovered = []string{"spec/bootstrap/*.go", "spec/clusterid/*.go"}
	beyondScope   = []string{"spec/composed/othercluster.go", "spec/composed/sharedid.go"}
)

// switches has the names by which a step asks about a second cluster or a shared node id. The proof executes such a step, but
// not those branches of it.
var switches = []string{"OtherCluster", "SharesID", "Other", "Elsewhere", "EarlierElsewhere", "nodeID"}

// partlyExecuted has the [Unit.ID] of each function of the release that mentions a switch, so that removing the mention is
// noticed too, and of those that decide something only with a switch on.
var partlyExecuted = []string{
	"spec/composed.Take", "spec/composed.Ctx.AsHandled", "spec/composed.Ctx.handle", "spec/composed.Ctx.read",
	"spec/composed.Ctx.adoptScanned", "spec/composed.Ctx.endScan", "spec/composed.Process.afterHandler",
	"spec/clusterid.Ctx.MayJoinQuorum", "spec/clusterid.Lists", "spec/clusterid.ignoresStaticVoters",
	"spec/clusterid.Ctx.Disconnect", "spec/clusterid.resumesScan",
}

// mentionsSwitch reports whether a function of the composed specification has one of the switches.
func (e *Edit) mentionsSwitch(u Unit) bool {
	if f := e.functions[u]; f != nil && IsBelow(u.File, "spec/composed/*.go") {
		for n := range ast.Preorder(f) {
			if name, ok := n.(*ast.Ident); ok && slices.Contains(switches, name.Name) {
				return true
			}
		}
	}
	return false
}

// Uncovered returns the changes of the specification that may alter a step, and that a proof has not read. executed has the
// [Unit.ID] of each function that it has executed. Trusted files are left to [Edit.Trusted].
func (e *Edit) Uncovered(executed map[string]bool) []Unit {
	inSteps := e.inSteps()
	isUncovered := func(u Unit) bool {
		switch {
		case !IsBelow(u.File, "spec/") || isTrusted(u.File):
			return false
		case IsBelow(u.File, beyondScope...) || slices.Contains(partlyExecuted, u.ID()) || inSteps[u] && e.mentionsSwitch(u):
			return true
		case e.constantRules[u]:
			return !e.isMentioned(u.Function, executed)
		case u.Function != "":
			return inSteps[u] && !executed[u.ID()]
		}
		return !IsBelow(u.File, judges...) && (!isOfProtocol(u.File) || IsBelow(u.File, partlyCovered...))
	}
	return slices.DeleteFunc(slices.Clone(e.Changed), func(u Unit) bool { return !isUncovered(u) })
}

// isMentioned reports whether an executed function reads a rule, as Rules.NAME.
func (e *Edit) isMentioned(rule string, executed map[string]bool) bool {
	for u, f := range e.functions {
		for n := range ast.Preorder(f) {
			if s, ok := n.(*ast.SelectorExpr); ok && strings.EqualFold(s.Sel.Name, rule) && strings.HasSuffix(types.ExprString(s.X), "Rules") && executed[u.ID()] {
				return true
			}
		}
	}
	return false
}

// hasDirective reports whether a comment has one of some directives, such as "rule" for //spec:rule.
func hasDirective(doc *ast.CommentGroup, names ...string) bool {
	return doc != nil && slices.ContainsFunc(doc.List, func(c *ast.Comment) bool {
		d, ok := ast.ParseDirective(c.Slash, c.Text)
		return ok && d.Tool == "spec" && slices.Contains(names, d.Name)
	})
}

// inSteps returns the functions that may run in a step. It begins with all but the judges, the formulas and the helpers, and
// follows names, without regard to types. So it errs towards too many.
func (e *Edit) inSteps() map[Unit]bool {
	found := map[Unit]bool{}
	users := e.users()
	var queue []Unit
	for u, f := range e.functions {
		isFormula := hasDirective(f.Doc, "invariant", "always", "part", "goal", "helper")
		isHelper := !f.Name.IsExported() && len(users[u]) > 0 && !hasDirective(f.Doc, "rule")
		if !IsBelow(u.File, judges...) && !isFormula && !isHelper {
			found[u], queue = true, append(queue, u)
		}
	}
	uses := map[Unit][]Unit{}
	for used, list := range users {
		for _, user := range list {
			uses[user] = append(uses[user], used)
		}
	}
	for ; len(queue) > 0; queue = queue[1:] {
		for _, used := range uses[queue[0]] {
			if !found[used] {
				found[used], queue = true, append(queue, used)
			}
		}
	}
	return found
}

// Callers returns the names of the changed functions, then of those that call one of them, and so on.
func (e *Edit) Callers() (names []string) {
	queue := slices.DeleteFunc(slices.Clone(e.Changed), func(u Unit) bool { return u.Function == "" })
	if len(queue) == 0 {
		return nil
	}
	users := e.users()
	for i := 0; i < len(queue); i++ {
		names = append(names, queue[i].Name())
		for _, user := range users[queue[i]] {
			if !slices.Contains(queue, user) {
				queue = append(queue, user)
			}
		}
	}
	return names
}

// users returns, for each function, the others that call one of its name. Case is ignored, since an action calls the rule
// mayExpose as Rules.MayExpose.
func (e *Edit) users() map[Unit][]Unit {
	byName := map[string][]Unit{}
	for u := range e.functions {
		byName[strings.ToLower(u.Name())] = append(byName[strings.ToLower(u.Name())], u)
	}
	users := map[Unit][]Unit{}
	for _, user := range inOrder(e.functions) {
		for n := range ast.Preorder(e.functions[user]) {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				continue
			}
			name := types.ExprString(call.Fun)
			for _, used := range byName[strings.ToLower(name[strings.LastIndex(name, ".")+1:])] {
				if used != user && !slices.Contains(users[used], user) {
					users[used] = append(users[used], user)
				}
			}
		}
	}
	return users
}
