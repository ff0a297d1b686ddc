package kraft

import "github.com/quorate/quorate/checker/contract"

// actionInfo declares an action.
type actionInfo struct {
	name    string
	local   Action
	handler Handler
	Kind    Kind // kind of the message that the handler receives
	Answer  bool // whether that message is a response
	guards  []Guard
}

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
func (a ActionID) Budget() contract.Budget { return offers[a].budget }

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
