package tables

import (
	"go/ast"
	"path"
	"slices"
	"strings"
)

// draft is a file kip*.go, with the names that it declares.
type draft struct {
	File string
	// Switches and Budgets enable it. It has each switch that its code reads, even if another draft declares that.
	Switches, Budgets []string
	Actions           []string
	// Properties has the numbers of its properties.
	Properties []int
}

// Drafts returns the drafts, in the order of their files.
func (p *protocol) Drafts() (list []*draft) {
	for _, file := range p.parsed {
		if p.isOfKIP(file) {
			list = append(list, p.draftIn(file))
		}
	}
	return list
}

func (p *protocol) draftIn(file *ast.File) *draft {
	name := p.fileOf(file)
	d := &draft{File: path.Base(name)}
	for _, s := range p.Switches {
		if s.OfKIP && (slices.Contains(s.files, name) || mentions(file, s.Field)) {
			d.Switches = append(d.Switches, s.Field)
		}
	}
	for _, b := range p.Budgets {
		if b.OfKIP && slices.Contains(b.files, name) {
			d.Budgets = append(d.Budgets, b.Field)
		}
	}
	for _, a := range p.Actions {
		if p.fileOf(a.fn) == name {
			d.Actions = append(d.Actions, a.Name)
		}
	}
	for i, q := range p.Properties {
		if p.fileOf(q.at) == name {
			d.Properties = append(d.Properties, i)
		}
	}
	return d
}

func mentions(code ast.Node, name string) bool {
	for n := range ast.Preorder(code) {
		if used, ok := n.(*ast.Ident); ok && used.Name == name {
			return true
		}
	}
	return false
}

// readTimer reads "timer", which keeps the fixed schedules from taking an action before the replica's timer has expired.
func (p *protocol) readTimer(d directive) {
	if a := p.actionOf(d.on); a != nil && a.OfKIP && a.Handles == "" {
		a.IsTimed = true
	} else {
		p.refuse(d, "//spec:timer belongs in the comment of a draft's action that handles no message")
	}
}

// readSentence reads "says WORDS".
func (p *protocol) readSentence(d directive) {
	_, words, _ := strings.Cut(d.Text, " ")
	if a := p.actionOf(d.on); a != nil && strings.TrimSpace(words) != "" {
		a.Sentence = strings.TrimSpace(words)
	} else {
		p.refuse(d, "write //spec:says WORDS in the comment of an action. In a counterexample, the words follow the replica's name")
	}
}

// IsNamed reports whether recordings have a field of Replica or Msg by its name, as they have each one that a draft adds.
func IsNamed(structType, field string) bool {
	return inEvents[structType] != nil && !slices.Contains(inEvents[structType], field)
}
