package model_test

import (
	"math/rand/v2"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
)

// swap sets a bit to New if it is Old, and returns whether it did.
type swap struct{ Old, New bool }

var swappable = porcupine.Model{
	Init: func() any { return false },
	Step: func(bit, input, output any) (bool, any) {
		if s := input.(swap); bit == s.Old {
			return output.(bool), s.New
		}
		return !output.(bool), bit
	},
}

// timedSwap has the real times of its call and its return, which is 0 while it is pending.
type timedSwap struct {
	swap
	swapped      bool
	call, result int
}

// explains tries all orders of the remaining swaps.
func explains(bit bool, left []timedSwap) bool {
	finished := true
	for i, s := range left {
		finished = finished && s.result == 0
		early := model.Count(left, func(other timedSwap) bool { return other.result > 0 && other.result < s.call }) > 0
		if early || s.result > 0 && s.swapped != (bit == s.Old) {
			continue
		}
		if explains(bit == s.Old && s.New || bit != s.Old && bit, append(left[:i:i], left[i+1:]...)) {
			return true
		}
	}
	return finished
}

func TestLinearizableAgreesWithRealTimes(t *testing.T) {
	type history = model.History[swap, bool]
	verdicts := map[bool]int{}
	for seed := range *oracleModels {
		random := rand.New(rand.NewPCG(seed, 3))
		coin := func() bool { return random.IntN(2) == 0 }
		var h history
		var swaps []timedSwap
		pending := map[model.Actor]int{}
		for now := 1; now <= 10; now++ {
			client := model.Actor(random.IntN(3))
			if i, busy := pending[client]; busy {
				swaps[i].swapped, swaps[i].result = coin(), now
				h.Return(client, swaps[i].swapped)
				delete(pending, client)
			} else {
				pending[client], swaps = len(swaps), append(swaps, timedSwap{swap: swap{coin(), coin()}, call: now})
				h.Call(client, swaps[len(swaps)-1].swap)
			}
		}
		m := model.New("history", struct{ H history }{h})
		m.Action("Idle", func(*struct{ H history }) bool { return true })
		m.Assume("no change", "the history is given")
		model.Linearizable(m, "Linear", func(s *struct{ H history }) *history { return &s.H }, swappable, true)
		_, err := m.Check(checker.Options{Workers: 1, ExpectedStates: 10, SkipValidation: true})
		want := explains(false, swaps)
		if verdicts[want]++; want {
			require.NoError(t, err, "seed %d", seed)
		} else {
			require.ErrorContains(t, err, "violates Linear", "seed %d", seed)
		}
	}
	t.Log(verdicts)
	require.Len(t, verdicts, 2)
}
