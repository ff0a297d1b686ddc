package machine

import (
	"strings"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/value"
	"github.com/quorate/quorate/checker/module"
)

// newWorker returns a worker for the encoding of the setup.
func (s *setup) newWorker() *Worker {
	w := s.d.NewWorker()
	w.dropped, w.dictionaries = s.drop, s.dictionaries
	if s.audit != nil {
		w.journal = s.audit.newJournal(w)
	}
	if s.dictionaries != nil {
		w.codec = s.dictionaries.Codec(&w.scratch)
	} else if s.parts != nil {
		w.cache = newCache(w, s.parts, s.cacheBytes)
	}
	return w
}

func (d *Definition) noteCut(action contract.ActionID) {
	if d.rules[action].fair && !d.cutsFair.Load() {
		d.cutsFair.Store(true)
	}
}

// Guards returns the names of the guards of each action.
func (d *Definition) Guards() (guards [][]string) {
	for _, r := range d.rules {
		guards = append(guards, r.guards)
	}
	return guards
}

// Info returns the definition's description for the engine. Build must have succeeded.
func (d *Definition) Info() *contract.Info { return d.info }

// Subject adapts the definition to the engine. If guard is above 0, that guard of the action is dropped.
func (d *Definition) Subject(action contract.ActionID, guard int) module.Subject {
	if guard > 0 {
		return d.newSubject(dropped{action, guard})
	}
	d.subject.Do(func() { d.engine = d.newSubject(dropped{}) })
	return d.engine
}

// fairness returns the liveness properties with their assumptions, or nil if there are none.
func (d *Definition) fairness() *contract.Liveness {
	if !d.Live() {
		return nil
	}
	live := &contract.Liveness{Properties: d.liveness}
	for _, a := range d.atoms {
		live.Atoms = append(live.Atoms, a.name)
	}
	var assumed []string
	var anonymous []contract.Fairness // of the links from no actor
	for id, r := range d.rules {
		if !r.fair {
			continue
		}
		add := func(name string, steps contract.StepSet) {
			steps.Actions = []contract.ActionID{contract.ActionID(id)}
			live.Fair = append(live.Fair, contract.Fairness{Name: name, Strong: r.strong, Steps: []contract.StepSet{steps}})
		}
		switch {
		case r.listed >= 0:
			for n := range uint32(r.listed) {
				add(r.Label(n), contract.StepSet{Mask: 1<<32 - 1, Args: n})
			}
		case r.perLink:
			for to, receiver := range d.actors {
				if r.takesFor(to) {
					steps := contract.StepSet{Actions: []contract.ActionID{contract.ActionID(id)}, Processes: []int{to}, Mask: otherSenders, Args: otherSenders}
					anonymous = append(anonymous, contract.Fairness{Name: r.name + " from nobody to " + receiver, Strong: r.strong, Steps: []contract.StepSet{steps}})
				}
			}
			for from, sender := range d.actors {
				for to, receiver := range d.actors {
					if !r.takesFor(to) {
						continue
					}
					add(r.name+" from "+sender+" to "+receiver, contract.StepSet{Processes: []int{to}, Mask: otherSenders, Args: uint32(from)})
				}
			}
		case r.actors && len(d.actors) > 0:
			for actor, name := range d.actors {
				if r.takesFor(actor) {
					add(r.name+" by "+name, contract.StepSet{Processes: []int{actor}})
				}
			}
		default:
			add(r.name, contract.StepSet{})
		}
		assumed = append(assumed, map[bool]string{false: "weak", true: "strong"}[r.strong]+" fairness of "+r.name)
		if r.perLink {
			assumed[len(assumed)-1] += " on each link"
		}
	}
	// The first states may show no anonymous message, so its links are left out only if there is no room for them.
	const mostConditions = 64
	if d.anonymous || len(live.Fair)+len(anonymous) <= mostConditions {
		live.Fair = append(live.Fair, anonymous...)
	}
	if live.Assumes = strings.Join(assumed, ", "); assumed == nil {
		live.Assumes = "no action is fair, so a behaviour may stop at any time"
	}
	return live
}

// newSubject uses dictionaries if the state has fields for them.
//
//go:noinline
func (d *Definition) newSubject(drop dropped) module.Subject {
	live, s := d.fairness(), newSample(d, drop)
	plain, plainSize := setup{d: d, drop: drop, first: s.first, behaviour: s.behaviour()}, s.size
	numbered := plain
	numbered.runPlain = func(opt checker.Options) (*checker.Result, error) { return plain.subject(plainSize, nil).Run(opt) }
	if d.group != nil {
		parts, size, err := d.learnParts(drop)
		numbered.impure = err
		numbered.parts, numbered.encoding, numbered.cacheBytes = parts, parts.name(), new(atomic.Int64)
		return numbered.subject(size+size/8, live)
	}
	if numbered.dictionaries = value.NewDictionaries(d.codec); !numbered.dictionaries.Useful() {
		return plain.subject(plainSize, live)
	}
	s.teach(numbered.dictionaries)
	numbered.encoding = numbered.dictionaries.Freeze()
	size, w := 0, numbered.newWorker()
	for state := range s.successors {
		size = max(size, len(w.fromPlain(stringBytes(state))))
	}
	return numbered.subject(size+size/8, live)
}

// subject picks the smallest state type for encodings of the given size.
func (s setup) subject(size int, live *contract.Liveness) module.Subject {
	if s.large, s.workers = new(largeStates), new(sync.Pool); size < 32 {
		return subjectOf(&spec[[4]uint64]{setup: s}, live)
	} else if size < 96 {
		return subjectOf(&spec[[12]uint64]{setup: s}, live)
	}
	return subjectOf(&spec[[32]uint64]{setup: s}, live)
}

func subjectOf[W any](s *spec[W], live *contract.Liveness) module.Subject {
	if s.size = len(bytesOf(new(W))); live == nil {
		return module.Plain[W](s)
	}
	return module.Plain[W](liveSpec[W]{s, live})
}
