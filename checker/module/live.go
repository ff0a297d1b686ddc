package module

// This file has the models whose liveness is checked.

import (
	"fmt"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/liveness"
)

// Live is a model whose liveness properties are checked under the assumptions of its Liveness.
type Live struct {
	// Name is the name of the underlying model: one of the module's models, with constants set.
	Name, Why string
	Model     string
	Set       []Setting
	Liveness  *contract.Liveness
	// Mutations lists the module's mutations that this model catches with a lasso.
	Mutations []LiveMutation
	Pin       LivePin
	// Deep marks a large model, which the command check runs only with -deep.
	Deep bool
	// New is set for a live model that is a separate system. It builds the model with the given constants and,
	// unless it is empty, the mutation.
	New func(set []Setting, mutation string) (Subject, error)
}

// LivePin holds the expected counts of a live model: states, states in the suffix, and fair components.
type LivePin struct{ Distinct, Suffix, Fair uint64 }

// LiveMutation is a mutation that violates the liveness property Property. Its counterexample is a lasso with Stem
// steps before a repeating Cycle. A Cycle of 0 means that the behaviour stutters forever.
type LiveMutation struct {
	ID, Property string
	Stem, Cycle  int
}

// LiveModels returns the live models that the module lists. If it lists none, LiveModels returns the models whose
// specifications declare liveness properties.
func (m *Module) LiveModels() (list []Live) {
	if len(m.Lives) > 0 {
		return m.Lives
	}
	for i := range m.Models {
		model := &m.Models[i]
		if model.made == nil {
			continue
		}
		s, err := model.made(Variant{})
		if err == nil && s.live == nil {
			break // all models have the same type
		}
		if err == nil && s.ownLiveness != nil && model.Unsafe == "" {
			list = append(list, Live{Name: model.Name, Why: model.Why, Model: model.Name})
		}
	}
	return list
}

// RunLive checks a live model, with the given mutation if it is not empty.
func (m *Module) RunLive(l *Live, mutation string, opt checker.Options) (*liveness.Result, error) {
	s, err := m.live(l, mutation)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", l.Name, err)
	}
	if s.live == nil {
		return nil, fmt.Errorf("%s: %s has no predicates for liveness", l.Name, m.Name)
	}
	res, err := s.live(l.Liveness, opt)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", l.Name, err)
	}
	res.Spec = l.Name // use the live model's name, since several live models may share one model
	return res, nil
}

// RunLive checks a variant of the model itself against the properties of a live model that is based on it.
func (m *Model) RunLive(l *Live, v Variant, opt checker.Options) (*liveness.Result, error) {
	s, err := m.made(v)
	if err != nil {
		return nil, err
	}
	if s.live == nil {
		return nil, fmt.Errorf("%s: %s has no predicates for liveness", l.Name, m.module.Name)
	}
	return s.live(l.Liveness, opt)
}

func (m *Module) live(l *Live, mutation string) (none Subject, err error) {
	if l.New != nil {
		return l.New(l.Set, mutation)
	}
	model, ok := m.ModelNamed(l.Model)
	if !ok {
		return none, fmt.Errorf("%s has no model %q", m.Name, l.Model)
	}
	if model, err = model.Set(l.Set); err != nil {
		return none, err
	}
	return model.made(Variant{Mutation: mutation})
}

// LivePinOf returns the pinned counts of a result.
func LivePinOf(r *liveness.Result) LivePin {
	return LivePin{Distinct: r.Distinct, Suffix: r.Suffix, Fair: r.Fair}
}
