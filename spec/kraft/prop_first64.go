package kraft

import "github.com/quorate/quorate/checker/contract"

// The names in this file cover only the first 64 properties. They serve the callers that keep properties in one word.

// Properties lists the first 64 of [AllProperties].
var Properties = AllProperties[:64:64]

// CheckOne is [ViolatedBy] for the first 64 properties.
func CheckOne(r *Replica, g *Ghost) contract.Props { return ViolatedBy(r, g).First }

// CheckPair is [ViolatedByPair] for the first 64 properties.
func CheckPair(a, b *Replica) contract.Props { return ViolatedByPair(a, b).First }

// Observe is [Ghost.Violated] for the first 64 properties, followed by [Ghost.Note], for a step of replica who.
func (g *Ghost) Observe(q Quorum, replicas []*Replica, who int, old *Replica) contract.Props {
	bad := g.Violated(q, replicas, old, replicas[who])
	g.Note(q, replicas, old, replicas[who])
	return bad.First
}
