package machine

// This file declares the actors of a model: which fields of the state hold their nodes and their network, and which
// action receives each message. It also derives the codecs by which the cache splits a state into parts.

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"github.com/quorate/quorate/checker/internal/value"
)

// Actors describes the nodes and the network of a state. Their steps are also ordinary rules, which define their
// meaning. A search gets the same steps from a cache.
type Actors struct {
	// Envelope is the type of a message in flight.
	Envelope reflect.Type
	// Kind, if set, returns the kind of the message in an envelope.
	Kind func(envelope State) reflect.Value
	// Withhold replaces the messages of a state by n that cannot be read.
	Withhold func(state any, n int, mark value.Order)

	// FIFO reports whether the network is FIFO in some initial state.
	FIFO bool

	queues       sync.Map // for each receiver, the actor that sends it anonymous messages in order
	networkField int      // its index among the fields of the state
	monitored    bool     // some group has a monitor
	claimed      bool     // the network has its action for losses, if it needs one
	groups       []*Group // by their first actors
	groupOf      []*Group // by actor
	// layout holds the groups, and nil for the network, in the order of their fields.
	layout          []*Group
	plain, permuted partCodecs // the plain encoding, and the same under a renaming
}

// partCodecs encode a message, and the other fields: those before, between and after the ones of the layout.
type partCodecs struct {
	message *value.Codec
	others  []*value.Codec
}

// Group is the nodes of one role, or all nodes of a model without roles.
type Group struct {
	// Name is that of the field.
	Name string
	// The group has Count actors from First on, and the model Total.
	First, Count, Total int
	// Assign copies a node.
	Assign func(to, from State)

	d               *Definition
	field           int                    // the index of the field that holds the nodes
	offset          uintptr                // of that field
	typ             reflect.Type           // of a node
	plain, permuted *value.Codec           // the encodings of a node, as in Actors
	length          []byte                 // the encoding of Count if the nodes are in a slice
	locals          int                    // the number of steps of a node that need no message
	receiver        *Rule                  // of the messages that byKind lacks
	byKind          map[string]*Rule       // the actions that receive one kind of message each
	monitor         func(State, *Observed) // applies all monitors of the group; may be nil
}

// Handler computes a step from pointers to a node and to an argument. It returns a slice of envelopes.
type Handler func(node, argument any) (sent any, ok bool)

// Role is the kind of a cached action.
type Role uint8

// The roles.
const (
	uncached Role = iota // an ordinary action
	// Local needs no message. It has the same number of fixed arguments for each actor of its group, in their order.
	Local
	// Receives delivers a message.
	Receives
	// ReceivesAgain delivers the head of a duplicating FIFO queue, and leaves it there.
	ReceivesAgain
	// Loses drops a message of a lossy network.
	Loses
)

// AddGroup declares nodes and their network. parts returns the slice of nodes of a state, and a pointer to its network.
// Only the first call's a is used. After a mistake, which Build reports, the group has no actors.
func (d *Definition) AddGroup(a *Actors, parts func(State) (nodes, network any)) *Group {
	d.mustBeOpen("a group of actors")
	g, network, err := d.locate(parts)
	switch {
	case err != nil:
	case d.system == nil:
		d.system, a.networkField = a, network
	case network != d.system.networkField:
		err = errors.New("all roles must share one network")
	case slices.ContainsFunc(d.system.groups, func(other *Group) bool { return !d.isRole(g) || !d.isRole(other) || other.field == g.field }):
		err = errors.New(`it has two groups of actors: give each its own field with the tag model:"role"`)
	}
	if err != nil {
		d.Fail("NewActors: %w", err)
		return &Group{d: d}
	}
	d.system.groups = append(d.system.groups, g)
	return g
}

func (d *Definition) isRole(g *Group) bool { return value.IsRole(d.typ.Field(g.field)) }

// locate finds the fields that hold the nodes and the network.
func (d *Definition) locate(parts func(State) (nodes, network any)) (g *Group, networkField int, err error) {
	if len(d.initial) == 0 {
		return nil, 0, errors.New("the model has no initial state")
	}
	for _, state := range d.initial {
		nodes, network := parts(state)
		s, list, net := d.value(state), reflect.ValueOf(nodes), reflect.ValueOf(network)
		if list.Len() == 0 || g != nil && list.Len() != g.Count {
			return nil, 0, errors.New("all initial states must have the same number of nodes, and at least one")
		}
		g = &Group{d: d, Count: list.Len(), Total: list.Len(), field: nodesField(s, list), typ: list.Type().Elem()}
		if g.field < 0 {
			return nil, 0, errors.New(`the nodes must be a whole array or slice that is a field of the state, with the tag model:"by=Actor" or model:"role"`)
		}
		networkField = fieldAt(s, net)
		if networkField < 0 {
			return nil, 0, errors.New("the network must be a field of the state")
		}
	}
	g.Name = d.typ.Field(g.field).Name
	if d.isRole(g) {
		first, total := d.roles()
		g.First, g.Total = first[g.Name], total
	}
	return g, networkField, nil
}

// nodesField returns the index of the tagged field that holds all of a slice, or -1.
func nodesField(s, list reflect.Value) int {
	for i := 0; s.Kind() == reflect.Struct && i < s.NumField(); i++ {
		f := s.Field(i)
		isList := f.Kind() == reflect.Array || f.Kind() == reflect.Slice
		if !isList || f.Len() != list.Len() || value.IndexedBy(s.Type().Field(i)) != actorType {
			continue
		}
		if first := f.Index(0); first.Type() == list.Type().Elem() && first.Addr().Pointer() == list.Pointer() {
			return i
		}
	}
	return -1
}

// fieldAt returns the index of the field that a pointer points to, or -1.
func fieldAt(s, pointer reflect.Value) int {
	for i := 0; s.Kind() == reflect.Struct && i < s.NumField(); i++ {
		if f := s.Field(i); f.Type() == pointer.Type().Elem() && f.Addr().Pointer() == pointer.Pointer() {
			return i
		}
	}
	return -1
}

// roles returns the first actor of each field with the tag of a role, and the number of their actors.
func (d *Definition) roles() (first map[string]int, total int) {
	if d.typ.Kind() != reflect.Struct || len(d.initial) == 0 {
		return nil, 0
	}
	first = map[string]int{}
	for f, field := range value.Fields(d.value(d.initial[0])) {
		if isList := field.Kind() == reflect.Array || field.Kind() == reflect.Slice; isList && value.IsRole(f) {
			first[f.Name] = total
			total += field.Len()
		}
	}
	return first, total
}

// Has reports whether an actor is of the group.
func (g *Group) Has(actor int) bool { return uint(actor-g.First) < uint(g.Count) }

// ClaimNetwork reports whether the caller is the first to receive from the network, and so has to add its losses.
func (g *Group) ClaimNetwork() (first bool) {
	if a := g.d.system; a != nil {
		first, a.claimed = !a.claimed, true
	}
	return first
}

// ClaimQueue panics if another actor has also sent the receiver an anonymous message on a FIFO network.
func (g *Group) ClaimQueue(from, to int) {
	if other, _ := g.d.system.queues.LoadOrStore(to, from); other != from {
		panic(fmt.Sprintf("a FIFO network needs the senders: the anonymous messages of n%d and n%d to n%d would share one queue, "+
			"which hides the race between them. Use Send instead of SendAnonymously", other, from, to))
	}
}

// SetReceiver makes an action receive the group's messages, except for the kinds that have their own.
func (g *Group) SetReceiver(r *Rule) {
	if g.receiver != nil {
		g.d.Fail("the actors have a second Receive, %s: handle all messages in one, or each kind with On", r.name)
	}
	g.receiver = r
}

// SetReceiverOf makes an action receive the group's messages of one kind.
func (g *Group) SetReceiverOf(kind string, r *Rule) {
	switch {
	case g.Count == 0:
	case g.d.system.Kind == nil:
		g.d.Fail("On(%q): a message needs a field Kind: a string, or an integer with a String method", kind)
	case g.byKind[kind] != nil:
		g.d.Fail("On(%q): %s has a handler for this kind already", kind, g.Name)
	case g.byKind == nil:
		g.byKind = map[string]*Rule{kind: r}
	default:
		g.byKind[kind] = r
	}
}

// HasKinds reports whether some kind of message has its own action.
func (g *Group) HasKinds() bool { return g.byKind != nil }

// ReceiverOf returns the action that receives a kind of message, or nil.
func (g *Group) ReceiverOf(kind reflect.Value) *Rule {
	if r := g.byKind[kindName(kind)]; r != nil {
		return r
	}
	return g.receiver
}

func kindName(kind reflect.Value) string {
	if kind.Kind() == reflect.String {
		return kind.String()
	}
	return value.Format(kind)
}

// SetRole lets a search cache the action's steps.
func (r *Rule) SetRole(role Role, g *Group, handle Handler) {
	r.role, r.group, r.handle = role, g, handle
	if role == Local && g.Count > 0 {
		r.firstEffect = g.locals
		g.locals += r.fixedArguments / g.Count
	}
}

// checkRoles reports the fields of roles that have no actors, and symmetric actors of different roles.
func (d *Definition) checkRoles() {
	if d.system == nil {
		return
	}
	for f := range d.typ.Fields() {
		declared := slices.ContainsFunc(d.system.groups, func(g *Group) bool { return g.Name == f.Name })
		if value.IsRole(f) && !declared {
			d.Fail(`the field %s has the tag model:"role", but no call of NewActors`, f.Name)
		}
	}
	for _, domain := range d.domains {
		for _, g := range d.system.groups {
			if domain.Type.Name() != actorType || !d.isRole(g) {
				continue
			}
			outside := slices.DeleteFunc(slices.Clone(domain.Values), func(v reflect.Value) bool { return v.CanInt() && g.Has(int(v.Int())) })
			if len(outside) > 0 && len(outside) < len(domain.Values) {
				d.Fail("only some of the symmetric actors are %s: they must all have one role", g.Name)
			}
		}
	}
}

// compile prepares the codecs. The type of the state must have compiled.
func (a *Actors) compile(d *Definition) {
	slices.SortFunc(a.groups, func(g, h *Group) int { return g.First - h.First })
	for _, g := range a.groups {
		if d.typ.Field(g.field).Type.Kind() == reflect.Slice {
			g.length = binary.AppendUvarint(nil, uint64(g.Count))
		}
		g.offset = d.typ.Field(g.field).Offset
		g.plain, _ = value.Compile(g.typ)
		g.permuted, _ = value.Compile(g.typ, d.domains...)
		a.groupOf = append(a.groupOf, slices.Repeat([]*Group{g}, g.Count)...)
	}
	others := make([][]reflect.StructField, len(a.groups)+2)
	for f := range d.typ.Fields() {
		i, segment := f.Index[0], len(a.layout)
		if at := slices.IndexFunc(a.groups, func(g *Group) bool { return g.field == i }); at >= 0 {
			a.layout = append(a.layout, a.groups[at])
		} else if i == a.networkField {
			a.layout = append(a.layout, nil)
		} else if f.Name != "_" {
			others[segment] = append(others[segment], reflect.StructField{Name: fmt.Sprint("F", i), Type: f.Type, Tag: f.Tag})
		}
	}
	compile := func(domains ...value.Domain) (c partCodecs) {
		c.message, _ = value.Compile(a.Envelope, domains...)
		for _, fields := range others {
			codec, _ := value.Compile(reflect.StructOf(fields), domains...)
			c.others = append(c.others, codec)
		}
		return c
	}
	a.plain, a.permuted = compile(), compile(d.domains...)
}
