package tables

import (
	"go/ast"
	"slices"
	"strconv"
	"strings"
)

// This file reads the parameters of actions, and derives the values of those that package system does not choose. One that nothing
// chooses would always be zero, and a model could hold only because of that.

// ofAnyReplica lists the parameters for which a model offers each of its replicas, in every combination.
var ofAnyReplica = []string{"Dst", "Voter"}

// readParameter reads a parameter of an action after r. It is the message, the outbox, all of Args, or a field of Args by its name.
func (p *protocol) readParameter(a *action, parameter parameter) {
	value := map[string]string{"Msg": "m", "Outbox": "out", "Args": "a"}[parameter.typeName]
	switch field := upperFirst(parameter.name); {
	case value == "m" && a.Handles == "":
		p.refuse(a.fn, "only HandleKINDRequest and HandleKINDResponse take m *Msg")
	case value != "":
	case parameter.name == "_":
		p.refuse(a.fn, "%s has a parameter that it does not use: delete it", a.Name)
	case p.args[field] == "":
		p.refuse(a.fn, "the parameter %s of %s is no field of Args: add %s %s at the end of that struct", parameter.name, a.Name, field, parameter.typeName)
	case p.args[field] != parameter.typeName:
		p.refuse(a.fn, "the parameter %s of %s must have the type %s, like the field %s of Args", parameter.name, a.Name, p.args[field], field)
	default:
		value = "a." + field
		a.addParameter(field, a.fn)
	}
	a.Arguments += ", " + value
}

func (a *action) addParameter(field string, at ast.Node) {
	if a.readAt[field] == nil {
		a.Params, a.readAt[field] = append(a.Params, field), at
	}
}

// readFieldsOfArgs notes the fields that an action reads, if it takes all of Args.
func (p *protocol) readFieldsOfArgs(a *action) {
	p.reach(a.fn, func(in *ast.FuncDecl, n ast.Node) {
		if field, ok := strings.CutPrefix(member(in, n), "Args."); ok {
			a.addParameter(field, n)
		}
	})
	isField := func(name string) bool { return p.args[name] != "" }
	for _, use := range p.hiddenUses(a.fn, "Args", isField) {
		p.refuse(use, "cannot tell which parameters %s reads through %s: name each in its signature, as in upTo Offset", a.Name, use.Name)
	}
}

// offer is the entry of an action in the table offers of package system.
type offer struct {
	// chosen has the parameters that the entry says it chooses, and left those that stay zero for a stated reason.
	chosen, left []string
	// hasParams is set if the entry lists values.
	hasParams bool
	// isOrdered is set if package system takes the action by its name, and so chooses no parameter by itself.
	isOrdered bool
}

// readOffers returns that table, by the names of the actions.
func (p *protocol) readOffers() map[string]offer {
	offers := map[string]offer{}
	table, _ := p.declared["offers"].(*ast.ValueSpec)
	if table == nil {
		return offers
	}
	for n := range ast.Preorder(table) {
		entry, ok := n.(*ast.KeyValueExpr)
		if !ok || !strings.HasPrefix(p.code(entry.Key), "kraft.Action") {
			continue
		}
		var o offer
		for n := range ast.Preorder(entry.Value) {
			setting, ok := n.(*ast.KeyValueExpr)
			if !ok {
				continue
			}
			value := p.code(setting.Value)
			names, _ := strconv.Unquote(value) // anything but a literal names no parameter
			switch typeName(setting.Key) {
			case "ordered":
				o.isOrdered = value == "true"
			case "params":
				o.hasParams = value != "nil"
			case "chooses":
				o.chosen = strings.Fields(names)
			case "leaves":
				o.left = strings.Fields(names)
			}
		}
		offers[strings.TrimPrefix(p.code(entry.Key), "kraft.Action")] = o
	}
	return offers
}

// choice is a parameter with all values of its type that mean something to a replica, or else with those of a range.
type choice struct {
	Field, Type string
	HasRange    bool
	From, To    int
}

var (
	// derivedTypes lists the types that need no range. runner.Choice has their values.
	derivedTypes = strings.Fields("ID Set bool Offset Epoch")
	// reservedArgs lists the fields of Args that the checker itself interprets, whatever the action is.
	reservedArgs = strings.Fields("Dst Voter Park Count OmitLeader")
)

// readRange reads "range PARAMETER FROM TO".
func (p *protocol) readRange(d directive) {
	a := p.actionOf(d.on)
	if a == nil || len(d.words) != 3 || a.readAt[upperFirst(d.words[0])] == nil {
		p.refuse(d, "write //spec:range PARAMETER FROM TO in the comment of an action that has this parameter")
		return
	}
	field := upperFirst(d.words[0])
	from, fromErr := strconv.ParseUint(d.words[1], 10, 7)
	to, toErr := strconv.ParseUint(d.words[2], 10, 7)
	switch {
	case fromErr != nil || toErr != nil || from > to:
		p.refuse(d, "a range has two numbers from 0 to 127, the smaller one first")
	case slices.Contains(derivedTypes, p.args[field]):
		p.refuse(d, "a parameter of the type %s needs no range: limit it with a guard", p.args[field])
	default:
		a.Choices = append(a.Choices, &choice{field, p.args[field], true, int(from), int(to)})
	}
}

// deriveChoices completes the choices of each action, and refuses a parameter that still has no values.
func (p *protocol) deriveChoices() {
	offers := p.readOffers()
	for _, a := range p.Actions {
		o := offers[a.Name]
		hasValues := o.hasParams || p.hasCaseFor(a)
		for _, name := range a.Params {
			isListed := slices.Contains(o.chosen, name)
			isPeer := !o.isOrdered && slices.Contains(ofAnyReplica, name) && !isListed
			switch {
			case isPeer, isListed && hasValues, slices.Contains(o.left, name):
			case isListed, slices.Contains(reservedArgs, name):
				p.refuse(a.readAt[name], "no model chooses the parameter %s of %s, so it would always be zero: use another field of Args, "+
					"or give the action params and chooses in spec/%s", name, a.Name, offersFile)
			case slices.Contains(derivedTypes, p.args[name]):
				a.Choices = append(a.Choices, &choice{Field: name, Type: p.args[name]})
			case find(a.Choices, func(c *choice) bool { return c.Field == name }) == nil:
				p.refuse(a.readAt[name], "no model chooses the parameter %s of %s, so it would always be zero: "+
					"write //spec:range %s FROM TO", name, a.Name, lowerFirst(name))
			}
		}
	}
}

// hasCaseFor reports whether System.chosen lists the values of an action's parameters itself.
func (p *protocol) hasCaseFor(a *action) bool {
	chosen := p.byName["System.chosen"]
	return chosen != nil && slices.ContainsFunc(slices.Collect(ast.Preorder(chosen)), func(n ast.Node) bool {
		selector, ok := n.(*ast.SelectorExpr)
		return ok && selector.Sel.Name == "Action"+a.Name
	})
}
