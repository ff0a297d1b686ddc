package explore

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// stepTexts describes steps. Most steps recur in many states, and comparing them is much cheaper than formatting.
type stepTexts map[stepLabel][]describedStep

type describedStep struct {
	detail Detail
	text   string
}

func (known stepTexts) of(c Successor) string {
	c.Detail.traffic = nil // only an interned System has message numbers
	label := labelOf(&c)
	for i := range known[label] {
		if step := &known[label][i]; reflect.DeepEqual(&step.detail, &c.Detail) {
			return step.text
		}
	}
	text := fmt.Sprintf("%d %v %+v", c.Process, c.Instance, c.Detail)
	known[label] = append(known[label], describedStep{c.Detail, text})
	return text
}

// explained describes the steps of every reachable state, including the messages that they receive and send.
func explained[S comparable](spec Spec[S]) map[string][]string {
	var queue []S
	var steps []string
	known, texts := map[S]bool{}, stepTexts{}
	sink := NewSink[S](func(c Successor) {
		steps = append(steps, texts.of(c))
		if s := store.As[S](c.State); !known[*s] {
			known[*s] = true
			queue = append(queue, *s)
		}
	})
	spec.Init(sink)
	all := map[string][]string{}
	for n := 0; n < len(queue); n++ {
		state := queue[n]
		from := fmt.Sprint(spec.Describe(&state))
		steps = all[from]
		spec.Next(&state, sink)
		if slices.Sort(steps); len(steps) > 0 {
			all[from] = steps
		}
	}
	return all
}

// Interned and Flat report the same received, kept and sent messages for each step.
func TestStepDetailsAgree(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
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
