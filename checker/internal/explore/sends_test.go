package explore

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/internal/store"
)

// explained describes every step between reachable states, including the messages that it receives and sends.
func explained[S comparable](spec Spec[S]) []string {
	var list []string
	var queue []S
	known := map[S]bool{}
	visit := func(s *S) {
		if !known[*s] {
			known[*s] = true
			queue = append(queue, *s)
		}
	}
	spec.Init(NewSink[S](func(c Successor) { visit(store.As[S](c.State)) }))
	for n := 0; n < len(queue); n++ {
		state := queue[n]
		from := fmt.Sprint(spec.Describe(&state))
		spec.Next(&state, NewSink[S](func(c Successor) {
			c.Detail.traffic = nil // only an interned System has message numbers
			list = append(list, fmt.Sprintf("%s: %d %v %+v", from, c.Process, c.Instance, c.Detail))
			visit(store.As[S](c.State))
		}))
	}
	slices.Sort(list)
	return list
}

// Interned and Flat report the same received, kept and sent messages for each step.
func TestStepDetailsAgree(t *testing.T) {
	three := 2
	if testing.Short() {
		three = 1
	}
	for _, sys := range []*sample.Relay{
		{Processes: 2, InFlight: 2, MaxSeq: 1, Budgets: [4]uint8{0, 1, 1, 1}},
		{Processes: 3, InFlight: three, MaxSeq: 1, Conn: true, Budgets: [4]uint8{0, 0, 1, 0}},
		{Processes: 2, InFlight: 2, MaxSeq: 1, Immediate: true},
	} {
		interned := explained(Interned(sys))
		assert.Equal(t, explained(Flat(sys)), interned)
		assert.NotEmpty(t, interned)
	}
}
