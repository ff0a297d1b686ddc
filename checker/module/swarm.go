package module

// This file describes the random models of a module.

import "slices"

// Swarm describes random models that combine all features of a module, at sizes that no exhaustive search reaches.
type Swarm struct {
	// Base names the model whose constants the features change.
	Base string
	// Features lists the alternatives of each feature, from the smallest to the largest. An alternative has
	// constants as NAME=VALUE, separated by spaces, and overrides those of earlier features. One that is listed
	// twice is drawn twice as often.
	Features [][]string
	// Models is the number of models in a default run. Each gets Behaviours random walks of at most Depth steps.
	Models, Behaviours, Depth int
	// Weights multiplies the probability of the named actions, in the models that have them.
	Weights map[string]float64
	// Small lists models that are explored exhaustively after the walks, to check progress in states that walks rarely
	// reach. Only their Base and Set are used.
	Small []Derived
}

// Choice holds the number of one alternative for each feature of a swarm.
type Choice []int

// Settings returns the constants of a choice, each once.
func (s *Swarm) Settings(c Choice) (list []Setting) {
	for i, alternatives := range s.Features {
		for _, set := range Settings(alternatives[c[i]]) {
			list = append(slices.DeleteFunc(list, func(old Setting) bool { return old.Name == set.Name }), set)
		}
	}
	return list
}
