package module

// This file selects the models and mutations of a module by topic.

import "slices"

// Topics returns the [Model.Topic] of the module's models, each once, except for the module's own name.
func (m *Module) Topics() (topics []string) {
	for i := range m.Models {
		if t := m.Models[i].Topic; t != "" && t != m.Name && !slices.Contains(topics, t) {
			topics = append(topics, t)
		}
	}
	return topics
}

// OfTopics returns the part of the module that has the models of some topics, and the mutations that those catch. It
// returns nil if there is no such model, and m itself if there is no other.
func (m *Module) OfTopics(topics []string) *Module {
	part := *m
	part.Models = slices.DeleteFunc(slices.Clone(m.Models), func(x Model) bool { return !slices.Contains(topics, x.Topic) })
	switch len(part.Models) {
	case 0:
		return nil
	case len(m.Models):
		return m
	}
	part.Mutations = slices.DeleteFunc(slices.Clone(m.Mutations), func(mu Mutation) bool {
		_, ok := part.ModelNamed(mu.Model)
		return !ok
	})
	part.Partial, part.Lives, part.Swarm, part.Walks, part.Refine = true, nil, nil, nil, nil
	return &part
}
