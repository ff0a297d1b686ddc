package main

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

// oneIn is the sampling interval: after the first states, steps are compared in one state out of oneIn.
const oneIn = 10

// steps explores a model. It records the edits whose functions the model calls, and which of the edits numbered
// after+1 to last change a step.
func steps(model *module.Model, after, last int) (*reach, error) {
	called := map[int]bool{}
	on.Met, on.Watching = called, true
	defer func() { on.Watching = false }()
	run, err := model.New(module.Variant{})
	if err != nil {
		return nil, err
	}
	on.Met = nil
	made, differ := map[int]any{}, map[int]bool{} // the specification built with each edit of its rules
	under := func(n int, differs func() bool) {
		if n <= after || n > last || differ[n] {
			return
		}
		on.Edit = n
		defer func() {
			on.Edit = 0
			if recover() != nil {
				differ[n] = true
			}
		}()
		if differs() {
			differ[n] = true
		}
	}
	for n := range called {
		under(n, func() bool {
			_, err := model.New(module.Variant{})
			made[n] = on.Spec
			return err != nil
		})
	}
	asked, all := 0, called
	if after > 0 {
		all = nil // the first batch has already recorded every call
	}
	on.Met = all
	on.Beside = func(spec any, take func(spec any) []any) {
		asked++
		if asked > often && asked%oneIn != 0 {
			return
		}
		on.Met = map[int]bool{}
		want, met := take(spec), on.Met
		on.Met = nil
		for n := range made {
			met[n] = true
		}
		for n := range met {
			called[n] = true
			under(n, func() bool { return !sameSet(take(cmp.Or(made[n], spec)), want) })
		}
		on.Met = all
	}
	res, err := run.Run(checker.Options{Workers: 1, KeepGoing: model.Unsafe != ""})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", model.Name, err)
	}
	r := reachOf(model, slices.Sorted(maps.Keys(differ)), res)
	r.Called = slices.Sorted(maps.Keys(called))
	return r, nil
}

// sameSet reports whether two lists have the same steps, ignoring order and duplicates.
func sameSet(a, b []any) bool {
	within := func(a, b []any) bool {
		return !slices.ContainsFunc(a, func(x any) bool { return !slices.Contains(b, x) })
	}
	return slices.Equal(a, b) || within(a, b) && within(b, a)
}
