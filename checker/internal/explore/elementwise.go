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

// fieldCache is one goroutine's part of [RememberedByFields].
type fieldCache struct {
	answerCache[contract.Props]
	// numbers has a number from 1 for each text. ofPart has those of the processes and of the messages, by their ids, or 0.
	numbers map[string]uint32
	ofPart  [2][]uint32
}

// elementSources are the sources of the two lists in fieldCache.ofPart.
var elementSources = [2]contract.Source{contract.FromProcesses, contract.FromNetwork}

// RememberedByFields is like [Remembered], for a goal that reads no more of an element of [contract.Info.Elementwise] than the text
// that fieldsOf returns. It returns nil if the goal has another name than those lists and the names of the ghost.
func RememberedByFields(spec *Erased, names []string, fieldsOf func(element any) string, goal func(State) contract.Props) func(State) contract.Props {
	read := SourcesOf(spec, names)
	if read == 0 {
		return nil
	}
	s := spec.Original.(interface{ asInterned() *interned }).asInterned()
	var lists [2][]string
	for _, name := range names {
		if at := slices.Index(elementSources[:], s.info.Sources[name]); at >= 0 && slices.Contains(s.info.Elementwise, name) {
			lists[at] = append(lists[at], name)
		} else if s.info.Sources[name] != contract.FromGhost {
			return nil
		}
	}
	caches := sync.Pool{New: func() any {
		return &fieldCache{entries: make([]answer[contract.Props], 1<<answerBits), numbers: map[string]uint32{}}
	}}
	return func(state State) contract.Props {
		t := store.As[Tuple](state)
		parts := [2][]uint32{t[:s.size], s.network(t)}
		if s.size+len(parts[1]) >= len(t) { // the key has no room for them and the ghost
			return goal(state)
		}
		cache := caches.Get().(*fieldCache)
		defer caches.Put(cache)
		var key Tuple
		for at, first := range [2]int{0, s.size} {
			for i := 0; i < len(parts[at]) && lists[at] != nil; i++ {
				if !cache.knows(at, parts[at][i]) {
					cache.learn(at, parts[at], s.elementTexts(spec.Env(state), lists[at], len(parts[at]), fieldsOf))
				}
				key[first+i] = cache.ofPart[at][parts[at][i]]
			}
		}
		if read&contract.FromGhost != 0 {
			key[len(key)-1] = t.ghost()
		}
		e := &cache.entries[store.HashBytes(store.BytesOf(&key), 0)>>(64-answerBits)]
		if !e.isSet || e.key != key {
			*e = answer[contract.Props]{key, true, goal(state)}
			return e.result
		}
		cache.hits++
		if (cache.hits <= inspectFirst || cache.hits%256 == 0) && goal(state) != e.result {
			panic(ModelErrorf("%s: an element of one of %v depends on more than its own process or message, against Info.Elementwise", s.info.Name, names))
		}
		return e.result
	}
}

func (c *fieldCache) knows(at int, id uint32) bool {
	return int(id) < len(c.ofPart[at]) && c.ofPart[at][id] != 0
}

// learn numbers some processes or messages by their texts.
func (c *fieldCache) learn(at int, ids []uint32, texts []string) {
	for i, id := range ids {
		if c.numbers[texts[i]] == 0 {
			c.numbers[texts[i]] = uint32(len(c.numbers) + 1)
		}
		if missing := int(id) + 1 - len(c.ofPart[at]); missing > 0 {
			c.ofPart[at] = append(c.ofPart[at], make([]uint32, missing)...)
		}
		c.ofPart[at][id] = c.numbers[texts[i]]
	}
}

// elementTexts returns, for each of n parts, the text of its elements in some lists of an environment.
func (s *interned) elementTexts(env map[string]any, lists []string, n int, fieldsOf func(any) string) []string {
	texts := make([]string, n)
	for _, name := range lists {
		list := reflect.ValueOf(env[name])
		if list.Kind() != reflect.Slice || list.Len() != n {
			panic(ModelErrorf("%s: %s is in Info.Elementwise, but is no list with an element for each process or message", s.info.Name, name))
		}
		for i := range texts {
			texts[i] += fieldsOf(list.Index(i).Interface()) + "\n"
		}
	}
	return texts
}
