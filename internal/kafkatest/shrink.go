package kafkatest

// This file shortens a script while it keeps its finding.

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/shared/shrink"
)

// Shows returns the finding of a kind, or nil.
func (o *Outcome) Shows(kind string) *Finding {
	if i := slices.IndexFunc(o.Findings, func(f Finding) bool { return f.Kind == kind }); i >= 0 {
		return &o.Findings[i]
	}
	return nil
}

// Shrink returns a script with fewer commands and settings that still has a finding of the given kind. It plays at
// most the given number of scripts.
func (l *Lab) Shrink(s *Script, kind string, runs int) (*Script, error) {
	quiet := Lab{Builds: l.Builds, Dir: l.Dir}
	var err error
	return shrinkScript(s, func(candidate *Script) bool {
		runs--
		if runs < 0 || err != nil {
			return false
		}
		var o *Outcome
		o, err = quiet.Play(candidate)
		return err == nil && o.Shows(kind) != nil
	}), err
}

func shrinkScript(best *Script, fails func(*Script) bool) *Script {
	try := func(candidate *Script) bool {
		ok := fails(candidate)
		if ok {
			best = candidate
		}
		return ok
	}
	// Without crashes a run is fastest. With all, it does not depend on which of them are sampled.
	for _, percent := range []int{0, settings["crashpoints"].fallback} {
		setup := Setup{}
		maps.Copy(setup, best.Setup)
		setup["crashpoints"] = percent
		if try(&Script{setup, best.Commands}) {
			break
		}
	}
	for before := ""; before != best.String(); {
		before = best.String()
		shrink.List(best.Commands, func(commands []Command) bool { return try(&Script{best.Setup, commands}) })
		for _, key := range slices.Sorted(maps.Keys(best.Setup)) {
			simpler := maps.Clone(best.Setup)
			delete(simpler, key)
			if key == "nodes" {
				simpler[key] = best.Setup.nodes() - 1
			}
			// Parsing checks that the commands still fit the cluster.
			if candidate, err := ParseScript((&Script{simpler, best.Commands}).String()); err == nil && candidate.String() != best.String() && simpler.nodes() <= best.Setup.nodes() {
				try(candidate)
			}
		}
	}
	return best
}
