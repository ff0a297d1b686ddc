package jsonschema

import (
	"github.com/santhosh-tekuri/jsonschema/v6"
)

// maxEffort is the budget of one comparison, in steps of about ten nanoseconds.
const maxEffort = 200_000_000

// effort is a comparison's remaining budget. Comparing alternative by alternative could otherwise take practically
// for ever.
type effort struct {
	left    int
	weights map[*jsonschema.Schema]int
	listed  map[*jsonschema.Schema]listed
}

// exhausted is the panic value that ends a comparison over budget.
type exhausted struct{}

// bounded runs f, and reports whether it finished within the budget.
func bounded(f func()) (ended bool) {
	defer func() {
		switch e := recover().(type) {
		case nil, exhausted:
		default:
			panic(e)
		}
	}()
	f()
	return true
}

func newEffort(left int) *effort {
	return &effort{left: left, weights: map[*jsonschema.Schema]int{}, listed: map[*jsonschema.Schema]listed{}}
}

// spend charges for work before it is done. It panics with exhausted.
func (e *effort) spend(steps int) {
	e.left -= steps
	if e.left < 0 {
		panic(exhausted{})
	}
}

// listed holds a schema's enumerated strings, and its other requirements.
type listed struct {
	texts map[string]bool
	rest  *jsonschema.Schema
}

func listOf(s *jsonschema.Schema) listed {
	rest := *s
	rest.Enum, rest.Const = nil, nil
	l := listed{map[string]bool{}, &rest}
	if s.Enum != nil {
		for _, v := range s.Enum.Values {
			if text, ok := v.(string); ok {
				l.texts[text] = true
			}
		}
	}
	if s.Const != nil {
		text, ok := (*s.Const).(string)
		l.texts = map[string]bool{text: ok && (s.Enum == nil || l.texts[text])}
	}
	return l
}

// accepts reports whether a schema accepts a value. It looks strings up in constant time in a long enum.
func (e *effort) accepts(s *jsonschema.Schema, v any) bool {
	if text, ok := v.(string); ok && (s.Enum != nil || s.Const != nil) {
		l, ok := e.listed[s]
		if !ok {
			l = listOf(s)
			e.listed[s] = l
		}
		e.spend(10)
		if !l.texts[text] {
			return false
		}
		s = l.rest
	}
	e.spend(e.weight(s))
	return s.Validate(v) == nil
}

// weight returns the cost of validating one value against a schema.
func (e *effort) weight(s *jsonschema.Schema) int {
	if s == nil {
		return 0
	}
	if n, ok := e.weights[s]; ok {
		return n
	}
	n := 50
	e.weights[s] = n // for recursive references
	if s.Enum != nil {
		n += len(s.Enum.Values)
	}
	for _, parts := range [][]*jsonschema.Schema{{s.Ref, s.RecursiveRef, s.Not, s.If, s.Then, s.Else}, s.AllOf, s.AnyOf, s.OneOf} {
		for _, part := range parts {
			n = min(n+e.weight(part), maxEffort)
		}
	}
	e.weights[s] = n
	return n
}
