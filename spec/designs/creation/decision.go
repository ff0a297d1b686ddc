// Package creation specifies how nodes with empty directories create a cluster, or join one. It is the design of
// impl/internal/supervisor, for kraftd and for embedded nodes.
//
// An empty directory is either new, or replaces a lost disk. The node cannot tell, so it surveys the addresses in its
// configuration, in rounds. The answers of a round arrive at different times, and may be stale when it decides. Nodes
// restart, lose their disks, and may have different lists or the same id. A directory may also be emptied while its
// process runs, or be formatted by hand (founder.go).
//
// The founders are the first voters: all nodes of a static quorum, or the node with the lowest id. Read [Rules.MayCreate]
// first, and then the steps in system.go. The log is abstract: a node holds a cluster from its first vote or record on.
package creation

// Stage is what a node answers about itself.
type Stage uint8

// The stages.
const (
	Silent  Stage = iota // it does not answer
	Empty                // its replica has not run on this disk
	Running              // it is part of a cluster
)

// Process identifies one wait of an empty node. A node that is empty again has another one.
type Process uint8

// Processes is a set of processes.
type Processes uint32

// MaxProcesses bounds the numbers of processes.
const MaxProcesses = 32

// Has reports whether p is in the set.
func (s Processes) Has(p Process) bool { return s>>p&1 == 1 }

// Answer is the result of asking one address.
type Answer struct {
	// Founders are the founders according to the node's own last complete round, or none.
	Founders Processes
	Stage    Stage
	ID       uint8
	Process  Process
	// Listing is set only in the answers to a node that was formatted by hand.
	Listing Listing
}

// Survey is what a node knows when it decides. It lists its own answer if its list has its address.
type Survey struct {
	Self   Process
	Static bool
	// Answers has one answer for each address.
	Answers []Answer
	// HasRun is set if the node's process has run a replica. LeftoverVote is set if the directory has only a vote, which a
	// replica has stored after the directory was emptied.
	HasRun, LeftoverVote bool
	// WasRefused is set if a process has been refused as a founder on this directory.
	WasRefused bool
}

// Rules enables mistakes in the protocol.
type Rules struct {
	SkipsSilent, IgnoresFounders, IgnoresDuplicateIDs, StaticJoins bool
	// These concern a node that knows of an earlier cluster.
	ForgetsRun, IgnoresVote, AlwaysAgrees, VoteBlocksJoin bool
	// These concern a node that was formatted by hand.
	LeadsUnasked, ComparesOnlyDirectories, ForgetsRefusal bool
}

// remembers reports whether a node knows that a cluster has existed. Its volumes may only be unmounted.
func (r *Rules) remembers(s *Survey) bool {
	return s.HasRun && !r.ForgetsRun || s.LeftoverVote && !r.IgnoresVote
}

// MayAgree reports whether a node may name founders in its answers.
func (r *Rules) MayAgree(s *Survey) bool { return !r.remembers(s) || r.AlwaysAgrees }

// MayVoteUnformatted reports whether a static voter that needs no formatting (revision 2 of KIP-1262) may start on an empty
// directory. It asks nobody, so this is unsafe if a new process finds nothing.
func (r *Rules) MayVoteUnformatted(s *Survey) bool { return s.Static && !r.remembers(s) }

// Founders returns the founders according to a round, or none if the round does not determine them.
func (r *Rules) Founders(static bool, round []Answer) (founders Processes) {
	lowest := -1
	for i, a := range round {
		if a.Stage == Silent && r.SkipsSilent {
			continue
		}
		if a.Stage != Empty { // a silent node may hold a cluster
			return 0
		}
		for _, b := range round[:i] {
			if b.Stage == Empty && b.ID == a.ID && b.Process != a.Process && !r.IgnoresDuplicateIDs {
				return 0
			}
		}
		if !static && lowest >= 0 && a.ID < round[lowest].ID {
			founders, lowest = 0, -1
		}
		if static || lowest < 0 || a.ID == round[lowest].ID {
			founders, lowest = founders|1<<a.Process, i
		}
	}
	return founders
}

// MayCreate reports whether a node may format its directory as a voter of a new cluster.
func (r *Rules) MayCreate(s *Survey) bool {
	founders := r.Founders(s.Static, s.Answers)
	for _, a := range s.Answers {
		// A node with another list may found another cluster, or wait for one. Its agreement also shows that it has found
		// the others empty while this process existed, so the cluster has not moved between them during this round.
		if a.Stage == Empty && a.Process != s.Self && a.Founders != founders && !r.IgnoresFounders {
			return false
		}
	}
	return founders.Has(s.Self) && !r.remembers(s)
}

// MayJoin reports whether a node may format its directory as an observer. A static voter would vote at once, and may have
// voted before.
func (r *Rules) MayJoin(s *Survey) bool {
	if s.LeftoverVote && r.VoteBlocksJoin {
		return false
	}
	for _, a := range s.Answers {
		if a.Stage == Running {
			return !s.Static || r.StaticJoins
		}
	}
	return false
}
