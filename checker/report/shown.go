package report

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
)

// TrafficSource answers questions about the messages of a behaviour. The answers may be slow, so only text and
// diagrams ask for them.
type TrafficSource interface {
	// Networks returns the paths of the fields that hold the messages.
	Networks() []string
	// ShortBodies maps each Envelope.Body of a behaviour to a text without the fields that its kind does not use.
	ShortBodies(trace []TraceStep) map[string]string
}

// sourceOf returns nil if the behaviour has no source.
func sourceOf(trace []TraceStep) TrafficSource {
	for _, s := range trace {
		if s.Traffic != nil && s.Traffic.Source != nil {
			return s.Traffic.Source
		}
	}
	return nil
}

// roleOf returns the role of a process, or "" if the behaviour's source knows none.
func roleOf(trace []TraceStep, process int) string {
	if source, ok := sourceOf(trace).(interface{ Role(process int) string }); ok {
		return source.Role(process)
	}
	return ""
}

// Shortener returns a function that omits the unused fields of a behaviour's messages from a text.
func Shortener(trace []TraceStep) func(string) string {
	var pairs []string
	if source := sourceOf(trace); source != nil {
		short := source.ShortBodies(trace)
		for _, body := range slices.Sorted(maps.Keys(short)) {
			pairs = append(pairs, body, short[body])
		}
	}
	return strings.NewReplacer(pairs...).Replace
}

// Hide makes text and diagrams omit some variables of a behaviour. A name is any part of a path between dots, in any
// case: "A.log" is hidden by "log", by "A" and by "a.log". Hide returns the names that match a variable.
func Hide(trace []TraceStep, names []string) (matched []string) {
	for n := range trace {
		trace[n].Hidden = names
		for _, name := range names {
			isNamed := func(f contract.Field) bool { return hasPart(f.Path, name) }
			if !slices.Contains(matched, name) && slices.ContainsFunc(trace[n].Fields, isNamed) {
				matched = append(matched, name)
			}
		}
	}
	return matched
}

func hasPart(path, name string) bool {
	return strings.Contains("."+strings.ToLower(path)+".", "."+strings.ToLower(name)+".")
}

// shown returns a copy of a behaviour for people to read, without hidden variables and unused fields of messages.
// JSON and ITF keep both, since programs compare them with the model.
func shown(trace []TraceStep) []TraceStep {
	short := Shortener(trace)
	shortAll := func(list []Envelope) (all []Envelope) {
		for _, e := range list {
			all = append(all, Envelope{e.From, e.To, short(e.Body)})
		}
		return all
	}
	out := slices.Clone(trace)
	for n, s := range trace {
		out[n].Step, out[n].Fields = short(s.Step), nil
		for _, f := range s.Fields {
			if !slices.ContainsFunc(s.Hidden, func(name string) bool { return hasPart(f.Path, name) }) {
				out[n].Fields = append(out[n].Fields, contract.Field{Path: f.Path, Value: short(f.Value)})
			}
		}
		if t := s.Traffic; t != nil {
			out[n].Traffic = &Traffic{Kept: t.Kept, Lost: shortAll(t.Lost), Sent: shortAll(t.Sent), Source: t.Source}
			if e := t.Received; e != nil {
				out[n].Traffic.Received = &Envelope{e.From, e.To, short(e.Body)}
			}
		}
	}
	return out
}
