package ask

// This file reduces the states and steps of a variant to the fields that a comparison observes.

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// projection maps states and steps to the observed fields.
type projection struct {
	names   []string // full field paths, or their last elements
	actions []string
	seen    map[string]bool // the names that matched a field of some state
	known   map[string]bool // all field names seen, for error messages
}

func newProjection(names, actions []string) *projection {
	return &projection{names: names, actions: actions, seen: map[string]bool{}, known: map[string]bool{}}
}

// of hashes the observed fields of a state or of part of a state. A state's hash is the sum of the hashes of its
// parts.
func (l *projection) of(fields []contract.Field) uint64 {
	sum := uint64(0)
	for i := range fields {
		if f := &fields[i]; l.observes(f.Path) {
			sum += store.HashBytes([]byte(f.Path+"\x00"+f.Value), store.HashK1)
		}
	}
	return sum
}

// partitioned is implemented by specifications whose states consist of recurring parts. The fields of a part depend
// only on its key.
type partitioned interface {
	EachPart(s explore.State, part func(key uint64, fields func() []contract.Field))
}

func (l *projection) observes(path string) bool {
	name := lastPart(path)
	if name == "" {
		return false
	}
	for _, n := range l.names {
		if n == path || n == name {
			l.seen[n] = true
			return true
		}
	}
	return false
}

// lastPart returns a field's path without its first element. It returns "" for a message, whose path is its text.
func lastPart(path string) string {
	part, name, ok := strings.Cut(path, ".")
	switch {
	case !ok:
		return path
	case part == "network":
		return ""
	}
	return name
}

// missing returns an error if an observed name matches no field.
func (l *projection) missing(info *contract.Info) error {
	for _, n := range l.names {
		if !l.seen[n] {
			known := slices.Sorted(maps.Keys(l.known))
			if len(known) == 0 {
				return fmt.Errorf("%s has no field %q: its states have no fields", info.Name, n)
			}
			return fmt.Errorf("no state of %s has a field %q; known fields: %s%s", info.Name, n, strings.Join(known, ", "), report.NearestOf(n, known))
		}
	}
	return nil
}

// move is a step of a side, from one numbered state to another.
type move struct {
	event uint64 // hash of the observation; 0 if invisible
	to    int32
	edge  uint32
}

// observable is a side of a comparison on fields. It numbers its states as they are
// found, and remembers their moves.
type observable interface {
	Info() *contract.Info
	Observe(l *projection) error
	Initial() []int32
	view(id int32) uint64
	moves(id int32) []move
	Size() int
	finish()
	// Trace returns the behaviour that starts in the given initial state and takes the given moves.
	Trace(start int32, moves []move) ([]report.TraceStep, error)
	// blame records why the side cannot take the last step of a behaviour from any of the given states.
	blame(v *Divergence, l *projection, among []int32)
}

func (e erased) side(opt *explore.Options) observable { return newSide(e.spec, opt) }

func newSide(spec *explore.Erased, opt *explore.Options) *observedSide {
	const pageBits = 8
	o := &observedSide{Erased: spec, states: store.NewList(spec.Type, pageBits), valid: explore.NewValidator(spec, opt)}
	o.valid.Bits = explore.PropertyBits{}
	return o
}

func (o *observedSide) finish() { o.valid.Finish() }

// pathTo returns the successor numbers of a path to a state, using only moves that were already computed.
func (o *observedSide) pathTo(id int32) []uint32 {
	if edge, ok := o.startEdges[id]; ok {
		return []uint32{edge}
	}
	for from := range id { // the state's first predecessor has a lower number
		if i := slices.IndexFunc(o.steps[from], func(m move) bool { return m.to == id }); i >= 0 {
			return append(o.pathTo(from), o.steps[from][i].edge)
		}
	}
	return nil
}

// observedSide is one of the two variants of a comparison.
type observedSide struct {
	*explore.Erased
	valid  *explore.Validator
	look   *projection
	finger func(explore.State) uint64
	number map[uint64]int32
	states store.List
	views  []uint64
	parts  map[uint64]uint64 // cached hashes of the parts
	steps  [][]move
	starts []int32
	// startEdges maps each initial state to its index in the order that Init emits them.
	startEdges map[int32]uint32
	actions    []bool
	take       *explore.RawSink // passes each successor to taken
	taken      func(explore.Successor)
}

func (o *observedSide) Observe(l *projection) error {
	o.look, o.finger, o.number, o.startEdges = l, explore.FingerprintOf(o.Erased), map[uint64]int32{}, map[int32]uint32{}
	if err := explore.CheckSpec(o.Erased); err != nil {
		return err
	}
	o.parts = map[uint64]uint64{}
	o.take = o.NewSink(func(c explore.Successor) { o.taken(c) })
	o.take.Plain = true
	info := o.Info()
	o.actions = make([]bool, len(info.Actions))
	for _, name := range l.actions {
		i, err := actionNamed(info, name)
		if err != nil {
			return err
		}
		o.actions[i] = true
	}
	o.valid.Init(o.NewSink(func(c explore.Successor) {
		id := o.add(c.State)
		if _, ok := o.startEdges[id]; !ok {
			o.starts = append(o.starts, id)
			o.startEdges[id] = c.Edge
		}
	}))
	// Some fields appear only in some states, so sample enough states to see all fields.
	for id := 0; id < o.states.Len() && id < sampleStates; id++ {
		for _, f := range o.Describe(o.states.At(id)) {
			if n := lastPart(f.Path); n != "" {
				l.known[n] = true
			}
		}
		o.moves(int32(id))
	}
	return nil
}

// sampleStates is the number of states that are scanned for field names.
const sampleStates = 5000

func (o *observedSide) add(s explore.State) int32 {
	fp := o.finger(s)
	id, ok := o.number[fp]
	if !ok {
		id = int32(o.states.Len())
		o.number[fp] = id
		o.states.Append(s)
		o.views = append(o.views, o.viewOf(s))
		o.steps = append(o.steps, nil)
	}
	return id
}

func (o *observedSide) viewOf(s explore.State) uint64 {
	p, ok := o.Original.(partitioned)
	if !ok {
		return o.look.of(o.Describe(s))
	}
	sum := uint64(0)
	p.EachPart(s, func(key uint64, fields func() []contract.Field) {
		h, ok := o.parts[key]
		if !ok {
			h = o.look.of(fields())
			o.parts[key] = h
		}
		sum += h
	})
	return sum
}

func (o *observedSide) Initial() []int32     { return o.starts }
func (o *observedSide) view(id int32) uint64 { return o.views[id] }
func (o *observedSide) Size() int            { return o.states.Len() }

func (o *observedSide) moves(id int32) []move {
	if o.steps[id] != nil {
		return o.steps[id]
	}
	list := []move{}
	state, from := o.Type.Clone(o.states.At(int(id))), o.views[id]
	o.taken = func(c explore.Successor) {
		m := move{to: o.add(c.State), edge: c.Edge}
		to := o.views[m.to]
		if o.actions[c.Instance.Action] {
			m.event = store.Mix(to, store.HashBytes([]byte(o.Info().ProcessName(c.Process)+" "+o.Info().Actions[c.Instance.Action]), store.HashK2))
		} else if to != from {
			m.event = store.Mix(to, store.HashK3)
		}
		if m.to != id || m.event != 0 {
			list = append(list, m)
		}
	}
	o.take.Edge = 0
	explore.Expand(o.Erased, state, func() []uint32 { return o.pathTo(id) }, func() { o.valid.Next(state, o.take) })
	o.steps[id] = slices.Clip(list)
	return o.steps[id]
}

func (o *observedSide) Trace(start int32, moves []move) ([]report.TraceStep, error) {
	edges := []uint32{o.startEdges[start]}
	for _, m := range moves {
		edges = append(edges, m.edge)
	}
	trace, err := explore.Retrace(o.Erased, o.Info(), edges)
	if err != nil {
		return nil, err
	}
	for i, m := range slices.Insert(slices.Clone(moves), 0, move{to: start}) {
		if o.finger(o.Type.Unbox(trace[i].State)) != o.finger(o.states.At(int(m.to))) {
			return nil, explore.NotRepeatable(o.Info(), "replaying a path led to a different state")
		}
	}
	return trace, nil
}

// maxBlamed is the maximum number of states that blame examines.
const maxBlamed = 2000

// blame reports the state with the fewest unmet conditions.
func (o *observedSide) blame(v *Divergence, l *projection, among []int32) {
	v.Among = len(among)
	var states []explore.State
	for _, id := range among[:min(len(among), maxBlamed)] {
		states = append(states, o.states.At(int(id)))
	}
	blame(v, o.Erased, l, states...)
}

// fields returns the observed fields, or all fields if l is nil.
func (l *projection) fields(all []contract.Field) []contract.Field {
	return slices.DeleteFunc(slices.Clone(all), func(f contract.Field) bool { return l != nil && !l.observes(f.Path) })
}
