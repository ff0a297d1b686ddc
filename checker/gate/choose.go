package gate

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// Cases are the models of modules, and those that are known by name only.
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

// Find returns the model of that name.
func Find(modules []*module.Module, name string) (*Case, error) {
	models, families := Cases(modules)
	list, err := Matching([]string{name}, models, families)
	if err != nil {
		return nil, err
	}
	if len(list) != 1 {
		return nil, fmt.Errorf("%q is %d models; want one", name, len(list))
	}
	return list[0], nil
}

// Matching returns the models with these names, or whose names match these patterns,
// each once, in the order in which they were asked for. Others are known by name only.
func Matching(names []string, list, others []*Case) ([]*Case, error) {
	var out []*Case
	for _, name := range names {
		if name == "" {
			return nil, errors.New("-model wants the name of a model")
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
			return nil, report.Unknown("model", name, known)
		}
	}
	return out, nil
}
