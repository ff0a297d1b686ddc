package gallery

import (
	"cmp"

	"github.com/anishathalye/porcupine"

	"github.com/quorate/quorate/checker/model"
)

// Ballot is an attempt of a leader. The zero value precedes all others.
type Ballot struct {
	Round  uint8
	Leader model.Actor
}

func (b Ballot) before(other Ballot) bool {
	return cmp.Or(cmp.Compare(b.Round, other.Round), cmp.Compare(b.Leader, other.Leader)) < 0
}

// Write is a client's value. The zero value is none.
type Write struct {
	Client model.Actor
	Value  uint8
}

// Accepted is a write in a ballot.
type Accepted struct {
	Ballot Ballot
	Write  Write
}

// Packet is a message among replicas, or between a replica and a client.
type Packet struct {
	Kind     string
	Ballot   Ballot
	Accepted Accepted
	Value    uint8
}

// Replica is a leader and an acceptor of the register.
type Replica struct {
	Ballot   Ballot
	Proposal Write
	Promises model.Map[model.Actor, Accepted]
	Accepts  model.Set[model.Actor]
	Accepted Accepted
	Decided  bool
}

// Client writes its own value, and then reads.
type Client struct{ Replies uint8 }

// Access is an operation on the register: a write of a value, or a read for 0.
type Access struct{ Write uint8 }

// Register is the state of the replicas and their clients.
type Register struct {
	Replicas [3]Replica `model:"role"`
	Clients  []Client   `model:"role"`
	Network  model.Network[Packet]
	History  model.History[Access, uint8]
}

var sequentialRegister = porcupine.Model{
	Init: func() any { return uint8(0) },
	Step: func(value, input, output any) (bool, any) {
		if write := input.(Access).Write; write > 0 {
			return true, write
		}
		return output == value, value
	},
}

// PaxosRegister is a write-once register on single-decree Paxos, whose clients must see a linearizable history. It follows
// the example paxos of the Stateright model checker, by Jonathan Nadal, and has the same states.
func PaxosRegister(c *model.Config) *model.Model[Register] {
	type (
		envelope = model.Envelope[Packet]
		outbox   = model.Outbox[Packet]
	)
	const size, majority = 3, 2
	forgets := c.Bug("ignore-promises", "a leader ignores what the promises say was accepted", "Linearizable")
	first := Register{Clients: make([]Client, c.Int("clients", 2))}
	for i := range first.Clients {
		client, value := model.Actor(size+i), uint8(i+1)
		first.Network.Send(client, client%size, Packet{Kind: "put", Value: value})
		first.History.Call(client, Access{Write: value})
	}
	m := model.New("register", first).Strict()
	network := func(s *Register) *model.Network[Packet] { return &s.Network }
	replicas := model.NewActors(m, func(s *Register) []Replica { return s.Replicas[:] }, network)
	clients := model.NewActors(m, func(s *Register) []Client { return s.Clients }, network)

	replicas.On("put", func(r *Replica, e envelope, out *outbox) bool {
		if r.Decided || r.Proposal != (Write{}) {
			return false
		}
		r.Proposal, r.Ballot = Write{e.From, e.Body.Value}, Ballot{r.Ballot.Round + 1, out.Self}
		r.Promises.Put(out.Self, r.Accepted)
		out.Broadcast(Packet{Kind: "prepare", Ballot: r.Ballot})
		return true
	})
	replicas.On("prepare", func(r *Replica, e envelope, out *outbox) bool {
		if r.Decided || !r.Ballot.before(e.Body.Ballot) {
			return false
		}
		r.Ballot = e.Body.Ballot
		out.Send(e.From, Packet{Kind: "promise", Ballot: r.Ballot, Accepted: r.Accepted})
		return true
	})
	replicas.On("promise", func(r *Replica, e envelope, out *outbox) bool {
		if r.Decided || e.Body.Ballot != r.Ballot {
			return false
		}
		r.Promises.Put(e.From, e.Body.Accepted)
		if r.Promises.Len() != majority {
			return true
		}
		var latest Ballot
		for a := range r.Promises.Values() {
			if latest.before(a.Ballot) && !forgets {
				latest, r.Proposal = a.Ballot, a.Write
			}
		}
		r.Accepted = Accepted{r.Ballot, r.Proposal}
		r.Accepts.Add(out.Self)
		out.Broadcast(Packet{Kind: "accept", Accepted: r.Accepted})
		return true
	})
	replicas.On("accept", func(r *Replica, e envelope, out *outbox) bool {
		if r.Decided || e.Body.Accepted.Ballot.before(r.Ballot) {
			return false
		}
		r.Ballot, r.Accepted = e.Body.Accepted.Ballot, e.Body.Accepted
		out.Send(e.From, Packet{Kind: "accepted", Ballot: r.Ballot})
		return true
	})
	replicas.On("accepted", func(r *Replica, e envelope, out *outbox) bool {
		if r.Decided || e.Body.Ballot != r.Ballot {
			return false
		}
		r.Accepts.Add(e.From)
		if r.Accepts.Len() == majority {
			r.Decided = true
			out.Broadcast(Packet{Kind: "decided", Accepted: Accepted{r.Ballot, r.Proposal}})
			out.Send(r.Proposal.Client, Packet{Kind: "stored"})
		}
		return true
	})
	replicas.On("decided", func(r *Replica, e envelope, _ *outbox) bool {
		if r.Decided {
			return false
		}
		r.Ballot, r.Accepted, r.Decided = e.Body.Accepted.Ballot, e.Body.Accepted, true
		return true
	})
	replicas.On("get", func(r *Replica, e envelope, out *outbox) bool {
		out.Send(e.From, Packet{Kind: "value", Value: r.Accepted.Write.Value})
		return r.Decided
	})

	clients.On("stored", func(c *Client, _ envelope, out *outbox) bool {
		c.Replies++
		out.Send((out.Self+1)%size, Packet{Kind: "get"})
		return c.Replies == 1
	})
	clients.On("value", func(c *Client, _ envelope, _ *outbox) bool {
		c.Replies++
		return c.Replies == 2
	})

	history := func(s *Register) *model.History[Access, uint8] { return &s.History }
	model.Monitor(clients, history, func(h *model.History[Access, uint8], step model.Step[Client, Packet]) {
		h.Return(step.Actor, step.Received.Body.Value)
		if len(step.Sent) > 0 {
			h.Call(step.Actor, Access{})
		}
	})
	model.Linearizable(m, "Linearizable", history, sequentialRegister)
	return m
}
