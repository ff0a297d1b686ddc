package step

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
)

// Members maps node ids to replicas of the specification, in ascending order. A replica of the
// specification is an id; in a trace it is an id and a directory (KIP-853). So every id has one
// directory in a run, and a run in which a node comes back with another one is refused.
type Members struct {
	IDs    []int32   // by index
	Voters kraft.Set // in the beginning
	Pre    [kraft.MaxReplicas]bool
	// Dynamic: the voters may change. dirs are the directories of the nodes, as far as they
	// are known.
	Dynamic bool
	Dirs    map[int32]string
}

// Index is the place of a node, -1 if it takes no part.
func (m *Members) Index(node int32) int { return slices.Index(m.IDs, node) }

// Spec is the replica of the specification that a node id stands for. -1 is
// nobody; ok is false for a node that takes no part.
func (m *Members) Spec(node int32) (id kraft.ID, ok bool) {
	if node == -1 {
		return kraft.Nobody, true
	}
	i := m.Index(node)
	return kraft.ID(i + 1), i >= 0
}

// Node is the node id of a replica, -1 for nobody.
func (m *Members) Node(id kraft.ID) int32 {
	if id == kraft.Nobody {
		return -1
	}
	return m.IDs[id-1]
}

// Unsaid is Unlogged as the validator asks for it.
type Unsaid struct {
	Actions               [kraft.NumReplicaActions]bool
	Log, Durable, Records bool
	Node                  bool // all of a node
}

// Handles says whether handling a message may leave no event.
func (u *Unsaid) Handles() bool {
	for a, is := range u.Actions {
		if is && kraft.ActionID(a).Handles() {
			return true
		}
	}
	return false
}

// VoterSet is a recorded voter set: of nodes that take part, see checkNodes.
func (m *Members) VoterSet(nodes []event.Node) kraft.Set {
	var s kraft.Set
	for _, n := range nodes {
		s = s.With(kraft.ID(m.Index(n.ID) + 1))
	}
	return s
}

// RecordedVoters is a voter set as a trace has it, but for the directories.
func (m *Members) RecordedVoters(s kraft.Set) []event.Node {
	var nodes []event.Node
	for i, id := range m.IDs {
		if s.Has(kraft.ID(i + 1)) {
			nodes = append(nodes, event.Node{ID: id})
		}
	}
	return nodes
}

func idsOf(nodes []event.Node) []int32 {
	ids := make([]int32, len(nodes))
	for i, n := range nodes {
		ids[i] = n.ID
	}
	return ids
}

func HasVoters(runs []event.Run) bool {
	return slices.ContainsFunc(runs, func(r event.Run) bool { return r.Kind == event.KRaftVoters })
}

// MayVoters are those that may be voters at some time, mayVote says whether r is one.
func (m *Members) MayVoters() kraft.Set {
	if m.Dynamic {
		return kraft.All(len(m.IDs))
	}
	return m.Voters
}

func (m *Members) MayVote(r *kraft.Replica) bool { return m.MayVoters().Has(r.ID) }

// SetOf is a set of nodes; false if one takes no part.
func (m *Members) SetOf(ids []int32) (set kraft.Set, ok bool) {
	for _, id := range ids {
		i := m.Index(id)
		if i < 0 {
			return 0, false
		}
		set = set.With(kraft.ID(i + 1))
	}
	return set, true
}

// RecordedAs are runs of the specification as a trace has them.
func (m *Members) RecordedAs(runs []kraft.Run) []event.Run {
	var list []event.Run
	for _, r := range runs {
		run := event.Run{Epoch: int32(r.Epoch), Kind: RecordKinds[r.Kind], Count: r.Count}
		if r.Kind == kraft.KRaftVoters { // each is a run of its own
			run.Count, run.Voters = 1, m.RecordedVoters(r.Voters)
			for range r.Count - 1 {
				list = append(list, run)
			}
		}
		list = append(list, run)
	}
	return list
}

// RunsText prints runs as they stand in a file.
func RunsText(runs []event.Run) string {
	list := make([]string, len(runs))
	for i, r := range runs {
		list[i] = fmt.Sprintf("[%d,%q,%d]", r.Epoch, r.Kind, r.Count)
		if len(r.Voters) > 0 {
			list[i] = fmt.Sprintf("[%d,%q,%d,%v]", r.Epoch, r.Kind, r.Count, idsOf(r.Voters))
		}
	}
	return "[" + strings.Join(list, ",") + "]"
}

// Fresh is a replica before its first start.
func (m *Members) Fresh(i int) kraft.Replica {
	version := kraft.Version(0)
	if m.Pre[i] {
		version = kraft.PreVote
	}
	r := kraft.NewLargeReplica(kraft.ID(i+1), version)
	r.Role = kraft.Down
	return r
}
