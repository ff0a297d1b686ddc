package linear

import (
	"cmp"
	"fmt"
	"strings"
)

// KeyValueKind is the type of an operation on a key-value store.
type KeyValueKind uint8

// Operations of a key-value store.
const (
	Get KeyValueKind = iota
	Put
	Delete
	// CompareAndSet sets the key to Value if its value is Old, or if it is absent and Old is empty.
	CompareAndSet
)

// KeyValueOp is the Input of a [KeyValue] operation. The key is in the enclosing ObjectOp.
type KeyValueOp struct {
	Kind KeyValueKind
	// Value is the value written or read. Old is the value that CompareAndSet expects.
	Value, Old string
	// There reports that a get found the key, or that a compare-and-set succeeded.
	There bool
}

// kvState is the state of one key.
type kvState struct {
	value string
	there bool
}

// KeyValue returns the model of one key of a key-value store. The key is initially absent.
func KeyValue() Object {
	return Object{
		Init: kvState{},
		Step: func(state any, op *ObjectOp) (bool, any) {
			s, in := state.(kvState), op.Input.(*KeyValueOp)
			switch in.Kind {
			case Get:
				return in.There == s.there && (!in.There || in.Value == s.value), s
			case Put:
				return true, kvState{in.Value, true}
			case Delete:
				return true, kvState{}
			}
			same := s.there && s.value == in.Old || !s.there && in.Old == ""
			if op.Outcome == Known && in.There != same {
				return false, s
			}
			if same {
				s = kvState{in.Value, true}
			}
			return true, s
		},
		value: func(op *ObjectOp) (sees, leaves any, writes bool) {
			switch in := op.Input.(*KeyValueOp); {
			case in.Kind == Get && !in.There:
				return kvState{}, nil, false
			case in.Kind == Get:
				return kvState{in.Value, true}, nil, false
			case in.Kind == Put:
				return nil, kvState{in.Value, true}, true
			case in.Kind == Delete:
				return nil, kvState{}, true
			case op.Outcome == Known && !in.There:
				return nil, nil, false
			case in.Old == "": // matches an absent key or the empty string
				return nil, kvState{in.Value, true}, false
			default:
				return kvState{in.Old, true}, kvState{in.Value, true}, false
			}
		},
		overwrite: func(state any) any {
			if s := state.(kvState); s.there {
				return &KeyValueOp{Kind: Put, Value: s.value}
			}
			return &KeyValueOp{Kind: Delete}
		},
		Hash: func(state any) uint64 {
			s := state.(kvState)
			if !s.there {
				return 0
			}
			return hashText(1, s.value)
		},
		label: func(op *ObjectOp) string {
			switch in := op.Input.(*KeyValueOp); {
			case in.Kind != CompareAndSet:
				return strings.TrimSpace([...]string{Get: "get", Put: "put", Delete: "delete"}[in.Kind] + " " + in.Value)
			case op.Outcome == Known && !in.There:
				return "not " + cmp.Or(in.Old, "none")
			default:
				return cmp.Or(in.Old, "none") + " → " + in.Value
			}
		},
		Describe: func(op *ObjectOp) string {
			in := op.Input.(*KeyValueOp)
			switch {
			case in.Kind == Get && !in.There:
				return "get nothing"
			case in.Kind == Get:
				return "get " + in.Value
			case in.Kind == Put:
				return "put " + in.Value
			case in.Kind == Delete:
				return "delete"
			case op.Outcome == Known && !in.There:
				return fmt.Sprintf("failed to set %s in place of %q", in.Value, in.Old)
			}
			return fmt.Sprintf("set %s in place of %q", in.Value, in.Old)
		},
		Show: func(state any) string {
			if s := state.(kvState); s.there {
				return s.value
			}
			return "nothing"
		},
	}
}

// ClusterIDOp is the Input of a [ClusterID] operation. It either sets a node's cluster id or reads it; the id is
// empty if the node has none.
type ClusterIDOp struct {
	Set bool
	ID  string
}

// ClusterID returns the model of the cluster id of one node, which Key names. The id is initially unset, and never
// changes once it is set (KIP-1262).
func ClusterID() Object {
	return Object{
		Init: "",
		Step: func(state any, op *ObjectOp) (bool, any) {
			s, in := state.(string), op.Input.(*ClusterIDOp)
			switch {
			case !in.Set:
				return in.ID == s, s
			case s == "" || s == in.ID:
				return true, in.ID
			}
			return op.Outcome != Known, s // a different id is rejected
		},
		Hash: func(state any) uint64 { return hashText(0, state.(string)) },
		Describe: func(op *ObjectOp) string {
			switch in := op.Input.(*ClusterIDOp); {
			case in.Set:
				return "takes " + in.ID
			case in.ID == "":
				return "knows none"
			default:
				return "knows " + in.ID
			}
		},
		Show: func(state any) string {
			if s := state.(string); s != "" {
				return s
			}
			return "none"
		},
	}
}
