package modeltest

// This file compares the messages that an implementation sends with those of its model.

import (
	"fmt"
	"reflect"
	"slices"
	"sync"

	"github.com/quorate/quorate/checker/internal/machine"
	"github.com/quorate/quorate/checker/internal/value"
	"github.com/quorate/quorate/checker/model"
)

// Sends returns the function to call for each message that the implementation sends, such as from its transport. After
// each step, these messages must be the ones that the model's step adds to the network, and on a FIFO network in the same
// order. Those that are sent during the setup are ignored.
func Sends[S, M any](r *Run[S], network func(s *S) *model.Network[M]) func(from, to model.Actor, body M) {
	var (
		mu   sync.Mutex
		sent []model.Envelope[M]
	)
	d := r.run.d
	r.run.sends = append(r.run.sends, func(from string, s *step) error {
		mu.Lock()
		defer mu.Unlock()
		have := sent
		sent = nil
		if s == nil {
			return nil
		}
		before, after := network((*S)(d.Decode([]byte(from)))), network((*S)(d.Decode([]byte(s.to))))
		return compareSends(before, after, consumed(d.Rules()[s.Action], s, before), have)
	})
	return func(from, to model.Actor, body M) {
		mu.Lock()
		defer mu.Unlock()
		sent = append(sent, model.Envelope[M]{From: from, To: to, Body: model.Clone(body)})
	}
}

// consumed returns the message that a step takes from a network, if there is one.
func consumed[M any](rule *machine.Rule, s *step, n *model.Network[M]) []model.Envelope[M] {
	if !rule.Consumes() || n.Duplicating && !n.FIFO || s.refused {
		return nil
	}
	if e, ok := rule.Argument(s.Args).Interface().(model.Envelope[M]); ok {
		return []model.Envelope[M]{e}
	}
	return nil
}

func compareSends[M any](before, after *model.Network[M], consumed, have []model.Envelope[M]) error {
	type envelope = model.Envelope[M]
	same := func(a, b envelope) bool { return equal(reflect.ValueOf(a), reflect.ValueOf(b)) }
	without := func(list, removed []envelope) []envelope {
		list = slices.Clone(list)
		for _, e := range removed {
			if i := slices.IndexFunc(list, func(other envelope) bool { return same(e, other) }); i >= 0 {
				list = slices.Delete(list, i, i+1)
			}
		}
		return list
	}
	kept, all := without(slices.Collect(before.All()), consumed), slices.Collect(after.All())
	want := without(all, kept)
	wrong := len(without(want, have)) > 0
	// A message that is in flight already does not show as sent if the network holds it only once, or if the step drops some.
	hidden := before.Duplicating && !before.FIFO || len(without(kept, all)) > 0
	for _, extra := range without(have, want) {
		wrong = wrong || !hidden || !slices.ContainsFunc(all, func(e envelope) bool { return same(e, extra) })
	}
	for _, e := range have {
		offLink := func(other envelope) bool { return other.From != e.From || other.To != e.To }
		queue, sent := slices.DeleteFunc(slices.Clone(all), offLink), slices.DeleteFunc(slices.Clone(have), offLink)
		wrong = wrong || after.FIFO && !slices.EqualFunc(queue[max(0, len(queue)-len(sent)):], sent, same)
	}
	if !wrong {
		return nil
	}
	return fmt.Errorf("the implementation sends %s, but the model sends %s", value.Format(reflect.ValueOf(have)), value.Format(reflect.ValueOf(want)))
}
