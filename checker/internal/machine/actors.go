package machine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/quorate/quorate/checker/internal/value"
)

// Actors describes the nodes and the network of a state. Their steps are also ordinary rules, which define their
// meaning. A search gets the same steps from a cache.
type Actors struct {
	// NodesField and NetworkField are indexes of fields of the state.
	NodesField, NetworkField int
	// Count is the number of nodes in every state.
	Count int
	// Envelope is the type of a message in flight.
	Envelope reflect.Type
	// Withhold replaces the messages of a state by n that cannot be read.
	Withhold func(state any, n int, mark value.Order)

	plain, permuted partCodecs
	nodeType        reflect.Type
	length          []byte // the encoding of Count if the nodes are in a slice
	locals          int    // the number of steps of a node that need no message
}

// partCodecs encode a node, a message, and the other fields: those before, between and after the nodes and the network.
type partCodecs struct {
	node, message *value.Codec
	others        [3]*value.Codec
}

// Handler computes a step from pointers to a node and to an argument. It returns a slice of envelopes.
type Handler func(node, argument any) (sent any, ok bool)

// Role is the kind of a cached action.
type Role uint8

// The roles.
const (
	uncached Role = iota
	// Local has the same number of listed arguments for each actor, in the order of the actors.
	Local
	Receives
	ReceivesAgain
	Loses
)

// Locate finds the fields of a state that hold the given slice of nodes and pointer to a network.
func (a *Actors) Locate(state, nodes, network any) error {
	s, list, net := reflect.ValueOf(state).Elem(), reflect.ValueOf(nodes), reflect.ValueOf(network)
	if list.Len() == 0 || a.Count > 0 && list.Len() != a.Count {
		return errors.New("all initial states must have the same number of nodes, and at least one")
	}
	a.Count, a.NodesField, a.NetworkField = list.Len(), -1, -1
	for i := 0; s.Kind() == reflect.Struct && i < s.NumField(); i++ {
		f := s.Field(i)
		if f.Type() == net.Type().Elem() && f.Addr().Pointer() == net.Pointer() {
			a.NetworkField = i
		}
		isList := f.Kind() == reflect.Array || f.Kind() == reflect.Slice
		if !isList || f.Len() != a.Count || value.IndexedBy(s.Type().Field(i)) != actorType {
			continue
		}
		if first := f.Index(0); first.Type() == list.Type().Elem() && first.Addr().Pointer() == list.Pointer() {
			a.NodesField = i
		}
	}
	if a.NodesField < 0 {
		return errors.New(`the nodes must be a whole array or slice that is a field of the state, with the tag model:"by=Actor"`)
	}
	if a.NetworkField < 0 {
		return errors.New("the network must be a field of the state")
	}
	return nil
}

// SetActors declares the nodes and the network.
func (d *Definition) SetActors(a *Actors) {
	d.change("a group of actors")
	if d.group != nil {
		d.Fail("it has two groups of actors: give all nodes one type, and call NewActors once")
	}
	d.group = a
}

// SetRole lets a search cache the action's steps. It does nothing if the actors were not declared.
func (r *Rule) SetRole(role Role, handle Handler) {
	a := r.owner.group
	if a == nil {
		return
	}
	if role == Receives && slices.ContainsFunc(r.owner.rules, func(other *Rule) bool { return other.role == Receives }) {
		r.owner.Fail("the actors have a second Receive, %s: handle all messages in one", r.name)
	}
	if r.role, r.handle = role, handle; role == Local {
		r.firstLocal = a.locals
		a.locals += r.listed / a.Count
	}
}

// compile prepares the codecs. The type of the state must have compiled.
func (a *Actors) compile(d *Definition) {
	nodes := d.typ.Field(a.NodesField).Type
	if a.nodeType = nodes.Elem(); nodes.Kind() == reflect.Slice {
		a.length = binary.AppendUvarint(nil, uint64(a.Count))
	}
	var others [3][]reflect.StructField
	segment := 0
	for f := range d.typ.Fields() {
		if i := f.Index[0]; i == a.NodesField || i == a.NetworkField {
			segment++
		} else if f.Name != "_" {
			others[segment] = append(others[segment], reflect.StructField{Name: fmt.Sprint("F", i), Type: f.Type, Tag: f.Tag})
		}
	}
	compile := func(domains ...value.Domain) (c partCodecs) {
		c.node, _ = value.Compile(a.nodeType, domains...)
		c.message, _ = value.Compile(a.Envelope, domains...)
		for i, fields := range others {
			c.others[i], _ = value.Compile(reflect.StructOf(fields), domains...)
		}
		return c
	}
	a.plain, a.permuted = compile(), compile(d.domains...)
}
