package machine

// This file turns the fairness that a model declares into the conditions of package liveness. A fair action with
// several arguments has two readings: each argument must get its turn, or any will do. If a model leaves that open
// and the verdict depends on it, it gets a warning.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/liveness"
	"github.com/quorate/quorate/checker/report"
)

// Scope divides the steps of a fair action into fairness conditions.
type Scope uint8

// The scopes. The zero value is PerArgument for listed arguments, and otherwise AnyArgument.
const (
	PerArgument Scope = iota + 1
	// AnyArgument has one condition for each actor, or one in all if the arguments name no actor.
	AnyArgument
	PerLink
)

// If fairness is per link, the low bits of an argument's number hold the sender, so that a contract.StepSet can select it.
const (
	senderBits   = 6
	otherSenders = 1<<senderBits - 1
)

// ruleFairness is the fairness that a model declares for one action.
type ruleFairness struct {
	fair, strong bool  // strong implies fair
	scope        Scope // 0 if the model has declared none
	inProcess    bool  // it is fair together with other actions: see AddProcess
}

// SetFair makes the action weakly or strongly fair.
func (r *Rule) SetFair(strong bool) {
	r.owner.mustBeOpen("the fairness of " + r.name)
	r.fair, r.strong = true, strong
}

// SetScope declares the scope of the action's fairness.
func (r *Rule) SetScope(scope Scope) {
	d := r.owner
	d.mustBeOpen("the fairness of " + r.name)
	switch {
	case scope == PerLink && (r.received == nil || !r.fair):
		d.Fail("PerLink of %s needs an action of Receive, and must follow Fair or StronglyFair", r.name)
	case !r.fair:
		d.Fail("PerArgument and AnyArgument of %s must follow Fair or StronglyFair", r.name)
	case scope == PerArgument && r.fixedArguments < 0:
		d.Fail("PerArgument of %s needs a fixed list of arguments: use Action or ActorAction", r.name)
	case r.scope != 0 && r.scope != scope:
		d.Fail("%s may have only one of PerArgument, AnyArgument and PerLink", r.name)
	default:
		r.scope = scope
	}
}

// AddProcess makes the union of some actions weakly fair, for each actor.
func (d *Definition) AddProcess(rules []*Rule) {
	d.mustBeOpen("a fair process")
	if len(rules) == 0 || slices.ContainsFunc(rules, func(r *Rule) bool { return r.owner != d || r.hasActor != rules[0].hasActor }) {
		d.Fail("a fair process needs actions of this model, of which either all or none belong to actors")
		return
	}
	for _, r := range rules {
		r.inProcess = true
	}
	d.processes = append(d.processes, rules)
}

func (r *Rule) isFair() bool { return r.fair || r.inProcess }

// hasAlternatives reports whether an actor, or the environment, has several listed arguments to choose from.
func (r *Rule) hasAlternatives() bool {
	seen := map[int]bool{}
	for i := range r.fixedArguments {
		seen[r.actorOf(r.arguments[i])] = true
	}
	return len(seen) < r.fixedArguments
}

// fairness returns the liveness properties with their assumptions, or nil if there are none. The actions in regrouped
// get the scope AnyArgument.
func (d *Definition) fairness(regrouped ...*Rule) *contract.Liveness {
	if !d.Live() {
		return nil
	}
	live := &contract.Liveness{Properties: d.liveness}
	for _, a := range d.atoms {
		live.Atoms = append(live.Atoms, a.name)
	}
	var assumed []string
	add := func(name string, strong bool, conditions []contract.Fairness, scope string) {
		for _, f := range conditions {
			f.Strong = strong
			live.Fair = append(live.Fair, f)
		}
		assumed = append(assumed, map[bool]string{false: "weak", true: "strong"}[strong]+" fairness of "+name+scope)
	}
	for _, r := range d.rules {
		var conditions []contract.Fairness
		var scope string
		switch {
		case !r.fair:
			continue
		case r.scope == PerLink:
			conditions, scope = d.perLink(r), " on each link"
		case r.hasAlternatives() && r.scope != AnyArgument && !slices.Contains(regrouped, r):
			conditions, scope = perArgument(r), " for each argument"
		case r.fixedArguments >= 0 && !r.hasAlternatives():
			conditions = perArgument(r)
			if r.fixedArguments > 1 {
				scope = " for each actor"
			}
		default:
			conditions, scope = d.perActor(r.name, []*Rule{r})
		}
		add(r.name, r.strong, conditions, scope)
	}
	for _, rules := range d.processes {
		name := "(" + strings.ReplaceAll(namesOf(rules, nil), ", ", " or ") + ")"
		conditions, scope := d.perActor(name, rules)
		add(name, false, conditions, scope)
	}
	live.Assumes = strings.Join(assumed, ", ")
	if assumed == nil {
		live.Assumes = "no action is fair, so a behaviour may stop at any time"
	}
	return live
}

// conditionOf returns a condition that a step of any of the rules meets, if it is among steps.
func conditionOf(name string, steps contract.StepSet, rules ...*Rule) contract.Fairness {
	for _, r := range rules {
		steps.Actions = append(steps.Actions, contract.ActionID(r.id))
	}
	return contract.Fairness{Name: name, Steps: []contract.StepSet{steps}}
}

// perArgument returns a condition for each fixed argument of an action.
func perArgument(r *Rule) (conditions []contract.Fairness) {
	for n := range uint32(r.fixedArguments) {
		conditions = append(conditions, conditionOf(r.Label(n), contract.StepSet{Mask: 1<<32 - 1, Args: n}, r))
	}
	return conditions
}

// perActor returns a condition for each actor that may take one of the actions, and describes that scope.
func (d *Definition) perActor(name string, rules []*Rule) (conditions []contract.Fairness, scope string) {
	if !rules[0].hasActor || len(d.actorNames) == 0 {
		return []contract.Fairness{conditionOf(name, contract.StepSet{}, rules...)}, ""
	}
	for actor, actorName := range d.actorNames {
		if slices.ContainsFunc(rules, func(r *Rule) bool { return r.takesFor(actor) }) {
			conditions = append(conditions, conditionOf(name+" by "+actorName, contract.StepSet{Processes: []int{actor}}, rules...))
		}
	}
	return conditions, " for each actor"
}

// perLink returns a condition for each pair of a sender and a receiver.
func (d *Definition) perLink(r *Rule) (conditions []contract.Fairness) {
	for to, receiver := range d.actorNames {
		if !r.takesFor(to) {
			continue
		}
		link := func(from uint32, sender string) contract.Fairness {
			steps := contract.StepSet{Processes: []int{to}, Mask: otherSenders, Args: from}
			return conditionOf(r.name+" from "+sender+" to "+receiver, steps, r)
		}
		for from, sender := range d.actorNames {
			conditions = append(conditions, link(uint32(from), sender))
		}
		conditions = append(conditions, link(otherSenders, "nobody"))
	}
	return conditions
}

// concludeLiveness adds the assumptions and warnings to the result of a liveness run.
func (d *Definition) concludeLiveness(r *liveness.Result, violates func([]contract.Fairness) bool) {
	if r.Status != report.Holds && r.Status != report.Violated {
		return
	}
	var f findings
	f.warn(d.scopeWarnings(r.Status == report.Violated, violates)...)
	if r.Status == report.Holds {
		d.addStepFindings(&f)
		for _, rule := range d.unstatedRefusals(true) {
			f.warn(refusalWarning(rule, ""))
		}
		f.warn(d.reachedAtOnce(r.Properties)...)
	}
	r.Assumptions, r.Warnings = f.answers(d)
	if objection := report.Objection(r.Warnings); objection != "" && r.Status == report.Holds {
		r.Status, r.Vacuity = report.Vacuous, objection
	}
}

// scopeWarnings names the fair actions without a declared scope, if the other scope gives another verdict. Neither
// scope implies the other, so that can turn a pass into a violation and a violation into a pass.
func (d *Definition) scopeWarnings(violated bool, violates func([]contract.Fairness) bool) (warnings []Warning) {
	unscoped := slices.DeleteFunc(slices.Clone(d.rules), func(r *Rule) bool { return !r.fair || r.scope != 0 || !r.hasAlternatives() })
	changes := func(rules ...*Rule) bool { return violates(d.fairness(rules...).Fair) != violated }
	decisive := slices.DeleteFunc(slices.Clone(unscoped), func(r *Rule) bool { return !changes(r) })
	if len(decisive) == 0 && len(unscoped) > 1 && changes(unscoped...) {
		decisive = unscoped
	}
	other := "a property is violated"
	if violated {
		other = "the properties hold"
	}
	for _, r := range decisive {
		warnings = append(warnings, Warning{
			Finding: fmt.Sprintf("the fairness of %s forces a step with each argument, such as %s; if any argument will do, %s", r.nameAndSite(), r.Label(0), other),
			Remedy:  "After Fair, call AnyArgument if the arguments are alternatives or outcomes, or PerArgument if each must get its turn",
		})
	}
	return warnings
}

// reachedAtOnce names the properties of the form Eventually that say nothing about any step.
func (d *Definition) reachedAtOnce(checked []liveness.PropertyResult) (warnings []Warning) {
	w := d.NewWorker()
	for _, p := range d.liveness {
		isChecked := slices.ContainsFunc(checked, func(c liveness.PropertyResult) bool { return c.Name == p.Name })
		lacksGoal := func(state string) bool { return w.atoms(stringBytes(state))&p.Q == 0 }
		if p.Form == contract.Eventually && isChecked && !slices.ContainsFunc(d.starts, lacksGoal) {
			warnings = append(warnings, Warning{
				Name:    p.Name + " at once",
				Finding: "the goal of " + p.Name + " is true in every initial state, so Eventually claims nothing about later ones",
				Remedy:  "use Stabilizes or LeadsTo",
			})
		}
	}
	return warnings
}
