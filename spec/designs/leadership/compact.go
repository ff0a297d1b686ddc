package leadership

import (
	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
)

// subject returns the model for the checker. Models with up to three brokers and without Followers
// are stored in a smaller layout, which released checkpoints have too.
func (m *machine) subject() module.Subject {
	if m.model.Brokers > 3 || m.model.Followers {
		return module.Plain[State](m)
	}
	type full = State
	type broker struct {
		Log                                                      Log
		Up, Clean                                                uint8
		Leader                                                   int8
		LeaderEpoch, Current, ISR, HighWatermark, Began, Pending uint8
		Has                                                      [3]uint8
		With                                                     [3]Life
	}
	type State struct { // checkpoints record this name
		C       Controller
		B       [3]broker
		Alter   [4]uint8
		Lives   [3]Life
		History [12]uint8
		Unused  [7]uint8
	}
	pack := func(to *State, s *full) {
		to.C, to.Alter, to.Lives = s.C, [4]uint8{s.A.From, s.A.LeaderEpoch, s.A.ISR, s.A.Current}, [3]Life(s.A.Lives[:3])
		for b := range to.B {
			n := &s.B[b]
			to.B[b] = broker{n.Log, n.Up, n.Clean, n.Leader, n.LeaderEpoch, n.Current, n.ISR, n.HighWatermark, n.Began, n.Pending, [3]uint8(n.Has[:3]), [3]Life(n.With[:3])}
		}
		to.History = [12]uint8{s.Written, s.Acked, s.Least, s.Failed, s.Crashes, s.Cuts, s.Expired, s.Stops, s.Moves, s.Deposed, s.MinISRs, s.Alters}
		to.Unused = [7]uint8{}
	}
	unpack := func(s *State) (to full) {
		h := &s.History
		to = full{C: s.C, Written: h[0], Acked: h[1], Least: h[2], Failed: h[3], Crashes: h[4], Cuts: h[5], Expired: h[6], Stops: h[7], Moves: h[8], Deposed: h[9], MinISRs: h[10], Alters: h[11]}
		to.A = Alter{From: s.Alter[0], LeaderEpoch: s.Alter[1], ISR: s.Alter[2], Current: s.Alter[3], Lives: [MaxBrokers]Life{s.Lives[0], s.Lives[1], s.Lives[2]}}
		for b := range s.B {
			n := &s.B[b]
			to.B[b] = Broker{
				Log: n.Log, Up: n.Up, Clean: n.Clean, Leader: n.Leader, LeaderEpoch: n.LeaderEpoch, Current: n.Current, ISR: n.ISR, HighWatermark: n.HighWatermark,
				Began: n.Began, Pending: n.Pending, Has: [MaxBrokers]uint8{n.Has[0], n.Has[1], n.Has[2]}, With: [MaxBrokers]Life{n.With[0], n.With[1], n.With[2]},
			}
		}
		to.B[3].Leader = None
		return to
	}
	return module.Plain[State](compact[State]{m, pack, unpack})
}

// compact is a machine whose states are stored as S.
type compact[S any] struct {
	*machine
	pack   func(to *S, s *State)
	unpack func(*S) State
}

func (c compact[S]) Init(out *checker.Sink[S]) {
	c.pack(out.Slot(), new(c.initial()))
	out.Commit(-1, contract.Instance{}, 0, 0)
}

func (c compact[S]) Next(s *S, out *checker.Sink[S]) {
	full := c.unpack(s)
	c.steps(&full, func(process int, i contract.Instance, t *State, violated, reached contract.Props) {
		c.pack(out.Slot(), t)
		out.Commit(process, i, violated, reached)
	}, out.Bounded)
}

func (c compact[S]) Check(s *S) (violated, reached contract.Props) {
	full := c.unpack(s)
	return c.machine.Check(&full)
}

func (c compact[S]) Describe(s *S) []contract.Field { return c.machine.Describe(new(c.unpack(s))) }

func (c compact[S]) Env(s *S) map[string]any { return c.machine.Env(new(c.unpack(s))) }
