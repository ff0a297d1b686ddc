package gallery

import (
	"slices"

	"github.com/quorate/quorate/checker/model"
)

// Server is a node of Raft. Its log holds the term of each entry.
type Server struct {
	Role         string
	Term, Commit int
	VotedFor     model.Actor
	Votes        model.Set[model.Actor]
	Log          []int
}

// RPC is a message of Raft. A leader sends its whole log, and so does a candidate, to show how recent that is.
type RPC struct {
	Kind   string
	Term   int
	Log    []int
	Length int // of the log that a follower acknowledges
}

// Cluster is the servers on a lossy network.
type Cluster struct {
	Servers []Server `model:"by=Actor"`
	Network model.Network[RPC]
}

// Raft elects a leader for each term, which appends one entry and commits it once a majority has it.
func Raft(c *model.Config) *model.Model[Cluster] {
	size, terms, inFlight := c.Int("servers", 3), c.Int("terms", 1), c.Int("messages", 4)
	votesTwice := c.Bug("vote-twice", "a server votes for every candidate", "OneLeader")
	follower := Server{Role: "follower", VotedFor: model.Nobody}
	m := model.New("raft", Cluster{slices.Repeat([]Server{follower}, size), model.Network[RPC]{Lossy: true}}).Strict()
	servers := model.NewActors(m, func(s *Cluster) []Server { return s.Servers }, func(s *Cluster) *model.Network[RPC] { return &s.Network })
	servers.Action("Campaign", func(n *Server, out *model.Outbox[RPC]) bool {
		if n.Role == "leader" || n.Term == terms {
			return false
		}
		n.Role, n.Term, n.VotedFor, n.Votes = "candidate", n.Term+1, out.Self, model.SetOf(out.Self)
		out.Broadcast(RPC{Kind: "vote", Term: n.Term, Log: n.Log})
		return true
	})
	servers.Action("Append", func(n *Server, out *model.Outbox[RPC]) bool {
		if n.Role != "leader" || slices.Contains(n.Log, n.Term) {
			return false
		}
		n.Log, n.Votes = append(n.Log, n.Term), model.SetOf(out.Self)
		out.Broadcast(RPC{Kind: "append", Term: n.Term, Log: n.Log})
		return true
	})
	servers.Receive("Receive", func(n *Server, e model.Envelope[RPC], out *model.Outbox[RPC]) bool {
		rpc := e.Body
		if rpc.Term > n.Term {
			*n = Server{Role: "follower", Term: rpc.Term, Commit: n.Commit, VotedFor: model.Nobody, Log: n.Log}
		}
		switch free := n.VotedFor == model.Nobody || votesTwice; {
		case rpc.Term < n.Term:
		case rpc.Kind == "vote" && free && recency(rpc.Log) >= recency(n.Log):
			n.VotedFor = e.From
			out.Send(e.From, RPC{Kind: "granted", Term: n.Term})
		case rpc.Kind == "granted" && n.Role == "candidate":
			n.Votes.Add(e.From)
			if 2*n.Votes.Len() > size {
				n.Role = "leader"
			}
		case rpc.Kind == "append":
			n.Role, n.Log = "follower", rpc.Log
			out.Send(e.From, RPC{Kind: "appended", Term: n.Term, Length: len(n.Log)})
		case rpc.Kind == "appended" && n.Role == "leader":
			n.Votes.Add(e.From)
			if 2*n.Votes.Len() > size {
				n.Commit = rpc.Length
			}
		}
		return true
	})
	m.Bound("messages", func(s *Cluster) bool { return s.Network.Len() <= inFlight })
	m.Invariant("OneLeader", everyPair(func(a, b *Server) bool { return a.Role != "leader" || b.Role != "leader" || a.Term != b.Term }))
	m.Invariant("Agreement", everyPair(func(a, b *Server) bool {
		both := min(a.Commit, b.Commit)
		return slices.Equal(a.Log[:both], b.Log[:both])
	}))
	if c.Int("symmetric", 0) > 0 {
		model.Symmetric(m, model.Range[model.Actor](size))
	}
	return m
}

// recency orders logs by their last terms. Logs with the same last term are equal, since a term has one entry.
func recency(log []int) int {
	if len(log) == 0 {
		return 0
	}
	return log[len(log)-1]
}

func everyPair(holds func(a, b *Server) bool) func(*Cluster) bool {
	return func(s *Cluster) bool {
		for i := range s.Servers {
			for j := range i {
				if !holds(&s.Servers[i], &s.Servers[j]) {
					return false
				}
			}
		}
		return true
	}
}
