package machine

// This file numbers and names the arguments of an action. The engine stores a step as an action and a number. A fixed
// argument's number is its index in the user's list. Arguments that depend on the state are numbered as they first
// appear.

import (
	"reflect"
	"strings"
	"sync"
	"unsafe"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/value"
)

// ruleArguments holds the arguments of one action.
type ruleArguments struct {
	argumentType reflect.Type
	codec        *value.Codec // of argumentType
	// fixedArguments is their number if they do not depend on the state, and otherwise -1.
	fixedArguments int
	// userChooses is set if a user's function lists them in each state, and unordered if their order then varies.
	userChooses, unordered bool
	// hasActor is set if an argument names the actor that takes the step, which actor then returns.
	hasActor bool
	actor    func(argument unsafe.Pointer) int

	mu        sync.RWMutex      // guards the two fields below, unless the arguments are fixed
	arguments []unsafe.Pointer  // by number; it only grows, and no argument is modified
	numbers   map[string]uint32 // by encoding, for arguments that depend on the state
}

// None is the argument of an action that has none.
type None struct{}

// actorOf returns the actor that takes a step, or -1.
func (r *Rule) actorOf(argument unsafe.Pointer) int {
	if !r.hasActor {
		return -1
	}
	return r.actor(argument)
}

// Type returns the type of the action's argument, or nil if it has none.
func (r *Rule) Type() reflect.Type {
	if r.argumentType == reflect.TypeFor[None]() {
		return nil
	}
	return r.argumentType
}

// Listed returns the number of the action's arguments, or -1 if they depend on the state.
func (r *Rule) Listed() int { return r.fixedArguments }

// Argument returns a copy of the argument of a step.
func (r *Rule) Argument(number uint32) reflect.Value {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if r.scope == PerLink {
		number >>= senderBits
	}
	return r.copyOf(r.arguments[number]).Elem()
}

// copyOf returns a pointer to a deep copy of an argument.
func (r *Rule) copyOf(argument unsafe.Pointer) reflect.Value {
	own := reflect.New(r.argumentType)
	own.Elem().Set(reflect.NewAt(r.argumentType, argument).Elem())
	new(value.Scratch).Detach(r.codec, own.UnsafePointer())
	return own
}

// committer returns the function that emits a worker's step with an argument that depends on the state.
//
//go:noinline
func (r *Rule) committer(w *Worker, id contract.ActionID) func(argument unsafe.Pointer) {
	known := map[string]uint32{} // the worker's copy of r.numbers, which saves the lock
	var encoded []byte
	return func(argument unsafe.Pointer) {
		var number uint32
		if !w.skipsArgs {
			encoded = w.scratch.Append(encoded[:0], r.codec, argument)
			var ok bool
			if number, ok = known[string(encoded)]; !ok {
				number = r.argumentNumber(encoded)
				known[string(encoded)] = number
			}
		}
		w.commit(id, number, r.actorOf(argument), argument)
	}
}

// argumentNumber returns the number of an encoded argument, and adds the argument if it is new.
func (r *Rule) argumentNumber(encoded []byte) uint32 {
	r.mu.Lock()
	defer r.mu.Unlock()
	n, ok := r.numbers[string(encoded)]
	if !ok {
		p := reflect.New(r.argumentType).UnsafePointer()
		new(value.Scratch).Decode(encoded, r.codec, p)
		n, r.arguments = uint32(len(r.arguments)), append(r.arguments, p)
		if r.scope == PerLink {
			n = n<<senderBits | uint32(min(uint(r.received(p).From), otherSenders))
		}
		r.numbers[string(encoded)] = n
	}
	return n
}

// Label returns the name of a step, such as Put(a).
func (r *Rule) Label(number uint32) string { return r.label(r.Argument(number)) }

// label is like Label, for the argument itself.
func (r *Rule) label(arg reflect.Value) string {
	if r.Type() == nil {
		return r.name
	}
	text := value.Format(arg)
	if value.IsRecord(arg) {
		text = strings.TrimSuffix(strings.TrimPrefix(text, "{"), "}")
	}
	return r.name + "(" + text + ")"
}
