package main

// This file writes TLC's configuration for a model of partition leadership.

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/spec/designs/leadership"
)

// onlyInGo lists the fields of a model for which the TLA+ version has no constant. That version has only Kafka's rules, a fixed
// replication factor, the exemptions of the properties, and followers that fetch in one step.
var onlyInGo = []string{
	"Followers", "Delays", "TruncatesOnFetch", "Resizes", "KeepsOffline", "Resumes", "Strict", "Spare",
	"EnablesELR", "LosesDirectories",
}

// leadershipModel returns the named partition leadership model, or nil if the TLA+ version does not have it.
func leadershipModel(name string) *leadership.Model {
	for i := range leadership.Models {
		m := &leadership.Models[i]
		changesReplicas := m.Resizes || m.Spare > 0
		changesRules := m.Followers || m.KeepsOffline || m.Strict || m.EnablesELR || m.LosesDirectories
		if m.Name == name && !changesReplicas && !changesRules {
			return m
		}
	}
	return nil
}

// leadershipConfig returns TLC's configuration for a leadership model, like tlcInput. Each field is a constant of
// the TLA+ version.
func leadershipConfig(m *leadership.Model, property, override string) string {
	var b strings.Builder
	b.WriteString("CONSTANTS\n")
	v := reflect.ValueOf(*m)
	for i := range v.NumField() {
		name := v.Type().Field(i).Name
		switch f := v.Field(i).Interface().(type) {
		case string:
		case leadership.Set:
			if f == 0 {
				f = 1<<m.Brokers - 1
			}
			var ids []string
			for id := range int8(m.Brokers) {
				if f.Has(id) {
					ids = append(ids, fmt.Sprint(id))
				}
			}
			fmt.Fprintf(&b, "  %s = {%s}\n", name, strings.Join(ids, ", "))
		default:
			if !contains(words, name) && !contains(onlyInGo, name) {
				fmt.Fprintf(&b, "  %s = %s\n", name, value(f))
			}
		}
	}
	if override != "" {
		fmt.Fprintf(&b, "  %s\n", override)
	}
	b.WriteString("SPECIFICATION Spec\nCHECK_DEADLOCK FALSE\n")
	for _, p := range leadership.Properties {
		if property == p.Name || property == "" && p.Kind == checker.Invariant && p.Name != "ConsumedSurvives" && m.Unsafe == "" {
			fmt.Fprintf(&b, "INVARIANT %s\n", p.Name)
		}
	}
	return b.String()
}
