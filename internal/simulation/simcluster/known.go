package simcluster

import (
	"slices"
	"strings"
)

// KnownFault is a fault of the programs that has no fix yet. A run in which it shows is counted, and does not fail.
type KnownFault struct {
	Name string
	// Kind is that of its failures, and Sign a part of their messages that no other cause produces.
	Kind, Sign string
	// Program and Seeds select runs of tracegen that show the fault. If that depends on the order of goroutines, which
	// differs between machines, there are several. Or else Row is a pattern for rows of the table of outages that break
	// their limits: in most runs, or with Seed in that run and in a few others. Tests fail if those pass, so the fix must
	// remove the entry.
	Program string
	Seeds   []uint64
	Row     string
	Seed    uint64
	// Excess, if not 0, is the most milliseconds by which a run of such a row may exceed a limit.
	Excess int
}

// KnownFaults is the one list of expected failures.
var KnownFaults = []KnownFault{
	{Name: "unfit-leaders-in-turn", Row: "embedded/5/near/unfit-leaders-drop-LB,LD,AL,AD,CL,CD,DL", Seed: 1072, Excess: 500},
}

// KnownKey returns the key of [Cluster].Counts for a known fault.
func KnownKey(name string) string { return "known: " + name }

// isKnown reports whether a failure is that of a known fault, and counts it once in each run.
func (c *Cluster) isKnown(f *Failure) bool {
	i := slices.IndexFunc(KnownFaults, func(k KnownFault) bool { return k.Kind == f.Kind && strings.Contains(f.Message, k.Sign) })
	if i < 0 {
		return false
	}
	c.Counts[KnownKey(KnownFaults[i].Name)] = 1
	c.Logf("known fault %s: %v", KnownFaults[i].Name, f)
	return true
}
