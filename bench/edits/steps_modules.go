package main

// This file finds the edits that change a step of a model, for the modules other than KRaft. Their state types are
// private, so the edited program patches a hook into the checker, which passes their steps as values of type any.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/bench/edits/on"
	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/internal/shared/overlay"
	"github.com/quorate/quorate/internal/shared/planted"
)

// stepsFile is the file through which a module passes its specification to the checker. The edited program patches it to
// pass the specification through on.Watch.
const stepsFile = "checker/module/subject.go"

// addStepHook inserts the step hook into stepsFile.
func addStepHook(files overlay.Files, root string) error {
	const plain = "func Plain[S any](s checker.Spec[S]) Subject {"
	err := planted.Apply(files, root, []planted.Edit{
		{File: stepsFile, Old: "import (", New: "import (\n\"github.com/quorate/quorate/bench/edits/on\""},
		{File: stepsFile, Old: plain, New: plain + " s = on.Watch(s)"},
	})
	if err != nil {
		return fmt.Errorf("cannot add the step hook: %w", err)
	}
	return nil
}

// exploreModule returns the baseline of a model, for the edits from after+1 to last.
func exploreModule(model *module.Model, after, last int) (*baseline, error) {
	const sampleOneIn = 10 // the share of states that are compared after the first alwaysCompared

	called := map[int]bool{}
	on.Called, on.Watching = called, true
	defer func() { on.Watching = false }()
	run, err := model.New(module.Variant{})
	if err != nil {
		return nil, err
	}
	on.Called = nil

	changing := map[int]bool{}
	compare := func(edit int, differs func() bool) {
		if after < edit && edit <= last && !changing[edit] && differsUnder(edit, differs) {
			changing[edit] = true
		}
	}
	rebuilt := map[int]any{} // the specification under each edit of a function that runs while it is built
	for edit := range called {
		compare(edit, func() bool {
			_, err := model.New(module.Variant{})
			rebuilt[edit] = on.Spec
			return err != nil
		})
	}

	calledInSearch := called
	if after > 0 {
		calledInSearch = nil // the first batch has already recorded every call
	}
	states := 0
	on.Called = calledInSearch
	on.Compare = func(spec any, stepsOf func(spec any) []any) {
		states++
		if states > alwaysCompared && states%sampleOneIn != 0 {
			return
		}
		concerned := map[int]bool{}
		on.Called = concerned
		want := stepsOf(spec)
		on.Called = nil
		for edit := range rebuilt {
			concerned[edit] = true
		}
		for edit := range concerned {
			called[edit] = true
			compare(edit, func() bool { return !sameSet(stepsOf(cmp.Or(rebuilt[edit], spec)), want) })
		}
		on.Called = calledInSearch
	}
	res, err := run.Run(checker.Options{Workers: 1, KeepGoing: model.Unsafe != ""})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", model.Name, err)
	}
	b := baselineOf(model, res)
	b.Called, b.Changing = slices.Sorted(maps.Keys(called)), slices.Sorted(maps.Keys(changing))
	return b, nil
}

// sameSet reports whether two lists have the same steps, ignoring order and duplicates.
func sameSet(a, b []any) bool {
	within := func(a, b []any) bool {
		return !slices.ContainsFunc(a, func(x any) bool { return !slices.Contains(b, x) })
	}
	return slices.Equal(a, b) || within(a, b) && within(b, a)
}
