package gallery

import (
	"slices"

	"github.com/quorate/quorate/checker/model"
)

// Wish is a request for a lock.
type Wish struct {
	Actor model.Actor
	Write bool
}

// SharedLock is the holders of a lock and the requests that wait for it.
type SharedLock struct {
	Readers, Writers model.Set[model.Actor]
	Queue            []Wish
}

// ReadersWriters grants a shared lock in the order of the requests, so that no writer starves.
func ReadersWriters(c *model.Config) *model.Model[SharedLock] {
	actors, rude := model.Range[model.Actor](c.Int("actors", 3)), c.Bug("ignore-readers", "a writer does not wait for readers", "Exclusive")
	var wishes []Wish
	for _, a := range actors {
		wishes = append(wishes, Wish{a, false}, Wish{a, true})
	}
	m := model.New("readerswriters", SharedLock{}).Strict()
	model.Action(m, "Ask", wishes, func(s *SharedLock, w Wish) bool { return !slices.Contains(s.Queue, w) && push(&s.Queue, w) }).Fair()
	m.Action("Grant", func(s *SharedLock) bool {
		var w Wish
		if s.Writers.Len() > 0 || !take(&s.Queue, 0, &w) {
			return false
		} else if w.Write {
			return (s.Readers.Len() == 0 || rude) && s.Writers.Add(w.Actor)
		}
		s.Readers.Add(w.Actor)
		return true
	}).Fair()
	model.Action(m, "Release", actors, func(s *SharedLock, a model.Actor) bool { return s.Readers.Remove(a) || s.Writers.Remove(a) }).Fair()
	m.Invariant("Exclusive", func(s *SharedLock) bool { return s.Writers.Len() == 0 || s.Writers.Len()+s.Readers.Len() == 1 })
	m.LeadsTo("Writes", func(s *SharedLock) bool { return slices.Contains(s.Queue, Wish{0, true}) }, func(s *SharedLock) bool { return s.Writers.Has(0) })
	return m
}
