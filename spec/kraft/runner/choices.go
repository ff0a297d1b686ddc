package runner

import (
	"fmt"
	"iter"
	"reflect"
	"strings"

	"github.com/quorate/quorate/spec/kraft"
)

// Choice is a parameter whose values follow from its type, or from //spec:range. Models, schedules, walks and the validator all
// take them from here, so a new parameter needs no code in any of those.
type Choice struct {
	// Field is its name in [kraft.Args].
	Field, Type string
	// From and To limit a number.
	From, To int64
}

// limits returns the first and the last value for r, which is one of n replicas.
func (c *Choice) limits(r *kraft.Replica, n int) (first, last int64) {
	switch c.Type {
	case "ID":
		return 1, int64(n)
	case "Set":
		return 0, int64(kraft.All(n))
	case "bool":
		return 0, 1
	case "Offset":
		return 0, int64(r.Log.End())
	case "Epoch":
		return 0, int64(r.Election.Epoch)
	}
	return c.From, c.To
}

func (c *Choice) in(args *kraft.Args) reflect.Value {
	return reflect.ValueOf(args).Elem().FieldByName(c.Field)
}

// Text returns the parameter's name and its value in args.
func (c *Choice) Text(args kraft.Args) string {
	return fmt.Sprintf("%s%s %v", strings.ToLower(c.Field[:1]), c.Field[1:], c.in(&args).Interface())
}

// WithChosen returns args with the values that some parameters have in chosen.
func WithChosen(args kraft.Args, choices []Choice, chosen kraft.Args) kraft.Args {
	to, from := new(args), new(chosen)
	for i := range choices {
		choices[i].in(to).Set(choices[i].in(from))
	}
	return *to
}

// Choose yields args with each combination of values of some parameters, for r among n replicas. The largest values come first.
// Without parameters, it yields args once.
func Choose(choices []Choice, r *kraft.Replica, n int, args kraft.Args) iter.Seq[kraft.Args] {
	return func(yield func(kraft.Args) bool) { choose(choices, r, n, args, yield) }
}

func choose(choices []Choice, r *kraft.Replica, n int, given kraft.Args, yield func(kraft.Args) bool) (goesOn bool) {
	if len(choices) == 0 {
		return yield(given)
	}
	args := given
	field := choices[0].in(&args)
	for first, value := choices[0].limits(r, n); value >= first; value-- {
		switch {
		case field.CanInt():
			field.SetInt(value)
		case field.CanUint():
			field.SetUint(uint64(value))
		default:
			field.SetBool(value != 0)
		}
		if !choose(choices[1:], r, n, args, yield) {
			return false
		}
	}
	return true
}

// TakeFirst is [Take] with the first of several parameters that enable the action. It returns those.
func TakeFirst(c *kraft.Ctx, a kraft.ActionID, r *kraft.Replica, m *kraft.Msg, among []kraft.Args, out *kraft.Outbox) (kraft.Args, bool) {
	old := *r
	for _, args := range among {
		if Take(c, a, r, m, args, out) {
			return args, true
		}
		*r = old
	}
	return kraft.Args{}, false
}
