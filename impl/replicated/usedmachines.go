package replicated

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"weak"
)

// A user may pass one machine to several calls of Open, and the later node must not replay its log on what the earlier one has left
// (rollback.go). This file recognizes such a machine, and keeps its first state from one node to the next.
//
// For example, a counter begins at 0, and reaches 5 in cluster A. The user then creates cluster B with it, which imports the 5.
// A later node of A must return the counter to 0 (first), and one of B to 5 (imported).
//
// Invariant: an entry keeps no machine alive, and is dropped with its machine. A process that opens many nodes would otherwise
// hold all their states.

// usedMachines has the first state of each machine in memory that a node of this process has changed.
var usedMachines struct {
	sync.Mutex
	all []*usedMachine
}

// usedMachine is the entry of one machine.
type usedMachine struct {
	id    machineID
	first *savedState // before any node changed the machine
	// importedInto is the last cluster that was created with the used machine. Only its log begins with imported, which is nil
	// while the machine still has that state.
	importedInto string
	imported     *savedState
}

// machineID identifies a machine by the memory that it refers to. A struct may share that memory with other machines, so its
// other fields count too.
type machineID struct {
	kind   reflect.Type
	memory []weak.Pointer[byte]
	fields string
}

func idOf(user StateMachine) machineID {
	id := machineID{kind: reflect.TypeOf(user)}
	id.add(reflect.ValueOf(user))
	return id
}

// add records a value of the machine. It follows no pointer, since the memory behind one changes with the state.
func (id *machineID) add(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Map, reflect.Chan, reflect.Slice:
		switch p := (*byte)(v.UnsafePointer()); {
		case !refersToState(v): // it is nil or has no size, so it distinguishes no machines
		case isGoMemory(p):
			id.memory = append(id.memory, weak.Make(p))
		default:
			id.fields += fmt.Sprintln(p)
		}
	case reflect.Interface:
		id.add(v.Elem())
	case reflect.Struct:
		for _, field := range v.Fields() {
			id.add(field)
		}
	default:
		id.fields += fmt.Sprintln(v)
	}
}

// isGoMemory is false for a mapped file, the memory of C and read-only data. weak.Make would end the process for those, whereas
// AddCleanup only panics.
func isGoMemory(p *byte) (ok bool) {
	defer func() { ok = recover() == nil }()
	runtime.AddCleanup(p, func(int) {}, 0).Stop()
	return true
}

// is reports whether two ids are of one machine. Nothing identifies a machine that refers to no memory.
func (id machineID) is(other machineID) bool {
	return len(id.memory) > 0 && id.kind == other.kind && id.fields == other.fields && slices.Equal(id.memory, other.memory)
}

// isGone reports whether nobody can pass the machine to Open again.
func (id machineID) isGone() bool {
	return len(id.memory) == 0 || slices.ContainsFunc(id.memory, func(p weak.Pointer[byte]) bool { return p.Value() == nil })
}

// firstStateOf returns the state from which a cluster's log must be replayed on a machine, or nil if that is its present state.
// isImport is set if the node has just created that cluster. A repeated Open finds the directory, and so does not know that.
func firstStateOf(user StateMachine, cluster string, isImport bool) *savedState {
	usedMachines.Lock()
	defer usedMachines.Unlock()
	m := findUsed(idOf(user))
	switch {
	case m == nil:
		return nil
	case isImport:
		m.importedInto, m.imported = cluster, nil
	case m.importedInto != cluster && m.imported == nil: // the state that was to be imported will be lost
		m.importedInto = ""
	}
	if m.importedInto == cluster {
		return m.imported
	}
	return m.first
}

// noteUsed stores the state of a machine before its first change, if firstStateOf has returned nil.
func noteUsed(user StateMachine, first *savedState) {
	id := idOf(user)
	usedMachines.Lock()
	defer usedMachines.Unlock()
	if m := findUsed(id); m != nil {
		m.imported = first
	} else {
		usedMachines.all = append(usedMachines.all, &usedMachine{id: id, first: first})
		for _, memory := range id.memory {
			if p := memory.Value(); p != nil {
				runtime.AddCleanup(p, func(struct{}) { releaseGone() }, struct{}{})
			}
		}
	}
}

// releaseGone frees the first states of the machines that are gone, since the process may never call Open again.
func releaseGone() {
	usedMachines.Lock()
	defer usedMachines.Unlock()
	findUsed(machineID{})
}

// findUsed returns the entry of a machine, or nil. It also drops the machines that are gone. The caller holds the lock.
func findUsed(id machineID) *usedMachine {
	usedMachines.all = slices.DeleteFunc(usedMachines.all, func(m *usedMachine) bool { return m.id.isGone() })
	if i := slices.IndexFunc(usedMachines.all, func(m *usedMachine) bool { return m.id.is(id) }); i >= 0 {
		return usedMachines.all[i]
	}
	return nil
}
