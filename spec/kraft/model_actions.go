package kraft

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// actionInfo declares an action.
type actionInfo struct {
	name    string
	local   Action
	handler Handler
	Kind    Kind // kind of the message that the handler receives
	Answer  bool // whether that message is a response
	guards  []Guard
	sends   Kind
	budget  contract.Budget

	takesVoter, ofKIP, usesKIP bool
}

// Sends returns the kind of request that an action sends to Args.Dst, or 0.
func (a ActionID) Sends() Kind { return ActionTable[a].sends }

// TakesVoter reports whether an action has the parameter Args.Voter.
func (a ActionID) TakesVoter() bool { return ActionTable[a].takesVoter }

// OfKIP reports whether a file kip*.go declares the action.
func (a ActionID) OfKIP() bool { return ActionTable[a].ofKIP }

// UsesKIP reports whether an action is one of those, calls a function of such a file, or reads one of its switches.
func (a ActionID) UsesKIP() bool { return ActionTable[a].usesKIP }

// ActionsOfKIPs lists the actions that such files declare.
func ActionsOfKIPs() (list []ActionID) {
	for a := range NumReplicaActions {
		if a.OfKIP() {
			list = append(list, a)
		}
	}
	return list
}

// APIs lists the kinds of messages between replicas.
var APIs = func() (list []Kind) {
	for k := Vote; k < NumKinds; k++ {
		if k != queued {
			list = append(list, k)
		}
	}
	return list
}()

// KindNamed returns the API of a name, or 0.
func KindNamed(name string) Kind {
	for _, k := range APIs {
		if kindNames[k] == name {
			return k
		}
	}
	return 0
}

// Sender returns the first action that sends the requests of an API.
func (k Kind) Sender() ActionID {
	return ActionID(slices.IndexFunc(ActionTable[:], func(t actionInfo) bool { return t.sends == k }))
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
	return a.Budget() == BudgetSnapshots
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
	c.Timer = TimerRuns
	if t := &ActionTable[a]; t.handler != nil {
		enabled := t.handler(c, r, m, args, out)
		c.omitLeader(r, args, out)
		return enabled
	}
	return ActionTable[a].local(c, r, args, out)
}
