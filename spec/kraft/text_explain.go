package kraft

import "github.com/quorate/quorate/checker/contract"

// roleGuards holds the guards that test a replica's role or a message's type. Their failure is rarely informative:
// only a leader can resign, for example.
var roleGuards = Guards(IsUp, IsDown, IsVoter, SupportsPreVote, MayStand, IsProspective, IsNominee,
	IsCandidate, IsLeader, IsResigned, IsFetcher, IsReading, ToOtherVoter, ToOther, ToPreVoter,
	IsFollower, IsReceiving, PartInRange, SomethingToFlush, FlushInRange, PrefixInRange, KeepInRange)

// Attempts implements contract.Explainer.
func (s *System) Attempts(action contract.ActionID, r *Replica, m *Msg, yield func(contract.Attempt)) {
	a := ActionID(action)
	if a >= NumReplicaActions || s.Unoffered(action) != "" || m == nil && a.Handles() || m != nil && HandlerOf(m) != a {
		return
	}
	b, _ := s.model.Counter(a)
	if m != nil || a == ActionResign && s.Leaves(r) {
		b = 0
	}
	trial := new(Trial)
	c := &Ctx{Voters: s.Ctx.Voters, Dynamic: s.Ctx.Dynamic, BeginsStatic: s.Ctx.BeginsStatic, Rejoins: s.Ctx.Rejoins, Old: s.Ctx.Old, Trial: trial}
	s.Software(c, r.ID)
	s.instances(a, r, m, func(args Args) {
		at := contract.Attempt{Instance: contract.Instance{Action: action, Args: Pack(args)}, Budget: b}
		for _, g := range refusals(c, a, r, m, args) {
			at.Refused = append(at.Refused, contract.Refusal{Name: g.String(), Lesser: roleGuards.has(g)})
		}
		if bound, met := s.beyond(a, r); met {
			at.Refused = append(at.Refused, contract.Refusal{Name: s.About.Bounds[bound], Bound: true})
		}
		if args.Park && m != nil && len(at.Refused) == 0 && parkedAlready(c, r, m, args) {
			at.Refused = []contract.Refusal{{Name: "parked already", Lesser: true}}
		}
		yield(at)
	})
}

// parkedAlready reports whether parking a fetch again would change nothing, in which case it is not a step.
func parkedAlready(c *Ctx, r *Replica, m *Msg, args Args) bool {
	next := *r
	var out Outbox
	c.Trial.Granted = GuardSet{}
	return c.Take(ActionHandleFetchRequest, &next, m, args, &out) && next == *r
}

// refusals returns the guards that keep r from taking an action. After finding one failing guard, it treats that
// guard as true and looks for the next.
func refusals(c *Ctx, a ActionID, r *Replica, m *Msg, args Args) (list []Guard) {
	c.Trial.Granted = GuardSet{}
	defer func() {
		// An action may panic if it relies on a guard that was forced to be true.
		_ = recover()
	}()
	for {
		next := *r
		var out Outbox
		if c.Take(a, &next, m, args, &out) {
			return list
		}
		g := c.Trial.Refused
		if c.Trial.Granted.has(g) {
			return list // disabled by an unnamed condition
		}
		list = append(list, g)
		c.Trial.Granted.add(g)
	}
}

// Unoffered implements contract.Explainer.
func (s *System) Unoffered(action contract.ActionID) string {
	m := s.model
	a := ActionID(action)
	left := m.afterStart()
	if b := a.Budget(); b != 0 && *budgets[b].limit(&left) == 0 && !(a == ActionResign && m.Dynamic()) {
		return "the model allows no " + budgets[b].words
	}
	switch {
	case m.Snapshots == 0 && a.AboutSnapshots():
		return "the model has no snapshots"
	case a == ActionFlush && m.MergeFlush:
		return "the model flushes in the step that writes (MergeFlush)"
	case a == ActionResign && m.CheckQuorum && !m.Dynamic():
		return "leaders in this model resign only through check-quorum"
	case a == ActionCheckQuorumResign && !m.CheckQuorum:
		return "leaders in this model resign only on request"
	case a == ActionUpgradeKRaftVersion && !m.BeginsStatic:
		return "the model has no upgrade of kraft.version (begins-static)"
	case !offers[a].offeredIn(m):
		return "the model does not satisfy the condition in the action's entry in model_offers.go"
	case a == ActionRestart && m.Crashes == 0 && m.Disks == 0 && m.Losses == 0:
		return "nothing crashes in the model"
	case a == ActionRestart && !m.StaysDown:
		return "the model restarts a replica in the step that crashes it"
	}
	if k := ActionTable[a]; k.handler != nil && k.Answer && m.silences(k.Kind) {
		return "the model loses every answer to " + k.Kind.String() + " (Silent)"
	}
	return ""
}
