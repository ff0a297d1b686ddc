package sessions

import (
	"fmt"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
)

// orderMachine is the transition system of the actions in order.go.
type orderMachine machine

// Info implements checker.Spec.
func (m *orderMachine) Info() *contract.Info {
	info := (*machine)(m).Info()
	info.Former = nil
	return info
}

// Init implements checker.Spec.
func (m *orderMachine) Init(out *checker.Sink[orderState]) {
	*out.Slot() = orderState{Session: 1}
	out.Commit(-1, contract.Instance{}, 0, 0)
}

// Next implements checker.Spec.
func (m *orderMachine) Next(s *orderState, out *checker.Sink[orderState]) {
	t, rules := *s, m.rules
	var violated contract.Props
	step := func(process int, action contract.ActionID, args int, enabled bool) {
		if enabled {
			instance := contract.Instance{Action: action, Args: uint32(args)}
			*out.Slot() = t
			out.Commit(process, instance, violated, 0)
		}
		t, violated = *s, 0
	}
	commit := func(call, last, responds int) {
		overtaken, refused := rules.deliver(&t, call, last)
		if responds == 1 {
			t.receive()
		}
		violated = Ordered.If(overtaken) | NoLiveRefusal.If(refused)
		step(leader, actionCommit, last|call<<2|responds<<4, true)
	}
	for i := range numOrdered {
		step(follower, actionTakeBatch, i, t.take(i))
		step(follower, actionAbandon, i, t.abandon(i))
	}
	step(follower, actionCall, 0, rules.call(&t, m.model.Sends))
	step(follower, actionTimeOut, 0, t.timeOut())
	for call, c := range s.Calls {
		for last := range numOrdered {
			if c.Commands.has(last) {
				commit(call, last, 0)
			}
		}
		if isAwaited := s.InFlight != 0 && call == int(s.Sent)-1; isAwaited && c.Commands != 0 {
			commit(call, c.Commands.end()-1, 1)
		}
	}
	step(leader, actionFence, 0, rules.fence(&t))
	step(leader, actionApplyAlone, 0, rules.applyAlone(&t))
	step(follower, actionReturn, 0, rules.returnResults(&t))
	t.Known = s.Answered
	step(follower, actionLearnCommit, 0, s.Known != s.Answered)
	t.Evictions, t.Floor, t.Results = s.Evictions+1, 0, 0
	step(leader, actionEvict, 0, s.Evictions < m.model.Evictions)
}

// Check implements checker.Spec.
func (m *orderMachine) Check(s *orderState) (violated, reached contract.Props) {
	return AtMostOnce.If(s.RanTwice != 0) | DoneOnce.If(s.Answered&^s.Ran != 0) | LocalRead.If(s.Returned&^s.Known != 0), 0
}

// String lists the commands by their sequence numbers.
func (s set) String() string {
	var numbers []int
	for i := range numOrdered {
		if s.has(i) {
			numbers = append(numbers, i+1)
		}
	}
	return fmt.Sprint(numbers)
}

// Describe implements checker.Spec.
func (m *orderMachine) Describe(s *orderState) []contract.Field {
	var fields contract.Fields
	fields.Add("leader", fmt.Sprintf("session %d, floor %d, results %v", s.Evictions+1, s.Floor, set(s.Results>>1)), true)
	fields.Add("session", fmt.Sprint(s.Session), true)
	fields.Add("calls", fmt.Sprintf("%+v", s.Calls[:s.Sent]), s.Sent > 0)
	add := func(name string, commands set) { fields.Add(name, commands.String(), commands != 0) }
	add("ran", s.Ran)
	add("ran twice", s.RanTwice)
	add("taken", s.Taken)
	add("in flight", s.InFlight)
	add("in doubt", s.Doubt)
	add("abandoned", s.Abandoned)
	add("unfenced", s.Unfenced)
	add("answered", s.Answered)
	add("known", s.Known)
	add("returned", s.Returned)
	return fields
}

// Env implements contract.Environment.
func (m *orderMachine) Env(s *orderState) map[string]any {
	return map[string]any{"floor": int(s.Floor), "calls": int(s.Sent), "session": int(s.Session)}
}
