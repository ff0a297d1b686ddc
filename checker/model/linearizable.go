package model

import (
	"context"
	"reflect"
	"slices"
	"sync"

	"github.com/anishathalye/porcupine"

	"github.com/quorate/quorate/checker/internal/machine"
	"github.com/quorate/quorate/checker/internal/value"
	"github.com/quorate/quorate/checker/report"
)

// Linearizable claims that a history is linearizable in every reachable state. The Step function of object gets inputs
// of type I and outputs of type O. It also adds the goal that an operation returns, without which the claim is empty.
//
// An operation that has not returned may have taken effect or not, with any output that Step accepts. It is tried with
// the zero output and each of pending. If pending is empty, it is also tried with outputs that are made of small numbers
// and of the values in the history. A counterexample says if it may rest on that choice.
func Linearizable[S any, I, O comparable](m *Model[S], name string, history func(s *S) *History[I, O], object porcupine.Model, pending ...O) {
	m.definition().Declare(history, object.Partition, object.Init, object.Step, object.Equal)
	d, codec := m.definition(), codecOf[History[I, O]]()
	c := &linearizer{d: d, object: object, output: reflect.TypeFor[O](), known: map[string]bool{}}
	for _, output := range pending {
		c.listed = append(c.listed, output)
	}
	d.AddProperty(machine.Property{
		Name: name, Doc: "each operation must seem to take effect at one moment between its call and its return",
		State: machine.Predicate(func(s *S) bool {
			return c.holds(value.Encode(codec, history(s)), history(s).timed)
		}),
		Explain: func(last machine.State, v *report.Violation) { c.explain(history((*S)(last)).timed(), v) },
	})
	m.Reachable(name+" has a result", func(s *S) bool { return history(s).Returned() > 0 })
}

// timedHistory is a History with times that yield its order.
type timedHistory struct {
	returned, open []porcupine.Operation
	// superseded is set if a client has called again, and has not abandoned its open operation.
	superseded bool
}

// linearizer decides the histories of one object.
type linearizer struct {
	d      *machine.Definition
	object porcupine.Model
	output reflect.Type
	listed []any // the outputs that the model lists for open operations

	mu    sync.RWMutex
	known map[string]bool // Many states have the same history.
}

// holds reports whether the history with the given encoding is linearizable.
func (c *linearizer) holds(key []byte, history func() timedHistory) bool {
	const mostRemembered = 1 << 16
	c.mu.RLock()
	holds, found := c.known[string(key)]
	c.mu.RUnlock()
	if found {
		return holds
	}
	h := history()
	if h.superseded {
		c.d.Raise(machine.Warning{
			Name:    "second call",
			Finding: "a client calls History.Call while its operation is open. That counts as a second operation, so both may take effect",
			Remedy:  "record no call for a retry, or call History.Abandon first if the client gives up",
		})
	}
	holds = c.completes(h.returned, h.open) || len(h.open) > 0 && c.listed == nil && c.completesWithGuesses(h)
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.known) == mostRemembered {
		clear(c.known)
	}
	c.known[string(key)] = holds
	return holds
}

// declaredOutputs returns the zero output and the listed ones.
func (c *linearizer) declaredOutputs() []any {
	return append([]any{reflect.Zero(c.output).Interface()}, c.listed...)
}

// completes tries to complete the returned operations with some of the open ones, and their declared outputs.
func (c *linearizer) completes(returned, open []porcupine.Operation) bool {
	if len(open) == 0 {
		return len(returned) == 0 || porcupine.CheckOperations(c.object, returned)
	}
	return c.completes(returned, open[1:]) || slices.ContainsFunc(c.declaredOutputs(), func(output any) bool {
		completed := open[0]
		completed.Output = output
		return c.completes(append(slices.Clip(returned), completed), open[1:])
	})
}

func (c *linearizer) completesWithGuesses(h timedHistory) bool {
	return porcupine.CheckOperations(c.withOpen(c.guesses(h)), slices.Concat(h.returned, h.open))
}

// guesses returns outputs that an open operation may have. A wrong guess does no harm, since the object rejects it.
func (c *linearizer) guesses(h timedHistory) (outputs []any) {
	var seen []reflect.Value
	for _, o := range slices.Concat(h.returned, h.open) {
		seen = append(seen, reflect.ValueOf(o.Input))
	}
	for _, o := range h.returned {
		seen = append(seen, reflect.ValueOf(o.Output))
	}
	for _, v := range value.Guesses(c.output, seen) {
		outputs = append(outputs, v.Interface())
	}
	return outputs
}

// unanswered is the output of an open operation.
type unanswered struct{}

// withOpen returns the object for a history with open operations. Each may have no effect, or that of any of the outputs.
func (c *linearizer) withOpen(outputs []any) porcupine.Model {
	object := porcupine.NondeterministicModel{
		Partition: c.object.Partition, Equal: c.object.Equal, Hash: c.object.Hash, DescribeState: c.object.DescribeState,
		Init:              func() []any { return []any{c.object.Init()} },
		DescribeOperation: describeOperation,
		Step: func(state, input, output any) (next []any) {
			if output != (unanswered{}) {
				return c.step(state, input, output)
			}
			for _, output := range outputs {
				next = append(next, c.guessedStep(state, input, output)...)
			}
			return append(next, state)
		},
	}
	if partition := c.object.Partition; partition != nil {
		object.Partition = func(history []porcupine.Operation) [][]porcupine.Operation {
			return c.partitionOpen(partition, history)
		}
	}
	return object.ToModel()
}

// partitionOpen applies a function of the user, which expects an output of its own type in each operation.
func (c *linearizer) partitionOpen(partition func([]porcupine.Operation) [][]porcupine.Operation, history []porcupine.Operation) [][]porcupine.Operation {
	history = slices.Clone(history)
	for i, o := range history {
		if o.Output == (unanswered{}) {
			history[i].Output, history[i].Metadata = reflect.Zero(c.output).Interface(), unanswered{}
		}
	}
	parts := partition(history)
	for _, part := range parts {
		for i, o := range part {
			if o.Metadata != nil {
				part[i].Output, part[i].Metadata = unanswered{}, nil
			}
		}
	}
	return parts
}

// step returns the state of the object after an operation, or none if the object rejects it.
func (c *linearizer) step(state, input, output any) []any {
	var ok bool
	if c.object.Step != nil {
		ok, state = c.object.Step(state, input, output)
	} else {
		ok, state = c.object.StepContext(context.Background(), state, input, output)
	}
	if !ok {
		return nil
	}
	return []any{state}
}

func (c *linearizer) guessedStep(state, input, output any) []any {
	defer func() { _ = recover() }() // The object need not expect this output.
	return c.step(state, input, output)
}
