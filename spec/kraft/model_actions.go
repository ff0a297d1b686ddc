package kraft

import "github.com/quorate/quorate/checker/contract"

// actionInfo declares an action. Only its name and function are required: by default every
// model offers it to every replica, without parameters and at no cost, and counterexamples
// show its name.
type actionInfo struct {
	name    string
	local   Action
	handler Handler
	Kind    Kind // kind of the message that the handler receives
	Answer  bool // whether that message is a response
	guards  []Guard

	budget    contract.Budget
	params    func(m *Model, r *Replica, yield func(Args))
	condition func(m *Model) bool
	sentence  string
	ordered   bool
}

// costs makes each step of the action use up one unit of a budget, which actions may share.
func (a actionInfo) costs(b contract.Budget) actionInfo { a.budget = b; return a }

// with sets the function that lists the parameters with which the action is offered to r.
func (a actionInfo) with(params func(m *Model, r *Replica, yield func(Args))) actionInfo {
	a.params = params
	return a
}

// onlyIf offers the action only in models that satisfy a condition.
func (a actionInfo) onlyIf(condition func(m *Model) bool) actionInfo {
	a.condition = condition
	return a
}

// reads sets the words that follow the replica's name in a counterexample. A sentence that
// depends on the state goes into text_narrate.go.
func (a actionInfo) reads(sentence string) actionInfo { a.sentence = sentence; return a }

// inOrder marks an action that System.free or System.Deliver offers itself. Checkpoints record steps by their
// position, so that order is fixed; all other actions are offered after these.
func (a actionInfo) inOrder() actionInfo { a.ordered = true; return a }

func (a *actionInfo) offeredIn(m *Model) bool { return a.condition == nil || a.condition(m) }

func local(name string, a Action, guards ...Guard) actionInfo {
	return actionInfo{name: name, local: a, guards: guards}
}

const ofRequest, ofResponse = false, true

func handler(name string, h Handler, k Kind, answer bool, guards ...Guard) actionInfo {
	return actionInfo{name: name, handler: h, Kind: k, Answer: answer, guards: guards}
}

// String returns the name of the action.
func (a ActionID) String() string { return ActionTable[a].name }

// ActionNames returns the names of all actions, indexed by ActionID.
func ActionNames() (names []string) {
	for a := range NumActions {
		names = append(names, a.String())
	}
	return names
}

// ActionNamed finds an action of a replica by its name.
func ActionNamed(name string) (ActionID, bool) {
	for a := ActionID(0); a < NumReplicaActions; a++ {
		if ActionTable[a].name == name {
			return a, true
		}
	}
	return 0, false
}

// AboutSnapshots reports whether an action occurs only in models with snapshots.
func (a ActionID) AboutSnapshots() bool {
	switch a {
	case ActionTakeSnapshot, ActionFinishSnapshot, ActionAdvanceLogStart, ActionSendFetchSnapshot, ActionInstallSnapshot, ActionAbandonSnapshot,
		ActionHandleFetchSnapshotRequest, ActionHandleFetchSnapshotResponse:
		return true
	}
	return a.Budget() == budgetSnapshots
}

// Budget returns the budget that an action uses up, 0 if it is free. See also [Model.Counter].
func (a ActionID) Budget() contract.Budget { return ActionTable[a].budget }

// AboutMembership reports whether an action occurs only in models whose voter set may change.
func (a ActionID) AboutMembership() bool {
	return a == ActionAddVoter || a == ActionRemoveVoter || a == ActionUpdateVoter || a == ActionUpgradeKRaftVersion
}

// stops reports whether an action is a fault that leaves the replica down.
func (a ActionID) stops() bool { return a == ActionCrash || a == ActionLoseRecords || a.replacesDisk() }

func (a ActionID) replacesDisk() bool { return a == ActionLoseDisk || a == ActionRestoreOldDisk }

// Handles reports whether the action handles a message.
func (a ActionID) Handles() bool { return ActionTable[a].handler != nil }

// HandlerOf returns the action that handles m.
func HandlerOf(m *Msg) ActionID {
	if m.Kind == queued {
		return ActionWriteQueued
	}
	for a := NumReplicaActions; a > 0; { // most handlers are at the end
		a--
		if t := &ActionTable[a]; t.handler != nil && t.Kind == m.Kind && t.Answer == m.Response {
			return a
		}
	}
	panic(modelError("no action handles %v", m.Kind))
}

// Take runs one action of r, with m if the action handles a message. It reports whether the action was enabled. If
// it was not, r is unchanged.
func (c *Ctx) Take(a ActionID, r *Replica, m *Msg, args Args, out *Outbox) bool {
	out.Reset()
	a = a.current(r, &args)
	c.action = a
	c.Reached, c.Timer = 0, TimerRuns
	if t := &ActionTable[a]; t.handler != nil {
		enabled := t.handler(c, r, m, args, out)
		c.omitLeader(r, args, out)
		return enabled
	}
	return ActionTable[a].local(c, r, args, out)
}
