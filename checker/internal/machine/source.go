package machine

// This file refuses a model in whose functions Go itself makes a choice, such as the order of a map. Package source finds
// those places. It is a part of Build, so it precedes every search, simulation and validation.

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"

	"github.com/quorate/quorate/checker/internal/source"
)

// Declare notes the functions that the user has passed to its caller, so that Build reads their source.
func (d *Definition) Declare(functions ...any) {
	if d.built { // The declaration itself will panic.
		return
	}
	var stack [64]uintptr
	declared := source.Declaration{Stack: slices.Clone(stack[:runtime.Callers(2, stack[:])])}
	for _, f := range functions {
		if v := reflect.ValueOf(f); v.Kind() == reflect.Func && !v.IsNil() {
			declared.Functions = append(declared.Functions, v.Pointer())
		}
	}
	d.declared = append(d.declared, declared)
}

// checkSource fails the definition for each choice that it has not answered with Assume.
func (d *Definition) checkSource() {
	found, unread := source.Find(d.declared)
	var warnings []Warning
	for _, f := range found {
		warnings = append(warnings, Warning{Name: f.Name, Finding: f.Problem, Remedy: f.Remedy, OnlyIfStrict: f.IsAssumption})
	}
	if unread != nil {
		warnings = append(warnings, Warning{
			Name:    "unread source",
			Finding: fmt.Sprintf("Go maps, random numbers and the clock were only tested by repeats (%v)", unread),
			Remedy:  "build the program again and run it in its module, with the go command in PATH",

			OnlyIfStrict: true,
		})
	}
	var unanswered []string
	d.ofSource, unanswered = d.Answer(warnings...)
	for _, r := range d.refinements {
		for _, assumption := range r.abstract.ofSource {
			if !slices.Contains(d.ofSource, assumption) {
				d.ofSource = append(d.ofSource, assumption)
			}
		}
	}
	for _, text := range unanswered {
		d.Fail("%s", text)
	}
}

// SourceAssumptions returns the choices of Go that the model has answered, and the source that could not be read.
func (d *Definition) SourceAssumptions() []string { return d.ofSource }
