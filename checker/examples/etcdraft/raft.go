// Package etcdraft specifies elections, replication and commit in go.etcd.io/raft, with package model.
//
// Its tests run that module with crashes and an unreliable network, and validate what its tracing hooks report.
// They need the build tag with_tla, which compiles the hooks in. Snapshots, Pre-Vote and changes of membership
// are not specified.
package etcdraft

import (
	"slices"

	"github.com/quorate/quorate/checker/model"
)

// Role is a node's role.
type Role uint8

// The roles.
const (
	Follower Role = iota
	Candidate
	Leader
)

func (r Role) String() string {
	return [...]string{"StateFollower", "StateCandidate", "StateLeader"}[r]
}

// Type is the type of a message.
type Type uint8

// The types.
const (
	Vote Type = iota
	VoteResp
	App
	AppResp
	Heartbeat
	HeartbeatResp
)

func (t Type) String() string {
	return [...]string{"MsgVote", "MsgVoteResp", "MsgApp", "MsgAppResp", "MsgHeartbeat", "MsgHeartbeatResp"}[t]
}

// Message has the fields of raftpb.Message that matter for safety.
type Message struct {
	Type                                  Type
	Term, Index, LogTerm, Entries, Commit int
	Reject                                bool
	// Log is the sender's log, up to the last entry of an App. The receiver reads only the entries after Index.
	Log Log
}

// Envelope is a message with its sender and receiver.
type Envelope = model.Envelope[Message]

// Storage is the state that survives a crash.
type Storage struct {
	Term, Commit int
	Vote         model.Actor
	Log          Log
}

// none is the vote of a node that has not voted.
const none model.Actor = -1

// Node is one node. Its messages wait in Outbox until Ready has written its state to Disk.
type Node struct {
	Term, Commit, Last int
	Vote               model.Actor
	Log                Log
	Role               Role
	KnowsLeader        bool
	Granted            model.Set[model.Actor]
	Match              []int // used only by a leader
	Outbox             []Envelope
	Disk               Storage
}

// Cluster is the state of the model.
type Cluster struct {
	Nodes   []Node `model:"by=Actor"`
	Network model.Network[Message]
}

// Appending is a leader's choice of entries to send: those after Index.
type Appending struct {
	From, To       model.Actor
	Index, Entries int
}

// Model returns the specification. Its actions have the names of the hooks' events where there is one.
func Model(c *model.Config) *model.Model[Cluster] {
	n, batch := c.Int("nodes", 3), c.Int("batch", 1)
	terms, entries, messages := c.Int("terms", 2), c.Int("entries", 1), c.Int("messages", 3)
	votesTwice := c.Bug("vote-twice", "a node grants its vote although it has voted", "OneLeaderPerTerm")
	all := model.Range[model.Actor](n)
	m := model.New("etcdraft", Cluster{slices.Repeat([]Node{{Vote: none, Disk: Storage{Vote: none}}}, n), model.Network[Message]{Lossy: true}}).Strict()
	m.Assume("idle MsgHeartbeatResp", "it only makes a leader send entries, which SendAppend may do at any time")
	// local adds an action of one node.
	local := func(name string, step func(s *Cluster, me *Node, id model.Actor) bool) *model.Rule[Cluster] {
		return model.Action(m, name, all, func(s *Cluster, id model.Actor) bool { return step(s, &s.Nodes[id], id) })
	}
	leads := func(s *Cluster, id model.Actor) bool { return s.Nodes[id].Role == Leader }

	local("BecomeCandidate", func(_ *Cluster, me *Node, id model.Actor) bool {
		me.follow(me.Term + 1)
		me.Role, me.Vote = Candidate, id
		for _, to := range all {
			if to == id {
				me.send(id, id, Message{Type: VoteResp})
			} else {
				me.send(id, to, Message{Type: Vote, Index: me.Last, LogTerm: me.Log.Term(me.Last)})
			}
		}
		return true
	}).When("NotLeader", func(s *Cluster, id model.Actor) bool { return !leads(s, id) })
	local("BecomeLeader", func(_ *Cluster, me *Node, _ model.Actor) bool {
		me.Role, me.Match, me.Granted = Leader, make([]int, n), model.Set[model.Actor]{}
		return true
	}).When("HasMajority", func(s *Cluster, id model.Actor) bool { return s.Nodes[id].Granted.Len() > n/2 })
	local("BecomeFollower", func(_ *Cluster, me *Node, _ model.Actor) bool {
		if me.Role != Follower {
			me.follow(me.Term)
		}
		return true
	})
	local("Replicate", func(_ *Cluster, me *Node, id model.Actor) bool {
		me.Log, me.Last = me.Log.Append(me.Term), me.Last+1
		me.send(id, id, Message{Type: AppResp, Index: me.Last})
		return true
	}).When("IsLeader", leads)
	local("Commit", func(_ *Cluster, me *Node, _ model.Actor) bool {
		if index := slices.Sorted(slices.Values(me.Match))[(n-1)/2]; me.Log.Term(index) == me.Term {
			me.Commit = max(me.Commit, index)
		}
		return true
	}).When("IsLeader", leads)
	model.Choice(m, "SendAppend", func(s *Cluster) (choices []Appending) {
		for from, me := range s.Nodes {
			for to, match := range me.Match {
				for index := match; to != from && index <= me.Last; index++ {
					for count := range min(batch, me.Last-index) + 1 {
						choices = append(choices, Appending{all[from], all[to], index, count})
					}
				}
			}
		}
		return choices
	}, func(s *Cluster, a Appending) bool {
		me := &s.Nodes[a.From]
		me.send(a.From, a.To, Message{Type: App, Index: a.Index, LogTerm: me.Log.Term(a.Index), Entries: a.Entries, Commit: me.Commit, Log: me.Log.Prefix(a.Index + a.Entries)})
		return true
	})
	model.Action(m, "SendHeartbeat", model.Pairs(all, all), func(s *Cluster, p model.Pair[model.Actor, model.Actor]) bool {
		me := &s.Nodes[p.A]
		if me.Role == Leader && p.A != p.B {
			me.send(p.A, p.B, Message{Type: Heartbeat, Commit: min(me.Commit, me.Match[p.B])})
		}
		return me.Role == Leader && p.A != p.B
	})
	local("Ready", func(s *Cluster, me *Node, _ model.Actor) bool {
		for _, e := range me.Outbox {
			s.Network.Send(e.From, e.To, e.Body)
		}
		me.Outbox, me.Disk = nil, Storage{me.Term, me.Commit, me.Vote, me.Log}
		return true
	})
	local("InitState", func(_ *Cluster, me *Node, _ model.Actor) bool { // a restart
		d := me.Disk
		*me = Node{Term: d.Term, Commit: d.Commit, Last: d.Log.Last(), Vote: d.Vote, Log: d.Log, Disk: d}
		return true
	})
	nodes := model.NewActors(m, func(s *Cluster) []Node { return s.Nodes }, func(s *Cluster) *model.Network[Message] { return &s.Network })
	nodes.Receive("Receive", func(me *Node, e Envelope, _ *model.Outbox[Message]) bool {
		me.receive(e, votesTwice)
		return true
	})
	model.Choice(m, "Duplicate", func(s *Cluster) []Envelope { return slices.Collect(s.Network.All()) }, func(s *Cluster, e Envelope) bool {
		s.Network.Send(e.From, e.To, e.Body)
		return true
	})

	m.Bound("size", func(s *Cluster) bool {
		pending := s.Network.Len()
		return model.Count(s.Nodes, func(a Node) bool {
			pending += len(a.Outbox)
			return a.Term > terms || a.Last > entries
		}) == 0 && pending <= messages
	})
	pairs := func(holds func(a, b *Node) bool) func(*Cluster) bool {
		return func(s *Cluster) bool {
			for i := range n * n {
				if i/n != i%n && !holds(&s.Nodes[i/n], &s.Nodes[i%n]) {
					return false
				}
			}
			return true
		}
	}
	m.Invariant("OneLeaderPerTerm", pairs(func(a, b *Node) bool { return a.Role != Leader || b.Role != Leader || a.Term != b.Term }))
	m.Invariant("CommittedAgree", pairs(func(a, b *Node) bool { return a.Log.Shares(b.Log, min(a.Commit, b.Commit)) }))
	m.Invariant("LeaderHasCommitted", pairs(func(a, b *Node) bool { return a.Role != Leader || a.Term < b.Term || a.Log.Shares(b.Log, b.Commit) }))
	m.Invariant("CommittedIsDurable", func(s *Cluster) bool {
		return model.Count(s.Nodes, func(a Node) bool {
			return model.Count(s.Nodes, func(b Node) bool { return a.Log.Shares(b.Disk.Log, a.Commit) }) <= n/2
		}) == 0
	})
	m.Reachable("FollowerCommits", func(s *Cluster) bool {
		return model.Count(s.Nodes, func(a Node) bool { return a.Commit > 0 }) > 1
	})
	return m
}

func (me *Node) send(from, to model.Actor, m Message) {
	m.Term = me.Term
	me.Outbox = append(me.Outbox, Envelope{From: from, To: to, Body: m})
}

// follow makes a node a follower that knows no leader.
func (me *Node) follow(term int) {
	if term > me.Term {
		me.Term, me.Vote = term, none
	}
	me.Role, me.KnowsLeader, me.Granted, me.Match = Follower, false, model.Set[model.Actor]{}, nil
}

func (me *Node) receive(e Envelope, votesTwice bool) {
	m := e.Body
	reply := func(m Message) { me.send(e.To, e.From, m) }
	if m.Term < me.Term {
		return
	}
	if m.Term > me.Term || m.Type == App || m.Type == Heartbeat {
		me.follow(m.Term)
		me.KnowsLeader = m.Type == App || m.Type == Heartbeat
	}
	switch {
	case m.Type == Vote:
		upToDate := slices.Compare([]int{m.LogTerm, m.Index}, []int{me.Log.Term(me.Last), me.Last}) >= 0
		granted := (me.Vote == e.From || me.Vote == none && !me.KnowsLeader || votesTwice) && upToDate
		reply(Message{Type: VoteResp, Reject: !granted})
		if granted {
			me.Vote = e.From
		}
	case m.Type == VoteResp && me.Role == Candidate && !m.Reject:
		me.Granted.Add(e.From)
	case m.Type == Heartbeat:
		me.Commit = max(me.Commit, m.Commit)
		reply(Message{Type: HeartbeatResp})
	case m.Type == App && m.Index < me.Commit:
		reply(Message{Type: AppResp, Index: me.Commit})
	case m.Type == App && (m.Index > me.Last || me.Log.Term(m.Index) != m.LogTerm):
		reply(Message{Type: AppResp, Index: m.Index, Reject: true})
	case m.Type == App:
		for i := m.Index + 1; i <= m.Index+m.Entries; i++ {
			if i > me.Last || me.Log.Term(i) != m.Log.Term(i) {
				me.Log, me.Last = me.Log.Prefix(i-1).Append(m.Log.Term(i)), i
			}
		}
		me.Commit = max(me.Commit, min(m.Commit, m.Index+m.Entries))
		reply(Message{Type: AppResp, Index: m.Index + m.Entries})
	case m.Type == AppResp && me.Role == Leader && !m.Reject:
		me.Match[e.From] = max(me.Match[e.From], m.Index)
	}
}
