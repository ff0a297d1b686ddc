package kraft

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
)

// Each field of Args survives packing, alone and with the largest pair that a step has.
func TestPack(t *testing.T) {
	list := []Args{{}, {From: 100, Records: 15, OmitLeader: true}, {UpTo: 60_000}}
	for i := range reflect.TypeFor[Args]().NumField() {
		var a Args
		switch f := reflect.ValueOf(&a).Elem().Field(i); {
		case f.CanInt():
			f.SetInt(7)
		case f.CanUint():
			f.SetUint(7)
		default:
			f.SetBool(true)
		}
		if a.Count == 0 {
			list = append(list, a)
		}
	}
	for _, want := range list {
		_, got := StepOf(contract.Instance{Action: contract.ActionID(ActionHandleFetchRequest), Args: Pack(want)})
		assert.Equal(t, want, got)
	}
}

// A program that was written for the released functions, with Count and Park, takes the same steps.
func TestFormerForms(t *testing.T) {
	c, r := Ctx{Rules: CleanRules(), Voters: JustA}, NewReplica(ReplicaA, 0)
	take := func(action Action, args Args) []Msg {
		var out Outbox
		require.True(t, action(&c, &r, args, &out))
		return out.Messages()
	}
	take(BecomeCandidate, Args{})
	take(BecomeLeader, Args{})
	take(AppendLeaderChange, Args{})
	take(Append, Args{Count: 2})
	assert.Len(t, take(Append, Args{Count: 1, Park: true}), 1)
	take(Append, Args{Count: 1, Accepted: 1})
	take(Flush, Args{Count: 3})
	assert.Equal(t, []Offset{4, 3}, []Offset{r.Log.End(), r.HighWatermark})
	take(TakeSnapshot, Args{Count: 2, Park: true})
	assert.EqualValues(t, 2, r.Writing())
	take(TakeSnapshot, Args{})
	take(AdvanceLogStart, Args{Count: 2})
	take(StartRead, Args{})
	take(StartRead, Args{Park: true})
	assert.Equal(t, 1, r.LaterReads())
	take(Resign, Args{Count: 2})
	assert.Equal(t, Election{Epoch: 3}, r.Election)
	take(LoseDisk, Args{Count: 1})
	assert.Equal(t, "[L1A]", r.Log.String())

	begin := contract.Instance{Action: contract.ActionID(ActionBeginSnapshot), Args: Pack(Args{SnapshotEnd: 5})}
	assert.Equal(t, Args{SnapshotEnd: 5, Count: 5, Park: true}, UnpackArgs(begin))
}
