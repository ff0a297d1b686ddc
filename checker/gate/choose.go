package gate

// This file finds the models of modules by name.

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// Cases returns the cases for the modules' models, and for their model families, which run only if they are named.
func Cases(modules []*module.Module) (list, families []*Case) {
	for _, m := range modules {
		for i := range m.Models {
			list = append(list, Of(&m.Models[i]))
		}
		for i := range m.Families {
			families = append(families, Of(&m.Families[i]))
		}
	}
	return list, families
}

// Find returns the case for the named model.
func Find(modules []*module.Module, name string) (*Case, error) {
	models, families := Cases(modules)
	list, err := Matching([]string{name}, models, families)
	if err != nil {
		return nil, err
	}
	if len(list) != 1 {
		return nil, fmt.Errorf("%q matches %d models; want exactly one", name, len(list))
	}
	return list[0], nil
}

// Matching returns the cases that match the given names or patterns, in the order of names and without duplicates.
// The cases in others match only their exact names.
func Matching(names []string, list, others []*Case) ([]*Case, error) {
	var out []*Case
	for _, name := range names {
		if name == "" {
			return nil, errors.New("-model needs the name of a model")
		}
		if name == "all" {
			name = "*"
		}
		before, known := len(out), []string{}
		for i, e := range slices.Concat(list, others) {
			ok, err := path.Match(name, e.Name)
			if err != nil {
				return nil, fmt.Errorf("-model %s: %w", name, err)
			}
			if (ok && i < len(list) || e.Name == name) && !slices.Contains(out, e) {
				out = append(out, e)
			}
			known = append(known, e.Name)
		}
		if len(out) == before && !slices.ContainsFunc(out, func(e *Case) bool { return e.Name == name }) {
			return nil, unknownModel(name, known)
		}
	}
	return out, nil
}

// maxListed is the largest number of models that an error lists.
const maxListed = 100

func unknownModel(name string, known []string) error {
	if len(known) <= maxListed {
		return report.Unknown("model", name, known)
	}
	return fmt.Errorf("unknown model %q%s The command models lists the names", name, cmp.Or(report.NearestOf(name, known), "."))
}
