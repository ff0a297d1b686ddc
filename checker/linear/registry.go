package linear

import (
	"fmt"
	"slices"
	"strings"
)

// RegistryKind is the type of an operation on a schema registry.
type RegistryKind uint8

// Operations of a schema registry.
const (
	// Register registers a schema under a subject. It is idempotent.
	Register RegistryKind = iota
	// Latest reads the latest version of a subject.
	Latest
	// ByID reads the schema with a given id.
	ByID
	// DeleteVersions deletes a subject, or only one Version of it.
	DeleteVersions
)

// RegistryOp is the Input of an operation of [Registry].
type RegistryOp struct {
	Kind    RegistryKind
	Subject string
	// Schema is the schema that was registered or found. It is empty if a lookup found none.
	Schema string
	// ID is the schema id in the request or in the response. Ids start at 1.
	ID int32
	// Version is the schema's version in its subject, starting at 1.
	Version int32
	// Permanent marks a hard delete. After a soft delete, the schema can still be found by id, and its version
	// number is not reused.
	Permanent bool
}

// registryState holds the schemas with their ids, sorted by schema, and the subjects with their versions, sorted by
// name. Id 0 stands for an id assigned by an operation without a response.
type registryState struct {
	schemas  []registered
	subjects []registrySubject
}

type registered struct {
	schema string
	id     int32
	gone   bool // no subject uses the schema any more, so a lookup by id may or may not find it
}

// registrySubject is a subject with its versions in order. A next of 0 means unknown: after a permanent deletion,
// some registries continue the numbering and others restart it.
type registrySubject struct {
	name     string
	next     int32
	versions []registryVersion
}

type registryVersion struct {
	schema  string
	number  int32 // 0 if not observed yet
	deleted bool
}

// latest returns the index of the last version that is not deleted, or -1 if there is none.
func (s *registrySubject) latest() int {
	for i, v := range slices.Backward(s.versions) {
		if !v.deleted {
			return i
		}
	}
	return -1
}

// has reports whether a version can have a number. An unobserved version may have any number greater than those of
// earlier versions.
func (s *registrySubject) has(i int, number int32) bool {
	if s.versions[i].number != 0 {
		return s.versions[i].number == number
	}
	return !slices.ContainsFunc(s.versions[:i], func(v registryVersion) bool { return v.number >= number })
}

func (s *registryState) find(schema string) (int, bool) {
	return slices.BinarySearchFunc(s.schemas, schema, func(r registered, schema string) int { return strings.Compare(r.schema, schema) })
}

func (s *registryState) subject(name string) (int, bool) {
	return slices.BinarySearchFunc(s.subjects, name, func(r registrySubject, name string) int { return strings.Compare(r.name, name) })
}

// with returns a copy of the state in which sub replaces the subject at the given index.
func (s *registryState) with(at int, sub registrySubject) *registryState {
	next := &registryState{s.schemas, slices.Clone(s.subjects)}
	next.subjects[at] = sub
	return next
}

// is reports whether a schema can have an id, and returns the resulting state. A schema whose id is unobserved may
// take any id that no other schema has.
func (s *registryState) is(at int, id int32) (bool, *registryState) {
	if have := s.schemas[at].id; have != 0 {
		return have == id, s
	}
	if id < 1 || slices.ContainsFunc(s.schemas, func(r registered) bool { return r.id == id }) {
		return false, s
	}
	next := &registryState{slices.Clone(s.schemas), s.subjects}
	next.schemas[at].id = id
	return true, next
}

// Registry returns the model of a whole schema registry, since ids are shared by all subjects. A schema has one id
// under all subjects, and no other schema has that id. Versions of a subject count from 1. The id of a new schema
// is unspecified. A client may look up an id before any response has contained it; such an id is either unused or
// belongs to a registration with an unknown outcome.
func Registry() Object {
	return Object{
		Parts: registryParts,
		Init:  &registryState{},
		Step:  func(state any, op *ObjectOp) (bool, any) { return state.(*registryState).step(op) },
		Equal: func(a, b any) bool {
			x, y := a.(*registryState), b.(*registryState)
			return slices.Equal(x.schemas, y.schemas) && slices.EqualFunc(x.subjects, y.subjects, func(a, b registrySubject) bool {
				return a.name == b.name && a.next == b.next && slices.Equal(a.versions, b.versions)
			})
		},
		Hash: func(state any) uint64 {
			s, h := state.(*registryState), uint64(0)
			for _, r := range s.schemas {
				h = Chain(hashText(h, r.schema), uint64(r.id))
			}
			for _, sub := range s.subjects {
				h = Chain(hashText(h, sub.name), uint64(sub.next))
				for _, v := range sub.versions {
					h = Chain(hashText(h, v.schema), uint64(v.number)<<1)
					if v.deleted {
						h++
					}
				}
			}
			return h
		},
		Describe: func(op *ObjectOp) string {
			in := op.Input.(*RegistryOp)
			switch {
			case in.Kind == Register && op.Outcome == Known:
				return fmt.Sprintf("register %s under %s: id %d", in.Schema, in.Subject, in.ID)
			case in.Kind == Register:
				return fmt.Sprintf("register %s under %s", in.Schema, in.Subject)
			case in.Kind == DeleteVersions:
				text := "delete " + in.Subject
				if in.Version != 0 {
					text += fmt.Sprintf(", version %d", in.Version)
				}
				if in.Permanent {
					text += ", for good"
				}
				return text
			case in.Kind == ByID && in.Schema == "":
				return fmt.Sprintf("id %d: none", in.ID)
			case in.Kind == ByID:
				return fmt.Sprintf("id %d: %s", in.ID, in.Schema)
			case in.Schema == "":
				return fmt.Sprintf("latest of %s: none", in.Subject)
			}
			return fmt.Sprintf("latest of %s: version %d, id %d, %s", in.Subject, in.Version, in.ID, in.Schema)
		},
		Show: func(state any) string {
			s := state.(*registryState)
			var parts []string
			for _, r := range s.schemas {
				parts = append(parts, fmt.Sprintf("%s has id %d", r.schema, r.id))
			}
			for _, sub := range s.subjects {
				var versions []string
				for _, v := range sub.versions {
					if !v.deleted {
						versions = append(versions, v.schema)
					}
				}
				parts = append(parts, fmt.Sprintf("%s: %s", sub.name, strings.Join(versions, ", ")))
			}
			return strings.Join(parts, "; ")
		},
	}
}

func (s *registryState) step(op *ObjectOp) (bool, *registryState) {
	switch in := op.Input.(*RegistryOp); in.Kind {
	case Register:
		return s.register(in, op.Outcome == Known)
	case ByID:
		at := slices.IndexFunc(s.schemas, func(r registered) bool { return r.id == in.ID })
		if in.Schema == "" {
			return at < 0 || s.schemas[at].gone, s // a schema with an unobserved id may have a different one
		}
		if at >= 0 {
			return s.schemas[at].schema == in.Schema, s
		}
		at, there := s.find(in.Schema)
		if !there {
			return false, s
		}
		return s.is(at, in.ID)
	case DeleteVersions:
		return true, s.delete(in) // deleting an absent entry leaves it absent
	default:
		at, there := s.subject(in.Subject)
		last := -1
		if there {
			last = s.subjects[at].latest()
		}
		if in.Schema == "" || last < 0 {
			return in.Schema == "" && last < 0, s
		}
		sub := s.subjects[at]
		if sub.versions[last].schema != in.Schema || !sub.has(last, in.Version) {
			return false, s
		}
		next := s
		if sub.versions[last].number == 0 {
			sub.versions = slices.Clone(sub.versions)
			sub.versions[last].number = in.Version
			next = s.with(at, sub)
		}
		of, _ := next.find(in.Schema)
		return next.is(of, in.ID)
	}
}

func (s *registryState) register(in *RegistryOp, answered bool) (bool, *registryState) {
	next := s
	at, there := s.find(in.Schema)
	if !there {
		next = &registryState{slices.Insert(slices.Clone(s.schemas), at, registered{schema: in.Schema}), s.subjects}
	} else if s.schemas[at].gone { // it may have another id now
		next = &registryState{slices.Clone(s.schemas), s.subjects}
		next.schemas[at] = registered{schema: in.Schema}
	}
	if answered {
		var ok bool
		ok, next = next.is(at, in.ID)
		if !ok {
			return false, s
		}
	}
	of, there := next.subject(in.Subject)
	if !there {
		next = &registryState{next.schemas, slices.Insert(slices.Clone(next.subjects), of, registrySubject{name: in.Subject, next: 1})}
	}
	sub := next.subjects[of]
	if slices.ContainsFunc(sub.versions, func(v registryVersion) bool { return !v.deleted && v.schema == in.Schema }) {
		return true, next
	}
	sub.versions = append(slices.Clone(sub.versions), registryVersion{schema: in.Schema, number: sub.next})
	if sub.next > 0 {
		sub.next++
	}
	return true, next.with(of, sub)
}

// delete returns the state without a subject, or without one of its versions.
func (s *registryState) delete(in *RegistryOp) *registryState {
	at, there := s.subject(in.Subject)
	if !there {
		return s
	}
	sub := s.subjects[at]
	one := -1 // the version's index, if only one version is deleted
	if in.Version != 0 {
		one = slices.IndexFunc(sub.versions, func(v registryVersion) bool { return v.number == in.Version })
		for i := 0; one < 0 && i < len(sub.versions); i++ {
			if sub.has(i, in.Version) {
				one = i
			}
		}
		if one < 0 {
			return s
		}
	}
	var versions []registryVersion
	for i, v := range sub.versions {
		if of := in.Version == 0 || i == one; of && in.Permanent {
			sub.next = 0
			continue
		} else if of {
			v.deleted = true
		}
		if i == one {
			v.number = in.Version
		}
		versions = append(versions, v)
	}
	sub.versions = versions
	next := s.with(at, sub)
	if in.Permanent {
		next.schemas = slices.Clone(s.schemas)
		for i := range next.schemas {
			next.schemas[i].gone = !slices.ContainsFunc(next.subjects, func(sub registrySubject) bool {
				return slices.ContainsFunc(sub.versions, func(v registryVersion) bool { return v.schema == next.schemas[i].schema })
			})
		}
	}
	return next
}
