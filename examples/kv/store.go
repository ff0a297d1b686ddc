package main

import (
	"encoding/json"
	"io"
	"maps"
)

// store is the replicated state machine: a map. It needs no lock.
type store struct{ values map[string][]byte }

func newStore() *store { return &store{values: map[string][]byte{}} }

// command changes a key. If the field If is set, the key must currently have that value.
type command struct {
	Key    string
	Value  []byte
	Delete bool
	If     *string
}

// Results of commands.
const (
	done     = "done"
	conflict = "conflict"
	invalid  = "invalid"
)

// Apply executes a command, on every node in the same order.
func (s *store) Apply(encoded []byte) []byte {
	var c command
	if json.Unmarshal(encoded, &c) != nil {
		return []byte(invalid)
	}
	switch old, exists := s.values[c.Key]; {
	case c.If != nil && (!exists || string(old) != *c.If):
		return []byte(conflict)
	case c.Delete:
		delete(s.values, c.Key)
	default:
		s.values[c.Key] = c.Value
	}
	return []byte(done)
}

// Query returns "=" and the value of a key, or nothing if the key does not exist.
func (s *store) Query(key []byte) []byte {
	if value, exists := s.values[string(key)]; exists {
		return append([]byte("="), value...)
	}
	return nil
}

// Snapshot copies the map, because commands continue while the snapshot is written. Values are never modified in
// place.
func (s *store) Snapshot() (func(io.Writer) error, error) {
	values := maps.Clone(s.values)
	return func(w io.Writer) error { return json.NewEncoder(w).Encode(values) }, nil
}

// Restore replaces the map.
func (s *store) Restore(r io.Reader) error {
	s.values = map[string][]byte{}
	return json.NewDecoder(r).Decode(&s.values)
}
