package kraft

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
)

// One table entry is enough to have an action offered and narrated, even on a shared budget.
func TestOneEntryDeclaresAnAction(t *testing.T) {
	const a = ActionAbandonSnapshot // stands in for a new constant
	defer func(saved actionInfo) { ActionTable[a] = saved }(ActionTable[a])
	compact := local("Compact", func(*Ctx, *Replica, Args, *Outbox) bool { return true })
	m, r := &Model{Voters: 3, Epochs: 1}, NewReplica(ReplicaA, 0)
	offered := func(entry actionInfo) (steps []contract.Instance) {
		ActionTable[a] = entry
		var out Steps
		NewSystem(m, Variant{}).Local(&r, entry.budget, &out)
		for _, step := range out.List {
			if ActionID(step.Instance.Action) == a {
				steps = append(steps, step.Instance)
			}
		}
		return steps
	}
	for b := range contract.Budget(numCounters) {
		require.Len(t, offered(compact.costs(b)), 1, "budget %d", b)
	}
	assert.Empty(t, offered(compact.onlyIf(checksQuorum)))
	part := contract.Part[Msg]{Instance: offered(compact)[0]}
	assert.Equal(t, "A takes the step Compact", NewSystem(m, Variant{}).Narrate([]*Replica{&r}, []*Replica{&r}, []contract.Part[Msg]{part}))
	assert.PanicsWithError(t, modelError("action %d has a constant but no entry in ActionTable: add one in actions.go", a).Error(), func() { offered(actionInfo{}) })
}
