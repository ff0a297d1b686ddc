package creation

import "slices"

// A script may format a new disk as the only voter, as it did the first one. That node would lead with an empty log, and the
// other voters would follow its node id. So an only voter without records or floor first asks the nodes that it lists.
// It stores a refusal, because a service manager restarts it until its peers happen to be silent.

// Listing is how the voter set of a running node lists the node that asks.
type Listing uint8

// The listings.
const (
	Unlisted       Listing = iota // also the answer of another cluster
	OnlyVoter                     // as the node sees itself
	OtherDirectory                // its node id has another directory id
	AmongVoters                   // it has led before, or there would be no other voter
)

// MayLead reports whether an only voter without records may start. Silence is no objection, since the first voter of a new
// quorum usually starts alone.
func (r *Rules) MayLead(s *Survey) bool {
	if s.WasRefused && !r.ForgetsRefusal {
		return false
	}
	objects := func(a Answer) bool {
		return a.Listing == OtherDirectory || a.Listing == AmongVoters && !r.ComparesOnlyDirectories
	}
	return r.LeadsUnasked || !slices.ContainsFunc(s.Answers, objects)
}

// listing returns how node j lists node i, which was formatted by hand. All nodes that hold a cluster are its voters.
func (s *State) listing(i, j int) Listing {
	switch {
	case s.Nodes[j].Disk != InCluster || s.Nodes[j].Cluster != s.Nodes[i].Cluster:
		return Unlisted
	case s.Nodes[i].Disk == StandaloneSameID:
		return AmongVoters
	}
	return OtherDirectory
}

// reachedHolder reports whether a node that holds the former cluster of node i has answered it.
func (s *State) reachedHolder(i int) bool {
	return slices.ContainsFunc(s.Nodes[i].Round[:], func(a Answer) bool { return a.Listing != Unlisted })
}

func (d Disk) isStandalone() bool { return d == Standalone || d == StandaloneSameID || d == Refused }
