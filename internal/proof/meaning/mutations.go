package meaning

import "github.com/quorate/quorate/spec/kraft"

// Mutations each change one rule to break one step of the proof. They are not among those of package models, because they
// are no known bugs, or a model catches them by another property.
var Mutations = []kraft.Mutation{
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
