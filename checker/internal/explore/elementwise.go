package explore

import (
	"reflect"
	"slices"
	"sync"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// A predicate that relates processes and messages meets a new combination of them in almost every state. But it reads only a few
// fields of each, and those have few combinations. This file numbers processes and messages by those fields, and remembers the
// predicate's results by these numbers.

// elementSources are the two kinds of parts that have lists: processes and messages. Arrays of two entries follow this order.
var elementSources = [2]contract.Source{contract.FromProcesses, contract.FromNetwork}

// byFields evaluates one predicate.
type byFields struct {
	*interned
	spec *Erased
	// lists has the predicate's names in Info.Elementwise, and ofGhost the value of each other name.
	lists    [2][]string
	ofGhost  map[string]func(State) any
	fieldsOf func(element any) string
	goal     func(env map[string]any) contract.Props
	caches   sync.Pool
}

// fieldCache is one goroutine's part of a [byFields].
type fieldCache struct {
	answerCache[contract.Props]
	// numbers has a number from 1 for each text of a part. ofPart has the numbers of the parts, by their ids, or 0.
	numbers [2]map[string]uint32
	ofPart  [2][]uint32
	// examples has, for each list, one element for each number. The predicate is evaluated on those, which saves a call of Env.
	examples map[string]reflect.Value
	env      map[string]any
}

// RememberedByFields is like [Remembered], for a goal that reads no more of an element of [contract.Info.Elementwise] than the text
// that fieldsOf returns. It returns nil if the goal has another name than those lists and the names of the ghost.
func RememberedByFields(spec *Erased, names []string, fieldsOf func(any) string, goal func(map[string]any) contract.Props) func(State) contract.Props {
	if SourcesOf(spec, names) == 0 {
		return nil
	}
	s := spec.Original.(interface{ asInterned() *interned }).asInterned()
	b := &byFields{interned: s, spec: spec, ofGhost: map[string]func(State) any{}, fieldsOf: fieldsOf, goal: goal}
	for _, name := range names {
		switch at := slices.Index(elementSources[:], s.info.Sources[name]); {
		case at >= 0 && slices.Contains(s.info.Elementwise, name):
			b.lists[at] = append(b.lists[at], name)
		case s.info.Sources[name] == contract.FromGhost:
			b.ofGhost[name] = RememberedName(spec, name)
		default:
			return nil
		}
	}
	b.caches.New = func() any {
		return &fieldCache{
			entries: make([]answer[contract.Props], 1<<answerBits), numbers: [2]map[string]uint32{{}, {}},
			examples: map[string]reflect.Value{}, env: map[string]any{},
		}
	}
	return b.evaluate
}

func (b *byFields) evaluate(state State) contract.Props {
	t := store.As[Tuple](state)
	parts := [2][]uint32{t[:b.size], b.network(t)}
	if b.size+len(parts[1]) >= len(t) { // the key has no room for them and the ghost
		return b.goal(b.spec.Env(state))
	}
	cache := b.caches.Get().(*fieldCache)
	defer b.caches.Put(cache)
	var key Tuple
	for at, first := range [2]int{0, b.size} {
		for i := 0; i < len(parts[at]) && b.lists[at] != nil; i++ {
			if id := parts[at][i]; int(id) >= len(cache.ofPart[at]) || cache.ofPart[at][id] == 0 {
				b.learn(cache, at, parts[at], b.spec.Env(state))
			}
			key[first+i] = cache.ofPart[at][parts[at][i]]
		}
	}
	if len(b.ofGhost) > 0 {
		key[len(key)-1] = t.ghost()
	}
	e := &cache.entries[store.HashBytes(store.BytesOf(&key), 0)>>(64-answerBits)]
	if !e.isSet || e.key != key {
		*e = answer[contract.Props]{key, true, b.goal(b.envOf(cache, state, parts))}
	}
	cache.hits++
	if (cache.hits <= inspectFirst || cache.hits%256 == 0) && b.goal(b.spec.Env(state)) != e.result {
		panic(ModelErrorf("%s: an element of %v depends on more than its own process or message, against Info.Elementwise", b.info.Name, b.lists))
	}
	return e.result
}

// learn numbers the processes or the messages of a state, which has the environment env.
func (b *byFields) learn(c *fieldCache, at int, ids []uint32, env map[string]any) {
	for i, id := range ids {
		text := ""
		for _, name := range b.lists[at] {
			list := reflect.ValueOf(env[name])
			if list.Kind() != reflect.Slice || list.Len() != len(ids) {
				panic(ModelErrorf("%s: %s is in Info.Elementwise, but is no list with an element for each process or message", b.info.Name, name))
			}
			text += b.fieldsOf(list.Index(i).Interface()) + "\n"
		}
		if c.numbers[at][text] == 0 {
			c.numbers[at][text] = uint32(len(c.numbers[at]) + 1)
			for _, name := range b.lists[at] {
				list := reflect.ValueOf(env[name])
				if !c.examples[name].IsValid() {
					c.examples[name] = reflect.Zero(list.Type())
				}
				c.examples[name] = reflect.Append(c.examples[name], list.Index(i))
			}
		}
		if missing := int(id) + 1 - len(c.ofPart[at]); missing > 0 {
			c.ofPart[at] = append(c.ofPart[at], make([]uint32, missing)...)
		}
		c.ofPart[at][id] = c.numbers[at][text]
	}
}

// envOf returns an environment that the predicate cannot tell from that of a state, whose parts have their numbers.
func (b *byFields) envOf(c *fieldCache, state State, parts [2][]uint32) map[string]any {
	for at, names := range b.lists {
		for _, name := range names {
			examples := c.examples[name]
			if !examples.IsValid() { // no state has had a message yet
				return b.spec.Env(state)
			}
			list := reflect.MakeSlice(examples.Type(), len(parts[at]), len(parts[at]))
			for i, id := range parts[at] {
				list.Index(i).Set(examples.Index(int(c.ofPart[at][id]) - 1))
			}
			c.env[name] = list.Interface()
		}
	}
	for name, value := range b.ofGhost {
		c.env[name] = value(state)
	}
	return c.env
}
