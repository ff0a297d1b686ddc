package main

import (
	"slices"

	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/models"
)

// proofOnlyMutations each change one rule to break one step of a proof. They are not among
// [models.Mutations], because they are not known bugs or a model catches them by another property.
var proofOnlyMutations = []kraft.Mutation{
	{
		ID: "vote-taken-back", Title: "a voter that is asked again forgets its earlier vote",
		Override: func(r *kraft.Rules) {
			r.MayGrant = func(_ *kraft.Ctx, r *kraft.Replica, m *kraft.Msg) bool {
				if !m.PreVote {
					r.Election.Voted = kraft.Nobody
				}
				return true
			}
		},
	},
	{
		ID: "vote-before-leader", Title: "a replica that stood comes back as candidate although it knows the leader (docs/findings.md)",
		Override: func(r *kraft.Rules) {
			clean := r.RoleAtStart
			r.RoleAtStart = func(c *kraft.Ctx, r *kraft.Replica) kraft.Role {
				if r.Election.Voted == r.ID && r.Election.Leader != r.ID && c.IsVoter(r) {
					return kraft.Candidate
				}
				return clean(c, r)
			}
		},
	},
	{
		ID: "fetch-states-own-epoch", Title: "a fetch states the epoch that the replica is in, not that of its last record",
		Override: func(r *kraft.Rules) {
			r.FetchFrom = func(r *kraft.Replica) (kraft.Offset, kraft.Epoch) { return r.Log.End(), r.Election.Epoch }
		},
	},
	{
		ID: "truncation-too-deep", Title: "a follower that has diverged cuts its whole log",
		Override: func(r *kraft.Rules) {
			r.TruncationPoint = func(*kraft.Replica, *kraft.Msg) kraft.Offset { return 0 }
		},
	},
}

// proofMutations returns every mutation of spec/kraft that -refine accepts.
func proofMutations() []kraft.Mutation { return slices.Concat(models.Mutations, proofOnlyMutations) }

// proofMutationNamed finds one of [proofMutations] by its id.
func proofMutationNamed(id string) (*kraft.Mutation, bool) {
	if mu, ok := models.MutationNamed(id); ok {
		return mu, true
	}
	return module.Named(proofOnlyMutations, func(mu *kraft.Mutation) bool { return mu.ID == id })
}
