package machine

// This file explains an invalid symmetry. A common cause is a field of a symmetric type that is left at zero, and so
// names the first value by accident.

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/value"
)

// symmetryAdvice lists the causes of an invalid symmetry, beginning with the fields that seem to be left unset: those
// of a symmetric type that are always zero in the initial states, or in one kind of message on random walks.
func (s *setup) symmetryAdvice() string {
	d, alwaysZero := s.d, map[string]bool{}
	note := func(path string, v reflect.Value) {
		isSymmetric := func(domain value.Domain) bool {
			return domain.Type == v.Type() && slices.ContainsFunc(domain.Values, reflect.Value.IsZero)
		}
		if was, seen := alwaysZero[path]; slices.ContainsFunc(d.domains, isSymmetric) {
			alwaysZero[path] = v.IsZero() && (was || !seen)
		}
	}
	for _, state := range d.starts[:min(len(d.starts), examinedStates)] {
		value.Leaves(d.value(d.Decode(stringBytes(state))), "", note)
	}
	for _, state := range newSample(d, s.drop).found {
		for _, n := range d.networks {
			for _, e := range n.envelopes(d.Decode(stringBytes(state))).Seq2() {
				body, of := e.Field(bodyField), " of the messages"
				if body.Kind() == reflect.Struct && KindField(body.Type()) != nil {
					of += " " + value.Format(value.FieldAt(body, KindField(body.Type())))
				}
				value.Leaves(body, "", func(path string, v reflect.Value) { note(path+of, v) })
			}
		}
	}
	maps.DeleteFunc(alwaysZero, func(_ string, zero bool) bool { return !zero })
	if len(alwaysZero) == 0 {
		return explore.SymmetryAdvice
	}
	return "These fields seem to be left unset: " + strings.Join(slices.Sorted(maps.Keys(alwaysZero)), ", ") + ". " + explore.SymmetryAdvice
}
